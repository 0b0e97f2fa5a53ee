# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import hashlib
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import guard_state, pause
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client, Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import restart as _settle
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.restart import SettleError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import switch_link
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result

NODE, HANDOVER = "ev-node.service", "evnode-handover-ev-node.service"


class Host:
    """Units by name, and what was done to them."""

    def __init__(self):
        self.active, self.order = {NODE}, []
        self.started = time.clock_gettime(time.CLOCK_MONOTONIC)

    def __call__(self, argv, *, timeout=60, stdin=None):
        verb, unit = argv[1], argv[-1]
        if verb == "show":
            state = "active" if unit in self.active else "inactive"
            return Result(0, f"ActiveState={state}\nExecMainStartTimestampMonotonic={int(self.started * 1e6)}\n", "")
        if argv[0] != "systemctl":
            self.order.append(argv[0])
        if verb in ("start", "restart", "stop"):
            self.order.append(f"{verb} {unit}")
            (self.active.discard if verb == "stop" else self.active.add)(unit)
        return Result(0, "", "")


@pytest.fixture
def place(tmp_path):
    for mode in ("follower", "raft"):
        (tmp_path / "etc" / "ev-node" / mode).mkdir(parents=True)
        for name in ("args.env", "evnode.yaml"):
            (tmp_path / "etc" / "ev-node" / mode / name).write_text("x")
    return tmp_path


@pytest.fixture
def fence(place):
    fence = place / "run" / "ev-node" / "frozen"
    fence.parent.mkdir(parents=True)
    fence.touch()
    return fence


class Node:
    """Heights one after the other; an exception is raised."""

    def __init__(self, heights, *, leader=False):
        self.heights, self.leader = list(heights), leader

    def state(self):
        found = self.heights.pop(0) if len(self.heights) > 1 else self.heights[0]
        if isinstance(found, BaseException):
            raise found
        return {"height": found}

    def raft_node(self):
        return {"is_leader": self.leader, "node_id": "node-2"}


@pytest.fixture
def settle(place, fake_clock, monkeypatch):
    """Settle one of five members; ``indexes`` are the last Raft indexes of the others, None for one that is away.

    A list is what one says, time after time.
    """

    def call(node, host=None, *, indexes=(90, 90, 90, 90), own=90, mode="raft", check=False, **more):
        switch_link(str(place / "etc" / "ev-node" / "current"), mode)
        peers = {f"peer-{number}:5001": index for number, index in enumerate(indexes)}

        def ask(address, *, timeout):
            index = own if address == "own:5001" else peers[address]
            if isinstance(index, list):
                index = index.pop(0) if len(index) > 1 else index[0]
            if index is None:
                raise RaftProbeError(f"{address} cannot be reached")
            return RaftMember("a member", address, 1, index)

        monkeypatch.setattr(_settle, "query_member", ask)
        others = [{"name": address, "raft_address": address} for address in peers]
        profile = {"unit": "ev-node", "rpc_address": "127.0.0.1:1", "scrape_interval_s": 1.0}
        wanted = Member(
            {**profile, "binary": str(place / "bin/evnode"), "user": None, "group": None},
            {"members": [{"name": "node-2", "raft_address": "own:5001"}, *others]},
            "node-2",
            timeout=3,
            **{f"{name}_dir": str(place / name) for name in ("state", "run")},
            config_dir=str(place / "etc"),
            **more,
        )
        return _settle.settle(wanted, run=host or Host(), clock=fake_clock, client=node, check=check)

    return call


def started(seconds):
    """A host whose node was started so many seconds after its configuration was written."""
    host = Host()
    host.started += seconds
    return host


def long_ago():
    return started(-100)


def test_newer_files_mean_a_restart(settle):
    host = long_ago()
    assert settle(Node([10]), host, check=True).changed
    assert host.order == [], "in check mode nothing is done"
    found = settle(Node([8, RpcError("refused", "down"), 9, 10, 11]), host)
    assert (found.changed, found.height) == (True, 9)
    assert host.order == [f"restart {NODE}"]


def test_nothing_is_restarted_without_need(settle, programs):
    host = started(100)
    assert settle(Node([10, 11]), host).changed is False
    assert host.order == []
    host = long_ago()
    found = settle(Node([10, 11], leader=True), host)
    assert (found.changed, found.leader, host.order) == (False, True, [])
    host = started(100)
    assert not settle(Node([10, 11]), host, **programs.arrives("first")).changed
    assert host.order == []


def test_a_client_with_a_new_program_is_restarted_while_its_node_is_down(settle, monkeypatch):
    host = started(100)
    host.active.add("geth.service")
    monkeypatch.setattr(pause, "is_replaced", lambda pid: "start geth.service" not in host.order)
    monkeypatch.setattr(pause.ExecutionClient, "block", lambda *_which: {"height": 10})
    found = settle(Node([10, 11, 12]), host, client=Client("geth", "127.0.0.1:8545"))
    assert found.changed
    # The first is the way back of the host itself.
    assert host.order == ["systemd-run", f"stop {NODE}", "stop geth.service", "start geth.service", f"start {NODE}"]


def test_a_unit_that_is_down_is_started_whatever_the_quorum_and_without_its_old_fence(settle, fence):
    host = Host()
    host.active.clear()
    assert settle(Node([10, 11]), host, indexes=(90, 90, None, None)).changed
    assert (set(host.order[:-1]), host.order[-1]) == ({"nft"}, f"start {NODE}"), "clients may come in again too"
    assert not fence.exists()


def test_the_fence_of_a_handover_that_is_under_way_stays(settle, fence):
    host = long_ago()
    host.active = {HANDOVER}
    with pytest.raises(HaError, match="stopped during a handover"):
        settle(Node([10, 11]), host)
    assert fence.exists()


@pytest.mark.parametrize(("indexes", "level"), [((None, 90, 90, 90), 3), ((90, 90, 90, 0), 3), ((None,) * 4, 0)])
def test_a_second_member_is_not_taken_down(settle, indexes, level):
    host = long_ago()
    with pytest.raises(
        SettleError, match=f"{level} of the 4 other members are up and in sync. Repair the other members first"
    ):
        settle(Node([10, 11]), host, indexes=indexes)
    assert host.order == []


def test_a_requested_restart_needs_no_change(settle):
    host = started(100)
    result = settle(Node([8, 9]), host, restart_reason="requested")
    assert (result.reason, host.order) == ("requested", [f"restart {NODE}"])


@pytest.mark.parametrize(
    ("indexes", "down", "error"),
    [
        ((90, 90, 90, None), ["peer-3:5001"], None),
        ((90, 90, None, None), ["peer-3:5001"], "only 2 of the 3 other members are up"),
        ((90, 90, None, None), ["peer-2:5001", "peer-3:5001"], "only 2 of 5 members would be up"),
        ((90, None), ["peer-1:5001"], "only 1 of 3 members would be up"),
    ],
    ids=["one of five", "another one has failed", "two of five", "one of three"],
)
def test_members_may_be_down_if_the_rest_are_a_quorum(settle, indexes, down, error):
    host = long_ago()
    if error:
        with pytest.raises(SettleError, match=error):
            settle(Node([8, 9]), host, indexes=indexes, members_down=down)
    else:
        settle(Node([8, 9]), host, indexes=indexes, members_down=down)
    assert host.order == ([] if error else [f"restart {NODE}"])


def test_others_that_are_behind_for_a_moment_or_in_a_fast_chain_are_waited_for(settle):
    host = long_ago()
    assert settle(Node([10, 11]), host, indexes=(90, 90, 90, [None, 0, 90])).changed
    assert host.order == [f"restart {NODE}"]
    # The chain makes six blocks between two questions.
    indexes = [list(range(first, 400, 4 * 18)) for first in (90, 108, 126, 144)]
    assert settle(Node([10, 11]), long_ago(), indexes=indexes, own=400).changed


@pytest.mark.parametrize(
    ("heights", "own", "seen"),
    [([10], 90, "height 10, Raft index 90 of 90"), ([10, 11, 12], 0, "height 12, Raft index 0 of 90")],
)
def test_a_member_that_stands_still_or_has_no_raft_log_is_not_settled(settle, heights, own, seen):
    with pytest.raises(SettleError, match=f"did not catch up with the other members within 3 s: {seen}"):
        settle(Node(heights), long_ago(), own=own)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        # As the real node ends, with a restart every few seconds.
        (
            ["INF starting", f"Error: follower worker: validate block: invalid last app hash {'ab' * 3000}", "Usage:"],
            "it has executed a block that differs from the other members' block .*-e evnode_rebuild=node-2",
        ),
        (
            ["Error: listen tcp :7331: address already in use", "Usage:", "  --x"],
            "last log lines: Error: listen tcp :7331",
        ),
    ],
)
def test_a_member_that_stays_down_says_why(settle, lines, expected):
    class Down(Host):
        def __call__(self, argv, *, timeout=60, stdin=None):
            if argv[0] == "journalctl":
                return Result(0, "\n".join(lines), "")
            return super().__call__(argv, timeout=timeout, stdin=stdin)

    with pytest.raises(SettleError, match=expected) as error:
        settle(Node([RpcError("refused", "the node is down")]), Down())
    assert len(error.value.message) < 1000


def test_only_a_member_in_raft_mode_is_settled(settle):
    with pytest.raises(SettleError, match="is in mode follower instead of raft"):
        settle(Node([10, 11]), mode="follower")


class Programs:
    """The directory of the node's program, and a file with a new one."""

    def __init__(self, place):
        self.folder, self.copy = place / "bin", place / "copy"
        self.folder.mkdir()
        (self.folder / "evnode").write_text("first")

    def arrives(self, content):
        """Return the options that tell of a new program."""
        self.copy.write_text(content)
        return {"program": str(self.copy), "program_sha256": hashlib.sha256(content.encode()).hexdigest()}

    def installed(self):
        """Return what lies there, by name."""
        assert not self.copy.exists()
        return {path.name: path.read_text() for path in self.folder.iterdir()}


@pytest.fixture
def programs(place):
    return Programs(place)


def test_a_new_program_takes_the_place_of_the_old_one(settle, programs):
    host = started(100)
    options = programs.arrives("second")
    assert settle(Node([10, 11]), host, check=True, **options).reason == "a new binary is staged"
    assert programs.copy.exists() and [path.name for path in programs.folder.iterdir()] == ["evnode"]
    assert settle(Node([10, 11]), host, **options).reason == "a new binary is staged"
    assert (programs.installed(), host.order) == ({"evnode": "second"}, [f"restart {NODE}"])


DOWN = [RpcError("refused", "down")] * 31
"""What a node answers until the limit is reached."""


def test_a_member_that_does_not_come_back_gets_its_old_program(settle, programs):
    host = Host()
    with pytest.raises(SettleError, match=r"did not catch up .* It was rolled back to its previous binary"):
        settle(Node([10, *DOWN, 10, 11]), host, **programs.arrives("second"))
    assert programs.installed() == {"evnode": "first"}
    assert host.order.count(f"restart {NODE}") == 2


class Guard:
    """A running guard, and a node whose height grows with each query. ``read`` maps it to what the guard reads."""

    def __init__(self, directory, read, error=None):
        self.directory, self.read, self.height = directory, read, 10
        guard_state.write_status(str(directory), guard_state.GuardStatus("1.0.0+0", error))
        self.host = Host()
        self.host.active.add("evnode-guard-ev-node.service")

    def state(self):
        self.height += 1
        (self.directory / guard_state.LOGGED_HEIGHT).write_text(str(self.read(self.height)))
        return {"height": self.height}

    def raft_node(self):
        return {"is_leader": False, "node_id": "node-2"}


@pytest.fixture
def guard(tmp_path, monkeypatch):
    monkeypatch.setattr(guard_state, "guard_directory", lambda _unit: str(tmp_path))
    return lambda *arguments: Guard(tmp_path, *arguments)


@pytest.mark.parametrize(
    ("read", "error", "message"),
    [
        pytest.param(lambda _height: 12, None, "has read there is 12", id="the log is no longer written"),
        pytest.param(lambda height: height * 1000, None, "has read there is", id="heights are misread"),
        pytest.param(lambda height: height, "it is damaged", "it is damaged", id="the guard reports an error"),
    ],
)
def test_a_binary_whose_raft_log_the_guard_cannot_read_is_rolled_back(settle, programs, guard, read, error, message):
    node = guard(read, error)
    with pytest.raises(SettleError, match=f"{message}.* evnode_allow_unguarded=true. It was rolled back"):
        settle(node, node.host, **programs.arrives("second"))
    assert programs.installed() == {"evnode": "first"}
    (warning,) = settle(node, node.host, allow_unguarded=True, **programs.arrives("second")).warnings
    assert "evnode_allow_unguarded is set" in warning
    assert programs.installed() == {"evnode": "second"}


def test_an_upgrade_warns_only_if_the_guard_could_not_be_checked(settle, programs, guard):
    node = guard(lambda height: height + 1)
    assert not settle(node, node.host, **programs.arrives("second")).warnings
    (warning,) = settle(node, Host(), **programs.arrives("third")).warnings
    assert "evnode-guard-ev-node.service is not running" in warning


class Killed(BaseException):
    """The process of the module ends while it waits for the member."""


@pytest.fixture
def broken_off(settle, programs):
    """An upgrade to the second program that was killed after the swap."""
    with pytest.raises(Killed):
        settle(Node([10, Killed()]), long_ago(), **programs.arrives("second"))
    assert (programs.folder / "evnode").read_text() == "second"


def test_a_failed_upgrade_brings_back_the_program_before_it_and_no_older_one(settle, programs, broken_off):
    with pytest.raises(SettleError, match="It was rolled back to its previous binary"):
        settle(Node([10, *DOWN, 10, 11]), **programs.arrives("third"))
    assert programs.installed() == {"evnode": "second"}


@pytest.mark.parametrize("comes_up", [True, False])
def test_an_upgrade_that_was_broken_off_is_finished_by_the_next_run(settle, programs, broken_off, comes_up):
    host, options = long_ago(), programs.arrives("second")
    if comes_up:
        settle(Node([10, 11, 12]), host, **options)
    else:
        with pytest.raises(SettleError, match="It was rolled back to its previous binary"):
            settle(Node([10, *DOWN, 10, 11]), host, **options)
    programs.copy.unlink()
    assert programs.installed() == {"evnode": "second" if comes_up else "first"}


def test_a_member_keeps_its_program_where_the_others_are_not_level(settle, programs):
    with pytest.raises(SettleError, match="Repair the other members first"):
        settle(Node([10, 11]), indexes=(90, 90, None, None), **programs.arrives("second"))
    assert programs.installed() == {"evnode": "first"}


def test_a_leader_is_stopped_once_what_it_accepted_is_in_a_block(settle):
    host = long_ago()
    node = Node([10, 10, 11, 12, 13, 14], leader=True)
    found = settle(node, host, leader_too=True, intake_ports=[9090])
    assert found.changed
    # The host is told to let clients in again before they are kept out, and does so after the restart too.
    assert host.order[:2] == ["systemd-run", "nft"]
    restarted = host.order.index(f"restart {NODE}")
    assert "nft" in host.order[restarted:]


@pytest.mark.parametrize("leader", [False, True], ids=["a-follower", "the-leader"])
def test_clients_that_a_handover_has_kept_out_come_in_again(settle, leader):
    """It leaves them out where the first leader had no block in time, and the others went on without it."""
    host = started(100)
    assert not settle(Node([10, 11], leader=leader), host, intake_ports=[9090]).changed
    assert set(host.order) == {"nft"}
