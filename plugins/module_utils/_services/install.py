# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install, upgrade and remove the services that stay on a member. Each has a unit, and a file that the unit starts."""

from __future__ import annotations

import os
import sys
import typing as t
from collections.abc import Sequence

from .._system import files, systemd, unit_writer
from .._system.daemon import WATCHDOG_S
from .._system.paths import LIBRARY_DIR, MARK
from .._system.process import run as _run
from .._system.service_names import service_name
from .._system.trusted_path import TrustedPath, join, with_suffix
from .._system.unit_properties import show_each

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner

_NEW, _UPGRADE = b"new\n", b"upgrade\n"
"""The contents of ``Service.pending``."""


class Service(t.NamedTuple):
    """The paths of a service. Every account can read these files, and only root can change them."""

    binary: TrustedPath
    """What the unit starts."""
    unit: TrustedPath
    """The unit that is enabled."""

    @property
    def name(self) -> str:
        return os.path.basename(self.unit)

    @property
    def pending(self) -> TrustedPath:
        """Exists from before the first write until the service has restarted, so the next run can finish the job."""
        return with_suffix(self.unit, ".pending")


class ServiceSpec(t.NamedTuple):
    """The desired state of a service."""

    service: Service
    binary: bytes
    unit_text: str
    part_of: str | None = None
    """The unit with which this one starts and stops."""


class InstallResult(t.NamedTuple):
    changes: list[str]
    running: list[str]
    """The units that must be active now, which excludes those that the operator has turned off."""
    restarted: list[str]
    """The units that were active, and are restarted."""


def locate_service(kind: str, member: Member) -> Service:
    name = service_name(kind, member.unit)
    return Service(join(LIBRARY_DIR, f"{name}.pyz"), join(member.unit_dir, f"{name}.service"))


def render_daemon_unit(
    description: str,
    service: Service,
    argument: str,
    settings: Sequence[tuple[str, unit_writer.Value]],
    *,
    before: str | None = None,
) -> str:
    """Return the unit of a zipapp that uses ``_system.daemon``. No other unit depends on it.

    ``before``: a unit that waits at boot until this service is ready or has failed.
    """
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", description),
                ("After", "network-online.target"),
                ("Wants", "network-online.target"),
                *([("Before", unit_writer.Units([before]))] if before else []),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("Type", "notify"),
                ("ExecStart", unit_writer.Command([find_python(), "-I", service.binary, argument])),
                ("SyslogIdentifier", service.name.removesuffix(".service")),
                ("Restart", "always"),
                ("WatchdogSec", str(WATCHDOG_S)),
                ("WatchdogSignal", "SIGKILL"),  # the core dump after a SIGABRT could contain the DA token
                *settings,
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )


def install_services(specs: Sequence[ServiceSpec], *, check: bool, run: Runner = _run) -> InstallResult:
    """Write the files of the services, and restart those that do not run them yet.

    A service keeps running until its files are complete. It is restarted and never stopped, because a stop would delete
    its runtime directory.
    """
    states = show_each([spec.service.name for spec in specs], ["ActiveState", "UnitFileState"], run=run)
    writes: dict[TrustedPath, bytes] = {}
    pending: dict[TrustedPath, bytes] = {}
    changes, running, to_enable, to_restart, active = [], [], [], [], []
    for (service, binary, unit_text, part_of), state in zip(specs, states):
        if state.get("UnitFileState") == "masked":
            continue
        # The binary comes first: it can run under an older unit, but an older binary would never report readiness.
        contents = {service.binary: binary, service.unit: unit_text.encode()}
        changed = {path: data for path, data in contents.items() if files.needs_write(path, data, mode=0o644)}
        interrupted = files.read_bytes(service.pending)
        is_new = interrupted == _NEW or not all(map(os.path.exists, service))
        is_enabled = is_new or state.get("UnitFileState") != "disabled"
        is_active = state.get("ActiveState") == "active"
        writes.update(changed)
        changes += [f"write {path}" for path in changed]
        if changed or interrupted:
            pending[service.pending] = _NEW if is_new else _UPGRADE
        if not is_enabled and not is_active:
            continue
        if part_of and not is_active and systemd.active_state(part_of, run=run) in systemd.STOPPED_STATES:
            to_enable += [service.name] if service.pending in pending else []
            continue
        running.append(service.name)
        if service.pending in pending or not is_active:
            to_restart.append(service.name)
            active += [service.name] if is_active else []
            to_enable += [service.name] if is_enabled else []
            changes += [] if changed else [f"start {service.name}"]
    if check:
        return InstallResult(changes, running, active)
    for path, data in {**pending, **writes}.items():
        files.write_atomic(path, data, mode=0o644)
    if to_enable:
        systemd.enable(*to_enable, run=run)  # this reloads systemd too
    elif pending:
        systemd.daemon_reload(run=run)
    if to_restart:
        systemd.restart(*to_restart, run=run)
    files.remove_files(pending)
    return InstallResult(changes, running, active)


def remove_services(
    services: Sequence[Service], *, records: Sequence[TrustedPath] = (), check: bool, run: Runner = _run
) -> list[str]:
    """Stop the services, and remove them together with their ``records``."""
    paths = [*(path for service in services for path in (*service, service.pending)), *records]
    existing = [path for path in paths if os.path.exists(path)]
    if existing and not check:
        systemd.disable(*(service.name for service in services if os.path.exists(service.unit)), run=run)
        files.remove_files(existing)
        systemd.daemon_reload(run=run)
    return [f"remove {path}" for path in existing]


def find_python() -> str:
    """Return this interpreter's path, if possible one that survives an upgrade of the operating system."""
    stable = "/usr/bin/python3"
    return stable if os.path.realpath(stable) == os.path.realpath(sys.executable) else sys.executable
