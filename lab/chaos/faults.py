# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults into a lab, and repair them."""

from __future__ import annotations

import contextlib
import os
import signal
import time
from collections.abc import Callable

from lab import fleet, machine, network
from lab.chaos.cases import CONTROLLER, REBOOT
from lab.errors import LabError
from lab.settings import Host, Settings
from lab.testkit import history
from lab.testkit.playbook import PlaybookRun

# The directories in which the collection keeps its state.
STATE_DIRS = ("/etc/evnode-ha", "/var/lib/evnode-ha")
# Enough for everything that a run writes, until the ballast file fills it.
_DISK_SIZE = "16m"
_BALLAST = ".ballast"
STALL_S = 1.0
_LOAD = "lab-load.service"
_LOOPS = 8


def prepare(lab: Settings, fault: str, victims: tuple[str, ...]) -> None:
    """Set up what a fault needs before the run: a small disk that can be filled."""
    if fault != "disk full":
        return
    for host in map(lab.host, victims):
        for path in STATE_DIRS:
            script = 'mkdir -p "$1" "$2" && mount -t tmpfs -o size="$3" tmpfs "$2" && chmod --reference="$1" "$2"'
            script += ' && cp -a "$1/." "$2" && mount --bind "$2" "$1"'
            machine.execute(host, ["sh", "-c", script, "sh", path, f"/run/lab{path.replace('/', '-')}", _DISK_SIZE])


def inject(lab: Settings, fault: str, victims: tuple[str, ...], run: PlaybookRun) -> None:
    """Inject the fault on all victims simultaneously."""
    if fault == CONTROLLER:
        run.kill()
        return
    action: Callable[[Host], None] = {
        "power cut": machine.power_cut,
        REBOOT: lambda host: _try_command(host, "systemctl", "reboot"),
        "cut off": lambda host: network.partition(lab, host, []),
        "node killed": lambda host: _signal(host, f"{lab.layout.unit}.service", signal.SIGKILL),
        "node frozen": lambda host: _signal(host, f"{lab.layout.unit}.service", signal.SIGSTOP),
        "handover killed": lambda host: _signal(host, history.handover_unit(lab), signal.SIGKILL),
        "handover frozen": lambda host: _signal(host, history.handover_unit(lab), signal.SIGSTOP),
        "disk full": _fill_disk,
        "disk read-only": _remount_read_only,
        "stall": lambda host: freeze_node(lab, host, STALL_S),
        "overload": _overload,
    }[fault]

    def apply(host: Host) -> None:
        # The victim may already be dead.
        with contextlib.suppress(LabError):
            action(host)

    hosts = [lab.host(name) for name in victims]
    if fault == "cut off":
        # All partitions of a lab share one file, so they cannot be added in parallel.
        for host in hosts:
            apply(host)
    else:
        fleet.run_on_each(hosts, apply)


def repair(lab: Settings, fault: str, victims: tuple[str, ...]) -> None:
    """Make every host powered on, reachable and writable again, and resume frozen processes."""
    network.set_cuts(lab, set())
    fleet.power_on(lab, lab.hosts)
    for host in map(lab.host, victims):
        for path in STATE_DIRS:
            if fault == "disk read-only":
                # If the host has rebooted since, the mount is already gone.
                _try_command(host, "umount", path)
            elif fault == "disk full":
                machine.execute(host, ["rm", "--force", f"{path}/{_BALLAST}"])
        _try_command(host, "systemctl", "stop", _LOAD)
        unit = f"{lab.layout.unit}.service"
        for name in (unit, history.handover_unit(lab)):
            _signal(host, name, signal.SIGCONT)
        if fault == "node killed" and history.mode(lab, host) in (None, "single"):
            # The operator's own unit has no restart policy, so the operator would start the killed node.
            result = machine.execute(host, ["systemctl", "show", "--property=Result", "--value", unit]).stdout.strip()
            if result == "signal":
                _try_command(host, "systemctl", "start", unit)


def freeze_node(lab: Settings, host: Host, seconds: float) -> None:
    """Freeze the node of a host for some seconds."""
    pids = machine.pids(host, f"{lab.layout.unit}.service")
    for signum in (signal.SIGSTOP, signal.SIGCONT):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signum)
        if signum is signal.SIGSTOP:
            time.sleep(seconds)


def _overload(host: Host) -> None:
    """Overload the host's CPUs until `repair` is called."""
    loops = f"for each in $(seq {_LOOPS}); do while :; do :; done & done; wait"
    _try_command(host, "systemd-run", "--quiet", "--collect", f"--unit={_LOAD}", "sh", "-c", loops)


def _try_command(host: Host, *argv: str) -> None:
    machine.execute(host, list(argv), check=False)


def _signal(host: Host, unit: str, signum: signal.Signals) -> None:
    _try_command(host, "systemctl", "kill", f"--signal={signum.value}", unit)


def _fill_disk(host: Host) -> None:
    for path in STATE_DIRS:
        _try_command(host, "dd", "if=/dev/zero", f"of={path}/{_BALLAST}", "bs=64k")


def _remount_read_only(host: Host) -> None:
    for path in STATE_DIRS:
        machine.execute(host, ["mkdir", "--parents", path])
        machine.execute(host, ["mount", "--bind", path, path])
        machine.execute(host, ["mount", "--options", "remount,bind,ro", path])
