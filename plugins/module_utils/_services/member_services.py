# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove all services of a member together."""

from __future__ import annotations

import os
import typing as t

from .._da_monitor.backoff import backoff_path
from .._member import disks
from .._member.client_proxy import read_proxy
from .._member.history import history_path
from .._member.raft_record import record_path
from .._system import systemd
from .._system.process import run as _run
from .._system.wait import SYSTEM_CLOCK
from . import (
    da_monitor_service,
    directories,
    gone_peer_service,
    guard_service,
    needrestart,
    repair_service,
    watch_service,
)
from .install import InstallResult, install_services, remove_services

if t.TYPE_CHECKING:
    from types import ModuleType

    from .._member.member import Member
    from .._system.process import Runner
    from .._system.wait import Clock

_OTHERS = (gone_peer_service, guard_service, repair_service, da_monitor_service)


def install(member: Member, *, check: bool, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> list[str]:
    """Install and start all services, and return the changes."""
    recorded = directories.install(member, check=check)
    installed = _install_with_watch(member, _OTHERS, check, run, clock)
    return [*recorded, *installed.changes, *needrestart.install(member, check=check)]


def update(member: Member, *, check: bool, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> list[str]:
    """Update the services that this host has. Every other one is installed together with the watch service."""
    if not os.path.exists(watch_service.locate(member).unit):
        return []
    others = [service for service in _OTHERS if os.path.exists(service.locate(member).unit)]
    return [*directories.install(member, check=check), *_install_with_watch(member, others, check, run, clock).changes]


def install_watch(member: Member, *, check: bool) -> list[str]:
    """Install only the watch service, for its ``/leader``."""
    return _install_with_watch(member, (), check, _run, SYSTEM_CLOCK).changes


def install_guard(member: Member, *, check: bool) -> list[str]:
    """Install the services that a cluster needs from its first block on. The Raft firewall needs both accounts."""
    return _install_with_watch(member, (guard_service,), check, _run, SYSTEM_CLOCK).changes


def _install_with_watch(
    member: Member, others: t.Sequence[ModuleType], check: bool, run: Runner, clock: Clock
) -> InstallResult:
    """Install and start the services, and wait until the watch service responds."""
    watch = watch_service.build_spec(member, user=watch_service.ensure_account(member, check=check))
    installed = install_services([watch, *(service.build_spec(member) for service in others)], check=check, run=run)
    is_predicted = check and installed.changes
    if member.watch_port and watch_service.locate(member).name in installed.running and not is_predicted:
        watch_service.wait_for_http(member, run, clock)
    return installed


def needs_restart(member: Member, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> bool:
    """Return whether ``install`` would restart a running service."""
    return bool(_install_with_watch(member, _OTHERS, True, run, clock).restarted)


def is_guard_active(member: Member, *, run: Runner = _run) -> bool:
    return systemd.active_state(guard_service.locate(member).name, run=run) == "active"


def remove_guard(member: Member, *, check: bool, run: Runner = _run) -> list[str]:
    return remove_services([guard_service.locate(member)], check=check, run=run)


def remove(member: Member, *, check: bool, run: Runner = _run) -> list[str]:
    """Remove the services, except a watch service on which the client proxy depends."""
    kept = watch_service if read_proxy(member.unit) else None
    services = [service.locate(member) for service in (watch_service, *_OTHERS) if service is not kept]
    records = (
        record_path(member.unit),
        history_path(member.unit),
        backoff_path(member.unit),
        disks.record_path(member.unit, member.config_dir),
        needrestart.exclusion_path(member.unit),
    )
    return remove_services(services, records=records, check=check, run=run)
