# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import typing as t

import pytest
from ansible import context

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import Finding
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health import catalog, health
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.remedies import adapt_remedy
from tests.unit.plugins.module_utils.private_systemd import private_systemd

__all__ = ["private_systemd"]


@pytest.fixture(autouse=True)
def check_declarations(monkeypatch: pytest.MonkeyPatch) -> None:
    """Every health finding that a test causes must be in the catalog, and name its remedy's first command."""

    def check_and_adapt(run: t.Any, hosts: t.Any, finding: Finding) -> Finding:
        assert finding.severity in catalog.BY_ID[finding.id].severities, finding
        printed = re.search(r"ansible-playbook (migrate)\.yml(?: --tags (\w+))?", finding.remedy)
        if not context.CLIARGS.get("args"):  # else the test has chosen another form of the commands
            assert finding.command == (printed and (printed[2] or printed[1])), finding
        return adapt_remedy(run, hosts, finding)

    monkeypatch.setattr(health, "adapt_remedy", check_and_adapt)
