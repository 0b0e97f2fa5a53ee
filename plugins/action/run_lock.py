# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import time
import typing as t

from ansible.plugins.action import ActionBase

from ..plugin_utils._action import leases
from ..plugin_utils._action.remote import check_lock, send, send_renewal, target_of
from ..plugin_utils._run.controller import find_owner, gone, identity


class ActionModule(ActionBase):
    """Controller side of run_lock: identifies this run, renews its lock, and tells whether an earlier run has ended."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        user, host = find_owner(variables)
        controller = {"id": identity(os.getppid()), "user": user, "host": host}
        arguments = {**self._task.args, "controller": controller}
        state = arguments.get("state", "present")
        if self._task.check_mode:
            return {**result, **send(self, module_args=arguments, task_vars=variables)}
        if state == "present":
            return {**result, **self._acquire(arguments, variables)}
        if state in ("renewed", "begun") and (failure := check_lock(self, variables)):
            return {**result, **failure}
        if state == "absent":
            leases.release(target_of(self, variables), str(arguments.get("run")))
        began = time.time()
        result.update(send(self, module_args=arguments, task_vars=variables))
        if state == "backup" and not result.get("failed"):
            self._start_renewals(arguments, variables, began)
        return result

    def _acquire(self, arguments: dict[str, t.Any], variables: dict[str, t.Any]) -> dict[str, t.Any]:
        run, host = str(arguments.get("run")), target_of(self, variables)
        earlier = leases.find_lock(host)
        if earlier and earlier.run == run:
            earlier.renew(lambda lease: send_renewal(self, lease, variables))
        # The cluster may have changed since, so a lost lock is not acquired again.
        if loss := leases.find_loss(run):
            return {"failed": True, "msg": loss, "is_lock_lost": True, "is_busy": True}
        began = time.time()
        answer = send(self, module_args=arguments, task_vars=variables)
        holder = answer.get("holder") or {}
        if answer.get("failed") and gone(str(holder.get("controller") or "")):
            answer = send(self, module_args={**arguments, "take_over": True}, task_vars=variables)
        if not answer.get("failed") and not (earlier and earlier.run == run):
            self._start_renewals(arguments, variables, began)
        return answer

    def _start_renewals(self, arguments: dict[str, t.Any], variables: dict[str, t.Any], began: float) -> None:
        is_lock = arguments.get("state") != "backup"
        renewal = {
            "state": "renewed" if is_lock else "backup",
            "unit": str(arguments["unit"]),
            "run": str(arguments["run"]),
            "controller": arguments["controller"],
        }

        def renew(lease: leases.Lease) -> dict[str, t.Any]:
            if "timeout" in arguments and not is_lock:
                lease.arguments["timeout"] = float(arguments["timeout"]) - (time.time() - began)
            # Without pipelining, each call needs a directory on the host. The inherited one is the task's.
            self._connection._shell.tmpdir = None
            try:
                return send_renewal(self, lease, variables)
            finally:
                self.cleanup(force=True)

        lease = leases.create(target_of(self, variables), renewal, is_lock=is_lock, renewed_at=began)
        leases.start_renewals(lease, renew)
