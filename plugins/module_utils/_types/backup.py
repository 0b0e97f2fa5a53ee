# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The description of a backup."""

from __future__ import annotations

import typing as t

from .profile import Profile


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
