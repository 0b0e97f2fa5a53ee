# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A private systemd, for what only systemd can tell: how it parses a unit, and with whose rights it runs a command.

It boots in about a second, in a container without a network that uses this machine's /usr.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import subprocess
import time
import typing as t
import uuid
from pathlib import Path

import pytest

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

CHAIN = 23456
"""The user id of the account ``chain``, which exists in the container only."""

_PASSWD = f"root:x:0:0::/root:/bin/sh\nmessagebus:x:81:81::/:/bin/false\nchain:x:{CHAIN}:{CHAIN}::/home/chain:/bin/sh\n"
_TARGET = "[Unit]\nDefaultDependencies=no\nWants=dbus.socket\nAfter=dbus.socket\n"
# Kills its process once, right before the step whose number is in /step. A step is a command, a child process or a
# rename. Queries to systemd or Docker do not count, because they change nothing.
_KILLER = """\
import os, runpy, signal, sys
step, main, count = int(open("/step").read()), os.getpid(), 0
def hook(event, arguments):
    global count
    if event not in ("subprocess.Popen", "os.fork", "os.rename") or os.getpid() != main or os.path.exists("/killed"):
        return
    if event == "subprocess.Popen" and {"show", "inspect"} & set(arguments[1]):
        return
    count += 1
    if count == step:
        open("/killed", "w").close()
        os.kill(main, signal.SIGKILL)
sys.addaudithook(hook)
sys.argv = sys.argv[2:]
runpy.run_path(sys.argv[0], run_name="__main__")
"""
_CGROUPS = Path("/sys/fs/cgroup")
# Far longer than any step takes, even on a busy machine.
_TIMEOUT_S = 180


class PrivateSystemd:
    """A booted container. ``root`` is its file system without /usr, /run and /tmp."""

    def __init__(self, root: Path, name: str) -> None:
        self.root = root
        self._name = name
        self._groups = [
            group / name
            for group in (_CGROUPS / "systemd", _CGROUPS / "unified", _CGROUPS)
            if (group / "cgroup.procs").exists()
        ][:2]
        self._process: subprocess.Popen[bytes] | None = None
        self._init_pid = 0

    def write(self, files: Mapping[str, str]) -> None:
        for path, text in files.items():
            target = self.root / path.lstrip("/")
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_text(text, encoding="utf-8")

    def kill_before(self, step: int) -> None:
        """Kill the next script that the container's /python runs before this step. See ``was_killed``."""
        self.write({"/killer.py": _KILLER, "/python": '#!/bin/sh\nexec /usr/bin/python3 /killer.py "$@"\n'})
        (self.root / "python").chmod(0o755)
        (self.root / "killed").unlink(missing_ok=True)
        (self.root / "step").write_text(str(step))

    @property
    def was_killed(self) -> bool:
        """Whether the script has reached that step."""
        return (self.root / "killed").exists()

    def boot(self) -> None:
        for group in self._groups:
            group.mkdir(exist_ok=True)

        def enter() -> None:
            for group in self._groups:
                (group / "cgroup.procs").write_text(str(os.getpid()), encoding="ascii")

        argv = ["systemd-nspawn", "--boot", f"--directory={self.root}", f"--machine={self._name}", "--keep-unit"]
        argv += ["--register=no", "--private-network", "--resolv-conf=off", "--timezone=off", "--link-journal=no"]
        argv += ["--bind-ro=/usr", "systemd.unit=only.target", "systemd.log_target=console"]
        with (self.root.parent / "console").open("ab") as console:
            self._process = subprocess.Popen(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
                env={"PATH": os.environ["PATH"], "SYSTEMD_NSPAWN_LOCK": "0"},
                preexec_fn=enter,
            )
        self.wait(self._has_booted, "the container has booted")

    def _has_booted(self) -> bool:
        process = t.cast("subprocess.Popen[bytes]", self._process)
        assert process.poll() is None, (self.root.parent / "console").read_text(errors="replace")[-2000:]
        for child in Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split():
            with contextlib.suppress(OSError):  # it may have exited
                status = Path(f"/proc/{child}/status").read_text()
                if any(line.split()[2:] == ["1"] for line in status.splitlines() if line.startswith("NSpid:")):
                    self._init_pid = int(child)
        return bool(self._init_pid) and self.run("systemctl", "is-active", "only.target").strip() == "active"

    def run(self, *argv: str, limit: float = _TIMEOUT_S) -> str:
        """Run a command as root in the container, and return its output."""
        enter = ["nsenter", f"--target={self._init_pid}", "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"]
        done = subprocess.run(
            [*enter, "--root", "--wdns=/", "--", *argv], capture_output=True, text=True, check=False, timeout=limit
        )
        return done.stdout + done.stderr

    def process(self, unit: str) -> tuple[int, str]:
        """Return the UID and command line of a unit's most recently started process. The UID is -1 if there is none."""
        pid = next((pid for pid in (self.show(unit, "ControlPID"), self.show(unit, "MainPID")) if pid != "0"), "")
        fields = self.run("ps", "--no-headers", "-o", "uid=,args=", pid).split(maxsplit=1) if pid else []
        return (int(fields[0]), fields[1].strip()) if len(fields) == 2 else (-1, "")

    def show(self, unit: str, name: str) -> str:
        return self.run("systemctl", "show", f"--property={name}", "--value", unit).strip()

    @staticmethod
    def wait(condition: t.Callable[[], bool], what: str) -> None:
        deadline = time.monotonic() + _TIMEOUT_S
        while not condition():
            assert time.monotonic() < deadline, f"not within {_TIMEOUT_S} s: {what}"
            time.sleep(0.05)

    def _has_ended(self) -> bool:
        for group in self._groups:
            for directory, _folders, _files in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    # Needed if the container is stopped before its PID 1 was seen.
                    for pid in Path(directory, "cgroup.procs").read_text().split():
                        os.kill(int(pid), signal.SIGKILL)
                    os.rmdir(directory)
        return not any(group.exists() for group in self._groups)

    def end(self) -> None:
        if self._process is not None:
            # Otherwise systemd-nspawn would wait for a clean shutdown of the container.
            for pid in (self._process.pid, self._init_pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid or self._process.pid, signal.SIGKILL)
            self._process.wait(_TIMEOUT_S)
            self._init_pid = 0
        self.wait(self._has_ended, "all processes of the container have ended")
        for kind in ("propagate", "unix-export"):
            shutil.rmtree(f"/run/systemd/nspawn/{kind}/{self._name}", ignore_errors=True)


@pytest.fixture
def private_systemd(tmp_path: Path) -> Iterator[PrivateSystemd]:
    """A container that the test populates and boots."""
    if os.geteuid() != 0 or not shutil.which("systemd-nspawn"):
        pytest.skip("needs root and systemd-nspawn")
    name = f"evnode-test-{uuid.uuid4().hex[:12]}"
    root = tmp_path / "host" / "root"
    for directory in ("usr", "var/lib", "var/log", "run", "tmp", "proc", "sys", "dev", "root", "home/chain"):
        (root / directory).mkdir(parents=True)
    for link in ("bin", "sbin", "lib", "lib64"):
        (root / link).symlink_to(f"usr/{link}")
    os.chown(root / "home/chain", CHAIN, CHAIN)
    machine = PrivateSystemd(root, name)
    machine.write(
        {
            "/etc/passwd": _PASSWD,
            "/etc/group": f"root:x:0:\nmessagebus:x:81:\nchain:x:{CHAIN}:\n",
            "/etc/machine-id": f"{uuid.uuid4().hex}\n",
            "/etc/os-release": "ID=test\n",
            "/etc/systemd/system/only.target": _TARGET,
        }
    )
    shutil.copy("/etc/ld.so.cache", root / "etc")
    try:
        yield machine
    finally:
        machine.end()
