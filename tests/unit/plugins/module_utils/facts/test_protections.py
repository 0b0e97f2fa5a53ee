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
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import guard_state, store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import store_link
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
        self.member = types.SimpleNamespace(
            name="node-1", unit="node", service="node.service", config_dir=str(root / "etc"),
            state_dir=str(root / "state"), profile={"db_path": str(self.data), "home": str(self.data.parent)},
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
        monkeypatch.setattr(store_link, "_start_commands", lambda *_arguments: self.start_commands)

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
        (lambda host: host.data.unlink(), "store-link", "not installed"),
        (lambda host: store_link._store(host.member).close(["raft"]), "store-link", "sequencer_ha.restart"),
    ],
)
def test_each_missing_protection_has_its_remedy(host: Host, damage, protection: str, text: str) -> None:
    host.link()
    assert host.missing() == {}
    damage(host)
    assert list(host.missing()) == [protection] and text in host.missing()[protection]


def test_a_file_system_without_exchange_is_reported_until_it_is_upgraded(host: Host) -> None:
    def fail(*_paths: str) -> None:
        raise OSError(errno.EINVAL, "Invalid argument")

    with pytest.MonkeyPatch.context() as old_zfs:
        old_zfs.setattr(store, "exchange", fail)
        for changes, (warning,) in (host.link(), host.link()):
            assert changes == [] and "OpenZFS 2.2" in warning and "account" not in warning
    assert "OpenZFS 2.2" in host.missing()["store-link"]
    assert sorted(os.listdir(host.data.parent)) == ["data", "data.store"]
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
