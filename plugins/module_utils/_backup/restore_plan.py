# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore installs on a host, and the record of how far it has got."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from .._member import mode
from .._member.member import Client, Member
from .._records import store
from .._records.lock import wait_for_flock
from .._system.files import closing_fd, make_dirs
from .._system.paths import CONFIG_DIR, STATE_DIR
from .._system.procfs import boot_id
from .._system.trusted_path import TrustedPath
from .._types.mode import Mode
from .manifest import BackupError

if t.TYPE_CHECKING:
    from .._types.backup import SoftwarePlan
    from .._types.profile import MemberProfile

STARTED, COPIED, REBOOTED, DONE = "started", "copied", "rebooted", "done"
_LOCK_TIMEOUT_S = 600
# Only the first run can check these against a blank host, so a later backup must not change them.
_IDENTITY = ("genesis_sha256", "home", "db_path", "user", "group", "binary")


class Plan(t.NamedTuple):
    """Built on the controller, see ``plugin_utils/_restore``. ``environment``, ``da`` and ``software`` have secrets.

    ``backup_id`` is None for a member's home, which is restored in place. ``confirmed`` lists the keys of
    ``evnode_overrides``. ``cluster`` is the number of the lost cluster, and ``raft_dir`` the next one's directory.
    ``ignored_headers`` has the block and the DA height of each header that the operator has declared forged.
    """

    source: str
    backup_id: str | None
    file_count: int
    height: int
    block_hash: str | None
    node: Mapping[str, t.Any]
    environment: Sequence[str]
    confirmed: Sequence[str]
    cluster: int
    raft_dir: str
    old_members: Mapping[str, str]
    client: Sequence[str] | None
    client_kind: str | None
    da: Mapping[str, t.Any]
    full_nodes: Sequence[str]
    timeout: float
    copy_timeout: float
    config_dir: TrustedPath = CONFIG_DIR
    state_dir: TrustedPath = STATE_DIR
    is_binary_name_confirmed: bool = False
    node_ports: Sequence[int] | None = None
    """The ports of ev-node itself, if its clients have to be refused until it produces blocks."""
    ignored_headers: Sequence[tuple[int, int]] = ()
    software: SoftwarePlan | None = None
    address: str = ""
    installs_client: bool = False
    """Decided on the host: the execution client comes from the backup, unless the operator has installed one."""

    @property
    def saved_files(self) -> Sequence[str]:
        """The names of the backup's software that may be installed."""
        return self.software["files"] if self.software else ()

    @property
    def member(self) -> Member:
        """The host gets a joiner's unit, as if a rollback had made a joiner the single sequencer."""
        profile = t.cast("MemberProfile", self.node)
        member = Member(profile, {"raft_dir": self.raft_dir}, "", environment=self.environment)
        return member._replace(config_dir=self.config_dir, state_dir=self.state_dir)

    @property
    def execution_client(self) -> Client | None:
        return Client(*self.client) if self.client else None

    @property
    def mode(self) -> str:
        return mode.current(self.config_dir, self.member.unit)


class Record(t.NamedTuple):
    """The progress of a restore. ``chain`` identifies the genesis, the account and the paths.

    ``scan`` is the start of a ``Scan``, and ``scan_source`` identifies its DA node, namespace and ignored headers.
    ``boot_id`` is that of the host when the data was copied. The phase ``REBOOTED`` means that the execution client's
    data has to be copied again: after a power cut, geth can rewind to a head from which ev-node cannot move it.
    """

    backup_id: str | None
    chain: str
    phase: str = STARTED
    scan: Sequence[int] = (0, 0)
    scan_source: str | None = None
    confirmed_height: int = 0
    boot_id: str | None = None
    client_unit: str | None = None
    """A restore stops the execution client, which then cannot be found by its port."""

    @property
    def needs_data(self) -> bool:
        return self.phase in (STARTED, REBOOTED)


_RECORD = store.Record("restore.json", Record, remedy="Restore onto a blank host")


def new_record(plan: Plan) -> Record:
    chain = json.dumps([plan.node.get(key) for key in _IDENTITY])
    return Record(plan.backup_id, chain, client_unit=plan.client[0] if plan.client else None)


def read_record(plan: Plan) -> Record | None:
    """Return the record of the restore that this plan continues, None on a host where none has started.

    Raises BackupError if the host has a node that the plan must not touch.
    """
    member, wanted = plan.member, new_record(plan)
    record = _RECORD.read(member.state)
    number = mode.cluster_number(member.unit, state_dir=plan.state_dir)
    if record is None:
        is_foreign = plan.mode != mode.ABSENT or number != 0
    elif plan.mode == Mode.SINGLE:
        is_foreign = (record.backup_id, record.chain) != (wanted.backup_id, wanted.chain) or number != plan.cluster
    else:
        # Until it produces blocks, another backup of the same chain can replace the first. A home is the only copy.
        is_replaceable = bool(record.backup_id) == bool(plan.backup_id) and record.chain == wanted.chain
        is_foreign = plan.mode == Mode.RAFT or record.phase == DONE or not is_replaceable or number > plan.cluster
    if is_foreign:
        raise BackupError(
            f"This host already has {member.service} (mode {plan.mode}) from a cluster or from another restore, and "
            "its data may be newer than the backup. Put a blank host into evnode_sequencer"
        )
    if record is None:
        return None
    if record.backup_id != plan.backup_id:
        return wanted
    has_copied_client = record.phase == COPIED and plan.backup_id and plan.client and plan.mode != Mode.SINGLE
    return record._replace(phase=REBOOTED) if has_copied_client and record.boot_id != boot_id() else record


def write_record(plan: Plan, record: Record) -> None:
    _RECORD.write(plan.member.state, record)


@contextlib.contextmanager
def locked(plan: Plan) -> Iterator[Record]:
    """Yield the record. A step of a killed controller keeps running on the host, so wait for it first."""
    make_dirs(plan.member.state, mode=0o700)
    with closing_fd(os.open(plan.member.state, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)) as descriptor:
        if not wait_for_flock(descriptor, _LOCK_TIMEOUT_S):
            raise BackupError("An earlier restore is still copying data on this host. Run again later")
        yield read_record(plan) or new_record(plan)
