# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ansible import constants as C
from ansible import context
from ansible.plugins.action import ActionBase

from ..module_utils._system.errors import HaError
from ..plugin_utils._action.decisions import DECISIONS, decide
from ..plugin_utils._action.remote import secrets_hidden
from ..plugin_utils._findings.finding import HEALTHY
from ..plugin_utils._findings.typed_command import localize
from ..plugin_utils._health.summary import write_file, write_status_file
from ..plugin_utils._output import live
from ..plugin_utils._output.visible import visible, visible_data
from ..plugin_utils._run.run import Run
from ..plugin_utils._run.vault import mask_result


class ActionModule(ActionBase):
    """Makes a decision over all members from their registered results. Contacts no host."""

    _requires_connection = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        _result, options = self.validate_argument_spec(
            argument_spec={
                "about": {"type": "str", "required": True, "choices": sorted(DECISIONS)},
                "values": {"type": "dict", "default": {}},
            }
        )
        result["changed"] = False
        values = {"has_extra_vars": bool(context.CLIARGS.get("extra_vars")), **options["values"]}
        declared = DECISIONS[options["about"]]
        run = Run(task_vars, self._task.tags, config_from=declared.config_from, values=values)
        with secrets_hidden(run):
            try:
                decision: dict[str, t.Any] = decide(options["about"], run)
            except HaError as exc:
                result.update(failed=True, msg=localize(run.settings.hide(exc.message)))
                return result
        kind = t.get_type_hints(declared.function, include_extras=True).get("return")
        decision = mask_result(decision, kind, run.settings.hide)
        decision.update({key: localize(decision[key]) for key in ("table", "sentence") if decision.get(key)})
        if decision.get("lines"):
            decision["lines"] = list(map(localize, decision["lines"]))
        monitoring = decision.pop("monitoring", {})
        try:
            if path := decision.pop("status_file", ""):
                write_status_file(path, decision["health"])
            for path, text in monitoring.items():
                write_file(path, text, "evnode_monitoring_dir")
        except HaError as exc:
            decision["failure"] = f"{decision['failure']} {exc.message}".lstrip()
        health = decision.get("health") if options["about"] == "summarize_run" else None
        if health and health["state"] != HEALTHY and not live.shows_health:
            # Another callback may hide the task that prints it, for example with display_ok_hosts=false. Since
            # ansible-core 2.19, that also hides a warning(), which becomes a part of the task's result.
            self._display.display(f"[WARNING]: {visible(health['summary'])}", color=C.COLOR_WARN, stderr=True)
        if decision.get("single_run_settings"):
            self._display.warning(
                f"The inventory sets {' and '.join(decision['single_run_settings'])}, which is meant for a single "
                "run but now applies to every run. Remove it from the inventory and pass it with -e."
            )
        statistics = decision.pop("stats", None)
        if statistics:
            # Like set_stats: later jobs of a workflow get these values as variables, and notifications can print them.
            data = visible_data(statistics)
            result["ansible_stats"] = {"data": data, "per_host": False, "aggregate": False}
        result.update(decision, about=options["about"])
        return result
