# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart one member of a running cluster, and wait until it has caught up."""

from __future__ import annotations

import contextlib
import typing as t
from collections.abc import Callable, Iterator

from .._drain.drain import plan_drain
from .._drain.drain_mark import reopen_ports
from .._election.election import Transfer, TransferError
from .._execution_client.chain_file import find_load_problem
from .._facts import node_error, unrecoverable
from .._member import fence, pause
from .._member.crash_loop import MIN_CRASHES, seconds_until_recovered
from .._member.member import Client, Member
from .._member.mode import current
from .._node.execution import POOL_METHOD, ExecutionClient, ExecutionError
from .._node.quorum import quorum
from .._node.raft_probe import RaftProbeError, query_member
from .._node.rpc import NodeClient, RpcError
from .._proxy.client_peers import read_peers, wait_for_client_peers
from .._system import journal, systemd
from .._system.errors import HaError
from .._system.files import FileError
from .._system.paths import raft_firewall_name
from .._system.playbook import playbook_command
from .._system.process import Runner
from .._system.process import run as _run
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.mode import Mode
from .._types.transfer import TransferTimes
from . import guard_check
from .backlog import has_last_block_of_pause, wait_for_backlog
from .pending_restart import PendingRestart, RestartRequest, find_pending_restart
from .repair_client import find_abandoned_height, repair_client

_PAUSE_CHECK_INTERVAL_S = 10.0  # each check reads the whole Raft log


class RestartError(HaError):
    """A member may not be restarted now, or did not come back."""


class RestartResult(t.NamedTuple):
    """Whether the member was (or would be) restarted and why, with its height and role afterwards."""

    changed: bool
    reason: str
    height: int
    leader: bool
    seconds: float
    warnings: t.Sequence[str] = ()
    transfer: TransferTimes | None = None


def _expected_peers(member: Member, members_down: t.Sequence[str]) -> list[t.Mapping[str, t.Any]]:
    return [peer for peer in member.others if peer["name"] not in members_down]


def read_peer_indexes(member: Member, members_down: t.Sequence[str]) -> list[int]:
    """Return the last Raft index of each other member that responds."""
    indexes = []
    for peer in _expected_peers(member, members_down):
        try:
            indexes.append(query_member(peer["raft_address"], timeout=2.0).last_index)
        except RaftProbeError:
            continue
    return indexes


def wait_for_peers_in_sync(member: Member, members_down: t.Sequence[str], clock: Clock) -> list[int]:
    """Wait until all other members are in sync, and return their Raft indexes. A failed restart then keeps the quorum.

    The members are queried one after the other while the chain grows, so each index is compared with the highest one of
    the previous round. Those in ``members_down`` are skipped, if the rest are a quorum.
    """
    peer_count, size = len(_expected_peers(member, members_down)), len(member.others) + 1
    if peer_count < quorum(size):
        raise RestartError(
            f"{member.name} was not restarted: without it, only {peer_count} of {size} members would be up, which is "
            "no quorum. Repair the other members first."
        )
    required_index = max(read_peer_indexes(member, members_down), default=0)

    def poll() -> list[int]:
        nonlocal required_index
        indexes = read_peer_indexes(member, members_down)
        reached = [index for index in indexes if index >= required_index]
        required_index = max(indexes, default=0)
        return reached

    waited = wait_until(poll, lambda reached: len(reached) == peer_count, timeout=10, interval=0.5, clock=clock)
    if not waited.ok:
        up = f"only {len(waited.last)} of the {peer_count} other members are up and in sync"
        raise RestartError(f"{member.name} was not restarted: {up}. Repair the other members first.")
    return t.cast("list[int]", waited.last)


def _serves_pool(client: Client) -> bool | None:
    """Only a leader needs that call, and it keeps producing empty blocks without it. None if the client is silent."""
    with contextlib.suppress(ExecutionError):
        return ExecutionClient(client.url, timeout=10).serves_pool()
    return None


def restore_raft_firewall(member: Member, run: Runner = _run) -> None:
    """Load the rules that their timer has removed from a full node. Without a Raft firewall, the unit is missing."""
    run(["systemctl", "start", "--", f"{raft_firewall_name(member.unit)}.service"])


def restart_if_needed(
    member: Member,
    request: RestartRequest,
    *,
    check: bool = False,
    run: Runner = _run,
    clock: Clock = SYSTEM_CLOCK,
    client: NodeClient | None = None,
) -> RestartResult:
    """Restart the member if needed, and wait until it is in sync and receives new blocks."""
    mode = current(member.config_dir, member.unit)
    if mode != Mode.RAFT:
        raise RestartError(
            f"{member.name} is in mode {mode} instead of raft. A host becomes a member through the cutover."
        )
    node = client or NodeClient(member.profile["rpc_address"])
    revert_until = clock.monotonic() + request.chain_revert_s
    pending = find_pending_restart(member, request, is_rollout=request.leader_too, run=run)
    role = _read_raft_role(node)
    peer_indexes: list[int] = []
    active = False
    warnings: list[str] = []
    unrecorded: set[str] = set()
    transfer = None
    is_leader = bool(role and role.get("is_leader"))
    if is_leader and not request.leader_too:
        # A restart would stop block production. The changes take effect at the next start.
        pending = PendingRestart()
    reason = pending.reason
    peers = read_peers(member.unit, member.state_dir) if pending.client else None
    had_peers = peers is not None and peers.is_connected_to_all(member.me["address"])
    with contextlib.ExitStack() as stack:
        for upgrade in pending.upgrades:
            if upgrade.is_due and not check:
                stack.callback(upgrade.clean)
                # The copy takes time, so it is made before the peers are checked and the client ports are closed.
                upgrade.write_staged()
        has_served_pool = bool(pending.client and not check and _serves_pool(pending.client))
        if reason:
            active = systemd.active_state(member.service, run=run) == "active"
            # A node that is stopped or has no Raft role does not count for the quorum, and its restart may restore it.
            if active and role is not None:
                peer_indexes = wait_for_peers_in_sync(member, request.members_down, clock)
            else:
                peer_indexes = read_peer_indexes(member, request.members_down)
        if check:
            return RestartResult(bool(reason), reason, 0, is_leader, 0.0)

        def record(event: str, facts: t.Mapping[str, object]) -> None:
            try:
                journal.append(member.journal, member.run, event, facts)
            except FileError as exc:
                if active:
                    raise
                # A stopped member must not stay down for the sake of a journal entry.
                unrecorded.add(f"The start of {member.name} was not recorded: {exc.message}")

        def restart(active: bool, execution_client: Client | None) -> tuple[int, float]:
            _restart_service(member, active, execution_client, run, clock)
            return catch_up()

        def catch_up() -> tuple[int, float]:
            return wait_until_caught_up(member, max(peer_indexes, default=0), node, run, clock, timeout=request.timeout)

        if reason:
            record("settling", {"reason": reason, "level_peers": len(peer_indexes)})
            fence.lift(member.unit, member.config_dir, member.run_dir, run=run)
        if reason and is_leader:
            stops_client = pending.client is not None
            transfer = stack.enter_context(step_down(member, request, node, run, clock, stops_client=stops_client))
        reverted_client = member.client if pending.client_upgrade or pending.chain_upgrade else None
        with _with_new_files(
            member, pending, lambda: restart(True, reverted_client), lambda: clock.monotonic() < revert_until
        ):
            height, seconds = restart(active, pending.client) if reason else catch_up()
            if pending.client and has_served_pool and _serves_pool(pending.client) is False:
                raise RestartError(
                    f"The execution client of {member.name} no longer answers {POOL_METHOD}, so as the leader it would "
                    "include no transactions. Check that it is ev-reth and not plain reth, and check its API flags"
                )
            if pending.chain and (
                problem := find_load_problem(member, request.chain_sha256, pending.chain.loaded, run)
            ):
                raise RestartError(f"The execution client of {member.name} does not follow its chain file: {problem}")
            if pending.node_upgrade:
                warnings = guard_check.require_working_guard(
                    member,
                    node,
                    run,
                    clock,
                    has_run=request.has_run,
                    allow_unguarded=request.allow_unguarded,
                    timeout=request.timeout,
                )
    times = transfer.measure() if transfer else None
    warnings += transfer.warnings if transfer else []
    clock.sleep(seconds_until_recovered(member.unit))  # or the gate would refuse to restart the next member
    if member.intake_ports:
        # A handover leaves the client ports closed if the first leader produced no block in time.
        reopen_ports(member.unit, run=run)
    if pending.client and had_peers:
        # Peers redial only after a while. Meanwhile, the next restart could leave a pool without a way to the leader.
        wait_for_client_peers(member.unit, member.state_dir, member.me["address"], clock)
    if reason:
        wait_for_backlog(member, node, clock)
        record("settled", {"height": height, "seconds": round(seconds, 3)})
    is_leader = bool((_read_raft_role(node) or {}).get("is_leader"))
    return RestartResult(bool(reason), reason, height, is_leader, round(seconds, 3), [*warnings, *unrecorded], times)


@contextlib.contextmanager
def step_down(
    member: Member, request: RestartRequest | None, node: NodeClient, run: Runner, clock: Clock, *, stops_client: bool
) -> Iterator[Transfer]:
    """Prepare the stop of a leader: drain it, and have its successor elected if ``request`` names one."""
    successor, members_down = (request.successor, request.members_down) if request else (None, ())
    transfer = Transfer(member, node, clock, has_new_binary=bool(request and request.program_sha256))
    drain = plan_drain(member.profile, member.intake_ports, stops_client=stops_client)
    with transfer.drain(drain, run, recheck=lambda: wait_for_peers_in_sync(member, members_down, clock)):
        if successor:
            with contextlib.suppress(TransferError):  # the node then chooses its successor as it stops
                transfer.elect_successor(successor)
        else:
            transfer.wait_for_window()
        yield transfer


def _restart_service(member: Member, active: bool, client: Client | None, run: Runner, clock: Clock) -> None:
    systemd.reset_failed(member.service, run=run)
    try:
        if client:
            systemd.reload_if_changed(client.service, run=run)
            systemd.reset_failed(client.service, run=run)
            pause.restart_with_client(member.unit, client, run=run, clock=clock)
            return
        (systemd.restart if active else systemd.start)(member.service, run=run)
    except HaError as exc:
        raise RestartError(f"{member.name} did not start: {exc.message}" if client else exc.message) from exc


@contextlib.contextmanager
def _with_new_files(
    member: Member, pending: PendingRestart, restart: Callable[[], object], may_revert_chain: Callable[[], bool]
) -> Iterator[None]:
    """Install the new files. If the member does not catch up with them, restore the old ones and restart.

    A chain file that has to stay keeps the binaries too, because the previous ones may ignore its rules.
    """
    for upgrade in pending.upgrades:
        if upgrade.is_due:
            upgrade.swap()
    try:
        yield
    except (RestartError, guard_check.GuardError) as exc:
        if not pending.upgrades:
            raise
        error = exc.message.rstrip(".")
    else:
        return
    if pending.chain and not may_revert_chain():
        raise RestartError(
            f"{error}.\nIt keeps the new chain file, because the other members follow these rules or the rules are "
            f"about to activate. If it has executed blocks by other rules, run {_rebuild_command(member)}"
        )
    for upgrade in pending.upgrades:
        upgrade.undo()
    kinds = {"binary" if upgrade.is_binary else "chain file" for upgrade in pending.upgrades}
    previous = f"It was rolled back to its previous {' and '.join(sorted(kinds))}"
    try:
        restart()
    except RestartError as failure:
        cause = "The new binary may have converted its data" if "binary" in kinds else "Its data may be damaged"
        raise RestartError(
            f"{error}.\n{previous}, but {failure.message.rstrip('.')}.\n{cause}. Run {_rebuild_command(member)} to "
            "replace that data"
        ) from None
    raise RestartError(f"{error}. {previous}.")


def _read_raft_role(node: NodeClient) -> dict[str, t.Any] | None:
    try:
        return node.raft_node()
    except RpcError:
        return None


def wait_until_caught_up(
    member: Member,
    target_index: int,
    node: NodeClient,
    run: Runner,
    clock: Clock,
    *,
    timeout: float,
    may_repair: bool = True,
) -> tuple[int, float]:
    """Wait until the member has the Raft log up to ``target_index`` and its height grows, unless the chain has paused.

    The height alone is not enough: a member can have all blocks and an empty Raft log, and then it does not count for
    the quorum. An execution client with an abandoned block is repaired once.
    """
    first: list[int] = []

    def probe() -> tuple[int, int, str]:
        try:
            height = int(node.state()["height"])
            raft = node.raft_node()
            raft_index = query_member(member.me["raft_address"], timeout=1.0).last_index
        except (RpcError, RaftProbeError) as exc:
            return 0, 0, f"unit {systemd.active_state(member.service, run=run)}, {exc.message}"
        if raft is None:
            return height, 0, f"height {height}, Raft disabled"
        first.append(height)
        return height, raft_index, f"height {height}, Raft index {raft_index} of {target_index}"

    next_pause_check, is_paused = clock.monotonic() + _PAUSE_CHECK_INTERVAL_S, False

    def is_done(progress: tuple[int, int, str]) -> bool:
        nonlocal next_pause_check, is_paused
        if not first or progress[1] < max(target_index, 1):
            return False
        if progress[0] <= first[0] and clock.monotonic() >= next_pause_check:
            next_pause_check = clock.monotonic() + _PAUSE_CHECK_INTERVAL_S
            is_paused = has_last_block_of_pause(member, node)
        return progress[0] > first[0] or is_paused

    restarts, next_count = systemd.restart_count(member.service, run=run), clock.monotonic()

    abandoned: int | None = None

    def is_stuck() -> bool:
        nonlocal next_count, abandoned
        if clock.monotonic() < next_count:
            return False
        next_count = clock.monotonic() + 1
        # Its exits prove nothing, because a node also exits while its client is starting.
        if member.profile.get("execution"):
            abandoned = find_abandoned_height(member, run) if may_repair else None
            return abandoned is not None
        return not first and systemd.restart_count(member.service, run=run) - restarts >= MIN_CRASHES

    result = wait_until(
        probe, lambda progress: is_done(progress) or is_stuck(), timeout=timeout, interval=0.1, clock=clock
    )
    if abandoned:
        repair_client(member, abandoned, run, clock)
        return wait_until_caught_up(member, target_index, node, run, clock, timeout=timeout, may_repair=False)
    if not is_done(result.last):
        late = f"did not catch up with the other members within {timeout:g} s: {result.last[2]}"
        failure = "exits after each start" if result.ok else late
        raise RestartError(f"{member.name} {failure}; {diagnose(member, result.elapsed + 2, run)}")
    return result.last[0], result.elapsed


def diagnose(member: Member, seconds: float, run: Runner) -> str:
    """Return why a member did not come back according to its node's log, with the remedy if one is known."""
    lines = node_error.read_error_lines(member.unit, seconds, run=run)
    if reason := unrecoverable.reason_from_log(lines):
        return f"{reason}. Run {_rebuild_command(member)} to rebuild the member"
    error = node_error.quote_error(lines, node_error.read_secrets(member.unit))
    return f"the node's last error: {error}" if error else f"the node has logged no error ({member.service})"


def _rebuild_command(member: Member) -> str:
    seed = " -e evnode_seed=copy" if member.profile.get("execution") else ""
    return f"{playbook_command('rebuild')} -e evnode_rebuild={member.name}{seed}"
