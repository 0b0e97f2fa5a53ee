# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every setting is documented once, has the same default everywhere, and is used."""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

CHECKOUT = Path(__file__).parents[3]
ASSIGNMENT = re.compile(r"^(?:# )?(evnode_\w+: .*)$", re.MULTILINE)


def read(path: Path) -> Any:
    return yaml.safe_load(path.read_text(encoding="utf-8")) if path.exists() else {}


SETTINGS: dict[str, Any] = read(CHECKOUT / "roles" / "discovery" / "meta" / "argument_specs.yml")["argument_specs"][
    "main"
]["options"]
DEFAULTS: dict[str, Any] = read(CHECKOUT / "roles" / "evnode" / "defaults" / "main.yml")


def test_example_inventory_shows_a_few_settings_and_needs_no_execution_client() -> None:
    example = CHECKOUT / "inventory.example" / "group_vars" / "evnode_members.yml"
    shown = yaml.safe_load("\n".join(ASSIGNMENT.findall(example.read_text(encoding="utf-8"))))
    assert 1 < len(shown) <= 10
    assert {name: type(value) for name, value in shown.items()} == {name: type(DEFAULTS[name]) for name in shown}
    assert read(example) == {"evnode_service": DEFAULTS["evnode_service"]}


def test_defaults_are_the_documented_ones() -> None:
    assert set(DEFAULTS) == set(SETTINGS)
    for name, spec in SETTINGS.items():
        computed = isinstance(DEFAULTS[name], str) and "{{" in DEFAULTS[name]
        assert computed or DEFAULTS[name] == spec["default"], name


def read_sources(*folders: str) -> str:
    files = [
        path for directory in folders for path in (CHECKOUT / directory).rglob("*") if path.suffix in (".yml", ".py")
    ]
    own = [
        path for path in files if path.parent.name != "defaults" and path.name not in ("argument_specs.yml", "rules.py")
    ]
    return "\n".join(path.read_text(encoding="utf-8") for path in own)


def test_every_setting_is_used() -> None:
    words = set(re.findall(r"\bevnode_\w+", read_sources("roles", "playbooks", "plugins")))
    assert set(SETTINGS) - words == set()


def passed_options(tasks: Any) -> Iterator[str]:
    """Yield every option that a task passes to a module of the collection, as module.option."""
    if isinstance(tasks, list):
        for task in tasks:
            yield from passed_options(task)
    elif isinstance(tasks, dict):
        for key, value in tasks.items():
            if str(key).startswith("evnode.sequencer_ha.") and isinstance(value, dict):
                yield from (f"{key.rpartition('.')[2]}.{option}" for option in value)
            yield from passed_options(value)


def documented_options(module: Path) -> dict[str, Any]:
    (text,) = (
        ast.literal_eval(node.value)
        for node in ast.parse(module.read_text(encoding="utf-8")).body
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == "DOCUMENTATION"
    )
    options: dict[str, Any] = yaml.safe_load(text).get("options", {})
    return options


# Passed by the module's own action plugin, or by that of another module.
BY_AN_ACTION = {
    "adopt.plan",
    "adopt.variables",
    "backup.address",
    "backup.files",
    "backup.manifest",
    "backup.run",
    "binary_export.reader_uid",
    "client_path.member",
    "client_path.request",
    "compose_projects.request",
    "compose_projects.variables",
    "da_info.rpc_address",
    "da_info.service",
    "da_info.settings",
    "da_info.start_height",
    "da_info.test_size",
    "halt.name",
    "halt.profile",
    "member_binary.application_flags",
    "member_chain_file.chain_content",
    "member_files.files",
    "secret_files.store",
    "secret_files.unit",
    "secret_rotation.member",
    "secret_rotation.content",
    "secret_rotation.signing_key",
    "restore.height",
    "restore.plan",
    "restore.source",
    "run_lock.controller",
    "sequencer_info.probe",
    "node_status_info.block_source",
    "member_services.files",
    "member_services.intake_ports",
    "member_services.run_key",
    "member_services.self_repair",
    "member_client.node",
    "member_client.source",
}


def test_every_option_of_a_module_is_passed_by_a_playbook_or_a_role() -> None:
    """An option that is never passed is either a setting without effect, or dead code."""
    files = [path for directory in ("playbooks", "roles") for path in (CHECKOUT / directory).rglob("*.yml")]
    modules = (CHECKOUT / "plugins" / "modules").glob("*.py")
    options = {f"{module.stem}.{option}" for module in modules for option in documented_options(module)}
    released = [json.loads(path.read_text()) for path in (CHECKOUT / "tests" / "unit" / "released").glob("*.json")]
    kept = {f"{module}.{name}" for release in released for module, spec in release["modules"].items() for name in spec}
    assert options - set(passed_options([read(path) for path in files])) - kept == BY_AN_ACTION - kept


def test_every_module_is_in_the_group_of_the_collection() -> None:
    group = read(CHECKOUT / "meta" / "runtime.yml")["action_groups"]["sequencer_ha"]
    assert group == sorted(path.stem for path in (CHECKOUT / "plugins" / "modules").glob("[a-z]*.py"))


def sentences(path: Path) -> list[str]:
    parsed = ast.walk(ast.parse(path.read_text(encoding="utf-8")))
    found = [node.value for node in parsed if isinstance(node, ast.Constant)]
    return [text for text in found if isinstance(text, str) and " " in text]


def test_remedies_mention_only_existing_settings() -> None:
    known = {*SETTINGS, "evnode_members", "evnode_sequencer", "evnode_joiners", "evnode_ha", "evnode_ha_port_reachable"}
    known |= {"evnode_raft", "evnode_proxy"}  # nftables tables
    known |= {"evnode_load_balancers"}  # an optional group
    named = {
        (path.name, word)
        for directory in ("plugin_utils", "module_utils")
        for path in (CHECKOUT / "plugins" / directory).rglob("*.py")
        for text in sentences(path)
        for word in re.findall(r"\bevnode_[a-z_]+[a-z0-9]+", text)
    }
    assert len(named) > 5
    assert {(name, word) for name, word in named if word not in known} == set()
