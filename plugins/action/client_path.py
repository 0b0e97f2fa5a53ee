# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase

from ..plugin_utils._action.remote import member_options, secrets_hidden, send
from ..plugin_utils._clients.path import build_request
from ..plugin_utils._clients.proxy_files import render_for_state
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    """Adds the proxy and the peers that this host should have, with the proxy's files, and runs the module."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run = Run(task_vars)
        with secrets_hidden(run):
            member = {**member_options(run), "watch_port": run.settings.get("evnode_watch_port")}
            request = build_request(run)
            request.update(render_for_state(self._task.args["state"], member, request))
            options = {"member": member, "request": request, **self._task.args}
        return {**result, **send(self, module_args=options, task_vars=task_vars)}
