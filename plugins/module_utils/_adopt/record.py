# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of an adoption: which process is replaced by a unit, where its home lies, and how far the move has got.

It is on disk before each step, so that the next process, also after a boot, knows whether to finish or to go back.
"""

from __future__ import annotations

import dataclasses
import json
import typing as t

from .._system.errors import HaError
from .._system.files import read_bytes, write_atomic
from .._system.trusted_path import TrustedPath, join

RECORD = "record.json"
# The phases. In ADOPTING and RETURNING a process of the host is at work, or will be after a boot.
ADOPTING = "adopting"
ADOPTED = "adopted"
RETURNING = "returning"
RETURNED = "returned"

OwnData = t.NewType("OwnData", str)
"""A directory that the old process can write, as ``adopt_data.require_own_data`` has verified."""


class AdoptError(HaError):
    """A sequencer cannot be moved into a unit, or back, or has not made a block there."""


@dataclasses.dataclass(frozen=True)
class ProcessId:
    """``started`` tells a process from a later one with the same ``pid`` (clock ticks since boot)."""

    pid: int
    started: int


@dataclasses.dataclass(frozen=True)
class OldProcess:
    """The process that made blocks before, and what is needed to start it again.

    ``wrappers`` are its parents in the container, which could start it again. ``container``, the id of
    the container, is empty for a process that runs on the host itself; only then the fields after ``restart_policy``
    count.
    """

    node: ProcessId
    wrappers: tuple[ProcessId, ...]
    container: str
    name: str
    """What messages call it."""
    container_name: str
    rpc_address: str
    """Where the node answers in its own network."""
    ports: tuple[int, ...]
    """TCP ports of the host that the engine holds while the container runs."""
    restart_policy: str
    program: str
    arguments: tuple[str, ...]
    environment: tuple[str, ...]
    directory: str
    uid: int
    gid: int
    groups: tuple[int, ...]
    engine: str = "docker"
    started_by: str = ""
    """The unit that runs the container, as one that Quadlet has made; it gets a new container at each start."""

    @property
    def container_now(self) -> str:
        """Return the name or id of the container at this moment."""
        return self.container_name if self.started_by else self.container


@dataclasses.dataclass(frozen=True)
class Home:
    """The node's home, which is at ``before`` while the old process may write it, and at ``after`` while the unit may.

    ``inode`` identifies the directory in both places, which are on one device. ``uid`` and ``gid`` are its owner of
    before.
    """

    before: OwnData
    after: str
    inode: int
    uid: int
    gid: int


@dataclasses.dataclass(frozen=True)
class OldHelper:
    """A program between node and client, which shares the client's network and keeps no data."""

    unit: str
    old: OldProcess
    files: tuple[str, ...]

    @property
    def service(self) -> str:
        return f"{self.unit}.service"


@dataclasses.dataclass(frozen=True)
class OldClient:
    """The execution client, which moves with the node from its container into a unit.

    ``home`` is its data directory. One on a disk of its own has the same path ``before`` and ``after``.
    """

    unit: str
    old: OldProcess
    home: Home
    uid: int
    gid: int
    url: str
    """Where the unit answers."""
    files: tuple[str, ...]
    helpers: tuple[OldHelper, ...] = ()
    """Their units start and stop with the client's."""

    @property
    def service(self) -> str:
        return f"{self.unit}.service"

    @property
    def programs(self) -> tuple[OldClient | OldHelper, ...]:
        """Return the client and all that belongs to it, in the order of their start."""
        return (self, *self.helpers)


@dataclasses.dataclass(frozen=True)
class Block:
    height: int
    hash: str


@dataclasses.dataclass(frozen=True)
class Adoption:
    unit: str
    run: str
    phase: str
    old: OldProcess
    home: Home
    store: str
    """The directory of the node's databases, relative to its home."""
    uid: int
    """The account of the unit."""
    gid: int
    rpc_address: str
    patience_s: float
    """Longest time until the next block, in the unit and in the old process."""
    files: tuple[str, ...]
    """What was written for the unit and holds secrets; it is removed when the old process has the home again."""
    stopping: bool = False
    """Whether the old process may have been told to end."""
    block: Block | None = None
    """The newest block that was seen before the stop."""
    reason: str = ""
    pause_s: float | None = None
    client: OldClient | None = None
    forwards: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    """Addresses for containers that stay, and where the units listen."""
    subnets: t.Sequence[str] = ()
    """The networks of the old containers, from which these addresses may be used."""
    compose: tuple[str, ...] = ()
    """What has to be added to a Compose file: a sentence, and the lines."""

    @property
    def service(self) -> str:
        return f"{self.unit}.service"


def folder(state_dir: TrustedPath, unit: str) -> TrustedPath:
    """Return the directory of the record, for root only: the old process may have secrets in its environment."""
    return join(state_dir, unit, "adoption")


def load(path: TrustedPath) -> Adoption | None:
    """Return the record in a folder, None if there is none."""
    content = read_bytes(join(path, RECORD))
    if content is None:
        return None
    values: dict[str, t.Any] = json.loads(content)
    block, client = values["block"], values.get("client")
    return Adoption(
        **{
            **_parts(values),
            "block": Block(**block) if block else None,
            "client": _client(client) if client else None,
            "subnets": tuple(values.get("subnets", ())),
            "compose": tuple(values.get("compose", ())),
        }
    )


def _client(values: dict[str, t.Any]) -> OldClient:
    helpers = tuple(OldHelper(**_parts(helper)) for helper in values.get("helpers", ()))
    return OldClient(**{**_parts(values), "helpers": helpers})


def _parts(values: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return the fields that all programs have in common, with their types."""
    old: dict[str, t.Any] = values["old"]
    old.update({name: tuple(value) for name, value in old.items() if isinstance(value, list)})
    old.update(node=ProcessId(**old["node"]), wrappers=tuple(ProcessId(**wrapper) for wrapper in old["wrappers"]))
    home = {"home": Home(**values["home"])} if "home" in values else {}
    return {**values, **home, "old": OldProcess(**old), "files": tuple(values["files"])}


def save(path: TrustedPath, adoption: Adoption, **changes: t.Any) -> Adoption:
    """Write the record with some values changed, and return it once it is on disk."""
    adoption = dataclasses.replace(adoption, **changes)
    write_atomic(join(path, RECORD), json.dumps(dataclasses.asdict(adoption)).encode(), mode=0o600)
    return adoption
