# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of an adoption: the process that a unit replaces, the location of its home, and the phase of the move.

It is saved before each step, so that the next process knows whether to finish or to roll back, even after a reboot.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._records.store import Record
from .._system.errors import HaError
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .._types.adoption import Peer
    from .._types.compose import Services

RECORD = "record.json"
# The phases. In ADOPTING and RETURNING, the unit of the move is running, or will be after a reboot.
ADOPTING = "adopting"
ADOPTED = "adopted"
RETURNING = "returning"
RETURNED = "returned"

OwnData = t.NewType("OwnData", str)
"""A directory that the old process can write, as ``data_directory.require_own_data`` has verified."""


class AdoptError(HaError):
    """A sequencer cannot be moved into a unit or back, or has not produced a block after the move."""


@dataclasses.dataclass(frozen=True)
class ProcessId:
    """``started``, in clock ticks since boot, distinguishes a process from a later one with the same ``pid``."""

    pid: int
    started: int


@dataclasses.dataclass(frozen=True)
class OldProcess:
    """The process that ran before the adoption, and what is needed to restart it.

    ``wrappers`` are its parents in the container, which could restart it. ``container`` is the container's ID, and is
    empty for a process that runs directly on the host. The fields from ``program`` to ``groups`` are used to restart
    such a process.
    """

    node: ProcessId
    wrappers: tuple[ProcessId, ...]
    container: str
    name: str
    """Its name in messages."""
    container_name: str
    rpc_address: str
    """The RPC address in the node's own network namespace."""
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
    """The unit that runs the container, for example from Quadlet. It creates a new container at each start."""

    @property
    def container_now(self) -> str:
        """Return the name or id of the container at this moment."""
        return self.container_name if self.started_by else self.container


@dataclasses.dataclass(frozen=True)
class Home:
    """The node's home: at ``before`` while the old process may write it, and at ``after`` while the unit may.

    ``inode`` identifies the directory at both paths, which are on the same device. ``uid`` and ``gid`` are its original
    owner.
    """

    before: OwnData
    after: str
    inode: int
    uid: int
    gid: int


@dataclasses.dataclass(frozen=True)
class OldHelper:
    """A stateless sidecar between node and client, which shares the client's network."""

    unit: str
    old: OldProcess
    files: tuple[str, ...]

    @property
    def service(self) -> str:
        return f"{self.unit}.service"


@dataclasses.dataclass(frozen=True)
class OldClient:
    """The execution client, which moves from its container into a unit together with the node.

    ``home`` is its data directory. If that is on a separate disk, ``before`` and ``after`` are the same.
    """

    unit: str
    old: OldProcess
    home: Home
    uid: int
    gid: int
    url: str
    """The JSON-RPC URL of the unit."""
    files: tuple[str, ...]
    helpers: tuple[OldHelper, ...] = ()
    """Their units start and stop with the client's."""

    @property
    def service(self) -> str:
        return f"{self.unit}.service"

    @property
    def components(self) -> tuple[OldClient | OldHelper, ...]:
        """The client and its sidecars, in start order."""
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
    """Timeout for the next block, both in the unit and in the old process."""
    files: tuple[str, ...]
    """The unit's files that contain secrets. A rollback removes them."""
    stopping: bool = False
    """Whether the old process may have been sent SIGTERM."""
    block: Block | None = None
    """The newest block that was seen before the stop."""
    reason: str = ""
    pause_s: float | None = None
    client: OldClient | None = None
    forwards: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    """Forwards for the remaining containers: the units' addresses, by the addresses that containers connect to."""
    subnets: t.Sequence[str] = ()
    """The networks of the old containers, from which these addresses may be used."""
    compose: tuple[str, ...] = ()
    """What has to be added to the Compose files: for each project, a sentence and the lines."""
    compose_undo: tuple[str, ...] = ()
    """The same for the undo. Empty if it was not recorded."""
    compose_edits: t.Mapping[str, Services] = dataclasses.field(default_factory=dict)
    """``compose`` as data, by project. Empty if only the operator can make the changes."""
    published: t.Sequence[str] = ()
    """The addresses in ``forwards`` at which the old containers had published a port."""
    peers: t.Sequence[Peer] = ()
    """The P2P peers from before the last move."""

    @property
    def service(self) -> str:
        return f"{self.unit}.service"


def record_directory(state_dir: TrustedPath, unit: str) -> TrustedPath:
    """Return the record's directory. Only root can read it, because the old environment may contain secrets."""
    return join(state_dir, unit, "adoption")


def load(path: TrustedPath) -> Adoption | None:
    """Return the record in a directory, None if there is none."""
    return _RECORD.read(path)


def _from_fields(values: dict[str, t.Any]) -> Adoption:
    block, client = values["block"], values.get("client")
    return Adoption(
        **{
            **_common_fields(values),
            "block": Block(**block) if block else None,
            "client": _load_client(client) if client else None,
            "subnets": tuple(values.get("subnets", ())),
            **{name: tuple(values.get(name, ())) for name in ("compose", "compose_undo", "published", "peers")},
        }
    )


_RECORD = Record(RECORD, _from_fields)


def _load_client(values: dict[str, t.Any]) -> OldClient:
    helpers = tuple(OldHelper(**_common_fields(helper)) for helper in values.get("helpers", ()))
    return OldClient(**{**_common_fields(values), "helpers": helpers})


def _common_fields(values: dict[str, t.Any]) -> dict[str, t.Any]:
    """Convert the fields that node, client and sidecars have in common to their types."""
    old: dict[str, t.Any] = values["old"]
    old.update({name: tuple(value) for name, value in old.items() if isinstance(value, list)})
    old.update(node=ProcessId(**old["node"]), wrappers=tuple(ProcessId(**wrapper) for wrapper in old["wrappers"]))
    home = {"home": Home(**values["home"])} if "home" in values else {}
    return {**values, **home, "old": OldProcess(**old), "files": tuple(values["files"])}


def save(path: TrustedPath, adoption: Adoption, **changes: t.Any) -> Adoption:
    """Write the record with some values changed, and return it once it is on disk."""
    adoption = dataclasses.replace(adoption, **changes)
    _RECORD.write(path, adoption)
    return adoption


def read_phase(state_dir: TrustedPath, unit: str) -> str | None:
    """Return the phase of a unit's adoption, None if it was never adopted. A damaged record stops only its undo."""
    adoption = _RECORD.find(record_directory(state_dir, unit))
    return adoption.phase if adoption else None
