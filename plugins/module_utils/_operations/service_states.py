# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_services``."""

from __future__ import annotations

from .._member.member import Member
from .._services import member_services
from .file_states import write_config
from .firewall_states import open_raft_port, read_firewall
from .inspection import find_due_restart, find_leftovers, read_checksums
from .state_module import State, StateResult
from .unit_states import install_unit


def install_services(member: Member, check: bool, *, only_installed: bool, keep_running_guard: bool) -> StateResult:
    """Install the watch service, which listens on ``watch_port`` if that is set, and the guard service."""
    if only_installed:
        return StateResult(member_services.update(member, check=check))
    if keep_running_guard and member_services.is_guard_active(member) and member_services.needs_restart(member):
        return StateResult([], returned={"is_outdated": True})
    return StateResult(member_services.install(member, check=check), returned={"is_outdated": False})


def install_guard(member: Member, check: bool) -> StateResult:
    """Start the guard and the watch service before the node becomes a member."""
    return StateResult(member_services.install_guard(member, check=check))


def remove_protections(member: Member, check: bool) -> StateResult:
    """Remove the guard and the Raft firewall of a cluster that never started."""
    remove = member_services.remove_guard if member.watch_port else member_services.remove
    return StateResult([*open_raft_port(member, check).changes, *remove(member, check=check)])


def inspect_member(member: Member, _check: bool, *, files: str, run_key: str) -> StateResult:
    """Return the work that is ``pending`` for a run without tags, and what has to be compared between members."""
    config, unit = write_config(member, check=True, files=files), install_unit(member, check=True)
    services = [] if member.watch_port is None else member_services.install(member, check=True)
    pending = [*config.changes, *unit.changes, *services, *unit.warnings]
    pending += [*find_due_restart(member), *find_leftovers(member)]
    if "config" in config.returned:
        pending.append("the configuration has changed during this run")
    firewall = {
        **read_firewall(member, check=True).returned,
        "has_firewall": bool(open_raft_port(member, check=True).changes),
    }
    return StateResult([], returned={"pending": pending, **firewall, **read_checksums(member, run_key.encode())})


STATES: dict[str, State] = {
    "services_installed": install_services,
    "guarded": install_guard,
    "unguarded": remove_protections,
    "inspected": inspect_member,
}
