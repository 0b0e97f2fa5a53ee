# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import time
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase

from ..module_utils._system.errors import HaError
from ..module_utils._types.mode import Mode
from ..plugin_utils._action.remote import connect, quiet, require_no_log, send
from ..plugin_utils._config.profile import ProfileBuilder
from ..plugin_utils._run.running_nodes import has_recent_block

_MAX_LAZY_WAIT_S = 120.0


class ActionModule(ActionBase):
    """Reads a node's status. For a health check, waits for a block if the newest one is too old."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        arguments = self._task.args
        if not boolean(arguments.get("health", False)):
            return {**result, **self._send(arguments, task_vars)}
        if boolean(arguments.get("config", False)):
            require_no_log(self)
        connect(self)
        first = self._read_health({**arguments, "grow_by": 0}, task_vars)
        status: t.Any = first.get("status") or {}
        interval_s = (status.get("profile") or {}).get("longest_interval_s") or 1.0
        may_produce = status.get("mode") != Mode.FOLLOWER and (status.get("unit_active") or status.get("height"))
        if not may_produce or has_recent_block(status, interval_s):
            return {**result, **first}
        if first["earlier"]["read_at"] != status["read_at"]:  # the module has already waited for a silent node
            return {**result, **first}
        # A new leader of a lazy chain produces its first block after a whole interval.
        lazy_wait_s = min(interval_s, _MAX_LAZY_WAIT_S) if status.get("height") else 0
        waiting = {"grow_by": 1, "grow_timeout": float(arguments.get("grow_timeout", 60)) + lazy_wait_s}
        return {**result, **first, **self._read_health({**arguments, **waiting}, task_vars)}

    def _send(self, arguments: dict[str, t.Any], task_vars: dict[str, t.Any] | None) -> dict[str, t.Any]:
        """Run the module, and add the controller's times. Only its clock can order the readings of different hosts."""
        before = time.time()
        answer = send(self, module_args=arguments, task_vars=task_vars)
        if status := answer.get("status"):
            status["received_at"] = time.time()
            if clock := status.get("clock"):
                clock.update(controller_before=before, controller_after=status["received_at"])
        return answer

    def _read_health(self, arguments: dict[str, t.Any], task_vars: dict[str, t.Any] | None) -> dict[str, t.Any]:
        """Run the module, and replace the unit's configuration, which contains secrets, with its masked profile."""
        overrides = {name: str(value) for name, value in (arguments.get("overrides") or {}).items() if value}
        with quiet(self):
            answer = self._send({**arguments, "overrides": overrides}, task_vars)
        if "status" not in answer:
            return {"failed": True, "msg": answer.get("msg") or "node_status_info failed without a message"}
        status = answer["status"]
        raw = status.pop("raw", None)
        answer["earlier"].pop("raw", None)
        try:
            status["profile"] = ProfileBuilder(raw, overrides).profile(None) if raw else None
        except HaError as exc:
            status["reasons"]["raw"] = exc.message
        return {key: value for key, value in answer.items() if key not in ("invocation", "_ansible_no_log")}
