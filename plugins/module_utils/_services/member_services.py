# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove all services of a member together."""

from __future__ import annotations

import os
import typing as t
from types import ModuleType

from .._member import disks
from .._member.guard_state import progress_path
from .._member.history import history_path
from .._member.member import Member
from .._member.raft_record import record_path
from .._proxy import client_proxy
from .._records.services import SERVICES, update_services
from .._self_repair.backoff import backoff_path
from .._system import files, systemd
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import join, parent
from .._system.wait import SYSTEM_CLOCK, Clock
from . import (
    da_monitor_service,
    directories,
    drain_service,
    gone_peer_service,
    guard_service,
    mounts,
    needrestart,
    repair_service,
    watch_service,
)
from .install import InstallResult, install_services, remove_services

_FROM_FIRST_BLOCK = (guard_service, drain_service)
_OTHERS = (gone_peer_service, *_FROM_FIRST_BLOCK, repair_service, da_monitor_service)


def install(member: Member, *, check: bool, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> list[str]:
    """Install and start all services, and return the changes."""
    found = directories.find(member)
    recorded = directories.install(member, found, check=check)
    recorded += mounts.install(member.unit, found, check=check, run=run)
    installed = _install_with_watch(member, _OTHERS, check, run, clock)
    changes = [*recorded, *installed.changes, *needrestart.install(member, check=check)]
    return list(dict.fromkeys([*changes, *_record(member, check, has_outdated_services=False)]))


def update(member: Member, *, check: bool, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> list[str]:
    """Update the services that this host has. Every other one is installed together with the watch service."""
    if not os.path.exists(watch_service.locate(member).unit):
        return []
    others = [service for service in _OTHERS if os.path.exists(service.locate(member).unit)]
    recorded = directories.install(member, directories.find(member), check=check)
    return [*recorded, *_install_with_watch(member, others, check, run, clock).changes]


def install_watch(member: Member, *, check: bool) -> list[str]:
    """Install only the watch service, for its ``/leader``."""
    return _install_with_watch(member, (), check, _run, SYSTEM_CLOCK).changes


def install_guard(member: Member, *, check: bool) -> list[str]:
    """Install the services that a cluster needs from its first block on. The Raft firewall needs both accounts."""
    return _install_with_watch(member, _FROM_FIRST_BLOCK, check, _run, SYSTEM_CLOCK).changes


def _install_with_watch(
    member: Member, others: t.Sequence[ModuleType], check: bool, run: Runner, clock: Clock
) -> InstallResult:
    """Install and start the services, and wait until the watch service responds."""
    watch = watch_service.build_spec(member, user=watch_service.ensure_account(member, check=check))
    installed = install_services([watch, *(service.build_spec(member) for service in others)], check=check, run=run)
    is_predicted = check and installed.changes
    settings = da_monitor_service.describe_settings(member) if da_monitor_service in others else {}
    installed.changes.extend(_record(member, check, watch_port=member.watch_port or 0, **settings))
    if member.watch_port and watch_service.locate(member).name in installed.running and not is_predicted:
        watch_service.wait_for_http(member, run, clock)
    return installed


def _record(member: Member, check: bool, **settings: t.Any) -> list[str]:
    return update_services(join(member.config_dir, member.unit), check=check, **settings)


def needs_restart(member: Member, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> bool:
    """Return whether ``install`` would restart a running service."""
    return bool(_install_with_watch(member, _OTHERS, True, run, clock).restarted)


def is_guard_active(member: Member, *, run: Runner = _run) -> bool:
    return systemd.active_state(guard_service.locate(member).name, run=run) == "active"


def remove_guard(member: Member, *, check: bool, run: Runner = _run) -> list[str]:
    """Undo ``install_guard``, except for the watch service."""
    removed = remove_services([service.locate(member) for service in _FROM_FIRST_BLOCK], check=check, run=run)
    return [*removed, *_remove_guard_state(member, check)]


def remove_mounts(member: Member, *, check: bool, run: Runner = _run) -> list[str]:
    """Let the units start as before the migration. A single sequencer must not wait for the Raft directory's volume."""
    client_unit = disks.read_directories(member.unit, member.config_dir).client_unit
    return mounts.remove(member.unit, client_unit, check=check, run=run)


def _remove_guard_state(member: Member, check: bool) -> list[str]:
    directory = parent(progress_path(member.unit))
    if not os.path.isdir(directory):
        return []
    if not check:
        files.remove_tree(directory)
    return [f"remove {directory}"]


def remove(member: Member, *, check: bool, run: Runner = _run) -> list[str]:
    """Remove the services, except a watch service on which the client proxy depends."""
    kept = watch_service if os.path.exists(client_proxy.record_path(member.unit)) else None
    services = [service.locate(member) for service in (watch_service, *_OTHERS) if service is not kept]
    records = (
        record_path(member.unit),
        history_path(member.unit),
        backoff_path(member.unit),
        disks.record_path(member.unit, member.config_dir),
        needrestart.exclusion_path(member.unit),
    )
    changes = remove_mounts(member, check=check, run=run)
    changes += remove_services(services, records=records, check=check, run=run)
    if kept:
        changes += _record(member, check, self_repair=None, repair_intake_ports=[], repair_client_unit="")
    else:
        changes += SERVICES.remove(join(member.config_dir, member.unit), check=check)
    return [*changes, *_remove_guard_state(member, check)]
