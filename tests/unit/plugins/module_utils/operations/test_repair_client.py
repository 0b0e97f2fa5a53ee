# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run that waits for a member repairs its execution client once, and only below the cluster's height."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client, Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import node_states, repair_client, restart
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import journal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

CLUSTER = {"members": [{"name": "a", "raft_address": ""}]}
MEMBER = Member({"unit": "chain", "execution": {"eth_url": ""}}, CLUSTER, "a", client=Client("reth", ""))


@pytest.fixture
def host(monkeypatch, fake_clock):
    fake = SimpleNamespace(unwound=[], logged=75, is_cured=True, raft_node=dict)
    fake.state = lambda: {"height": 70 + int(fake_clock.now) if fake.unwound and fake.is_cured else 69}
    fake.wait = lambda: restart.wait_until_caught_up(MEMBER, 1, fake, None, fake_clock, timeout=5)
    monkeypatch.setattr(restart, "query_member", lambda *_arguments, timeout: SimpleNamespace(last_index=9))
    monkeypatch.setattr(restart, "diagnose", lambda *_arguments: "")
    monkeypatch.setattr(restart.systemd, "restart_count", lambda _unit, run: 0)
    monkeypatch.setattr(repair_client, "find_rejected_height", lambda *_arguments: 70)
    monkeypatch.setattr(repair_client.seal, "highest_block", lambda *_arguments: SimpleNamespace(height=fake.logged))
    monkeypatch.setattr(repair_client, "unwind_head", lambda _member, *target: fake.unwound.append(target[:2]))
    return fake


@pytest.mark.parametrize(("logged", "unwound"), [(75, [("reth", 70)]), (70, [])], ids=["replaced", "may be committed"])
def test_a_resumed_member_is_repaired(host, monkeypatch, fake_clock, logged, unwound):
    host.logged = logged
    monkeypatch.setattr(repair_client, "ExecutionClient", lambda _url: SimpleNamespace(height=lambda: 70))
    monkeypatch.setattr(repair_client, "NodeClient", lambda _address: SimpleNamespace(poll_height=lambda: 69))
    repair_client.repair_if_abandoned(
        MEMBER._replace(profile={**MEMBER.profile, "rpc_address": ""}), 5, None, fake_clock
    )
    assert host.unwound == unwound


def test_the_member_catches_up_after_the_repair(host):
    assert host.wait()[0] > 70 and host.unwound == [("reth", 70)]


@pytest.mark.parametrize(("logged", "repairs"), [(70, 0), (71, 1)])
def test_a_block_that_may_yet_be_committed_stays_and_no_repair_is_repeated(host, logged, repairs):
    host.logged, host.is_cured = logged, False
    with pytest.raises(HaError, match="did not catch up"):
        host.wait()
    assert len(host.unwound) == repairs


@pytest.mark.parametrize(
    ("state", "step"), [("joined", "join_cluster"), ("leadership_transferred", "give_up_leadership")]
)
def test_a_step_reports_the_block_that_it_has_removed(tmp_path, state, step):
    member, heights = MEMBER._replace(state_dir=str(tmp_path)), [70]

    def unwind(_member, _check):
        for height in heights:
            journal.append(member.journal, member.run, "unwound", {"height": height})
        if 80 in heights:
            raise HaError("a did not catch up")
        return node_states.StateResult([])

    journal.append(member.journal, member.run, "unwound", {"height": 60})  # an earlier step of this run
    assert node_states.STATES[state].__wrapped__ is getattr(node_states, step)
    reporting = node_states._report_repairs(unwind)
    result = reporting(member, False)
    (sentence,) = result.returned["repairs"]
    assert sentence.startswith("Removed the abandoned block 70 from the execution client of a")
    assert result.changes == result.warnings == [sentence]
    heights[:] = []
    assert reporting(member, False) == node_states.StateResult([])
    heights[:] = [80]
    with pytest.raises(HaError, match=r"^Removed the abandoned block 80 .* a did not catch up$"):
        reporting(member, False)
