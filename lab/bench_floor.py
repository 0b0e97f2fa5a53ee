# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The floor of a run: what Ansible needs for as many calls of `ping` on each host."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import yaml

from lab import machine
from lab.errors import LabError
from lab.settings import Settings
from lab.testkit.playbook import Controller


def count_module_calls(lab: Settings) -> dict[str, int]:
    """Return how many modules each host has run since it booted. sudo logs every one."""
    command = ["journalctl", "--quiet", "--all", "--output=cat", "--identifier=sudo"]
    logs = {host.name: machine.execute(host, command).stdout.splitlines() for host in lab.hosts}
    return {name: sum("BECOME-SUCCESS" in line and "python" in line for line in lines) for name, lines in logs.items()}


def build_playbook(calls: Mapping[str, int]) -> list[dict[str, object]]:
    """Return plays that call `ping` this often on each host, on as many hosts at once as possible."""
    plays: list[dict[str, object]] = []
    done = 0
    for count in sorted(set(calls.values()) - {0}):
        hosts = [name for name, wanted in calls.items() if wanted >= count]
        tasks = [{"ansible.builtin.ping": None} for _call in range(count - done)]
        plays.append({"hosts": hosts, "gather_facts": False, "become": True, "tasks": tasks})
        done = count
    return plays


def time_pings(lab: Settings, calls: Mapping[str, int], directory: Path) -> float:
    """Return the run time of that playbook."""
    playbook = directory / "ping.yml"
    controller = Controller(lab, directory, playbook=str(playbook))
    playbook.write_text(yaml.safe_dump(build_playbook(calls)), encoding="utf-8")
    outcome = controller.run("ping")
    if outcome.code:
        raise LabError(outcome.errors(6))
    return outcome.seconds
