# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase

from ..plugin_utils._action.remote import execute
from ..plugin_utils._config.dependencies import member_settings
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    """Adds this host's own profile from discovery, and runs the module."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run = Run(task_vars)
        options = {"profile": {**run.profiles[run.host], **member_settings(run)}, "name": run.host}
        result.update(execute(self, module_args={**options, **self._task.args}, task_vars=task_vars))
        return result
