# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapt the shipped Prometheus scrape job and alert rules to a cluster's addresses and block time."""

from __future__ import annotations

import math
import os
from collections.abc import Mapping, Sequence
from pathlib import Path

import yaml

from ...module_utils._system.host_port import host_of, join_address
from ...module_utils._types.status import Status
from .._config.dependencies import followed_settings
from .._config.snapshot import Snapshot
from .._config.sources import cluster_readings
from .._run.run import Run
from .._run.running_nodes import profiles_of
from .da import MIN_SUBMIT_TIMEOUT_S, submit_timeout_s

_SHIPPED = Path(__file__).resolve().parents[3] / "monitoring"
_HEADER = "# Written by evnode.sequencer_ha. The next run overwrites this file.\n"
_NO_BLOCK_S, _BACKLOG_S = 15, 600


def monitoring_files(run: Run, statuses: Mapping[str, Status]) -> dict[str, str]:
    """Return the text of each file by its path; nothing without evnode_monitoring_dir or without a cluster."""
    directory, port = run.settings.get("evnode_monitoring_dir"), run.settings.get("evnode_watch_port")
    if not directory or not port:
        return {}
    profiles = profiles_of(statuses)
    for name, on_disk in cluster_readings(run).items():
        if not on_disk["raft"] or name not in profiles:
            continue
        snapshot = Snapshot.from_texts(on_disk["raft"])
        if timing := followed_settings(snapshot):
            targets = sorted(join_address(host_of(address), port) for address in profiles[name]["membership"].values())
            submit_s = submit_timeout_s(snapshot.settings()) or MIN_SUBMIT_TIMEOUT_S
            alerts = render_alerts(timing["block_time_s"], timing["longest_interval_s"], submit_s)
            texts = {"evnode-scrape.yml": render_scrape_job(targets), "evnode-alerts.yml": alerts}
            return {os.path.join(directory, file): text for file, text in texts.items()}
    return {}


def render_scrape_job(targets: Sequence[str]) -> str:
    (job,) = yaml.safe_load((_SHIPPED / "prometheus.yml").read_text("utf-8"))["scrape_configs"]
    job["static_configs"] = [{"targets": list(targets)}]
    return _HEADER + yaml.safe_dump({"scrape_configs": [job]}, sort_keys=False)


def render_alerts(block_time_s: float, longest_interval_s: float, submit_s: float) -> str:
    thresholds = {
        "EvnodeNoBlock": (f"> {_NO_BLOCK_S}", f"> {math.ceil(max(_NO_BLOCK_S, 3 * longest_interval_s + 10))}"),
        "EvnodeDaBacklog": (f"> {_BACKLOG_S}", f"> {math.ceil(max(_BACKLOG_S, 2 * submit_s) / block_time_s)}"),
        "EvnodeDaNotPublishing": ("[2m]", f"[{math.ceil(2 * max(submit_s, longest_interval_s))}s]"),
    }
    document = yaml.safe_load((_SHIPPED / "alerts.yml").read_text("utf-8"))
    for rule in document["groups"][0]["rules"]:
        if rule["alert"] in thresholds:
            rule["expr"] = rule["expr"].replace(*thresholds[rule["alert"]])
    return _HEADER + yaml.safe_dump(document, sort_keys=False, width=120)
