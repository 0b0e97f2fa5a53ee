# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the sequencer's execution client on a new member, verify it, and remove it again.

A record on the host lists what did not exist before, and ``remove`` deletes exactly that.
"""

from __future__ import annotations

import base64
import functools
import os
import typing as t
from collections.abc import Iterable, Iterator, Sequence

from .._facts.port_owners import find_listeners
from .._member.incomplete_copy import list_directories
from .._member.member import Client
from .._member.new_member import binary_refusal
from .._member.pause import is_outdated, start_client
from .._member.secret_files import Change, Secret, put
from .._node.client_flags import parse_flags
from .._node.execution import ExecutionClient, ExecutionError, UnauthorizedError, read_genesis_hash
from .._node.host_address import replace_address
from .._proxy.client_peers import FLAGS_VARIABLE
from .._records import store
from .._system import as_account as _rights
from .._system import image_root, paths, selinux, systemd, unit_writer
from .._system.accounts import create_account
from .._system.as_account import Account, Refusal, account, with_account
from .._system.as_user import Outcome, UserRunner, temporary_home
from .._system.as_user import run_as as run_as_user
from .._system.errors import HaError, printable
from .._system.files import (
    find_sha256,
    make_dirs,
    needs_write,
    open_regular,
    remove_empty_dir,
    remove_files,
    remove_tree,
    rename,
    write_atomic,
)
from .._system.playbook import playbook_command
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import listening_sockets, listening_sockets_of
from .._system.trusted_path import TrustedPath, is_within, join, require_trusted, with_suffix
from .source import SETTINGS, Helper, Source, exposed_to_root, with_client_rights_for

_ALLOWED = "IPAddressAllow="
# geth needs minutes to initialize the state of a large genesis.
_INIT_TIMEOUT_S = 600
_STAGING_DIR = ".evnode-new"
# Flags that geth already needs when it creates its database.
_STATE_FLAGS = ("datadir.ancient", "db.engine", "state.scheme")
# Exit code of userdel(8) and groupdel(8).
_NO_SUCH_ACCOUNT = 6


class ClientError(HaError):
    """The execution client cannot be installed on this host, or does not work."""


class Target(t.NamedTuple):
    """The new member: facts of its node, the client's URLs in the node's flags, and its own address."""

    unit: str
    user: str
    group: str
    home: str
    jwt_file: str
    eth_url: str
    engine_url: str
    address: str
    state_dir: TrustedPath = paths.STATE_DIR
    unit_dir: TrustedPath = paths.UNITS

    @property
    def state(self) -> TrustedPath:
        return join(self.state_dir, self.unit)

    @property
    def record_path(self) -> TrustedPath:
        return _RECORD.path(self.state)

    @property
    def environment_path(self) -> TrustedPath:
        return join(self.state, "client.env")

    def unit_path(self, client: str) -> TrustedPath:
        return join(self.unit_dir, f"{client}.service")


class Record(t.NamedTuple):
    """What the collection has installed on this host.

    ``accounts`` and ``paths`` did not exist before. The contents of ``directories`` belong to the client, and those of
    ``roots`` to its binary and its sidecars.
    """

    unit: str
    user: str
    group: str
    accounts: list[str]
    paths: list[str]
    directories: list[str]
    roots: Sequence[str] = ()


_RECORD = store.Record("client.json", Record)


def record_of(target: Target) -> Record | None:
    """Return the record of the client that the collection has installed here, or None.

    If the operator has since replaced the unit, the client belongs to the operator.
    """
    return _read_record(target.state, target.unit_dir)


def find_installed_service(state: TrustedPath, unit_dir: TrustedPath) -> str | None:
    record = _read_record(state, unit_dir)
    return f"{record.unit}.service" if record else None


def _read_record(state: TrustedPath, unit_dir: TrustedPath) -> Record | None:
    record = _RECORD.read(state)
    unit = join(unit_dir, f"{record.unit}.service") if record else None
    return None if unit and os.path.lexists(unit) and not paths.is_managed_unit(unit) else record


def is_needed(source: Source, target: Target, *, run: Runner = _run) -> bool:
    """Return whether the collection manages this host's client. One that the operator installed is left unchanged."""
    if record_of(target):
        return True
    is_loaded = systemd.show(f"{source.unit}.service", ["LoadState"], run=run).get("LoadState") != "not-found"
    return not is_loaded and not is_responding(target)


def is_responding(target: Target) -> bool:
    try:
        ExecutionClient(target.eth_url).block(None)
    except ExecutionError:
        return False
    return True


def missing_binaries(source: Source) -> list[str]:
    """Return which of ``source.copied`` this host does not have yet."""
    binary = [] if source.root or _has_binary(source) else [source.program]
    trees = [root + image_root.ARCHIVE for root, tree in source.trees.items() if image_root.fingerprint(root) != tree]
    return [*binary, *trees]


def _has_binary(source: Source) -> bool:
    return _checksum(source.program, _owner(source)) == source.program_sha256


def refusals(source: Source, target: Target, *, run: Runner = _run) -> list[Refusal]:
    """Return why the client cannot be installed on this host."""
    owner, record = _owner(source), record_of(target)
    files = [file.path for file in source.files]
    refused = [_rights.dir_refusal(owner, path) for path in source.directories]
    if source.user != target.user:
        foreign = [path for path in (*source.directories, *files) if path.startswith(f"{target.home}/")]
        if source.jwt_file == target.jwt_file:  # node and client read one file
            foreign += [source.jwt_file for path in source.directories if source.jwt_file.startswith(f"{path}/")]
        remedy = (
            "move it to a root-owned directory on the sequencer, such as /etc/ethereum, or install the client by hand"
        )
        expected = f"the client's files where neither {source.user} nor {target.user} can replace the other's"
        problem = f"is in a directory where one of the accounts {source.user} and {target.user} can replace the other's"
        refused += [Refusal(expected, f"{path} {problem} files", remedy) for path in dict.fromkeys(foreign)]
    exposed = exposed_to_root([*source.directories, *files], owner)
    if exposed:
        remedy = "run the client under a dedicated account on the sequencer, or install it by hand"
        found = f"the client runs as root, but another account could change its files, because {exposed}"
        refused.append(Refusal("that only root controls the files of a client that runs as root", found, remedy))
    refused += _port_conflicts(source, run)
    if not _has_binary(source):
        refused.append(_binary_refusal(source, record))
    if record is None:
        names = _list_directory(source.directories[0], owner)
        refused += [_path_conflict(source.directories[0], ", ".join(names[:4]))] if names else []
        refused += [
            _path_conflict(file.path, "a file with different content")
            for file in source.files
            if not names and _checksum(file.path, owner) not in (None, file.sha256)
        ]
    return [refusal for refusal in refused if refusal]


def _binary_refusal(source: Source, record: Record | None) -> Refusal | None:
    """Return why the client's binary cannot be installed, or None if it can."""
    # These directories may not exist yet, and will belong to the client's account.
    directory = next((path for path in source.directories if source.program.startswith(f"{path}/")), None)
    if directory and source.user != "root":
        return Refusal(
            f"the client's binary where {source.user} cannot replace it",
            f"{source.user} could replace the client's binary {source.program}, because it is in {directory}",
            "move it to /usr/local/bin on the sequencer, or copy it to the new host yourself",
        )
    if record and source.program in record.paths:
        return None
    if os.path.lexists(source.program):
        return _path_conflict(source.program, "a different binary")
    return binary_refusal(source.program)


def _port_conflicts(source: Source, run: Runner) -> Iterator[Refusal]:
    """Yield a refusal for each of the client's ports that another process listens on."""
    sockets = {port: inodes for port, inodes in listening_sockets().items() if port in source.ports}
    if not sockets:
        return
    units = [source.unit, *(helper.unit for helper in source.helpers)]
    own_pids = [systemd.read_main_pid(f"{unit}.service", run=run) for unit in units]
    own_ports = {sock.port for pid in own_pids for sock in listening_sockets_of(pid)}
    listeners = find_listeners(sockets)
    for port in sorted(sockets.keys() - own_ports):
        yield Refusal(
            f"port {port} free, at which the sequencer's execution client listens",
            f"port {port}, which the client needs, is in use by {listeners.get(str(port), 'another process')}",
            "stop that process, or configure it to use another port",
        )


def _path_conflict(path: str, content: str) -> Refusal:
    return Refusal(
        f"nothing at {path}, which the sequencer's execution client uses",
        f"{path}, which the client needs, already holds {content}",
        "move it away or, if it belongs to an execution client on this host, start that client",
    )


def _owner(source: Source) -> Account:
    return account(source.user, source.group, may_be_missing=True)


def _checksum(path: str, owner: Account) -> str | None:
    return with_client_rights_for(path, owner, find_sha256)


def _list_directory(directory: str, owner: Account) -> list[str]:
    # Every new ext4 file system has lost+found.
    return with_client_rights_for(
        f"{directory}/file",
        owner,
        lambda _file: sorted(set(os.listdir(directory)) - {"lost+found"}) if os.path.isdir(directory) else [],
    )


# --- installing ------------------------------------------------------------------------------------------------------


def prepare(source: Source, target: Target, *, check: bool = False, run: Runner = _run) -> list[str]:
    """Record what does not exist yet, then create the client's account and directories. Return the changes."""
    refused = refusals(source, target, run=run)
    if refused:
        raise ClientError(". ".join(map(str, refused)))
    record = record_of(target) or Record(source.unit, source.user, source.group, [], [], [])
    accounts = list(create_account(source.user, source.group, source.home, check=True))
    # The secrets stage writes the node's copy of the JWT secret later.
    files = [target.unit_path(source.unit), target.jwt_file, *(file.path for file in source.files), *source.copied]
    for helper in source.helpers:
        files += [target.unit_path(helper.unit), helper.environment_file]
    missing = _missing_paths([*source.directories, *files])
    # An existing data directory is empty, such as a mount point. Only its contents are removed later.
    filled = [path for path in source.directories if path in missing or path == source.directories[0]]
    record = record._replace(
        accounts=list(dict.fromkeys([*record.accounts, *accounts])),
        paths=list(dict.fromkeys([*record.paths, *missing])),
        directories=list(dict.fromkeys([*record.directories, *filled])),
        roots=list(dict.fromkeys([*record.roots, *source.trees])),
    )
    changes = [f"create {name}" for name in accounts]
    if not check:
        _RECORD.write(target.state, record)
        create_account(source.user, source.group, source.home, check=False)
        for directory in map(os.path.dirname, source.copied):
            if not os.path.isdir(directory):
                make_dirs(require_trusted(directory), mode=0o755)
    owner = _owner(source)
    # A home may contain the data directory. If it were created as a missing parent, root would own it.
    return changes + [
        f"create {path}"
        for path in sorted(source.directories, key=len)
        if _rights.make_dir(owner, path, mode=0o750, check=check) is not None
    ]


def _missing_paths(candidates: Iterable[str]) -> list[str]:
    """Return the paths that do not exist, including their missing parent directories."""
    missing: dict[str, None] = {}
    for path in filter(None, candidates):
        while not os.path.lexists(path):
            missing[path] = None
            path = os.path.dirname(path)
    return list(missing)


def install(
    source: Source, target: Target, *, check: bool = False, run: Runner = _run, run_as: UserRunner = run_as_user
) -> list[str]:
    """Write the files and the unit, start the client, and verify that the node can use it. Return the changes."""
    client = Client(source.unit, target.eth_url)
    changes = [f"write {path}" for path in write_files(source, target, check=check)]
    state = systemd.show(client.service, ["ActiveState", "UnitFileState", "NeedDaemonReload"], run=run)
    is_active = state.get("ActiveState") == "active"
    changes += selinux.label_binary(source.program, _owner(source), check=check)
    for root in source.trees:
        changes += selinux.label_binaries(root, check=check)
    if check:
        return changes + ([] if is_active else [f"start {client.service}"])
    if any(is_within(path, source.directories[0]) for path in list_directories(target.state)):
        return changes  # the sync stage resumes the copy of its data, and starts it
    if not is_active:
        _verify_binary_runs(source, run_as)
        changes += _initialize(source, run_as)
    if state.get("UnitFileState") != "enabled":
        systemd.enable(client.service, run=run)  # also reloads systemd
        changes.append(f"enable {client.service}")
    elif changes or state.get("NeedDaemonReload") == "yes":
        systemd.daemon_reload(run=run)
    if is_active and (changes or is_outdated(client, run=run)):
        systemd.restart(client.service, run=run)
        changes.append(f"restart {client.service}")
    elif not is_active:
        changes.append(f"start {client.service}")
    start_client(client, run=run)
    verify(source, target)
    return changes


def unit_text(source: Source, target: Target) -> str:
    """Return the text of the client's unit on this host."""
    arguments = [replace_address(word, source.address, target.address) for word in source.arguments]
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Execution client of {target.unit}"),
                (
                    "Wants",
                    unit_writer.Units(
                        ["network-online.target", *(f"{helper.unit}.service" for helper in source.helpers)]
                    ),
                ),
                ("After", "network-online.target"),
            ],
            "Service": [
                ("Type", "exec"),
                ("User", source.user),
                ("Group", source.group),
                ("EnvironmentFile", target.environment_path),
                (
                    "ExecStart",
                    unit_writer.Command(
                        [source.program[len(source.root) :], *arguments], arguments_from=FLAGS_VARIABLE
                    ),
                ),
                ("Restart", "on-failure"),
                ("RestartSec", "2"),
                ("TimeoutStopSec", "10min"),  # a client that is killed may lose blocks
                ("NoNewPrivileges", "yes"),
                *image_root.unit_settings(source.root, source.directories, sorted(_directories_of_files(source))),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[
            f"{paths.MARK}: made from {source.unit}.service of the sequencer. Changes here are overwritten; use a "
            "drop-in."
        ],
    )


def _directories_of_files(source: Source) -> set[str]:
    """Return the directories that have to be mounted into the client's root directory for its files."""
    directories = {os.path.dirname(file.path) for file in source.files}
    return {
        directory for directory in directories if not any(is_within(directory, path) for path in source.directories)
    }


def write_files(source: Source, target: Target, *, check: bool) -> list[str]:
    """Write the files of the client, its variables and its unit; return the paths that changed."""
    owner = _owner(source)
    changed = [root for root, tree in source.trees.items() if image_root.fingerprint(root) != tree]
    for root in () if check else changed:
        _unpack(require_trusted(root), source.trees[root], owner.gid)
    for file in source.files:
        if os.path.basename(file.path) == SETTINGS and _checksum(file.path, owner) is not None:
            continue  # the client writes it too
        is_secret = file.path == source.jwt_file
        mode = 0o600 if is_secret else 0o644
        file_owner = owner
        if is_secret and source.user != target.user and file.path == target.jwt_file:
            mode, file_owner = 0o640, owner._replace(gid=account(None, target.group, may_be_missing=check).gid)
        secret_at = functools.partial(
            Secret,
            content=base64.b64decode(file.content),
            owner=file_owner,
            mode=mode,
            parents_mode=0o755,
            if_held="keep_closed" if is_secret else "keep",
        )
        if Change(*with_client_rights_for(file.path, owner, functools.partial(_put, secret_at, check))).changed:
            changed.append(file.path)
    variables = [replace_address(variable, source.address, target.address) for variable in source.environment]
    environment = unit_writer.environment_file(unit_writer.variables_from(variables))
    written = [
        (target.environment_path, environment, 0o600),
        (target.unit_path(source.unit), unit_text(source, target), 0o644),
    ]
    for helper in source.helpers:
        written.append((target.unit_path(helper.unit), _helper_text(helper, source, target), 0o644))
        if helper.environment_file:
            variables = [replace_address(variable, source.address, target.address) for variable in helper.environment]
            environment = unit_writer.environment_file(unit_writer.variables_from(variables))
            written.append((require_trusted(helper.environment_file), environment, 0o600))
    for path, text, mode in written:
        if needs_write(path, text.encode(), mode=mode):
            changed.append(path)
            if not check:
                write_atomic(path, text.encode(), mode=mode)
    return changed


def _put(secret_at: t.Callable[[TrustedPath], Secret], check: bool, path: TrustedPath) -> Change:
    return put(secret_at(path), check=check)


def _helper_text(helper: Helper, source: Source, target: Target) -> str:
    """Return a sidecar's unit for this host, where no container needs to connect to it."""
    lines = replace_address(helper.text, source.address, target.address).splitlines(keepends=True)
    return "".join(line for line in lines if not line.startswith(_ALLOWED) or line.strip() == f"{_ALLOWED}localhost")


def _unpack(root: TrustedPath, tree: str, gid: int) -> None:
    """Unpack a root directory from its copied archive."""
    archive = with_suffix(root, image_root.ARCHIVE)
    with open_regular(archive) as content:
        image_root.unpack(content.fileno(), root, gid)
    remove_files([archive])
    if image_root.fingerprint(root) != tree:
        raise ClientError(f"The files unpacked in {root} differ from those on the sequencer. Run the playbook again.")


def _run_client(source: Source, arguments: Sequence[str], run_as: UserRunner, timeout: float) -> Outcome:
    """Run the client's binary with the privileges of its account."""
    if source.root:
        binary = source.program[len(source.root) :]
        try:
            image_root.run_in_root(
                source.root, [binary, *arguments], source.user, writable=source.directories, limit=timeout, run=_run
            )
        except HaError as exc:
            return Outcome(1, exc.message)
        return Outcome(0, "")
    with temporary_home(source.user) as home:
        return run_as([source.program, *arguments], source.user, home=home, timeout=timeout)


def _verify_binary_runs(source: Source, run_as: UserRunner) -> None:
    """Raise ClientError if the binary does not run on this host, for example because a shared library is missing."""
    result = _run_client(source, ["--version"], run_as, 60)
    if result.rc != 0:
        raise ClientError(
            f"{source.program}, copied from the sequencer, does not run on this host: {printable(result.stderr)}. "
            "Install its dependencies, or use the same operating system release as the sequencer."
        )


def _initialize(source: Source, run_as: UserRunner) -> list[str]:
    """Initialize geth's database if there is none. reth does this itself when it starts."""
    data_dir, owner = source.directories[0], _owner(source)
    new, directory = (os.path.join(data_dir, name) for name in (_STAGING_DIR, "geth"))
    if not source.genesis_file or "chaindata" in _list_directory(directory, owner):
        return []
    # With an incomplete database geth would sync mainnet, so rename it into place only when it is complete.
    _rights.empty_dir(owner, new)
    options = [word for flag in parse_flags(source.arguments) if flag.name in _STATE_FLAGS for word in flag.arguments]
    result = _run_client(source, ["init", "--datadir", new, *options, source.genesis_file], run_as, _INIT_TIMEOUT_S)
    if result.rc != 0:
        reason = printable(result.stderr.strip().rpartition("\n")[2])
        raise ClientError(
            f"Cannot initialize the execution client with {source.genesis_file}: {reason}. Replace that file with the "
            "genesis file that the sequencer's client was initialized with."
        )

    def move(data: TrustedPath) -> None:
        os.makedirs(directory, exist_ok=True)
        rename(join(data, _STAGING_DIR, "geth", "chaindata"), join(data, "geth", "chaindata"))
        remove_tree(join(data, _STAGING_DIR))

    with_account(owner, data_dir, move)
    return [f"initialize {data_dir}"]


def verify(source: Source, target: Target) -> None:
    """Raise ClientError unless the client has the sequencer's genesis and accepts the node's JWT secret."""
    client = ExecutionClient(target.eth_url, timeout=5)
    identity = {"genesis": read_genesis_hash(client), "chain id": client.chain_id()}
    expected = {"genesis": source.genesis_hash, "chain id": source.chain_id}
    for name, value in expected.items():
        if value is not None and identity[name] not in (None, value):
            raise ClientError(
                f"{source.unit}.service reports the {name} {identity[name]}, but the sequencer's execution client has "
                f"{value}. Provide the genesis file that the sequencer's client was initialized with, run "
                f"{playbook_command('remove')} and then the playbook again."
            )
    refusal = jwt_refusal(source, target)
    if refusal:
        raise ClientError(f"The execution client on this host did not accept the sequencer's JWT secret: {refusal}")


def jwt_refusal(source: Source, target: Target) -> Refusal | None:
    """Return why the node could not use this host's client, None if that accepts the sequencer's JWT secret."""
    (secret,) = (base64.b64decode(file.content) for file in source.files if file.path == source.jwt_file)
    engine = ExecutionClient(target.engine_url, timeout=5, jwt_secret=secret.decode("ascii", "replace"), jwt=source.jwt)
    try:
        engine.engine_methods()
    except ExecutionError as exc:
        return Refusal(
            "the execution client of this host to accept the sequencer's JWT secret",
            exc.message,
            "configure the client with that secret, and restart it",
            is_unauthorized=isinstance(exc, UnauthorizedError),
        )
    return None


# --- removing --------------------------------------------------------------------------------------------------------


def remove(target: Target, *, check: bool = False, run: Runner = _run) -> list[str]:
    """Stop the client and remove all that the record lists; return the changes."""
    record = record_of(target)
    if record is None:
        return []
    service = f"{record.unit}.service"
    owner, node = (
        account(user, group, may_be_missing=True)
        for user, group in ((record.user, record.group), (target.user, target.group))
    )
    present = [path for path in record.paths if os.path.lexists(path)]
    changes = [f"remove {item}" for item in [*present, *record.accounts]]
    if check:
        return changes
    if os.path.lexists(target.unit_path(record.unit)):
        systemd.disable(service, run=run)
    for path in record.directories:
        _rights.empty_dir(owner, path)
    for root in map(require_trusted, record.roots):
        for path in (root, image_root.staging_path(root)):
            remove_tree(path, ignore_errors=True)
    # Remove contents before their directory. A directory that now has other files is kept.
    for created in sorted(present, key=len, reverse=True):
        with_client_rights_for(created, node if created == target.jwt_file else owner, _remove_path)
    systemd.daemon_reload(run=run)
    for item in reversed(record.accounts):
        kind, name = item.split(" ", 1)
        result = run([f"{kind}del", "--", name])
        if result.rc not in (0, _NO_SUCH_ACCOUNT):
            raise ClientError(
                f"{kind}del {name} failed: {result.stderr.strip()}. Stop the processes that use it, and run the "
                "playbook again."
            )
    remove_files([target.environment_path, target.record_path])
    return changes


def _remove_path(path: TrustedPath) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        remove_empty_dir(path)
    else:
        remove_files([path])
