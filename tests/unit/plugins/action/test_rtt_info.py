# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Probe ports from the controller and the host in one step, with a real port on this machine."""

from __future__ import annotations

import socket
import types
import typing as t
from unittest.mock import MagicMock

from ansible_collections.evnode.sequencer_ha.plugins.action.rtt_info import ActionModule


def run(arguments: dict[str, t.Any]) -> tuple[dict[str, t.Any], dict[str, t.Any]]:
    module_arguments: dict[str, t.Any] = {}

    def execute(module_name: str, module_args: dict[str, t.Any], task_vars: object) -> dict[str, t.Any]:
        module_arguments.update(module_args)
        return {"changed": False, "ports": []}

    task = types.SimpleNamespace(args=arguments, check_mode=False, async_val=0, action="evnode.sequencer_ha.rtt_info")
    action = ActionModule(task, MagicMock(), types.SimpleNamespace(), MagicMock(), MagicMock(), MagicMock())
    action._execute_module = execute
    return action.run(task_vars={}), module_arguments


def test_controller_probes_a_port_while_the_host_probes_others() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        own = {"name": "node-2", "address": "127.0.0.1", "ports": [server.getsockname()[1]]}
        result, module_arguments = run({"peers": [], "from_controller": own})
    assert module_arguments == {"peers": []}
    (found,) = result["outside"]
    assert (found["peer"], found["state"], found["source"]) == ("node-2", "open", "127.0.0.1")


def test_without_a_controller_target_only_the_module_runs() -> None:
    result, module_arguments = run({"peers": []})
    assert module_arguments == {"peers": []} and "outside" not in result
