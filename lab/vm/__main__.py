# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cutover, power cut and rollback with one member in a virtual machine: python -m lab.vm [--keep]."""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import os
import re
import shlex
import shutil
import sys
import time
from collections import Counter
from collections.abc import Iterable

from lab import chain, fleet, image, layout, settings
from lab.errors import LabError
from lab.rpc import RpcError
from lab.settings import Settings
from lab.shell import exit_on_sigterm, wait_for
from lab.testkit import history
from lab.testkit.playbook import Controller
from lab.vm.guest import PACKAGES, QEMU, XFS_MOUNT, Guest

PLAYBOOK_TIMEOUT_S = 3600
SYNC_TIMEOUT_S = 900
EMULATED_WATCHDOG_S = 120
ENVIRONMENT_FILE = f"{XFS_MOUNT}/node.env"
_SETTINGS = {"evnode_health_timeout": 600}
_AVC = re.compile(
    r'avc:\s+denied\s+(\{[^}]*\})(?:.*comm="([^"]*)")?.*scontext=\w+:\w+:(\w+).*tcontext=\w+:\w+:(\w+).*tclass=(\w+)'
)


def vm_lab() -> Settings:
    """Three hosts. The binary, the home and an environment file are on XFS, at paths labelled default_t."""
    lab, default = settings.from_environment(), layout.load("default")
    home = f"{XFS_MOUNT}/evnode/.chain"
    on_xfs = dataclasses.replace(
        default,
        user_home=os.path.dirname(home),
        home=home,
        passphrase_file=f"{home}/passphrase",
        binary=f"{XFS_MOUNT}/bin/evnode",
        # An emulated node needs the longer block time to catch up.
        settings={**default.settings, "node.block_time": "3s", "rpc.address": "0.0.0.0:@rpc_port@"},
        files={ENVIRONMENT_FILE: "GOGC=200\n"},
        drop_ins={"10-environment.conf": f"[Service]\nEnvironmentFile={ENVIRONMENT_FILE}\n"},
    )
    return dataclasses.replace(lab, size=3, layout=on_xfs, image=image.Spec("13", PACKAGES))


def summarize_denials(lines: Iterable[str]) -> list[str]:
    """One line for each kind of AVC denial in an audit log, with its count."""
    kinds = Counter(match.groups() for line in lines if (match := _AVC.search(line)))
    return [
        f"{count} x {command or 'a process'} ({source}) was denied {permissions} on {target}:{kind}"
        for (permissions, command, source, target, kind), count in kinds.most_common()
    ]


class VmTest:
    """The steps of `make vm`. Each raises LabError if its result is wrong."""

    def __init__(self, lab: Settings) -> None:
        self.lab, self.guest = lab, Guest(lab, lab.hosts[-1])
        self.sequencer = lab.hosts[0]
        self.directory = lab.checkout / "build" / "vm"
        self._begin, self._kvm = time.monotonic(), False
        self._denials: set[str] = set()

    def log(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self._begin), 60)
        print(f"{minutes:3d}:{seconds:02d}  {text}", flush=True)

    def set_up(self) -> None:
        shutil.rmtree(self.directory, ignore_errors=True)
        self.log("Start the hosts")
        fleet.down(self.lab)
        fleet.up(self.lab)
        self.log(f"Build the disks of {self.guest.host.name}")
        self.guest.create()
        self._kvm = self.guest.has_kvm()
        self.boot()
        if not self._kvm:
            self.extend_watchdog()
        # After the boot, so that the emulated node has few blocks to catch up with.
        self.log("Start the sequencer")
        chain.start(self.lab)

    def boot(self) -> None:
        self.log(f"Boot {self.guest.host.name} with {'KVM' if self._kvm else 'software emulation'}")
        self.guest.boot(kvm=self._kvm)
        self.require("SELinux mode", "getenforce", "Enforcing")
        self.require("file system", f"findmnt --noheadings --output FSTYPE {XFS_MOUNT}", "xfs")

    def extend_watchdog(self) -> None:
        """An emulated CPU takes about as long to import the handover's code as its watchdog allows."""
        directory = f"/etc/systemd/system/evnode-handover-{self.lab.layout.unit}.service.d"
        drop_in = f"[Service]\nWatchdogSec={EMULATED_WATCHDOG_S}\n"
        self.guest.execute(f"mkdir -p {directory}; printf %s {shlex.quote(drop_in)} > {directory}/lab-vm.conf; sync")

    def require(self, subject: str, script: str, expected: str) -> None:
        found = self.guest.execute(script)
        if found != expected:
            raise LabError(f"{subject} on {self.guest.host.name}: expected {expected!r}, found {found!r}")
        self.log(f"  {subject}: {found}")

    def play(self, controller: Controller, name: str, *arguments: str) -> str:
        """Run migrate.yml, print each play as it starts, and return the output."""
        self.log(f"Run the {name}")
        shown = 0
        deadline = time.monotonic() + PLAYBOOK_TIMEOUT_S
        with controller.start(name, arguments, limit=PLAYBOOK_TIMEOUT_S) as running:
            while not running.has_exited(within=2) and time.monotonic() < deadline:
                plays = re.findall(r"^PLAY \[(.+)\] \*", running.log.read_text(errors="replace"), re.MULTILINE)
                for play in plays[shown:]:
                    self.log(f"  {play}")
                shown = len(plays)
            outcome = running.wait()
        if outcome.code != 0:
            raise LabError(f"the {name} failed: {outcome.errors()}")
        return outcome.text

    def migrate(self, controller: Controller) -> None:
        output = self.play(controller, "migration")
        if f"semanage fcontext -a -t bin_t {self.lab.layout.binary}" not in output:
            raise LabError("preflight did not warn that restorecon would reset the label of the binary")
        self.require_member()

    def require_member(self) -> None:
        """Check that the guest runs as a member, and has the same blocks as node-1 up to a new one."""
        unit = self.lab.layout.unit
        tip = self.tip() + history.PROGRESS_BLOCKS
        history.wait_for_height(self.lab, tip, [self.sequencer], timeout=SYNC_TIMEOUT_S)
        with contextlib.closing(self.guest.node()) as node:

            def missing() -> str | None:
                try:
                    height = node.height()
                except RpcError as error:
                    return str(error)
                return f"height {height}" if height < tip else None

            wait_for(f"block {tip} on {self.guest.host.name}", missing, timeout=SYNC_TIMEOUT_S, interval=2)
            for block in history.blocks(self.lab, self.sequencer, 1, tip):
                if node.block(block.height) != block:
                    raise LabError(f"block {block.height} differs on {self.guest.host.name} and {self.sequencer.name}")
        self.log(f"  blocks 1 to {tip}: the same as on {self.sequencer.name}")
        self.require("mode", f"basename $(readlink /etc/evnode-ha/{unit}/current)", "raft")
        for service in (unit, f"evnode-guard-{unit}", f"evnode-watch-{unit}"):
            self.require(service, f"systemctl show --value --property=ActiveState {service}", "active")
        for path, expected in ((self.lab.layout.binary, "bin_t"), (ENVIRONMENT_FILE, "etc_t")):
            self.require(f"type of {path}", f"stat --format=%C {path} | cut -d: -f3", expected)

    def cut_power(self) -> None:
        self.collect_denials()
        self.log("Cut the power")
        synced, unsynced = f"{XFS_MOUNT}/synced", f"{XFS_MOUNT}/unsynced"
        # Turn off the periodic writeback, so that the second file is only in the page cache however slow the guest is.
        self.guest.execute(
            f"echo 0 > /proc/sys/vm/dirty_writeback_centisecs; echo kept > {synced}; sync {synced} {XFS_MOUNT}; "
            f"echo kept > {unsynced}"
        )
        self.guest.cut_power()
        tip = self.tip() + history.PROGRESS_BLOCKS
        history.wait_for_height(self.lab, tip, self.lab.hosts[:-1], timeout=SYNC_TIMEOUT_S)
        self.log(f"  the other members continued to block {tip}")
        self.boot()
        self.require("file written with fsync", f"cat {synced}", "kept")
        self.require("file written without fsync", f"grep -s kept {unsynced} || echo lost", "lost")
        self.require_member()

    def roll_back(self, controller: Controller) -> None:
        before = history.blocks(self.lab, self.sequencer, 1, self.tip())
        self.play(controller, "rollback", "--tags", "rollback")
        history.wait_for_height(
            self.lab, self.tip() + history.PROGRESS_BLOCKS, [self.sequencer], timeout=SYNC_TIMEOUT_S
        )
        if history.blocks(self.lab, self.sequencer, 1, len(before)) != before:
            raise LabError("the rollback changed blocks of the cluster")
        if history.mode(self.lab, self.sequencer) not in (None, "single"):
            raise LabError(f"{self.sequencer.name} is not the single sequencer after the rollback")
        self.log(f"  blocks 1 to {len(before)}: unchanged, and {self.sequencer.name} is producing blocks alone")
        unit = self.lab.layout.unit
        self.require("Raft mode", f"readlink /etc/evnode-ha/{unit}/current | grep raft || echo left", "left")
        self.require("SELinux mode", "getenforce", "Enforcing")

    def tip(self) -> int:
        history.wait_for_height(self.lab, 1, [self.sequencer], timeout=SYNC_TIMEOUT_S)
        return history.height(self.lab, self.sequencer) or 1

    def collect_denials(self) -> None:
        """Read the denials so far: auditd's log, and the kernel's for the time before auditd started."""
        found = self.guest.execute("{ cat /var/log/audit/audit.log; dmesg; } | grep -a 'avc: *denied' || true")
        self._denials.update(found.splitlines())

    def report(self) -> None:
        """Print the AVC denials, and keep them with the guest's logs."""
        self.directory.mkdir(parents=True, exist_ok=True)
        with contextlib.suppress(OSError):
            shutil.copy(self.guest.host.console, self.directory)
        try:
            self.collect_denials()
            (self.directory / "journal.log").write_text(self.guest.execute("journalctl --no-pager"), encoding="utf-8")
        except LabError as error:
            self.log(f"The list of AVC denials is incomplete: {error}")
        (self.directory / "denials.log").write_text("\n".join(sorted(self._denials)), encoding="utf-8")
        self.log(f"AVC denials: {len(self._denials)}. Logs are in {self.directory}")
        for line in summarize_denials(self._denials):
            self.log(f"  {line}")

    def run(self) -> None:
        try:
            self.set_up()
            controller = Controller(self.lab, self.directory, settings=_SETTINGS)
            controller.environment["ANSIBLE_TIMEOUT"] = "120"
            self.migrate(controller)
            self.cut_power()
            self.roll_back(controller)
        finally:
            self.report()
        self.log("Passed: cutover, power cut and rollback with SELinux enforcing and XFS")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m lab.vm", description=__doc__)
    parser.add_argument("--keep", action="store_true", help="leave the lab up; `python -m lab down` removes it")
    options = parser.parse_args()
    exit_on_sigterm()
    os.environ["LAB_VOLATILE"] = "1"
    try:
        if not shutil.which(QEMU):
            raise LabError(f"{QEMU} is not installed; run `.ci/tools vm`")
        lab = vm_lab()
        with fleet.exclusive(lab):
            try:
                VmTest(lab).run()
            finally:
                if not options.keep:
                    fleet.down(lab)
    except (LabError, RpcError) as error:
        print(f"FAILED: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
