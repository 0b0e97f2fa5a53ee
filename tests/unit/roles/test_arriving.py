# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sequencer's settings reach the modules that depend on them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from .runs import play, role

MEMBER = {"name": "node-1", "node_id": "node-1", "address": "127.0.0.1", "raft_address": "127.0.0.1:5001"}
CLUSTER = {"number": 1, "port": 5001, "handover_port": 5002, "raft_dir": "/nowhere", "members": [MEMBER]}
PROFILE = {
    "ports": {"p2p": 7676, "rpc": 7331},
    "rpc_address": "127.0.0.1:7331",
    "db_path": "/nowhere",
    "block_time_s": 1.0,
    "scrape_interval_s": 1.0,
    "binary": "/bin/true",
    "user": "nobody",
    "group": "nogroup",
    "execution": None,
    "signer": {"path": None},
    "yaml_path": "/nowhere/config/evnode.yaml",
}


def run_tasks(directory: Path, sequencer: dict[str, Any], name: str, tasks_from: str) -> str:
    """Run tasks of a role in check mode on such a sequencer. Return the output, with module arguments and results."""
    profile = {**PROFILE, "home": str(directory), "yaml_path": f"{directory}/config/evnode.yaml", **sequencer}
    members = [{**MEMBER, "sequencer": True}]
    known = {
        "evnode_service": "no-such-unit",
        "discovery_run_key": "k" * 32,
        "discovery_handover_key": "k" * 64,
        "discovery_chain": {
            "run": "r1",
            "state": "single",
            "seed": "follow",
            "seed_from": "node-1",
            "joining": [],
            "sequencer": profile,
            "cluster": {**CLUSTER, "members": members},
            "endpoints": [],
        },
    }
    return play(directory, [role(name, tasks_from)], {"node-1": known}, "--check", "-vvv")


def test_preflight_looks_for_blocks_in_the_configured_store(tmp_path: Path) -> None:
    store = tmp_path / "elsewhere"
    store.mkdir()
    (store / "000001.vlog").write_bytes(b"blocks")
    assert "home_has_blocks: true" in run_tasks(tmp_path, {"db_path": str(store)}, "preflight", "read")
