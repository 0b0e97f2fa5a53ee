# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action of the modules that run one ``state`` on a member."""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase

from .._run.run import Run
from .remote import execute, member_options, require_no_log, secrets_hidden


class MemberAction(ActionBase):
    """Adds the options that identify this host's member, and those of ``secret_options``, and runs the module."""

    NO_LOG_STATES: t.ClassVar[tuple[str, ...]] = ()
    """The states whose task has secrets in its own arguments."""

    @staticmethod
    def secret_options(_run: Run, _state: str) -> dict[str, t.Any]:
        """Return the options with secrets. Everything that prints a task's arguments would print them."""
        return {}

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        arguments = self._task.args
        run, state = Run(task_vars), arguments.get("state", "")
        options = member_options(run)
        if state in self.NO_LOG_STATES:
            require_no_log(self)
        with secrets_hidden(run):
            options.update(self.secret_options(run, state))
        result.update(execute(self, module_args={**options, **arguments}, task_vars=task_vars))
        if result.get("failed") and result.get("msg"):
            result["msg"] = run.settings.hide(result["msg"])  # it may quote the node
        return result
