# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import getpass
import os
import socket
import typing as t

from ansible.plugins.action import ActionBase

from ..plugin_utils._action.controller import gone, identity
from ..plugin_utils._action.remote import send


class ActionModule(ActionBase):
    """Controller side of run_lock: identifies this run, and tells whether an earlier run has ended."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        # In AWX, account and host are those of a container. The AWX user and job identify the run's owner.
        job = variables.get("awx_job_id")
        controller = {
            "id": identity(os.getppid()),
            "user": str(variables.get("awx_user_name") or getpass.getuser()),
            "host": f"AWX job {job}" if job else socket.gethostname(),
        }
        module_args = {**self._task.args, "controller": controller}
        answer = send(self, module_args=module_args, task_vars=task_vars)
        holder = answer.get("holder") or {}
        if answer.get("failed") and gone(str(holder.get("controller") or "")):
            answer = send(self, module_args={**module_args, "take_over": True}, task_vars=task_vars)
        result.update(answer)
        return result
