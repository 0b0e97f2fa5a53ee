# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copy a directory between hosts, through a temporary SSH server.

Both ends run as the account that owns the files. The receiver can write only to the target directory, whatever the
sender sends.

A running node changes its files during the copy. So everything is copied first while it runs, followed by a checkpoint
of what has changed since.
"""

from __future__ import annotations

import contextlib
import glob
import ipaddress
import os
import pwd
import shlex
import shutil
import subprocess
import sys
import tempfile
import typing as t
from collections.abc import Sequence

from .._facts import client_unit as _client_unit
from .._member import incomplete_copy
from .._member.store import locate
from .._system import as_account, disk, systemd
from .._system.errors import HaError
from .._system.files import make_dirs, read_bytes, remove_files, write_atomic
from .._system.packed import pack
from .._system.process import MAX_OUTPUT, Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath, join, parent, with_suffix
from .._system.wait import wait_until
from . import archive, listener
from .archive import CHECKPOINT_DIR, Directory, StoreError

RUN_DIR = TrustedPath("/run")
# The account's name in the server's private passwd file. Under its own name, sshd would find it in the host's shadow
# database, and refuse even a key if the password is locked or the account has expired.
LOGIN = "evnode-copy-login"
# tar's exit code if files changed or vanished while it read them.
_TAR_FILES_CHANGED = 1
# Timeout for finishing the writes after all data has been received.
_WRITE_TIMEOUT_S = 600
_MAX_LOG_BYTES = 4096


class Source(t.NamedTuple):
    """The address of the SSH server that serves a directory, the account to log in as, and the expected host key."""

    address: str
    port: int
    user: str
    host_key: str


def directories(node: t.Mapping[str, t.Any], client: str, kept: Sequence[str] = ()) -> list[Directory]:
    """Return the data directories on this host of the node and, if a unit is given, of its execution client.

    A copy neither sends nor replaces secrets, and the files in ``kept``.
    """
    stores = [Directory(node["unit"], locate(node["db_path"]), node["user"], node["group"])]
    secrets = [node.get("passphrase_file"), node.get("jwt_file"), *kept]
    secrets += [path.removeprefix("-") for path in node.get("environment_files") or ()]
    if client:
        unit = _client_unit.read(client)
        stores.append(Directory(unit.unit, unit.root, unit.user, unit.group, unit.exclude))
        secrets += unit.secret_files
    aliases = [node["db_path"], stores[-1].path]
    return [_without_files(store, alias, [*filter(None, secrets)]) for store, alias in zip(stores, aliases)]


def _without_files(store: Directory, alias: str, paths: Sequence[str]) -> Directory:
    """Exclude those of ``paths`` that are in the store. ``alias`` is its path before it moved behind a link."""
    names = {os.path.relpath(path, alias) for path in paths}
    names |= {os.path.relpath(os.path.realpath(path), os.path.realpath(store.path)) for path in paths}
    inside = sorted(f"./{glob.escape(name)}" for name in names if name.split("/")[0] not in (".", ".."))
    return store._replace(excluded=(*store.excluded, *inside)) if inside else store


def make_key(path: TrustedPath, *, run: Runner = _run) -> str:
    """Create a one-time key at ``path``, replacing an existing one, and return its public key."""
    make_dirs(parent(path), mode=0o700)
    remove_key(path)
    result = run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "evnode-copy", "-f", path])
    if result.rc != 0:
        raise StoreError(f"ssh-keygen could not create {path}: {result.stderr.strip() or result.stdout.strip()}")
    return " ".join((read_bytes(with_suffix(path, ".pub")) or b"").decode().split()[:2])


def remove_key(path: TrustedPath) -> None:
    remove_files(with_suffix(path, suffix) for suffix in ("", ".pub", ".hosts", ".connect"))


# --- source host -----------------------------------------------------------------------------------------------------


def serve(
    directory: Directory,
    readers: Sequence[tuple[str, str]],
    address: str,
    port: int,
    lifetime: int,
    state_dir: TrustedPath,
    *,
    run: Runner = _run,
) -> Source:
    """Serve the directory on ``port`` (0: any free port) to ``readers``, given as (public key, address).

    The server stops after ``lifetime`` seconds, and removes the checkpoint.
    """
    sshd = shutil.which("sshd", path=f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin:/usr/local/sbin")
    if not sshd:
        raise StoreError("sshd is not installed on the source host of the copy. Install the OpenSSH server.")
    if not port:
        with listener.create_server(address, 0) as free:
            port = free.getsockname()[1]
    server_dir, service = server_directory(directory.unit), _service_of(directory.unit)
    cleanup = write_cleanup(directory, state_dir)
    host_key = _write_server_files(directory, readers, run)
    # This host may connect too, to check that sshd responds.
    addresses = ",".join([address, *(reader for _key, reader in readers)])
    listen = [sys.executable, "-I", f"{server_dir}/listen", "listen", address, str(port), addresses]
    properties = {
        "User": directory.user,
        "Group": directory.group,
        "BindReadOnlyPaths": f"{server_dir}/passwd:/etc/passwd",
        "InaccessiblePaths": "-/run/nscd",
        "CapabilityBoundingSet": _ROOT_SSHD_CAPABILITIES if directory.account.uid == 0 else "",
        "NoNewPrivileges": "yes",
        "ProtectSystem": "strict",
        "ProtectHome": "read-only",
        "PrivateTmp": "yes",
        "Nice": "5",
        "ExecStopPost": f"+/bin/sh {cleanup}",
    }
    argv = [*listen, sshd, "-i", "-e", "-f", f"{server_dir}/sshd_config"]
    systemd.launch(systemd.TransientUnit(service, argv, lifetime, properties), run=run)

    def responds() -> bool:
        with contextlib.suppress(OSError), listener.connect(address, port, address, timeout=1) as probe:
            return probe.recv(8) == b"SSH-2.0-"
        return False

    def has_stopped() -> bool:
        return systemd.active_state(service, run=run) in systemd.STOPPED_STATES

    wait_until(lambda: responds() or has_stopped(), bool, timeout=10, interval=0.05)
    if not responds():
        log = systemd.log_summary(service, run=run)
        systemd.stop_and_reset(service, run=run)
        raise StoreError(f"The temporary sshd does not respond on {address} port {port}. Last log lines: {log}")
    return Source(address, port, LOGIN, host_key)


def write_cleanup(directory: Directory, state_dir: TrustedPath) -> str:
    """Write the script that removes the checkpoint and the server's files, and return its path."""
    account, path = directory.account, join(state_dir, _service_of(directory.unit) + incomplete_copy.CLEANUP)
    checkpoint = shlex.quote(os.path.join(directory.path, CHECKPOINT_DIR))
    commands = f"""\
setpriv --reuid={account.uid} --regid={account.gid} --clear-groups rm -rf -- {checkpoint}
rm -rf -- {shlex.join([server_directory(directory.unit), path])}
"""
    make_dirs(state_dir, mode=0o700)
    write_atomic(path, commands.encode(), mode=0o600)
    return path


def _write_server_files(directory: Directory, readers: Sequence[tuple[str, str]], run: Runner) -> str:
    """Write the server's files, and return its public host key."""
    account, server_dir = directory.account, server_directory(directory.unit)
    make_dirs(server_dir, mode=0o755)
    host_key = make_key(join(server_dir, "host_key"), run=run)
    os.chown(f"{server_dir}/host_key", 0, account.gid)
    # sshd rejects a key that belongs to its own user and is readable by the group.
    os.chmod(f"{server_dir}/host_key", 0o640 if account.uid else 0o600)
    # This private passwd file gives the account a shell, which sshd needs to run a command.
    passwd = f"{LOGIN}:x:{account.uid}:{account.gid}::{server_dir}:/bin/sh\n"
    if account.uid == 0:
        passwd += _privilege_separation_entry()
    keys = (f'restrict,from="{ipaddress.ip_address(reader)}" {" ".join(key.split()[:2])}\n' for key, reader in readers)
    files = {
        "sshd_config": _SSHD.format(directory=server_dir).encode(),
        "authorized_keys": "".join(keys).encode(),
        "passwd": passwd.encode(),
        "send": render_send_script(directory).encode(),
        "listen": pack("_store_copy.listener"),
    }
    for name, content in files.items():
        write_atomic(join(server_dir, name), content, mode=0o644)
    return host_key


def _privilege_separation_entry() -> str:
    """Return the passwd line of the user that sshd switches to before authentication if it runs as root."""
    try:
        user = pwd.getpwnam("sshd")
    except KeyError:
        return ""  # sshd reports which user it needs
    return f"sshd:x:{user.pw_uid}:{user.pw_gid}::/:/bin/false\n"


def _service_of(unit: str) -> str:
    return f"evnode-share-{unit}.service"


def server_directory(unit: str) -> TrustedPath:
    """Return the directory of the server's files, which the service account can enter."""
    return join(RUN_DIR, f"evnode-share-{unit}")


def render_send_script(directory: Directory) -> str:
    """Return the script that sshd runs for a reader: it sends the whole directory, or the checkpoint."""
    excludes = " ".join(f"--exclude={shlex.quote(name)}" for name in directory.kept)
    return _SEND.format(
        path=shlex.quote(directory.path), excludes=excludes, checkpoint=CHECKPOINT_DIR, names=archive.FILE_LIST
    )


# As root, sshd requires privilege separation. Root's store may also be below another user's home directory.
_ROOT_SSHD_CAPABILITIES = "CAP_SETUID CAP_SETGID CAP_SYS_CHROOT CAP_KILL CAP_DAC_READ_SEARCH"
_SSHD = """\
HostKey {directory}/host_key
AuthorizedKeysFile {directory}/authorized_keys
AuthenticationMethods publickey
UsePAM no
ForceCommand /bin/sh {directory}/send
LoginGraceTime 20
ClientAliveInterval 5
ClientAliveCountMax 3
"""
# Changes are detected by timestamps. A write through a memory map updates the file's timestamp only if the page was
# clean, so dirty pages are flushed after the start time is taken and before anything is read.
# A database that replaces its files reuses inode numbers, which tar would take for hard links. Its warnings about files
# that change would hide an error.
_SEND = """\
cd -- {path} || exit
tar='tar --create --format=gnu --sparse --hard-dereference --file=-'
tar="$tar --warning=no-file-changed --warning=no-file-removed --warning=no-file-shrank"
case $SSH_ORIGINAL_COMMAND in
everything)
    sync --file-system . || exit
    exec $tar --dereference {excludes} .
    ;;
changed)
    cd {checkpoint} && exec $tar {names} -C files .
    exit
    ;;
esac
echo 'only everything and changed are served here' >&2
exit 2
"""


# --- target host -----------------------------------------------------------------------------------------------------


def copy(
    directory: Directory,
    source: Source,
    address: str,
    key: TrustedPath,
    state_dir: TrustedPath,
    limit: float,
    *,
    changed: bool = False,
    bandwidth: float = 0,
    run: Runner = _run,
) -> int:
    """Synchronize this host's directory with the source's, and return the number of bytes received.

    ``address`` is the local address that the source accepts; a host may have several.

    Call it once to copy everything, then with ``changed`` to copy the checkpoint of what has changed since. From the
    first byte until the end of the checkpoint, the directory is marked as incomplete, and no node starts on it.
    """
    _require_stopped(directory, run)
    incomplete_copy.mark(state_dir, directory.path)
    with tempfile.TemporaryFile() as log:
        # The source controls how much ssh writes to the log.
        argv = [
            "prlimit",
            f"--fsize={MAX_OUTPUT}",
            *_ssh_command(source, address, key, "changed" if changed else "everything"),
        ]
        # pylint: disable-next=ansible-bad-function
        with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log) as ssh:
            try:
                size = receive(directory, t.cast("t.IO[bytes]", ssh.stdout), limit, bandwidth, changed)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    ssh.wait(60)
            finally:
                ssh.kill()
        log.seek(0)
        messages = log.read(_MAX_LOG_BYTES).decode(errors="replace").splitlines()
    if size is None or ssh.returncode not in ((0,) if changed else (0, _TAR_FILES_CHANGED)):
        reason = next(filter(str.strip, messages), "the archive is not complete").strip()
        raise StoreError(f"{directory.path} could not be read on {source.address}: {reason}")
    _require_stopped(directory, run)
    if changed:
        flush(directory.path, directory.account, limit + _WRITE_TIMEOUT_S)
        incomplete_copy.unmark(state_dir, directory.path)
    return size


def _require_stopped(directory: Directory, run: Runner) -> None:
    service = f"{directory.unit}.service"
    if systemd.active_state(service, run=run) not in systemd.STOPPED_STATES:
        raise StoreError(f"Cannot write the chain data while {service} is running. Run the playbook again.")


def receive(directory: Directory, pipe: t.IO[bytes], limit: float, bandwidth: float, changed: bool) -> int | None:
    """Extract an archive, confined to the directory. Return its size, or None if it is incomplete."""
    stream = archive.Stream(pipe.fileno(), limit, bandwidth)
    try:
        with pipe:
            return as_account.as_account(
                directory.account,
                lambda: archive.receive(stream, directory.kept, changed=changed),
                limit=limit + _WRITE_TIMEOUT_S,
                root=directory.path,
                stream=pipe.fileno(),
            )
    except (HaError, OSError) as exc:
        reason = f"{exc.strerror} ({exc.filename})" if isinstance(exc, OSError) else exc
        raise StoreError(f"{directory.path} could not be written: {reason}") from exc


def flush(path: str, account: as_account.Account, timeout: float) -> None:
    """Flush a data directory to disk. Not as root, because the account can put links into it."""
    try:
        as_account.as_account(account, lambda: disk.flush_tree("."), limit=timeout, root=path)
    except (HaError, OSError) as exc:
        reason = exc.strerror if isinstance(exc, OSError) else exc
        raise StoreError(f"Cannot flush {path} to disk: {reason}. Check the disk, and run again.") from exc


def _ssh_command(source: Source, address: str, key: TrustedPath, command: str) -> list[str]:
    """Return an ssh command line that depends only on its options, not on this host's SSH configuration."""
    write_atomic(with_suffix(key, ".connect"), pack("_store_copy.listener"), mode=0o600)
    write_atomic(with_suffix(key, ".hosts"), f"source {source.host_key}\n".encode(), mode=0o600)
    connect = shlex.join([sys.executable, "-I", f"{key}.connect", "connect", source.address, str(source.port), address])
    login = ["-i", key, "-l", source.user, f"-oUserKnownHostsFile={key}.hosts", f"-oProxyCommand={connect}"]
    return [*_SSH.split(), *login, "--", "source", command]


_SSH = """\
ssh -F /dev/null -T -oLogLevel=ERROR -oBatchMode=yes -oIdentitiesOnly=yes -oStrictHostKeyChecking=yes
-oGlobalKnownHostsFile=/dev/null -oProxyUseFdpass=yes
-oConnectTimeout=10 -oServerAliveInterval=5 -oServerAliveCountMax=3
"""
