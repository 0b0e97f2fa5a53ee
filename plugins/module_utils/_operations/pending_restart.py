# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out why a member needs a restart, whether its execution client restarts too, and which binaries it gets."""

from __future__ import annotations

import typing as t

from .._execution_client.upgrade import plan_upgrade as plan_client_upgrade
from .._member import binary_upgrade
from .._member.client_changes import find_replaced_binary, find_unapplied_change
from .._member.client_peers import read_peers
from .._member.member import Client, Member
from .._member.mode import restart_reason
from .._node.execution import read_facts
from .._system import systemd
from .._system.process import Runner
from .._system.process import run as _run


class PendingRestart(t.NamedTuple):
    """``reason``: empty if the member needs no restart. ``client``: set if that restarts with the node.

    The upgrades are due or unfinished.
    """

    reason: str = ""
    client: Client | None = None
    node_upgrade: binary_upgrade.Upgrade | None = None
    client_upgrade: binary_upgrade.Upgrade | None = None

    @property
    def upgrades(self) -> list[binary_upgrade.Upgrade]:
        return [upgrade for upgrade in (self.node_upgrade, self.client_upgrade) if upgrade]


def find_pending_restart(member: Member, *, is_rollout: bool, run: Runner = _run) -> PendingRestart:
    """Only a rolling restart applies an edit of the client's unit, because it has tested the flags on all members."""
    node_upgrade = binary_upgrade.plan_upgrade(member) if member.program_sha256 else None
    client_upgrade = plan_client_upgrade(member, run)
    if node_upgrade and node_upgrade.is_due:
        node_reason = "a new binary is staged"
    else:
        node_reason = member.restart_reason or restart_reason(member.config_dir, member.unit, "raft", run=run)
    if client_upgrade and client_upgrade.is_due:
        client, client_reason = member.client, "a new binary is staged for its execution client"
    else:
        client, client_reason = _find_outdated_client(member, is_rollout, run) or (None, "")
    return PendingRestart("; ".join(filter(None, [node_reason, client_reason])), client, node_upgrade, client_upgrade)


def _find_outdated_client(member: Member, is_rollout: bool, run: Runner) -> tuple[Client, str] | None:
    """Return the member's execution client and the reason, if it needs a restart."""
    peers = read_peers(member.unit, member.state_dir)
    if peers and peers.needs_restart(run):
        client = Client(peers.client_unit, member.execution_url("eth_url"))
        return client, "its execution client's peers have changed"
    find_change = find_unapplied_change if is_rollout else find_replaced_binary
    if member.client and (reason := find_change(member.client.unit, run)):
        return member.client, reason
    if member.client and _is_down(member.client, run):
        return member.client, "its execution client is not running"
    return None


def _is_down(client: Client, run: Runner) -> bool:
    """A client that responds may run outside this unit, and must not get a second process."""
    state = systemd.show(client.service, ["LoadState", "ActiveState"], run=run)
    if state.get("LoadState") != "loaded" or state.get("ActiveState") == "active":
        return False
    return read_facts(client.url)["height"] is None
