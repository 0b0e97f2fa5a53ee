# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_removal``."""

from __future__ import annotations

import os
from collections.abc import Mapping

from .._clients import peering, proxy
from .._execution_client.install import find_installed_service
from .._member import mode as _mode
from .._member import unit
from .._member.member import Member
from .._records.removals import REMOVALS, Removals
from .._records.unfinished import UNFINISHED
from .._services import member_services
from .._system import systemd
from .._system.files import remove_files, remove_tree
from .._system.paths import APPLIED_CONFIG, ORIGINAL_CONFIG
from .._system.process import run
from .._system.trusted_path import join
from .dismiss import is_in_inventory, remove_signing_key, require_same_chain
from .firewall_states import open_raft_port
from .leave import leave
from .state_module import State, StateResult
from .store_link import unlink_store
from .uninstall import require_own_start, uninstall
from .unit_changes import reload_systemd


def restore_original_unit(member: Member, check: bool) -> StateResult:
    """Restore the sequencer's original unit, and remove the mode link, which would mislead a later run."""
    removed = _remove_unit(member, check)
    # Before the mode link is removed, because the store link points through it.
    store = unlink_store(member, check=check)
    mode_change = _mode.switch(member.config_dir, member.unit, _mode.ABSENT, check=check)
    return removed._replace(
        changes=[*removed.changes, *store, *(["remove the mode link"] if mode_change.changed else [])]
    )


def clean_up_after_cluster(member: Member, check: bool, *, keep_staged: bool) -> StateResult:
    """Remove what a former cluster has left on this host."""
    remains = leave(member, check=check)
    changes = [*remains, *open_raft_port(member, check).changes]
    # Without a cluster there is no failover.
    remove = member_services.remove_mounts if member.watch_port else member_services.remove
    changes += remove(member, check=check)
    done = StateResult([]) if member.role == "joiner" else restore_original_unit(member, check)
    # They contain secrets, and the next migration records the configuration anew.
    names = () if keep_staged and not remains else (APPLIED_CONFIG, ORIGINAL_CONFIG)
    records = [*(join(member.state, name) for name in names), UNFINISHED.path(join(member.config_dir, member.unit))]
    records = [path for path in records if os.path.exists(path)] if check else remove_files(records)
    return done._replace(changes=[*changes, *done.changes, *(f"remove {path}" for path in records)])


def record_removals(member: Member, check: bool, *, taken_out: Mapping[str, str]) -> StateResult:
    """Record the members in ``taken_out``, or delete the record if there are none."""
    if not taken_out:
        return StateResult(REMOVALS.remove(member.state, check=check))
    return StateResult(REMOVALS.write(member.state, Removals(member.cluster, dict(taken_out)), check=check))


def dismiss_member(member: Member, check: bool) -> StateResult:
    """Turn a removed member into a full node without the signing key."""
    require_same_chain(member)
    done = clean_up_after_cluster(member, check, keep_staged=False)
    removed = [] if is_in_inventory(member) else remove_signing_key(member, check=check)
    return done._replace(changes=[*done.changes, *removed])


def remove_joiner(member: Member, check: bool) -> StateResult:
    """Stop and disable the node, and remove what the collection has installed."""
    changes = [*clean_up_after_cluster(member, check, keep_staged=False).changes]
    directory = join(member.config_dir, member.unit)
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
    if not member.me["sequencer"]:
        return StateResult(uninstall(member, check=check))
    require_own_start(member)
    # A migration that ended before its cutover needs no rollback, but has left its records and its Raft firewall.
    cleaned = clean_up_after_cluster(member, check, keep_staged=False)
    return StateResult([*cleaned.changes, *uninstall(member, check=check)])


def _remove_unit(member: Member, check: bool) -> StateResult:
    # In check mode the unit still runs, because its stop was only predicted.
    active = not check and systemd.active_state(member.service) in ("active", "activating", "reloading")
    if not check and member.role == "joiner" and unit.remove(member, active=active, check=True).reload:
        # Disable the unit before its file is removed, or the symlink that enables it would dangle.
        run(["systemctl", "disable", "--quiet", "--", member.service])
    outcome = unit.remove(member, active=active, check=check)
    changes = [f"restore {diff['after_header']}" for diff in outcome.diffs]
    if outcome.changed and not changes:
        changes.append("remove the saved original files")
    return StateResult([*changes, *reload_systemd(member, check, outcome.reload)], outcome.diffs, {}, outcome.warnings)


STATES: dict[str, State] = {
    "cleaned_up": clean_up_after_cluster,
    "removals_recorded": record_removals,
    "dismissed": dismiss_member,
    "unmanaged": restore_original_unit,
    "absent": remove_joiner,
    "uninstalled": uninstall_collection,
}
