# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules that share ``Member`` each have the options that their states read."""

from __future__ import annotations

import importlib
import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail

from ansible_collections.evnode.sequencer_ha.plugins.action import member_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.pending_restart import RestartRequest
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.state_module import list_options
from tests.unit.plugins.action.test_member_actions import ARGUMENTS, make, variables
from tests.unit.plugins.reachable import Definition, find_attributes
from tests.unit.roles.test_expressions import PREFIX, find_mappings, read_files

MODULES = (
    "member",
    "member_binary",
    "member_chain_file",
    "member_files",
    "member_firewall",
    "member_raft",
    "member_removal",
    "member_services",
    "member_unit",
)
ALWAYS_SET = {"profile", "cluster", "name", "run", "config_dir", "state_dir", "run_dir", "unit_dir"}
# The action ``member`` passes them to each of its modules.
MAY_BE_UNREAD = {"role", "environment"}
# The store link finds the client itself. A removal only locates the services, and builds none.
LEFT_AT_DEFAULT = {"member_raft": {"client"}, "member_removal": {"client", "intake_ports", "self_repair"}}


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
    read |= {option for step in load(name).STATES.values() for option in list_options(step)}
    if "request" in read:
        read = read - {"request"} | set(RestartRequest._fields)
    options = read_spec(name).keys() - ALWAYS_SET - {"state"}
    assert options - MAY_BE_UNREAD <= read - ALWAYS_SET - LEFT_AT_DEFAULT.get(name, set()) <= options


@pytest.mark.parametrize("name", MODULES)
def test_tasks_pass_only_options_that_the_module_has(name: str) -> None:
    passed = {option for task in find_mappings(read_files()) for option in task.get(f"{PREFIX}{name}") or ()}
    assert {"state"} <= passed <= read_spec(name).keys()


@pytest.mark.parametrize("name", MODULES)
def test_tasks_request_only_states_that_the_module_has(name: str) -> None:
    tasks = [task[PREFIX + name] for task in find_mappings(read_files()) if PREFIX + name in task]
    states = {task["state"] for task in tasks if "{{" not in task["state"]}
    assert states and states <= set(read_spec(name)["state"]["choices"])


def test_configuration_files_are_sent_only_with_no_log() -> None:
    task_vars, execute = variables(), mock.Mock(return_value={})
    task_vars["discovery_chain"]["cluster"] = ARGUMENTS["cluster"]

    with pytest.raises(AnsibleActionFail, match="requires no_log"):
        make(member_files.ActionModule, {"state": "configured", "files": "secret"}, execute).run(task_vars=task_vars)

    execute.assert_not_called()
