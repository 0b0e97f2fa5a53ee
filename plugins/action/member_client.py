# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._member.member import profile_of, rewrite_for_member
from ..module_utils._node.client_apis import without_admin
from ..module_utils._node.flags import execution_url
from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._clients.rpc_port import find_wanted
from ..plugin_utils._config.sources import find_secret_config
from ..plugin_utils._run.registered import Result
from ..plugin_utils._run.run import Run

_NODE = ("unit", "user", "group", "home", "jwt_file")


class ActionModule(ActionBase):
    """Adds the facts of this host's node, and on new members the sequencer's client, and runs the module.

    Both are added here and not in the task, because everything that prints a task's arguments would print secrets.
    """

    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        run, name = Run(variables), str(variables["inventory_hostname"])
        members = run.chain["cluster"]["members"]
        profile = profile_of(name, run.chain["sequencer"], members)
        execution = profile.get("execution") or {}
        secret_config = find_secret_config(run)
        # A profile hides the account and the password in a URL.
        arguments = json.loads(base64.b64decode(secret_config["arguments"])) if secret_config else []
        (member,) = (member for member in members if member["name"] == name)
        node = {
            **{key: str(profile.get(key) or "") for key in _NODE},
            "eth_url": rewrite_for_member(
                execution_url(arguments) or str(execution.get("eth_url") or ""), name, members
            ),
            "engine_url": execution.get("engine_url") or "",
            "address": member["address"],
        }
        module_args = {**self._task.args, "node": node}
        source = (run.results.get(Result.PROVISION_CLIENT_SOURCE, run.sequencer) or {}).get("source")
        if name != run.sequencer and source:
            if find_wanted(run):
                source = {**source, "arguments": without_admin(source["arguments"])}
            module_args["source"] = base64.b64encode(json.dumps(source).encode()).decode()
        with secrets_hidden(run):
            answer = call(self, "member_client", module_args, variables)
        answer.pop("invocation", None)
        return {**result, **answer}
