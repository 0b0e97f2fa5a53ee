# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible packs the modules of a run once."""

from __future__ import annotations

import ast
import base64
import json
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._modules import peer_id_info
from ansible_collections.evnode.sequencer_ha.plugins.modules import combined

PLUGINS = Path(__file__).parents[4] / "plugins"


def test_it_packs_every_module_that_runs_on_hosts() -> None:
    programs = {path.stem for path in (PLUGINS / "module_utils/_modules").glob("*.py")} - {"__init__", "call"}
    programs -= {"backup"}  # sent by itself, so that other runs do not carry it
    imports = [
        node
        for node in ast.walk(ast.parse((PLUGINS / "modules/combined.py").read_text(encoding="utf-8")))
        if isinstance(node, ast.ImportFrom) and node.module == "module_utils._modules"
    ]
    assert {alias.name for node in imports for alias in node.names} == set(combined.MODULES) == programs


@pytest.mark.parametrize("name", combined.MODULES)
def test_every_part_has_an_action_that_sends_it_so(name: str) -> None:
    assert (PLUGINS / "action" / f"{name}.py").exists(), f"Ansible would pack {name} once more"


def test_a_module_returns_the_same_as_a_part(run_module, tmp_path) -> None:
    key = {"priv_key": base64.b64encode(bytes(64)).decode(), "pub_key": base64.b64encode(bytes(32)).decode()}
    (tmp_path / "node_key.json").write_text(json.dumps(key))
    for arguments in ({"node_key": str(tmp_path / "node_key.json")}, {"node_key": "/nowhere"}, {"unknown": 1}):
        alone = run_module(peer_id_info, arguments)
        assert ("peer_id" in alone) is (arguments.get("node_key") == str(tmp_path / "node_key.json"))
        assert alone == run_module(combined, {"module": "peer_id_info", **arguments})
    assert "value of module must be one of" in run_module(combined, {"module": "adopt"})["msg"]
