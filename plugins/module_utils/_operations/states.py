# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the module ``member``: one function per ``state``.

Each step imports its own dependencies, because the host compiles every imported file at every call.
"""

from __future__ import annotations

import os
import types
import typing as t

from .._member import mode as _mode
from .._system import systemd
from .._system.errors import HaError
from .._system.files import remove_tree
from .._system.trusted_path import join

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.as_account import Account
    from .raft_firewall import RaftPort


class Done(t.NamedTuple):
    """Changes that a step made, or would make in check mode, as sentences and diffs, and further return values."""

    changes: t.Sequence[str]
    diffs: t.Sequence[dict[str, str]] = ()
    returned: t.Mapping[str, t.Any] = types.MappingProxyType({})
    warnings: t.Sequence[str] = ()


def prepared(member: Member, check: bool) -> Done:
    """Create the account and the directories of the node."""
    from .._member.new_member import directories, directory_refusals, file_refusals
    from .._system.accounts import create_account
    from .._system.as_account import make_dir, with_rights_for
    from .._system.files import make_dirs
    from .._system.service_account import service_account

    node = member.profile
    home, program = node["home"], node["binary"]
    folder = os.path.dirname(program)
    states = create_account(node["user"], node["group"], os.path.dirname(home), check=check)
    owner = service_account(node, may_be_missing=check)
    has_program = _checksum(program, owner) == node["binary_sha256"]
    refused = directory_refusals(node, member.raft_dir, owner) + file_refusals(node, owner, has_binary=has_program)
    if refused:
        raise HaError(". ".join(map(str, refused)))
    for path, mode in directories(node, member.raft_dir).items():
        state = make_dir(owner, path, mode=mode, check=check)
        if state is not None:
            states[path] = state
    if not os.path.isdir(folder):
        states[folder] = "absent"
        if not check:
            # The directory may be in the home, which the account owns by now.
            with_rights_for(folder, owner, lambda path: make_dirs(path, mode=0o755, uid=os.geteuid(), gid=os.getegid()))
    lines = [f"{item}: {state}" for item, state in sorted(states.items())]
    diff = {
        "before": "\n".join([*lines, ""]),
        "after": "".join(f"{item}: present\n" for item in sorted(states)),
    }
    return Done(lines, [diff] if lines else (), {"has_program": has_program})


def installed(member: Member, check: bool) -> Done:
    """Install the unit, and create a node key on a joiner that has none; with ``watch_port`` what ``watched`` does.

    On members, and on the sequencer, only the configuration of the cluster finds the store afterwards.
    """
    from .._member.unit import install
    from .store_link import link_store

    is_new = member.role == "sequencer" and _mode.current(member.config_dir, member.unit) == _mode.ABSENT
    if is_new and not check:
        _mode.switch(member.config_dir, member.unit, "single")
    outcome = install(member, check=check)
    changes = [f"write {diff['after_header']}" for diff in outcome.diffs] + (["set mode single"] if is_new else [])
    changes += _reload(member, check, outcome.reload)
    results: dict[str, t.Any] = {}
    if member.role == "joiner":
        key, results["peer_id"] = _node_key(member, check)
        changes += [*key, *_label_binary(member, check)]
    warnings = list(outcome.warnings)
    if member.role == "sequencer" or _mode.current(member.config_dir, member.unit) == "raft":
        linked = link_store(member, check=check)
        changes += linked.changes
        warnings += linked.warnings
    if member.watch_port is not None:
        changes += watched(member, check).changes
    return Done(changes, outcome.diffs, results, warnings)


def unmanaged(member: Member, check: bool) -> Done:
    """Restore the sequencer's original unit, and remove the mode link, which would mislead a later run."""
    from .store_link import unlink_store

    removed = _remove_unit(member, check)
    # The mode link leads to the store until then.
    store = unlink_store(member, check=check)
    mode_change = _mode.switch(member.config_dir, member.unit, _mode.ABSENT, check=check)
    return removed._replace(
        changes=[*removed.changes, *store, *(["remove the mode link"] if mode_change.changed else [])]
    )


def following(member: Member, check: bool) -> Done:
    """Run the node as a plain full node."""
    change = _mode.switch(member.config_dir, member.unit, "follower", state_dir=member.state_dir, check=check)
    reason = _mode.restart_reason(member.config_dir, member.unit, "follower")
    if reason and not check:
        systemd.restart(member.service)
    return Done([*_turned(change), *([f"start {member.service}: {reason}"] if reason else [])])


def sealed(member: Member, check: bool) -> Done:
    """Write the cluster's membership into the Raft log, and open the Raft port that an earlier cluster has closed."""
    from .._member.seal import seal
    from .store_link import Linked, link_store

    changed, _state = seal(member, check=check)
    changes = [f"write the Raft membership to {member.raft_dir}"] if changed else []
    # A member that is being rebuilt already has the Raft firewall of this cluster.
    if _mode.cluster_number(member.unit, state_dir=member.state_dir) != member.cluster["number"]:
        changes += opened(member, check).changes
    # On the sequencer this has to wait for its drop-in, which ``installed`` writes.
    linked = link_store(member, check=check) if member.role == "joiner" else Linked([], [])
    return Done([*changes, *linked.changes], warnings=linked.warnings)


def restored(member: Member, check: bool) -> Done:
    """Set the mode of a member that has lost its mode link, without a start of its node."""
    return Done(_turned(_switch_to_raft(member, check)))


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


def inspected(member: Member, check: bool) -> Done:
    """Warn if the new binary has an untested ev-node version. The running node and its binary are not changed."""
    from .._member import binary_upgrade
    from .._node import version
    from .._system.service_account import service_account

    upgrade = None if check else binary_upgrade.plan_upgrade(member)
    if not upgrade or not upgrade.is_due:
        return Done([])
    with upgrade.staged() as binary:
        found = version.read(binary, member.profile["user"], service_account(member.profile)) or ""
    if not version.is_newer(found) and not version.is_older(found):
        return Done([])
    comparison = "newer" if version.is_newer(found) else "older"
    warning = (
        f"The binary in evnode_program has version {found}, which is {comparison} than the tested {version.TESTED}. "
        "The rolling restart continues. If a member does not catch up with it, that member gets its previous binary "
        "back and the run stops."
    )
    return Done([], warnings=[warning])


def examined(member: Member, _check: bool) -> Done:
    """Return why ``joined`` would restart the node, and whether the node could start."""
    from .._member.readiness import NotReadyError, require_ready
    from .restart import find_pending_restart

    reason, upgrade = find_pending_restart(member)
    start_error = None
    if reason:
        try:
            require_ready(member)
        except NotReadyError as exc:
            start_error = exc.message
    is_incomplete = upgrade is not None or not _is_enabled(member)
    return Done([], returned={"restart_reason": reason, "start_error": start_error, "is_incomplete": is_incomplete})


def emptied(member: Member, check: bool) -> Done:
    """Stop the node, and move its block store and Raft directory aside."""
    from .rebuild import move_data_aside

    result = move_data_aside(member, check=check)
    return Done([f"move {old} to {new}" for old, new in result.moved.items()], returned=result._asdict())


def _is_enabled(member: Member) -> bool:
    return systemd.show(member.service, ["UnitFileState"]).get("UnitFileState") == "enabled"


def joined(member: Member, check: bool) -> Done:
    """Run the node as a member, now and after a reboot, and wait until it is level with the others."""
    from .._member.readiness import require_ready
    from .restart import settle
    from .store_link import link_store

    change = _switch_to_raft(member, check)
    changes = _turned(change)
    if not check or not change.changed:
        # A healthy member is not stopped for a start that would fail.
        require_ready(member)
    if not _is_enabled(member):
        changes.append(f"enable {member.service}")
        if not check:
            systemd.enable(member.service)
    if check and change.changed:
        return Done(changes)
    if member.restart_reason:
        # The operator may ask for the restart because a drop-in has changed.
        changes += _reload(member, check, changed=False)
    settled = settle(member, check=check)
    changes += [f"restart {member.service}: {settled.reason}"] if settled.changed else []
    linked = link_store(member, check=check)
    warnings = [*settled.warnings, *linked.warnings]
    return Done([*changes, *linked.changes], returned={"restart_reason": settled.reason}, warnings=warnings)


def watched(member: Member, check: bool) -> Done:
    """Install the watch and guard services, and return whether the guard was running before."""
    from .._services import member_services

    guard_was_active = member_services.is_guard_active(member)
    return Done(member_services.install(member, check=check), returned={"guard_was_active": guard_was_active})


def failing(member: Member, check: bool) -> Done:
    """Inject a fault into the leader for ten seconds. On other members nothing happens."""
    from .._node.rpc import NodeClient
    from .drill import begin

    leads = (NodeClient(member.profile["rpc_address"]).raft_node() or {}).get("is_leader")
    if leads and not check:
        begin(member, str(member.fault))
    return Done([f"{member.service} {member.fault}"] if leads else [])


def relieved(member: Member, check: bool) -> Done:
    """Have another member lead instead of this one. On members that do not lead nothing happens."""
    from .transfer_leadership import relieve

    return Done(
        [f"transfer leadership from {member.name} to {member.successor}"] if relieve(member, check=check) else []
    )


def reached(member: Member, check: bool) -> Done:
    """Return from where this member connects to the others, and from where its own Raft port can be reached."""
    from . import raft_firewall

    port, (me, peers) = _raft_port(member), raft_firewall.peers_of(member)
    rules = raft_firewall.closed_for(port)
    accepted = rules.members if rules and rules.port == me.port and not rules.joining else ()
    return Done(
        [],
        returned={
            "addresses": raft_firewall.sources(peers),
            "accepted": {peer.name: list(peer.sources) for peer in accepted},
            "acts": raft_firewall.is_member(port),
        },
    )


def calling(member: Member, check: bool) -> Done:
    """Connect to the Raft ports of the other members again and again, so that they see where this one comes from."""
    from . import raft_firewall

    if not check:
        raft_firewall.call(_raft_port(member), raft_firewall.peers_of(member)[1])
    return Done([])


def closed(member: Member, check: bool) -> Done:
    """Let only the other members reach the Raft port; they have to be ``calling``."""
    from . import raft_firewall

    changes, warning = raft_firewall.close(_raft_port(member), *raft_firewall.peers_of(member), check=check)
    return Done(changes, warnings=[warning] if warning else [])


def admitting(member: Member, check: bool) -> Done:
    """Let hosts that are about to become members reach the Raft port of this one, too."""
    from . import raft_firewall

    return Done(raft_firewall.admit(_raft_port(member), raft_firewall.peers_of(member)[1], check=check))


def opened(member: Member, check: bool) -> Done:
    """Let every host reach the Raft port."""
    from . import raft_firewall

    return Done(raft_firewall.open_port(_raft_port(member), check=check))


def _raft_port(member: Member) -> RaftPort:
    from .raft_firewall import RaftPort

    return RaftPort(member.unit, member.config_dir, member.unit_dir)


def left(member: Member, check: bool) -> Done:
    """Remove what a dissolved cluster has left on this host."""
    from .._services import member_services
    from .._system.files import remove_files
    from .._system.paths import APPLIED_CONFIG, ORIGINAL_CONFIG
    from .._system.trusted_path import join
    from .leave import leave

    changes = [*leave(member, check=check), *opened(member, check).changes]
    if not member.watch_port:
        changes += member_services.remove(member, check=check)  # there is no leadership to hand on
    done = Done([]) if member.role == "joiner" else unmanaged(member, check)
    # They contain secrets, and the next migration records the configuration anew.
    records = [join(member.state, name) for name in (APPLIED_CONFIG, ORIGINAL_CONFIG)]
    records = [path for path in records if os.path.exists(path)] if check else remove_files(records)
    return done._replace(changes=[*changes, *done.changes, *(f"remove {path}" for path in records)])


def absent(member: Member, check: bool) -> Done:
    """Stop and disable the node, and remove what the collection has installed."""

    from .._services import member_services
    from .store_link import unlink_store

    changes, folder = [*left(member, check).changes], join(member.config_dir, member.unit)
    if systemd.active_state(member.service) not in ("inactive", "failed"):
        changes.append(f"stop {member.service}")
        if not check:
            systemd.disable(member.service)
    changes += member_services.remove(member, check=check)
    removed = _remove_unit(member, check)
    changes += unlink_store(member, check=check)
    if os.path.isdir(folder):
        changes.append(f"remove {folder}")
        if not check:
            remove_tree(folder)
    return removed._replace(changes=[*changes, *removed.changes])


STATES: dict[str, t.Callable[[Member, bool], Done]] = {
    step.__name__: step
    for step in (
        *(prepared, installed, following, sealed, restored, inspected, examined, emptied, joined, watched),
        *(failing, relieved, reached, calling, closed, admitting, opened, left, unmanaged, absent),
    )
}


def _turned(change: _mode.Change) -> list[str]:
    return [f"switch the mode from {change.before} to {change.after}"] if change.changed else []


def _remove_unit(member: Member, check: bool) -> Done:
    from .._member.unit import remove
    from .._system.process import run

    # In check mode the unit still runs, because its stop was only predicted.
    active = not check and systemd.active_state(member.service) in ("active", "activating", "reloading")
    if not check and member.role == "joiner" and remove(member, active=active, check=True).reload:
        # Disable the unit before its file is removed, or its link for the start at boot would dangle.
        run(["systemctl", "disable", "--quiet", "--", member.service])
    outcome = remove(member, active=active, check=check)
    changes = [f"restore {diff['after_header']}" for diff in outcome.diffs]
    if outcome.changed and not changes:
        changes.append("remove the saved original files")
    return Done([*changes, *_reload(member, check, outcome.reload)], outcome.diffs, {}, outcome.warnings)


def _reload(member: Member, check: bool, changed: bool) -> list[str]:
    """Reload systemd if unit files changed, in this run or in one that was killed before its reload."""
    if not changed and systemd.show(member.service, ["NeedDaemonReload"]).get("NeedDaemonReload") != "yes":
        return []
    if not check:
        systemd.daemon_reload()
    return ["reload systemd"]


def _node_key(member: Member, check: bool) -> tuple[list[str], str | None]:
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
    installed_sha256 = _checksum(node["binary"], service_account(node))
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
    binary = str(member.profile["binary"])
    changes = selinux.label_binary(binary, service_account(member.profile, may_be_missing=check), check=check)
    libraries = bundled_libraries.library_dir(binary)
    return changes + (selinux.label_binaries(libraries, check=check) if exposure(libraries, None) is None else [])


def _checksum(program: str, account: Account) -> str | None:
    """Return the SHA-256 of a program, None if the file is missing."""
    from .._system.as_account import with_rights_for
    from .._system.files import sha256_file

    return with_rights_for(program, account, lambda path: sha256_file(path) if os.path.isfile(path) else None)
