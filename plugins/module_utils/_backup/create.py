# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write a consistent copy of a follower's data into a directory on the same host.

As for a new member, everything is copied while the node runs, and then a checkpoint of what has changed since. The
backup gets its final name last, so a directory with that name is always complete.
"""

from __future__ import annotations

import contextlib
import fcntl
import functools
import json
import os
import shutil
import stat
import subprocess
import time
import typing as t
from collections.abc import Iterator, Mapping

from .._facts import client_unit
from .._facts.status import StatusQuery, collect
from .._member import disks, incomplete_copy, pause
from .._member.isolated_node import recorded_data_in_home
from .._member.store import locate
from .._node import version
from .._records import lock
from .._store_copy import archive, checkpoint, estimate, transfer
from .._system import disk, systemd
from .._system.as_account import as_account
from .._system.files import FileError, closing_fd, fsync_dir, make_dirs, read_bytes, write_atomic
from .._system.paths import RUNTIME_DIR, STATE_DIR, lock_path
from .._system.process import capped_output_file, read_capped_output
from .._system.process import run as _run
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath, is_within, join, parent, require_trusted
from .._upgrade.backups import abandoned_name
from . import manifest as backup_files
from . import software
from .manifest import DATA, SOFTWARE, BackupError

if t.TYPE_CHECKING:
    from .._member.member import Client
    from .._store_copy.archive import Directory
    from .._types.backup import HaltedBlock
    from .._types.copy_stop import StopPolicy

# The exit code of tar if files changed or vanished while it read them.
_FILES_CHANGED = 1
_MAX_MESSAGE = 4096
_PEER_ID_DIGITS = 8


class Backup(t.NamedTuple):
    """A backup in progress. ``directory`` contains all backups, and ``run`` identifies the run that writes this one.

    ``address`` is the member's.
    """

    profile: Mapping[str, t.Any]
    client: Client | None
    directory: str
    run: str
    timeout: float
    address: str = ""

    @property
    def unit(self) -> str:
        return str(self.profile["unit"])

    @property
    def partial(self) -> TrustedPath:
        """Hidden, so that a shell pattern in the operator's upload job does not match it.

        The peer ID keeps members apart on a network share, where the lock of a directory holds only on one host.
        """
        member = str(self.profile.get("peer_id"))[-_PEER_ID_DIGITS:]
        return join(require_trusted(self.directory), f".{self.unit}.{member}.partial")

    @property
    def work_dir(self) -> TrustedPath:
        return join(RUNTIME_DIR, self.unit, "backup")

    def stores(self) -> list[Directory]:
        return transfer.directories(self.profile, self.client.unit if self.client else "")

    def estimate_software(self) -> int:
        return software.estimate_size(self.profile, self.client, self.address)


def _refuse_to_fill_disk(backup: Backup, size: int) -> None:
    """Nothing deletes a backup, so it must not bring a disk of the member to the limit of the finding disk-full."""
    paths = [*(store.path for store in backup.stores()), *disks.read_directories(backup.unit).paths]
    device = disk.device_of(backup.directory)
    shared = disks.find_fullest(path for path in paths if disk.device_of(path) == device)
    if shared and shared["free"] - size < (limit := disks.low_limit(shared)):
        raise BackupError(
            f"The backup needs {size >> 20} MiB on the disk with {shared['path']}, which has {shared['free'] >> 20} "
            f"MiB free, and has to keep {int(limit) >> 20} MiB for the node. Move or delete old backups, or set "
            "evnode_backup_dir to a directory on another disk"
        )


def check_feasible(backup: Backup, stop: StopPolicy) -> str:
    """Return the expected size and stop as text. Raises HaError if the backup would fail for time or space."""
    stores = backup.stores()
    _refuse_data_outside_the_store(backup)
    estimates = estimate.check_source(stores, stop)
    size = sum(part.total_bytes for part in estimates) + backup.estimate_software()
    size -= disk.allocated_bytes(backup.partial) or 0
    checkpoints = {store.path: part.checkpoint_bytes for store, part in zip(stores, estimates) if part.checkpoint_bytes}
    backup_files.require_space({backup.directory: size, **checkpoints})
    _refuse_to_fill_disk(backup, size)
    return estimate.describe(estimates, stop)


def copy_live(backup: Backup) -> None:
    """Copy the data while the node runs. What an interrupted backup has left is removed first."""
    stores = backup.stores()
    directory = require_trusted(backup.directory)
    make_dirs(directory, mode=0o700)
    with _exclusive(backup):
        _remove_tree(join(directory, abandoned_name(backup.unit)))
        _remove_tree(backup.partial)
        _make_private_directory(backup.partial, 0, 0)
        # The checkpoint takes every file that is newer than this one.
        _remove_tree(backup.work_dir)
        make_dirs(backup.work_dir, mode=0o700)
        write_atomic(join(backup.work_dir, "send"), backup.run.encode(), mode=0o600)
        for store, name in zip(stores, DATA):
            copy_store(store, join(backup.partial, name), backup.timeout, changed=False)


def add_checkpoint(backup: Backup, stop: StopPolicy) -> float:
    """Stop the node, copy what has changed, and start it again. Return the seconds for which it was stopped."""
    stores, state_dir = backup.stores(), join(STATE_DIR, backup.unit)
    if stop.run and stop.causes_downtime:
        stop = stop._replace(begin_by=time.monotonic() + stop.limit)
    with _exclusive(backup):
        _require_own(backup)
        incomplete_copy.clean_up(state_dir, backup.unit)
        if pause.is_paused(backup.unit):
            pause.resume(backup.unit, client=backup.client)
        block = _newest_block(backup)
        try:
            for store in stores:
                transfer.write_cleanup(store, state_dir)
            seconds = checkpoint.take(stores, stop, client=backup.client, directory=backup.work_dir)
            for store, name in zip(stores, DATA):
                copy_store(store, join(backup.partial, name), backup.timeout, changed=True)
        finally:
            incomplete_copy.clean_up(state_dir, backup.unit)
        write_atomic(join(backup.work_dir, "block.json"), json.dumps(block).encode(), mode=0o600)
    return seconds


def copy_halted(backup: Backup, block: HaltedBlock, *, check: bool) -> None:
    """Copy the data of a stopped node in one pass. The node is never started, but a resume aborts the copy."""
    _refuse_data_outside_the_store(backup)
    size = sum(map(estimate.measure_size, backup.stores())) + backup.estimate_software()
    size -= disk.allocated_bytes(backup.partial) or 0
    backup_files.require_space({backup.directory: size})
    _refuse_to_fill_disk(backup, size)
    if check:
        return
    with contextlib.ExitStack() as stack:
        stack.enter_context(lock.register_step(lock_path(backup.unit, RUNTIME_DIR), backup.run))
        stack.enter_context(_staying_stopped(f"{backup.unit}.service"))
        if backup.client:
            stack.enter_context(_client_paused(backup.client, int(2 * backup.timeout)))
            stack.enter_context(_staying_stopped(backup.client.service))
        with lock.abortable():
            copy_live(backup)
    facts = {key: value for key, value in block.items() if key != "binary_sha256"}
    facts["chain_id"] = backup.profile["chain_id"]
    write_atomic(join(backup.work_dir, "block.json"), json.dumps(facts).encode(), mode=0o600)


@contextlib.contextmanager
def _staying_stopped(service: str) -> Iterator[None]:
    properties = ["ActiveState", systemd.STARTED]
    before = systemd.show(service, properties)
    if before["ActiveState"] not in systemd.STOPPED_STATES:
        raise BackupError(f"{service} has been started since this run began. Run again")
    yield
    if systemd.show(service, properties) != before:
        raise BackupError(f"{service} was started during the copy, which may therefore be inconsistent. Run again")


@contextlib.contextmanager
def _client_paused(client: Client, limit_s: int) -> Iterator[None]:
    """A client that the operator has stopped stays stopped."""
    if pause.is_paused(client.unit):  # by a backup that was killed
        pause.resume(client.unit)
    if systemd.active_state(client.service) in systemd.STOPPED_STATES:
        yield
        return
    try:
        pause.pause(client.unit, limit_s)
        yield
    finally:
        pause.resume(client.unit)
    pause.start_client(client)


def add_software(backup: Backup) -> software.Saved:
    """Add the binaries and the chain file. The result contains secrets."""
    directory = join(backup.partial, SOFTWARE)
    with _exclusive(backup):
        _require_own(backup)
        _remove_tree(directory)
        make_dirs(directory, mode=0o700)
        return software.save(directory, backup.profile, backup.client, backup.address)


def finish(backup: Backup, manifest: Mapping[str, t.Any], files: Mapping[str, bytes]) -> dict[str, t.Any]:
    """Add configuration, manifest and checksums, and name the backup. Return ``path``, ``height`` and ``sha256``."""
    node, now = backup.profile, time.gmtime()
    with _exclusive(backup):
        _require_own(backup)
        block = json.loads(read_bytes(join(backup.work_dir, "block.json")) or b"")
        for name, content in files.items():
            target = join(backup.partial, *name.split("/"))
            make_dirs(parent(target), mode=0o700)
            write_atomic(target, content, mode=0o600)
        facts = {
            "created": time.strftime("%Y-%m-%dT%H:%M:%SZ", now),
            **block,
            "version": version.read(node["binary"], node["user"], service_account(node)),
            "execution_client": client_unit.read(backup.client.unit).kind if backup.client else None,
        }
        backup_files.write_manifest(backup.partial, {**facts, **manifest})
        if _run(["sync", "--file-system", backup.partial], timeout=backup.timeout).rc:
            raise BackupError(f"Cannot flush {backup.partial} to disk. Check the disk, and run again")
        directory = require_trusted(backup.directory)
        path = join(directory, f"{backup.unit}-{time.strftime('%Y%m%dT%H%M%SZ', now)}-{block['height']}")
        os.rename(backup.partial, path)
        fsync_dir(directory)
        _remove_tree(backup.work_dir)
    return {"path": path, "height": block["height"], "sha256": backup_files.checksum(path, backup_files.CHECKSUMS)}


def copy_store(store: Directory, target: TrustedPath, timeout: float, *, changed: bool) -> None:
    """Copy a store, or its checkpoint, with the privileges of its account.

    The account cannot enter the backup, so the process gets an open descriptor of the target directory.
    """
    account = store.account
    _make_private_directory(target, account.uid, account.gid)
    with _opened(target) as descriptor:
        copy = functools.partial(_copy_into, descriptor, store, timeout, changed)
        try:
            as_account(account, copy, limit=timeout + 60, stream=descriptor)
        except OSError as exc:
            raise BackupError(
                f"{store.user} cannot write the backup to {target}: {exc.strerror}. Check the free space there, and "
                "that a FUSE mount has the option allow_other"
            ) from exc


def _make_private_directory(path: TrustedPath, uid: int, gid: int) -> None:
    """A network share may refuse or ignore owners and modes, and would then expose the backup."""
    remedy = (
        "Set evnode_backup_dir to a file system that keeps owners and modes, such as a local disk or NFS with "
        "no_root_squash"
    )
    try:
        make_dirs(path, mode=0o700, uid=uid, gid=gid)
    except FileError as exc:
        raise BackupError(f"{exc.message}. {remedy}") from exc
    status = os.stat(path)
    owner, mode = status.st_uid, stat.S_IMODE(status.st_mode)
    if owner != uid or mode & 0o077:
        raise BackupError(f"{path} should have owner {uid} and mode 0700, but has {owner} and {mode:04o}. {remedy}")


def _copy_into(target: int, store: Directory, timeout: float, changed: bool) -> None:
    os.fchdir(target)
    environment = {"PATH": os.environ["PATH"], "SSH_ORIGINAL_COMMAND": "changed" if changed else "everything"}
    with capped_output_file() as log:  # without O_TMPFILE, a temporary file here needs a path that only root can use
        argv = ["/bin/sh", "-c", transfer.render_send_script(store)]
        # pylint: disable-next=ansible-bad-function
        with subprocess.Popen(argv, cwd="/", env=environment, stdout=subprocess.PIPE, stderr=log) as tar:
            try:
                stream = archive.Stream(t.cast("t.IO[bytes]", tar.stdout).fileno(), timeout)
                size = archive.receive(stream, store.kept, changed=changed)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    tar.wait(60)
            finally:
                tar.kill()
        if size is None or tar.returncode not in ((0,) if changed else (0, _FILES_CHANGED)):
            output = read_capped_output(log)[:_MAX_MESSAGE]
            reason = output.decode(errors="replace").strip() or "the archive is incomplete"
            raise BackupError(f"Cannot read {store.path}: {reason}")


def _newest_block(backup: Backup) -> dict[str, t.Any]:
    status = collect(StatusQuery(unit=backup.unit, only_the_node=True))
    if status["leader"] is not False or not status["head_hash"]:
        raise BackupError(
            f"{backup.unit}.service has become the leader or does not respond, so it was not stopped. Run again"
        )
    return {"hash": status["head_hash"], **{key: status[key] for key in ("chain_id", "height", "next_proposer")}}


def _refuse_data_outside_the_store(backup: Backup) -> None:
    store = locate(str(backup.profile["db_path"]))
    for name in recorded_data_in_home(join(STATE_DIR, backup.unit)):
        path = os.path.join(backup.profile["home"], name)
        if not is_within(path, store):
            raise BackupError(
                f"The application keeps its own data in {path}, outside the block store, so the backup would be "
                "incomplete. Stop a follower and archive its whole home instead"
            )


def _require_own(backup: Backup) -> None:
    if read_bytes(join(backup.work_dir, "send")) != backup.run.encode():
        raise BackupError("The host was rebooted, or another run has started a backup on it. Run again")


@contextlib.contextmanager
def _exclusive(backup: Backup) -> Iterator[None]:
    """Keep a second backup out of the directory. The run lock is not held during the copy."""
    with _opened(require_trusted(backup.directory)) as descriptor:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise BackupError(f"Another backup is being written to {backup.directory}. Run again later") from None
        yield


def _opened(directory: TrustedPath) -> t.ContextManager[int]:
    return closing_fd(os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC))


def _remove_tree(directory: TrustedPath) -> None:
    with contextlib.suppress(FileNotFoundError):
        shutil.rmtree(directory)
