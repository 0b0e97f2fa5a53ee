# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the highest Raft log index of each member, to detect a member that was restored from a backup.

The watch service of every member keeps a record, as its own dynamic systemd user. The indexes come from the Raft ports,
which have no authentication, so an index that is too high proves nothing.
"""

from __future__ import annotations

import contextlib
import json
import time
import typing as t

from .._node.raft_probe import RaftProbeError, query_member
from .._system.files import FileError, read_bytes, write_atomic
from .._system.json_text import parse_json
from .._system.service_names import WATCH, service_name
from .._system.trusted_path import TrustedPath, join

_NAME = "raft-logs.json"
STATE_DIRECTORIES = TrustedPath("/var/lib")
"""Where systemd creates a unit's ``StateDirectory=``."""
_MAX_RECORD_BYTES = 1 << 20


class RaftLogs(t.NamedTuple):
    """The cluster whose Raft logs are recorded."""

    cluster: int
    members: t.Mapping[str, str]
    """Raft addresses by node ID, including this host's member."""


class RaftRecord:
    """The record in ``directory`` of the highest index seen for each member of the cluster."""

    def __init__(self, directory: TrustedPath, logs: RaftLogs, *, now: t.Callable[[], float] = time.time) -> None:
        self._path, self._logs, self._now = join(directory, _NAME), logs, now
        cluster, members = _read_record(self._path)
        self._members = members if cluster == logs.cluster else {}
        self._written = dict(self._members)

    def update(self) -> None:
        """Query every member and save any higher index. Raises FileError."""
        for node_id, address in self._logs.members.items():
            with contextlib.suppress(RaftProbeError):
                member = query_member(address)
                highest = self._members.get(node_id, {"index": 0})["index"]
                if member.node_id == node_id and member.last_index > highest:
                    self._members[node_id] = {"index": member.last_index, "at": int(self._now())}
        if self._members == self._written:
            return
        record = {"cluster": self._logs.cluster, "members": self._members}
        try:
            write_atomic(self._path, json.dumps(record, sort_keys=True).encode(), mode=0o600)
        except (FileError, OSError) as exc:
            raise FileError(f"{exc}. After an outage, a member with an outdated Raft log may go undetected") from exc
        self._written = dict(self._members)


def state_directory(unit: str) -> str:
    """Return the ``StateDirectory=`` of the watch service of ``unit``."""
    return service_name(WATCH, unit)


def record_path(unit: str, state_directories: TrustedPath = STATE_DIRECTORIES) -> TrustedPath:
    return join(state_directories, state_directory(unit), _NAME)


def highest_indexes(unit: str, state_directories: TrustedPath = STATE_DIRECTORIES) -> dict[str, int]:
    """Return the highest index that this host has seen in each member's Raft log, by node ID.

    Node IDs differ between clusters. The result is empty if the record is missing or corrupt.
    """
    _cluster, members = _read_record(record_path(unit, state_directories))
    return {node_id: entry["index"] for node_id, entry in members.items()}


def _read_record(path: TrustedPath) -> tuple[int, dict[str, dict[str, int]]]:
    """Return the cluster number, and the index and time by node ID; ``(0, {})`` if there is no valid record."""
    try:
        # Root reads it too, and the directory belongs to the account of the watch service.
        record = parse_json(read_bytes(path, max_bytes=_MAX_RECORD_BYTES, follow_link=False) or b"{}")
        members = {
            str(node_id): {"index": int(entry["index"]), "at": int(entry["at"])}
            for node_id, entry in record["members"].items()
        }
        return int(record["cluster"]), members
    except (FileError, ValueError, KeyError, TypeError, AttributeError):
        return 0, {}
