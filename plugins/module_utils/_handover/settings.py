# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A handover's settings on one host: written once by the module, read at every start of the process."""

from __future__ import annotations

import dataclasses
import math
import os
import time
import typing as t

from .._member.receipt import read_receipt
from .._records.store import Record
from .._system.nftables import intake_table
from .._system.paths import (
    CONFIG_DIR,
    HANDOVER_FOLDER,
    RUNTIME_DIR,
    STATE_DIR,
    UNITS,
    fence_path,
    handover_unit,
)
from .._system.trusted_path import TrustedPath, join
from .protocol import CLUSTER, SINGLE, Limits, Plan

WATCHDOG = 15
"""Seconds without a watchdog notification after which systemd kills the process."""
UNWIND_S = 420.0
"""The timeouts for the stop of an execution client, its unwind and its start, together."""
MIN_BLOCK_WAIT_S = 1.0
"""Limits that count blocks do not shrink below this block time, because polls, disks and networks get no faster."""


def drain_timeout_s(block_time_s: float) -> float:
    """Return for how long a handover waits for the two blocks of its drain. An idle lazy chain needs all of that."""
    block_s = max(block_time_s, MIN_BLOCK_WAIT_S)
    return min(5 * block_s + 1, 2 * block_s + 15)


@dataclasses.dataclass(frozen=True)
class Settings:
    """Contains no secrets. ``members`` has the private address of each member that takes part, by node ID."""

    run: str
    to: str
    member: str
    coordinator: str
    members: dict[str, str]
    port: int
    """The coordinator's port: the Raft port that no cluster currently uses."""
    unit: str
    rpc_address: str
    raft_address: str
    raft_dir: str
    cluster: int
    """The number of the cluster that is being created or left."""
    away: int = 0
    trust: bool = False
    floor: int = 0
    store_paths: tuple[str, ...] = ()
    listen: tuple[str, ...] = ()
    """Where this member's node listens for RPC and P2P, each as ``host:port`` with an IP address."""
    intake_ports: tuple[int, ...] = ()
    intake_required: bool = True
    """Whether the operator configured these ports. Otherwise they are closed on a best-effort basis."""
    holds_filter_polls: bool = False
    """Whether the proxy has local filters, and the cluster may end with an abandoned block."""
    lazy: bool = False
    execution_rpc: str = ""
    reth_unit: str = ""
    """The unit of the execution client, if that is reth."""
    reth_builds_on_ancestor: bool = True
    """Whether that client has the flag without which it cannot even replace an empty block."""
    is_planned: bool = False
    """Whether the cluster produces blocks, so that an abort is better than a single sequencer that cannot."""
    scrape_interval: float = 1.0
    block_time: float = 1.0
    fingerprints: dict[str, str] = dataclasses.field(default_factory=dict)
    limits: Limits = dataclasses.field(default_factory=Limits)
    stop_limit: float = 45.0
    health: float = 60.0
    config_dir: TrustedPath = CONFIG_DIR
    state_dir: TrustedPath = STATE_DIR
    run_dir: TrustedPath = RUNTIME_DIR
    units: TrustedPath = UNITS
    was: str = ""
    """The mode of this host before the handover, to which an abort returns it."""

    @classmethod
    def load(cls, data: dict[str, t.Any]) -> Settings:
        """Like every record, it may have keys that this code does not know."""
        data = {
            name: value for name, value in data.items() if name in {field.name for field in dataclasses.fields(cls)}
        }
        data["limits"] = Limits(**data.get("limits", {}))
        for name in ("store_paths", "listen", "intake_ports"):
            data[name] = tuple(data.get(name, ()))
        return cls(**data)

    def dump(self) -> dict[str, t.Any]:
        return dataclasses.asdict(self)

    @property
    def has_intake(self) -> bool:
        """Whether any request has to be held or refused during the handover."""
        return bool(self.intake_ports) or self.holds_filter_polls

    @property
    def plan(self) -> Plan:
        return Plan(
            me=self.member,
            coordinator=self.coordinator,
            participants=tuple(sorted(set(self.members) - {self.coordinator})),
            to=self.to,
            first=self.server,
            trust=self.trust,
            floor=self.floor,
            clients=bool(self.execution_rpc),
            intake=self.has_intake,
            max_lag=self.scale_blocks(Plan.max_lag),
            block_time=self.block_time,
            fingerprints=tuple(sorted(self.fingerprints.items())),
            limits=self.limits,
        )

    @property
    def block_wait(self) -> float:
        """Seconds that a timeout allows for one block."""
        return max(self.block_time, MIN_BLOCK_WAIT_S)

    def scale_blocks(self, count: int) -> int:
        """Return how many blocks the chain produces in the time that is allowed for ``count`` blocks."""
        return math.ceil(count * (self.block_wait / (self.block_time or MIN_BLOCK_WAIT_S)))

    @property
    def longest(self) -> float:
        """Seconds after which the handover has ended on this host, unless it waits for a lost coordinator."""
        limits, unwind_s = self.limits, UNWIND_S if self.reth_unit else 0
        return limits.arm + limits.freeze + self.stop_limit * 2 + limits.agree + self.health + WATCHDOG + unwind_s

    @property
    def server(self) -> str:
        """The joiner that stays a full node until the cluster has produced a block, as a peer of the first leader.

        It has the highest node ID, and is the only peer in the first leader's configuration.
        """
        return max(set(self.members) - {self.coordinator}, default="") if self.to == CLUSTER else ""

    @property
    def raft_addresses(self) -> dict[str, tuple[str, int]]:
        port = int(self.raft_address.rpartition(":")[2])
        return {name: (address, port) for name, address in self.members.items()}

    @property
    def other_raft_addresses(self) -> dict[str, tuple[str, int]]:
        return {name: address for name, address in self.raft_addresses.items() if name != self.member}

    @property
    def leads(self) -> bool:
        return self.member == self.coordinator

    @property
    def before(self) -> str:
        if self.to == SINGLE:
            return "raft"
        return "single" if self.leads else "follower"

    @property
    def after(self) -> str:
        if self.to == CLUSTER:
            return "raft"
        return "single" if self.leads else "follower"

    @property
    def address(self) -> tuple[str, int]:
        return self.members[self.coordinator], self.port

    @property
    def service(self) -> str:
        return f"{self.unit}.service"

    @property
    def own_unit(self) -> str:
        return handover_unit(self.unit)

    @property
    def state(self) -> TrustedPath:
        """The directory with this member's state."""
        return join(self.state_dir, self.unit)

    @property
    def folder(self) -> TrustedPath:
        """The root-only directory with the code, settings, key and record. It is removed after the handover."""
        return join(self.state, HANDOVER_FOLDER)

    @property
    def client_stopped(self) -> TrustedPath:
        """The file that exists while the handover keeps the execution client stopped."""
        return join(self.folder, "client-stopped")

    @property
    def number(self) -> TrustedPath:
        """The file with the number of the latest cluster that this host has been a member of."""
        return join(self.state, "cluster")

    @property
    def journal(self) -> TrustedPath:
        return join(self.state, "journal.jsonl")

    @property
    def current(self) -> TrustedPath:
        """The mode link, which selects the mode in which the node starts."""
        return join(self.config_dir, self.unit, "current")

    @property
    def fence(self) -> TrustedPath:
        """The file that prevents systemd from starting the node."""
        return fence_path(self.unit, self.run_dir)

    @property
    def table(self) -> str:
        return intake_table(self.unit)


SETTINGS = Record(
    f"{HANDOVER_FOLDER}/settings.json",
    Settings.load,
    remedy="Once no unit evnode-handover-* is active on any member, remove its directory",
)


def under_way(state: TrustedPath) -> Settings | None:
    """Return the settings of the handover that is still in this state directory, or None."""
    return SETTINGS.read(state)


def busy(state: TrustedPath) -> str:
    """Return a message about the handover that is still in progress on this host, or an empty string."""
    handover = under_way(state)
    if not handover:
        return ""
    receipt = read_receipt(state)
    remaining = handover.longest - (time.time() - os.stat(os.path.join(handover.folder, "settings.json")).st_mtime)
    if remaining <= 0 or (receipt.get("run") == handover.run and receipt.get("final")):
        return ""
    return (
        f"the handover of run {handover.run} is in progress on this host and ends within {remaining:.0f} s; run the "
        "playbook again after that"
    )
