# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out why a member needs a restart, whether its execution client restarts too, and which files it gets."""

from __future__ import annotations

import typing as t

from .._execution_client.chain_file import ChainChange, plan_change
from .._execution_client.upgrade import plan_upgrade as plan_client_upgrade
from .._member import binary_upgrade
from .._member.member import Client, Member
from .._member.mode import restart_reason
from .._node.execution import read_facts
from .._proxy.client_changes import find_unapplied_change
from .._proxy.client_peers import read_peers
from .._system import systemd
from .._system.process import Runner
from .._system.process import run as _run


class RestartRequest(t.NamedTuple):
    """The options of the module ``member`` that say how a node is restarted, and with which files."""

    restart_reason: str
    leader_too: bool
    successor: str | None
    members_down: t.Sequence[str]
    timeout: float
    program: str | None
    program_sha256: str
    client_sha256: str
    chain_sha256: str
    chain_revert_s: float
    allow_unguarded: bool
    has_run: bool


class PendingRestart(t.NamedTuple):
    """``reason``: empty if the member needs no restart. ``client``: set if that restarts with the node.

    The upgrades of the binaries are due or unfinished.
    """

    reason: str = ""
    client: Client | None = None
    node_upgrade: binary_upgrade.Upgrade | None = None
    client_upgrade: binary_upgrade.Upgrade | None = None
    chain: ChainChange | None = None

    @property
    def chain_upgrade(self) -> binary_upgrade.Upgrade | None:
        return self.chain.upgrade if self.chain else None

    @property
    def upgrades(self) -> list[binary_upgrade.Upgrade]:
        return [upgrade for upgrade in (self.node_upgrade, self.client_upgrade, self.chain_upgrade) if upgrade]


def find_pending_restart(
    member: Member, request: RestartRequest, *, is_rollout: bool, run: Runner = _run
) -> PendingRestart:
    """Only a rolling restart applies a change of the client, because it has first tested it on all members."""
    sha256 = request.program_sha256
    node_upgrade = binary_upgrade.plan_upgrade(member, request.program, sha256) if sha256 else None
    client_upgrade = plan_client_upgrade(member, request.client_sha256, run)
    if node_upgrade and node_upgrade.is_due:
        node_reason = "a new binary is staged"
    else:
        node_reason = request.restart_reason or restart_reason(member.config_dir, member.unit, "raft", run=run)
    if client_upgrade and client_upgrade.is_due:
        client, client_reason = member.client, "a new binary is staged for its execution client"
    else:
        client, client_reason = _find_outdated_client(member, is_rollout, run) or (None, "")
    chain = plan_change(member, request.chain_sha256, run)
    reason = "; ".join(filter(None, [node_reason, client_reason, chain and chain.reason]))
    return PendingRestart(reason, member.client if chain else client, node_upgrade, client_upgrade, chain)


def _find_outdated_client(member: Member, is_rollout: bool, run: Runner) -> tuple[Client, str] | None:
    """Return the member's execution client and the reason, if it needs a restart."""
    peers = read_peers(member.unit, member.state_dir)
    if peers and peers.needs_restart(run):
        client = Client(peers.client_unit, member.execution_url("eth_url"))
        return client, "its execution client's peers have changed"
    if member.client and is_rollout and (reason := find_unapplied_change(member.client.unit, run)):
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
