# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a member reports about protections that are not in effect."""

from __future__ import annotations

import errno
import os
import types
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import protections
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.host import find_store_problem
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import guard_state, store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.unit_needs import UnitNeeds
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.node_settings import NodeSettings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import store_link
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.node import (
    RAFT_STATE,
    RaftState,
    node_record,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import immutable
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import ProcessError, Result


class Host:
    """A member with a block store, Raft firewall rules and all tools."""

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.data = root / "home" / "data"
        self.data.mkdir(parents=True)
        (root / "etc" / "node" / "raft").mkdir(parents=True)
        (root / "etc" / "node" / "current").symlink_to("raft")
        (root / "state" / "node").mkdir(parents=True)
        self.rules = root / "etc" / "node" / "raft-port.nft"
        self.rules.touch()
        RAFT_STATE.write(str(self.rules.parent), RaftState(True, 60, False, 1))
        node_record("raft").write(str(self.rules.parent), NodeSettings.select({}))
        self.member = types.SimpleNamespace(
            name="node-1", unit="node", service="node.service", config_dir=str(root / "etc"),
            unit_dir=str(root), state_dir=str(root / "state"), state=str(root / "state" / "node"),
            profile={"db_path": str(self.data), "home": str(self.data.parent)},
        )  # fmt: skip
        self.tools, self.nft = {"nft", "ss"}, Result(0, "reject with tcp reset", "")
        self.restricts_accounts = True
        self.destroys, self.start_commands, self.enabled = True, [], "enabled"
        self.services = {"evnode-guard-node.service": "active", "evnode-watch-node.service": "active"}
        monkeypatch.setattr(protections.tools, "find", lambda tool: tool if tool in self.tools else None)
        monkeypatch.setattr(protections.tools, "distribution_family", lambda: "rhel")
        monkeypatch.setattr(protections, "can_destroy_sockets", lambda _run: self.destroys)
        monkeypatch.setattr(store_link, "service_account", lambda *_a, **_k: Account(os.geteuid(), os.getegid()))
        monkeypatch.setattr(store_link, "data_in_home", lambda *_arguments: [])
        monkeypatch.setattr(store_link, "read_unit_needs", lambda *_arguments: UnitNeeds(self.start_commands))
        # The attribute itself is tested with the store directory.
        self.may_protect, self.is_protected = True, False
        monkeypatch.setattr(immutable, "may_set", lambda: self.may_protect)
        monkeypatch.setattr(immutable, "is_supported", lambda _directory: True)
        monkeypatch.setattr(immutable, "is_set", lambda path: self.is_protected and os.path.exists(path))
        monkeypatch.setattr(immutable, "change", lambda *_a, is_immutable: setattr(self, "is_protected", is_immutable))
        (self.data / "db").mkdir()

    def run(self, argv, **_options):
        if argv[0] == "nft" and "nft" not in self.tools:
            raise ProcessError("not found")
        if argv[:2] == ["systemctl", "show"] and argv[-1] in self.services:
            state = f"LoadState=loaded\nActiveState={self.services[argv[-1]]}\nUnitFileState={self.enabled}"
            return Result(0, state, "")
        if argv[-1] == protections.raft_accounts_table("node") and not self.restricts_accounts:
            return Result(1, "", "No such file or directory")
        return self.nft if argv[0] == "nft" else Result(0, "", "")

    def link(self) -> store_link.LinkResult:
        return store_link.link_store(self.member, run=self.run)

    def missing(self) -> dict[str, str]:
        member = self.member
        found = protections.find_missing("node", run=self.run, config_dir=member.config_dir, state_dir=member.state_dir)
        return {entry["protection"]: f"{entry['reason']}; {entry['remedy']}" for entry in found}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("damage", "protection", "text"),
    [
        (lambda host: host.tools.remove("nft"), "raft-firewall", "dnf install nftables"),
        (lambda host: setattr(host, "nft", Result(1, "", "not supported")), "raft-firewall", "CONFIG_NF_TABLES"),
        (lambda host: host.rules.unlink(), "raft-firewall", "not installed"),
        (lambda host: setattr(host, "nft", Result(0, "", "")), "raft-firewall", "evnode-raft-port-node.timer"),
        (lambda host: setattr(host, "restricts_accounts", False), "raft-accounts", "sequencer_ha.repair"),
        (lambda host: host.services.update({"evnode-guard-node.service": "inactive"}), "guard", "--now evnode-guard"),
        (lambda host: host.services.update({"evnode-watch-node.service": "failed"}), "watch", "service is failed"),
        (lambda host: host.tools.remove("ss"), "dead-connections", "dnf install iproute"),
        (lambda host: setattr(host, "destroys", False), "dead-connections", "CONFIG_INET_DIAG_DESTROY"),
        (lambda host: store_link.unlink_store(host.member), "store-link", "not installed"),
        (lambda host: store_link._store(host.member).close(["raft"]), "store-link", "sequencer_ha.restart"),
    ],
)
def test_each_missing_protection_has_its_remedy(host: Host, damage, protection: str, text: str) -> None:
    host.link()
    assert host.missing() == {}
    damage(host)
    assert list(host.missing()) == [protection] and text in host.missing()[protection]


@pytest.mark.parametrize(
    ("drain", "node", "reason"),
    [
        ("LoadState=not-found ActiveState=inactive", "ActiveState=active", "is not installed"),
        ("ActiveState=inactive UnitFileState=enabled", "ActiveState=active", "is inactive"),
        ("ActiveState=inactive UnitFileState=enabled", "ActiveState=failed", None),
        ("ActiveState=inactive UnitFileState=enabled", "ActiveState=active Job=7", None),
        ("ActiveState=inactive UnitFileState=enabled Job=8", "ActiveState=active", None),
        ("ActiveState=inactive UnitFileState=disabled", "ActiveState=active", None),
    ],
)
def test_a_running_node_needs_the_drain_service(host: Host, drain: str, node: str, reason: str | None) -> None:
    states, run = {"evnode-drain-node.service": drain, "node.service": node}, host.run
    host.run = lambda argv: Result(0, states[argv[-1]].replace(" ", "\n"), "") if argv[-1] in states else run(argv)
    assert host.missing().get("drain") == (reason and f"evnode-drain-node.service {reason}; {protections.RERUN}")


def test_a_file_system_without_exchange_is_reported_until_it_is_upgraded(host: Host) -> None:
    def fail(*_paths: str) -> None:
        raise OSError(errno.EINVAL, "Invalid argument")

    with pytest.MonkeyPatch.context() as old_zfs:
        old_zfs.setattr(store, "exchange", fail)
        for changes, (warning,) in (host.link(), host.link()):
            assert changes == [] and "OpenZFS 2.2" in warning and "account" not in warning
    assert "OpenZFS 2.2" in host.missing()["store-link"]
    assert sorted(os.listdir(host.data.parent)) == ["data", "data.member", "data.store"]
    assert host.link().changes and host.missing() == {}
    assert os.listdir(os.path.join(host.member.state_dir, "node")) == []


def test_the_arguments_of_a_start_command_are_not_reported(host: Host) -> None:
    host.start_commands = [["/opt/prepare", "--token=secret", str(host.data)]]
    texts = f"{host.link().warnings} {host.missing()['store-link']}"
    assert "/opt/prepare" in texts and "secret" not in texts


def test_an_operator_may_turn_off_the_watch_service_but_not_the_guard(host: Host) -> None:
    host.link()
    host.services, host.enabled = dict.fromkeys(host.services, "inactive"), "disabled"
    assert list(host.missing()) == ["guard"]


def test_a_guard_that_cannot_read_the_raft_log_is_a_missing_protection(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.link()
    monkeypatch.setattr(guard_state, "guard_directory", lambda _unit: str(tmp_path))
    guard_state.write_status(str(tmp_path), guard_state.GuardStatus("1.0.0+0", None))
    assert host.missing() == {}
    guard_state.write_status(str(tmp_path), guard_state.GuardStatus("1.0.0+0", "it is\x1bmissing"))
    assert host.missing()["guard-raft-log"].startswith("it is missing; install an ev-node version")


def test_a_guard_that_cannot_flush_the_store_is_a_missing_protection(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.link()
    monkeypatch.setattr(guard_state, "guard_directory", lambda _unit: str(tmp_path))
    (tmp_path / "status.json").write_text('{"version": "1.0.0+0", "raft_log_error": null}')  # an earlier release
    assert host.missing() == {}
    guard_state.write_status(str(tmp_path), guard_state.GuardStatus("1.0.0+0", None, "I/O\x1berror"))
    assert list(host.missing()) == ["store-flush"]
    assert host.missing()["store-flush"].startswith("I/O error; check the disk")


def test_a_leader_with_an_early_first_block_is_a_missing_protection(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.link()
    monkeypatch.setattr(guard_state, "guard_directory", lambda _unit: str(tmp_path))
    for name in (guard_state.EARLY_TERM, guard_state.PRODUCING_TERM):
        guard_state.publish_height(str(tmp_path), name, 3)
    assert "did not wait one block time" in host.missing()["guard-margin"]


def test_a_sentinel_that_has_lost_its_attribute_is_reported_and_repaired(host: Host) -> None:
    host.link()
    host.is_protected = False
    assert "unsafe-clean would delete" in host.missing()["store-link"]
    assert host.link().changes and host.missing() == {} and host.link().changes == []


def test_a_host_without_the_attribute_keeps_the_link_and_says_so(host: Host) -> None:
    host.may_protect = False
    assert host.link().warnings == [] and host.data.is_symlink() and host.link().changes == []
    assert list(host.missing()) == ["backup-jobs"] and f"add {host.data}.store to" in host.missing()["backup-jobs"]


def test_a_new_start_command_that_would_fail_gets_the_link_back(host: Host) -> None:
    host.link()
    host.start_commands = [["/bin/chown", "-R", "chain", "/srv"]]
    assert host.link().changes and host.data.is_symlink() and not host.is_protected
    assert "/bin/chown" in host.missing()["backup-jobs"]


@pytest.mark.parametrize("has_own_path", [False, True])
def test_a_stopped_member_is_not_locked_out_by_the_path_in_its_configuration(host: Host, has_own_path: bool) -> None:
    directory = Path(host.member.config_dir, "node")
    (directory / "raft").mkdir(exist_ok=True)
    (directory / "raft/args.env").write_text("start" + f" --evnode.db_path={host.data}.member" * has_own_path)
    (directory / "current").unlink(missing_ok=True)
    (directory / "current").symlink_to("raft")
    host.link()
    assert ("store-link" in host.missing()) is not has_own_path
    assert has_own_path or host.data.is_dir()


def test_the_store_stays_while_a_configuration_has_its_old_path(host: Host) -> None:
    arguments = Path(host.member.config_dir, "node", "follower", "args.env")
    arguments.parent.mkdir(parents=True, exist_ok=True)
    arguments.write_text(f"--evnode.db_path={host.data}.store")
    host.link()
    assert host.data.is_symlink() and "sequencer_ha.repair" in host.missing()["backup-jobs"]
    arguments.write_text(f"--evnode.db_path={host.data}.member")
    assert host.link().changes and host.missing() == {} and not os.path.lexists(f"{host.data}.store")


@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_database_that_has_lost_its_link_is_reported_and_linked_again(host: Host, is_replaced: bool) -> None:
    host.link()
    link, mode = host.data / "db", Path(host.member.config_dir, "node", "current")
    mode.unlink(missing_ok=True)
    mode.symlink_to("raft")
    link.unlink()
    if is_replaced:
        link.mkdir()
        (link / "old").touch()
    paths = (str(host.data),)
    assert "is not the link any more" in host.missing()["store-link"] and "does not lead to" in find_store_problem(
        paths
    )
    assert host.link().changes and host.missing() == {} and find_store_problem(paths) == ""
    assert link.is_symlink() and Path(f"{host.data}.replaced-db/old").exists() is is_replaced


def test_a_store_that_the_operator_has_moved_to_another_disk_stays_the_members(host: Host, tmp_path: Path) -> None:
    host.link()
    (host.data / "cluster").rename(tmp_path / "disk")
    (host.data / "cluster").symlink_to(tmp_path / "disk")
    assert host.link().changes == [] and Path(f"{host.data}.member/db").is_dir()
    assert f"is a link to {tmp_path}/disk" in host.missing()["backup-jobs"]


def test_a_store_behind_the_operators_link_is_found_after_the_swap(host: Host, tmp_path: Path) -> None:
    host.data.rename(tmp_path / "disk")
    host.data.symlink_to(tmp_path / "disk")
    host.link()
    assert os.path.samefile(store.locate(str(host.data)), tmp_path / "disk")
    assert "your own link" in host.missing()["backup-jobs"]


def test_a_secret_inside_the_store_stays_readable(host: Host) -> None:
    host.member.profile["passphrase_file"] = f"{host.data}/passphrase"
    assert "inside the block store" in host.link().warnings[0] and not host.data.joinpath("cluster").exists()


@pytest.mark.parametrize("name", ["node.json", "raft-state.json"])
def test_a_damaged_record_of_the_node_is_reported(host: Host, name: str) -> None:
    host.link()
    Path(host.member.config_dir, "node", "raft", name).write_text("{")
    assert list(host.missing()) == ["records"] and f"{name} is missing or damaged" in host.missing()["records"]
