# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member``: one function per ``state``, listed in ``STATES``.

Each function imports its own dependencies, because the host compiles every imported file at every call.
"""

from __future__ import annotations

import os
import typing as t

from .._member import mode as _mode
from .._system import systemd
from .._system.errors import HaError
from .._system.files import remove_tree
from .._system.trusted_path import join
from .._types.mode import Mode
from .state_module import State, StateResult

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.as_account import Account


def prepare_host(member: Member, check: bool) -> StateResult:
    """Create the account and the directories of the node."""
    from .._member.new_member import directories, directory_refusals, file_refusals
    from .._system.accounts import create_account
    from .._system.as_account import make_dir, with_rights_for
    from .._system.files import make_dirs
    from .._system.service_account import service_account

    node = member.profile
    home, binary = node["home"], node["binary"]
    directory = os.path.dirname(binary)
    states = create_account(node["user"], str(node["group"]), os.path.dirname(home), check=check)
    owner = service_account(node, may_be_missing=check)
    has_program = _read_checksum(binary, owner) == node["binary_sha256"]
    refused = directory_refusals(node, member.raft_dir, owner) + file_refusals(node, owner, has_binary=has_program)
    if refused:
        raise HaError(". ".join(map(str, refused)))
    for path, mode in directories(node, member.raft_dir).items():
        state = make_dir(owner, path, mode=mode, check=check)
        if state is not None:
            states[path] = state
    if not os.path.isdir(directory):
        states[directory] = "absent"
        if not check:
            # The directory may be in the home, which the account owns by now.
            with_rights_for(
                directory, owner, lambda path: make_dirs(path, mode=0o755, uid=os.geteuid(), gid=os.getegid())
            )
    lines = [f"{item}: {state}" for item, state in sorted(states.items())]
    diff = {
        "before": "\n".join([*lines, ""]),
        "after": "".join(f"{item}: present\n" for item in sorted(states)),
    }
    return StateResult(lines, [diff] if lines else (), {"has_program": has_program})


def install_unit(member: Member, check: bool) -> StateResult:
    """Install the unit, a joiner's node key if it is missing, and with ``watch_port`` the services.

    Members and the sequencer also get the store link.
    """
    from .._member.unit import install
    from .store_link import link_store

    is_new = member.role == "sequencer" and _mode.current(member.config_dir, member.unit) == Mode.ABSENT
    if is_new and not check:
        _mode.switch(member.config_dir, member.unit, "single")
    outcome = install(member, check=check)
    changes = [f"write {diff['after_header']}" for diff in outcome.diffs] + (["set mode single"] if is_new else [])
    changes += _reload_systemd(member, check, outcome.reload)
    results: dict[str, t.Any] = {}
    if member.role == "joiner":
        key, results["peer_id"] = _ensure_node_key(member, check)
        changes += [*key, *_label_binary(member, check)]
    warnings = list(outcome.warnings)
    if member.role == "sequencer" or _mode.current(member.config_dir, member.unit) == Mode.RAFT:
        linked = link_store(member, check=check)
        changes += linked.changes
        warnings += linked.warnings
    if member.watch_port is not None:
        changes += install_services(member, check).changes
    return StateResult(changes, outcome.diffs, results, warnings)


def inspect_member(member: Member, _check: bool) -> StateResult:
    """Return the work that is ``pending`` for a run without tags, and what has to be compared between members."""
    from .file_states import write_config
    from .firewall_states import open_raft_port, read_firewall
    from .inspection import find_due_restart, find_leftovers, read_checksums

    config, unit = write_config(member, check=True), install_unit(member, check=True)
    pending = [*config.changes, *unit.changes, *unit.warnings, *find_due_restart(member), *find_leftovers(member)]
    if "config" in config.returned:
        pending.append("the configuration has changed during this run")
    firewall = {
        **read_firewall(member, check=True).returned,
        "has_firewall": bool(open_raft_port(member, check=True).changes),
    }
    return StateResult(
        [], returned={"pending": pending, **firewall, **read_checksums(member, str(member.run_key).encode())}
    )


def restore_original_unit(member: Member, check: bool) -> StateResult:
    """Restore the sequencer's original unit, and remove the mode link, which would mislead a later run."""
    from .store_link import unlink_store

    removed = _remove_unit(member, check)
    # Before the mode link is removed, because the store link points through it.
    store = unlink_store(member, check=check)
    mode_change = _mode.switch(member.config_dir, member.unit, _mode.ABSENT, check=check)
    return removed._replace(
        changes=[*removed.changes, *store, *(["remove the mode link"] if mode_change.changed else [])]
    )


def run_as_follower(member: Member, check: bool) -> StateResult:
    """Run the node as a full node."""
    change = _mode.switch(member.config_dir, member.unit, "follower", state_dir=member.state_dir, check=check)
    reason = _mode.restart_reason(member.config_dir, member.unit, "follower")
    if reason and not check:
        systemd.restart(member.service)
    return StateResult([*_describe_switch(change), *([f"start {member.service}: {reason}"] if reason else [])])


def seal_membership(member: Member, check: bool) -> StateResult:
    """Write the cluster's membership into the Raft log, and open the Raft port that an earlier cluster has closed."""
    from .._clients.closed_ports import open_ports
    from .._member.seal import seal
    from .da_start import record_start_height
    from .firewall_states import open_raft_port
    from .store_link import LinkResult, link_store

    changed, _state = seal(member, check=check)
    changes = [f"write the Raft membership to {member.raft_dir}"] if changed else []
    if not check:
        record_start_height(member)
        # Only if the run has skipped the stage clients. A leader with closed ports would refuse every client.
        changes += open_ports(member, check=False)
    # A member that is being rebuilt already has the Raft firewall of this cluster.
    if _mode.cluster_number(member.unit, state_dir=member.state_dir) != member.cluster["number"]:
        changes += open_raft_port(member, check).changes
    # On the sequencer this has to wait for its drop-in, which ``install_unit`` writes.
    linked = link_store(member, check=check) if member.role == "joiner" else LinkResult([], [])
    return StateResult([*changes, *linked.changes], warnings=linked.warnings)


def restore_raft_mode(member: Member, check: bool) -> StateResult:
    """Recreate the mode link of a member that has lost it, without starting its node."""
    return StateResult(_describe_switch(_switch_to_raft(member, check)))


def _switch_to_raft(member: Member, check: bool) -> _mode.Change:
    from .._system.service_account import service_account

    return _mode.switch(
        member.config_dir,
        member.unit,
        "raft",
        state_dir=member.state_dir,
        raft_dir=member.raft_dir,
        owner=service_account(member.profile),
        cluster=member.cluster["number"],
        check=check,
    )


def check_pending_restart(member: Member, check: bool) -> StateResult:
    """Return why ``join_cluster`` would restart the node, and whether the node and its client could start."""
    from .._execution_client import upgrade
    from .._member.readiness import require_ready
    from .pending_restart import find_pending_restart

    pending = find_pending_restart(member, is_rollout=True)
    start_error = None
    try:
        if pending.reason:
            require_ready(member)
        if pending.client and member.client and not check:
            systemd.reload_if_changed(member.client.service)
            if pending.client_upgrade and pending.client_upgrade.is_due:
                upgrade.require_working_binary(member, pending.client_upgrade)
            else:
                upgrade.require_working_flags(member)
    except HaError as exc:
        start_error = exc.message
    is_incomplete = bool(pending.upgrades) or not _is_enabled(member)
    unused = upgrade.describe_unused_binary(member.client) if member.client and not member.client_sha256 else None
    return StateResult(
        [],
        returned={"restart_reason": pending.reason, "start_error": start_error, "is_incomplete": is_incomplete},
        warnings=[unused] if unused else [],
    )


def find_client(member: Member, _check: bool) -> StateResult:
    """Return the ``client_unit`` of the execution client, or the ``reason`` why it is unknown."""
    from .find_client import find_client_unit

    try:
        return StateResult([], returned={"client_unit": find_client_unit(member), "reason": None})
    except HaError as exc:
        return StateResult([], returned={"client_unit": None, "reason": exc.message})


def empty_data(member: Member, check: bool) -> StateResult:
    """Stop the node, and move its block store and Raft directory aside."""
    from .rebuild import move_data_aside

    result = move_data_aside(member, check=check)
    return StateResult([f"move {old} to {new}" for old, new in result.moved.items()], returned=result._asdict())


def _is_enabled(member: Member) -> bool:
    return systemd.show(member.service, ["UnitFileState"]).get("UnitFileState") == "enabled"


def join_cluster(member: Member, check: bool) -> StateResult:
    """Start and enable the node as a member, and wait until it is in sync with the others."""
    from .._member.readiness import require_ready
    from .da_start import record_start_height
    from .restart import restart_if_needed, restore_raft_firewall
    from .store_link import link_store

    change = _switch_to_raft(member, check)
    changes = _describe_switch(change)
    if not check or not change.changed:
        # A healthy member is not stopped for a start that would fail.
        require_ready(member)
    if not _is_enabled(member):
        changes.append(f"enable {member.service}")
        if not check:
            systemd.enable(member.service)
    if check and change.changed:
        return StateResult(changes)
    if member.restart_reason:
        # The operator may ask for the restart because a drop-in has changed.
        changes += _reload_systemd(member, check, changed=False)
    if not check:
        record_start_height(member)
    if change.changed:
        restore_raft_firewall(member)
    result = restart_if_needed(member, check=check)
    changes += [f"restart {member.service}: {result.reason}"] if result.changed else []
    linked = link_store(member, check=check)
    warnings = [*result.warnings, *linked.warnings]
    returned = {"restart_reason": result.reason, "transfer": result.transfer}
    return StateResult([*changes, *linked.changes], returned=returned, warnings=warnings)


def install_services(member: Member, check: bool) -> StateResult:
    """Install the watch service, which listens on ``watch_port`` if that is set, and the guard service."""
    from .._services import member_services

    if member.only_installed:
        return StateResult(member_services.update(member, check=check))
    if member.keep_running_guard and member_services.is_guard_active(member) and member_services.needs_restart(member):
        return StateResult([], returned={"is_outdated": True})
    return StateResult(member_services.install(member, check=check), returned={"is_outdated": False})


def install_guard(member: Member, check: bool) -> StateResult:
    """Start the guard and the watch service before the node becomes a member."""
    from .._services import member_services

    return StateResult(member_services.install_guard(member, check=check))


def remove_protections(member: Member, check: bool) -> StateResult:
    """Remove the guard and the Raft firewall of a cluster that never started."""
    from .._services import member_services
    from .firewall_states import open_raft_port

    remove = member_services.remove_guard if member.watch_port else member_services.remove
    return StateResult([*open_raft_port(member, check).changes, *remove(member, check=check)])


def inject_fault(member: Member, check: bool) -> StateResult:
    """Inject a fault into the leader for ten seconds. On other members nothing happens."""
    from .._node.rpc import NodeClient
    from .drill import inject

    is_leader = (NodeClient(member.profile["rpc_address"]).raft_node() or {}).get("is_leader")
    if is_leader and not check:
        inject(member, str(member.fault))
    return StateResult([f"{member.service} {member.fault}"] if is_leader else [])


def wait_for_peers(member: Member, _check: bool) -> StateResult:
    """Wait for the peers of the execution client. A timeout is no failure."""
    from .._member.client_peers import wait_for_client_peers

    wait_for_client_peers(member)
    return StateResult([])


def give_up_leadership(member: Member, check: bool) -> StateResult:
    """Transfer leadership to ``successor``. On a follower nothing happens."""
    from .transfer_leadership import transfer_leadership

    result = transfer_leadership(member, check=check)
    changes = [f"transfer leadership from {member.name} to {member.successor}"] if result.changed else []
    return StateResult(changes, returned={"transfer": result.times}, warnings=result.warnings)


def check_leading(member: Member, _check: bool) -> StateResult:
    """Fail unless this member produces blocks as the leader."""
    from .transfer_leadership import require_leading

    require_leading(member)
    return StateResult([])


def check_client(member: Member, check: bool) -> StateResult:
    """Remove an abandoned block from the execution client of a member that has just been started."""
    from .._system.process import run
    from .._system.wait import SYSTEM_CLOCK
    from .repair_client import repair_if_abandoned

    if member.profile["execution"] and not check:
        repair_if_abandoned(member, run, SYSTEM_CLOCK)
    return StateResult([])


def wait_for_da(member: Member, _check: bool) -> StateResult:
    """Fail unless the DA-included height catches up or advances."""
    from .._facts.da import wait_for_inclusion

    advanced, lag, _goal = wait_for_inclusion(member.profile["rpc_address"], member.timeout)
    if lag and not advanced:
        raise HaError(
            f"The DA-included height of {member.name} is still frozen, {lag} blocks behind. Its DA node may no longer "
            "serve that height. If it does, rebuild the member. See "
            "docs/operate/data-availability.md#frozen-included-height"
        )
    return StateResult([], warnings=[f"{member.name} has {lag} more blocks to find on the DA layer."] if lag else [])


def clean_up_after_cluster(member: Member, check: bool) -> StateResult:
    """Remove what a former cluster has left on this host."""
    from .._services import member_services
    from .._system.files import remove_files
    from .._system.paths import APPLIED_CONFIG, ORIGINAL_CONFIG
    from .._system.unfinished import marker_path
    from .firewall_states import open_raft_port
    from .leave import leave

    remains = leave(member, check=check)
    changes = [*remains, *open_raft_port(member, check).changes]
    if not member.watch_port:
        changes += member_services.remove(member, check=check)  # without a cluster there is no failover
    done = StateResult([]) if member.role == "joiner" else restore_original_unit(member, check)
    # They contain secrets, and the next migration records the configuration anew.
    names = () if member.keep_staged and not remains else (APPLIED_CONFIG, ORIGINAL_CONFIG)
    records = [*(join(member.state, name) for name in names), marker_path(member.unit, member.config_dir)]
    records = [path for path in records if os.path.exists(path)] if check else remove_files(records)
    return done._replace(changes=[*changes, *done.changes, *(f"remove {path}" for path in records)])


def remove_joiner(member: Member, check: bool) -> StateResult:
    """Stop and disable the node, and remove what the collection has installed."""
    from .._clients import peering, proxy
    from .._execution_client.install import find_installed_service
    from .._services import member_services
    from .store_link import unlink_store

    changes, directory = [*clean_up_after_cluster(member, check).changes], join(member.config_dir, member.unit)
    if systemd.active_state(member.service) not in systemd.STOPPED_STATES:
        changes.append(f"stop {member.service}")
        if not check:
            systemd.disable(member.service)
    # Without the proxy, it would accept transactions until it is removed.
    client = find_installed_service(member.state, member.unit_dir)
    if client and systemd.active_state(client) not in systemd.STOPPED_STATES:
        changes.append(f"stop {client}")
        if not check:
            systemd.disable(client)
    changes += proxy.remove(member, check=check)
    changes += peering.remove(member, check=check)
    changes += member_services.remove(member, check=check)
    removed = _remove_unit(member, check)
    changes += unlink_store(member, check=check)
    if os.path.isdir(directory):
        changes.append(f"remove {directory}")
        if not check:
            remove_tree(directory)
    return removed._replace(changes=[*changes, *removed.changes])


def uninstall_collection(member: Member, check: bool) -> StateResult:
    """Remove the services and accounts that a rollback and ``remove_joiner`` leave behind."""
    from .uninstall import require_own_start, uninstall

    if not member.me["sequencer"]:
        return StateResult(uninstall(member, check=check))
    require_own_start(member)
    # A migration that ended before its cutover needs no rollback, but has left its records and its Raft firewall.
    cleaned = clean_up_after_cluster(member, check)
    return StateResult([*cleaned.changes, *uninstall(member, check=check)])


STATES: dict[str, State] = {
    "prepared": prepare_host,
    "installed": install_unit,
    "inspected": inspect_member,
    "following": run_as_follower,
    "sealed": seal_membership,
    "mode_restored": restore_raft_mode,
    "restart_checked": check_pending_restart,
    "client_found": find_client,
    "client_repaired": lambda member, check: _report_repairs(check_client, member, check),
    "data_moved": empty_data,
    "joined": lambda member, check: _report_repairs(join_cluster, member, check),
    "services_installed": install_services,
    "guarded": install_guard,
    "unguarded": remove_protections,
    "fault_injected": inject_fault,
    "peers_connected": wait_for_peers,
    "leadership_transferred": lambda member, check: _report_repairs(give_up_leadership, member, check),
    "leading": check_leading,
    "da_caught_up": wait_for_da,
    "cleaned_up": clean_up_after_cluster,
    "unmanaged": restore_original_unit,
    "absent": remove_joiner,
    "uninstalled": uninstall_collection,
}


def _report_repairs(step: State, member: Member, check: bool) -> StateResult:
    """Run a step that waits for the node, and report the abandoned blocks that it removes, also if it then fails."""
    from .repair_client import read_repairs

    earlier = read_repairs(member)

    def list_new() -> list[str]:
        return [sentence for at, sentence in read_repairs(member).items() if at not in earlier]

    try:
        result = step(member, check)
    except HaError as exc:
        if repairs := list_new():
            raise HaError(" ".join([*repairs, exc.message])) from exc
        raise
    repairs = list_new()
    if not repairs:
        return result
    # As warnings too, because every stdout callback prints those.
    return result._replace(
        changes=[*result.changes, *repairs],
        returned={**result.returned, "repairs": repairs},
        warnings=[*result.warnings, *repairs],
    )


def _describe_switch(change: _mode.Change) -> list[str]:
    return [f"switch the mode from {change.before} to {change.after}"] if change.changed else []


def _remove_unit(member: Member, check: bool) -> StateResult:
    from .._member.unit import remove
    from .._system.process import run

    # In check mode the unit still runs, because its stop was only predicted.
    active = not check and systemd.active_state(member.service) in ("active", "activating", "reloading")
    if not check and member.role == "joiner" and remove(member, active=active, check=True).reload:
        # Disable the unit before its file is removed, or the symlink that enables it would dangle.
        run(["systemctl", "disable", "--quiet", "--", member.service])
    outcome = remove(member, active=active, check=check)
    changes = [f"restore {diff['after_header']}" for diff in outcome.diffs]
    if outcome.changed and not changes:
        changes.append("remove the saved original files")
    return StateResult([*changes, *_reload_systemd(member, check, outcome.reload)], outcome.diffs, {}, outcome.warnings)


def _reload_systemd(member: Member, check: bool, changed: bool) -> list[str]:
    """Reload systemd if unit files changed, in this run or in one that was killed before its reload."""
    if not changed and systemd.show(member.service, ["NeedDaemonReload"]).get("NeedDaemonReload") != "yes":
        return []
    if not check:
        systemd.daemon_reload()
    return ["reload systemd"]


def _ensure_node_key(member: Member, check: bool) -> tuple[list[str], str | None]:
    """Create the node key if it is missing; return the changes and the peer ID."""
    from .._node.node_key import create, read_peer_id
    from .._system import bundled_libraries
    from .._system.service_account import service_account

    node = member.profile
    if not check:
        bundled_libraries.receive(str(node["binary"]), service_account(node).gid)
    peer_id = read_peer_id(node)
    if peer_id or check:
        return ([] if peer_id else ["generate a node key"]), peer_id
    installed_sha256 = _read_checksum(node["binary"], service_account(node))
    expected_sha256 = node.get("binary_sha256")
    if installed_sha256 != expected_sha256:
        raise HaError(
            f"{node['binary']} was replaced during this run: its SHA-256 is {installed_sha256}, but the sequencer's "
            f"binary has {expected_sha256}. Run the playbook again."
        )
    return ["generate a node key"], create(node)


def _label_binary(member: Member, check: bool) -> list[str]:
    """Let systemd execute the node's binary, and its own dynamic loader if it has one, under SELinux."""
    from .._system import bundled_libraries, selinux
    from .._system.service_account import service_account
    from .._system.trust import exposure

    if not selinux.is_enabled():
        return []
    binary = member.profile["binary"]
    changes = selinux.label_binary(binary, service_account(member.profile, may_be_missing=check), check=check)
    libraries = bundled_libraries.library_dir(binary)
    return changes + (selinux.label_binaries(libraries, check=check) if exposure(libraries, None) is None else [])


def _read_checksum(binary: str, account: Account) -> str | None:
    """Return the SHA-256 of a binary, None if the file is missing."""
    from .._system.as_account import with_rights_for
    from .._system.files import sha256_file

    return with_rights_for(binary, account, lambda path: sha256_file(path) if os.path.isfile(path) else None)
