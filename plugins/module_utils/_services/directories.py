# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the directories of the node, its execution client and the services. Only root can find those of the client."""

from __future__ import annotations

import os
import typing as t

from .._execution_client.source import find_unit
from .._facts import client_unit, discovery
from .._member.disks import DIRECTORIES, Directories, read_directories, record_path
from .._member.raft_record import STATE_DIRECTORIES, state_directory
from .._member.store import locate
from .._node.client_flags import parse_flags
from .._proxy.client_peers import read_peers
from .._system.errors import HaError
from .._system.trusted_path import join, parent

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._types.readings import Raw

_RETH_DATABASES = ("db", "static_files", "rocksdb")
"""Each may be a volume of its own, or a link to one."""
_LOG_FLAGS = ("log.file", "log.file.directory")


def find(member: Member) -> Directories:
    path, node = record_path(member.unit, member.config_dir), member.profile
    watch_state = f"{STATE_DIRECTORIES}/private/{state_directory(member.unit)}"
    directories = Directories(
        node=_resolve([locate(str(node["db_path"])), member.raft_dir, node["home"]]),
        services=_resolve([member.state, watch_state, parent(path), os.path.dirname(member.run_dir)]),
    )
    return _add_client(member, directories) if node.get("execution") else directories


def install(member: Member, directories: Directories, *, check: bool) -> list[str]:
    """Write the record, and return the changes. The services read it at each measurement, and need no restart."""
    directory = join(member.config_dir, member.unit)
    return DIRECTORIES.write(directory, directories, check=check) if os.path.isdir(directory) else []


def _resolve(paths: t.Iterable[str]) -> list[str]:
    return list(dict.fromkeys(map(os.path.realpath, paths)))


def _add_client(member: Member, directories: Directories) -> Directories:
    """Keep the recorded client if its unit is unknown, as while it is stopped and not in the inventory."""
    try:
        unit = _find_client_unit(member)
        raw, _root = client_unit.read_unit(unit)
    except HaError:
        recorded = read_directories(member.unit, member.config_dir)
        return directories._replace(client=recorded.client, client_unit=recorded.client_unit)
    paths = _list_client_directories(raw)
    return directories._replace(client=_resolve(paths), client_unit=unit if paths else None)


def _list_client_directories(raw: Raw) -> list[str]:
    arguments = raw["arguments_by_root"]
    data_dir, kind = client_unit.data_dir(arguments), client_unit.kind_of(raw["binary"])
    paths = [data_dir] if data_dir else []
    if data_dir and kind and kind.word == "reth":
        paths += [os.path.join(data_dir, name) for name in _RETH_DATABASES]
    paths += [
        flag.value
        for flag in parse_flags(arguments)
        if flag.value and os.path.isabs(flag.value) and (flag.name.startswith("datadir.") or flag.name in _LOG_FLAGS)
    ]
    return [os.path.join(raw["working_directory"], path) for path in paths]


def _find_client_unit(member: Member) -> str:
    if member.client:
        return member.client.unit
    peers = read_peers(member.unit, member.state_dir)
    return peers.client_unit if peers else find_unit(member.execution_url("engine_url"), discovery.Host())
