# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An orphaned block in a follower's store is reported by an alert, by status and by verify."""

from __future__ import annotations

import json
from typing import Any

from lab import machine
from lab.settings import Host, Settings
from lab.testkit import alerts, history
from lab.testkit.playbook import Controller

HOSTS = 3
SETTINGS = {"evnode_watch_port": 9310}


def batches(text: str) -> list[dict[str, Any]]:
    """Parse the batches in the stand-in's database, which is a sequence of JSON objects."""
    decoder, found, end = json.JSONDecoder(), [], 0
    while end < len(text):
        batch, end = decoder.raw_decode(text, end)
        found.append(batch)
    return found


def plant_orphaned_block(lab: Settings, host: Host, height: int) -> None:
    """Replace a block with another one that has the same parent, while the services that have read it are stopped."""
    units = [f"{lab.layout.unit}.service", f"evnode-watch-{lab.layout.unit}.service"]
    machine.execute(host, ["systemctl", "stop", *units])
    (machine.root(host) / f"var/lib/private/evnode-watch-{lab.layout.unit}/history.json").unlink()
    (store,) = (machine.root(host) / lab.layout.home.lstrip("/")).rglob("standin/000001.vlog")
    key = f"block/{height}"
    (block,) = (batch[key] for batch in batches(store.read_text(encoding="utf-8")) if key in batch)
    header = block["header"]["header"]
    header["time"] = str(int(header["time"]) + 1)
    with store.open("a", encoding="utf-8") as database:
        database.write(json.dumps({key: block}))
    machine.execute(host, ["systemctl", "start", *units])


def test_orphaned_block_is_reported(lab: Settings, controller: Controller, directory: Any) -> None:
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()
    follower = next(host for host in lab.hosts if host.name not in history.leaders(lab))
    height = history.receipt(lab, lab.hosts[0])["n"] - 2
    with alerts.run_prometheus(lab, directory) as prometheus:
        prometheus.wait(set())
        plant_orphaned_block(lab, follower, height)
        prometheus.wait({"EvnodeOtherBlock"}, ["EvnodeLeaderChanges"])
    status = controller.run("status", "--tags", "status")
    assert f"{follower.name} has an orphaned block at height {height}." in status.text, status.tail()
    verified = controller.run("verify", "--tags", "verify")
    assert verified.code == 0, verified.errors()
    assert f"WARN {follower.name} [second-history]" in verified.text, verified.tail()
    assert f"The chain continues from a different block {height}," in verified.text, verified.tail()
