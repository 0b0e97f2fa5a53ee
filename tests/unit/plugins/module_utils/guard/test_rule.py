# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard's rule, for every state of a term."""

from __future__ import annotations

import itertools

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.rule import Leadership, Step, next_step


def all_states(**fixed):
    for holders, *flags in itertools.product(range(5), *[(False, True)] * 4):
        yield Leadership(None, holders, 3, *flags)._replace(**fixed)


def steps(**fixed):
    return {next_step(state) for state in all_states(**fixed)}


def test_a_complete_leader_always_leads():
    assert steps(lacks_block=False) == {Step.LEAD}


def test_a_leader_that_lacks_a_block_never_leads():
    assert steps(lacks_block=True, is_last_moment=True) == {Step.KILL}
    assert steps(lacks_block=True, is_last_moment=False) == {Step.WAIT, Step.TRANSFER}


def test_without_evidence_the_guard_never_kills_and_never_intervenes_twice():
    assert steps(lacks_block=None) == {Step.WAIT, Step.TRANSFER, Step.LEAD}
    assert steps(lacks_block=None, has_intervened=True, is_node_check_done=True) == {Step.LEAD}
    assert steps(lacks_block=None, is_node_check_done=False) == {Step.WAIT}


@pytest.mark.parametrize(
    ("leadership", "step"),
    [
        (Leadership(True, quorum=1), Step.WAIT),
        (Leadership(True, holders=1), Step.WAIT),
        (Leadership(True, holders=2), Step.TRANSFER),
        (Leadership(True, holders=2, has_intervened=True), Step.TRANSFER),
        (Leadership(True, holders=2, is_node_check_done=False), Step.WAIT),
        (Leadership(True, holders=2, is_transfer_requested=True), Step.WAIT),
        (Leadership(None, holders=2), Step.TRANSFER),
        (Leadership(None, holders=1), Step.WAIT),
        (Leadership(None, holders=1, is_last_moment=True), Step.LEAD),
    ],
)
def test_leadership_is_transferred_once_and_only_to_a_quorum(leadership, step):
    assert next_step(leadership) is step
