# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The chain of a soak test: three members behind nginx, and a full node."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import re
import shlex
import time
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.pruning import min_kept_blocks
from lab import chain, execution, fleet, full_node, machine
from lab.errors import LabError
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.soak.record import Event
from lab.testkit import front_ends, history, operator, power
from lab.testkit.clients import client_port
from lab.testkit.playbook import Controller

_SYNC_TIMEOUT_S, _REPAIR_TIMEOUT_S = 180.0, 600.0
_FROZEN_AFTER_S = 40.0
"""Less than the minute after which a member repairs itself."""


class Cluster:
    def __init__(self, lab: Settings, directory: Path, block_ms: int) -> None:
        """Start the single sequencer."""
        self.lab, self.members, self._directory = lab, dataclasses.replace(lab, size=3), directory
        self._kept_blocks = min_kept_blocks(block_ms / 1000)
        pruning = {"mode": "all", "keep_recent": self._kept_blocks, "interval": "10s"}
        settings = {f"pruning.pruning_{key}": value for key, value in pruning.items()}
        fleet.down(lab)
        chain.up(lab, {"node.block_time": f"{block_ms}ms", **settings})
        machine.power_cut(lab.hosts[4])
        fleet.write_inventory(self.members)
        for host in self.members.hosts:
            front_ends.start_on_host(host, client_port(lab))
            machine.execute(host, ["sh", "-ec", "systemctl enable --now --quiet nginx nftables; sync --file-system /"])
        example = (lab.checkout / "inventory.example/group_vars/evnode_members.yml").read_text(encoding="utf-8")
        variables = {
            **yaml.safe_load(example),
            "evnode_monitoring_dir": str(directory),
        }
        self._controller = Controller(self.members, directory, settings=variables)

    def run(self, name: str, *arguments: str) -> str:
        outcome = self._controller.run(name, *arguments)
        if outcome.code:
            raise LabError(f"{name} has failed: {outcome.errors()}")
        return outcome.text

    def route_nginx_through_proxy(self) -> None:
        """At the client port, a local program bypasses the proxy if the execution clients are peers."""
        for host in self.members.hosts:
            front_ends.reload_on_host(host, front_ends.PROXY_PORT)

    def start_full_node(self) -> None:
        host = self.lab.hosts[3]
        if execution.is_enabled():
            enodes = re.findall(r"enode://[\w@.:]+", self.run("enodes", "--tags", "status"))
            execution.install_with_peers(self.lab, host, enodes)
        full_node.start(self.lab, host, self._controller)

    def write_prometheus_config(self) -> Path:
        """Combine the files that the migration has written. Prometheus before 2.43 cannot include a scrape job."""
        job = yaml.safe_load((self._directory / "evnode-scrape.yml").read_text(encoding="utf-8"))
        path = self._directory / "prometheus.yml"
        path.write_text(yaml.safe_dump({**job, "rule_files": ["evnode-alerts.yml"]}), encoding="utf-8")
        return path

    def list_below(self, key: str, minimum: int) -> list[str]:
        """Return the members in whose block store this number is lower."""
        names = []
        for host in self.members.hosts:
            with contextlib.closing(chain.node(self.lab, host)) as node:
                if node.metadata(key) < minimum:
                    names.append(host.name)
        return names

    def list_unpruned(self) -> list[str]:
        """Return the members that still have every block, although the chain has long outgrown their retention."""
        height = max(history.height(self.lab, host) or 0 for host in self.members.hosts)
        if height < self._kept_blocks * 11 // 10:
            return []
        return self.list_below("lst-prnd-b", 1)

    def wait_until_healthy(self, event: Event) -> None:
        """Record how the cluster recovers. If it does not, run the command that `status` prints, and record that."""
        try:
            leader = power.wait_for_leader(self.members, timeout=_SYNC_TIMEOUT_S)
        except LabError:
            self._apply_remedy(event)
            leader = power.wait_for_leader(self.members, timeout=_SYNC_TIMEOUT_S)
        event.in_sync_at, height = time.time(), history.height(self.lab, leader) or 1

        def find_frozen() -> str | None:
            behind = self.list_below("d", height)
            if time.time() > event.in_sync_at + _FROZEN_AFTER_S:
                event.frozen = event.frozen or behind
            return f"{', '.join(behind)} below {height}" if behind else None

        def describe_health() -> str | None:
            return " ".join(reason["message"] for reason in self._read_reasons()) or None

        wait_for("the DA-included heights", find_frozen, timeout=_REPAIR_TIMEOUT_S, interval=2)
        wait_for("a healthy cluster", describe_health, timeout=_REPAIR_TIMEOUT_S, interval=20)
        event.healthy_at = time.time()

    def follow_remedy(self, reason_id: str, host: Host) -> None:
        """Run the command that `status` prints for this reason of a member. Raise LabError if it reports none."""
        power.wait_for_leader(self.members, [each for each in self.members.hosts if each != host], _SYNC_TIMEOUT_S)
        reasons = {(reason["id"], reason["member"]): reason for reason in self._read_reasons()}
        if (reason_id, host.name) not in reasons:
            raise LabError(f"expected status to report {reason_id} for {host.name}, found {sorted(reasons, key=str)}")
        self.run("remedy", *operator.parse_commands(reasons[reason_id, host.name]["remedy"])[-1])

    def _read_reasons(self) -> list[dict[str, Any]]:
        path = self._directory / "status.json"
        path.unlink(missing_ok=True)
        outcome = self._controller.run("status", "--tags", "status", "-e", f"evnode_status_file={path}")
        if not path.exists():
            raise LabError(f"status has failed: {outcome.errors()}")
        reasons = json.loads(path.read_text(encoding="utf-8"))["reasons"]
        return [reason for reason in reasons if reason["severity"] != "notice"]

    def _apply_remedy(self, event: Event) -> None:
        for reason in self._read_reasons():
            if command := re.search(r"--tags \w+(?: -e \w+=[\w-]+)*", reason["remedy"]):
                event.operator_action = f"{command[0]}, because {reason['message']}"
                self.run("remedy", *shlex.split(command[0]))
                return

    def save_journals(self) -> None:
        for host in filter(machine.is_on, self.lab.hosts):
            journal = machine.execute(host, ["journalctl", "--no-pager", "--output=short-precise"], timeout=600)
            (self._directory / f"{host.name}.log").write_text(journal.stdout, encoding="utf-8")
