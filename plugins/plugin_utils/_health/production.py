# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine whether blocks are being produced, by which host, and if not, why."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._findings.finding import ALL, DEGRADED, DOWN, NOTICE, Finding
from .._findings.typed_command import typed_command
from .._run.cluster_end import ClusterEnd
from .._run.connection_errors import is_sudo_error
from .._run.maintenance import list_in_maintenance
from .._run.members import advise_on_revived_cluster
from .._run.results import UnreadableHost
from .._run.running_nodes import (
    MAX_CLOCK_OFFSET_S,
    block_age_s,
    has_recent_block,
    is_aggregator,
    list_moved,
    list_receiving_new_blocks,
    profiles_of,
)
from . import catalog, stranded_blocks
from .abandoned_block import find_abandoned_block
from .in_sync import quote_last_error
from .strays import describe_process, describe_strays, possible_producers

_OUTAGE = "docs/troubleshoot/outage.md"
QUORUM_LOST = f"{_OUTAGE}#quorum-lost"
SKIPPED = UnreadableHost("an earlier task failed on it")


class Hosts(t.NamedTuple):
    """``statuses``: the hosts that were read. ``unread``: the other hosts.

    ``earlier``: the first of two readings. ``sequencer``: the host that produces blocks without a cluster.
    ``raft_members``: see ``health.raft_members``. ``recorded_sequencer``: see ``find_recorded_sequencer``.
    ``end``: whether a rollback has ended the newest cluster, or may have.
    """

    statuses: Mapping[str, Status]
    earlier: Mapping[str, Status]
    unread: Mapping[str, UnreadableHost]
    sequencer: str
    raft_members: Sequence[str]
    recorded_sequencer: str | None = None
    end: ClusterEnd | None = None

    @property
    def in_maintenance(self) -> list[str]:
        records = {name: status["maintenance"] for name, status in self.statuses.items() if "maintenance" in status}
        return list_in_maintenance(self.raft_members, records)


class Production(t.NamedTuple):
    """``producer``: the host that is producing blocks, None if there is none or only its blocks were seen.

    ``members``: the Raft members, empty if the chain has a single sequencer.
    """

    is_running: bool
    producer: str | None
    members: Sequence[str]
    findings: Sequence[Finding]


def production(hosts: Hosts, *, can_repair: bool) -> Production:
    """Judge block production by the blocks themselves. ``can_repair``: whether a repair can start a quorum."""
    if units := find_other_units(hosts.statuses):
        message = f"No host has the unit in evnode_service, but they are members of a cluster with the unit {units}."
        return Production(False, None, [], [catalog.WRONG_UNIT(ALL, message, f"Set evnode_service: {units}")])
    without_unit = sequencer_without_unit(hosts.statuses)
    alone = sorted({*_single_sequencers(hosts), *filter(None, [without_unit])})
    members = [] if alone else hosts.raft_members
    leaders = [name for name, status in hosts.statuses.items() if status["leader"]]
    findings = [*_split_brain(hosts, alone, leaders), *_processes_outside_units(hosts.statuses, without_unit)]
    if any(entry.id == catalog.SPLIT_BRAIN.id for entry in findings):
        return Production(False, None, hosts.raft_members, findings)
    if hosts.end and hosts.end.is_certain and not leaders:
        hosts, members = hosts._replace(raft_members=[]), []  # those that have missed the rollback do not count
    if candidates := alone or leaders:
        # Members are not read at the same moment, so both sides of a leader change may report that they lead.
        producer = max(candidates, key=lambda name: hosts.statuses[name]["height"] or 0)
        if _is_producing(hosts, producer):
            return Production(True, producer, members, findings)
        if producer == without_unit and hosts.statuses[producer]["height"] is None:
            message = "Its node runs outside the unit, and does not respond at its RPC port."
            remedy = "Check in the node's log that it produces blocks."
            unknown = catalog.PRODUCTION_UNKNOWN(producer, message, remedy, severity=DEGRADED)
            return Production(False, None, members, [unknown, *findings])
        cause = _stranded(hosts, members) or _stalled(producer, hosts.statuses[producer])
        return Production(False, None, members, [cause, *findings])
    if _may_have_unseen_producer(hosts) and _has_new_blocks(hosts):
        message = "New blocks arrive, but none of the hosts that were read produces them."
        return Production(True, None, members, [catalog.PRODUCER_UNKNOWN(ALL, message), *findings])
    cause = _stranded(hosts, members) or _why_stopped(hosts, can_repair=can_repair)
    return Production(False, None, members, [cause, *findings])


def find_other_units(statuses: Mapping[str, Status]) -> str | None:
    """Return the units of the hosts' clusters if evnode_service names none, and no sequencer runs outside systemd."""
    for status in statuses.values():
        if status["mode"] != Mode.ABSENT or any(stray["runs_as"] != "unit" for stray in possible_producers(status)):
            return None
    return (
        " or ".join(sorted({unit for status in statuses.values() for unit in status.get("member_units", ())})) or None
    )


def sequencer_without_unit(statuses: Mapping[str, Status]) -> str | None:
    """Return the only host with a node that may produce blocks, if no member's unit runs one; None otherwise."""
    for status in statuses.values():
        # A unit that only starts a container is active too, but has no node that responds.
        is_member = status["unit_active"] and status["mode"] in (Mode.RAFT, Mode.LOST)
        if is_member or (_signs_alone(status) and status["height"] is not None):
            return None
    hosts = [name for name, status in statuses.items() if possible_producers(status)]
    return hosts[0] if len(hosts) == 1 and statuses[hosts[0]]["mode"] != Mode.RAFT else None


def _chain_id(status: Status) -> str | None:
    profile = status.get("profile")
    return status["chain_id"] or (profile["chain_id"] if profile else None)


def _single_sequencers(hosts: Hosts) -> list[str]:
    """Return the hosts whose unit runs a node that signs blocks of this chain without Raft."""
    chain_id = _chain_id(hosts.statuses[hosts.sequencer]) if hosts.sequencer in hosts.statuses else None
    return [
        name
        for name, status in hosts.statuses.items()
        if _signs_alone(status) and (not chain_id or _chain_id(status) in (None, chain_id))
    ]


def _signs_alone(status: Status) -> bool:
    if not status["unit_active"] or status["raft"] or status["mode"] == Mode.FOLLOWER:
        return False
    if status["mode"] in (Mode.RAFT, Mode.LOST):
        return status["raft"] is False
    aggregator = is_aggregator(status.get("profile"))
    return status["height"] is not None if aggregator is None else aggregator


def _split_brain(hosts: Hosts, alone: Sequence[str], leaders: Sequence[str]) -> Iterator[Finding]:
    if len(alone) > 1:
        message = (
            f"SPLIT BRAIN: {' and '.join(alone)} each run as a single sequencer of this chain, and sign different "
            "blocks at the same heights."
        )
        remedy = (
            "Find out which one your clients and full nodes follow, then stop and disable the unit on the other hosts "
            "immediately. See docs/troubleshoot/fork.md#fork"
        )
        yield catalog.SPLIT_BRAIN(ALL, message, remedy)
    elif alone:
        followers = [name for name, status in hosts.statuses.items() if status["raft"]]
        if not leaders and not (followers and _may_have_quorum(hosts, without=alone[0])):
            return
        if hosts.end and hosts.end.sequencer == alone[0]:
            members = [*followers, *_unseen_members(hosts)]
            message = (
                f"SPLIT BRAIN: a rollback has made {alone[0]} the single sequencer, but {', '.join(members)} may still "
                "sign blocks as the old cluster."
            )
            yield catalog.SPLIT_BRAIN(ALL, message, advise_on_revived_cluster(members))
        else:
            message = f"SPLIT BRAIN: it runs as a single sequencer next to the cluster ({', '.join(followers)})."
            remedy = (
                f"Stop its unit immediately, then run {typed_command('preflight')} to see how to make it a member "
                "again."
            )
            yield catalog.SPLIT_BRAIN(alone[0], message, remedy, command="preflight")
    elif leaders and hosts.end and hosts.end.is_certain:
        running = _running_members(hosts)
        message = (
            f"SPLIT BRAIN: according to {', '.join(hosts.end.witnesses)}, a rollback has ended the cluster, but "
            f"{leaders[0]} still leads it."
        )
        yield catalog.SPLIT_BRAIN(ALL, message, advise_on_revived_cluster(running))
    elif len({profile["cluster"] for name, profile in profiles_of(hosts.statuses).items() if name in leaders}) > 1:
        message = f"SPLIT BRAIN: {' and '.join(leaders)} lead different clusters of this chain."
        remedy = "Stop the units of the older cluster immediately. See docs/operate/backup.md#restored-hosts"
        yield catalog.SPLIT_BRAIN(ALL, message, remedy)


def _processes_outside_units(statuses: Mapping[str, Status], without_unit: str | None) -> Iterator[Finding]:
    """Report the nodes that no member's unit has started. One that is known to sign this chain is a second producer."""
    chain_ids = {chain_id for status in statuses.values() if (chain_id := _chain_id(status))}
    remedy = "Find out which node produces the chain's blocks, then stop the other and disable whatever started it."
    for name, status in statuses.items():
        strays = status["strays"] or []
        if name == without_unit:
            sequencer, *_others = possible_producers(status)
            strays = [stray for stray in strays if stray is not sequencer]
            advice = f"Run {typed_command('preflight')} to see how to move it to a systemd unit."
            yield catalog.NO_UNIT(name, f"Its node runs {describe_process(sequencer)}.", advice, command="preflight")
        for stray in strays:
            if stray["chain_id"] and chain_ids and stray["chain_id"] not in chain_ids:
                continue
            for process in describe_strays({name: {"strays": [stray], "chain_id": None}}, may_sign=True).get(name, []):
                if stray["aggregator"] and stray["chain_id"]:
                    message = f"SPLIT BRAIN: a sequencer of this chain runs outside the unit: {process}."
                    yield catalog.SPLIT_BRAIN(name, message, remedy)
                else:
                    yield catalog.SECOND_NODE(name, f"POSSIBLE SPLIT BRAIN: {process}.", remedy)
            for process in describe_strays({name: {"strays": [stray], "chain_id": None}}, may_sign=False).get(name, []):
                message = f"Another process looks like a node, but cannot read the signing key: {process}."
                yield catalog.SECOND_NODE(name, message, "Find out who started it.", severity=NOTICE)


def _has_recent_block(hosts: Hosts, name: str) -> bool:
    profiles = profiles_of(hosts.statuses)
    # The first sequencer reports its original settings, so the longest interval of all members counts.
    intervals = [
        profile["longest_interval_s"]
        for host, profile in profiles.items()
        if profile["settings_known"] and (host == name or profile["mode"] == Mode.RAFT)
    ]
    status = hosts.statuses[name]
    # A node outside of its unit, or with a pending restart, may be in lazy mode whatever the files say. It reports that
    # it is ready as long as it keeps its own schedule.
    is_uncertain = not any(intervals) or (name in profiles and profiles[name]["restart"]) or not status["unit_active"]
    return has_recent_block(status, max(intervals, default=1.0)) or bool(
        is_uncertain and status["ready"] and (block_age_s(status) or 0) >= -MAX_CLOCK_OFFSET_S
    )


def _has_new_blocks(hosts: Hosts) -> bool:
    """A host whose last block looks recent has not waited for the next one."""
    is_growing = bool(list_receiving_new_blocks(hosts.statuses, hosts.earlier))
    return is_growing or any(_has_recent_block(hosts, name) for name in hosts.statuses)


def _is_producing(hosts: Hosts, name: str) -> bool:
    height, before = (
        hosts.statuses[name]["height"],
        hosts.earlier[name]["height"] if name in hosts.earlier else None,
    )
    return height is not None and ((before is not None and height > before) or _has_recent_block(hosts, name))


def _stalled(name: str, status: Status) -> Finding:
    if abandoned := find_abandoned_block(name, status, DOWN):
        return abandoned
    role = "the leader" if status["leader"] else "the single sequencer"
    if (ahead_s := -(block_age_s(status) or 0)) > MAX_CLOCK_OFFSET_S:
        message = f"Block {status['height']} has a time {ahead_s:.0f} s in the future, and {role} waits for it."
        remedy = f"Check NTP on all members. Block production resumes by itself in {ahead_s:.0f} s."
        return catalog.BLOCK_IN_FUTURE(name, message, remedy)
    if status["height"] is None:
        finding = f"its node does not respond: {status['reasons'].get('height', 'no answer')}"
    else:
        age_s = block_age_s(status)
        age = "" if age_s is None else f", which is {age_s:.0f} s old"
        finding = f"it has produced no block after {status['height']}{age}"
    remedy = f"Check the node's journal. See {_OUTAGE}#leader-produces-no-blocks"
    return catalog.NO_BLOCK(name, f"{name} is {role}, but {finding}.{quote_last_error(status)}", remedy)


def _stranded(hosts: Hosts, members: Sequence[str]) -> Finding | None:
    """Return why no member may lead, if that is because every store lacks blocks. A node recovers a single one."""
    statuses = {name: hosts.statuses[name] for name in members if name in hosts.statuses}
    heights = stranded_blocks.find_stranded(statuses, len(members))
    if len(heights) < 2 or len(statuses) < quorum(len(members)):
        return None
    unseen = " and ".join(_unseen_members(hosts))
    message = (
        f"The Raft logs have {stranded_blocks.describe_heights(heights)}, which no {'reachable ' if unseen else ''}"
        "member's block store has. The guards keep every member from signing these heights again."
    )
    first = (
        f"Bring {unseen} back, which may have them."
        if unseen
        else "The members need them from a full node or the DA layer."
    )
    return catalog.BLOCKS_STRANDED(ALL, message, f"{first} Do not stop the guards. See {stranded_blocks.MANUAL}")


def _running_members(hosts: Hosts) -> list[str]:
    statuses = {name: hosts.statuses[name] for name in hosts.raft_members if name in hosts.statuses}
    active = [name for name, status in statuses.items() if status["unit_active"] and status["mode"] != Mode.FOLLOWER]
    moved = list_moved(statuses)
    return [name for name in active if name not in moved]


def _unseen_members(hosts: Hosts) -> list[str]:
    return [name for name in hosts.raft_members if name not in hosts.statuses]


def _may_have_quorum(hosts: Hosts, without: str | None = None) -> bool:
    voters = {*_running_members(hosts), *_unseen_members(hosts)} - {without}
    return len(voters) >= quorum(len(hosts.raft_members))


def _may_have_unseen_producer(hosts: Hosts) -> bool:
    """Return whether a recent block can stand for a producer. On a lazy chain it may also outlast the last one."""
    if not hosts.raft_members:
        sequencer = hosts.statuses.get(hosts.sequencer)
        return sequencer is None or sequencer["height"] is not None
    has_unknown_role = any(hosts.statuses[name]["leader"] is None for name in _running_members(hosts))
    return _may_have_quorum(hosts) and (has_unknown_role or bool(_unseen_members(hosts)))


def _why_stopped(hosts: Hosts, *, can_repair: bool) -> Finding:
    size, running = len(hosts.raft_members), len(_running_members(hosts))
    has_node = any(status["unit_active"] for status in hosts.statuses.values())
    if not hosts.statuses or (not has_node and (_may_have_quorum(hosts) if size else hosts.sequencer in hosts.unread)):
        is_locked_out = all(is_sudo_error(host.error) for host in hosts.unread.values())
        message = "No running node could be queried, so it is unknown whether blocks are being produced."
        return catalog.PRODUCTION_UNKNOWN(ALL, message, "" if is_locked_out else "Make the hosts reachable.")
    if hosts.end and not hosts.end.is_certain:
        doubt = hosts.end.describe()
        return (catalog.NO_QUORUM if size else catalog.NO_BLOCK)(ALL, doubt["finding"], doubt["remedy"])
    if not size:
        if hosts.sequencer in hosts.unread:
            remedy = f"Bring {hosts.sequencer} back, and check its node."
            return catalog.NO_BLOCK(ALL, "The full nodes receive no new blocks.", remedy)
        sequencer = hosts.statuses.get(hosts.sequencer)
        if sequencer and (abandoned := find_abandoned_block(hosts.sequencer, sequencer, DOWN)):
            return abandoned
        remedy = f"Check that evnode_service is the sequencer's unit, and start it on {hosts.sequencer}."
        return catalog.SEQUENCER_STOPPED(ALL, "No sequencer is running on any reachable host.", remedy)
    if running >= quorum(size):
        return catalog.NO_LEADER(ALL, f"There is no leader, although {running} of {size} members are running.")
    verb = "is" if running == 1 else "are"
    message = f"Only {running} of {size} members {verb} known to run, and a quorum is {quorum(size)}."
    unseen = _unseen_members(hosts)
    if can_repair or not unseen:
        repair = typed_command("repair")
        remedy = f"To start the stopped members and restore files that another tool has changed, run {repair}"
        return catalog.NO_QUORUM(ALL, message, remedy, command="repair")
    if all(name in hosts.unread and not hosts.unread[name].is_unreachable for name in unseen):
        return catalog.NO_QUORUM(ALL, message, f"Fix the errors of {', '.join(unseen)} first.")
    if len(unseen) >= quorum(size):
        otherwise = f"If they are lost for good, see {QUORUM_LOST}"
    else:
        otherwise = "Or roll back to a reachable member, see docs/migrate/rollback.md#roll-back-to-another-member"
    return catalog.NO_QUORUM(ALL, message, f"Bring back {', '.join(unseen)}. {otherwise}")
