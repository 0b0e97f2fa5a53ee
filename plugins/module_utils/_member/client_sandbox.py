# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a command once with the account, the variables and the sandbox of an execution client's unit.

It gets a unit of its own, because a leftover command in the client's unit would run again at the client's next start.
"""

from __future__ import annotations

import re
import typing as t

from .._system import files, systemd, unit_writer
from .._system.errors import HaError
from .._system.paths import MARK
from .._system.process import Runner
from .._system.service_names import service_unit
from .._system.trusted_path import TrustedPath, join
from .._system.unit_file import service_settings
from .member import Client

Settings = t.Sequence[tuple[str, unit_writer.Value]]

_RUNTIME_UNITS = TrustedPath("/run/systemd/system")
_TIMEOUT_S = 150
_LIFECYCLE_SETTINGS = ("ExecCondition", "ExecStart", "ExecStop", "ExecReload", "Restart", "Watchdog", "PIDFile")


class Outcome(t.NamedTuple):
    has_failed: bool
    last_output: str


def name_unit(kind: str, node_unit: str, client: Client) -> str:
    """Return a name with the instance of the client's unit, to which its settings may refer as ``%i``."""
    _prefix, at, instance = client.unit.partition("@")
    return service_unit(kind, f"{node_unit.replace('@', '-')}{at}{instance}")


def read_settings(client: Client, run: Runner) -> Settings:
    """Return the settings of the client's service, without those that start and stop it."""
    source = run(["systemctl", "cat", "--", client.service])
    if source.rc != 0:
        raise HaError(f"the files of {client.service} cannot be read")
    settings: list[tuple[str, unit_writer.Value]] = [
        (name, unit_writer.Verbatim(_expand_unit_name(value, client)))
        for name, value in service_settings(source.stdout)
        if not name.startswith(_LIFECYCLE_SETTINGS)
    ]
    # They may depend on the unit's name.
    return [*settings, *systemd.show(client.service, ["User", "Group"], run=run).items()]


def _expand_unit_name(value: str, client: Client) -> str:
    """Replace the specifiers for the name of the client's unit."""
    prefix = client.unit.partition("@")[0]
    names = {"%n": client.service, "%N": client.unit, "%p": prefix, "%j": prefix.rpartition("-")[2]}
    return re.sub("%.", lambda specifier: names.get(specifier[0], specifier[0]), value)


def render_unit(unit_section: Settings, settings: Settings, command: t.Sequence[str]) -> str:
    service: Settings = [
        *settings,
        ("Type", "oneshot"),
        ("RemainAfterExit", "no"),
        ("TimeoutStartSec", str(_TIMEOUT_S)),
        ("ExecStart", unit_writer.Command(command)),
    ]
    return unit_writer.unit({"Unit": unit_section, "Service": service}, comments=[MARK])


def run_once(service: str, text: str, run: Runner) -> Outcome:
    path = join(_RUNTIME_UNITS, service)
    files.write_atomic(path, text.encode(), mode=0o600)  # the client's variables may be secret
    try:
        systemd.daemon_reload(run=run)
        systemd.start(service, timeout=_TIMEOUT_S + 10, run=run)
    except systemd.UnitError:
        # Read before the unit is removed, because its variables are masked in the output.
        return Outcome(has_failed=True, last_output=systemd.last_exit_summary(service, run=run))
    else:
        return Outcome(has_failed=False, last_output=systemd.last_exit_summary(service, run=run))
    finally:
        files.remove_files([path])
        systemd.reset_failed(service, run=run)
        systemd.daemon_reload(run=run)
