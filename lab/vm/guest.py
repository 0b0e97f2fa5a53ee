# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn a host of the lab into a QEMU virtual machine, boot it, and cut its power."""

from __future__ import annotations

import os
import re
import select
import shlex
import shutil
import subprocess
import time
from pathlib import Path

from lab import fleet, image, machine, processes
from lab.errors import LabError
from lab.rpc import Node
from lab.settings import Host, Settings
from lab.shell import run, wait_for

PACKAGES = (
    "auditd",
    "kmod",
    "linux-image-cloud-amd64",
    "policycoreutils",
    "selinux-policy-default",
    "udev",
    "xfsprogs",
)
XFS_MOUNT = "/data"
QEMU = "qemu-system-x86_64"
BOOT_TIMEOUT_S = 900
COMMAND_TIMEOUT_S = 300

_DISK_BYTES = 16 << 30  # sparse
_KERNEL_ARGUMENTS = "root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off quiet security=selinux enforcing=1"
# The image masks all generators, including the one for fstab.
_SETUP_UNIT = """\
[Unit]
Description=Configure the network and mount the XFS disk
Wants=network-online.target
Before=network-online.target ssh.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/ip address add {address}/24 dev eth0
ExecStart=/usr/sbin/ip link set eth0 up
ExecStart=/usr/bin/mount -t xfs /dev/vdb {mount}
ExecStart=/usr/sbin/restorecon {mount}

[Install]
WantedBy=multi-user.target
"""
# Arguments: the overlay's options, its mount point, the target directory.
_FLATTEN = 'mount -t overlay overlay -o "$1" "$2" && cp -a "$2" "$3"'
# Reports that it is ready first, so that the time it then reads is not delayed by the login.
_SET_CLOCK = "import time; print(flush=True); time.clock_settime(time.CLOCK_REALTIME, float(input()))"


class _RemoteHost(Host):
    """A host whose ports are reached from the network namespace of node-1."""

    @property
    def netns(self) -> str:
        return f"evnode-lab-{self.lab}-node-1"


class Guest:
    """The virtual machine that replaces a host. Only SSH and the network reach it; `fleet.down` stops it."""

    def __init__(self, lab: Settings, host: Host) -> None:
        self.lab, self.host = lab, host
        self._image = image.path(lab.cache, lab.image)
        self._record = lab.run_dir / f"vm-{host.name}.pid.json"
        self._root_disk, self._xfs_disk = host.directory / "root.raw", host.directory / "xfs.raw"

    def create(self) -> None:
        """Shut the container down, copy its files to a labelled disk, and replace its link by a tap device."""
        host, files = self.host, self.host.directory / "files"
        machine.shutdown(host)
        flatten = [
            "sh",
            "-c",
            _FLATTEN,
            "flatten",
            f"lowerdir={host.upper}:{self._image}",
            str(host.directory / "root"),
        ]
        run(["unshare", "--mount", *flatten, str(files)], timeout=900)
        unit = _SETUP_UNIT.format(address=host.address, mount=XFS_MOUNT)
        (files / "etc/systemd/system/lab-vm.service").write_text(unit, encoding="ascii")
        (files / "etc/modules-load.d/lab-vm.conf").write_text("virtio_net\nxfs\n", encoding="ascii")
        (files / "etc/systemd/system.conf.d").mkdir(exist_ok=True)
        timeouts = f"[Manager]\nDefaultTimeoutStartSec={BOOT_TIMEOUT_S}\n"
        (files / "etc/systemd/system.conf.d/lab-vm.conf").write_text(timeouts, encoding="ascii")
        (files / XFS_MOUNT.lstrip("/")).mkdir(exist_ok=True)
        (files / ".autorelabel").unlink(missing_ok=True)
        chroot = ["chroot", str(files)]
        run([*chroot, "systemctl", "enable", "lab-vm.service"])
        for disk in (self._root_disk, files / "xfs.raw"):
            with disk.open("wb") as file:
                file.truncate(_DISK_BYTES)
        run([*chroot, "mkfs.xfs", "-q", "/xfs.raw"], timeout=300)
        (files / "xfs.raw").rename(self._xfs_disk)
        # Labelling takes seconds here, and minutes in an emulated machine.
        run([*chroot, "setfiles", "-F", "-m", "/etc/selinux/default/contexts/files/file_contexts", "/"], timeout=900)
        run(["mke2fs", "-q", "-t", "ext4", "-d", str(files), str(self._root_disk)], timeout=900)
        shutil.rmtree(files)
        switch = ["ip", "-n", self.lab.switch_netns]
        run([*switch, "link", "del", host.port])
        run([*switch, "tuntap", "add", host.port, "mode", "tap"])
        run([*switch, "link", "set", host.port, "master", "switch", "up"])

    def has_kvm(self) -> bool:
        """Whether the kernel boots with KVM. Some virtual lab machines have a /dev/kvm that does not work."""
        if not re.search(r"\b(vmx|svm)\b", Path("/proc/cpuinfo").read_text(encoding="utf-8")):
            return False
        try:
            # Without a disk, the kernel panics at the end of its boot, and QEMU exits.
            done = run([*self._qemu(kvm=True), "-no-reboot", "-append", "console=ttyS0 panic=-1"], timeout=30)
        except LabError:
            return False
        return "Unable to mount root fs" in done.stdout

    def _qemu(self, *, kvm: bool) -> list[str]:
        cpu = ["-accel", "kvm", "-cpu", "host"] if kvm else ["-accel", "tcg", "-cpu", "Nehalem"]
        size = ["-smp", str(min(2, os.cpu_count() or 1)), "-m", "2048"]
        kernel = ["-kernel", str(next(self._image.glob("boot/vmlinuz-*")))]
        return [QEMU, *cpu, *size, "-nodefaults", "-display", "none", "-serial", "stdio", *kernel]

    def boot(self, *, kvm: bool) -> None:
        """Start QEMU, wait for SSH, and set the clock."""
        lab, host = self.lab, self.host
        argv = ["ip", "netns", "exec", lab.switch_netns, *self._qemu(kvm=kvm), "-device", "virtio-rng-pci"]
        argv += ["-initrd", str(next(self._image.glob("boot/initrd.img-*"))), "-append", _KERNEL_ARGUMENTS]
        for disk in (self._root_disk, self._xfs_disk):
            # Whatever the guest has written to a disk survives the death of QEMU in the lab machine's page cache.
            argv += ["-drive", f"file={disk},format=raw,if=virtio,cache=unsafe"]
        argv += ["-netdev", f"tap,id=lab,ifname={host.port},script=no,downscript=no"]
        argv += ["-device", f"virtio-net-pci,netdev=lab,romfile=,mac=52:54:00:87:0{lab.index}:0{host.number}"]
        qemu = processes.start(argv, record=self._record, log=host.console)

        def missing() -> str | None:
            if not qemu.alive():
                raise LabError(f"QEMU exited during the boot; its console ends with: {machine.console_tail(host)}")
            done = run(self._ssh("true"), check=False, timeout=COMMAND_TIMEOUT_S)
            return f"{done.stderr.strip()}; console: {machine.console_tail(host)}" if done.returncode else None

        wait_for(f"boot of {host.name}", missing, timeout=BOOT_TIMEOUT_S, interval=3)
        self._set_clock()

    def _set_clock(self) -> None:
        """The emulated hardware clock counts whole seconds, which is too coarse for preflight."""
        argv = self._ssh(shlex.join(["python3", "-c", _SET_CLOCK]))
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as ssh:
            try:
                if ssh.stdout and select.select([ssh.stdout], [], [], COMMAND_TIMEOUT_S)[0]:
                    ssh.communicate(f"{time.time()}\n", timeout=COMMAND_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                pass  # reported below
            finally:
                ssh.kill()
        if ssh.returncode != 0:
            raise LabError(f"could not set the clock of {self.host.name}: ssh exited with {ssh.returncode}")

    def cut_power(self) -> None:
        """Kill QEMU. Whatever the guest's kernel has not yet written to its disks is lost."""
        processes.terminate(self._record, soft=0)

    def execute(self, script: str) -> str:
        """Run a shell script as root and return its output."""
        return run(self._ssh(script), timeout=COMMAND_TIMEOUT_S).stdout.strip()

    def _ssh(self, script: str) -> list[str]:
        ssh, *arguments = fleet.ssh_argv(self.lab, self.host, [shlex.join(["sudo", "sh", "-ec", script])])
        return [ssh, "-o", "ConnectTimeout=60", "-o", "BatchMode=yes", *arguments]

    def node(self) -> Node:
        """The RPC of the guest's node, which has to listen on the guest's address."""
        return Node(_RemoteHost(**vars(self.host)), self.lab.layout.ports["rpc"], address=self.host.address, timeout=30)
