# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""systemd helpers: read properties and logs, start and stop units, and run transient units with a time limit."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import time
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from . import namespaces
from .errors import HaError, printable
from .masking import mask_log_line
from .process import Result, Runner
from .process import run as _run
from .unit_properties import UnitError, show
from .unit_writer import transient_command, transient_properties

# systemctl's exit code for a unit that is not loaded (LSB: "program is not installed").
_NOT_LOADED = 5
_MANAGER = "/org/freedesktop/systemd1"
STOPPED_STATES = ("inactive", "failed")
STARTED = "ExecMainStartTimestampMonotonic"


def all_properties(unit: str, *, run: Runner = _run) -> dict[str, t.Any]:
    """Return all properties of a unit as typed D-Bus values. A command line, for example, is a list."""
    escaped = "".join(char if re.fullmatch(r"[A-Za-z0-9]", char) else f"_{ord(char):02x}" for char in unit)
    return _read_bus_object(f"{_MANAGER}/unit/{escaped}", unit, run)


def _read_bus_object(path: str, name: str, run: Runner) -> dict[str, t.Any]:
    bus_object = ["org.freedesktop.systemd1", path]
    result = run(["busctl", "--json=short", "call", *bus_object, "org.freedesktop.DBus.Properties", "GetAll", "s", ""])
    if result.rc != 0:
        raise UnitError(
            f"Cannot read the properties of {name} from systemd: {result.stderr.strip() or result.stdout.strip()}"
        )
    try:
        return {key: value["data"] for key, value in json.loads(result.stdout)["data"][0].items()}
    except (ValueError, LookupError, TypeError) as exc:
        raise UnitError(f"busctl did not return the properties of {name} as JSON: {result.stdout[:80]!r}") from exc


def has_changed_on_disk(properties: Mapping[str, t.Any], *, run: Runner = _run) -> bool:
    """Return whether the files of a unit have changed since systemd loaded them, given its ``all_properties``.

    Since systemd 255, an enable without a reload, as by snapd, sets NeedDaemonReload on all units. That shows on
    init.scope, which has no files. The unit's files are then compared with the time of the last reload.
    """
    if not properties["NeedDaemonReload"]:
        return False
    if show("init.scope", ["NeedDaemonReload"], run=run).get("NeedDaemonReload") != "yes":
        return True
    manager = _read_bus_object(_MANAGER, "the service manager", run)
    # The first is 0 until a reload, and the second is the time of the load at boot.
    loaded_us = manager.get("UnitsLoadTimestamp") or manager.get("UnitsLoadStartTimestamp") or 0
    paths = [properties["FragmentPath"], properties["SourcePath"], *properties["DropInPaths"]]
    paths += _find_drop_in_directories(properties["Names"], manager["UnitPath"])
    try:
        # ctime, because cp -p and package managers keep an old mtime.
        times_ns = [stat(path).st_ctime_ns for path in paths if path for stat in (os.stat, os.lstat)]
    except OSError:
        return True
    return any(time_ns // 1000 >= loaded_us for time_ns in times_ns)


def reload_if_changed(unit: str, *, run: Runner = _run) -> None:
    """Reload systemd if the files of this unit may have changed."""
    if show(unit, ["NeedDaemonReload"], run=run).get("NeedDaemonReload") == "yes":
        daemon_reload(run=run)


def _find_drop_in_directories(names: Sequence[str], search_path: Sequence[str]) -> Iterator[str]:
    """Yield those of a service, including the ones of its template, of a prefix of its name, and of all services."""
    for directory in search_path:
        for path in glob.glob(f"{glob.escape(directory)}/*service.d"):
            prefix = os.path.basename(path).removesuffix("service.d").removesuffix(".")
            if any(name.startswith(prefix) for name in names):
                yield path


def active_state(unit: str, *, run: Runner = _run) -> str:
    """Return ``active``, ``activating``, ``deactivating``, ``inactive`` or ``failed``."""
    return show(unit, ["ActiveState"], run=run).get("ActiveState", "inactive")


def seconds_since_start(properties: Mapping[str, str]) -> float:
    """Return the age of a unit's main process, from its property ``STARTED``."""
    return time.clock_gettime(time.CLOCK_MONOTONIC) - int(properties.get(STARTED) or 0) / 1e6


def read_main_pid(unit: str, *, run: Runner = _run) -> int:
    """Return the ID of a unit's main process, 0 if it has none."""
    return int(show(unit, ["MainPID"], run=run).get("MainPID") or 0)


def find_main_pid(unit: str, *, run: Runner = _run) -> int | None:
    """Return None if a unit has no main process, or if systemd does not respond."""
    with contextlib.suppress(HaError):
        return read_main_pid(unit, run=run) or None
    return None


def start(*units: str, timeout: float = 90, run: Runner = _run) -> None:
    """Start units and wait until systemd reports them started (for Type=simple: executed, not ready)."""
    _run_systemctl(["systemctl", "start", "--", *units], ", ".join(units), timeout, run)


def stop(*units: str, timeout: float = 90, run: Runner = _run) -> None:
    """Stop units and wait until their processes have exited.

    A unit that is not loaded counts as stopped: systemd unloads a transient unit when it exits, which may happen just
    before this call.
    """
    _run_systemctl(["systemctl", "stop", "--", *units], ", ".join(units), timeout, run, accepted=(0, _NOT_LOADED))


def restart(*units: str, timeout: float = 90, run: Runner = _run) -> None:
    _run_systemctl(["systemctl", "restart", "--", *units], ", ".join(units), timeout, run)


def enable(*units: str, run: Runner = _run) -> None:
    """Enable units, and reload systemd.

    The reload is required: since systemd 255, enabling any unit sets NeedDaemonReload on all units until the next
    reload, and the handover refuses a node whose unit has that flag.
    """
    _run_systemctl(["systemctl", "enable", "--quiet", "--", *units], ", ".join(units), 90, run)


def disable(*units: str, run: Runner = _run) -> None:
    """Stop and disable units. Call ``daemon_reload`` after removing their files."""
    if units:
        _run_systemctl(
            ["systemctl", "disable", "--quiet", "--now", "--no-reload", "--", *units], ", ".join(units), 90, run
        )


def reset_failed(unit: str, *, run: Runner = _run) -> None:
    """Reset the failed state and the start counter, so that an earlier start limit does not prevent a start."""
    run(["systemctl", "reset-failed", "--", unit])


def daemon_reload(*, run: Runner = _run) -> None:
    _run_systemctl(["systemctl", "daemon-reload"], "the unit files", 90, run)


def unit_log(unit: str, *, lines: int = 50, run: Runner = _run) -> list[str]:
    """Return the last lines a unit wrote, oldest first, without secrets."""
    return _mask_lines(unit, _read_log(unit, lines, run), run)


def _mask_lines(unit: str, lines: Sequence[str], run: Runner) -> list[str]:
    from .unit_secrets import read_unit_secrets  # rarely needed, and a host compiles each import at every call

    secrets = read_unit_secrets(unit, run) if lines else []
    return [mask_log_line(line, secrets) for line in lines]


def query_journal(*query: str, output: str = "cat", run: Runner) -> Result:
    """Run journalctl with these options and matches. Its output is not masked."""
    return run(["journalctl", "--no-pager", "--quiet", "--all", f"--output={output}", *query])


def _read_log(unit: str, lines: int, run: Runner) -> list[str]:
    result = query_journal(f"--lines={lines}", "--unit", unit, run=run)
    return result.stdout.splitlines() if result.rc == 0 else []


def read_process_output(identifier: str, *, run: Runner = _run) -> list[str]:
    """Return the last lines logged under a ``SyslogIdentifier=``, which leaves out systemd's own messages."""
    run(["journalctl", "--sync"])  # the process may exit before journald has read its output
    result = query_journal("--lines=100", f"--identifier={identifier}", run=run)
    return result.stdout.splitlines() if result.rc == 0 else []


def _run_systemctl(
    argv: Sequence[str], subject: str, timeout: float, run: Runner, accepted: Sequence[int] = (0,)
) -> None:
    result = run(argv, timeout=timeout)
    if result.rc not in accepted:
        verb = argv[1]
        raise UnitError(f"systemctl {verb} failed for {subject}: {result.stderr.strip() or f'exit code {result.rc}'}")


class TransientUnit(t.NamedTuple):
    """A transient unit; systemd stops it after ``limit`` seconds, even if the process that started it is gone."""

    unit: str
    argv: Sequence[str]
    limit: float
    properties: Mapping[str, str] = {}


def _name_options(unit: str) -> list[str]:
    """Return the options that name a transient unit.

    The default description is the command line. systemd logs it, and systemd 247 writes its line breaks into the unit
    file unescaped.
    """
    return [f"--unit={unit}", f"--description=Temporary unit of evnode.sequencer_ha ({unit})"]


def launch(transient: TransientUnit, *, wait: bool = False, run: Runner = _run) -> None:
    """Start a transient unit and return once its command is executed. A unit of the same name is stopped first.

    With ``wait``, return when the command has exited, and raise UnitError if it failed. It keeps running if this
    process dies. Pass its input and output through files: ``systemd-run --pipe`` sends descriptors to PID 1, and the
    SELinux policy of RHEL does not let PID 1 receive them.
    """
    if active_state(transient.unit, run=run) not in STOPPED_STATES:
        stop(transient.unit, run=run)
    reset_failed(transient.unit, run=run)
    settings = {"Type": "exec", "RuntimeMaxSec": str(transient.limit), **transient.properties}
    result = run(
        [
            "systemd-run",
            "--quiet",
            "--collect",
            *(["--wait"] if wait else []),
            *_name_options(transient.unit),
            *transient_properties(settings),
            "--",
            *transient_command(transient.argv),
        ],
        timeout=transient.limit + 60 if wait else 60,
    )
    if result.rc != 0:
        raise UnitError(f"systemd-run of {transient.unit} failed: {result.stderr.strip() or f'exit code {result.rc}'}")


def run_after(unit: str, seconds: int, argv: Sequence[str], *, run: Runner = _run) -> None:
    """Schedule a command with a systemd timer. It runs even if the caller exits, unless ``unit``.timer is stopped.

    Use it to undo a temporary change. Arm it before making the change, so that the change is always time-limited.
    """
    result = run(
        [
            "systemd-run",
            "--quiet",
            *_name_options(unit),
            f"--on-active={seconds}s",
            "--timer-property=AccuracySec=100ms",
            "--collect",
            *transient_command(argv),
        ]
    )
    if result.rc != 0:
        raise UnitError(
            f"The timer {unit} cannot be started, so the action that depends on it was not run: {result.stderr.strip()}"
        )


def stop_and_reset(unit: str, *, timeout: float = 60, run: Runner = _run) -> None:
    """Stop the unit if it is running, and reset its failed state. The unit need not exist."""
    if active_state(unit, run=run) not in STOPPED_STATES:
        stop(unit, timeout=timeout, run=run)
    reset_failed(unit, run=run)


def log_summary(unit: str, *, run: Runner = _run) -> str:
    """Summarize the end of the unit's log, for an error message."""
    return error_summary(unit_log(unit, lines=100, run=run))


def restart_count(unit: str, *, run: Runner = _run) -> int:
    """Return how often systemd has restarted the unit automatically."""
    return int(show(unit, ["NRestarts"], run=run).get("NRestarts") or 0)


def last_exit_summary(unit: str, *, run: Runner = _run) -> str:
    """Summarize what the unit logged before its last exit, even if systemd has restarted it since."""
    log = _read_log(unit, 200, run)
    exits = [number for number, line in enumerate(log) if line.startswith(f"{unit}: Main process exited")]
    return error_summary(_mask_lines(unit, log[: exits[-1]] if exits else log, run))


def error_summary(log: Sequence[str]) -> str:
    """Return the last error line of a log, without the usage text that follows it, or else the last three lines."""
    lines = [line for line in log if line.strip()]
    errors = [line for line in lines if line.startswith(("Error:", "error:", "Fatal:"))]
    return " | ".join(printable(mask_log_line(line)) for line in errors[-1:] or lines[-3:]) or "no output"


@contextlib.contextmanager
def isolated_network(address: str) -> Iterator[None]:
    """Enter a new network namespace with only a loopback interface, which has ``address``. Children stay in it."""
    with namespaces.unshare("net", "An isolated network namespace"):
        for step in (["link", "set", "lo", "up"], ["address", "add", address, "dev", "lo"]):
            result = _run(["ip", *step])
            if result.rc != 0:
                raise UnitError(f"ip {' '.join(step)} failed in an isolated network namespace: {result.stderr.strip()}")
        yield


@contextlib.contextmanager
def network_of(pid: int) -> Iterator[None]:
    """Enter the network namespace of a process, on the calling thread."""
    with open("/proc/self/ns/net", "rb") as original, open(f"/proc/{pid}/ns/net", "rb") as network:
        namespaces.enter("net", network.fileno(), "The network namespace of a process")
        try:
            yield
        finally:
            namespaces.enter("net", original.fileno(), "The network namespace of the host")


def systemd_version(run: Runner = _run) -> int | None:
    """Return systemd's version number, or None if there is no systemd."""
    try:
        match = re.match(r"systemd (\d+)", run(["systemctl", "--version"]).stdout)
    except HaError:
        return None
    return int(match[1]) if match else None
