# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read an execution client's systemd unit: its account, its data directory, and the files that are not copied."""

from __future__ import annotations

import os
import typing as t
from collections.abc import Mapping, Sequence

from .._node import flags as _node_flags
from .._node.client_flags import SECRET_FILE_FLAGS, parse_flags
from .._proxy.client_peers import FLAGS_VARIABLE, VERSION_VARIABLE
from .._system import disk
from .._system.as_account import as_account
from .._system.errors import HaError, printable
from .._system.paths import CONFIG_DIR
from .._system.unit_file import split_variable
from .._system.unit_writer import variables_from
from .._types.readings import Raw
from . import discovery, unit_command
from .discovery import Host


class ClientUnitError(HaError):
    """The unit does not run an execution client whose data can be copied."""


class UnknownClientError(ClientUnitError):
    """The unit does not run a known execution client."""


class ClientKind(t.NamedTuple):
    """A type of client: the directory of its databases below the data directory, and its host-specific files."""

    word: str
    subdirectory: str
    host_files: tuple[str, ...]


# go-ethereum keeps its chain in <datadir>/geth, next to the operator's keystore. reth keeps its databases in <datadir>
# itself (db, static_files, rocksdb). The secrets, locks and sockets of both are in the store copy's NEVER_COPIED.
_KINDS = (
    ClientKind(
        "reth",
        "",
        ("logs", "pprof", "reth.toml", "invalid_block_hooks", "exex", "blobstore", "txpool-transactions-backup.rlp"),
    ),
    ClientKind("geth", "geth", ("nodekey", "nodes", "transactions.rlp", "blobpool")),
)

# geth's flag for the minimum free disk space. Unlike the other datadir.* flags, it is not a path.
_MIN_FREE_DISK_FLAG = "datadir.minfreedisk"


class ClientUnit(t.NamedTuple):
    """An execution client. ``exclude`` has file name patterns, and ``bytes`` is the disk usage of the copied files."""

    unit: str
    active: bool
    user: str
    group: str
    kind: str
    data_dir: str
    root: str
    exclude: list[str]
    bytes: int
    secret_files: Sequence[str] = ()


def read(unit: str, *, host: Host | None = None) -> ClientUnit:
    """Read a client's unit for a copy. Raise ClientUnitError unless all its data is in one known directory."""
    raw, _root = read_unit(unit, host=host)
    client = describe(unit, raw)
    if problem := find_copy_problem(unit, _command_of(raw)):
        raise ClientUnitError(problem)
    return client


def find_copy_problem(unit: str, command: Mapping[str, t.Any]) -> str | None:
    """Return why a copy of the client's data directory would miss part of its data, None if it would not.

    ``command``: see ``unit_command.read_command``.
    """
    try:
        directory = _require_data_dir(unit, command)
    except ClientUnitError as exc:
        return exc.message
    flags = sorted({word.partition("=")[0] for word in command["argv"]})
    elsewhere = [
        flag for flag in flags if flag.lstrip("-").startswith("datadir.") and flag.lstrip("-") != _MIN_FREE_DISK_FLAG
    ]
    if elsewhere:
        return f"{unit}.service uses {', '.join(elsewhere)}, so a copy of {directory} could miss part of its data"
    return None


def read_unit(unit: str, *, host: Host | None = None) -> tuple[Raw, str]:
    """Return the result of ``discovery.read`` for a client's unit, and the root directory in which it runs."""
    raw = discovery.read(unit, CONFIG_DIR, {}, host=host)
    root = str(raw["properties"].get("RootDirectory") or "").rstrip("/")
    if root and raw["binary"]:
        raw = discovery.read(unit, CONFIG_DIR, {"binary": root + raw["binary"]}, host=host)
    return _without_peer_flags(raw), root


def _without_peer_flags(raw: Raw) -> Raw:
    """Leave out what the collection has added for this host's peers: it is valid on no other host."""
    settings = raw["unit_settings"]
    variables = variables_from(settings["environment"])
    added = split_variable(variables.get(FLAGS_VARIABLE, ""))
    if added and raw["arguments"][-len(added) :] == added:
        raw["arguments"], raw["arguments_by_root"] = (
            raw["arguments"][: -len(added)],
            raw["arguments_by_root"][: -len(added)],
        )
    own = (f"{FLAGS_VARIABLE}=", f"{VERSION_VARIABLE}=")
    settings["environment"] = [assignment for assignment in settings["environment"] if not assignment.startswith(own)]
    return raw


def describe(unit: str, raw: t.Mapping[str, t.Any]) -> ClientUnit:
    """Build the client from the result of ``discovery.read``. Raise ClientUnitError if the unit runs no client."""
    if raw["properties"].get("LoadState") != "loaded":
        raise ClientUnitError(
            f"evnode_execution_service names {unit}.service, but there is no such unit. Correct that setting, or "
            "install the execution client as that unit"
        )
    kind = _require_kind(unit, raw["binary"])
    directory = _require_data_dir(unit, _command_of(raw))
    root = os.path.normpath(os.path.join(directory, kind.subdirectory))
    account = raw["account"]
    return ClientUnit(
        unit,
        raw["properties"].get("ActiveState") == "active",
        account["user"],
        account["group"] or account["user"],
        kind.word,
        directory,
        root,
        list(kind.host_files),
        as_account(unit_command.rights_of(account), lambda: disk.allocated_bytes(root)) or 0,
        [
            os.path.join(raw["working_directory"], flag.value)
            for flag in parse_flags(raw["arguments"])
            if flag.name in SECRET_FILE_FLAGS and flag.value
        ],
    )


def _command_of(raw: Mapping[str, t.Any]) -> dict[str, t.Any]:
    return {
        "argv": raw["arguments"],
        "argv_by_root": raw["arguments_by_root"],
        "exposed_files": raw["unit_settings"]["exposed_files"],
    }


def _require_data_dir(unit: str, command: Mapping[str, t.Any]) -> str:
    directory = data_dir(command["argv"])
    if directory != data_dir(command["argv_by_root"]):
        files = ", ".join(file["path"] for file in command["exposed_files"])
        raise ClientUnitError(
            f"{unit}.service takes --datadir from {files}, which accounts other than root can write. Put it into "
            "ExecStart= of the unit, and run systemctl daemon-reload"
        )
    if not directory or not os.path.isabs(directory):
        raise ClientUnitError(
            f"The command line of {unit}.service needs --datadir with an absolute path, but has {directory or 'none'}. "
            "Add it there"
        )
    return directory


def resolve_path(unit: str, raw: t.Mapping[str, t.Any], flag: str, value: str) -> str:
    """Return the absolute path in a flag of the client. Raises ClientUnitError if its account can have chosen it.

    Below a start script, the account chooses the working directory. Only its own data directory is accepted then.
    """
    path = os.path.normpath(os.path.join(raw["working_directory"], value))
    if os.path.isabs(value) or not raw["wrapper"] or raw["wrapper"]["directory_by_root"]:
        return path
    directory = data_dir(raw["arguments_by_root"])
    if directory and path.startswith(f"{os.path.normpath(directory)}/"):
        return path
    raise ClientUnitError(
        f"{unit}.service starts the client through {raw['wrapper']['command']} with --{flag} {printable(value)}, a "
        f"relative path. {raw['account']['user']} can choose the directory that it is resolved against. Use an "
        "absolute path, and restart the client"
    )


def kind_of(binary: str) -> ClientKind | None:
    """Identify the client by the name of its binary."""
    return next((kind for kind in _KINDS if kind.word in os.path.basename(binary)), None)


def _require_kind(unit: str, binary: str) -> ClientKind:
    kind, name = kind_of(binary), os.path.basename(binary)
    if kind:
        return kind
    raise UnknownClientError(
        f"{unit}.service runs {name or 'no binary'}, but only the data of geth and reth can be copied"
    )


def data_dir(arguments: Sequence[str]) -> str | None:
    """Return the data directory in a command line."""
    # Go also accepts flags with a single dash.
    doubled = [f"-{word}" if word.startswith("-datadir") else word for word in arguments]
    return _node_flags.application_value(doubled, ["datadir"])
