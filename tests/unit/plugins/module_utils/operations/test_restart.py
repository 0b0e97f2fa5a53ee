# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import hashlib
import os
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import (
    binary_upgrade,
    guard_state,
    pause,
    seal,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client, Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import RaftMember, RaftProbeError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_snapshots import Proof
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import pending_restart
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import restart as restart_module
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.restart import RestartError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import switch_link
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.module_utils.operations.restart_request import PLAIN_REQUEST

NODE, HANDOVER = "ev-node.service", "evnode-handover-ev-node.service"


class Host:
    """A fake systemd that records the commands."""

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
def root_dir(tmp_path):
    for mode in ("follower", "raft"):
        (tmp_path / "etc" / "ev-node" / mode).mkdir(parents=True)
        for name in ("args.env", "evnode.yaml"):
            (tmp_path / "etc" / "ev-node" / mode / name).write_text("x")
    return tmp_path


@pytest.fixture
def fence(root_dir):
    fence = root_dir / "run" / "ev-node" / "frozen"
    fence.parent.mkdir(parents=True)
    fence.touch()
    return fence


class Node:
    """A node that returns these heights in turn, and raises those that are exceptions."""

    def __init__(self, heights, *, leader=False):
        self.heights, self.leader = list(heights), leader

    def state(self):
        result = self.heights.pop(0) if len(self.heights) > 1 else self.heights[0]
        if isinstance(result, BaseException):
            raise result
        return {"height": result}

    def block(self, height):
        return {"time_ns": height * 10**9}

    def raft_node(self):
        return {"is_leader": self.leader, "node_id": "node-2"}


@pytest.fixture
def restart(root_dir, fake_clock, monkeypatch):
    """Restart one of five members. ``indexes``: the last Raft index of each other member, None if it is unreachable.

    A list has the responses to successive queries.
    """

    def call(node, host=None, *, indexes=(90, 90, 90, 90), own=90, mode="raft", check=False, **more):
        switch_link(str(root_dir / "etc" / "ev-node" / "current"), mode)
        peers = {f"peer-{number}:5001": index for number, index in enumerate(indexes)}

        def ask(address, *, timeout):
            index = own if address == "own:5001" else peers[address]
            if isinstance(index, list):
                index = index.pop(0) if len(index) > 1 else index[0]
            if index is None:
                raise RaftProbeError(f"{address} cannot be reached")
            return RaftMember("a member", address, 1, index)

        monkeypatch.setattr(restart_module, "query_member", ask)
        others = [{"name": address, "raft_address": address} for address in peers]
        profile = {"unit": "ev-node", "rpc_address": "127.0.0.1:1", "scrape_interval_s": 1.0}
        options = {name: more.pop(name) for name in PLAIN_REQUEST._fields if name in more}
        request = PLAIN_REQUEST._replace(timeout=3, **options)
        member = Member(
            {**profile, "binary": str(root_dir / "bin/evnode"), "user": None, "group": None},
            {"members": [{"name": "node-2", "raft_address": "own:5001"}, *others]},
            "node-2",
            **{f"{name}_dir": str(root_dir / name) for name in ("state", "run")},
            config_dir=str(root_dir / "etc"),
            **more,
        )
        return restart_module.restart_if_needed(
            member, request, run=host or Host(), clock=fake_clock, client=node, check=check
        )

    return call


def started(seconds):
    """A host whose node was started so many seconds after its configuration was written."""
    host = Host()
    host.started += seconds
    return host


def outdated_host():
    return started(-100)


def test_newer_files_mean_a_restart(restart):
    host = outdated_host()
    assert restart(Node([10]), host, check=True).changed
    assert host.order == [], "in check mode nothing is done"
    result = restart(Node([8, RpcError("refused", "down"), 9, 10, 11]), host)
    assert (result.changed, result.height) == (True, 9)
    assert host.order == [f"restart {NODE}"]


def test_nothing_is_restarted_without_need(restart, binaries):
    host = started(100)
    assert restart(Node([10, 11]), host).changed is False
    assert host.order == []
    host = outdated_host()
    result = restart(Node([10, 11], leader=True), host)
    assert (result.changed, result.leader, host.order) == (False, True, [])
    host = started(100)
    assert not restart(Node([10, 11]), host, **binaries.upload("first")).changed
    assert host.order == []


def test_a_client_with_a_new_binary_is_restarted_while_its_node_is_down(restart, monkeypatch):
    host = started(100)
    host.active.add("geth.service")
    monkeypatch.setattr(pending_restart, "find_unapplied_change", lambda *_unit: "its binary was replaced")
    monkeypatch.setattr(pause.ExecutionClient, "block", lambda *_which: {"height": 10})
    result = restart(Node([10, 11, 12]), host, client=Client("geth", "127.0.0.1:8545"), leader_too=True)
    assert result.changed
    # systemd-run starts the timer that would start both again if the module died.
    assert host.order == ["systemd-run", f"stop {NODE}", "stop geth.service", "start geth.service", f"start {NODE}"]


def test_a_leader_that_exits_at_the_transfer_is_restarted_with_its_client(restart, monkeypatch):
    host = started(100)
    host.active.add("geth.service")
    monkeypatch.setattr(pending_restart, "find_unapplied_change", lambda *_unit: "its binary was replaced")
    monkeypatch.setattr(pause.ExecutionClient, "block", lambda *_which: {"height": 10})
    monkeypatch.setattr(restart_module.Transfer, "elect_successor", lambda *_which: host.active.remove(NODE))
    client = Client("geth", "127.0.0.1:8545")
    restart(Node([10, 11, 12], leader=True), host, client=client, leader_too=True, successor="peer-0:5001")
    # Without the stop, systemd would start the node while its client is down.
    assert host.order == ["systemd-run", f"stop {NODE}", "stop geth.service", "start geth.service", f"start {NODE}"]


@pytest.mark.parametrize("is_rollout", [True, False])
def test_only_a_rolling_restart_applies_an_edit_of_the_clients_unit(restart, monkeypatch, is_rollout):
    monkeypatch.setattr(pending_restart, "find_unapplied_change", lambda *_unit: "its unit has changed")
    client = Client("geth", "127.0.0.1:8545")
    assert restart(Node([10]), started(100), check=True, client=client, leader_too=is_rollout).changed is is_rollout


@pytest.mark.parametrize(
    ("load_state", "height", "reason"),
    [("loaded", None, "its execution client is not running"), ("loaded", 10, ""), ("not-found", None, "")],
    ids=["stopped", "runs outside its unit", "has no unit"],
)
def test_a_client_that_is_down_is_started(restart, monkeypatch, load_state, height, reason):
    host = started(100)

    def run(argv, **options):
        result = host(argv, **options)
        return result._replace(stdout=f"{result.stdout}LoadState={load_state}\n")

    monkeypatch.setattr(pending_restart, "read_facts", lambda _url: {"height": height})
    assert restart(Node([10]), run, check=True, client=Client("geth", "127.0.0.1:8545")).reason == reason


@pytest.mark.parametrize("is_active", [True, False])
def test_only_a_stopped_member_is_started_without_a_journal_entry(restart, root_dir, is_active):
    (root_dir / "state" / "ev-node" / "journal.jsonl").mkdir(parents=True)
    host = outdated_host()
    if is_active:
        with pytest.raises(HaError, match="cannot be written"):
            restart(Node([10, 11]), host)
        assert host.order == []
    else:
        host.active.clear()
        (warning,) = restart(Node([10, 11]), host).warnings
        assert "was not recorded" in warning and NODE in host.active


def test_a_unit_that_is_down_is_started_whatever_the_quorum_and_without_its_old_fence(restart, fence):
    host = Host()
    host.active.clear()
    assert restart(Node([10, 11]), host, indexes=(90, 90, None, None)).changed
    assert (set(host.order[:-1]), host.order[-1]) == ({"nft"}, f"start {NODE}"), "the client ports are reopened too"
    assert not fence.exists()


def test_the_fence_of_a_running_handover_stays(restart, fence):
    host = outdated_host()
    host.active = {HANDOVER}
    with pytest.raises(HaError, match="stopped during a handover"):
        restart(Node([10, 11]), host)
    assert fence.exists()


@pytest.mark.parametrize(("indexes", "in_sync"), [((None, 90, 90, 90), 3), ((90, 90, 90, 0), 3), ((None,) * 4, 0)])
def test_a_second_member_is_not_taken_down(restart, indexes, in_sync):
    host = outdated_host()
    with pytest.raises(
        RestartError, match=f"{in_sync} of the 4 other members are up and in sync. Repair the other members first"
    ):
        restart(Node([10, 11]), host, indexes=indexes)
    assert host.order == []


def test_a_requested_restart_needs_no_change(restart):
    host = started(100)
    result = restart(Node([8, 9]), host, restart_reason="requested")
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
def test_members_may_be_down_if_the_rest_are_a_quorum(restart, indexes, down, error):
    host = outdated_host()
    if error:
        with pytest.raises(RestartError, match=error):
            restart(Node([8, 9]), host, indexes=indexes, members_down=down)
    else:
        restart(Node([8, 9]), host, indexes=indexes, members_down=down)
    assert host.order == ([] if error else [f"restart {NODE}"])


def test_others_that_are_behind_for_a_moment_or_in_a_fast_chain_are_waited_for(restart):
    host = outdated_host()
    assert restart(Node([10, 11]), host, indexes=(90, 90, 90, [None, 0, 90])).changed
    assert host.order == [f"restart {NODE}"]
    # The chain produces six blocks between two queries.
    indexes = [list(range(first, 400, 4 * 18)) for first in (90, 108, 126, 144)]
    assert restart(Node([10, 11]), outdated_host(), indexes=indexes, own=400).changed


@pytest.mark.parametrize(
    ("heights", "own", "seen"),
    [([10], 90, "height 10, Raft index 90 of 90"), ([10, 11, 12], 0, "height 12, Raft index 0 of 90")],
)
def test_a_member_without_new_blocks_or_without_a_raft_log_has_not_caught_up(restart, heights, own, seen):
    with pytest.raises(RestartError, match=f"did not catch up with the other members within 3 s: {seen}"):
        restart(Node(heights), outdated_host(), own=own)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        # The log of the real node, with a restart every few seconds.
        (
            ["INF starting", f"Error: follower worker: validate block: invalid last app hash {'ab' * 3000}", "Usage:"],
            "it has executed a block that differs from the other members' block .*-e evnode_rebuild=node-2",
        ),
        (
            ["Error: listen tcp :7331: address already in use", "Usage:", "  --x"],
            "last error: Error: listen tcp :7331",
        ),
    ],
)
def test_the_error_reports_why_a_member_stays_down(restart, lines, expected):
    class Down(Host):
        def __call__(self, argv, *, timeout=60, stdin=None):
            if argv[0] == "journalctl":
                return Result(0, "\n".join(lines), "")
            return super().__call__(argv, timeout=timeout, stdin=stdin)

    with pytest.raises(RestartError, match=expected) as error:
        restart(Node([RpcError("refused", "the node is down")]), Down())
    assert len(error.value.message) < 1000


def test_only_a_member_in_raft_mode_is_restarted(restart):
    with pytest.raises(RestartError, match="is in mode follower instead of raft"):
        restart(Node([10, 11]), mode="follower")


class Binaries:
    """The directory of the node's binary, and an uploaded new one."""

    def __init__(self, root_dir):
        self.directory, self.copy = root_dir / "bin", root_dir / "copy"
        self.directory.mkdir()
        (self.directory / "evnode").write_text("first")

    def upload(self, content):
        """Upload a new binary, and return the options that install it."""
        self.copy.write_text(content)
        return {"program": str(self.copy), "program_sha256": hashlib.sha256(content.encode()).hexdigest()}

    def installed(self):
        """Return the content of each installed file, by name."""
        assert not self.copy.exists()
        return {path.name: path.read_text() for path in self.directory.iterdir()}


UPGRADED = {"evnode": "second", f"evnode.before-{hashlib.sha256(b'second').hexdigest()[:12]}": "first"}


@pytest.fixture
def binaries(root_dir):
    return Binaries(root_dir)


def test_a_new_binary_replaces_the_old_one(restart, binaries):
    host = started(100)
    options = binaries.upload("second")
    assert restart(Node([10, 11]), host, check=True, **options).reason == "a new binary is staged"
    assert binaries.copy.exists() and [path.name for path in binaries.directory.iterdir()] == ["evnode"]
    assert restart(Node([10, 11]), host, **options).reason == "a new binary is staged"
    assert (binaries.installed(), host.order) == (UPGRADED, [f"restart {NODE}"])


DOWN = [RpcError("refused", "down")] * 31
"""The responses of a node that stays down until the timeout."""


def test_a_member_that_does_not_come_back_gets_its_old_binary(restart, binaries):
    host = Host()
    with pytest.raises(RestartError, match=r"did not catch up .* It was rolled back to its previous binary"):
        restart(Node([10, *DOWN, 10, 11]), host, **binaries.upload("second"))
    assert binaries.installed() == {"evnode": "first"}
    assert host.order.count(f"restart {NODE}") == 2


@pytest.mark.parametrize("has_converted", [False, True])
def test_a_client_that_does_not_come_back_gets_its_old_binary(restart, binaries, monkeypatch, has_converted):
    upload = binaries.upload("second")
    planned = binary_upgrade.plan_replacement(
        str(binaries.directory / "evnode"), Account(os.geteuid(), os.getegid()), *map(upload.get, sorted(upload))
    )
    started_with = []

    def start_client(*_client, **_options):
        started_with.append((binaries.directory / "evnode").read_text())
        if has_converted or started_with[-1] == "second":
            raise HaError("reth.service exits after each start")

    monkeypatch.setattr(pending_restart, "plan_client_upgrade", lambda *_member: planned)
    monkeypatch.setattr(pause, "start_client", start_client)
    with pytest.raises(RestartError, match="rolled back to its previous binary") as raised:
        restart(Node([10, 11, 12]), started(100), client=Client("reth", "127.0.0.1:8545"))
    assert started_with == ["second", "first"] and binaries.installed() == {"evnode": "first"}
    assert ("-e evnode_rebuild=node-2" in raised.value.message) is has_converted


@pytest.mark.parametrize("fault", ["exits", "ignores the fork"])
@pytest.mark.parametrize(("revert_s", "kept"), [(600, "first"), (0, "second")])
def test_a_chain_file_is_reverted_only_before_its_activation(restart, binaries, monkeypatch, fault, revert_s, kept):
    upload, file = binaries.upload("second"), binaries.directory / "evnode"
    planned = binary_upgrade.plan_replacement(
        str(file), Account(os.geteuid(), os.getegid()), *map(upload.get, sorted(upload))
    )
    change = pending_restart.ChainChange("another chain file", None, planned._replace(is_binary=False))

    def start_client(*_client, **_options):
        if fault == "exits" and file.read_text() == "second":
            raise HaError("reth.service exits after each start")

    monkeypatch.setattr(pending_restart, "plan_change", lambda *_member: change)
    monkeypatch.setattr(restart_module, "find_load_problem", lambda *_member: "it ignores the fork")
    monkeypatch.setattr(pause, "start_client", start_client)
    ending = "rolled back to its previous chain file" if revert_s else "keeps the new chain file"
    with pytest.raises(RestartError, match=f"(?s){fault}.*{ending}"):
        restart(Node([10, 11, 12, 13]), started(100), client=Client("reth", "127.0.0.1:1"), chain_revert_s=revert_s)
    assert file.read_text() == kept


@pytest.mark.parametrize(("before", "after"), [(True, False), (True, True), (False, False)])
def test_a_client_that_has_lost_its_pool_api_stops_the_run(restart, monkeypatch, before, after):
    answers = [before, after]
    monkeypatch.setattr(pending_restart, "find_unapplied_change", lambda *_unit: "its binary was replaced")
    monkeypatch.setattr(pause, "start_client", lambda *_client, **_options: None)
    monkeypatch.setattr(restart_module.ExecutionClient, "serves_pool", lambda _client: answers.pop(0))
    with pytest.raises(RestartError, match="no transactions") if before != after else contextlib.nullcontext():
        assert restart(
            Node([10, 11, 12]), started(100), client=Client("reth", "127.0.0.1:8545"), leader_too=True
        ).changed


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
def test_a_binary_whose_raft_log_the_guard_cannot_read_is_rolled_back(restart, binaries, guard, read, error, message):
    node = guard(read, error)
    with pytest.raises(RestartError, match=f"{message}.* evnode_allow_unguarded=true. It was rolled back"):
        restart(node, node.host, **binaries.upload("second"))
    assert binaries.installed() == {"evnode": "first"}
    (warning,) = restart(node, node.host, allow_unguarded=True, **binaries.upload("second")).warnings
    assert "evnode_allow_unguarded is set" in warning
    assert binaries.installed() == UPGRADED


def test_an_upgrade_warns_only_if_the_guard_could_not_be_checked(restart, binaries, guard):
    node = guard(lambda height: height + 1)
    assert not restart(node, node.host, **binaries.upload("second")).warnings
    (warning,) = restart(node, Host(), **binaries.upload("third")).warnings
    assert "evnode-guard-ev-node.service is not running" in warning


def test_a_blind_guard_does_not_prevent_the_return_to_the_kept_binary(restart, binaries, guard):
    first = binaries.upload("first")
    restart(Node([10, 11]), **binaries.upload("second"))
    restart(Node([10, 11]), **binaries.upload("third"))
    node = guard(lambda _height: 12, "an entry is not a block")
    assert not restart(node, node.host, has_run=True, **first).warnings
    assert binaries.installed()["evnode"] == "first"


def test_an_early_first_block_fails_the_guard_check(restart, binaries, guard):
    node = guard(lambda height: height)
    for name in (guard_state.EARLY_TERM, guard_state.PRODUCING_TERM):
        guard_state.publish_height(str(node.directory), name, 4)
    with pytest.raises(RestartError, match="has no time to check a new leader"):
        restart(node, node.host, **binaries.upload("second"))


def test_a_member_that_no_longer_starts_with_its_previous_binary_needs_a_rebuild(restart, binaries):
    with pytest.raises(RestartError, match=r"(?s)did not catch up.*previous binary, but .* evnode_rebuild=node-2"):
        restart(Node([10, *DOWN]), **binaries.upload("second"))


class Killed(BaseException):
    """The module is killed while it waits for the member."""


@pytest.fixture
def interrupted_upgrade(restart, binaries):
    """An upgrade to the second binary that was killed after the swap."""
    with pytest.raises(Killed):
        restart(Node([10, Killed()]), outdated_host(), **binaries.upload("second"))
    assert (binaries.directory / "evnode").read_text() == "second"


def test_a_failed_upgrade_restores_the_previous_binary_and_no_older_one(restart, binaries, interrupted_upgrade):
    with pytest.raises(RestartError, match="It was rolled back to its previous binary"):
        restart(Node([10, *DOWN, 10, 11]), **binaries.upload("third"))
    assert binaries.installed() == {"evnode": "second", "evnode.evnode-ha-last-good": "first"}


@pytest.mark.parametrize("comes_up", [True, False])
def test_an_interrupted_upgrade_is_finished_by_the_next_run(restart, binaries, interrupted_upgrade, comes_up):
    host, options = outdated_host(), binaries.upload("second")
    if comes_up:
        restart(Node([10, 11, 12]), host, **options)
    else:
        with pytest.raises(RestartError, match="It was rolled back to its previous binary"):
            restart(Node([10, *DOWN, 10, 11]), host, **options)
    binaries.copy.unlink()
    assert binaries.installed() == (UPGRADED if comes_up else {"evnode": "first"})


def test_a_member_keeps_its_binary_if_the_others_are_not_in_sync(restart, binaries):
    with pytest.raises(RestartError, match="Repair the other members first"):
        restart(Node([10, 11]), indexes=(90, 90, None, None), **binaries.upload("second"))
    assert binaries.installed() == {"evnode": "first"}


def test_a_leader_is_stopped_once_what_it_accepted_is_in_a_block(restart, fake_clock):
    host = outdated_host()
    node = Node([], leader=True)
    node.state = lambda: {"height": 10 + int(fake_clock.now)}
    result = restart(node, host, leader_too=True, intake_ports=[9090])
    assert result.changed
    # The timer that reopens the client ports is started before they are closed. They are reopened after the restart.
    assert host.order[:2] == ["systemd-run", "nft"]
    restarted = host.order.index(f"restart {NODE}")
    assert "nft" in host.order[restarted:]


def test_a_leader_is_not_drained_if_another_member_has_failed_during_its_wait(restart):
    host = outdated_host()
    with pytest.raises(RestartError, match="only 3 of the 4 other members"):
        restart(Node([10], leader=True), host, indexes=(90, 90, 90, [90, 90, None]), leader_too=True, intake_ports=[1])
    assert host.order == []


@pytest.mark.parametrize("leader", [False, True], ids=["a-follower", "the-leader"])
def test_client_ports_that_a_handover_has_closed_are_reopened(restart, leader):
    """A handover leaves them closed if the first leader produced no block in time, and another member took over."""
    host = started(100)
    assert not restart(Node([10, 11], leader=leader), host, intake_ports=[9090]).changed
    assert set(host.order) == {"nft"}


@pytest.mark.parametrize(
    ("heights", "min_s", "max_s"),
    [([9997, 9998, 9999], 0, 1), (range(0, 10001, 100), 190, 200), ([1, 2, 3], 30, 35), (range(9000), 600, 605)],
    ids=["in sync", "catches up", "stalls", "too slow"],
)
def test_a_member_that_was_away_gets_time_for_its_backlog(restart, fake_clock, monkeypatch, heights, min_s, max_s):
    monkeypatch.setattr(seal, "highest_block", lambda *_arguments: Proof(10000, None))
    began = fake_clock.monotonic()
    assert restart(Node(heights), outdated_host()).changed
    assert min_s <= fake_clock.monotonic() - began <= max_s
