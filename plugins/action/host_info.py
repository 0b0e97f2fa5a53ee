# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import time
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._member.member import profile_of, rewrite_for_member
from ..plugin_utils._action.remote import execute
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    """Runs host_info with the profile as it is valid on this host, and adds the controller's time before and after."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run, name = Run(task_vars), str((task_vars or {}).get("inventory_hostname"))
        module_args = {**self._task.args}
        if module_args.get("profile") and run.chain:
            members = run.chain["cluster"]["members"]
            module_args["profile"] = profile_of(name, module_args["profile"], members)
            if module_args.get("arguments"):
                words = json.loads(base64.b64decode(module_args["arguments"]))
                own_words = json.dumps([rewrite_for_member(word, name, members) for word in words])
                module_args["arguments"] = base64.b64encode(own_words.encode()).decode()
        before = time.time()
        result.update(execute(self, module_args=module_args, task_vars=task_vars))
        after = time.time()
        if isinstance(result.get("host"), dict):
            result["host"]["clock"].update(controller_before=before, controller_after=after)
        return result
