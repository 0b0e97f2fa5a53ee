# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run all preflight checks and collect their results."""

from __future__ import annotations

import typing as t

from .._model.check_results import OK, is_blocked, merge_equal, sort_by_severity
from . import (
    capabilities,
    da_preflight,
    execution,
    guard,
    hosts,
    inventory,
    joiners,
    network,
    overrides,
    own_addresses,
    producer,
    quorum_latency,
    selinux,
    sequencer,
)
from .evidence import Evidence, add_restart_downtime

if t.TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from .._model.check_results import CheckResult

__all__ = ["Evidence", "run_preflight"]

_CHECKS: tuple[Callable[[Evidence], Iterator[CheckResult]], ...] = (
    producer.check_second_sequencers,
    inventory.check_groups,
    inventory.check_settings,
    overrides.check_overrides,
    hosts.check_reachable,
    inventory.check_identities,
    inventory.check_addresses,
    hosts.check_forks,
    hosts.check_task_duration,
    hosts.check_platform,
    selinux.check_labels,
    hosts.check_clocks,
    network.check_measured,
    network.check_links,
    quorum_latency.check_quorum_latency,
    network.check_port_probes,
    network.check_raft_exposure,
)
_SEQUENCER_CHECKS: tuple[Callable[[Evidence], Iterator[CheckResult]], ...] = (
    sequencer.check_sequencer,
    own_addresses.check_own_addresses,
    da_preflight.check_da,
    capabilities.check_privileged_ports,
    producer.check_running_config,
    guard.check_block_time,
    guard.check_application_data,
    hosts.check_disk_speed,
    hosts.check_ports,
    hosts.check_disk_space,
    execution.check_execution_clients,
    joiners.check_joiners,
    joiners.check_pruned_history,
    joiners.check_paths,
    joiners.check_stray_nodes,
    joiners.check_raft_dirs,
)
"""Checks that compare with the sequencer's node. They are skipped if that node was not found."""


_CONSEQUENCES = {
    "binary-not-executable": {"signer-locked"},
    "binary-missing": {"signer-locked"},
    "duplicate-address": {"address-not-on-host"},
    "exec-prefix": {"other-account"},
    "execution-silent": {"chain-stalled"},
    "host-in-both-groups": {"home-in-use", "unit-name-taken"},
    "host-unread": {"seed-source"},
    "no-exec": {"binary-not-executable", "signer-locked"},
    "no-sudo": {"no-network-namespace", "seed-source", "sequencer-unread"},
    "no-systemd": {"sequencer-unread"},
    "not-aggregator": {"signer-locked"},
    "other-chain": {"directory-refused"},
    "passphrase-file-missing": {"signer-locked"},
    "passphrase-file-unreadable": {"signer-locked"},
    "path-outside-home": {"signer-locked", "store-elsewhere"},
    "python-too-old": {"seed-source"},
    "raft-dir-not-empty": {"directory-refused"},
    "raft-port-range": {"network-unread", "no-route", "port-filtered"},
    "second-sequencer": {"home-in-use", "unit-name-taken"},
    "signer-missing": {"signer-locked"},
    "signer-not-proposer": {"signer-locked"},
    "slow-disk": {"distant-quorum"},
    "unknown-chain": {"directory-refused"},
    "unreachable": {"seed-source"},
}
"""By result, the results that follow from it on the same member and are left out."""

_NEED_SETTINGS = frozenset(
    {"da-start-height", "da-token-rejected", "da-unfunded", "p2p-elsewhere", "signer-locked", "store-elsewhere"}
)
"""Check results that compare the sequencer with its settings. They are left out if the settings could not be read."""

_NEED_HOME = frozenset(
    {
        "directory-refused", "disk", "disk-full", "disk-small", "disk-speed", "few-inodes", "home", "home-in-use",
        "network-file-system", "other-chain", "raft-dir-empty", "raft-dir-not-empty", "slow-disk", "unknown-chain",
    }
)  # fmt: skip
"""Check results about paths in the node's home. They are left out on all members if the home is unknown."""


def run_preflight(evidence: Evidence) -> list[CheckResult]:
    """Run all checks and return their results, worst first."""
    results = list(producer.check_producer(evidence))
    checks = _CHECKS if results else (*_CHECKS, *_SEQUENCER_CHECKS)
    results += [result for check in checks for result in check(evidence)]
    skipped = _without_input(evidence)
    if is_blocked(results):
        skipped |= {"da-unchecked"}  # the error is usually why the DA node could not be probed
    results = [result for result in results if result.id not in skipped]
    return sort_by_severity(merge_equal(add_restart_downtime(_drop_consequences(results), evidence)))


def _without_input(evidence: Evidence) -> frozenset[str]:
    """Return the ids of checks whose input is missing. The sequencer has a blocking problem that gives the reason."""
    profile = evidence.sequencer
    if profile is None:
        return frozenset()
    if profile["home"] == "" or "home_unknown" in evidence.problem_ids:
        return _NEED_HOME | _NEED_SETTINGS
    return frozenset() if profile["settings_known"] else _NEED_SETTINGS


def _drop_consequences(results: Iterable[CheckResult]) -> Iterator[CheckResult]:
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
