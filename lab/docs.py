# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generate the tables of checks, health findings, settings and actions. ``--check`` only compares."""

from __future__ import annotations

import ast
import inspect
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import RULES, WARN
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import catalog, verify
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import da as da_health
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight import preflight
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS, Absence
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.rules import RULES as SETTING_RULES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import specs

DOCS = Path(__file__).parents[1] / "docs"
_BEGIN, _END = re.compile(r"<!-- `make docs` writes .*? -->\n"), "<!-- end -->\n"
# These modules declare the rules when they are imported.
DECLARED_BY = (da_health, preflight, verify)
LISTED_ERRORS = (
    "based-sequencer",
    "catchup-timeout",
    "client-history-pruned",
    "directory-refused",
    "environment-file-differs",
    "environment-file-pattern",
    "exec-prefix",
    "execution-shared",
    "file-refused",
    "namespace-missing",
    "network-file-system",
    "no-network-namespace",
    "passphrase-file-missing",
    "path-outside-home",
    "promotable",
    "raft-already-on",
    "raft-off",
    "secret-credential",
    "secret-in-memory",
    "several-commands",
    "started-by-script",
    "yaml-broken",
)
"""The errors that describe an unsupported setup, or that a page links to. Any other needs only its printed remedy."""


def checks() -> Iterator[str]:
    """Yield a table of the checks that an operator has to weigh or plan for, and the multi-step remedies."""
    yield "\n| Check | Severity | Why it matters |\n|---|---|---|\n"
    rules = sorted(rule for rule in RULES.values() if WARN in rule.severities or rule.steps or rule.id in LISTED_ERRORS)
    for rule in rules:
        anchor = f"[`{rule.id}`](#{rule.id})" if rule.steps else f'<a id="{rule.id}"></a>`{rule.id}`'
        yield f"| {anchor} | {', '.join(rule.severities)} | {rule.why} |\n"
    yield from (f"\n### {rule.id}\n\n{rule.steps}\n" for rule in rules if rule.steps)
    yield "\n"


def health_findings() -> Iterator[str]:
    """Yield a table with a row for each docstring in the catalog, which describes the declarations above it."""
    yield "\n| ID | Severity | Meaning |\n|---|---|---|\n"
    row: list[catalog.HealthRule] = []
    for statement in ast.parse(inspect.getsource(catalog)).body:
        match statement:
            case ast.Assign(targets=[ast.Name(id=name)]):
                if isinstance(rule := getattr(catalog, name), catalog.HealthRule):
                    row.append(rule)
            case ast.Expr(value=ast.Constant(value=str(meaning))) if row:
                ids, severity = ", ".join(f"`{rule.id}`" for rule in row), row[0].severities[0]
                assert all(rule.severities[0] == severity for rule in row), f"{ids} share a row, but not a severity"
                yield f"| {ids} | {severity} | {' '.join(meaning.split())} |\n"
                row = []
    assert not row, f"{row[0].id} has no docstring"
    yield "\n"


def settings() -> Iterator[str]:
    """Yield a table of all settings with their defaults."""
    yield "\n| Setting | Default | Description |\n|---|---|---|\n"
    for name, spec in sorted(specs().items()):
        default = f"`{json.dumps(spec['default'])}`" if "default" in spec else "per member"
        mark = "*Single-run.* " if SETTING_RULES[name].once else ""
        yield f"| `{name}` | {default} | {mark}{_markdown(spec['description'])} |\n"
    yield "\n"


def actions() -> Iterator[str]:
    """Yield a table of what the actions do while a member is unavailable."""
    labels = {
        Absence.REFUSED: "Refused",
        Absence.IF_SPARE: "If spare",
        Absence.DOWN: "Own rules",
        Absence.UNCHECKED: "Own rules",
    }
    rows: dict[str, list[str]] = {}
    for name, action in ACTIONS.items():
        halted = "Allowed" if action.during_halt else "Refused"
        cells = f"{labels[action.unreachable]} | {labels[action.in_maintenance]} | {halted}"
        rows.setdefault(cells, []).append(f"`{name}`")
    yield "\n| Playbook | Host unreachable | Member in maintenance | Chain halted |\n|---|---|---|---|\n"
    yield from (f"| {', '.join(names)} | {cells} |\n" for cells, names in rows.items())
    yield "\n"


def _markdown(description: Any) -> str:
    """Return the description of an option, in which Ansible marks code as ``C(...)``, ``V(...)`` or ``O(...)``."""
    text = " ".join(description) if isinstance(description, list) else str(description)
    return re.sub(r"\b[CVO]\((?:main:)?([^)]*)\)", r"`\1`", " ".join(text.split())).replace("|", r"\|")


PAGES = {
    "reference/checks.md": checks,
    "reference/status.md": health_findings,
    "reference/settings.md": settings,
    "reference/playbooks.md": actions,
}


def main() -> None:
    for name, lines in PAGES.items():
        path = DOCS / name
        text = path.read_text(encoding="utf-8")
        begin = _BEGIN.search(text)
        assert begin, name
        written = "".join([text[: begin.end()], *lines(), _END, text[begin.end() :].partition(_END)[2]])
        if "--check" not in sys.argv:
            path.write_text(written, encoding="utf-8")
        elif written != text:
            raise SystemExit(f"docs/{name} is out of date: run make docs")


if __name__ == "__main__":
    main()
