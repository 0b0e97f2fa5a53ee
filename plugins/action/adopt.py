# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of adopt: plans the move from what the host has read, and reports the outcome."""

from __future__ import annotations

import typing as t
from datetime import datetime, timezone

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._adopt import plan as _adopt
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        _validation, options = self.validate_argument_spec(
            argument_spec={
                "state": {
                    "type": "str",
                    "required": True,
                    "choices": ["adopted", "returned", "connected", "uninstalled"],
                },
                "unit": {"type": "str", "required": True},
                "overrides": {"type": "dict", "default": {}},
                "timeout": {"type": "float", "default": 60.0},
                "approved_plan": {"type": "str", "default": ""},
            }
        )
        module_args = {"state": options["state"], "unit": options["unit"]}
        with secrets_hidden(Run(variables)):
            answer = call(self, "adopt", module_args, variables)
            if options["state"] in ("connected", "uninstalled"):
                return {**result, **answer}
            facts = answer["facts"]
            target = _adopt.target(options["unit"], options["overrides"], options["timeout"])
            plan = _adopt.plan(facts, target, options["state"])
            result.update(
                changed=bool(plan.steps), steps=plan.steps, sentence=plan.sentence, compose=list(plan.compose)
            )
            result["next_step"] = _adopt.describe_next_step(facts["adoption"], options["state"])
            if not plan.steps:
                return result
            units = plan.unit_texts
            result.update(fingerprint=plan.fingerprint, unit_text="\n".join(units.values()))
            result["diff"] = [
                {"before": "", "after": text, "before_header": path, "after_header": path}
                for path, text in ((f"/etc/systemd/system/{name}.service", text) for name, text in units.items())
            ]
            if options["approved_plan"] not in ("", plan.fingerprint):
                raise AnsibleActionFail(
                    f"The current plan is {plan.fingerprint}, but the approved plan is {options['approved_plan']}. "
                    "Review the plan with --check and approve it again. Nothing was changed."
                )
            run = datetime.now(timezone.utc).strftime("%Y%m%dT%H%M%SZ")
            module_args.update(plan={**plan.request, "run": run}, variables=plan.variables)
            # In check mode the host runs its checks and changes nothing.
            answer = call(self, "adopt", module_args, variables)
            if self._task.check_mode:
                return result
            outcome = answer["outcome"]
            result["sentence"] = _adopt.outcome(outcome, target.unit)
            result["pause_s"] = outcome["pause_s"]
            if outcome["phase"] != options["state"] or outcome["pause_s"] is None:
                result.update(failed=True, msg=result["sentence"])
        return result
