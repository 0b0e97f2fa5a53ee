# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the running members that would not start again, after an exit of their node or after a reboot."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping

from ...module_utils._member.start_files import COPY_FILE
from ...module_utils._types.start import StartCheck, StartProblem, Subject
from ...module_utils._types.status import Status
from .._findings.finding import Finding, as_sentence
from .._findings.typed_command import resolve_commands
from .._run.run import Run
from . import catalog

OF_NODE: tuple[Subject, ...] = ("node", "binary", "jwt", "disk")
"""These fail every start of the node."""
OF_HOST: tuple[Subject, ...] = (*OF_NODE, "client")
"""These keep the member down after a reboot."""
_LABELS = {"client": "Its execution client", "service": "One of its services"}


def _checks_of(statuses: Mapping[str, Status]) -> dict[str, StartCheck]:
    return {name: status["next_start"] for name, status in statuses.items() if "next_start" in status}


def list_start_problems(statuses: Mapping[str, Status]) -> dict[str, list[StartProblem]]:
    """Return the problems that each host has found, and a genesis that differs from that of most members."""
    checks = _checks_of(statuses)
    counts = Counter(check["genesis_sha256"] for check in checks.values() if check["genesis_sha256"])
    common = next((checksum for checksum, count in counts.items() if 2 * count > sum(counts.values())), None)
    problems = {name: list(check["problems"]) for name, check in checks.items()}
    for name, check in checks.items():
        if common and check["genesis_sha256"] not in (common, None):
            found = f"{check['genesis_path']} differs from the genesis of the other members"
            problems[name].append({"subject": "node", "found": found, "remedy": COPY_FILE, "command": None})
    return problems


def find_restart_obstacles(statuses: Mapping[str, Status], subjects: tuple[Subject, ...] = OF_NODE) -> dict[str, str]:
    """Return a clause for each member that would not start again. With ``OF_HOST``, that is after a reboot."""
    obstacles = {}
    for name, problems in list_start_problems(statuses).items():
        found = [problem["found"] for problem in problems if problem["subject"] in subjects]
        if "client" in subjects:
            disabled = statuses[name]["next_start"]["disabled"]
            found += [f"{each['unit']} is not enabled" for each in disabled if each["subject"] in subjects]
        if statuses[name].get("halt"):
            found.append("a halt of the chain is unfinished there")
        if found:
            obstacles[name] = f"{name} could not restart, because {' and '.join(found)}"
    return obstacles


def start_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    for name, problems in list_start_problems(statuses).items():
        for problem in problems:
            if problem["subject"] != "disk":  # reported as disk-full
                message = f"{_LABELS.get(problem['subject'], 'Its node')} would not start again: {problem['found']}."
                remedy = resolve_commands(problem["remedy"])
                remedy = remedy if "on that host: " in remedy else as_sentence(remedy)
                yield catalog.CANNOT_RESTART(name, message, remedy, command=problem["command"])
    for name, check in _checks_of(statuses).items():
        if units := " ".join(each["unit"] for each in check["disabled"]):
            masked = " ".join(each["unit"] for each in check["disabled"] if each["is_masked"])
            unmask = f"systemctl unmask {masked} && " if masked else ""
            message = f"After a reboot, systemd would not start {units.replace(' ', ', ')}."
            yield catalog.NOT_ENABLED(name, message, f"Run on that host: {unmask}systemctl enable {units}")
        if check["missing_tools"]:
            message = f"{name} lacks tools that its units and the playbooks need: {', '.join(check['missing_tools'])}."
            yield catalog.TOOL_MISSING(name, message, f"Run on that host: {check['install_command']}")
    for name, status in statuses.items():
        if why := status["reasons"].get("next_start"):
            message = f"Whether it would start again could not be checked: {why.rstrip('.')}."
            yield catalog.RESTART_UNCHECKED(name, message)
