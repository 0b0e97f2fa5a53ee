# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the binary, files, variables and unit for a process, while that process keeps running.

The node, the execution client and its sidecars are all installed in the same way. Anything that would fail after the
stop is refused before it.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import mmap
import os
from collections.abc import Iterator, Mapping, Sequence

from .._facts.origin import Origin
from .._facts.origin import read as read_origin
from .._facts.wrapper import node_variables
from .._proxy.client_peers import FLAGS_VARIABLE, VERSION_VARIABLE
from .._system import bundled_libraries, disk, files, image_root, open_files, systemd, trust
from .._system.accounts import create_account
from .._system.as_account import Account, account
from .._system.as_user import AsUserError, run_as, temporary_home
from .._system.errors import HaError, printable
from .._system.paths import UNITS
from .._system.process import Runner
from .._system.procfs import EXACT, PROC, children_of, read_environment, walk_process_tree
from .._system.trusted_path import TrustedPath, is_within, join, parent, require_trusted
from .._system.unit_file import ARGUMENTS_VARIABLE
from .._system.unit_writer import environment_file
from . import home as adopt_home
from . import old_process, unit_files
from .data_directory import require_own_data
from .read import has_host_root, old_file, rights_of
from .record import AdoptError, Home, OldProcess, ProcessId, load

# Output of ``version`` for a node that was built without a version.
_NO_VERSION = ("git SHA not set", "version not set")
# In a file of root, these would be trusted, and would replace the paths and arguments that the plan has checked.
_RESERVED_VARIABLES = ("DB_PATH", ARGUMENTS_VARIABLE, FLAGS_VARIABLE, VERSION_VARIABLE)


@dataclasses.dataclass(frozen=True)
class ProcessPlan:
    """The controller's plan for one process that moves into a unit. Paths are host paths unless noted otherwise."""

    unit: str
    pid: int
    started: int
    user: str
    program: str
    root: str
    """The unit's root directory, with the files that the binary needs from its image. Empty if it needs none."""
    host_names: Sequence[str]
    """Host names that resolve to this host inside that root directory."""
    home_before: str
    """The node's home, or the data directory of an execution client. Empty for a sidecar."""
    home: str
    files: Mapping[str, str]
    """Files outside the home that the process reads: new paths, by the paths that the old process sees."""
    environment_file: str
    variables: Mapping[str, str]
    """Secrets from the command line, by the names of their variables in the unit."""
    unit_text: str
    old_rpc_address: str
    """In the network of its container."""

    @property
    def account_home(self) -> str:
        """Return the home of the new account."""
        return os.path.dirname(self.home)


def written_paths(plan: ProcessPlan) -> list[str]:
    """Return everything that is written for the unit, except its binary."""
    unit = join(UNITS, f"{plan.unit}.service")
    root = [plan.root, image_root.staging_path(require_trusted(plan.root))] if plan.root else []
    return [*plan.files.values(), *_new_directories(plan), *filter(None, [plan.environment_file]), *root, unit]


def _new_directories(plan: ProcessPlan) -> list[str]:
    return sorted({os.path.dirname(path) for path in plan.files.values()})


def check(plan: ProcessPlan, record_dir: TrustedPath, *, run: Runner) -> tuple[Origin, OldProcess]:
    """Raise AdoptError for anything that would fail after the stop or prevent a rollback. Changes nothing."""
    origin = read_origin(plan.pid, run=run)
    if origin is None or origin.process.started != plan.started:
        raise AdoptError("The process that the plan was made for has exited. Run the playbook again")
    # Its paths would be taken for those of the host, and a rollback would run its command line there.
    if origin.container is None and not has_host_root(plan.pid):
        raise AdoptError(
            f"Process {plan.pid} has its own root directory, but is not in a Docker or Podman container. Write the "
            "unit manually: see docs/reference/checks.md#no-unit"
        )
    for path in filter(None, (plan.home, plan.root or plan.program)):
        exposed = trust.exposure(os.path.dirname(path), None)
        if exposed:
            raise AdoptError(f"An account other than root can change {os.path.dirname(path)}: {exposed.reason}")
    try:
        owner = account(plan.user, plan.user)
    except HaError:
        pass  # it will be created
    else:
        _require_dedicated_account(plan, owner, origin)
    if plan.home:
        require_own_data(origin, plan.home_before)
    problem = adopt_home.rename_problem(plan.home_before, plan.home) if plan.home != plan.home_before else ""
    if problem:
        raise AdoptError(f"Cannot rename {plan.home_before} to {plan.home}: {problem}")
    unit_files.refuse_existing(record_dir, written_paths(plan))
    check_binary(plan, record_dir)
    old = _old_process(origin, plan)
    if plan.home:
        old = old_process.restartable(old, plan.home_before, run=run, owner=rights_of(plan.pid))
    return origin, old


def loses_mount(origin: Origin, plan: ProcessPlan) -> bool:
    """Return whether the move renames the source of a mount, so that the old container can no longer start."""
    mounts = origin.container.mounts if origin.container and plan.home != plan.home_before else ()
    return any(is_within(mount.source, plan.home_before) for mount in mounts)


def verify_exclusive_use(pid: int, directory: str, subject: str) -> None:
    """Verify that a process has files open in a directory, and that only it and its children do."""
    processes = open_files.find_holders([directory]) if os.path.realpath(directory) == directory else []
    if pid not in processes:
        raise AdoptError(
            f"Cannot confirm that {subject} keeps its data in {directory}: it has no database open there. Check the "
            "data directory in its command line, and run the playbook again"
        )
    others = sorted({*processes} - {*walk_process_tree(pid, children_of())})
    if others:
        raise AdoptError(
            f"{directory} is used not only by {subject} but also by process {', '.join(map(str, others))}, possibly in "
            "a container. Stop that process, or wait until it exits"
        )


def install(
    origin: Origin, old: OldProcess, plan: ProcessPlan, secrets: Sequence[str], *, version_argument: str, run: Runner
) -> tuple[OldProcess, Account, tuple[str, ...]]:
    """Install everything except the unit. Return the old process, the new account, and the files with secrets.

    ``secrets`` are files of the old process whose content must not be written to the unit's variables.
    ``version_argument``, if not empty, makes the binary print its version. After an error, the caller removes
    ``written_paths``.
    """
    create_account(plan.user, plan.user, plan.account_home, check=False)
    owner = account(plan.user, plan.user)
    _require_dedicated_account(plan, owner, origin)
    if plan.home:
        files.make_dirs(require_trusted(os.path.dirname(plan.home)), mode=0o755)
    install_binary(plan, version_argument, run=run)
    if plan.home and is_within(old.program, plan.home_before):
        # The unit's account could replace it, and the old account would run the replacement after a rollback.
        old = dataclasses.replace(old, program=plan.program)
    written = [*_copy_files(origin, plan, run), *_write_environment(origin, plan, secrets, run)]
    return old, owner, (*written, *_new_directories(plan))


def write_unit(plan: ProcessPlan, *, run: Runner) -> None:
    files.write_atomic(join(UNITS, f"{plan.unit}.service"), plan.unit_text.encode(), mode=0o644)
    systemd.daemon_reload(run=run)


def home_of(origin: Origin, plan: ProcessPlan) -> Home:
    """Record the identity and owner of the directory, so that it can be found after the move."""
    status = os.lstat(plan.home_before)
    return Home(require_own_data(origin, plan.home_before), plan.home, status.st_ino, status.st_uid, status.st_gid)


def _require_dedicated_account(plan: ProcessPlan, owner: Account, origin: Origin) -> None:
    """Raise AdoptError if the unit's account is root, or runs the old process."""
    if owner.uid in (0, origin.process.uid):
        raise AdoptError(
            f"{plan.unit}.service needs a dedicated account, but {plan.user} is root or already runs the process. "
            "Set user in evnode_overrides to another account name"
        )


def _old_process(origin: Origin, plan: ProcessPlan) -> OldProcess:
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
        environment = [f"{name}={value}" for name, value in read_environment(process.pid, errors=EXACT)]
    return OldProcess(
        node=ProcessId(process.pid, process.started),
        wrappers=tuple(wrappers),
        container=container.id if container else "",
        name=f"container {container.name}" if container else f"process {process.pid}",
        container_name=container.name if container else "",
        rpc_address=plan.old_rpc_address,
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


def check_binary(plan: ProcessPlan, record_dir: TrustedPath) -> None:
    """Raise AdoptError if the binary is too large, or would replace a file that no earlier move installed."""
    if plan.root:
        image_root.require_space(plan.pid, rights_of(plan.pid), _excluded_mounts(plan), plan.root)
        return
    refuse_size(f"/proc/{plan.pid}/exe", plan.program)
    if not os.path.lexists(plan.program) or load(record_dir):
        return
    if os.path.islink(plan.program) or not _is_copy(plan.program, plan.pid):
        raise AdoptError(
            f"A different file already exists at {plan.program}, where the unit's binary is to be installed. Move "
            "it away"
        )


def _is_copy(binary: str, pid: int) -> bool:
    """Return whether a file is the binary of a process, either unchanged or relocated to its own libraries."""
    checksum = files.sha256_file(require_trusted(binary))
    if checksum == files.sha256_file(join(PROC, str(pid), "exe")):
        return True
    with contextlib.suppress(bundled_libraries.LibrariesError), _open_running_binary(pid) as content:
        return checksum == hashlib.sha256(bundled_libraries.relocate(content, binary)).hexdigest()
    return False


@contextlib.contextmanager
def _open_running_binary(pid: int) -> Iterator[mmap.mmap]:
    """Map the binary that a process runs into memory."""
    with files.open_regular(join(PROC, str(pid), "exe")) as binary:
        yield mmap.mmap(binary.fileno(), 0, access=mmap.ACCESS_READ)


def refuse_size(running: str, binary: str) -> None:
    """Raise AdoptError if the binary is too large. Its account could have made it a sparse file of any size."""
    size, free = os.stat(running).st_size, disk.free_bytes(binary) or 0
    if size > min(files.MAX_BINARY_BYTES, free):
        raise AdoptError(
            f"The running binary has {size >> 20} MiB, but at most {min(files.MAX_BINARY_BYTES, free) >> 20} MiB can "
            f"be installed in {os.path.dirname(binary)}"
        )


def _excluded_mounts(plan: ProcessPlan) -> list[str]:
    """Return the mounts to exclude from the copy of the image: data volumes, which a sidecar does not have."""
    return image_root.mount_points(plan.pid) if plan.home else []


def install_binary(plan: ProcessPlan, version_argument: str, *, run: Runner) -> None:
    """Install the running binary, even if its file was replaced, and test it as the new account."""
    refuse_size(f"/proc/{plan.pid}/exe", plan.program)
    if plan.root:
        _copy_image(plan)
    binary = require_trusted(plan.program)
    files.make_dirs(parent(binary), mode=0o755)
    with _open_running_binary(plan.pid) as content:
        files.write_atomic(binary, content, mode=0o755)
        if not plan.root:
            _ensure_binary_runs(plan, content, version_argument)
    if plan.root and version_argument:
        image_root.run_in_root(plan.root, [plan.program[len(plan.root) :], version_argument], plan.user, run=run)


def _copy_image(plan: ProcessPlan) -> None:
    """Copy the files of the image that the binary needs."""
    rights, owner = rights_of(plan.pid), account(plan.user, plan.user)
    root = require_trusted(plan.root)
    image_root.copy(plan.pid, rights, _excluded_mounts(plan), root, owner.gid, host_names=plan.host_names)
    if not plan.home:
        image_root.record_mounts(plan.pid, root)
    # If the binary is in a volume, the image may have a link in its path.
    if os.path.realpath(plan.program) != plan.program:
        raise AdoptError(f"The path {plan.program} contains a symbolic link. Use another image")


def _ensure_binary_runs(plan: ProcessPlan, content: mmap.mmap, version_argument: str) -> None:
    """Verify that the installed binary runs on this host. If it does not, add the libraries from its image."""
    problem = _execution_error(plan, version_argument)
    if problem and bundled_libraries.loader_of(plan.pid):
        with contextlib.suppress(bundled_libraries.LibrariesError):
            bundled_libraries.install(plan.pid, rights_of(plan.pid), content, require_trusted(plan.program))
            problem = _execution_error(plan, version_argument)
    if problem:
        raise AdoptError(
            f"{plan.program} does not run on this host: {problem}. It depends on files in its container. Use a "
            "statically linked binary"
        )


def _execution_error(plan: ProcessPlan, version_argument: str) -> str:
    """Return why the binary does not run on this host, or an empty string if it does."""
    with temporary_home(plan.user) as home:
        try:
            result = run_as([plan.program, version_argument], plan.user, home=home)
        except AsUserError as exc:  # its loader is missing, for example
            return exc.message
    if result.rc == 0 or any(text in result.stderr for text in _NO_VERSION):
        return ""
    return printable(result.stderr) or f"exit code {result.rc}"


def _copy_files(origin: Origin, plan: ProcessPlan, run: Runner) -> Iterator[str]:
    """Copy files into a dedicated directory that only root and the new account can read."""
    owner = account(plan.user, plan.user)
    for source, target in zip(plan.files, map(require_trusted, plan.files.values())):
        files.make_dirs(parent(target), mode=0o750, gid=owner.gid)
        files.write_atomic(target, _read_required_file(origin, source, run), mode=0o640, gid=owner.gid)
        yield target


def _read_required_file(origin: Origin, path: str, run: Runner) -> bytes:
    content = old_file(origin, path, run=run)
    if content is None:
        raise AdoptError(
            f"The command line refers to {path}, but there is no such file. Restore it, and run the playbook again"
        )
    return content


def _write_environment(origin: Origin, plan: ProcessPlan, secrets: Sequence[str], run: Runner) -> Iterator[str]:
    """Write the old process's variables and command-line secrets to a file that only root can read."""
    if plan.environment_file:
        text = environment_file(assignments(origin, plan, secrets, run=run))
        files.write_atomic(require_trusted(plan.environment_file), text.encode(), mode=0o600)
        yield plan.environment_file


def assignments(origin: Origin, plan: ProcessPlan, secrets: Sequence[str], *, run: Runner) -> dict[str, str]:
    """Return the variables for the unit.

    A variable with the content of a secret file is omitted: only the script that wrote the file needed it.
    """
    contents = {old_file(origin, path, run=run) or b"" for path in secrets}
    contents.update(_read_required_file(origin, path, run) for path in plan.files)
    texts = {content.decode("utf-8", "replace").strip() for content in contents}
    old_variables = node_variables(origin.process.pid)
    for name in _RESERVED_VARIABLES:
        old_variables.pop(name, None)
    kept = {name: value for name, value in old_variables.items() if value.strip() not in texts}
    unreadable = [name for name, value in kept.items() if not _is_utf8(value)]
    if unreadable:
        raise AdoptError(
            f"The environment variable {unreadable[0]} of {plan.unit} is not valid UTF-8, which systemd requires. "
            "Start the process without that variable"
        )
    return dict(sorted({**kept, **plan.variables}.items()))


def _is_utf8(text: str) -> bool:
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True
