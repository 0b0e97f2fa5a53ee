# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The request of a task that sets no option."""

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.pending_restart import RestartRequest

PLAIN_REQUEST = RestartRequest(
    restart_reason="",
    leader_too=False,
    successor=None,
    members_down=(),
    timeout=60.0,
    program=None,
    program_sha256="",
    client_sha256="",
    chain_sha256="",
    chain_revert_s=0.0,
    allow_unguarded=False,
    has_run=False,
)
