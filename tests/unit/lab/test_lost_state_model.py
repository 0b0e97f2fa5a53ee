# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from lab.model import lost_state
from lab.model.search import search


def explore(**options):
    return search(lost_state.State(**options), lost_state.successors, lost_state.violated, lost_state.end)


def test_no_loss_of_one_part_of_a_members_state_forks_the_chain():
    found = explore()
    assert found.complete, found.trace


def test_the_model_finds_the_fork_of_a_unit_without_the_start_check():
    """The cluster already has a block, or an empty block store would give a shorter trace."""
    members = (lost_state.Member(logged=2, stored=2, executed=2, recorded=2),) * 3
    found = explore(left_out=lost_state.START_CHECK, members=members, newest=2)
    assert found.broken == "block 3 can be signed twice"
    assert found.trace == [
        "node-1 and node-2 commit block 3",
        "node-1 stops",
        "!node-1 loses its Raft directory",
        "node-1 is started by systemd",
    ]


@pytest.mark.parametrize("rule", lost_state.RULES)
def test_every_rule_is_needed(rule):
    assert explore(left_out=rule).broken
