# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The description of a backup."""

from __future__ import annotations

import typing as t

from .profile import Profile


class Software(t.TypedDict):
    """What a backup has in ``software/``, for the CPU architecture ``machine``.

    ``client`` is a ``Source`` of ``_execution_client``, without the contents of its files and with secrets masked.
    ``mounted`` has the paths of each sidecar's secret files. ``timestamp`` is that of the client's newest block.
    ``left_out`` says what could not be saved, and why.
    """

    machine: str
    files: list[str]
    client: t.Mapping[str, object] | None
    mounted: dict[str, list[str]]
    timestamp: int
    left_out: list[str]


class SoftwarePlan(t.TypedDict):
    """The part of ``Software`` that a restore uses. Without a verified checksum, it has no ``files`` and no ``client``.

    ``client`` has its secrets again. ``jwt`` is None if the host has to generate it. ``mounted`` has a tar archive for
    each sidecar. ``chain_file`` replaces the backup's. These three are in Base64. ``timestamp`` is None if the backup
    has no chain file.
    """

    machine: str
    files: list[str]
    client: t.Mapping[str, object] | None
    jwt: str | None
    mounted: dict[str, str]
    chain_file: str | None
    timestamp: int | None


class Manifest(t.TypedDict, total=False):
    """The file manifest.json of a backup. It contains no secrets."""

    format: int
    created: str
    chain_id: str
    height: int
    hash: str | None
    halt_height: int | None
    next_proposer: str | None
    version: str | None
    member: str
    cluster: int
    unit: str
    command_line: list[str]
    node: Profile
    execution_client: str | None
    contains_secrets: bool
    required_secrets: list[str]
    secret_origins: dict[str, str]
    """What each file that is left out, or encrypted, contains."""
    empty_files: list[str]
    """The environment files that set no variable."""
    software: Software | None
    file_count: int


class HaltedBlock(t.TypedDict):
    """The last block in a halted member's store, and the binary that executed it. An unknown ``height`` is 0.

    ``halt_height``: the last block of the whole chain.
    """

    height: int
    hash: str | None
    next_proposer: str | None
    halt_height: int | None
    binary_sha256: str | None


class DaScan(t.TypedDict):
    """See ``Scan`` in ``module_utils/_backup/published.py``."""

    next_height: int
    highest_block: int
    head: int | None
    error: str | None
    unreadable_blobs: int
    found_at: int


class FullNode(t.TypedDict):
    """The highest block that a full node knows of. It is None if the node could not be compared, for this ``error``."""

    address: str
    height: int | None
    error: str | None


class Sync(t.TypedDict):
    """The newest block of a restored node, and what the DA layer and the full nodes have.

    ``restarts``: how often systemd has restarted the node. ``last_exit``: what it logged before the last restart.
    """

    restarts: int
    last_exit: str | None
    height: int
    hash: str | None
    next_proposer: str | None
    da: DaScan
    full_nodes: list[FullNode]
