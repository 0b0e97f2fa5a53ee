# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install a running program with its files, variables and unit, while the old process goes on.

Node, execution client and what stands between them move in the same way. Whatever would fail after the stop is refused
before it.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import mmap
import os
import typing as t

from .._facts.origin import read as read_origin
from .._facts.wrapper import node_variables
from .._system import disk, files, open_files, own_libraries, program_root, systemd, trust
from .._system.accounts import create_account
from .._system.as_account import Account, account
from .._system.as_user import AsUserError, passing_home, run_as
from .._system.errors import HaError, printable
from .._system.paths import UNITS
from .._system.procfs import PROC, below, children_of
from .._system.trusted_path import TrustedPath, join, parent, require_trusted
from .._system.unit_writer import environment_file
from . import home as adopt_home
from . import old_process, unit_files
from .data_directory import require_own_data
from .read import old_file, rights_of
from .record import AdoptError, Home, OldProcess, ProcessId, load

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from .._facts.origin import Origin
    from .._system.process import Runner

# What ``version`` says of a node that was built without a version.
_NO_VERSION = ("git SHA not set", "version not set")


@dataclasses.dataclass(frozen=True)
class Moving:
    """What the controller has decided for a program that moves into a unit.

    Paths are those of this host if not said otherwise.
    """

    unit: str
    pid: int
    started: int
    user: str
    program: str
    root: str
    """The root directory of the unit, with the files of its image that the program needs; empty if it needs none."""
    host_names: Sequence[str]
    """Names that stand for this host in that directory."""
    home_before: str
    """The node's home, or the data directory of an execution client; empty for a program without data."""
    home: str
    files: Mapping[str, str]
    """Files outside of the home that the program reads, as the old process sees them, and their new paths."""
    environment_file: str
    variables: Mapping[str, str]
    """Secrets of the command line, by the names that the unit uses for them."""
    unit_text: str
    old_rpc_address: str
    """In the network of its container."""

    @property
    def account_home(self) -> str:
        """Return the home of the new account."""
        return os.path.dirname(self.home)


def written_paths(moving: Moving) -> list[str]:
    """Return everything that is written for the unit, except its program."""
    unit = join(UNITS, f"{moving.unit}.service")
    root = [moving.root, program_root.unfinished(require_trusted(moving.root))] if moving.root else []
    return [*moving.files.values(), *_new_folders(moving), *filter(None, [moving.environment_file]), *root, unit]


def _new_folders(moving: Moving) -> list[str]:
    return sorted({os.path.dirname(path) for path in moving.files.values()})


def check(moving: Moving, folder: TrustedPath, *, run: Runner) -> tuple[Origin, OldProcess]:
    """Refuse what would fail after the stop, or would stop the way back, and change nothing.

    ``folder`` is that of the record.
    """
    origin = read_origin(moving.pid, run=run)
    if origin is None or origin.process.started != moving.started:
        raise AdoptError("The process that the plan was made for has exited. Run the playbook again")
    for path in filter(None, (moving.home, moving.root or moving.program)):
        weakness = trust.exposure(os.path.dirname(path), None)
        if weakness:
            raise AdoptError(f"An account other than root can change {os.path.dirname(path)}: {weakness.reason}")
    try:
        owner = account(moving.user, moving.user)
    except HaError:
        pass  # it will be created
    else:
        _refuse_owner(moving, owner, origin)
    if moving.home:
        require_own_data(origin, moving.home_before)
    obstacle = adopt_home.obstacle(moving.home_before, moving.home) if moving.home != moving.home_before else ""
    if obstacle:
        raise AdoptError(f"Cannot rename {moving.home_before} to {moving.home}: {obstacle}")
    unit_files.refuse_existing(folder, written_paths(moving))
    refuse_program(moving, folder)
    old = _old_process(origin, moving)
    if moving.home:
        old = old_process.restartable(old, moving.home_before, run=run, heir=rights_of(moving.pid))
    return origin, old


def loses_mount(origin: Origin, moving: Moving) -> bool:
    """Tell whether the move takes the source of a mount away, so that the old container can no longer start."""
    mounts = origin.container.mounts if origin.container and moving.home != moving.home_before else ()
    return any(f"{mount.source}/".startswith(f"{moving.home_before}/") for mount in mounts)


def prove_user(pid: int, folder: str, subject: str) -> None:
    """Prove that a process has files in a directory open, and no other one but those that it has started."""
    processes = open_files.holders([folder]) if os.path.realpath(folder) == folder else []
    if pid not in processes:
        raise AdoptError(
            f"Cannot confirm that {subject} keeps its data in {folder}: it has no database open there. Check the data "
            "directory in its command line, and run the playbook again"
        )
    others = sorted({*processes} - {*below(pid, children_of())})
    if others:
        raise AdoptError(
            f"{folder} is used not only by {subject} but also by process {', '.join(map(str, others))}, possibly in a "
            "container. Stop that process, or wait until it exits"
        )


def install(
    origin: Origin, old: OldProcess, moving: Moving, secrets: Sequence[str], *, question: str, run: Runner
) -> tuple[OldProcess, Account, tuple[str, ...]]:
    """Install all but the unit; return what the old process needs, the new account, and files that hold secrets.

    ``secrets`` are files of the old process whose content is not written into the unit's variables. ``question`` makes
    the program tell its version, if it is not empty. After an error the caller removes ``written_paths``.
    """
    create_account(moving.user, moving.user, moving.account_home, check=False)
    owner = account(moving.user, moving.user)
    _refuse_owner(moving, owner, origin)
    if moving.home:
        files.make_dirs(require_trusted(os.path.dirname(moving.home)), mode=0o755)
    copy_program(moving, question, run=run)
    if moving.home and f"{old.program}/".startswith(f"{moving.home_before}/"):
        # The unit's account could replace it, and the old account would run that on the way back.
        old = dataclasses.replace(old, program=moving.program)
    written = [*_copy_files(origin, moving, run), *_write_environment(origin, moving, secrets, run)]
    return old, owner, (*written, *_new_folders(moving))


def write_unit(moving: Moving, *, run: Runner) -> None:
    files.write_atomic(join(UNITS, f"{moving.unit}.service"), moving.unit_text.encode(), mode=0o644)
    systemd.daemon_reload(run=run)


def home_of(origin: Origin, moving: Moving) -> Home:
    """Describe the directory that changes hands, so that it is found again after the move."""
    status = os.lstat(moving.home_before)
    return Home(require_own_data(origin, moving.home_before), moving.home, status.st_ino, status.st_uid, status.st_gid)


def _refuse_owner(moving: Moving, owner: Account, origin: Origin) -> None:
    """Raise AdoptError for an account that is not the unit's alone."""
    if owner.uid in (0, origin.process.uid):
        raise AdoptError(
            f"{moving.unit}.service needs a dedicated account, but {moving.user} is root or already runs the process. "
            "Set user in evnode_overrides to another account name"
        )


def _old_process(origin: Origin, moving: Moving) -> OldProcess:
    process, container = origin.process, origin.container
    rights = rights_of(process.pid)
    wrappers = []
    if container and container.main_pid != process.pid:
        for ancestor in origin.ancestors:
            wrappers.append(ProcessId(ancestor.pid, ancestor.started))
            if ancestor.pid == container.main_pid:
                break
    environment: list[str] = []
    if container is None:
        content = files.read_bytes(join(PROC, str(process.pid), "environ")) or b""
        environment = [item for item in content.decode("utf-8", "surrogateescape").split("\0") if item]
    return OldProcess(
        node=ProcessId(process.pid, process.started),
        wrappers=tuple(wrappers),
        container=container.id if container else "",
        name=f"container {container.name}" if container else f"process {process.pid}",
        container_name=container.name if container else "",
        rpc_address=moving.old_rpc_address,
        ports=tuple(port.host_port for port in container.published_ports) if container else (),
        restart_policy=container.restart_policy if container else "",
        program=origin.program,
        arguments=process.arguments,
        environment=tuple(environment),
        directory=origin.working_directory,
        uid=process.uid,
        gid=rights.gid,
        groups=rights.groups,
        engine=container.engine if container else "docker",
        started_by=(container.started_by_unit or "") if container else "",
    )


def refuse_program(moving: Moving, folder: TrustedPath) -> None:
    """Raise AdoptError for a program that does not fit, or would replace another one than that of an earlier move."""
    if moving.root:
        program_root.measure(moving.pid, rights_of(moving.pid), _left_out(moving), moving.root)
        return
    refuse_size(f"/proc/{moving.pid}/exe", moving.program)
    if not os.path.lexists(moving.program) or load(folder):
        return
    if os.path.islink(moving.program) or not _is_copy(moving.program, moving.pid):
        raise AdoptError(
            f"A different file already exists at {moving.program}, where the unit's binary is to be installed. Move "
            "it away"
        )


def _is_copy(program: str, pid: int) -> bool:
    """Tell whether a program is the one that a process runs, as it is or with libraries of its own."""
    checksum = files.sha256_file(require_trusted(program))
    if checksum == files.sha256_file(join(PROC, str(pid), "exe")):
        return True
    with contextlib.suppress(own_libraries.LibrariesError), _running_program(pid) as content:
        return checksum == hashlib.sha256(own_libraries.relocated(content, program)).hexdigest()
    return False


@contextlib.contextmanager
def _running_program(pid: int) -> Iterator[mmap.mmap]:
    """Open the content of the program that a process runs."""
    with files.open_plain(join(PROC, str(pid), "exe")) as program:
        yield mmap.mmap(program.fileno(), 0, access=mmap.ACCESS_READ)


def refuse_size(running: str, program: str) -> None:
    """Raise AdoptError for a program that is too large: its account may have made a hole of any size in it."""
    size, free = os.stat(running).st_size, disk.free_bytes(program) or 0
    if size > min(files.LARGEST_PROGRAM, free):
        raise AdoptError(
            f"The running binary has {size >> 20} MiB, but at most {min(files.LARGEST_PROGRAM, free) >> 20} MiB can "
            f"be installed in {os.path.dirname(program)}"
        )


def _left_out(moving: Moving) -> list[str]:
    """Return what is not copied with the image: volumes with data, which a program without data does not have."""
    return program_root.mount_points(moving.pid) if moving.home else []


def copy_program(moving: Moving, question: str, *, run: Runner) -> None:
    """Install the running program, also one whose file has been replaced, and run it as the new account."""
    refuse_size(f"/proc/{moving.pid}/exe", moving.program)
    if moving.root:
        _copy_image(moving)
    program = require_trusted(moving.program)
    files.make_dirs(parent(program), mode=0o755)
    with _running_program(moving.pid) as content:
        files.write_atomic(program, content, mode=0o755)
        if not moving.root:
            _fit_to_host(moving, content, question)
    if moving.root and question:
        program_root.call(moving.root, [moving.program[len(moving.root) :], question], moving.user, run=run)


def _copy_image(moving: Moving) -> None:
    """Copy the files of the image that the program needs."""
    rights, owner = rights_of(moving.pid), account(moving.user, moving.user)
    root = require_trusted(moving.root)
    program_root.copy(moving.pid, rights, _left_out(moving), root, owner.gid, host_names=moving.host_names)
    # The image may have a link on the way to where its program lies in a volume.
    if os.path.realpath(moving.program) != moving.program:
        raise AdoptError(f"The path {moving.program} contains a symbolic link. Use another image")


def _fit_to_host(moving: Moving, content: mmap.mmap, question: str) -> None:
    """Prove that the installed program runs on this host. One that does not gets the libraries of its image."""
    trouble = _trouble(moving, question)
    if trouble and own_libraries.loader_of(moving.pid):
        with contextlib.suppress(own_libraries.LibrariesError):
            own_libraries.install(moving.pid, rights_of(moving.pid), content, require_trusted(moving.program))
            trouble = _trouble(moving, question)
    if trouble:
        raise AdoptError(
            f"{moving.program} does not run on this host: {trouble}. It depends on files in its container. Use a "
            "statically linked binary"
        )


def _trouble(moving: Moving, question: str) -> str:
    """Return why a program does not run on this host; empty if it does."""
    with passing_home(moving.user) as home:
        try:
            done = run_as([moving.program, question], moving.user, home=home)
        except AsUserError as exc:  # its loader is missing, for example
            return exc.message
    if done.rc == 0 or any(text in done.stderr for text in _NO_VERSION):
        return ""
    return printable(done.stderr) or f"exit code {done.rc}"


def _copy_files(origin: Origin, moving: Moving, run: Runner) -> Iterator[str]:
    """Copy files for root and the new account into a directory that has nothing else."""
    owner = account(moving.user, moving.user)
    for source, target in zip(moving.files, map(require_trusted, moving.files.values())):
        files.make_dirs(parent(target), mode=0o750, gid=owner.gid)
        files.write_atomic(target, _needed_file(origin, source, run), mode=0o640, gid=owner.gid)
        yield target


def _needed_file(origin: Origin, path: str, run: Runner) -> bytes:
    content = old_file(origin, path, run=run)
    if content is None:
        raise AdoptError(
            f"The command line refers to {path}, but there is no such file. Restore it, and run the playbook again"
        )
    return content


def _write_environment(origin: Origin, moving: Moving, secrets: Sequence[str], run: Runner) -> Iterator[str]:
    """Write the variables of the old process, and secrets of its command line, for root only."""
    if moving.environment_file:
        text = environment_file(assignments(origin, moving, secrets, run=run))
        files.write_atomic(require_trusted(moving.environment_file), text.encode(), mode=0o600)
        yield moving.environment_file


def assignments(origin: Origin, moving: Moving, secrets: Sequence[str], *, run: Runner) -> dict[str, str]:
    """Return the variables for the unit.

    A variable with the content of a secret file was for the script that wrote the file, and is left out.
    """
    contents = {old_file(origin, path, run=run) or b"" for path in secrets}
    contents.update(_needed_file(origin, path, run) for path in moving.files)
    texts = {content.decode("utf-8", "replace").strip() for content in contents}
    old_variables = node_variables(origin.process.pid)
    # The store is where the plan has verified it. In a file of root, this variable would count as root's choice.
    old_variables.pop("DB_PATH", None)
    kept = {name: value for name, value in old_variables.items() if value.strip() not in texts}
    unreadable = [name for name, value in kept.items() if not _is_utf8(value)]
    if unreadable:
        raise AdoptError(
            f"The environment variable {unreadable[0]} of {moving.unit} is not valid UTF-8, which systemd requires. "
            "Start the process without that variable"
        )
    return dict(sorted({**kept, **moving.variables}.items()))


def _is_utf8(text: str) -> bool:
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True
