# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether Ansible's connection plugins use pipelining, with the ansible-core under test."""

from __future__ import annotations

import ast
import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.errors import AnsibleActionFail
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import become_loader, connection_loader, init_plugin_loader

from ansible_collections.evnode import sequencer_ha
from ansible_collections.evnode.sequencer_ha.plugins.action import handover, host_info, secret_files, sequencer_info
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action import remote as _remote
from tests.unit import playbook
from tests.unit.playbook import CHECKOUT


class HostContacted(Exception):
    """Raised at the point where the host would be contacted."""


def action_of(action_class: t.Any, variables: dict[str, t.Any], become: str | None) -> t.Any:
    """Return the action of a task on a host that ssh reaches with these variables."""
    init_plugin_loader([])
    # Ansible's importer now handles the imports of all later tests, and needs metadata that only it would have loaded.
    vars(sequencer_ha).setdefault("_collection_meta", {})
    connection = connection_loader.get("ansible.builtin.ssh", PlayContext(), "/dev/null")
    connection.set_options(var_options={"ansible_host": "node-1", **variables})
    connection.set_become_plugin(become_loader.get(become) if become else None)
    task = mock.Mock(args={"unit": "chain"}, async_val=0, action="x", check_mode=False, diff=False)
    return action_class(task, connection, PlayContext(), mock.Mock(), mock.Mock(), mock.Mock())


def read(variables: dict[str, t.Any], become: str | None) -> dict[str, t.Any]:
    action = action_of(sequencer_info.ActionModule, variables, become)
    with mock.patch.object(sequencer_info, "call", side_effect=HostContacted):
        result: dict[str, t.Any] = action.run(task_vars={})
    return result


@pytest.mark.parametrize("become", [None, "sudo"])
def test_ssh_and_sudo_pipeline(become: str | None) -> None:
    with pytest.raises(HostContacted):
        read({"ansible_pipelining": True}, become)


@pytest.mark.parametrize(
    ("variables", "become"),
    [
        ({"ansible_pipelining": True}, "su"),
        ({"ansible_pipelining": True, "ansible_ssh_pipelining": False}, "sudo"),
        ({"ansible_pipelining": False}, "sudo"),
    ],
)
def test_settings_that_would_write_keys_to_disk_are_refused(variables: dict[str, t.Any], become: str) -> None:
    found = read(variables, become)
    assert (found["failed"], found["unsafe"]) == (True, True)
    assert f"Pipelining is off for connection ssh and become method {become}" in found["msg"]


def test_kept_files_are_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    from ansible import constants

    monkeypatch.setattr(constants, "DEFAULT_KEEP_REMOTE_FILES", True)
    assert "ANSIBLE_KEEP_REMOTE_FILES" in read({"ansible_pipelining": True}, None)["msg"]


@pytest.mark.parametrize("plugin", [handover, host_info, secret_files])
def test_no_task_sends_secrets_without_pipelining(plugin: t.Any) -> None:
    """This holds for any first stage, because tags can skip the one that reads the sequencer."""
    for become in ("su", "sudo"):
        action = action_of(plugin.ActionModule, {"ansible_pipelining": True}, become)
        with mock.patch.object(action, "_execute_module", side_effect=HostContacted):
            with pytest.raises(HostContacted if become == "sudo" else AnsibleActionFail):
                action.run(task_vars={})
            with pytest.raises(HostContacted if become == "sudo" else AnsibleActionFail):
                _remote.call(action, "adopt", {"plan": {}}, {})


def takes_secrets(module: Path) -> bool:
    """Return whether a module has a no_log option."""
    return "**UNIT_SPEC" in module.read_text(encoding="utf-8") or any(
        isinstance(node, ast.Dict)
        and any(
            isinstance(key, ast.Constant) and key.value == "no_log" and getattr(value, "value", False)
            for key, value in zip(node.keys, node.values, strict=True)
        )
        for node in ast.walk(ast.parse(module.read_text(encoding="utf-8")))
    )


def test_every_module_with_secrets_has_an_action_that_checks_pipelining() -> None:
    modules = [path for path in (CHECKOUT / "plugins/modules").glob("*.py") if takes_secrets(path)]
    assert {"adopt", "handover", "member", "secret_files"} <= {path.stem for path in modules}
    routes = yaml.safe_load((CHECKOUT / "meta/runtime.yml").read_text(encoding="utf-8"))["plugin_routing"]["action"]
    for module in modules:
        name = routes[module.stem]["redirect"].rpartition(".")[2] if module.stem in routes else module.stem
        action = CHECKOUT / "plugins/action" / f"{name}.py"
        assert action.exists(), f"{module.name} gets its secrets from Ansible's own action"
        assert "import send" not in action.read_text(encoding="utf-8"), f"{action.name}: use execute or call"


def test_no_action_runs_a_module_by_itself() -> None:
    for action in (CHECKOUT / "plugins/action").glob("*.py"):
        assert "_execute_module" not in action.read_text(encoding="utf-8"), f"{action.name}: use remote.send"


@pytest.mark.parametrize(
    "setting", [{"ansible_become_method": "su"}, {"ansible_ssh_pipelining": False}], ids=["su", "turned off"]
)
@pytest.mark.parametrize("tag", ["preflight", "adopt"])
def test_run_that_would_write_keys_to_disk_fails_before_it_connects(
    public_dir: Path, setting: dict[str, object], tag: str
) -> None:
    # Nothing listens there, so a run that continued would report the hosts as unreachable.
    hosts = {f"node-{number}": {"ansible_host": "127.0.0.1", "ansible_port": 1} for number in (1, 2, 3)}
    groups = {"evnode_sequencer": {"hosts": {"node-1": {}}}, "evnode_joiners": {"hosts": {"node-2": {}, "node-3": {}}}}
    members = {"hosts": hosts, "children": groups, "vars": {"evnode_service": "chain", **setting}}
    (public_dir / "hosts").write_text(json.dumps({"evnode_members": members}))
    done = playbook.run(public_dir, str(CHECKOUT / "migrate.yml"), "--tags", tag)
    output = done.stdout + done.stderr
    assert done.returncode != 0 and "Pipelining is off" in " ".join(output.split()), output
    assert "UNREACHABLE" not in output
