# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the inventory: groups, settings, ports, node ids and addresses."""

from __future__ import annotations

import ipaddress
import math
from collections.abc import Iterator

from ...module_utils._types.mode import Mode
from .._config.member_files import NODE_ID, address_problem
from .._config.overrides import CONFIG_OVERRIDE, check_listen_address, check_members
from .._config.pruning import check_planned_retention
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._run.addresses import is_address
from .._run.rules import RULES
from .._run.running_nodes import settings_of
from .evidence import Evidence

ONE_SEQUENCER = declare_rule("one-sequencer", OK, why="The inventory has one sequencer.")
SEVERAL_SEQUENCERS = declare_rule(
    "several-sequencers",
    BLOCK,
    why="The cluster can continue from only one block store.",
    evidence="the group `evnode_sequencer`.",
    message="The group evnode_sequencer must have exactly one host, but has {found}",
    remedy="put only the host that currently produces blocks in the group evnode_sequencer",
)
NO_SEQUENCER = declare_rule(
    "no-sequencer",
    BLOCK,
    why="This group tells the collection which host runs the chain.",
    evidence="the group `evnode_sequencer`.",
    message="The group evnode_sequencer is empty",
    remedy="add the host that currently produces blocks to the group evnode_sequencer",
)
HOST_IN_BOTH_GROUPS = declare_rule(
    "host-in-both-groups",
    BLOCK,
    why="A joiner's block store may be overwritten, but the sequencer's must never be.",
    evidence="the groups `evnode_sequencer` and `evnode_joiners`.",
    message="This host is in both evnode_sequencer and evnode_joiners",
    remedy="remove the host from one of the two groups",
)
HOST_IN_NO_GROUP = declare_rule(
    "host-in-no-group",
    BLOCK,
    why="The host would count towards the quorum, but no stage would set it up.",
    evidence="the group `evnode_members`.",
    message="This host is in evnode_members, but in neither evnode_sequencer nor evnode_joiners",
    remedy="add the host to evnode_joiners, or remove it from evnode_members",
)
TOO_FEW_MEMBERS = declare_rule(
    "too-few-members",
    BLOCK,
    why="With one or two members, any failure stops block production, so the cluster would be no more available than "
    "the single sequencer.",
    evidence="the number of members.",
    message="A cluster needs at least 3 members to tolerate a failure, but the inventory has {found}",
    remedy="add hosts to evnode_joiners",
)
EVEN_MEMBERS = declare_rule(
    "even-members",
    BLOCK,
    why="Four members tolerate one failure, just as three do, and a failure is more likely with four. A cutover also "
    "refuses an even number if preflight is skipped.",
    evidence="the number of members.",
    message="The inventory has {found} members. An even number tolerates no more failures than one member fewer, and "
    "makes a failure more likely",
    remedy="add or remove one host in evnode_joiners",
)
MEMBER_COUNT = declare_rule("member-count", OK, why="The inventory has an odd number of members, and at least three.")
SEED_SOURCE = declare_rule(
    "seed-source",
    BLOCK,
    why="The block store can only be copied from a member that already has the chain.",
    evidence="`evnode_seed_from`, and the mode of that member.",
    message="The host in evnode_seed_from ({found}) is not a follower or Raft member, so the block store cannot be "
    "copied from it",
    remedy="set evnode_seed_from to a member that is in sync, or leave it empty to copy from the sequencer",
)


def check_groups(evidence: Evidence) -> Iterator[Finding]:
    """Check that the groups name one sequencer, and enough members to survive a failure."""
    sequencers = list(evidence.sequencers)
    names = [str(member["name"]) for member in evidence.members]
    if len(sequencers) == 1:
        yield ONE_SEQUENCER(sequencers[0], "one host in evnode_sequencer", "one")
    else:
        expected, listed = "exactly one host in evnode_sequencer", ", ".join(sequencers)
        if sequencers:
            yield SEVERAL_SEQUENCERS(listed, expected, listed)
        else:
            yield NO_SEQUENCER("all", expected, "none")
    in_both_groups = sorted(set(sequencers) & set(evidence.joiners))
    for name in in_both_groups:
        yield HOST_IN_BOTH_GROUPS(name, "a sequencer or a joiner", "both")
    in_no_group = [name for name in names if name not in sequencers and name not in evidence.joiners]
    for name in in_no_group:
        yield HOST_IN_NO_GROUP(name, "a sequencer or a joiner", "neither")
    count = len(names)
    if count < 3:
        yield TOO_FEW_MEMBERS("all", "at least 3 members", str(count))
    elif count % 2 == 0:
        yield EVEN_MEMBERS("all", "an odd number of members", str(count))
    else:
        yield MEMBER_COUNT("all", "an odd number of members from 3", str(count))
    source = evidence.seed_source
    if source and source not in evidence.sequencers:
        mode = evidence.answering[source]["mode"] if source in evidence.answering else None
        if mode not in (Mode.FOLLOWER, Mode.RAFT):
            source_mode = f"{source}, mode {mode}" if source in names else f"{source}, not in the inventory"
            yield SEED_SOURCE(source, "a member that holds the chain", source_mode)


UNKNOWN_SETTING = declare_rule(
    "unknown-setting",
    BLOCK,
    WARN,
    why="A variable that starts with `evnode_` but is not a known setting would be silently ignored. On a running "
    "cluster, `plan` only warns.",
    evidence="the inventory and `-e`.",
    message="{found} is not a setting of this collection",
    remedy="correct its name, or remove it. See docs/reference/settings.md for all settings",
)
RAFT_PORT_RANGE = declare_rule(
    "raft-port-range",
    BLOCK,
    why="The cluster uses this port and the next one.",
    evidence="`evnode_raft_port`.",
    remedy="set evnode_raft_port to a port number in the range that the check result shows",
)
SETTING_RANGE = declare_rule(
    "setting-range",
    BLOCK,
    why="A value such as a negative duration or a port above 65535 would fail in a later stage.",
    evidence="the value of the setting.",
    remedy="set it to a number in the range that the check result shows",
)


def check_settings(evidence: Evidence) -> Iterator[Finding]:
    """Check that every setting exists and that numbers are within their range."""
    for name in evidence.options["unknown"]:
        yield UNKNOWN_SETTING("all", "known settings", name, severity=WARN if evidence.migrated else BLOCK)
    for name, value in evidence.options["numbers"].items():
        minimum, maximum = RULES[name].limits or (-math.inf, math.inf)
        try:
            is_valid = minimum <= float(value) <= maximum
        except (TypeError, ValueError):
            is_valid = False
        if not is_valid:
            allowed = f"from {minimum} to {maximum}" if math.isfinite(maximum) else f"of {minimum} or more"
            message = f"{name} is {value!r}, but must be a number {allowed}"
            issue = RAFT_PORT_RANGE if name == "evnode_raft_port" else SETTING_RANGE
            yield issue("all", f"{name} {allowed}", repr(value), f"correct {name}", message=message)
    yield from _check_port_conflicts(evidence)


PORT_USED_TWICE = declare_rule(
    "port-used-twice",
    BLOCK,
    why="Two processes cannot listen on the same port, and a port that is closed to clients is also closed to members.",
    evidence="`evnode_watch_port`, `evnode_copy_port` and `evnode_intake_ports`, compared with the Raft, handover, "
    "P2P and RPC ports.",
    remedy="set evnode_watch_port and evnode_copy_port to unused ports, and remove the Raft, handover and P2P ports "
    "from evnode_intake_ports",
)


def _check_port_conflicts(evidence: Evidence) -> Iterator[Finding]:
    """Check that the collection neither listens on a port of the node nor closes one that members need."""
    numbers = evidence.options["numbers"]
    used_ports = {
        "Raft": evidence.options["raft_port"],
        "handover": evidence.options["handover_port"],
        "P2P": evidence.node_port("p2p"),
        "RPC": evidence.node_port("rpc"),
    }
    for name in ("evnode_watch_port", "evnode_copy_port"):
        port = int(numbers.get(name) or 0) if str(numbers.get(name) or 0).isdigit() else 0
        for purpose, used_port in used_ports.items():
            if port and port == used_port:
                remedy = f"set {name} to an unused port"
                message = f"{name} is {port}, which is already the {purpose} port"
                yield PORT_USED_TWICE("all", f"{name} beside the {purpose} port", str(port), remedy, message=message)
    closed = {str(port) for port in evidence.options["intake_ports"]}
    for purpose in ("Raft", "handover", "P2P"):
        if str(used_ports[purpose]) in closed:
            remedy = "remove it from evnode_intake_ports"
            found = f"{used_ports[purpose]} is closed"
            message = (
                f"evnode_intake_ports would close the {purpose} port {used_ports[purpose]}, which the members need "
                "during the cutover"
            )
            yield PORT_USED_TWICE("all", f"the {purpose} port open", found, remedy, message=message)


DUPLICATE_ADDRESS = declare_rule(
    "duplicate-address",
    BLOCK,
    why="Raft identifies members by their addresses, and the peer list cannot be corrected after the first start.",
    evidence="`evnode_address` of each member.",
    remedy="set evnode_address of each member to its own private address",
)
DISTINCT_ADDRESS = declare_rule("distinct-address", OK, why="No two members have the same address.")
DUPLICATE_NODE_ID = declare_rule(
    "duplicate-node-id",
    BLOCK,
    why="Two members with the same Raft node id count as one voter and replace each other.",
    evidence="`evnode_node_id` of each member.",
    remedy="give each member its own evnode_node_id",
)
DISTINCT_NODE_ID = declare_rule("distinct-node-id", OK, why="No two members have the same Raft node id.")
DUPLICATE_PEER_ID = declare_rule(
    "duplicate-peer-id",
    BLOCK,
    why="Nodes with the same peer id refuse to connect to each other, so a member that falls behind cannot catch up. "
    "This happens when a whole home directory is copied. The `provision` stage generates a new key if "
    "`config/node_key.json` is missing.",
    evidence="the peer id derived from `config/node_key.json` on each host.",
    remedy="remove the copied config/node_key.json on the joiner. The next run generates a new one",
)
DISTINCT_PEER_ID = declare_rule("distinct-peer-id", OK, why="No two members have the same peer id.")
BAD_NODE_ID = declare_rule(
    "bad-node-id",
    BLOCK,
    why="Entries of `raft.peers` have the form `id@host:port`, so an id cannot contain `@`, `,` or whitespace.",
    evidence="`evnode_node_id`.",
    message="{found} is not a valid Raft node id",
    remedy="use only letters, digits, '.', '_' and '-' in evnode_node_id, and start with a letter or a digit",
)
BAD_ADDRESS = declare_rule(
    "bad-address",
    BLOCK,
    why="A Raft member refuses to start on `0.0.0.0`. Other members cannot reach a loopback, multicast or link-local "
    "address, and a DNS name may resolve to loopback on its own host. For a DNS name, the collection therefore uses "
    "the host's only private address or, if it has several, the one in the network that all members share. If that "
    "does not give exactly one address, you have to set it.",
    evidence="`evnode_address`, and the addresses of the host.",
    message="The member's address is {found}",
    remedy="set evnode_address to the private IP address at which the other members reach this host",
)
PUBLIC_ADDRESS = declare_rule(
    "public-address",
    WARN,
    why="The Raft port has no authentication, so anyone who can reach it can vote.",
    evidence="`evnode_address`.",
    message="{found} is a public IP address, and the Raft port has no authentication",
    remedy="use private addresses, or restrict the Raft port to the members in your firewall",
)


def check_identities(evidence: Evidence) -> Iterator[Finding]:
    """Check that addresses, node ids and peer ids are valid and differ between members."""
    for key, duplicate, distinct, label in (
        ("address", DUPLICATE_ADDRESS, DISTINCT_ADDRESS, "address"),
        ("node_id", DUPLICATE_NODE_ID, DISTINCT_NODE_ID, "Raft node id"),
        ("peer_id", DUPLICATE_PEER_ID, DISTINCT_PEER_ID, "P2P peer id"),
    ):
        groups: dict[str, list[str]] = {}
        for member in evidence.members:
            name = str(member["name"])
            # Early in a run, only the facts of a host with a node key have its peer id.
            host = evidence.answering.get(name)
            identifier = member.get(key) or (host["peer_id"] if host and key == "peer_id" else None)
            if identifier:
                groups.setdefault(str(identifier), []).append(name)
        shared = {value: names for value, names in groups.items() if len(names) > 1}
        for value, names in shared.items():
            message = f"These members have the same {label}, {value}"
            yield duplicate(", ".join(names), f"a different {key} for each member", f"both {value}", message=message)
        if groups and not shared:
            yield distinct("all", f"a different {key} for each member", "all different")
    for member in evidence.members:
        name = str(member["name"])
        if not NODE_ID.match(str(member["node_id"])):
            yield BAD_NODE_ID(name, "a plain node id", repr(member["node_id"]))
        problem = address_problem(str(member["address"]))
        if name not in evidence.answering and not is_address(str(member["address"])):
            continue  # the address is looked up on the host once that can be read
        if problem:
            remedy = BAD_ADDRESS.remedy
            host_addresses = evidence.answering[name]["addresses"] if name in evidence.answering else []
            if candidates := [address for address in map(str, host_addresses) if not address_problem(address)]:
                remedy = (
                    f"set evnode_address of {name} to the address that the other members reach: "
                    f"{' or '.join(candidates)}"
                )
            yield BAD_ADDRESS(name, "a private IP address", problem, remedy)
        elif not ipaddress.ip_address(str(member["address"])).is_private:
            yield PUBLIC_ADDRESS(name, "a private IP address", str(member["address"]))


MIXED_IP_VERSIONS = declare_rule(
    "mixed-ip-versions",
    BLOCK,
    why="Members admit each other by address. A member that dials the other IP version does not connect from its own.",
    evidence="`evnode_address` of each member.",
    message="The members' addresses have different IP versions: {found}",
    remedy="set evnode_address to an IPv4 address on every member, or to an IPv6 address on every member",
)


def check_ip_versions(evidence: Evidence) -> Iterator[Finding]:
    """Check that all members have addresses of one IP version."""
    names: dict[int, list[str]] = {}
    for name, version in evidence.ip_versions.items():
        names.setdefault(version, []).append(name)
    if len(names) > 1:
        found = f"IPv4 on {', '.join(names[4])}, and IPv6 on {', '.join(names[6])}"
        yield MIXED_IP_VERSIONS("all", "one IP version", found)


ADDRESS_NOT_ON_HOST = declare_rule(
    "address-not-on-host",
    BLOCK,
    why="A member cannot listen on an address that its host does not have. The host may be behind NAT, or the "
    "inventory may have a typo.",
    evidence="the addresses of the host's interfaces.",
    remedy="set evnode_address to one of the host's own addresses",
)
ADDRESS_ON_HOST = declare_rule("address-on-host", OK, why="The member's address is configured on its host.")


def check_addresses(evidence: Evidence) -> Iterator[Finding]:
    """Check that the address of each member is configured on its host."""
    for member in evidence.members:
        name, address = str(member["name"]), str(member["address"])
        host = evidence.answering.get(name)
        if host is None or address_problem(address):
            continue
        host_addresses = [str(item) for item in host["addresses"]]
        if host["has_address"] is False or (
            host["has_address"] is None and host_addresses and address not in host_addresses
        ):
            candidates = [item for item in host_addresses if not address_problem(item)]
            remedy = f"set evnode_address to one of the host's own addresses: {', '.join(candidates) or 'none found'}"
            message = f"The member's address {address} is not configured on any interface of this host"
            yield ADDRESS_NOT_ON_HOST(name, f"{address} on the host", "it is not", remedy, message=message)
        else:
            yield ADDRESS_ON_HOST(name, f"{address} on the host", "it is")


def check_overrides(evidence: Evidence) -> Iterator[Finding]:
    """Check that every override is a setting of the sequencer's binary, with a valid value."""
    options, profile = evidence.options, evidence.sequencer
    shared = options["overrides"]
    settings = settings_of(profile)
    results = list(
        check_members(
            options["member_overrides"] or {"all": shared},
            options["environments"],
            options["settings"] or {},
            settings,
            profile["namespaces"]["header"] if profile else None,
        )
    )
    # An address without a valid port is already a problem of the sequencer.
    has_port = evidence.node_port("p2p") is not None
    if profile and (has_port or "p2p.listen_address" in shared):
        results += check_listen_address(settings, shared)
    for result in results:
        only_warns = options["starts_members"] and result.id == CONFIG_OVERRIDE.id
        yield result._replace(severity=WARN) if only_warns else result


def check_pruning(evidence: Evidence) -> Iterator[Finding]:
    """An existing cluster gets only a warning, because an error would also prevent its repair."""
    if finding := check_planned_retention(settings_of(evidence.sequencer), evidence.options["overrides"]):
        yield finding if evidence.options["state"] == "single" else finding._replace(severity=WARN)
