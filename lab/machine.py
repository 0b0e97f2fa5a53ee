# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One host: an overlay on the image, booted by systemd-nspawn.

The overlay is mounted in the machine's private mount namespace, so a machine that dies leaves no mount behind. The
machine has its own cgroups, which identify its processes even if its PID record is lost.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import subprocess
import uuid
from collections.abc import Sequence
from pathlib import Path

from lab import bytecode_cache, loop_disk, processes
from lab.errors import LabError
from lab.settings import LOGIN_USER, Host
from lab.shell import run, wait_for

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

# Must match lab/image/setup.sh.
_OPERATOR_UID, _USERS_GID = 1000, 100

# Arguments: the overlay's options, its mount point, then the command that boots the machine.
_MOUNT_AND_BOOT = 'mount -t overlay overlay -o "$1" "$2" || exit 1; shift 2; exec "$@"'
# The same for a disk image and its mount point.
_MOUNT_DISK = 'mount -t ext4 -o loop "$1" "$2" || exit 1; shift 2; exec "$@"'


def cgroups(host: Host, create: bool = False) -> list[Path]:
    """Return the machine's cgroups, one in each hierarchy that systemd uses for processes."""
    base = Path("/sys/fs/cgroup")
    roots = [root for root in (base / "systemd", base / "unified") if (root / "cgroup.procs").exists()]
    if not roots and (base / "cgroup.controllers").exists():
        roots = [base]
    if not roots:
        raise LabError(f"no cgroup hierarchy below {base} on the lab machine; systemd hosts cannot boot without one")
    found = [root / f"evnode-lab-{host.lab}" / host.name for root in roots]
    if create:
        for group in found:
            try:
                group.mkdir(parents=True, exist_ok=True)
            except OSError as error:
                raise LabError(
                    f"cannot make the cgroup {group}: {error.strerror}; the lab needs it writable"
                ) from error
    return found


def _cgroup_tree(group: Path) -> list[Path]:
    """Return a cgroup and its descendants, skipping those that vanish during the walk."""
    return [Path(directory) for directory, _subdirectories, _files in os.walk(group)]


def pids(host: Host, unit: str = "") -> set[int]:
    """Return the processes of a host, or of one of its units, as PIDs of the lab machine."""
    found: set[int] = set()
    for group in cgroups(host):
        for path in _cgroup_tree(group):
            if unit and path.name != unit:
                continue
            with contextlib.suppress(OSError):
                found |= {int(pid) for pid in (path / "cgroup.procs").read_text(encoding="ascii").split()}
    return {pid for pid in found if processes.start_time(pid) is not None}


def write_identity(host: Host, *, public_key: str, host_key: Path) -> None:
    """Write the host's identity before its first boot: name, machine ID and SSH keys."""
    shutil.rmtree(host.directory, ignore_errors=True)
    for directory in (host.upper, host.directory / "work", host.directory / "root"):
        directory.mkdir(parents=True)
    # The host's root directory gets the mode and owner of the upper directory.
    host.upper.chmod(0o755)
    etc = host.upper / "etc"
    (etc / "ssh").mkdir(parents=True)
    (etc / "hostname").write_text(f"{host.name}\n", encoding="ascii")
    # As on Debian, the host name resolves to loopback, not to the host's network address.
    (etc / "hosts").write_text(f"127.0.0.1\tlocalhost\n127.0.1.1\t{host.name}\n", encoding="ascii")
    (etc / "machine-id").write_text(f"{uuid.uuid4().hex}\n", encoding="ascii")
    shutil.copy(host_key, etc / "ssh" / "ssh_host_ed25519_key")
    (etc / "ssh" / "ssh_host_ed25519_key").chmod(0o600)
    shutil.copy(host_key.with_suffix(".pub"), etc / "ssh" / "ssh_host_ed25519_key.pub")
    ssh = host.upper / "home" / LOGIN_USER / ".ssh"
    ssh.mkdir(parents=True)
    keys = ssh / "authorized_keys"
    keys.write_text(public_key, encoding="ascii")
    keys.chmod(0o600)
    ssh.chmod(0o700)
    for path in (ssh.parent, ssh, keys):
        os.chown(path, _OPERATOR_UID, _USERS_GID)
    if os.environ.get("LAB_BYTECODE"):
        bytecode_cache.install(host.upper)
    if loop_disk.is_requested():
        loop_disk.create(host)


def install_binary(host: Host, source: Path, path: str) -> None:
    """Copy a binary from the lab machine to a host.

    The copy runs in a separate process. Otherwise a command that another thread forks during the copy would inherit the
    open file, and until that command calls exec, Linux refuses to execute the copy ("Text file busy").
    """
    run(["install", "-m", "0755", str(source), str(root(host) / path.lstrip("/"))])


def is_on(host: Host) -> bool:
    """Return whether the machine is running."""
    return processes.find_running(host.record) is not None


def power_on(host: Host, image: Path) -> None:
    """Start the machine without waiting for its boot. Do nothing if it is already running."""
    if is_on(host):
        return
    clear(host)
    has_image = loop_disk.image(host).exists()
    if not has_image and not host.upper.is_dir():
        raise LabError(f"{host.name} does not exist: {host.upper} is missing; run `python3 -m lab up`")
    shutil.rmtree(host.directory / "work", ignore_errors=True)
    (host.directory / "work").mkdir()
    argv = ["unshare", "--mount", "--propagation", "private"]
    disk = loop_disk.mount_point(host) if has_image else host.directory
    if has_image:
        loop_disk.wait_until_released(host)
        argv += ["sh", "-c", _MOUNT_DISK, "disk", str(loop_disk.image(host)), str(disk)]
    argv += ["sh", "-c", _MOUNT_AND_BOOT, "machine"]
    options = f"lowerdir={image},upperdir={disk / 'upper'},workdir={disk / 'work'}"
    if os.environ.get("LAB_VOLATILE") and not has_image:
        # fsync returns immediately. All labs share one disk, which preflight rejects while another lab writes heavily.
        options += ",volatile"
    argv += [options, str(host.directory / "root")]
    argv += ["systemd-nspawn", "--boot", f"--directory={host.directory / 'root'}", f"--machine={host.machine}"]
    argv += [f"--hostname={host.name}", "--keep-unit", "--register=no", f"--network-namespace-path={host.netns_path}"]
    # Hosts run their own firewall. This is safe, because each has its own network namespace.
    argv += ["--capability=CAP_NET_ADMIN"]
    # A container engine on the host needs these system calls.
    argv += ["--system-call-filter=@keyring bpf"]
    argv += ["--resolv-conf=off", "--timezone=off", "--link-journal=no"]
    env = {"PATH": PATH, "LC_ALL": "C", "SYSTEMD_NSPAWN_LOCK": "0"}
    processes.start(argv, record=host.record, log=host.console, env=env, cgroups=cgroups(host, create=True))


def console_tail(host: Host, lines: int = 3) -> str:
    """The last lines of the machine's console, joined."""
    try:
        text = host.console.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return "no console output"
    return " / ".join(line.strip() for line in text.splitlines()[-lines:] if line.strip())


def init_pid(host: Host) -> int | None:
    """Return the lab machine's PID of the host's PID 1, or None if it has none."""
    supervisor = processes.find_running(host.record)
    if supervisor is None:
        return None
    for pid in processes.children(supervisor.pid):
        with contextlib.suppress(OSError):
            status = Path(f"/proc/{pid}/status").read_text(encoding="ascii", errors="replace")
            for line in status.splitlines():
                if line.startswith("NSpid:") and line.split()[2:] == ["1"]:
                    return pid
    return None


def root(host: Host) -> Path:
    """Return the root directory of a running host, as seen from the lab machine. Raise LabError if the host is off."""
    return Path(f"/proc/{_require_init_pid(host)}/root")


def _require_init_pid(host: Host) -> int:
    pid = init_pid(host)
    if pid is None:
        raise LabError(f"{host.name} is off; turn it on with `python3 -m lab power-on {host.name}`")
    return pid


def enter_argv(host: Host, command: Sequence[str]) -> list[str]:
    """Return the command line that runs `command` as root inside the machine. Raise LabError if the machine is off."""
    namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--root", "--wdns=/"]
    env = ["env", "-i", f"PATH={PATH}", "HOME=/root", "LANG=C.UTF-8", f"TERM={os.environ.get('TERM', 'dumb')}"]
    return ["nsenter", f"--target={_require_init_pid(host)}", *namespaces, "--", *env, *command]


def execute(
    host: Host, command: Sequence[str], *, check: bool = True, stdin: str | None = None, timeout: float = 60.0
) -> subprocess.CompletedProcess[str]:
    """Run a command as root inside the machine."""
    return run(enter_argv(host, command), check=check, stdin=stdin, timeout=timeout)


def boot_problem(host: Host) -> str | None:
    """Return why the machine has not finished booting, or None if it has. Raise LabError if it died."""
    if not is_on(host):
        raise LabError(f"{host.name} exited while booting; {host.console} ends with: {console_tail(host)}")
    if init_pid(host) is None:
        return f"{host.name} has no process 1"
    state = execute(host, ["systemctl", "is-system-running"], check=False).stdout.strip()
    if state == "degraded":
        failed = execute(host, ["systemctl", "list-units", "--failed", "--plain", "--no-legend"], check=False).stdout
        failed_units = [line.split()[0] for line in failed.splitlines() if line.strip()]
        # Failed units, such as the node's, are for the scenario to check. They do not fail the boot.
        return None if failed_units else f"{host.name} is degraded"
    return None if state == "running" else f"{host.name} is {state or 'not answering'}"


def shutdown(host: Host, timeout: float = 90.0) -> None:
    """Shut the machine down cleanly. Raise LabError on timeout."""
    machine = processes.find_running(host.record)
    if machine is not None:
        processes.signal_process(machine, signal.SIGTERM)
        wait_for(f"power-off of {host.name}", lambda: _shutdown_problem(host, machine), timeout=timeout)
    clear(host)


def _shutdown_problem(host: Host, machine: processes.ProcessRecord) -> str | None:
    processes.reap()
    return f"still on; console: {console_tail(host)}" if machine.alive() else None


def lose_unflushed_data(host: Host) -> None:
    """Shut down the file system of a running host that has a loop disk. Any other host keeps its page cache."""
    supervisor = processes.find_running(host.record)
    if supervisor is not None and loop_disk.image(host).exists():
        loop_disk.shut_down(host, supervisor.pid)


def power_cut(host: Host) -> None:
    """Send SIGKILL to the machine's PID 1, which kills all its processes immediately."""
    pid = init_pid(host)
    if pid is not None:
        # First, because the unmount after the last process would flush everything.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            lose_unflushed_data(host)
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    clear(host)


def clear(host: Host) -> None:
    """Kill the machine's remaining processes, and remove everything it left outside its directory."""

    def survivors() -> str | None:
        processes.reap()
        running = pids(host)
        machine = processes.find_running(host.record)
        if machine is not None:
            running.add(machine.pid)
        for pid in running:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        return f"processes {sorted(running)}" if running else None

    wait_for(f"end of all processes of {host.name}", survivors, timeout=15, interval=0.02)
    host.record.unlink(missing_ok=True)
    for group in cgroups(host):
        # Remove children first. The lab's parent cgroup is removed with its last host.
        for path in [*sorted(_cgroup_tree(group), reverse=True), group.parent]:
            with contextlib.suppress(OSError):
                path.rmdir()
    for kind in ("propagate", "unix-export"):
        with contextlib.suppress(OSError):
            (Path("/run/systemd/nspawn") / kind / host.machine).rmdir()


def describe(host: Host) -> dict[str, object]:
    """Return the machine's state for `status`."""
    pid = init_pid(host)
    data: dict[str, object] = {"host": host.name, "address": host.address, "on": pid is not None, "pid": pid}
    if pid is not None:
        data["system"] = execute(host, ["systemctl", "is-system-running"], check=False).stdout.strip()
    return data
