# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The keys that Python reads in the results of modules. None is required, because a task may fail or be skipped."""

from __future__ import annotations

import typing as t

from ...module_utils._types.adoption import Peer
from ...module_utils._types.chain_file import MemberRules
from ...module_utils._types.clients import ClientHost
from ...module_utils._types.config import OnDisk
from ...module_utils._types.da import DaReading
from ...module_utils._types.forks import BlockSample
from ...module_utils._types.found_client import ClientSearch
from ...module_utils._types.host_facts import HostFacts, PortProbe, RttMeasurement
from ...module_utils._types.installed import InstalledSettings
from ...module_utils._types.load_balancer import BalancerHost
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Halt, Maintenance, Receipt, Status, StoredBlock
from ...module_utils._types.transfer import TransferTimes
from ...module_utils._types.upgrade import Binaries, ClientBinaries
from .chain import Removals


class TaskResult(t.TypedDict, total=False):
    """What any task can return."""

    failed: bool
    skipped: bool
    unreachable: bool
    msg: str
    exception: str
    old_python: str
    is_lock_lost: bool


class SecretConfig(t.TypedDict):
    """The node's configuration with its secrets. ``base`` is its evnode.yaml and ``arguments`` JSON, both in Base64."""

    working_directory: str | None
    base: str
    arguments: str
    environment: t.Sequence[str]


class FollowedSettings(t.TypedDict, total=False):
    """The keys of a profile that a member takes from its own configuration."""

    block_time_s: float
    longest_interval_s: float
    scrape_interval_s: float
    rpc_address: str
    has_forced_inclusion: bool
    pending_limit: int
    submit_timeout_s: float | None


class ConfigResult(TaskResult, total=False):
    config: OnDisk | None
    config_error: str


class SequencerInfo(ConfigResult, total=False):
    """``unsafe``: the failure has to end the run on all hosts."""

    sequencer: Profile
    addresses: t.Sequence[str]
    settings: t.Mapping[str, str] | None
    material: SecretConfig
    material_error: str
    client_path: t.Sequence[str]
    installed: InstalledSettings | None
    maintenance: Maintenance | None
    halt: Halt | None
    write_problem: str | None
    member_units: t.Sequence[str]
    installable: t.Mapping[str, str]
    adoption: str | None
    removals: Removals | None
    execution_client: ClientSearch | None
    unsafe: bool


class ReceiptResult(TaskResult, total=False):
    receipt: Receipt


class NodeStatusInfo(ConfigResult, ReceiptResult, total=False):
    status: Status
    earlier: Status
    hanging: str
    installed: InstalledSettings | None
    proxy_ports: t.Sequence[int]


class HostInfo(TaskResult, total=False):
    host: HostFacts


class ProbesResult(TaskResult, total=False):
    ports: t.Sequence[PortProbe]


class RttInfo(ProbesResult, total=False):
    rtt: t.Sequence[RttMeasurement]
    outside: t.Sequence[PortProbe]


class ListenerResult(TaskResult, total=False):
    opened: t.Sequence[int]


class SubmissionWait(t.TypedDict):
    height: int | None
    submitted: int | None
    done: bool


class InclusionWait(t.TypedDict):
    height: int
    done: bool


class DaInfo(TaskResult, DaReading, total=False):
    submission: SubmissionWait
    inclusion: InclusionWait


class ForkInfo(TaskResult, total=False):
    sample: BlockSample


class OutageInfo(TaskResult, total=False):
    """``report`` has the fields of ``Report`` in ``_operations/outage.py``."""

    report: t.Mapping[str, t.Any]


class LoadBalancerInfo(TaskResult, total=False):
    host: BalancerHost
    error: str


class PeerIdResult(TaskResult, total=False):
    peer_id: str


class PendingResult(TaskResult, total=False):
    pending: t.Sequence[str]


class ClientPathResult(ProbesResult, PendingResult, total=False):
    host: ClientHost


class ComposeResult(PendingResult, total=False):
    containers: t.Sequence[str]
    lines: t.Sequence[str]


class AdoptResult(TaskResult, total=False):
    missing_peers: t.Sequence[Peer]
    phase: str


class FirewallResult(TaskResult, total=False):
    addresses: t.Mapping[str, t.Sequence[str]]
    accepted: t.Mapping[str, t.Sequence[str]]
    is_member: bool
    has_outdated_accounts: bool


class RotationResult(TaskResult, total=False):
    changes: t.Sequence[str]
    checksums: t.Mapping[str, str | None]
    interrupted: bool


class InspectionResult(PendingResult, FirewallResult, RotationResult, total=False):
    has_firewall: bool


class RestartResult(TaskResult, total=False):
    restart_reason: str
    start_error: str
    is_incomplete: bool
    transfer: TransferTimes | None


class WrittenFile(t.TypedDict):
    changed: bool


class MemberConfigResult(TaskResult, total=False):
    files: t.Sequence[WrittenFile]
    modes: t.Sequence[str]
    followed: FollowedSettings
    restart_reason: str


class BinaryResult(TaskResult, total=False):
    binaries: Binaries
    client_binaries: ClientBinaries
    reason: str
    is_guard_blind: bool
    has_run: bool


class ChainFileResult(TaskResult, total=False):
    rules: MemberRules
    content: str


class ClientSourceResult(TaskResult, total=False):
    """``source`` is a ``Source`` of ``module_utils/_execution_client``. It contains secrets."""

    source: t.Mapping[str, t.Any] | None
    reason: str


class HaltResult(TaskResult, total=False):
    halt: Halt | None
    store: StoredBlock
    checksums: t.Mapping[str, str | None]
    is_running: bool


class LockResult(TaskResult, total=False):
    runs_controller: bool


class ProgressResult(TaskResult, total=False):
    unlinked_blocks: t.Mapping[str, str]


class RestoreResult(TaskResult, total=False):
    mode: str
    producers: t.Sequence[str]


class SecretFilesResult(TaskResult, total=False):
    files: t.Sequence[t.Mapping[str, str]]
