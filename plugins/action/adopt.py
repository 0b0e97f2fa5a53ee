# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of adopt: plans the move from what the host has read, and reports the outcome."""

from __future__ import annotations

import time
import typing as t
from datetime import datetime, timezone

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..module_utils._system.errors import HaError
from ..module_utils._types.adoption import AdoptFacts
from ..module_utils._types.compose import Request
from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._adopt import compose_steps
from ..plugin_utils._adopt import plan as _adopt
from ..plugin_utils._adopt.required_changes import ChangesRequiredError
from ..plugin_utils._adopt.whole_plan import Planner, WholePlan
from ..plugin_utils._run.run import Run

# The kernel remembers a closed connection for a minute, and a recreated neighbour may have its old address.
_SETTLE_TIMEOUT_S, _SETTLE_INTERVAL_S = 70.0, 5.0


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(
            argument_spec={
                "state": {
                    "type": "str",
                    "required": True,
                    "choices": ["prepared", "adopted", "returned", "composed", "connected", "uninstalled"],
                },
                "unit": {"type": "str", "required": True},
                "overrides": {"type": "dict", "default": {}},
                "timeout": {"type": "float", "default": 60.0},
                "approved_plan": {"type": "str", "default": ""},
                "edit_compose": {"type": "bool", "default": True},
            }
        )
        with secrets_hidden(Run(task_vars)):
            task = _Task(self, options, task_vars or {})
            states = {"prepared": task.prepare, "adopted": task.move, "returned": task.move, "composed": task.compose}
            return {**result, **states.get(options["state"], task.call)()}


class _Task:
    """One method for each state. In check mode the host runs its checks, and changes nothing."""

    def __init__(self, action: ActionBase, options: t.Mapping[str, t.Any], variables: t.Mapping[str, t.Any]) -> None:
        self._action, self._options, self._variables = action, options, variables
        self._is_check = bool(action._task.check_mode)
        target = _adopt.target(options["unit"], options["overrides"], options["timeout"])
        self._target = target._replace(hides_admin=bool(Run(variables).settings.get("evnode_rpc_port")))

    def call(self, **arguments: t.Any) -> dict[str, t.Any]:
        options = {name: self._options[name] for name in ("state", "unit", "edit_compose")}
        return call(self._action, "adopt", {**options, **arguments}, self._variables)

    def _read(self) -> tuple[AdoptFacts, Planner]:
        facts = self.call()["facts"]
        return facts, Planner(facts, self._target, edits_compose=self._options["edit_compose"])

    def _apply(self, request: Request, secrets: t.Mapping[str, str]) -> None:
        arguments = {"state": "applied", "unit": self._target.unit, "request": request, "variables": dict(secrets)}
        call(self._action, "compose_projects", arguments, self._variables)

    def _require_approval(self, plan: WholePlan) -> None:
        approved = self._options["approved_plan"]
        if approved not in ("", plan.fingerprint):
            raise AnsibleActionFail(
                f"The current plan is {plan.fingerprint}, but the approved plan is {approved}. Review the plan with "
                "--check and approve it again. The sequencer was not moved."
            )

    def prepare(self) -> dict[str, t.Any]:
        plan = self._read()[1].plan("adopted")
        self._require_approval(plan)
        if plan.preparation is None:
            return {"changed": False, "steps": [], "fingerprint": plan.fingerprint}
        self._apply(plan.preparation, plan.secrets)
        steps = compose_steps.report(plan.preparation["steps"])
        return {"changed": True, "steps": steps, "fingerprint": plan._replace(preparation=None).fingerprint}

    def _plan_prepared(self) -> tuple[AdoptFacts, WholePlan]:
        """Return the plan of a real run, whose preparation is done."""
        deadline = time.monotonic() + _SETTLE_TIMEOUT_S
        while True:
            facts, planner = self._read()
            error = HaError("The containers have changed during this run. Run the playbook again.")
            try:
                plan = planner.plan(self._options["state"])
                if plan.preparation is None:
                    return facts, plan
            except ChangesRequiredError as exc:
                error = exc
            if not facts["compose"]["undo"] or time.monotonic() > deadline:
                raise error
            time.sleep(_SETTLE_INTERVAL_S)

    def _require_open_ports(self, plan: WholePlan) -> None:
        """Only check mode has a preparation here, which the host then tests."""
        refusals = [plan.move.firewall_refusal]
        try:
            if plan.preparation:
                self._apply(plan.preparation, plan.secrets)
        except AnsibleActionFail as exc:
            refusals.insert(0, exc.message)
        if any(refusals):
            raise AnsibleActionFail("\n".join(filter(None, refusals)))

    def move(self) -> dict[str, t.Any]:
        state = self._options["state"]
        if self._is_check:
            facts, planner = self._read()
            plan = planner.plan(state)
        else:
            facts, plan = self._plan_prepared()
        move = plan.move
        needs_nft = bool(facts.get("client") and not facts["has_nft"] and move.steps)
        result: dict[str, t.Any] = {
            "changed": bool(plan.steps),
            "steps": [*(["Install the package nftables."] if needs_nft else []), *plan.steps],
            "sentence": move.sentence,
            "compose": list(plan.finish.manual),
            "next_step": _adopt.describe_next_step(facts["adoption"], state),
            "packages": ["nftables"] if needs_nft else [],
            "needs_preparation": plan.preparation is not None,
            "needs_move": bool(move.steps),
        }
        if not plan.steps:
            return result
        units = {f"/etc/systemd/system/{name}.service": text for name, text in move.unit_texts.items()}
        result.update(fingerprint=plan.fingerprint, unit_text="\n".join(units.values()))
        result["diff"] = [
            *compose_steps.list_diffs(plan.compose_steps, facts["compose"]["projects"]),
            *(
                {"before": "", "after": text, "before_header": path, "after_header": path}
                for path, text in units.items()
            ),
        ]
        self._require_approval(plan)
        if not move.steps:
            return result
        request = {**move.request, "run": datetime.now(timezone.utc).strftime("%Y%m%dT%H%M%SZ")}
        self._require_open_ports(plan)
        if plan.preparation:
            request.update(targets=[], da_node=[])  # their ports may not be published yet
        answer = self.call(plan=request, variables=move.variables)
        if self._is_check:
            return result
        outcome = answer["outcome"]
        result.update(sentence=_adopt.outcome(outcome, self._target.unit), pause_s=outcome["pause_s"])
        if outcome["phase"] != state or outcome["pause_s"] is None:
            result.update(failed=True, msg=result["sentence"], compose=[], next_step=[])
        return result

    def compose(self) -> dict[str, t.Any]:
        facts, planner = self._read()
        if facts["compose"]["is_unfinished"]:
            raise HaError("The host is still changing its Compose projects. Run the playbook again.")
        steps, manual = planner.plan_finish()
        if steps:
            is_undo = not steps[0]["block"]
            sequencer = facts["compose"]["sequencer"] if is_undo else None
            self._apply({"steps": steps, "connections": [], "sequencer": sequencer, "peers": None}, {})
            # The operator may have added entries too.
            manual = self._read()[1].plan_finish().manual if is_undo and not self._is_check else ()
        return {"changed": bool(steps), "steps": compose_steps.report(steps), "compose": list(manual)}
