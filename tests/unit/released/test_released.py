# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What users wrote against the last release keeps working. Its interface is in a file beside this one."""

from __future__ import annotations

import ast
import json
import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import http_server
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.metrics import HELP
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import request as _request
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run

CHECKOUT = Path(__file__).parents[3]
RELEASE = json.loads(Path(__file__).with_name("c77c4af.json").read_text())
NAMES = ["node-1", "node-2", "node-3"]
# The changelog lists these as breaking changes.
OTHER_DEFAULTS = {
    "evnode_backup_secrets",
    "evnode_client_proxy",
    "evnode_proxy_local_filters",
    "evnode_self_repair",
    "evnode_copy_port",
}


def inventory(**settings: t.Any) -> Run:
    groups = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1], "evnode_joiners": NAMES[1:]}
    return Run({"groups": groups, "hostvars": dict.fromkeys(NAMES, settings), "ansible_run_tags": ["all"]})


def test_an_inventory_with_every_setting_is_accepted() -> None:
    given = {name: value for name, value in RELEASE["settings"].items() if "{{" not in str(value)}
    members = inventory(**given)
    assert members.settings.unknown == [] and _request.request(members)["tags"] == ["all"]
    # 0 selects the default port.
    assert {name: members.settings.get(name) for name in given} == {**given, "evnode_copy_port": 5100}


def test_defaults_are_the_same() -> None:
    today = yaml.safe_load((CHECKOUT / "roles" / "evnode" / "defaults" / "main.yml").read_text())
    kept = RELEASE["settings"].keys() - OTHER_DEFAULTS
    assert {name: today[name] for name in kept} == {name: RELEASE["settings"][name] for name in kept}


@pytest.mark.parametrize("settings", [{"evnode_raft_timings": {"heartbeat_timeout": "1s"}}, {"evnode_soak": 2}])
def test_a_setting_that_only_an_earlier_release_had_is_refused(settings: dict[str, t.Any]) -> None:
    with pytest.raises(HaError, match=next(iter(settings))):
        _request.request(inventory(**settings))


def test_tags_and_playbooks_are_there() -> None:
    assert set(RELEASE["tags"]) <= _request.STAGES | set(_request.ACTIONS) | {"prepare"}
    assert [name for name in RELEASE["playbooks"] if not (CHECKOUT / "playbooks" / f"{name}.yml").exists()] == []


def documentation(module: str, section: str) -> dict[str, t.Any]:
    tree = ast.parse((CHECKOUT / "plugins" / "modules" / f"{module}.py").read_text())
    (text,) = (
        ast.literal_eval(node.value)
        for node in tree.body
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == section
    )
    documented: dict[str, t.Any] = yaml.safe_load(text)
    return documented


def test_modules_take_the_same_options() -> None:
    for module, released in RELEASE["modules"].items():
        today = documentation(module, "DOCUMENTATION")["options"]
        assert {name: today[name]["type"] for name in released} == {name: released[name]["type"] for name in released}
        for name, spec in released.items():
            assert set(spec.get("choices", [])) <= set(today[name].get("choices", [])), f"{module}.{name}"
        required = {name for name, spec in today.items() if spec.get("required")}
        assert required <= {name for name, spec in released.items() if spec.get("required")}, module


def test_the_manual_lists_the_public_modules_and_all_others_say_that_they_are_internal() -> None:
    modules = {path.stem: path.read_text() for path in (CHECKOUT / "plugins" / "modules").glob("*.py")}
    public = {name for name, text in modules.items() if "is internal to the collection" not in text}
    assert public == set(RELEASE["modules"])
    section = (CHECKOUT / "docs/reference/playbooks.md").read_text().partition("## Modules")[2]
    assert set(re.findall(r"^\| `(\w+)` \|", section, re.MULTILINE)) == public


def test_routes_metrics_and_alerts_still_exist() -> None:
    rules = yaml.safe_load((CHECKOUT / "monitoring" / "alerts.yml").read_text())["groups"][0]["rules"]
    assert set(RELEASE["alerts"]) <= {rule["alert"] for rule in rules}
    assert set(RELEASE["metrics"]) <= {f"evnode_ha_{name}" for name in HELP}
    with mock.patch.object(http_server, "LeaderRoute"):
        assert set(RELEASE["routes"]) <= http_server.HttpServer(mock.Mock())._routes.keys()
