# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules that share ``Member`` each have the options that their states read, and ``member`` keeps its states."""

from __future__ import annotations

import importlib
import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.evnode.sequencer_ha.plugins.action import member as member_action
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from tests.unit.plugins.action.test_member_actions import ARGUMENTS, make, variables
from tests.unit.plugins.reachable import Definition, find_attributes
from tests.unit.roles.test_expressions import PREFIX, find_mappings, read_files

MODULES = ("member", "member_binary", "member_files", "member_firewall")
ALWAYS_SET = {"profile", "cluster", "name", "run", "config_dir", "state_dir", "run_dir", "unit_dir"}
# The firewall's states that ``member`` calls need no addresses.
LEFT_AT_DEFAULT = {"member": {"addresses"}}
# As in version 1.3.0.
MOVED_STATES = {
    "member_binary": ["binaries_recorded", "binary_tested", "binary_compared", "guard_checked", "upgrade_completed"],
    "member_files": ["configured", "config_checked"],
    "member_firewall": [
        "firewall_read",
        "firewall_probing",
        "firewall_installed",
        "firewall_extended",
        "firewall_removed",
    ],
}


def load(name: str) -> t.Any:
    return importlib.import_module(f"ansible_collections.evnode.sequencer_ha.plugins.modules.{name}")


def read_spec(name: str) -> dict[str, t.Any]:
    module = load(name)
    with mock.patch.object(module, "AnsibleModule") as ansible_module, mock.patch.object(module, "run_state"):
        module.main()
    return ansible_module.call_args.kwargs["argument_spec"]


@pytest.mark.parametrize("name", MODULES)
def test_a_module_has_the_options_that_its_states_read(name: str) -> None:
    """A state that read any other field of ``Member`` would silently get its default."""
    read = find_attributes(Definition.of(load(name).main), "member").keys() & set(Member._fields)
    assert read - ALWAYS_SET - LEFT_AT_DEFAULT.get(name, set()) == read_spec(name).keys() - ALWAYS_SET - {"state"}


@pytest.mark.parametrize("name", MODULES)
def test_tasks_pass_only_options_that_the_module_has(name: str) -> None:
    passed = {option for task in find_mappings(read_files()) for option in task.get(f"{PREFIX}{name}") or ()}
    assert {"state"} <= passed <= read_spec(name).keys()


@pytest.mark.parametrize(("name", "state"), [(name, state) for name in MOVED_STATES for state in MOVED_STATES[name]])
def test_member_runs_a_moved_state_in_its_module(name: str, state: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(member_action.member_files, "yaml_to_validate", lambda *_arguments: b"")
    every_option = {option: "given" for module in MODULES for option in read_spec(module)}
    task_vars = variables()
    task_vars["discovery_chain"]["cluster"] = ARGUMENTS["cluster"]
    action = make(
        member_action.ActionModule,
        {**every_option, "state": state},
        lambda _action, module, arguments, _variables: {"module": module, "arguments": arguments},
    )
    action._task.no_log = True

    result = action.run(task_vars=task_vars)

    spec = read_spec(name)
    assert result["module"] == f"{PREFIX}{name}" and state in spec["state"]["choices"]
    assert result["arguments"] == {**dict.fromkeys(spec, "given"), "state": state}


@pytest.mark.parametrize("action_class", [member_action.ActionModule, member_action.member_files.ActionModule])
def test_configuration_files_are_sent_only_with_no_log(action_class: type) -> None:
    task_vars, execute = variables(), mock.Mock(return_value={})
    task_vars["discovery_chain"]["cluster"] = ARGUMENTS["cluster"]

    with pytest.raises(AnsibleActionFail, match="requires no_log"):
        make(action_class, {"state": "configured", "files": "secret"}, execute).run(task_vars=task_vars)

    execute.assert_not_called()
