# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_firewall``."""

from __future__ import annotations

import contextlib

from .._member.member import Member
from .._system.errors import HaError
from . import raft_accounts, raft_firewall
from .raft_firewall import Addresses
from .raft_port import RaftPort
from .state_module import State, StateResult


def read_firewall(member: Member, check: bool) -> StateResult:
    """Return this member's source addresses, and the addresses that its Raft firewall accepts."""
    port, (me, peers) = _raft_port_of(member), raft_firewall.peers_of(member, {})
    rules = raft_firewall.installed_rules(port)
    accepted = rules.members if rules and rules.port == me.port and not rules.joining else ()
    return StateResult(
        [],
        returned={
            "addresses": raft_firewall.find_source_addresses(peers),
            "accepted": {peer.name: list(peer.sources) for peer in accepted},
            "has_outdated_accounts": rules is not None and not raft_accounts.is_current(port, me, rules),
            "is_member": raft_firewall.is_member(port),
        },
    )


def start_test_connections(member: Member, check: bool) -> StateResult:
    """Keep connecting to the other members' Raft ports, so that they see this member's source address."""
    if not check:
        raft_firewall.start_test_connections(_raft_port_of(member), raft_firewall.peers_of(member, {})[1])
    return read_firewall(member, check)


def close_raft_port(member: Member, check: bool, *, addresses: Addresses, must_restrict: bool) -> StateResult:
    """Restrict the Raft port to the other members, which must be running their test connections."""
    port, (me, peers) = _raft_port_of(member), raft_firewall.peers_of(member, addresses)
    has_cluster = raft_firewall.is_member(port)
    with contextlib.nullcontext() if has_cluster or check else raft_firewall.listen_in_place_of_node(me):
        changes, warning = raft_firewall.close_port(port, me, peers, check=check, has_cluster=has_cluster)
        if warning and must_restrict and not check:
            raise HaError(warning)
        if not warning:
            more, warning = raft_firewall.restrict_accounts(port, me, check=check, has_cluster=has_cluster)
            changes = [*changes, *more]
    return StateResult(changes, returned={"is_restricted": not warning}, warnings=[warning] if warning else [])


def admit_new_members(member: Member, check: bool, *, addresses: Addresses) -> StateResult:
    """Allow hosts that are about to become members in the Raft firewall."""
    port, (me, peers) = _raft_port_of(member), raft_firewall.peers_of(member, addresses)
    changes = raft_firewall.admit(port, peers, check=check)
    if not changes or not raft_accounts.is_installed(port):
        return StateResult(changes)
    # The rules for accounts list the hosts whose connections this one may route.
    more, warning = raft_firewall.restrict_accounts(port, me, check=check)
    return StateResult([*changes, *more], warnings=[warning] if warning else [])


def open_raft_port(member: Member, check: bool) -> StateResult:
    """Remove the Raft firewall."""
    return StateResult(raft_firewall.open_port(_raft_port_of(member), check=check))


def _raft_port_of(member: Member) -> RaftPort:
    return RaftPort(member.unit, member.config_dir, member.unit_dir)


STATES: dict[str, State] = {
    "firewall_read": read_firewall,
    "firewall_probing": start_test_connections,
    "firewall_installed": close_raft_port,
    "firewall_extended": admit_new_members,
    "firewall_removed": open_raft_port,
}
