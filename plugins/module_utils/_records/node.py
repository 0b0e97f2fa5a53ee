# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records beside the evnode.yaml of each mode. The controller writes them together with that file."""

from __future__ import annotations

import typing as t

from .._node.node_settings import NodeSettings
from .._system.paths import CONFIG_DIR
from .._system.playbook import playbook_command
from .._system.trusted_path import TrustedPath, join
from .._types.mode import Mode
from .store import Record, RecordError


class RaftState(t.NamedTuple):
    """What a member's Raft configuration was built for."""

    finalized: bool
    """Whether the stage finalize has replaced the timeouts of the first start."""
    max_rtt_ms: float
    """The RTT from which the timeouts were derived, so that later runs need not measure it. 0 if unknown."""
    has_restart_delay: bool
    """Whether this member is the first leader, and its unit still delays a restart of the node."""
    default_trailing_logs: int
    """Chosen when the cluster was created."""


_REMEDY = f"Run {playbook_command('repair')}"
RAFT_STATE = Record("raft/raft-state.json", RaftState, mode=0o644, remedy=_REMEDY)


def node_record(mode: str) -> Record[NodeSettings]:
    """Like evnode.yaml, it is readable for the node's group."""
    return Record(f"{mode}/node.json", NodeSettings, mode=0o640, remedy=_REMEDY)


def find_settings(unit: str, config_dir: TrustedPath = CONFIG_DIR, mode: str = Mode.RAFT) -> NodeSettings:
    """Return the settings with which the node starts in a mode. They are empty if the record is missing or damaged."""
    return node_record(mode).find(join(config_dir, unit)) or NodeSettings.select({})


def read_settings(unit: str, config_dir: TrustedPath = CONFIG_DIR, mode: str = Mode.RAFT) -> NodeSettings:
    """Return the same for a caller that must not take missing settings for empty ones. Raises RecordError."""
    record, directory = node_record(mode), join(config_dir, unit)
    settings = record.read(directory)
    if not settings:
        raise RecordError(f"{record.path(directory)} is missing. {_REMEDY}")
    return settings
