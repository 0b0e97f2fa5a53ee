# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the chain rules that a member's execution client has loaded. It outlives an edit of the chain file."""

from __future__ import annotations

import typing as t

from .._records.store import Record
from .._system.paths import CONFIG_DIR
from .._system.trusted_path import TrustedPath, join
from .._types.chain_file import ChainRules


class LoadedRules(t.NamedTuple):
    """``invocation``: systemd's ID for one start of the client's unit. The rest is None if the rules are unknown.

    ``sha256``: that of the file. ``fingerprint``: the first 48 bits of the rules' digest, which fit into a metric.
    """

    invocation: str
    sha256: str | None = None
    rules: ChainRules | None = None
    fingerprint: int | None = None


# The services read it, and the repair unit may write only to this directory.
LOADED_RULES = Record("raft/client-rules.json", LoadedRules, mode=0o644)


def read_record(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> LoadedRules:
    return LOADED_RULES.find(join(config_dir, unit)) or LoadedRules("")
