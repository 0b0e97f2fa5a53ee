# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run all preflight checks and collect their results."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Iterable, Iterator

from ...module_utils._types.host_facts import PortProbe, RttMeasurement
from .._clients.balancers import format_balancer_commands
from .._clients.path import check_client_path
from .._config.changes import by_member, new_environments
from .._findings.finding import OK, WARN, CheckTable, Finding, format_table, is_blocked, merge_equal, sort_by_severity
from .._health.da import da_results
from .._run.client_unit import find_copied_unit
from .._run.registered import Result
from .._run.results import host_facts_of, unreadable, why_unread
from .._run.rules import RULES
from .._run.run import Run
from . import execution, guard, hosts, inventory, joiners, network, own_addresses, producer, quorum_latency, sequencer
from .client import clients
from .da import check_da
from .evidence import Evidence, add_restart_downtime, inventory_flags, rtt_measurements
from .firewall_commands import format_firewall_commands
from .inventory import check_overrides
from .platform import check_labels, check_privileged_ports
from .secret_storage import check_secret_storage
from .tools import list_tools_to_install

__all__ = ["Evidence", "run_preflight"]

_CHECKS: tuple[Callable[[Evidence], Iterator[Finding]], ...] = (
    producer.check_second_sequencers,
    inventory.check_groups,
    inventory.check_settings,
    check_overrides,
    hosts.check_reachable,
    inventory.check_identities,
    inventory.check_ip_versions,
    inventory.check_addresses,
    hosts.check_forks,
    hosts.check_task_duration,
    hosts.check_platform,
    check_labels,
    hosts.check_clocks,
    network.check_measured,
    network.check_links,
    quorum_latency.check_quorum_latency,
    quorum_latency.check_block_rate,
    network.check_port_probes,
    network.check_raft_exposure,
)
_SEQUENCER_CHECKS: tuple[Callable[[Evidence], Iterator[Finding]], ...] = (
    sequencer.check_sequencer,
    own_addresses.check_own_addresses,
    check_da,
    check_privileged_ports,
    producer.check_running_config,
    network.check_p2p_listener,
    inventory.check_pruning,
    guard.check_binary,
    guard.check_block_time,
    guard.check_application_data,
    hosts.check_disk_speed,
    hosts.check_ports,
    hosts.check_disk_space,
    execution.check_execution_clients,
    network.report_client_path,
    joiners.check_joiners,
    joiners.check_pruned_history,
    joiners.check_paths,
    check_secret_storage,
    joiners.check_stray_nodes,
    joiners.check_raft_dirs,
)
"""Checks that compare with the sequencer's node. They are skipped if that node was not found."""


_CONSEQUENCES = {
    "binary-not-executable": {"signer-locked"},
    "binary-missing": {"signer-locked"},
    "duplicate-address": {"address-not-on-host"},
    "exec-prefix": {"other-account"},
    "execution-silent": {"chain-stalled", "execution-not-peered"},
    "host-in-both-groups": {"home-in-use", "unit-name-taken"},
    "host-unread": {"seed-source"},
    "no-exec": {"binary-not-executable", "signer-locked"},
    "no-sudo": {"no-network-namespace", "seed-source", "sequencer-unread"},
    "no-systemd": {"sequencer-unread"},
    "not-aggregator": {"signer-locked"},
    "other-chain": {"directory-refused"},
    "p2p-on-loopback": {"p2p-other-address"},
    "passphrase-file-missing": {"signer-locked"},
    "passphrase-file-unreadable": {"signer-locked"},
    "path-outside-home": {"signer-locked", "store-elsewhere"},
    "python-too-old": {"seed-source"},
    "raft-dir-not-empty": {"directory-refused"},
    "raft-port-range": {"network-unread", "no-route", "port-filtered"},
    "second-sequencer": {"home-in-use", "unit-name-taken"},
    "secret-credential": {"jwt-file-missing", "passphrase-file-missing", "signer-locked"},
    "signer-missing": {"signer-locked"},
    "signer-not-proposer": {"signer-locked"},
    "slow-disk": {"distant-quorum", "slow-replication"},
    "unknown-chain": {"directory-refused"},
    "unreachable": {"seed-source"},
}
"""By result, the results that follow from it on the same member and are left out."""

_NEED_SETTINGS = frozenset(
    {
        "da-start-height", "da-token-rejected", "da-unfunded", "p2p-elsewhere", "p2p-other-address", "signer-locked",
        "store-elsewhere",
    }
)  # fmt: skip
"""Check results that compare the sequencer with its settings. They are left out if the settings could not be read."""

_NEED_HOME = frozenset(
    {
        "directory-refused", "disk", "disk-full", "disk-small", "disk-speed", "few-inodes", "home", "home-in-use",
        "network-file-system", "other-chain", "raft-dir-empty", "raft-dir-not-empty", "slow-disk", "unknown-chain",
    }
)  # fmt: skip
"""Check results about paths in the node's home. They are left out on all members if the home is unknown."""


class Preflight(CheckTable):
    blocked: bool
    warning_ids: t.Sequence[str]
    round_trips: t.Mapping[str, t.Sequence[RttMeasurement]]


def run_preflight(evidence: Evidence) -> list[Finding]:
    """Run all checks and return their results, worst first."""
    results = list(producer.check_producer(evidence))
    checks = _CHECKS if results else (*_CHECKS, *_SEQUENCER_CHECKS)
    results += [result for check in checks for result in check(evidence)]
    skipped = _without_input(evidence)
    if is_blocked(results):
        skipped |= {"binary-unverified", "da-unchecked"}  # the error is usually why these tests could not run
    results = [result for result in results if result.id not in skipped]
    return sort_by_severity(merge_equal(add_restart_downtime(_drop_consequences(results), evidence)))


def _without_input(evidence: Evidence) -> frozenset[str]:
    """Return the ids of checks whose input is missing. The sequencer has a blocking problem that gives the reason."""
    profile = evidence.sequencer
    if profile is None:
        return frozenset()
    if profile["home"] == "" or "home-unknown" in evidence.problem_ids:
        return _NEED_HOME | _NEED_SETTINGS
    return frozenset() if profile["settings_known"] else _NEED_SETTINGS


def _drop_consequences(results: Iterable[Finding]) -> Iterator[Finding]:
    """Leave out the results that only follow from another one."""
    bad = [result for result in results if result.severity != OK]
    explained = {
        (identity, member)
        for result in bad
        for identity in _CONSEQUENCES.get(result.id, ())
        for member in result.member.split(", ")
    }
    return (
        result
        for result in results
        if result.severity == OK or not {(result.id, result.member), (result.id, "all")} & explained
    )


def preflight(run: Run) -> Preflight:
    """Return the ``verdicts`` of preflight, the same as a ``table``, and whether the run is ``blocked``."""
    chain = run.chain
    hosts = {
        name: host_facts_of(result) if result else why_unread(run.results.discovered[name])
        for name, result in run.results.by_member(Result.PREFLIGHT_HOST).items()
    }
    new_clients = clients(run)
    has_installed = any(run.results.by_member(Result.PACKAGES_INSTALLED).values())
    evidence = Evidence(
        sequencer=run.find_sequencer_profile(),
        hosts=hosts,
        members=chain["cluster"]["members"],
        sequencers=run.sequencers,
        joiners=run.joiners,
        rtt=rtt_measurements(run),
        unmeasured=unreadable(run.results.by_member(Result.PREFLIGHT_RTT), "rtt"),
        ports=_port_probes(run),
        da=da_results(run, Result.PREFLIGHT_DA),
        coming_tools={} if has_installed else list_tools_to_install(run),
        allow_unguarded=run.settings.get("evnode_allow_unguarded"),
        accepts_forced_inclusion=run.settings.get("evnode_accept_forced_inclusion"),
        outside=[
            port
            for result in run.results.by_member(Result.PREFLIGHT_RTT).values()
            for port in (result or {}).get("outside") or []
        ],
        options={
            "unknown": run.settings.unknown,
            "unread": chain["unread"].get(run.sequencer),
            "seed": chain["seed"],
            "seed_from": chain["seed_from"],
            "raft_port": chain["cluster"]["port"],
            "handover_port": chain["cluster"]["handover_port"],
            "raft_dir": chain["cluster"]["raft_dir"],
            "state": chain["state"],
            "outdated": chain["outdated"],
            "joining": chain["joining"],
            "readdressed": chain["readdressed"],
            "profiles": run.profiles,
            "overrides": run.settings.get("evnode_config_overrides"),
            "member_overrides": by_member(run, "evnode_config_overrides"),
            "environments": new_environments(run),
            "starts_members": bool(chain["starting"]),
            "settings": (run.results.get(Result.DISCOVERY_SELF, run.sequencer) or {}).get("settings"),
            "numbers": {name: run.settings.get(name) for name, rules in RULES.items() if rules.limits},
            "intake_ports": run.settings.get("evnode_intake_ports"),
            "close_raft_ports": run.settings.get("evnode_close_raft_ports"),
            "forks": int(run.variable("ansible_forks") or 0),
            "execution_service": find_copied_unit(run) or "",
            "client_copy_problem": chain["client_copy_problem"],
            "clients": new_clients,
            "application_flags": inventory_flags(run),
        },
    )
    evidence = evidence._replace(client_path=list(check_client_path(run, new_clients.hosts, evidence.probe_targets)))
    check_results = run_preflight(evidence)
    commands = format_firewall_commands(run, evidence, check_results) + format_balancer_commands(run)
    return {
        "verdicts": [check_result.as_dict() for check_result in check_results],
        "blocked": is_blocked(check_results),
        "warning_ids": sorted({result.id for result in check_results if result.severity == WARN}),
        "table": "\n".join(filter(None, [new_clients.step, format_table(check_results), commands])),
        "round_trips": rtt_measurements(run),
    }


def _port_probes(run: Run) -> dict[str, list[PortProbe]]:
    """Return the results of each member's port checks, and whether the probe had opened the port itself."""
    opened = run.results.parts(Result.PREFLIGHT_LISTENER, lambda each: each["opened"])
    return {
        name: [
            {**answer, "opened": answer["port"] in opened.get(answer["peer"], [])}
            for answer in (result or {}).get("ports") or []
        ]
        for name, result in run.results.by_member(Result.PREFLIGHT_RTT).items()
    }
