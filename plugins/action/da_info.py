# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of da_info: selects the DA settings with which this host's node would start."""

from __future__ import annotations

import base64
import json
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._member.member import profile_of
from ..module_utils._node.da_client import DaSettings
from ..module_utils._types.mode import Mode
from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._config.sources import desired_settings, desired_variables, polling_state, rollback_settings
from ..plugin_utils._run.run import Run

_RETURNED = ("access", "current_access", "progress", "submission", "inclusion")


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run, variables = Run(task_vars), task_vars or {}
        name, arguments = str(variables["inventory_hostname"]), dict(self._task.args)
        with secrets_hidden(run):
            if mode := arguments.get("mode"):
                arguments = {**_probe_arguments(run, name, mode), **arguments}
            if mode == Mode.RAFT:
                # Part of the result, because a membership change removes the member's records later in the run.
                result["polling"] = polling_state(run, name)
                arguments["test_size"] = result["polling"] != "off"
            arguments.setdefault("rpc_address", _rpc_address(run, name))
            answer = call(self, "da_info", arguments, variables)
        # Not the invocation, which holds the token.
        result.update({key: run.settings.hide(answer[key]) for key in _RETURNED if key in answer})
        return {**result, "changed": False}


def _probe_arguments(run: Run, name: str, mode: str) -> dict[str, object]:
    chain = run.chain
    settings = rollback_settings(run) if mode == Mode.SINGLE else desired_settings(run, name)
    da_settings = DaSettings.from_node_settings(settings).with_proxy(desired_variables(run, name))
    arguments: dict[str, object] = {}
    if da_settings.address:  # another check reports a missing address
        arguments["settings"] = base64.b64encode(json.dumps(da_settings._asdict()).encode()).decode()
        arguments["service"] = chain["sequencer"].get("unit")
    if mode == Mode.RAFT:
        override = str(settings.get("da.start_height"))
        start_height = int(override) if override.isdigit() else 0
        arguments["start_height"] = start_height or chain["sequencer"].get("da_start_height")
    return arguments


def _rpc_address(run: Run, name: str) -> str | None:
    """Return where this host's node responds. None on a new host, where that port may belong to another chain."""
    chain = run.chain
    profile = run.profiles.get(name)
    has_node = name == run.sequencer or (profile and profile["mode"] in (Mode.FOLLOWER, Mode.RAFT))
    if not chain or not has_node:
        return None
    return profile_of(name, chain["sequencer"], chain["cluster"]["members"]).get("rpc_address")
