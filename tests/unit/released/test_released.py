# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What users wrote against a released commit keeps working. Each commit's interface is in a file beside this one."""

from __future__ import annotations

import ast
import json
import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import http_server
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.metrics import HELP
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import request as _request
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import specs

CHECKOUT = Path(__file__).parents[3]
RELEASES = {path.stem: json.loads(path.read_text()) for path in Path(__file__).parent.glob("*.json")}
NAMES = ["node-1", "node-2", "node-3"]
# Joiners are waited for as long as they get closer to the tip, and a copy may take a day.
OTHER_DEFAULTS = {"evnode_follow_timeout", "evnode_copy_timeout"}

each_release = pytest.mark.parametrize("release", RELEASES.values(), ids=RELEASES)


def inventory(**settings: t.Any) -> Run:
    groups = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1], "evnode_joiners": NAMES[1:]}
    return Run({"groups": groups, "hostvars": dict.fromkeys(NAMES, settings), "ansible_run_tags": ["all"]})


@each_release
def test_an_inventory_with_every_setting_is_accepted(release: dict[str, t.Any]) -> None:
    given = {name: value for name, value in release["settings"].items() if "{{" not in str(value)}
    members = inventory(**given)
    warning = _request.request(members)["warning"]
    assert members.settings.unknown == []
    gone = given.keys() - specs().keys()
    assert {name for name in given if f"{name}: " in warning} == gone
    kept = {name: members.settings.get(name) for name in given.keys() - gone}
    assert kept == {name: given[name] for name in kept} | {
        "evnode_config_overrides": {
            f"raft.{key}": given[f"evnode_raft_{key}"]
            for key in ("trailing_logs", "snapshot_threshold", "snap_count")
            if f"evnode_raft_{key}" in given
        }
    }


@each_release
def test_defaults_are_the_same(release: dict[str, t.Any]) -> None:
    today = yaml.safe_load((CHECKOUT / "roles" / "evnode" / "defaults" / "main.yml").read_text())
    kept = release["settings"].keys() & specs().keys() - OTHER_DEFAULTS
    assert {name: today[name] for name in kept} == {name: release["settings"][name] for name in kept}


def test_settings_and_values_that_have_another_name_now_do_what_they_did() -> None:
    members = inventory(
        evnode_raft_dir="/srv/raft",
        evnode_raft_timings={"heartbeat_timeout": "400ms"},
        evnode_raft_snap_count="5",
        evnode_config_overrides={"raft.snap_count": 4},
        evnode_seed="copy_then_follow",
    )
    assert members.settings.get("evnode_config_overrides") == {
        "raft.raft_dir": "/srv/raft",
        "raft.heartbeat_timeout": "400ms",
        "raft.snap_count": 4,
    }
    assert members.settings.get("evnode_seed") == "copy"
    assert "evnode_seed: copy_then_follow was renamed to copy." in _request.request(members)["warning"]


@each_release
def test_tags_and_playbooks_are_there(release: dict[str, t.Any]) -> None:
    assert set(release["tags"]) <= _request.STAGES | set(_request.ACTIONS) | {"prepare"}
    assert [name for name in release["playbooks"] if not (CHECKOUT / "playbooks" / f"{name}.yml").exists()] == []


def documentation(module: str, section: str) -> dict[str, t.Any]:
    tree = ast.parse((CHECKOUT / "plugins" / "modules" / f"{module}.py").read_text())
    (text,) = (
        ast.literal_eval(node.value)
        for node in tree.body
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == section
    )
    documented: dict[str, t.Any] = yaml.safe_load(text)
    return documented


@each_release
def test_modules_take_the_same_options(release: dict[str, t.Any]) -> None:
    for module, released in release["modules"].items():
        today = documentation(module, "DOCUMENTATION")["options"]
        assert {name: today[name]["type"] for name in released} == {name: released[name]["type"] for name in released}
        for name, spec in released.items():
            assert set(spec.get("choices", [])) <= set(today[name].get("choices", [])), f"{module}.{name}"
        required = {name for name, spec in today.items() if spec.get("required")}
        assert required <= {name for name, spec in released.items() if spec.get("required")}, module


@each_release
def test_a_module_that_is_gone_names_its_replacement(release: dict[str, t.Any]) -> None:
    routing = yaml.safe_load((CHECKOUT / "meta" / "runtime.yml").read_text())["plugin_routing"]["modules"]
    for module in release.get("removed_modules", []):
        assert routing[module]["tombstone"]["warning_text"].startswith("Use "), module
        assert not (CHECKOUT / "plugins" / "modules" / f"{module}.py").exists()


def test_changelog_lists_the_public_modules_and_all_others_say_that_they_are_internal() -> None:
    modules = {path.stem: path.read_text() for path in (CHECKOUT / "plugins" / "modules").glob("*.py")}
    public = {name for name, text in modules.items() if "is internal to the collection" not in text}
    assert public == {module for release in RELEASES.values() for module in release["modules"]}
    fragment = yaml.safe_load((CHECKOUT / "changelogs" / "fragments" / "modules.yml").read_text())
    assert set(re.findall(r"``(\w+)``", fragment["minor_changes"][0].partition(". ")[0])) == public


@each_release
def test_routes_metrics_and_alerts_still_exist(release: dict[str, t.Any]) -> None:
    rules = yaml.safe_load((CHECKOUT / "monitoring" / "alerts.yml").read_text())["groups"][0]["rules"]
    assert set(release.get("alerts", [])) <= {rule["alert"] for rule in rules}
    assert set(release.get("metrics", [])) <= {f"evnode_ha_{name}" for name in HELP}
    with mock.patch.object(http_server, "LeaderRoute"):
        assert set(release.get("routes", [])) <= http_server.HttpServer(mock.Mock())._routes.keys()
