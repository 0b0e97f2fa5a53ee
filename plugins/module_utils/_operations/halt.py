# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's steps in a halt of the chain, and at its end. Most return whether they changed anything."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._da.da_start import read_start_height, write_start_height
from .._drain.drain import begin_drain, end_drain, plan_drain
from .._facts.status import StatusQuery, find_addresses
from .._member import binary_history, binary_upgrade, guard_state, halt, pause, seal
from .._member.maintenance import block_start
from .._member.member import Member
from .._node.da_client import DaSettings
from .._node.da_position import find_start_height
from .._node.raft_probe import query_member
from .._node.rpc import NodeClient
from .._proxy.client_peers import read_peers
from .._system import files, systemd
from .._system.as_user import AsUserError, run_as, temporary_home
from .._system.errors import HaError
from .._system.service_account import service_account
from .._types.status import Halt, StoredBlock
from .joint_stop import Head, JointStop
from .software import read_checksums

_NODE_TIMEOUT_S = 5.0


def is_running(member: Member) -> bool:
    return systemd.active_state(member.service) not in systemd.STOPPED_STATES


def block(member: Member, check: bool) -> bool:
    """Keep the node from starting again. A repeated halt keeps the checksums of the first."""
    if not check and not halt.is_halted(member.unit):
        store, checksums = read_store(member), read_checksums(member, of_processes=True)
        halt.write_halt(member.unit, halt.begin_record(halt.read_record(member.unit), store, checksums))
        _ensure_da_start_height(member)
        with contextlib.suppress(HaError, OSError):  # a return to this binary would only be tested again
            binary_history.record_running(member)
    return block_start(member.unit, halt.drop_in_path(member.unit), is_blocked=True, check=check)


def _ensure_da_start_height(member: Member) -> None:
    """Without one, the node can resume after DA heights that it has not read. This does not query the DA node."""
    with contextlib.suppress(HaError):
        if read_start_height(member.unit) is None:
            node = NodeClient(member.profile["rpc_address"], total=_NODE_TIMEOUT_S)
            write_start_height(member.unit, find_start_height(node, DaSettings("")))


def drain(member: Member, check: bool) -> bool:
    """The ports stay closed after the stop, because for a while the proxies still use the last leader's client."""
    planned = plan_drain(member.profile, member.intake_ports)
    if not planned.ports or not is_running(member):
        return False
    if not check:
        begin_drain(planned)
    return True


def stop(member: Member, check: bool) -> tuple[bool, StoredBlock]:
    """Stop the node, also on a host that cannot record the halt. Return its last block too."""
    was_running = is_running(member)
    if check:
        return was_running, read_store(member)
    store = read_store(member, _stop_with_others(member) if was_running else None)
    with contextlib.suppress(HaError, OSError):  # the node is stopped all the same
        if before := halt.read_halt(member.unit):
            halt.write_halt(member.unit, {**before, "store": store})
    return was_running, store


def _stop_with_others(member: Member) -> Head:
    address = find_addresses(StatusQuery(unit=member.unit)).raft_address
    joint = JointStop(
        NodeClient(member.profile["rpc_address"]),
        lambda: query_member(str(address), timeout=_NODE_TIMEOUT_S).term,
        lambda: _read_guard_height(member, guard_state.LOGGED_HEIGHT) or 0,
    )
    if address:
        joint.wait_for_turn(member.block_time_s)
    return joint.stop(lambda: systemd.stop(member.service))


def read_store(member: Member, head: Head | None = None) -> StoredBlock:
    """Return the last stored block, from what the node (``head``), its guard and an earlier halt have seen."""
    seen, record = _read_guard_height(member, guard_state.STORED_HEIGHT), halt.read_record(member.unit)
    head = head or Head()
    if (seen or 0) > (head.height or 0):
        head = head._replace(height=seen, hash=None)
    found = StoredBlock(
        height=head.height,
        logged=read_last_block(member),
        software=record["checksums"] if halt.is_halted(member.unit) else {},
        hash=head.hash,
        next_proposer=head.next_proposer,
        submitted=head.submitted,
    )
    return halt.merge_stores(record["store"], found)


def _read_guard_height(member: Member, name: str) -> int | None:
    with contextlib.suppress(HaError):
        return guard_state.read_height(guard_state.guard_directory(member.unit), name) or None
    return None


def read_last_block(member: Member) -> int | None:
    """An unreadable Raft log must not prevent a halt."""
    with contextlib.suppress(HaError):
        proof = seal.highest_block(member.state_dir, member.unit)
        return None if proof.error else proof.height
    return None


def record(
    member: Member, stopped: t.Sequence[str], height: int | None, stored_heights: t.Mapping[str, int], check: bool
) -> bool:
    before = halt.read_halt(member.unit)
    if not before:
        return False
    return _update_record(member, halt.extend_record(before, stopped, height, stored_heights), check)


def record_resume(member: Member, untouched: t.Sequence[str], check: bool) -> bool:
    """Record which members stay stopped, and with which software the others may run from now on."""
    if not os.path.exists(halt.record_path(member.unit)):
        return False
    after = halt.release_record(halt.read_record(member.unit), untouched)
    if halt.is_halted(member.unit):
        after.update({"store": read_store(member), "checksums": read_checksums(member)})
    return _update_record(member, after, check)


def _update_record(member: Member, wanted: Halt, check: bool) -> bool:
    is_changed = wanted != halt.read_record(member.unit)
    if is_changed and not check:
        halt.write_halt(member.unit, wanted)
    return is_changed


def upgrade(member: Member, program: str | None, sha256: str, check: bool) -> bool:
    """Install the new binary. The previous one stays beside it, until ``keep_upgrade``."""
    planned = binary_upgrade.plan_upgrade(member, program, sha256)
    if not planned or not planned.is_due:
        return False
    if not check:
        with planned.staged() as binary:
            _require_node(member, binary)
            planned.swap()
        planned.clean()
    return True


def _require_node(member: Member, binary: str) -> None:
    user, account = member.profile["user"], service_account(member.profile)
    with temporary_home(user) as home:
        try:
            outcome = run_as([binary, "start", "--help"], user, home=home, rights=account)
        except AsUserError:
            outcome = None
    if not outcome or "raft.enable" not in outcome.stdout:
        raise HaError(
            f"The file in evnode_program does not run on {member.name}, or is not an ev-node binary: 'start --help' "
            "lists no Raft flags. It was not installed. Correct evnode_program, and run again."
        )


def keep_upgrade(member: Member, program: str | None, sha256: str, check: bool) -> bool:
    planned = binary_upgrade.plan_upgrade(member, program, sha256)
    if planned and not planned.is_due and not check:
        planned.keep()
        binary_history.record_running(member)
    return planned is not None


def lift(member: Member, check: bool) -> bool:
    """Allow the node to start."""
    is_changed = block_start(member.unit, halt.drop_in_path(member.unit), is_blocked=False, check=check)
    if is_changed and not check:
        end_drain(member.unit)
        peers = read_peers(member.unit, member.state_dir)
        client_unit = member.client.unit if member.client else peers and peers.client_unit
        if client_unit and pause.is_paused(client_unit):  # by a backup that was killed
            pause.resume(client_unit)
    return is_changed


def forget(member: Member, check: bool) -> bool:
    """Delete the record, because the chain has a new block."""
    path = halt.record_path(member.unit)
    is_due = os.path.exists(path) and not halt.is_halted(member.unit)
    if is_due and not check:
        files.remove_files([path])
    return is_due
