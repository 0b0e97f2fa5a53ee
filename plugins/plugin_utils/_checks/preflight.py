# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run all preflight checks and collect their verdicts."""

from __future__ import annotations

import typing as t

from .._model.verdicts import OK, is_blocked, joined, worst_first
from . import (
    capabilities,
    da_preflight,
    distance,
    execution,
    hosts,
    inventory,
    joiners,
    network,
    overrides,
    own_addresses,
    producer,
    selinux,
    sequencer,
)
from .evidence import Evidence, add_restart_downtime

if t.TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from .._model.verdicts import Verdict

__all__ = ["Evidence", "judge"]

_CHECKS: tuple[Callable[[Evidence], Iterator[Verdict]], ...] = (
    producer.second_sequencers,
    inventory.inventory,
    inventory.settings,
    overrides.overrides,
    hosts.reachable,
    inventory.identities,
    inventory.addresses,
    hosts.forks,
    hosts.tasks,
    hosts.platform,
    selinux.labels,
    hosts.clocks,
    network.measured,
    network.mesh,
    distance.distance,
    network.probed_ports,
    network.open_to_others,
)
_SEQUENCER_CHECKS: tuple[Callable[[Evidence], Iterator[Verdict]], ...] = (
    sequencer.sequencer,
    own_addresses.own_addresses,
    da_preflight.check_da,
    capabilities.privileged_ports,
    producer.places,
    hosts.disk_speed,
    hosts.own_ports,
    hosts.space,
    execution.execution,
    joiners.joiners,
    joiners.pruned_history,
    joiners.places,
    joiners.beside,
    joiners.raft_dirs,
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
"""By verdict, the verdicts that follow from it on the same member and are left out."""

_NEED_SETTINGS = frozenset(
    {"da-start-height", "da-token-rejected", "da-unfunded", "p2p-elsewhere", "signer-locked", "store-elsewhere"}
)
"""Verdicts that compare the sequencer with its settings. They are left out if the settings could not be read."""

_NEED_HOME = frozenset(
    {
        "directory-refused", "disk", "disk-full", "disk-small", "disk-speed", "few-inodes", "home", "home-in-use",
        "network-file-system", "other-chain", "raft-dir-empty", "raft-dir-not-empty", "slow-disk", "unknown-chain",
    }
)  # fmt: skip
"""Verdicts about paths in the node's home. They are left out on all members if the home is unknown."""


def judge(evidence: Evidence) -> list[Verdict]:
    """Run all checks and return their verdicts, worst first."""
    verdicts = list(producer.producer(evidence))
    checks = _CHECKS if verdicts else (*_CHECKS, *_SEQUENCER_CHECKS)
    verdicts += [verdict for check in checks for verdict in check(evidence)]
    skipped = _without_input(evidence)
    if is_blocked(verdicts):
        skipped |= {"da-unchecked"}  # the error is usually why the DA node could not be probed
    verdicts = [verdict for verdict in verdicts if verdict.id not in skipped]
    return worst_first(joined(add_restart_downtime(_causes(verdicts), evidence)))


def _without_input(evidence: Evidence) -> frozenset[str]:
    """Return the ids of checks whose input is missing. The sequencer has a blocking problem that gives the reason."""
    profile = evidence.sequencer
    if profile is None:
        return frozenset()
    if profile["home"] == "" or "home_unknown" in evidence.problem_ids:
        return _NEED_HOME | _NEED_SETTINGS
    return frozenset() if profile["settings_known"] else _NEED_SETTINGS


def _causes(verdicts: Iterable[Verdict]) -> Iterator[Verdict]:
    """Leave out the verdicts that only follow from another one."""
    bad = [verdict for verdict in verdicts if verdict.severity != OK]
    explained = {
        (identity, member)
        for verdict in bad
        for identity in _CONSEQUENCES.get(verdict.id, ())
        for member in verdict.member.split(", ")
    }
    return (
        verdict
        for verdict in verdicts
        if verdict.severity == OK or not {(verdict.id, verdict.member), (verdict.id, "all")} & explained
    )
