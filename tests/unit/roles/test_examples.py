# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The examples of the modules that are meant to be used alone. The scenario gates runs that of handover on hosts."""

from __future__ import annotations

import base64
import json
import os
import pwd

import pytest

from lab.testkit.examples import read_example

from .runs import play
from .stub_modules import run_with_stubs

NAMES = ("node-1", "node-2", "node-3")
HEALTHY = {"receipt": {"outcome": "committed", "healthy": True}}
STALLED = {"receipt": {"outcome": "committed", "healthy": False}}
ABORTED = {"receipt": {"outcome": "aborted", "healthy": True, "reason": "node-3 is behind"}}
FAILED = {"failed": True, "msg": "no handover"}


def test_rtt_info(tmp_path):
    assert "RTT to node-1: at most " in play(
        tmp_path, read_example("rtt_info"), {"node-1": {"ansible_host": "127.0.0.1"}}
    )


def test_peer_id_info(tmp_path):
    (tmp_path / "config").mkdir()
    private, public = (base64.b64encode(bytes(size)).decode() for size in (64, 32))
    (tmp_path / "config" / "node_key.json").write_text(json.dumps({"priv_key": private, "pub_key": public}))
    host = {"ansible_host": "127.0.0.1", "node_home": str(tmp_path), "node_user": pwd.getpwuid(os.geteuid()).pw_name}
    assert "/ip4/127.0.0.1/tcp/7676/p2p/12D3KooW" in play(tmp_path, read_example("peer_id_info"), {"node-1": host})


@pytest.mark.parametrize(
    ("results", "error"),
    [
        ((HEALTHY, HEALTHY, FAILED), None),
        ((HEALTHY, STALLED, FAILED), "Only 1 members have the first block"),
        ((ABORTED, ABORTED, ABORTED), "not committed: node-3 is behind"),
        ((FAILED, HEALTHY, HEALTHY), "there is no receipt"),
    ],
)
def test_handover_checks_the_outcome_and_the_quorum(tmp_path, results, error):
    tasks = [task for task in read_example("handover") if "ansible.builtin.import_role" not in task]
    cluster = {"members": [], "handover_port": 5002, "number": 1, "raft_dir": "/srv/raft"}
    variables = {"discovery_chain": {"run": "r", "cluster": cluster, "sequencer": {}}, "discovery_handover_key": "k"}
    answers = {"handover": dict(zip(NAMES, results, strict=True))}
    run = run_with_stubs(tmp_path, tasks, dict.fromkeys(NAMES, variables), answers, code=2 if error else 0)
    assert (error or "All assertions passed") in run.shown
