# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The raw results of the module sequencer_info, from which ``_config/profile.py`` builds a profile.

The module runs twice. The first run reads the unit, the process and the files. Their settings determine what the second
run probes.
"""

from __future__ import annotations

import typing as t

from .profile import LastCluster, Namespaces, NodeFacts

UnitUser = t.NewType("UnitUser", str)
"""The user that a unit or the inventory names. The node's binary is never run as a user that a process reports."""


class AccountFacts(t.TypedDict):
    """The account of a unit. The ids are None if it does not exist."""

    user: UnitUser
    group: str | None
    uid: int | None
    gid: int | None
    groups: t.Sequence[int]
    home: str | None


class UnitProperties(t.TypedDict, total=False):
    """Unit properties, named as in systemd."""

    LoadState: str
    ActiveState: str
    UnitFileState: str
    LimitNOFILE: int
    TimeoutStopUSec: int
    NeedDaemonReload: bool
    StandardOutput: str
    StandardError: str


class ExposedFile(t.TypedDict, total=False):
    """A file that root reads, and that the service account can write or replace at ``exposed_path``.

    ``unread``: why its content is unknown. ``commands``: the commands that it controls and that run as root.
    """

    path: str
    exposed_path: str
    reason: str
    remedy: str
    unread: str
    commands: t.Sequence[str]


class UnitSettings(t.TypedDict):
    """Settings from the unit's files. ``db_path_by_root`` ignores files that the service account can write."""

    environment: t.Sequence[str]
    environment_files: t.Sequence[str]
    after: t.Sequence[str]
    commands: int
    flags: t.Sequence[str]
    exec_start: t.Sequence[str]
    start_s: float
    db_path: str | None
    db_path_by_root: str | None
    exposed_files: t.Sequence[ExposedFile]
    exposed_root_commands: t.Sequence[ExposedFile]
    exposed_unit_files: t.Sequence[str]


class Wrapper(t.TypedDict):
    """The script or supervisor that starts the node. ``problem``: why it cannot be left out, and the remedy."""

    command: str
    stays: bool
    binary_by_root: bool
    directory_by_root: bool
    variables: t.Sequence[str]
    problem: tuple[str, str] | None


class ProcessFacts(t.TypedDict):
    pid: int
    open_ports: t.Sequence[int]
    argv: t.Sequence[str]
    exe: str
    exe_deleted: bool
    uid: int | None
    db_path: str | None
    confined: str | None
    started: float | None


class _YamlFileRequired(t.TypedDict):
    path: str
    content_path: str
    present: bool


class YamlFile(_YamlFileRequired, total=False):
    """The node's evnode.yaml. ``content`` is Base64. ``by_root``: whether only root can write it."""

    content: str
    changed: float
    readable: bool
    by_root: bool


class Genesis(t.TypedDict):
    sha256: str
    chain_id: str | None
    proposer_address: str | None
    da_start_height: int | None


class NodeFiles(t.TypedDict):
    """The node's binary, genesis and node key."""

    binary_sha256: str | None
    running_sha256: str | None
    binary_executable: bool | None
    binary_can_poll: bool
    genesis: Genesis | None
    peer_id: str | None


class Raw(t.TypedDict):
    """The result of the first run. ``home_error``: why the default home of a node without ``--home`` is unknown."""

    unit: str
    properties: UnitProperties
    unit_settings: UnitSettings
    wrapper: Wrapper | None
    runs_node: bool
    working_directory: str
    account: AccountFacts
    process: ProcessFacts | None
    mode: str
    managed: bool
    member_links: t.Sequence[str]
    provisioned: bool
    binary: str
    arguments: t.Sequence[str]
    arguments_by_root: t.Sequence[str]
    home: str
    home_error: str | None
    exposed_home: str | None
    files: NodeFiles
    yaml: YamlFile
    raft_yaml: str | None
    raft_state: t.Mapping[str, float] | None
    can_follow: bool
    restart: str
    cluster: int
    handed_over: bool
    standing: LastCluster


class ProbeRequest(t.TypedDict):
    """The input of the second run; see ``discovery.probe``. The binary is run as ``user`` if ``settings`` is set."""

    binary: str
    signer_file: str | None
    paths: t.Mapping[str, str | None]
    rpc_address: str
    timeout_s: float
    stale_s: float
    is_member: bool
    unit: str
    settings: bool
    user: UnitUser
    uid: int | None
    gid: int | None
    groups: t.Sequence[int]


class Access(t.TypedDict):
    """``readable``: for the service account. ``open``: for every account."""

    present: bool
    readable: bool
    open: bool


class SignerFile(t.TypedDict):
    present: bool
    address: str | None


class NodeAnswer(NodeFacts):
    next_proposer: str | None
    chain_id: str | None
    namespaces: Namespaces | None


NO_ANSWER: NodeAnswer = {
    "height": None, "hash": None, "age_s": None, "interval_s": None, "work_s": None, "block_bytes": None,
    "pruned_height": None, "leads": None, "reason": None, "next_proposer": None, "chain_id": None, "namespaces": None,
}  # fmt: skip
"""The answer of a node that was not queried."""


class ProbeResult(t.TypedDict, total=False):
    """The result of the second run. Empty if the unit has neither a home nor a binary, so that nothing was probed."""

    binary_settings: t.Mapping[str, str] | None
    binary_version: str | None
    signer: SignerFile | None
    paths: t.Mapping[str, Access]
    node: NodeAnswer


class Probed(NodeFiles, ProbeResult):
    """The result of the second run, with the files of the first one."""
