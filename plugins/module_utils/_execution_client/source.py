# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read everything that a new member needs to run the same execution client as the sequencer.

Root on the new members uses the command line, its paths and the binary, so the command line must come from files that
the client's account cannot write. The node's account is not trusted either. If any account can redirect a path, it is
accessed as the client's account, and a client that runs as root is refused.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import ipaddress
import os
import re
import stat
import typing as t
from collections.abc import Iterable, Iterator, Sequence
from urllib.parse import urlsplit

from .._facts import client_unit, discovery, origin, unit_command
from .._facts.port_owners import find_listeners
from .._member.secret_files import MAX_FILE_BYTES
from .._node.client_flags import COPIED_FLAGS, JWT_FLAG, LIGHT_CHAIN, Flag, find_chain_flag, parse_flags
from .._node.execution import ExecutionClient, ExecutionError, make_jwt, read_genesis_hash
from .._node.host_address import contains_address
from .._system import image_root, ip_stack, systemd, unit_file
from .._system.as_account import Account, is_system_dir, read_file, with_account
from .._system.errors import HaError, printable
from .._system.expansion import EXPANDABLE, is_expandable
from .._system.files import open_regular, read_bytes
from .._system.procfs import listening_sockets, listening_sockets_of
from .._system.trust import CODE_LOADING, exposure
from .._system.trusted_path import TrustedPath, from_unit

T = t.TypeVar("T")

# These flags identify a client to its peers. A new member creates its own node key.
_IDENTITY_FLAGS = ("ethstats", "identity", "nodekey", "nodekeyhex", "p2p-secret-key", "p2p-secret-key-hex")
# Networks that geth knows without a genesis file.
_NETWORK_FLAGS = ("dev", "holesky", "hoodi", "mainnet", "sepolia")
SETTINGS = "reth.toml"
"""The configuration file that reth reads and writes in its data directory. It includes the pruning settings."""
# Such as "x/../y". An adopted unit may have one from the container's command line.
_LEAVES_SUBDIRECTORY = re.compile(r"[^./].*/\.\./", re.DOTALL)
# It is sent as a module argument, so the controller holds several copies for each new member.
MAX_GENESIS_BYTES = 32 << 20
_BY_HAND = "or install an execution client on every new host manually."


class SourceError(HaError):
    """The sequencer's execution client cannot be installed on new members."""


class File(t.NamedTuple):
    """A file that the client reads. ``content`` is Base64, and is empty if only the checksum was requested."""

    path: str
    sha256: str
    content: str


class Helper(t.NamedTuple):
    """A sidecar that starts and stops with the client, such as a proxy between node and client.

    ``text`` is its unit, ``environment`` has the variables in ``environment_file``, and ``tree`` is the identity of its
    root directory.
    """

    unit: str
    text: str
    environment_file: str
    environment: list[str]
    root: str
    tree: str
    ports: list[int]


class Source(t.NamedTuple):
    """An execution client as its unit runs it.

    ``address`` is the sequencer's; a new member replaces it with its own in ``arguments`` and ``environment``.
    ``directories`` belong to the client's account, with the data directory first. ``bytes`` is the size of the data,
    and ``ports`` are its listening ports. ``jwt`` is a token, valid for a minute, that tests whether another client has
    the same JWT secret; it is empty if ``files`` contain the secret itself. ``root`` is the root directory of a binary
    that needs the files of its image, and ``tree`` is the identity of that directory.
    """

    unit: str
    program: str
    program_sha256: str
    user: str
    group: str
    home: str
    directories: list[str]
    arguments: list[str]
    environment: list[str]
    files: list[File]
    jwt_file: str
    genesis_file: str
    bytes: int
    address: str
    genesis_hash: str | None
    chain_id: int | None
    ports: list[int]
    jwt: str
    root: str = ""
    tree: str = ""
    helpers: Sequence[Helper] = ()

    @property
    def trees(self) -> dict[str, str]:
        """Return the root directories of client and helpers with their identities."""
        components = [(self.root, self.tree), *((helper.root, helper.tree) for helper in self.helpers)]
        return {root: tree for root, tree in components if root}

    @property
    def copied(self) -> dict[str, str]:
        """The binaries and directory trees that are copied unchanged, by their destination on a new member."""
        binary = {} if self.root else {self.program: self.program}
        return {**binary, **{root + image_root.ARCHIVE: root for root in self.trees}}

    def as_json(self) -> dict[str, t.Any]:
        """Serialize it for another host."""
        lists = {name: [entry._asdict() for entry in getattr(self, name)] for name in ("files", "helpers")}
        return {**self._asdict(), **lists}


def from_json(values: t.Mapping[str, t.Any]) -> Source:
    """Deserialize the result of ``as_json``."""
    files = [File(**file) for file in values["files"]]
    return Source(**{**values, "files": files, "helpers": [Helper(**helper) for helper in values.get("helpers", ())]})


def read(
    unit: str,
    eth_url: str,
    engine_url: str,
    address: str,
    *,
    contents: bool,
    host: discovery.Host | None = None,
    for_backup: bool = False,
) -> Source:
    """Return the client in ``unit``, or the one behind ``engine_url`` if none is named; HaError if it has no unit.

    ``for_backup``: the client may be stopped, and its copy never starts on an empty data directory.
    """
    host, is_named = host or discovery.Host(), bool(unit)
    unit = unit or find_unit(engine_url, host)
    raw, root = client_unit.read_unit(unit, host=host)
    if is_expandable(raw["binary"]):  # a container may have chosen it before it was adopted
        raise SourceError(f"The path of the binary of {unit}.service contains {EXPANDABLE}. Rename it, {_BY_HAND}")
    try:
        client = client_unit.describe(unit, raw)
    except client_unit.UnknownClientError as exc:
        if is_named:
            raise
        raise SourceError(
            f"{engine_url} is served by {os.path.basename(raw['binary'])} of {unit}.service, which is neither geth "
            "nor reth. If it is a proxy, set evnode_execution_service to the client's unit. Otherwise install an "
            "execution client on every new host manually."
        ) from exc
    account = unit_command.rights_of(raw["account"])
    _require_root_configured(unit, raw, account)
    flags = [flag for flag in parse_flags(raw["arguments"]) if not _is_identity(flag)]
    environment = _environment(unit, raw, account)
    addresses = [entry.partition("/")[0] for entry in ip_stack.interface_addresses(run=host.run)]
    _refuse_own_addresses(
        unit, [*(word for flag in flags for word in flag.arguments), *environment], addresses, address
    )
    if not for_backup and any(flag.is_light_chain for flag in flags):
        raise SourceError(
            f"{unit}.service uses --chain light:, which cannot initialize an empty data directory. Name the full "
            f"genesis file in the unit, {_BY_HAND}"
        )
    copied, directories, flags = _paths(unit, flags, raw, client.data_dir, account)
    jwt_file = copied.get(JWT_FLAG) or os.path.join(client.root, "jwtsecret" if client.kind == "geth" else "jwt.hex")
    genesis_file = ""
    if client.kind == "geth" and not {"override.genesis", *_NETWORK_FLAGS} & {flag.name for flag in flags}:
        genesis_file = os.path.join(client.data_dir, "genesis.json")
    paths = dict.fromkeys(filter(None, [*copied.values(), jwt_file, genesis_file]))
    settings = [path.lstrip("-") for path in raw["unit_settings"]["environment_files"]]
    exposed = exposed_to_root([raw["binary"], client.data_dir, *paths, *settings], account)
    if exposed:
        raise SourceError(
            f"{unit}.service runs as root, but another account controls its files: {exposed}. Run the client under a "
            f"dedicated account, {_BY_HAND}"
        )
    home = str(raw["account"]["home"] or "/")
    if _is_owned_directory(home, account) and home not in directories:
        directories.append(home)
    rpc, genesis_hash, chain_id = ExecutionClient(eth_url, timeout=5), None, None
    with contextlib.suppress(ExecutionError) if for_backup else contextlib.nullcontext():
        genesis_hash = read_genesis_hash(rpc)
        chain_id = rpc.chain_id()
    helpers = [*_helpers(unit, account, host)]
    return Source(
        unit=unit,
        program=raw["binary"],
        program_sha256=str(raw["files"]["binary_sha256"]),
        user=client.user,
        group=client.group,
        home=home,
        directories=directories,
        arguments=[word for flag in flags for word in flag.arguments],
        environment=environment,
        files=[
            *(_file(unit, path, account, contents=contents) for path in paths),
            *_own_settings(client, flags, account, contents=contents),
        ],
        jwt_file=jwt_file,
        genesis_file=genesis_file,
        bytes=client.bytes,
        address=address,
        genesis_hash=genesis_hash,
        chain_id=chain_id,
        ports=sorted(
            {sock.port for sock in listening_sockets_of(raw["process"]["pid"] if raw["process"] else 0, host.proc)}
            | {port for helper in helpers for port in helper.ports}
        ),
        jwt="" if contents else make_jwt((_read_as_client(jwt_file, account) or b"").decode("ascii", "replace")),
        root=root,
        tree=_tree_identity(root) if root else "",
        helpers=helpers,
    )


def read_chain_file(unit: str) -> File | None:
    """Return the chain file that a client's unit names, also if ``read`` refuses that client."""
    raw, _root = client_unit.read_unit(unit)
    flag = find_chain_flag(raw["arguments"])
    if flag is None:
        return None
    path = client_unit.resolve_path(unit, raw, flag.name, (flag.value or "").removeprefix(LIGHT_CHAIN))
    return _file(unit, path, unit_command.rights_of(raw["account"]), contents=True)


def find_unit(engine_url: str, host: discovery.Host) -> str:
    """Return the unit of the client behind an Engine API. Raise SourceError if it has none."""
    return _client_of(_unit_serving(engine_url, host), host)


def _tree_identity(root: str) -> str:
    """Return the identity of a root directory, which has to belong to root."""
    exposed = exposure(root, None)
    if exposed:
        raise SourceError(
            f"An account other than root can change {root}: {exposed.reason}. To fix it: {exposed.remedy}"
        )
    return image_root.fingerprint(root)


def _client_of(unit: str, host: discovery.Host) -> str:
    """Return the client's unit if ``unit`` is one of its sidecars, otherwise ``unit``."""
    properties = systemd.show(f"{unit}.service", ["RootDirectory", "PartOf"], run=host.run)
    client = str(properties.get("PartOf") or "").removesuffix(".service")
    return client if client and properties.get("RootDirectory") == image_root.root_of(unit) else unit


def _helpers(client: str, account: Account, host: discovery.Host) -> Iterator[Helper]:
    """Yield the sidecars that were adopted together with the client. Other units are not copied."""
    parts = systemd.show(f"{client}.service", ["ConsistsOf"], run=host.run).get("ConsistsOf") or ""
    for service in parts.split():
        unit = service.removesuffix(".service")
        properties = systemd.show(
            service, ["RootDirectory", "FragmentPath", "EnvironmentFiles", "MainPID"], run=host.run
        )
        root, path = image_root.root_of(unit), properties.get("FragmentPath") or ""
        if properties.get("RootDirectory") != root:
            continue
        exposed = exposure(path, None)
        if exposed:
            raise SourceError(
                f"An account other than root can change {path}: {exposed.reason}. To fix it: {exposed.remedy}"
            )
        # "/etc/NAME.env (ignore_errors=no)"
        environment_file = str(properties.get("EnvironmentFiles") or "").partition(" (")[0]
        variables = read_environment_file(environment_file, account) if environment_file else {}
        yield Helper(
            unit=unit,
            text=(read_bytes(from_unit(path)) or b"").decode(),
            environment_file=environment_file,
            environment=[f"{name}={value}" for name, value in variables.items()],
            root=root,
            tree=_tree_identity(root),
            ports=sorted({sock.port for sock in listening_sockets_of(properties.get("MainPID") or 0, host.proc)}),
        )


def with_client_rights_for(path: str, account: Account, work: t.Callable[[TrustedPath], T]) -> T:
    """Run ``work(path)`` as root, or as ``account`` if any account other than root can redirect the path."""
    is_exposed = exposure(path, None, content=False)
    return with_account(account if is_exposed else Account(os.geteuid(), os.getegid()), path, work)


def exposed_to_root(paths: Iterable[str], account: Account) -> str:
    """If the client runs as root, return how another account can change one of the paths. Otherwise return ""."""
    weaknesses = (exposure(path, None) for path in paths if account.uid == 0)
    return next((exposed.reason for exposed in weaknesses if exposed), "")


def _unit_serving(engine_url: str, host: discovery.Host) -> str:
    """Return the unit of the process that listens at the Engine API."""
    port = urlsplit(engine_url).port or 8551
    sockets = listening_sockets(host.proc)
    name, _bracket, pid = find_listeners({port: sockets.get(port, set())}, host.proc).get(str(port), "").rpartition("[")
    process = origin.read(int(pid.rstrip("]")), run=host.run, proc=host.proc) if pid else None
    if process is None:
        raise SourceError(
            f"No process on this host listens at {engine_url}. Set evnode_execution_service to the execution client's "
            f"unit, {_BY_HAND}"
        )
    if process.kind == origin.UNIT and name != "docker-proxy":
        return str(process.unit).removesuffix(".service")
    started = origin.describe(origin.as_facts(process))
    if name == "docker-proxy":
        _code, names, _errors = origin.engine_runner("docker", None, run=host.run)(
            "ps", "--filter", f"publish={port}", "--format", "{{.Names}}"
        )
        started = f"in the docker container {printable(names) or 'behind docker-proxy'}"
    raise SourceError(
        f"The execution client at {engine_url} runs {started} instead of a systemd unit. Start the same binary or "
        "image on every new host, with the same genesis file, JWT secret and ports, and an empty data directory."
    )


def _require_root_configured(unit: str, raw: t.Mapping[str, t.Any], account: Account) -> None:
    if raw["arguments"] != raw["arguments_by_root"]:
        files = ", ".join(file["path"] for file in raw["unit_settings"]["exposed_files"])
        raise SourceError(
            f"Part of the command line of {unit}.service comes from {files}, which an account other than root can "
            f"write. Move it into ExecStart= of the unit, {_BY_HAND}"
        )
    binary, wrapper = raw["binary"], raw["wrapper"]
    if wrapper and not wrapper["binary_by_root"]:
        raise SourceError(
            f"{unit}.service starts the client through {wrapper['command']}, so {raw['account']['user']} may have "
            f"chosen the binary that runs, {printable(binary)}. Put the client's command line into ExecStart=, "
            f"{_BY_HAND}"
        )
    if not with_client_rights_for(binary, account, is_elf):
        raise SourceError(
            f"ExecStart= of {unit}.service runs the script {binary} instead of the client binary. Put the client's "
            f"command line into the unit, {_BY_HAND}"
        )


def is_elf(path: TrustedPath) -> bool:
    with open_regular(path) as handle:
        return handle.read(4) == b"\x7fELF"


def _is_identity(flag: Flag) -> bool:
    announces_address = flag.name == "nat" and str(flag.value).startswith("extip")
    return flag.name in _IDENTITY_FLAGS or announces_address


def _environment(unit: str, raw: t.Mapping[str, t.Any], account: Account) -> list[str]:
    """Return the variables of the unit, those in its environment files too."""
    variables = dict(assignment.partition("=")[::2] for assignment in raw["unit_settings"]["environment"])
    for name in raw["unit_settings"]["environment_files"]:
        variables.update(read_environment_file(name.lstrip("-"), account))
    flags = sorted(name for name in variables if name.startswith("GETH_"))
    if flags:
        raise SourceError(
            f"{unit}.service sets client flags through its environment: {', '.join(flags)}. Move them into "
            f"ExecStart=, {_BY_HAND}"
        )
    return [f"{name}={value}" for name, value in variables.items() if name not in CODE_LOADING]


def _refuse_own_addresses(unit: str, texts: Sequence[str], addresses: Sequence[str], member_address: str) -> None:
    """Refuse an address that only this host has, and that would be copied unchanged to a new member."""
    for address in addresses:
        if ipaddress.ip_address(address).is_loopback:
            continue
        for text in texts:
            if not contains_address(text, address):
                continue
            if address != member_address or f"@{address}" in text or f"@[{address}]" in text:
                raise SourceError(
                    f"{unit}.service uses the address {address}, which only this host has. Replace it with 127.0.0.1 "
                    f"or 0.0.0.0, remove the flag, {_BY_HAND}"
                )


def _paths(
    unit: str, flags: Sequence[Flag], raw: t.Mapping[str, t.Any], data_dir: str, account: Account
) -> tuple[dict[str, str], list[str], list[Flag]]:
    """Return the files to copy by flag, the client's directories, and the flags with absolute paths.

    Raises SourceError if a flag refers to a file that is not copied.
    """
    files, directories, absolute = {}, [data_dir], []
    for flag in flags:
        prefix = LIGHT_CHAIN if flag.is_light_chain else ""
        value = (flag.value or "").removeprefix(prefix)
        # The name of a network may also be that of a file in the working directory.
        is_copied = flag.names_copied_file or (flag.name in COPIED_FLAGS and "/" not in (flag.value or "/"))
        if is_copied and _LEAVES_SUBDIRECTORY.match(value):
            raise SourceError(
                f"{unit}.service uses --{flag.name} with a relative path that contains '..', which a container may "
                f"have chosen before it was adopted. Replace it with an absolute path, {_BY_HAND}"
            )
        path = os.path.normpath(os.path.join(raw["working_directory"], value)) if is_copied else value
        if flag.name == "log.file":
            path = os.path.dirname(path)
        is_file = os.path.isabs(path) and _kind_and_owner(path, account)[0] == stat.S_IFREG
        if is_file and is_copied:
            files[flag.name] = client_unit.resolve_path(unit, raw, flag.name, value)
            flag = flag._replace(value=prefix + path, arguments=[f"--{flag.name}", prefix + path])
        elif os.path.isabs(path) and not f"{os.path.normpath(path)}/".startswith(f"{data_dir}/"):
            if is_file:
                raise SourceError(
                    f"{unit}.service uses --{flag.name} {path}, which may be specific to this host. Only the genesis "
                    f"file and the JWT secret are copied. Remove the flag, {_BY_HAND}"
                )
            if _is_owned_directory(path, account):
                directories.append(os.path.normpath(path))
        absolute.append(flag)
    return files, directories, absolute


def _kind_and_owner(path: str, account: Account) -> list[int]:
    """Return the file type and owner from stat(2), or zeros if the account cannot see the path."""

    def stat_path(path: str) -> list[int]:
        try:
            status = os.stat(path)
        except OSError:
            return [0, 0]
        return [stat.S_IFMT(status.st_mode), status.st_uid]

    return with_account(account, path, stat_path)


def _is_owned_directory(path: str, account: Account) -> bool:
    return not is_system_dir(path) and _kind_and_owner(path, account) == [stat.S_IFDIR, account.uid]


def read_environment_file(path: str, account: Account) -> dict[str, str]:
    """Return the variables of an ``EnvironmentFile=``, which systemd reads as root."""
    content = with_client_rights_for(
        path, account, lambda trusted_path: read_bytes(trusted_path, max_bytes=MAX_FILE_BYTES)
    )
    return unit_file.parse_environment_file((content or b"").decode("utf-8", "replace"))


def _read_as_client(path: str, account: Account) -> bytes | None:
    """Read a file that the command line names, as the client: ``adopt`` takes the command line from a container."""
    return read_file(account, path, max_bytes=MAX_FILE_BYTES)


def _own_settings(
    client: client_unit.ClientUnit, flags: Sequence[Flag], account: Account, *, contents: bool
) -> Iterator[File]:
    """Yield the settings that reth keeps in its data directory. They include which peers it admits."""
    if client.kind != "reth":
        return
    named = [flag.value for flag in flags if flag.name == "config" and flag.value and os.path.isabs(flag.value)]
    path = next(reversed(named), os.path.join(client.root, SETTINGS))
    content = _read_as_client(path, account)
    if content is not None:
        yield _file_entry(path, content, contents=contents)


def _file(unit: str, path: str, account: Account, *, contents: bool) -> File:
    size = with_account(account, path, lambda file: os.path.getsize(file) if os.path.isfile(file) else 0)
    if size > MAX_GENESIS_BYTES:
        raise SourceError(
            f"{path} of {unit}.service is larger than {MAX_GENESIS_BYTES >> 20} MiB, so it is not copied. Install an "
            "execution client on every new host manually."
        )
    content = read_file(account, path, max_bytes=MAX_GENESIS_BYTES)
    if content is None:
        raise SourceError(
            f"Cannot find {path}, which the client of {unit}.service was set up with. Restore that file, {_BY_HAND}"
        )
    return _file_entry(path, content, contents=contents)


def _file_entry(path: str, content: bytes, *, contents: bool) -> File:
    return File(path, hashlib.sha256(content).hexdigest(), base64.b64encode(content).decode() if contents else "")
