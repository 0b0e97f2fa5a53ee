# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight reports whatever a later stage refuses, or the test states why preflight cannot detect it.

Each test plants one fault on a host or in an inventory, lets the later stage refuse it, and shows the same host or
inventory to preflight. Both sides are the collection's own code, so neither can change without the other.
"""

from __future__ import annotations

import os
import typing as t
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import host as _host
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import fence, incomplete_copy, mode, seal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import secret_files as _secret_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import peer_id
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records import lock
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import fence_path
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import member_files as _member_files
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import timings as _timings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import OK
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.preflight import run_preflight
from tests.unit.plugins.conftest import GROUP, USER, Commands
from tests.unit.plugins.typed_facts import make_evidence

ME = as_account.Account(os.geteuid(), os.getegid())
NAMES = ["node-1", "node-2", "node-3"]
MEMBERS: list[dict[str, t.Any]] = [
    {"name": name, "node_id": name, "address": f"10.0.0.{number}", "peer_id": f"P{number}", "sequencer": number == 1}
    for number, name in enumerate(NAMES, 1)
]


class Host:
    """A joiner with real files below a directory. systemd and the network are faked."""

    def __init__(self, directory: Path, commands: Commands) -> None:
        self.directory, self.commands = directory, commands
        self.home, self.raft, self.state = directory / "home", directory / "raft", directory / "lib" / "chain"
        self.key = directory / "keys" / "passphrase"
        self.node = {
            "unit": "chain", "user": USER, "group": GROUP, "home": str(self.home), "db_path": str(self.home / "data"),
            "binary": str(directory / "node"), "signer": {}, "passphrase_file": str(self.key), "jwt_file": None,
        }  # fmt: skip
        (directory / "proc" / "net").mkdir(parents=True)
        (directory / "etc" / "chain").mkdir(parents=True)
        self.key.parent.mkdir()
        for path in (directory, self.key.parent):
            path.chmod(0o755)
        commands.answer(["systemctl", "--version"], "systemd 252\n")
        commands.answer(["systemctl", "show"], "LoadState=not-found\nActiveState=inactive\nMainPID=0\n")
        commands.answer(["systemctl", "is-active"], "inactive\n", rc=3)
        commands.answer(["ip"], "[]")
        commands.answer(["findmnt"], "ext4\n")

    @property
    def member(self) -> Member:
        """The options with which later stages work on this host."""
        cluster = {"members": [{"name": "node-2"}], "raft_dir": str(self.raft)}
        directories = {"config_dir": str(self.directory / "etc"), "state_dir": str(self.directory / "lib")}
        return Member(self.node, cluster, "node-2", **directories)

    def set_mode(self, name: str) -> None:
        """Put the host in this mode, as if an earlier run had left it so."""
        (self.directory / "etc" / "chain" / "current").symlink_to(name)

    def reported(self) -> set[str]:
        """Return the checks that fail for this host."""
        wanted = _host.HostQuery(
            unit="chain", home=str(self.home), db_path=str(self.home / "data"), raft_dir=str(self.raft),
            binary=str(self.directory / "node"), user=USER, group=GROUP, config_dir=str(self.directory / "etc"),
            state_dir=str(self.directory / "lib"), role="joiner", node=self.node,
        )  # fmt: skip
        facts = _host.collect(wanted, run=self.commands, proc=str(self.directory / "proc"))
        # The speed of a disk varies from one moment to the next.
        return reported(hosts={"node-2": {**facts, "sync_ms": None, "free_bytes": None}})


def reported(**parts: t.Any) -> set[str]:
    """Return the checks that fail for hosts and an inventory that differ from a healthy setup in these parts."""
    evidence: dict[str, t.Any] = {
        "sequencer": {"unit": "chain", "problems": []}, "hosts": {}, "members": MEMBERS, "sequencers": ["node-1"],
        "joiners": NAMES[1:], "rtt": {}, "ports": {}, "options": {"state": "single"},
    }  # fmt: skip
    return {verdict.id for verdict in run_preflight(make_evidence(**{**evidence, **parts})) if verdict.severity != OK}


@pytest.fixture
def host(public_dir: Path, commands: Commands) -> Host:
    return Host(public_dir, commands)


# ---- faults on a host -----------------------------------------------------------------------------------------------

LaterStage = Callable[[], object]


def raft_log_of_a_cluster(host: Host) -> LaterStage:
    (host.raft / "snapshots" / "2-1047-1").mkdir(parents=True)
    return lambda: seal.seal(host.member)


def member_of_a_cluster(host: Host) -> LaterStage:
    host.set_mode("raft")
    return lambda: seal.seal(host.member)


def interrupted_copy(host: Host) -> LaterStage:
    incomplete_copy.mark(str(host.state), str(host.home / "data"))
    return lambda: mode.switch(host.member.config_dir, "chain", "follower", state_dir=host.member.state_dir)


def file_where_a_directory_belongs(host: Host) -> LaterStage:
    host.raft.write_text("notes")
    return lambda: as_account.make_dir(ME, str(host.raft), mode=0o700)


def home_is_a_dangling_symlink(host: Host) -> LaterStage:
    host.home.symlink_to("/nowhere/else")
    return lambda: as_account.make_dir(ME, str(host.home), mode=0o750)


def key_of_another_account(host: Host) -> LaterStage:
    host.key.write_text("of somebody else")
    os.chown(host.key, 61002, 61002)
    return lambda: _secret_files.put(_secret_files.Secret(str(host.key), b"new", ME))


@pytest.mark.parametrize(
    ("fault", "verdict"),
    [
        (raft_log_of_a_cluster, "raft-dir-not-empty"),
        (member_of_a_cluster, "old-member"),
        (interrupted_copy, "half-copied"),
        (file_where_a_directory_belongs, "directory-refused"),
        (home_is_a_dangling_symlink, "directory-refused"),
        (key_of_another_account, "file-refused"),
    ],
)
def test_preflight_refuses_the_host_that_a_later_stage_refuses(
    host: Host, fault: Callable[[Host], LaterStage], verdict: str
) -> None:
    assert verdict not in host.reported()
    later = fault(host)
    with pytest.raises(HaError):
        later()
    assert verdict in host.reported()


# ---- faults in the inventory ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("change", "verdict"),
    [
        ({"address": "10.0.0.1"}, "duplicate-address"),
        ({"address": "0.0.0.0"}, "bad-address"),
        ({"address": "127.0.0.1"}, "bad-address"),
        ({"node_id": "node-1"}, "duplicate-node-id"),
        ({"node_id": "node@2"}, "bad-node-id"),
        ({"peer_id": "P1"}, "duplicate-peer-id"),
    ],
)
def test_preflight_refuses_an_invalid_member(change: dict[str, str], verdict: str) -> None:
    _member_files.members_from(MEMBERS)
    assert verdict not in reported()
    members = [MEMBERS[0], {**MEMBERS[1], **change}, MEMBERS[2]]
    with pytest.raises(HaError):
        _member_files.members_from(members)
    assert verdict in reported(members=members)


@pytest.mark.parametrize(
    ("sequencers", "verdict"), [([], "no-sequencer"), (["node-1", "node-2"], "several-sequencers")]
)
def test_preflight_requires_exactly_one_sequencer(sequencers: list[str], verdict: str) -> None:
    members = [{**member, "sequencer": member["name"] in sequencers} for member in MEMBERS]
    with pytest.raises(HaError):
        _member_files.members_from(members)
    assert verdict in reported(sequencers=sequencers)


@pytest.mark.parametrize(
    "overrides",
    [
        {"raft.node_id": "node-9"},
        {"raft": {"enable": True}},
        {"Node.Block_Time": "2s"},
        {"p2p.listen_address": "0.0.0.0:7676"},
        {"node.light": True},
    ],
)
def test_preflight_refuses_invalid_overrides(overrides: dict[str, t.Any]) -> None:
    def build(**settings: t.Any) -> object:
        profile = {"unit": "chain", "home": "/srv/n", "db_path": "/srv/n/data", "yaml_path": "/srv/n/evnode.yaml"}
        base, members = b"{da: {address: 'http://da', namespace: n}}", _member_files.members_from(MEMBERS)
        arguments = ["start", "--evnode.node.aggregator"]
        return _member_files.build(
            _member_files.Request(profile, base, arguments, "node-2", members, 5001, "/srv/raft", 1.0, **settings)
        )

    build()
    with pytest.raises(HaError):
        build(overrides=overrides)
    assert "config-override" in reported(options={"state": "single", "overrides": overrides})


def test_preflight_refuses_invalid_raft_timings() -> None:
    overrides = {"raft.leader_lease_timeout": "9s"}
    with pytest.raises(HaError):
        _timings.timings(1.0, overrides)
    rtt = {"node-1": [{"peer": "node-2", "sent": 20, "received": 20, "loss": 0.0, "max_ms": 1.0, "jitter_ms": 0.1}]}
    hosts = {name: {"mode": "unmanaged"} for name in NAMES[:2]}
    options = {"state": "single", "overrides": overrides}
    assert "raft-timings" in reported(hosts=hosts, rtt=rtt, options=options)


# ---- faults that preflight cannot detect ----------------------------------------------------------------------------


def truncated_node_key(host: Host) -> LaterStage:
    key = host.home / "config" / "node_key.json"
    key.parent.mkdir(parents=True)
    key.write_text('{"pub_key": "')
    return lambda: peer_id.peer_id_in(str(key))


def handover_in_progress(host: Host) -> LaterStage:
    run_dir = str(host.directory / "run")
    fence_file = Path(fence_path("chain", run_dir))
    fence_file.parent.mkdir(parents=True)
    fence_file.touch()
    host.commands.answer(["systemctl", "show"], "ActiveState=active\nLoadState=not-found\nMainPID=0\n")
    return lambda: fence.lift("chain", host.member.config_dir, run_dir, run=host.commands)


def truncated_lock(host: Host) -> LaterStage:
    host.state.mkdir(parents=True)
    (host.state / "lock").write_text("{")
    return lambda: lock.read(str(host.state / "lock"))


def unsealed_membership(host: Host) -> LaterStage:
    return lambda: mode.switch(host.member.config_dir, "chain", "raft", raft_dir=str(host.raft))


def mode_without_its_files(host: Host) -> LaterStage:
    return lambda: mode.switch(host.member.config_dir, "chain", "follower")


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        (handover_in_progress, "A handover may begin at any later moment; the run lock keeps other runs away."),
        (truncated_lock, "Another run may begin or end at any later moment."),
        (unsealed_membership, "The stage raft_bootstrap writes the membership."),
        (truncated_node_key, "The stage peer_ids reads every key, long before anything stops."),
        (mode_without_its_files, "The stage config writes these files."),
    ],
)
def test_refusal_that_preflight_cannot_predict_has_a_remedy(
    host: Host, fault: Callable[[Host], LaterStage], reason: str
) -> None:
    before, later = host.reported(), fault(host)
    with pytest.raises(HaError, match=r"(?s).+[;.:] ?.+"):
        later()
    assert host.reported() == before, f"preflight can tell, and this says: {reason}"
