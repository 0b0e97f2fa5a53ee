# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import decide
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations import readmit
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables

SKIPPED = {"skipped": True}


def build_run(states):
    """One letter per member: in (s)ync, (b)ehind, (d)own, (l)ost its Raft log, or has an (e)mpty store."""
    hosts = {}
    for number, state in enumerate(states, 1):
        status = {"status": {"raft": True, "raft_index": 20 if state == "b" else 30, "height": 10}}
        refusal = {"found": "an empty directory", "needs_rebuild": state == "e"} if state in "le" else None
        hosts[f"node-{number}"] = {
            "recovery_stopped": SKIPPED if state in "sb" else {"report": {"refusal": refusal}},
            "discovery_self": {},
            **dict.fromkeys(("verification_reference", "verification_current") if state in "sb" else (), status),
        }
    chain = {"state": "cluster", "joining": [], "sequencer": {}, "cluster": {"quorum": len(states) // 2 + 1}}
    groups = {"evnode_members": list(hosts), "evnode_sequencer": ["node-1"]}
    return Run(complete_variables({"groups": groups, "hostvars": hosts, "discovery_chain": chain}))


def test_only_a_member_that_lacks_its_raft_log_gets_a_new_one():
    assert readmit.find_lost_state(build_run("sdles")) == {"members": ["node-3"]}


@pytest.mark.parametrize("states", ["ssl", "sssdl", "sssll"])
def test_a_quorum_of_the_others_in_sync_admits_it(states):
    assert readmit.check_readmission(build_run(states)) is None


@pytest.mark.parametrize(
    ("states", "reason"),
    [
        ("sdl", r"Not in sync: node-2 \(does not respond as a Raft member\)\. Bring"),
        ("sbl", r"Not in sync: node-2 \(Raft index 20 of 30\)\. Bring"),
        ("sll", "Too few members are left"),
        ("lll", "mount it"),
        ("ssldd", "only safe while 3 other members are in sync"),
    ],
)
def test_without_that_quorum_it_stays_stopped(states, reason):
    with pytest.raises(HaError, match=f"node-3 has an empty directory.*{reason}"):
        decide("check_readmission", build_run(states))
