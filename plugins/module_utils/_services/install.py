# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove the services of the collection that stay on a member: each a unit, and what that starts."""

from __future__ import annotations

import os
import sys
import typing as t

from .._system import files as _files
from .._system import systemd
from .._system.paths import LIBRARY_DIR
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._system.process import Runner


class Service(t.NamedTuple):
    """Paths of a service: everybody can read its program, and only root can change it."""

    program: TrustedPath
    """What the unit starts."""
    unit: TrustedPath
    """The unit that is enabled."""

    @property
    def name(self) -> str:
        return os.path.basename(self.unit)


def named(name: str, unit_dir: TrustedPath) -> Service:
    return Service(join(LIBRARY_DIR, f"{name}.pyz"), join(unit_dir, f"{name}.service"))


class Wanted(t.NamedTuple):
    """A service as it is to be."""

    service: Service
    program: bytes
    unit_text: str


class Installed(t.NamedTuple):
    """``changes`` as sentences; ``running`` has no unit in check mode, and none that an operator has disabled."""

    changes: list[str]
    running: list[str]


def install(services: Sequence[Wanted], *, check: bool, run: Runner = _run) -> Installed:
    """Write programs and units, and start each service that does not run them."""
    changed: dict[TrustedPath, bytes] = {}
    for service, program, unit_text in services:
        files = {service.program: program, service.unit: unit_text.encode()}
        changed.update({path: data for path, data in files.items() if _files.needs_write(path, data, mode=0o644)})
    changes = [f"write {path}" for path in changed]
    if check:
        return Installed(changes, [])
    states = systemd.show_each([each.service.name for each in services], ["ActiveState", "UnitFileState"], run=run)
    running, late, active = [], [], []
    for (service, _program, _text), state in zip(services, states):
        is_changed = not changed.keys().isdisjoint(service)
        if is_changed and state.get("ActiveState") not in ("inactive", "failed"):
            active.append(service.name)
        # The program is written last, so where it exists the service was enabled, and an operator has disabled it.
        if state.get("UnitFileState") != "disabled" or not os.path.exists(service.program):
            running.append(service.name)
            late += [service.name] if is_changed or state.get("ActiveState") != "active" else []
    if active:
        # Before anything is written, so that a run which ends on the way leaves the next one a service to start.
        systemd.stop(*active, run=run)
    units = [service.unit for service, _program, _text in services]
    _write({path: data for path, data in changed.items() if path in units})
    if late:
        systemd.enable(*late, run=run)
    _write({path: data for path, data in changed.items() if path not in units})
    if late:
        # What a path unit runs is a unit file too, and was written after the reload in ``enable``.
        systemd.daemon_reload(run=run)
        systemd.restart(*late, run=run)
    return Installed(changes, running)


def _write(files: Mapping[TrustedPath, bytes]) -> None:
    for path, data in files.items():
        _files.write_atomic(path, data, mode=0o644)


def remove(
    services: Sequence[Service], *, records: Sequence[TrustedPath] = (), check: bool, run: Runner = _run
) -> list[str]:
    """Stop the services, and remove them with the files in which they have recorded something."""
    existing = [path for service in services for path in service if os.path.exists(path)]
    existing += [path for path in records if os.path.exists(path)]
    if existing and not check:
        systemd.disable(*(service.name for service in services if os.path.exists(service.unit)), run=run)
        _files.remove_files(existing)
        systemd.daemon_reload(run=run)
    return [f"remove {path}" for path in existing]


def python() -> str:
    """Return this Python by the name that stays the same when the operating system is upgraded, if it has that."""
    stable = "/usr/bin/python3"
    return stable if os.path.realpath(stable) == os.path.realpath(sys.executable) else sys.executable
