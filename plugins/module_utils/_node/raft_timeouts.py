# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Raft timeouts with which a cluster starts."""

from __future__ import annotations

FIRST_ELECTION_TIMEOUT_S = 5
"""The Raft timeout until ``finalize``: without a leader, a member starts an election after one to three times this."""
MAX_FIRST_ELECTION_S = 5 * FIRST_ELECTION_TIMEOUT_S  # Time for the others to elect a leader, including one retry.
LEASE_S = 2
"""The first leader's lease timeout, and therefore how long the others wait for it after ``finalize``."""
