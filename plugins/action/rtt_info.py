# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import concurrent.futures
import typing as t

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..module_utils._facts.port import connect, targets
from ..module_utils._system.errors import HaError
from ..plugin_utils._action.remote import send

# Short, because a port that is filtered, as it should be, must not delay the run.
_TIMEOUT = 1.0


class ActionModule(ActionBase):
    """Runs rtt_info on the host, and at the same time tries ports from the controller."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        module_args = dict(self._task.args)
        controller_probe = module_args.pop("from_controller", None) or {}
        try:
            probe_targets = targets([controller_probe], controller_probe["ports"]) if controller_probe else []
        except HaError as exc:
            raise AnsibleActionFail(exc.message) from exc
        with concurrent.futures.ThreadPoolExecutor(1) as executor:
            outside = executor.submit(connect, probe_targets, timeout=_TIMEOUT) if probe_targets else None
            result.update(send(self, module_args=module_args, task_vars=task_vars))
            if outside is not None:
                result["outside"] = outside.result()
        return result
