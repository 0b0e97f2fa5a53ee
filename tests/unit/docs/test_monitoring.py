# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Alerts and the dashboard use existing metrics, and the manual covers every alert and metric."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.metrics import HELP

CHECKOUT = Path(__file__).parents[3]
RULES = yaml.safe_load((CHECKOUT / "monitoring" / "alerts.yml").read_text(encoding="utf-8"))["groups"][0]["rules"]


@pytest.mark.parametrize("name", ["alerts.yml", "alerts_test.yml", "dashboard.json"])
def test_every_metric_exists(name: str) -> None:
    asked = set(re.findall(r"evnode_ha_(\w+)", (CHECKOUT / "monitoring" / name).read_text(encoding="utf-8")))
    assert asked and asked <= HELP.keys()


def test_every_metric_is_listed() -> None:
    page = (CHECKOUT / "docs" / "operate" / "monitoring.md").read_text(encoding="utf-8")
    assert sorted(re.findall(r"^\| `evnode_ha_(\w+)` \|", page, re.MULTILINE)) == sorted(HELP)


def test_every_alert_is_tested() -> None:
    tests = (CHECKOUT / "monitoring" / "alerts_test.yml").read_text(encoding="utf-8")
    for alert in (rule["alert"] for rule in RULES):
        # One case in which it fires, and one in which it must not.
        assert f"alertname: {alert}\n" in tests and f"alertname: {alert}}}" in tests, alert


def test_every_alert_links_to_its_runbook() -> None:
    path = "docs/troubleshoot/alerts.md"
    sections = re.findall(r"^## (\w+)\n\n\*\*(\w+)\.", (CHECKOUT / path).read_text(encoding="utf-8"), re.MULTILINE)
    assert dict(sections) == {rule["alert"]: rule["labels"]["severity"].capitalize() for rule in RULES}
    for rule in RULES:
        assert rule["annotations"]["runbook_url"] == f"{path}#{rule['alert'].lower()}"
