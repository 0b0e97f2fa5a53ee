# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the inventory: groups, settings, ports, node ids and addresses."""

from __future__ import annotations

import ipaddress
import math
import typing as t

from .._model.verdicts import BLOCK, OK, WARN, Verdict, rule
from .._node_config.member_files import NODE_ID, address_problem
from .._settings.addresses import is_address
from .._settings.rules import RULES

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .evidence import Evidence

ONE_SEQUENCER = rule("one-sequencer", OK)("The inventory has one sequencer.")
SEVERAL_SEQUENCERS = rule("several-sequencers", BLOCK)("""
    Only one store can be the one that the cluster continues. Evidence: the group `evnode_sequencer`.""")
NO_SEQUENCER = rule("no-sequencer", BLOCK)("""
    The collection learns from this group where the chain runs. Evidence: the group `evnode_sequencer`.""")
HOST_IN_BOTH_GROUPS = rule("host-in-both-groups", BLOCK)("""
    A joiner's store may be overwritten, the sequencer's must not be.
    Evidence: the groups `evnode_sequencer` and `evnode_joiners`. Remedy: leave the host in one of the two groups""")
HOST_IN_NO_GROUP = rule("host-in-no-group", BLOCK)("""
    The host would count for the quorum, and no stage would set it up. Evidence: the group `evnode_members`.
    Remedy: put the host into evnode_joiners, or take it out of evnode_members""")
TOO_FEW_MEMBERS = rule("too-few-members", BLOCK)("""
    With one or two members any failure stops the chain, so the cluster would be no safer than the single sequencer.
    Evidence: the number of members. Remedy: add joiners: with fewer than three members no failure is survived""")
EVEN_MEMBERS = rule("even-members", BLOCK)("""
    Four members survive the loss of one, as three do, and one of four fails more often. A cutover without preflight
    refuses it too. Evidence: the number of members.
    Remedy: add or remove one joiner: an even member makes failures likelier and survives no more of them""")
MEMBER_COUNT = rule("member-count", OK)("The inventory has an odd number of members, three or more.")
SEED_SOURCE = rule("seed-source", BLOCK)("""
    A member that does not hold the chain yet cannot be copied from. Evidence: `evnode_seed_from`, and the mode of that
    member. Remedy: name a member that follows the chain, or leave evnode_seed_from empty to copy from the sequencer""")


def inventory(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the groups name one sequencer, and enough members to survive a failure."""
    sequencers = list(evidence.sequencers)
    names = [str(member["name"]) for member in evidence.members]
    if len(sequencers) == 1:
        yield ONE_SEQUENCER(sequencers[0], "one host in evnode_sequencer", "one")
    else:
        remedy = "leave exactly the machine that produces blocks today in the group evnode_sequencer"
        expected, listed = "exactly one host in evnode_sequencer", ", ".join(sequencers)
        if sequencers:
            yield SEVERAL_SEQUENCERS(listed, expected, listed, remedy)
        else:
            yield NO_SEQUENCER("all", expected, "none", remedy)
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
        mode = (evidence.hosts.get(source) or {}).get("mode")
        if mode not in ("follower", "raft"):
            source_mode = f"{source}, mode {mode}" if source in names else f"{source}, no member"
            yield SEED_SOURCE(source, "a member that holds the chain", source_mode)


UNKNOWN_SETTING = rule("unknown-setting", BLOCK)("""
    A variable that begins with `evnode_` and is no setting would be ignored. Evidence: the inventory and `-e`.
    Remedy: correct its name, or delete it; docs/reference/settings.md has every setting""")
RAFT_PORT_RANGE = rule("raft-port-range", BLOCK)("""
    The cluster uses this port and the next one. Evidence: `evnode_raft_port`.""")
SETTING_RANGE = rule("setting-range", BLOCK)("""
    A negative time or a port above 65535 would fail in a later stage. Evidence: the value of the setting.""")


def settings(evidence: Evidence) -> Iterator[Verdict]:
    """Check that every setting exists and that numbers are within their range."""
    for name in evidence.options.get("unknown") or []:
        yield UNKNOWN_SETTING("all", "settings that there are", name)
    for name, value in (evidence.options.get("numbers") or {}).items():
        least, most = RULES[name].limits or (-math.inf, math.inf)
        try:
            is_fitting = least <= float(value) <= most
        except (TypeError, ValueError):
            is_fitting = False
        if not is_fitting:
            expected = f"{name} from {least} to {most}" if math.isfinite(most) else f"{name} of {least} or more"
            issue = RAFT_PORT_RANGE if name == "evnode_raft_port" else SETTING_RANGE
            yield issue("all", expected, repr(value), f"correct {name}")
    yield from _ports_twice(evidence)


PORT_USED_TWICE = rule("port-used-twice", BLOCK)("""
    Two programs cannot listen on one port, and a port that is closed to clients is closed to members too. Evidence:
    `evnode_watch_port`, `evnode_copy_port` and `evnode_intake_ports`, compared with those of Raft, handover and
    node.""")


def _ports_twice(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the collection neither listens on a port of the node nor closes one that members need."""
    numbers, node_ports = evidence.options.get("numbers") or {}, evidence.sequencer.get("ports") or {}
    used_ports = {
        "Raft": evidence.options.get("raft_port"),
        "handover": evidence.options.get("handover_port"),
        "P2P": node_ports.get("p2p"),
        "RPC": node_ports.get("rpc"),
    }
    for name in ("evnode_watch_port", "evnode_copy_port"):
        port = int(numbers.get(name) or 0) if str(numbers.get(name) or 0).isdigit() else 0
        for purpose, used_port in used_ports.items():
            if port and port == used_port:
                remedy = f"set {name} to a port that nothing else uses"
                yield PORT_USED_TWICE("all", f"{name} beside the {purpose} port", str(port), remedy)
    closed = {str(port) for port in evidence.options.get("intake_ports") or []}
    for purpose in ("Raft", "handover", "P2P"):
        if str(used_ports[purpose]) in closed:
            remedy = "leave it out of evnode_intake_ports: members need it during the cutover"
            yield PORT_USED_TWICE("all", f"the {purpose} port open", f"{used_ports[purpose]} is closed", remedy)


_KEY_COPIED = "a node key was copied: remove config/node_key.json on the joiner"


DUPLICATE_ADDRESS = rule("duplicate-address", BLOCK)("""
    Raft tells its members apart by their addresses, and the list of peers cannot be corrected after the first start.
    Evidence: `evnode_address` of each member.""")
DISTINCT_ADDRESS = rule("distinct-address", OK)("No two members have the same address.")
DUPLICATE_NODE_ID = rule("duplicate-node-id", BLOCK)("""
    Two members with one Raft id vote as one and replace each other. Evidence: `evnode_node_id` of each member.""")
DISTINCT_NODE_ID = rule("distinct-node-id", OK)("No two members have the same Raft id.")
DUPLICATE_PEER_ID = rule("duplicate-peer-id", BLOCK)("""
    Nodes with one peer id refuse to connect to each other, and a member that falls behind cannot catch up. This happens
    when a whole home is copied. The stage `provision` makes a new key where `config/node_key.json` is missing.
    Evidence: the peer id derived from `config/node_key.json` on each host.""")
DISTINCT_PEER_ID = rule("distinct-peer-id", OK)("No two members have the same peer id.")
BAD_NODE_ID = rule("bad-node-id", BLOCK)("""
    `raft.peers` holds `id@host:port`, so `@`, `,` or a blank would split the entry. Evidence: `evnode_node_id`.
    Remedy: set evnode_node_id to letters, digits, '.', '_' and '-', beginning with a letter or a digit""")
BAD_ADDRESS = rule("bad-address", BLOCK)("""
    A Raft member refuses to start on `0.0.0.0`. Other members cannot reach a loopback, multicast or link-local address,
    and a DNS name may resolve to loopback on its own host. For a DNS name the collection therefore takes the host's
    only private address or, where it has several, the one in the network that all members share. Where that leaves none
    or several, it has to be set. Evidence: `evnode_address`, and the addresses of the host.""")
PUBLIC_ADDRESS = rule("public-address", WARN)("""
    The Raft port has no authentication: whoever reaches it can vote. Evidence: `evnode_address`.
    Remedy: the Raft port has no authentication: close it to everybody but the members, or use private addresses""")


def identities(evidence: Evidence) -> Iterator[Verdict]:
    """Check that addresses, node ids and peer ids are valid and differ between members."""
    for key, duplicate, distinct, remedy in (
        ("address", DUPLICATE_ADDRESS, DISTINCT_ADDRESS, "give each member its own private address (evnode_address)"),
        ("node_id", DUPLICATE_NODE_ID, DISTINCT_NODE_ID, "give each member its own evnode_node_id"),
        ("peer_id", DUPLICATE_PEER_ID, DISTINCT_PEER_ID, _KEY_COPIED),
    ):
        groups: dict[str, list[str]] = {}
        for member in evidence.members:
            name = str(member["name"])
            # Early in a run, only the facts of a host with a node key have its peer id.
            identifier = member.get(key) or (evidence.answering.get(name, {}).get(key) if key == "peer_id" else None)
            if identifier:
                groups.setdefault(str(identifier), []).append(name)
        shared = {value: names for value, names in groups.items() if len(names) > 1}
        for value, names in shared.items():
            yield duplicate(", ".join(names), f"another {key} for each member", f"both {value}", remedy)
        if groups and not shared:
            yield distinct("all", f"another {key} for each member", "so it is")
    for member in evidence.members:
        name = str(member["name"])
        if not NODE_ID.match(str(member.get("node_id") or "")):
            yield BAD_NODE_ID(name, "a plain node id", repr(member.get("node_id")))
        problem = address_problem(str(member.get("address") or ""))
        if name not in evidence.answering and not is_address(str(member.get("address"))):
            continue  # the address is looked up on the host once that can be read
        if problem:
            remedy = "set evnode_address to the private IP address under which the other members reach this host"
            host_addresses = evidence.answering.get(name, {}).get("addresses") or []
            if candidates := [address for address in map(str, host_addresses) if not address_problem(address)]:
                remedy = (
                    f"set evnode_address of {name} to the address that the other members reach: "
                    f"{' or '.join(candidates)}"
                )
            yield BAD_ADDRESS(name, "a private IP address", problem, remedy)
        elif not ipaddress.ip_address(str(member["address"])).is_private:
            yield PUBLIC_ADDRESS(name, "a private IP address", str(member["address"]))


ADDRESS_NOT_ON_HOST = rule("address-not-on-host", BLOCK)("""
    The member would have to listen on an address that its host does not have. The host may be behind NAT, or the
    inventory may have a typing error. Evidence: the addresses of the host's interfaces.""")
ADDRESS_ON_HOST = rule("address-on-host", OK)("The host has the address of the member.")


def addresses(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the address of each member is configured on its host."""
    for member in evidence.members:
        name, address = str(member["name"]), str(member.get("address") or "")
        host = evidence.answering.get(name)
        if host is None or address_problem(address):
            continue
        host_addresses = [str(item) for item in host.get("addresses") or []]
        if host.get("has_address") is False or (
            host.get("has_address") is None and host_addresses and address not in host_addresses
        ):
            candidates = [item for item in host_addresses if not address_problem(item)]
            remedy = f"set evnode_address to one of the host's own addresses: {', '.join(candidates) or 'none found'}"
            yield ADDRESS_NOT_ON_HOST(name, f"{address} on the host", "it is not", remedy)
        else:
            yield ADDRESS_ON_HOST(name, f"{address} on the host", "it is")
