# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settings in templates: `-e name=value` yields a string whatever the type, and lists keep their order."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from .runs import CHECKOUT, play, role

TASKS = [path for directory in ("roles", "playbooks") for path in sorted((CHECKOUT / directory).rglob("*.yml"))]


def test_string_values_are_converted_to_the_settings_types(tmp_path: Path) -> None:
    content = "{{ discovery_chain.cluster | combine({'unit': evnode_unit}) | to_json }}"
    out = {"dest": str(tmp_path / "out"), "content": content, "mode": "0600"}
    hosts = {name: {"evnode_service": " no-such-unit.service"} for name in ("node-1", "node-2", "node-3")}
    units = {"include_role": {"name": "evnode.sequencer_ha.evnode", "public": True}}
    tasks = [role("discovery"), units, {"ansible.builtin.copy": out, "run_once": True}]
    play(tmp_path, tasks, hosts, "-e", "evnode_raft_port=5101", "-e", "evnode_health_timeout=90")
    cluster = json.loads((tmp_path / "out").read_text())
    assert (cluster["port"], cluster["handover_port"], cluster["unit"]) == (5101, 5102, "no-such-unit")


@pytest.mark.parametrize("path", TASKS, ids=lambda path: str(path.relative_to(CHECKOUT)))
def test_no_filter_changes_the_order_of_a_list(path: Path) -> None:
    """These filters return a set in random order, so a run would not do what check mode has predicted."""
    assert re.findall(r"\|\s*(difference|intersect|symmetric_difference|union)\b", path.read_text()) == []
