# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Ansible's modules on a lab host in copies of one process, which has imported most of what they need.

A module would spend most of its time on the start of Python and on imports from the zip file in which it comes. This
process imports the zip file of the collection's module ``combined`` once, and only a task that brings the very same
file gets these imports.
"""

from __future__ import annotations

import _imp
import atexit
import base64
import contextlib
import ctypes
import gc
import importlib
import io
import os
import re
import signal
import sys
import threading
import traceback
import types
import zipfile
from collections.abc import Callable

# What the modules of this collection import beside Ansible's own code.
_LIBRARY = """
    asyncio concurrent.futures contextlib ctypes errno fcntl fnmatch glob grp hmac http.client ipaddress itertools math
    mmap queue random resource secrets selectors socket ssl stat tarfile threading urllib.parse zipfile
"""
_PIDFD_GETFD = 438
_COMBINED = b"ansible_collections.evnode.sequencer_ha.plugins.modules.combined'"
_ARCHIVE_BEGINS = re.compile(rb"(?:zip_data=|ZIPDATA = )'")

Modules = dict[str, types.ModuleType]


def import_apart(path: str, names: list[str]) -> Modules:
    """Import from a folder or a zip file, and return the modules of Ansible and of collections without keeping them."""
    sys.path.insert(0, path)
    try:
        for name in names:
            importlib.import_module(name)
    finally:
        sys.path.remove(path)
        theirs = [name for name in sys.modules if name.partition(".")[0] in ("ansible", "ansible_collections")]
        modules = {name: sys.modules.pop(name) for name in theirs}
    # The collector would write to every object in each copy, and have the kernel copy all their pages.
    gc.freeze()
    return modules


class Imports:
    """What this process has imported for the programs that Ansible sends."""

    def __init__(self, folder: str, packages: str) -> None:
        self._folder = folder
        self._ansible = import_apart(packages, ["ansible.release", "ansible.module_utils.basic"])
        self._archives: dict[str, Modules] = {}

    def update(self) -> None:
        """Import the zip files that copies of this process have left."""
        for name in os.listdir(self._folder):
            path = f"{self._folder}/{name}"
            if name.endswith(".zip") and path not in self._archives:
                self._archives[path] = {}
                # A task then imports it by itself, and says what is wrong with it.
                with contextlib.suppress(Exception):
                    self._archives[path] = import_apart(path, _module_utils(path))

    def of(self, program: bytes) -> Modules:
        """Return the modules that a program would import as they are here; leave its zip file for ``update``."""
        begins = _ARCHIVE_BEGINS.search(program)
        if begins and _COMBINED in program:
            archive = program[begins.end() : program.index(b"'", begins.end())]
            path = f"{self._folder}/{_imp.source_hash(0, archive).hex()}.zip"
            if self._archives.get(path):
                return self._archives[path]
            if not os.path.exists(path):
                _write(path, base64.b64decode(archive))
        version = self._ansible["ansible.release"].__version__
        # Another ansible-core sends its own.
        return self._ansible if re.search(rb"_ansible_version\W+" + re.escape(version.encode()), program) else {}


def _module_utils(path: str) -> list[str]:
    with zipfile.ZipFile(path) as archive:
        files = [name for name in archive.namelist() if "/plugins/module_utils/" in name]
    return [name.removesuffix(".py").removesuffix("/__init__").replace("/", ".") for name in files]


def _write(path: str, data: bytes) -> None:
    unfinished = f"{path}.{os.urandom(8).hex()}"
    with open(unfinished, "wb") as file:
        file.write(data)
    os.rename(unfinished, path)


def serve(folder: str, imports: Imports) -> int:
    """Wait for clients. This returns the process id of one in a copy of this process, and sends it the exit code."""
    os.mkfifo(f"{folder}/requests", 0o600)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with open(f"{folder}/requests", "r+b", buffering=0) as requests:
        _write(f"{folder}/pid", f"{os.getpid()}\n".encode())
        for line in io.BufferedReader(requests):
            client = int(line)
            imports.update()
            if os.fork() == 0:
                break
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    os.setsid()
    worker = os.fork()
    if worker == 0:
        return client
    code = os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1])
    with open(f"{folder}/{client}", "w", encoding="ascii") as answer:
        answer.write(f"{code if code >= 0 else 128 - code}\n")
    os._exit(0)


def take_over(client: int) -> None:
    """Take the working directory, the environment and the standard streams of `python`, which has them as 3 to 5."""
    process, libc = os.pidfd_open(client), ctypes.CDLL(None, use_errno=True)
    for number in range(3):
        stream = libc.syscall(_PIDFD_GETFD, process, 3 + number, 0)
        if stream < 0:
            raise OSError(ctypes.get_errno(), "pidfd_getfd")
        os.dup2(stream, number)
        os.close(stream)
    os.close(process)
    os.chdir(f"/proc/{client}/cwd")
    with open(f"/proc/{client}/environ", "rb") as file:
        variables = dict(entry.split(b"=", 1) for entry in file.read().split(b"\0") if b"=" in entry)
    os.environb.clear()
    os.environb.update(variables)


def main(folder: str) -> None:
    """Serve, and become each program that is asked for."""
    for name in _LIBRARY.split():
        importlib.import_module(name)
    imports = Imports(folder, f"{os.path.dirname(__file__)}-packages")
    take_over(serve(folder, imports))
    program = sys.stdin.buffer.read()
    sys.modules.update(imports.of(program))
    sys.argv[:], sys.path[0] = [""], ""
    module = sys.modules["__main__"] = types.ModuleType("__main__")
    os._exit(ended(lambda: exec(compile(program, "<stdin>", "exec"), module.__dict__)))


def ended(run: Callable[[], None]) -> int:
    """Run a program as Python does, and return its exit code.

    Python would also take apart all that was imported, which takes longer than most modules.
    """
    code: object = 0
    try:
        run()
    except SystemExit as end:
        code = end.code or 0
    except BaseException:
        traceback.print_exc()
        code = 1
    threading._shutdown()  # type: ignore[attr-defined]
    atexit._run_exitfuncs()
    if not isinstance(code, int):
        print(code, file=sys.stderr)
        code = 1
    sys.stdout.flush()
    sys.stderr.flush()
    return code & 0xFF


if __name__ == "__main__":
    main(sys.argv[1])
