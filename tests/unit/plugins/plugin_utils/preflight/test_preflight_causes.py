# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight gives one finding for one cause, and still reports the problems that do not follow from it."""

from __future__ import annotations

import typing as t
from collections.abc import Callable

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.guard import check_binary
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.preflight import run_preflight
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.producer import check_producer
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.members import Host, find_outdated_sequencer
from tests.unit.plugins.plugin_utils.config.test_profile import YAML, Case
from tests.unit.plugins.plugin_utils.preflight.test_preflight import NAMES, host
from tests.unit.plugins.typed_facts import make_evidence

ABSENT = {"present": False, "readable": False, "open": False}


class Chain(Case):
    """A healthy sequencer with two joiners. Each fault below also sets what the hosts then report as a result of it."""

    def __init__(self) -> None:
        super().__init__()
        self.yaml = YAML.replace("0.0.0.0:7331", "127.0.0.1:7400")
        self.hosts = {name: host(number) for number, name in enumerate(NAMES[:3], 1)}
        self.hosts["node-1"].update(binary_sha256="aa", home_genesis_sha256="bb")
        self.joiners = NAMES[1:3]
        self.options: dict[str, t.Any] = {"seed": "follow", "raft_port": 5001, "state": "single"}

    def findings(self) -> list[str]:
        members = [{"name": name, "node_id": name, "address": f"10.0.0.{name[-1]}"} for name in self.hosts]
        evidence = make_evidence(self.profile(), self.hosts, members, ["node-1"], self.joiners, {}, {}, self.options)
        return sorted(verdict.id for verdict in run_preflight(evidence) if verdict.severity != "ok")

    def set_arguments(self, *arguments: str) -> None:
        self.arguments = list(arguments)
        self.raw["unit_settings"]["exec_start"] = ["/opt/node", *arguments]
        self.raw["process"]["argv"] = ["/opt/node", *arguments]

    def lose_signer(self) -> None:
        self.probed["signer"] = {"present": False, "address": None}
        self.hosts["node-1"]["signer_problem"] = "it cannot be opened"

    def lose_settings(self) -> None:
        """The defaults name another signer, RPC port, P2P port and store than the node uses."""
        self.lose_signer()
        self.probed["node"] = {"height": None, "reason": "connection refused"}
        self.hosts["node-1"].update(store_open=False, listening={"7676": False})


def yaml_missing(chain: Chain) -> None:
    chain.yaml, chain.yaml_facts = "", {"present": False}
    chain.lose_settings()


def yaml_unreadable(chain: Chain) -> None:
    chain.yaml, chain.yaml_facts["readable"] = "", False
    chain.lose_settings()


def yaml_broken(chain: Chain) -> None:
    chain.yaml = "node: ["
    chain.lose_settings()


def home_empty(chain: Chain) -> None:
    yaml_missing(chain)
    chain.probed.update(genesis=None, peer_id=None)
    chain.hosts["node-2"].update(home_has_blocks=True, raft_dir_entries=["of another service"], free_bytes=0)


def home_overridden(chain: Chain) -> None:
    home_empty(chain)
    chain.overrides["home"] = "/srv/n"


def home_unknown(chain: Chain) -> None:
    home_empty(chain)
    chain.set_arguments("start", "--evnode.signer.passphrase_file=/etc/pass")
    chain.raw.update(home="", home_error="the help does not print a default")


def stopped(chain: Chain) -> None:
    chain.raw["process"], chain.raw["properties"]["ActiveState"] = None, "inactive"
    chain.probed.update(node={"height": None}, running_sha256=None, binary_settings=None)
    chain.hosts["node-1"].update(unit_pid=None, listening={})


def stopped_without_home(chain: Chain) -> None:
    home_unknown(chain)
    stopped(chain)


def unit_missing(chain: Chain) -> None:
    stopped_without_home(chain)
    chain.raw["properties"]["LoadState"], chain.arguments = "not-found", []
    chain.probed["binary_sha256"] = None


def binary_missing(chain: Chain) -> None:
    chain.probed.update(binary_sha256=None, running_sha256="9 bytes", binary_settings=None)
    chain.raw["process"]["exe_deleted"] = True
    chain.hosts["node-1"]["signer_problem"] = "no such file"


def binary_missing_without_home(chain: Chain) -> None:
    home_unknown(chain)
    binary_missing(chain)


def mounted_noexec(chain: Chain) -> None:
    chain.probed["binary_executable"] = False
    chain.hosts["node-1"].update(no_exec=True, signer_problem="permission denied")


def binary_too_old(chain: Chain) -> None:
    chain.probed.update(binary_settings={"raft.enable": "bool"}, binary_version="v1.0.0")


def environment_file_missing(chain: Chain) -> None:
    chain.raw["unit_settings"].update(environment_files=["/etc/default/chain"], exec_start=["/opt/node", "start"])
    chain.probed["paths"]["/etc/default/chain"] = ABSENT
    chain.arguments = chain.arguments[:2]
    chain.lose_settings()


def flag_invalid(chain: Chain) -> None:
    chain.yaml = chain.yaml.replace("aggregator: true, ", "")
    chain.set_arguments(*chain.arguments, "--evnode.node.aggregator=maybe")


def rpc_address_invalid(chain: Chain) -> None:
    chain.yaml = chain.yaml.replace(":7400", "")
    chain.probed["node"] = {"height": None, "reason": "no port"}


def p2p_address_invalid(chain: Chain) -> None:
    chain.yaml += "p2p: {listen_address: nowhere}\n"


def full_node(chain: Chain) -> None:
    chain.yaml = chain.yaml.replace("aggregator: true", "aggregator: false")
    chain.lose_signer()


def signer_outside_home(chain: Chain) -> None:
    chain.yaml = chain.yaml.replace("/srv/n/config", "/etc/keys")
    chain.lose_signer()


def store_outside_home(chain: Chain) -> None:
    chain.yaml += "db_path: /data\n"
    chain.hosts["node-1"]["store_open"] = False


def passphrase_chosen_by_account(chain: Chain) -> None:
    chain.arguments_by_root = [word.replace("/etc/pass", "unknown") for word in chain.arguments]


def seed_source_unreachable(chain: Chain) -> None:
    chain.options.update(seed="copy", seed_from="node-2")
    chain.hosts["node-2"] = {"unreachable": True, "msg": "connection refused"}


CAUSES: list[tuple[Callable[[Chain], None], str]] = [
    (yaml_missing, "yaml-unreadable"),
    (yaml_unreadable, "yaml-unreadable"),
    (yaml_broken, "yaml-broken"),
    (home_empty, "home-unknown"),
    (home_overridden, "home-unknown"),
    (home_unknown, "home-unknown"),
    (stopped, "unit-inactive"),
    (stopped_without_home, "unit-inactive"),
    (unit_missing, "unit-missing"),
    (binary_missing, "binary-missing"),
    (binary_missing_without_home, "binary-missing"),
    (mounted_noexec, "no-exec"),
    (binary_too_old, "binary-without-raft"),
    (environment_file_missing, "environment-file-missing"),
    (flag_invalid, "bad-flag"),
    (rpc_address_invalid, "bad-setting"),
    (p2p_address_invalid, "bad-setting"),
    (full_node, "not-aggregator"),
    (signer_outside_home, "path-outside-home"),
    (store_outside_home, "path-outside-home"),
    (passphrase_chosen_by_account, "path-outside-home"),
    (seed_source_unreachable, "unreachable"),
    (lambda chain: chain.joiners.append("node-1"), "host-in-both-groups"),
    (lambda chain: chain.probed.update(genesis=None), "genesis-missing"),
    (lambda chain: chain.probed.update(peer_id=None), "node-key-missing"),
    (lambda chain: chain.probed["node"].update(age_s=600, interval_s=3), "chain-stalled"),
    (lambda chain: chain.hosts["node-2"].update(root=False, isolation_problem="not permitted"), "no-sudo"),
    (lambda chain: chain.probed.update(binary_version="v99.0.0"), "version-untested"),
    (lambda chain: chain.probed.update(binary_version="v0.3.0"), "version-untested"),
]


def test_a_healthy_chain_has_no_findings() -> None:
    assert Chain().findings() == []


@pytest.mark.parametrize(("fault", "finding"), CAUSES)
def test_one_cause_gives_one_finding(fault: Callable[[Chain], None], finding: str) -> None:
    chain = Chain()
    fault(chain)
    assert chain.findings() == [finding]


@pytest.mark.parametrize(("fault", "finding"), [cause for cause in CAUSES if cause[0] is not unit_missing])
def test_independent_problems_are_still_reported(fault: Callable[[Chain], None], finding: str) -> None:
    chain = Chain()
    fault(chain)
    chain.raw["properties"]["LimitNOFILE"] = 1024
    chain.hosts["node-3"].update(unit_exists=True, reboot_pending=True)
    assert chain.findings() == sorted([finding, "few-open-files", "reboot-pending", "unit-name-taken"])


@pytest.mark.parametrize("fault", [yaml_broken, home_unknown])
def test_flags_are_checked_without_the_file(fault: Callable[[Chain], None]) -> None:
    chain = Chain()
    fault(chain)
    chain.set_arguments(*chain.arguments, "--evnode.node.promotable", "--evnode.rpc.address=127.0.0.1:9")
    assert {"promotable", "rpc-silent"} < set(chain.findings())


def test_a_silent_execution_client_explains_a_stalled_chain() -> None:
    chain = Chain()
    chain.set_arguments(*chain.arguments, "--evm.eth-url=http://127.0.0.1:8545")
    chain.probed["node"]["age_s"] = 600
    assert set(chain.findings()) == {"execution-silent"}


def test_a_stopped_member_without_a_home_is_reported() -> None:
    chain = Chain()
    stopped_without_home(chain)
    chain.raw["mode"], chain.options["state"] = "lost", "committed"
    assert chain.findings() == ["home-unknown"]


def test_no_configuration_is_made_without_a_home() -> None:
    chain = Chain()
    home_unknown(chain)
    with pytest.raises(HaError, match="has no --home"):
        chain.reading().secret_config()


@pytest.mark.parametrize(("cluster", "first_step"), [(0, "stop its unit"), (1, f"run {typed_command('status')}")])
def test_a_sequencer_is_only_to_be_stopped_if_it_is_known_to_be_outdated(cluster: int, first_step: str) -> None:
    member = Host(mode="raft", cluster=1, membership=dict.fromkeys(NAMES[:3], ""))
    hosts = {"node-1": Host(mode="single", cluster=cluster), "node-2": member, "node-3": member}
    chain = Chain()
    options = {**chain.options, "outdated": find_outdated_sequencer(hosts, "node-1")}
    (result,) = check_producer(
        make_evidence(chain.profile(), chain.hosts, [], ["node-1"], chain.joiners, {}, {}, options)
    )
    assert result.remedy.startswith(first_step)


def test_the_binary_test_gives_one_finding() -> None:
    chain = Chain()
    usual = set(chain.findings())
    report = chain.hosts["node-1"]["binary_test"] = {"failed": {"log-lines": "reworded"}, "untested": ["too busy"]}
    assert set(chain.findings()) - usual == {"binary-unverified"}
    report["failed"]["raft-log"] = "missing"
    assert set(chain.findings()) - usual == {"binary-breaks-guard"}


@pytest.mark.parametrize(("is_allowed", "severity"), [(False, "block"), (True, "warn")])
def test_a_binary_that_breaks_the_guard_can_be_allowed(is_allowed: bool, severity: str) -> None:
    chain = Chain()
    chain.hosts["node-1"]["binary_test"] = {"failed": {"block-timer": "0.1 s"}, "untested": []}
    evidence = make_evidence(chain.profile(), chain.hosts, [], ["node-1"], chain.joiners, {}, {}, chain.options)
    assert [finding.severity for finding in check_binary(evidence._replace(allow_unguarded=is_allowed))] == [severity]


def test_the_wait_for_the_binary_test_is_not_a_slow_task() -> None:
    chain = Chain()
    chain.hosts["node-1"]["clock"]["controller_after"] += 20
    assert "slow-tasks" in chain.findings()
    chain.hosts["node-1"]["binary_test_wait_s"] = 20
    assert "slow-tasks" not in chain.findings()
