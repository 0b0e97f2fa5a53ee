# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check of decisions and advice can fail: it finds the faults of version 1.4.0, and reads messages as meant."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest

from lab.bench import export_tree
from lab.model.recovery.advice import read_advice
from lab.model.recovery.controller import Command
from lab.settings import CHECKOUT

MISSED = ["node-3 stops answering SSH", "rollback -e evnode_rollback_lost=node-3", "node-3 answers SSH again"]
TO_NODE_3 = "rollback -e evnode_rollback_lost=node-1 -e evnode_rollback_to=node-3"
INTERRUPTED = ["the node of node-1 stops", "rollback, interrupted after it has restarted node-1 to catch up"]
FAULTS = [
    ([*MISSED, "node-1 stops answering SSH"], ["safety", TO_NODE_3]),
    ([*MISSED, "node-1 stops answering SSH"], ["safety", "rollback", TO_NODE_3]),
    ([MISSED[0], f"{MISSED[1]}, by version 1.3.0", MISSED[2]], ["safety", "rollback -e evnode_rollback_to=node-3"]),
    (["node-3 is lost", "node-3 returns", "node-1 is lost"], ["availability", TO_NODE_3]),
    (INTERRUPTED, ["advice", "status", "repair"]),
    (INTERRUPTED, ["needless destruction", "repair"]),
]
"""A trace within the default budget, and the kind and the commands of a violation in its last state."""
CHECK = """
import json, sys
from lab.model.recovery.explore import Budget, follow_trace
from lab.model.recovery.properties import check_state
from lab.model.recovery.world import create_cluster, settle
worlds = [follow_trace(settle(create_cluster(3, "node-1")), trace, Budget()) for trace in json.load(sys.stdin)]
print(json.dumps([[[each.kind, *map(str, each.steps)] for each in check_state(world)] for world in worlds]))
"""


def list_violations(tree):
    done = subprocess.run(
        [sys.executable, "-c", CHECK],
        input=json.dumps([trace for trace, _violation in FAULTS]),
        env={**os.environ, "PYTHONPATH": f"{tree / 'collections'}{os.pathsep}{CHECKOUT}"},
        cwd=CHECKOUT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_it_finds_the_faults_of_version_1_4_0():
    found = list_violations(export_tree("dbba0b4"))
    assert [violation for (_trace, violation), each in zip(FAULTS, found, strict=True) if violation not in each] == []
    assert not any(list_violations(CHECKOUT))


REPAIR = "ansible-playbook migrate.yml --tags repair"
RESUME = "ansible-playbook migrate.yml --tags resume -e evnode_halt=chain"


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        (f"To start it, run {REPAIR}", [("repair", False)]),
        (f"Run {REPAIR} (that has to wait until you bring back node-2)", [("repair", True)]),
        (f"Run {RESUME} first, and then {REPAIR}", [("resume -e evnode_halt=chain", False), ("repair", True)]),
        ("Bring node-2 back and run the same command again.", [("rollback", True)]),
        ("It failed. Run the same command again.", [("rollback", False)]),
        (
            "Bring all members back and run again, or pass -e evnode_rollback_trust=node-1.",
            [("rollback", True), ("rollback -e evnode_rollback_trust=node-1", False)],
        ),
    ],
)
def test_a_command_has_a_condition_only_if_its_own_clause_names_one(message, expected):
    printed = read_advice(message, Command("rollback")).commands
    assert [(str(each.command), each.has_condition) for each in printed] == expected
