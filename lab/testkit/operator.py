# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who does what the output of a run prints, and nothing else."""

from __future__ import annotations

import re
import shlex
import textwrap
from typing import Any

import yaml

from lab import machine
from lab.settings import Host
from lab.shell import wait_for
from lab.testkit.playbook import Controller, Outcome

BEFORE_MOVE = r"Merge this into (\S+):"
AFTER_MOVE = r"Before the next 'docker compose up', merge this into (\S+):"
AFTER_UNDO = r"Remove these entries from (\S+), and keep its others:"
_APPENDED_KEYS = ("ports", "extra_hosts")


def run(controller: Controller, name: str, *arguments: str) -> Outcome:
    """Run the playbook with the output that the manual shows."""
    before = controller.environment["ANSIBLE_STDOUT_CALLBACK"]
    controller.environment["ANSIBLE_STDOUT_CALLBACK"] = "evnode.sequencer_ha.stages"
    try:
        return controller.run(name, *arguments)
    finally:
        controller.environment["ANSIBLE_STDOUT_CALLBACK"] = before


def list_commands(outcome: Outcome, before: str) -> list[list[str]]:
    """Return the arguments after the inventory of each command that follows a pattern."""
    return parse_commands(outcome.log.read_text(encoding="utf-8"), before)


def parse_commands(output: str, before: str = "") -> list[list[str]]:
    found = re.findall(rf"{before}ansible-playbook \S+ -i \S+((?: (?:--tags|-e) \S*[^\s,.])*)", output)
    return [shlex.split(arguments) for arguments in found]


def follow(controller: Controller, outcome: Outcome, before: str) -> Outcome:
    """Run the only command that the output prints after a pattern, and require that it succeeds."""
    commands = {tuple(arguments) for arguments in list_commands(outcome, before)}
    assert len(commands) == 1, outcome.tail()
    result = run(controller, "followed", *commands.pop())
    assert result.code == 0, result.tail()
    return result


def list_firewall_commands(outcome: Outcome) -> list[tuple[str, str]]:
    """Return each host that the output names, with its script."""
    output = outcome.log.read_text(encoding="utf-8")
    blocks = re.findall(r"run as root on (.+):\n((?: *(?:ufw|firewall-cmd) .*\n)+)", output)
    return [(name, script) for names, script in blocks for name in names.split(", ")]


def wait_until_healthy(controller: Controller, timeout: float = 300) -> None:
    def find_problem() -> str | None:
        health = controller.run_status().health
        return None if health["state"] == "healthy" else str(health["summary"])

    wait_for("a healthy chain", find_problem, timeout=timeout)


def edit_compose_files(host: Host, outcome: Outcome, instruction: str) -> list[str]:
    """Make the printed changes that follow an instruction, and run their commands. Return the paths of the files."""
    output = outcome.log.read_text(encoding="utf-8")
    found = re.findall(rf"^ *{instruction}\n(.*?)\n *Then run:\n *(.*?)$", output, re.MULTILINE | re.DOTALL)
    # The plan of a move and its result have the same blocks.
    blocks = {path: (yaml.safe_load(textwrap.dedent(text)), command) for path, text, command in found}
    for path, (change, command) in blocks.items():
        file = machine.root(host) / path.lstrip("/")
        document = yaml.safe_load(file.read_text(encoding="utf-8")) if file.exists() else {}
        edited = _remove(document, change) if instruction == AFTER_UNDO else _merge(document, change)
        if edited:
            file.write_text(yaml.safe_dump(edited), encoding="utf-8")
        else:
            file.unlink()
        machine.execute(host, ["sh", "-ec", command], timeout=600)
    return list(blocks)


def _merge(document: dict[str, Any], change: dict[str, Any]) -> dict[str, Any]:
    merged = dict(document)
    for key, value in change.items():
        if isinstance(value, dict):
            merged[key] = _merge(document.get(key, {}), value)
        else:
            merged[key] = [*document.get(key, []), *value] if key in _APPENDED_KEYS else value
    return merged


def _remove(document: dict[str, Any], change: dict[str, Any]) -> dict[str, Any]:
    kept = dict(document)
    for key, value in change.items():
        if isinstance(value, dict):
            kept[key] = _remove(document[key], value)
        else:
            kept[key] = [each for each in document[key] if each not in value] if isinstance(value, list) else None
    return {key: value for key, value in kept.items() if value not in (None, [], {})}
