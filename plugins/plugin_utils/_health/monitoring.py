# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapt the shipped Prometheus scrape job and alert rules to a chain's ID, addresses and block time."""

from __future__ import annotations

import contextlib
import json
import math
import os
import re
from collections.abc import Mapping, Sequence
from pathlib import Path

import yaml

from ...module_utils._node.da_progress import MIN_SUBMIT_TIMEOUT_S
from ...module_utils._system.host_port import host_of, join_address
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._config.da_batching import submit_timeout_s
from .._config.dependencies import followed_settings
from .._config.pruning import prunes_blocks
from .._config.snapshot import Snapshot
from .._config.sources import cluster_configs
from .._run.run import Run
from .._run.running_nodes import profiles_of

_SHIPPED = Path(__file__).resolve().parents[3] / "monitoring"
_HEADER = "# Written by evnode.sequencer_ha. The next run overwrites this file.\n"
_SCRAPE_FILE = "evnode-scrape.yml"
_NO_BLOCK_S, _BACKLOG_S = 15, 600
_SELECTOR = re.compile(r"\b(evnode_ha_\w+|up|ALERTS)\{([^}]*)\}|\b(evnode_ha_\w+)")


def monitoring_files(run: Run, statuses: Mapping[str, Status]) -> dict[str, str]:
    """Return the text of each file by its path; nothing without evnode_monitoring_dir or before a migration."""
    directory, port = run.settings.get("evnode_monitoring_dir"), run.settings.get("evnode_watch_port")
    if not directory or not port:
        return {}
    # Only these runs know that the cluster is gone. For status, an old sequencer may just be the only host in reach.
    if run.tags.selected & {"rollback", "remove"} and _has_only_the_sequencer(run, statuses):
        return _drop_joiners(os.path.join(directory, _SCRAPE_FILE), run.addresses[run.sequencer])
    profiles = profiles_of(statuses)
    configs = cluster_configs(run)
    # A member that was not read may prune.
    prunes = configs.keys() != set(run.names) or any(
        not each["raft"] or prunes_blocks(Snapshot.from_texts(each["raft"]).settings()) for each in configs.values()
    )
    for name, on_disk in configs.items():
        if not on_disk["raft"] or name not in profiles or not profiles[name]["chain_id"]:
            continue
        snapshot = Snapshot.from_texts(on_disk["raft"])
        if timing := followed_settings(snapshot):
            targets = sorted(join_address(host_of(address), port) for address in profiles[name]["membership"].values())
            submit_s = submit_timeout_s(snapshot.settings()) or MIN_SUBMIT_TIMEOUT_S
            chain_id = str(profiles[name]["chain_id"])
            alerts = render_alerts(
                chain_id, timing["block_time_s"], timing["longest_interval_s"], submit_s, prunes=prunes
            )
            texts = {_SCRAPE_FILE: render_scrape_job(chain_id, targets), "evnode-alerts.yml": alerts}
            return {os.path.join(directory, file): text for file, text in texts.items()}
    return {}


def _has_only_the_sequencer(run: Run, statuses: Mapping[str, Status]) -> bool:
    modes = {name: status["mode"] for name, status in statuses.items()}
    return modes.get(run.sequencer) in (Mode.SINGLE, Mode.UNMANAGED) and not {Mode.RAFT, Mode.LOST} & {*modes.values()}


def _drop_joiners(path: str, sequencer_address: str) -> dict[str, str]:
    """Return the existing scrape job with only the single sequencer; nothing if no run has written one for it."""
    with contextlib.suppress(OSError, ValueError, yaml.YAMLError, LookupError, TypeError):
        document = yaml.safe_load(Path(path).expanduser().read_text("utf-8"))
        group = document["scrape_configs"][0]["static_configs"][0]
        group["targets"] = [target for target in group["targets"] if host_of(target) == sequencer_address]
        if group["targets"]:
            return {path: _HEADER + yaml.safe_dump(document, sort_keys=False)}
    return {}


def render_scrape_job(chain_id: str, targets: Sequence[str]) -> str:
    (job,) = yaml.safe_load((_SHIPPED / "prometheus.yml").read_text("utf-8"))["scrape_configs"]
    # Prometheus refuses two jobs of one name, but the label that the rules select may be the same.
    job["static_configs"] = [{"targets": list(targets), "labels": {"job": job["job_name"], "evnode_chain": chain_id}}]
    job["job_name"] += f"-{chain_id}"
    return _HEADER + yaml.safe_dump({"scrape_configs": [job]}, sort_keys=False)


def render_alerts(
    chain_id: str, block_time_s: float, longest_interval_s: float, submit_s: float, *, prunes: bool = True
) -> str:
    no_block = (f"offset {_NO_BLOCK_S}s", f"offset {math.ceil(max(_NO_BLOCK_S, 3 * longest_interval_s + 10))}s")
    thresholds = {
        "EvnodeNoBlock": no_block,
        "EvnodeProxyNotServing": no_block,
        "EvnodeDaBacklog": (f"> {_BACKLOG_S}", f"> {math.ceil(max(_BACKLOG_S, 2 * submit_s) / block_time_s)}"),
        "EvnodeDaNotPublishing": ("[2m]", f"[{math.ceil(2 * max(submit_s, longest_interval_s))}s]"),
    }
    document = yaml.safe_load((_SHIPPED / "alerts.yml").read_text("utf-8"))
    for rule in document["groups"][0]["rules"]:
        if rule["alert"] in thresholds:
            rule["expr"] = rule["expr"].replace(*thresholds[rule["alert"]])
        if rule["alert"] == "EvnodeDaIncludedFrozen" and not prunes:
            rule["labels"]["severity"] = "info"
        rule["expr"] = _restrict_to_chain(rule["expr"], chain_id)
    return _HEADER + yaml.safe_dump(document, sort_keys=False, width=120)


def _restrict_to_chain(expression: str, chain_id: str) -> str:
    """Make a rule ignore other chains. Series without the label still count: an operator's own job sets none."""
    target = "evnode_chain=~" + json.dumps(f"{re.escape(chain_id)}|", ensure_ascii=False)

    def restrict(selector: re.Match[str]) -> str:
        filtered, matchers, metric = selector.groups()
        if filtered:
            return f"{filtered}{{{matchers}, {target}}}"
        if metric == "evnode_ha_last_block_seconds":
            # It is remembered for an hour, also that of another chain whose job has just got its label.
            return f"{metric}{{chain_id={json.dumps(chain_id, ensure_ascii=False)}}}"
        return f"{metric}{{{target}}}"

    return _SELECTOR.sub(restrict, expression)
