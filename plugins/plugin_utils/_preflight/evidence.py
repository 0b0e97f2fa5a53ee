# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Input of the preflight checks, and formatting helpers."""

from __future__ import annotations

import math
import typing as t
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from ipaddress import ip_address
from types import MappingProxyType

from ...module_utils._types.da import DaReading
from ...module_utils._types.host_facts import HostFacts, PortProbe, RttMeasurement
from ...module_utils._types.profile import Profile
from .._config.member_files import address_problem
from .._config.timings import SEND, duration_ms, max_rtt_ms, timings
from .._findings.finding import BLOCK, WARN, Finding
from .._run.chain import ChainState, MemberFacts, OutdatedSequencer
from .._run.registered import Result
from .._run.results import UnreadableHost, host_facts_of, only_readable
from .._run.run import Run
from .._run.running_nodes import block_time_of
from .client import Clients
from .sequencer_problems import findings_of

# The name of the chain's DA node among the peers whose ports were tried.
DA = "DA"

# Stop and start of a node; it then waits until its last block is one block time old, and for the next one.
_RESTART_S = 1.5

# In these states no host has to be prepared any more, so leftovers on hosts are not checked.
_CLUSTER = ("committed", "cluster")


class Options(t.TypedDict):
    """Settings from the inventory, and results of discovery; see ``ChainFacts``.

    ``unknown``: variables that look like settings but are not. ``unread``: why the sequencer's host could not be read.
    ``settings``: the type of each setting in the ``--help`` of the node's binary. ``numbers``: settings with a range.
    ``clients``: the execution clients that new hosts get. ``application_flags``: by member.
    """

    unknown: Sequence[str]
    unread: str | None
    seed: str
    seed_from: str
    raft_port: int
    handover_port: int
    raft_dir: str
    state: ChainState
    outdated: OutdatedSequencer | None
    joining: Sequence[str]
    readdressed: Sequence[str]
    profiles: Mapping[str, Profile]
    overrides: Mapping[str, object]
    member_overrides: Mapping[str, Mapping[str, object]]
    environments: Mapping[str, Mapping[str, object]]
    starts_members: bool
    settings: Mapping[str, str] | None
    numbers: Mapping[str, float]
    intake_ports: Sequence[int]
    close_raft_ports: bool
    forks: int
    execution_service: str
    client_copy_problem: str
    clients: Clients
    application_flags: Mapping[str, Sequence[object]]


class Evidence(t.NamedTuple):
    """Input of the preflight checks.

    ``sequencer``: its profile, None if it could not be read. ``hosts``: the result of ``host_info`` on each member.
    ``sequencers`` and ``joiners``: the names in the two groups. ``rtt`` and ``ports``: the measurements of each member;
    a port has ``opened`` if a listener was started there for the probe. ``unmeasured``: why a member has no
    measurements. ``outside``: the ports as probed from the controller. ``da``: the results of ``da_info``.
    ``coming_tools``: by host, the missing tools that the run has yet to install. It then repeats preflight.
    """

    sequencer: Profile | None
    hosts: Mapping[str, HostFacts | UnreadableHost]
    members: Sequence[MemberFacts]
    sequencers: Sequence[str]
    joiners: Sequence[str]
    rtt: Mapping[str, Sequence[RttMeasurement]]
    ports: Mapping[str, Sequence[PortProbe]]
    options: Options
    outside: Sequence[PortProbe] = ()
    unmeasured: Mapping[str, str] = MappingProxyType({})
    da: Mapping[str, DaReading] = MappingProxyType({})
    client_path: Sequence[Finding] = ()
    coming_tools: Mapping[str, Collection[str]] = MappingProxyType({})
    allow_unguarded: bool = False
    accepts_forced_inclusion: bool = False

    @property
    def severity_of_damage(self) -> str:
        """Known damage refuses a chain's first cluster. An existing one must stay repairable, and is only warned."""
        return BLOCK if self.options["state"] == "single" else WARN

    @property
    def migrated(self) -> bool:
        """Whether the sequencer is a member of a cluster already."""
        return self.options["state"] in (*_CLUSTER, "regroup", "replace")

    @property
    def complete(self) -> bool:
        """Whether the cluster has all members that the inventory names: nothing has to be prepared."""
        return self.options["state"] in _CLUSTER

    @property
    def seed_source(self) -> str:
        """The member whose block store the joiners copy, empty if they sync as full nodes."""
        copies = self.options["seed"] == "copy"
        return str(self.options["seed_from"] or next(iter(self.sequencers), "")) if copies else ""

    @property
    def answering(self) -> dict[str, HostFacts]:
        """The facts of the hosts that were read."""
        return only_readable(self.hosts)

    @property
    def ip_versions(self) -> dict[str, int]:
        """The IP version of each member that has a usable address."""
        addresses = {str(member["name"]): str(member["address"]) for member in self.members}
        return {name: ip_address(each).version for name, each in addresses.items() if not address_problem(each)}

    @property
    def probe_targets(self) -> set[str]:
        """The members that are up and have a usable address: if one does not respond, the network is the cause."""
        versions = self.ip_versions
        if len(set(versions.values())) > 1:
            return set()
        return {name for name, host in self.answering.items() if name in versions and host["has_address"] is not False}

    @property
    def sequencer_host(self) -> HostFacts | None:
        """The facts of the sequencer's host, None if it was not read or the inventory has none."""
        return self.answering.get(self.sequencers[0]) if self.sequencers else None

    @property
    def block_time_s(self) -> float:
        """The chain's block time, or ev-node's default if it is unknown."""
        return block_time_of(self.sequencer)

    @property
    def chain_id(self) -> str | None:
        return self.sequencer["chain_id"] if self.sequencer else None

    @property
    def db_path(self) -> str | None:
        return self.sequencer["db_path"] if self.sequencer else None

    @property
    def problem_ids(self) -> set[str]:
        """The ids of the problems in the sequencer's profile."""
        return {finding.id for finding in findings_of(self.sequencer)}

    def find_host(self, name: str) -> HostFacts | None:
        """Return the facts of one host, None if it was not read. ``answering`` goes through all hosts."""
        host = self.hosts.get(name)
        return None if isinstance(host, UnreadableHost) else host

    def has_da_proxy(self, name: str) -> bool:
        """Return whether a member reaches its DA node through a proxy, so that a direct connection proves nothing."""
        access = self.da[name].get("access") if name in self.da else None
        return bool(access and access.get("is_proxied"))

    def node_port(self, name: str) -> int | None:
        """Return the sequencer's ``p2p`` or ``rpc`` port, None if it is unknown."""
        return self.sequencer["ports"][name] if self.sequencer else None


def measured_rtt_ms(evidence: Evidence) -> float:
    """Return the maximum RTT between the members that could be read, or 0 if none was measured."""
    answering = evidence.answering
    return max_rtt_ms(
        peer
        for name, peers in evidence.rtt.items()
        for peer in peers or []
        if name in answering and peer["peer"] in answering
    )


def raft_timings(evidence: Evidence) -> dict[str, str]:
    """Return the Raft timings for the members; raises TimingError if the overrides are not valid timings."""
    return timings(measured_rtt_ms(evidence), evidence.options["overrides"])


def write_limit_ms(evidence: Evidence) -> float:
    """Return how long a write to the Raft log may take; raises TimingError if the overrides are not valid timings."""
    return duration_ms(raft_timings(evidence)[SEND]) / 2


def add_restart_downtime(results: Iterable[Finding], evidence: Evidence) -> Iterator[Finding]:
    """Insert the expected downtime into each remedy that restarts the sequencer."""
    start_s = evidence.sequencer["start_s"] if evidence.sequencer else 0
    note = f" (about {math.ceil(_RESTART_S + start_s + 2 * evidence.block_time_s)} s of downtime)"
    for result in results:
        remedy, position = result.remedy, result.downtime_at
        if position is not None:
            remedy = remedy[:position] + note + remedy[position:]
        yield result._replace(remedy=remedy, downtime_at=None)


def size(count: float) -> str:
    for unit in ("B", "KiB", "MiB", "GiB"):
        if count < 1024:
            return f"{count:.0f} {unit}" if count == int(count) else f"{count:.1f} {unit}"
        count /= 1024
    return f"{count:.1f} TiB"


def inspected_hosts(run: Run) -> dict[str, HostFacts]:
    """Return the facts of the hosts that preflight has read; none in a run without preflight."""
    return only_readable(
        {name: host_facts_of(result) for name, result in run.results.by_member(Result.PREFLIGHT_HOST).items()}
    )


def inventory_flags(run: Run) -> dict[str, list[str]]:
    """Return the application flags that the inventory sets for each member."""
    return {name: run.settings.get("evnode_application_flags", name) or [] for name in run.names}


def rtt_measurements(run: Run) -> dict[str, Sequence[RttMeasurement]]:
    return {
        name: (result or {}).get("rtt") or [] for name, result in run.results.by_member(Result.PREFLIGHT_RTT).items()
    }
