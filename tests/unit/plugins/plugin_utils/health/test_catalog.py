# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The catalog declares exactly the health findings that the code produces, and the manual lists them."""

from __future__ import annotations

import ast
import inspect
import re
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.protections import find_missing
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import RULES, WARN, Rule
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import catalog, da, da_access, in_sync, verify
from lab.docs import DOCS, health_findings
from tests.unit.plugins.plugin_utils.health.test_health import closing, cluster, findings, member

SOURCES = {path.name: path.read_text(encoding="utf-8") for path in Path(catalog.__file__).parent.glob("*.py")}
PROTECTIONS = [
    key.value
    for node in ast.walk(ast.parse(inspect.getsource(find_missing)))
    if isinstance(node, ast.Assign) and isinstance(node.value, ast.Dict)
    for key in node.value.keys
    if isinstance(key, ast.Constant)
]
"""The IDs that a host can report."""


def produced_by(source: str) -> set[str]:
    """Return the IDs of the declarations that this code calls or passes on. Reading only the ID produces nothing."""
    return {getattr(catalog, name).id for name in re.findall(r"\bcatalog\.(?!BY_ID)([A-Z_]+)\b(?!\.)", source)}


def test_the_manual_is_up_to_date() -> None:
    page = (DOCS / "reference/status.md").read_text(encoding="utf-8")
    assert f"-->\n{''.join(health_findings())}<!-- end -->" in page, "run make docs"


def test_each_finding_is_declared_once_and_named_after_its_id() -> None:
    declared = re.findall(r'^(\w+) = _declare\(\s*"(.*?)"', SOURCES["catalog.py"], re.MULTILINE)
    assert declared == [(identity.upper().replace("-", "_"), identity) for identity in catalog.BY_ID]


def test_only_the_catalog_constructs_findings() -> None:
    assert [name for name, source in SOURCES.items() if re.search(r"\bFinding\(", source)] == ["catalog.py"]


def test_the_declared_findings_are_those_that_are_produced() -> None:
    named = produced_by("".join(source for name, source in SOURCES.items() if name != "verify.py"))
    # The warnings of the DA checks become findings with the same ID.
    da_rules = {rule for module in (da, da_access) for rule in vars(module).values() if isinstance(rule, Rule)}
    da_warnings = {rule.id for rule in da_rules - {da_access.DA_UNCHECKED} if WARN in rule.severities}
    assert {*named, *da_warnings, *PROTECTIONS} == set(catalog.BY_ID)


@pytest.mark.parametrize("protection", PROTECTIONS)
def test_each_protection_that_a_host_can_lack_is_reported(protection: str) -> None:
    problem = {"protection": protection, "reason": "it is off", "remedy": "turn it on"}
    result = closing({**cluster(), "node-2": member("node-2", missing_protections=[problem])})
    assert findings(result) == [(protection, "node-2")]


def test_verify_has_a_check_for_each_reason_why_a_member_is_not_in_sync() -> None:
    without_check = produced_by(inspect.getsource(in_sync)) - RULES.keys()
    assert without_check == {rule.id for rule in verify.REPORTED_AS_SILENT}


def test_a_remedy_of_the_caller_replaces_the_default_and_its_command() -> None:
    default, own = catalog.CLIENT_PROXY("node-1", "It is down."), catalog.CLIENT_PROXY("node-1", "It is slow.", "Wait.")
    assert (default.remedy, default.command) == (f"Run {typed_command('repair')}", "repair")
    assert (own.remedy, own.command) == ("Wait.", None)
