# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Combine the move with the changes to the Compose projects before and after it."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._adopt.record import ADOPTED, ADOPTING, RETURNING
from ...module_utils._system.errors import HaError
from ...module_utils._types.adoption import Adopted, AdoptFacts
from ...module_utils._types.compose import ComposeFacts, Request, Services, Step
from . import compose_steps
from .compose_steps import ManualEditError, Projects
from .plan import Plan, Target, fingerprint_of, plan
from .prediction import predict
from .required_changes import ChangesRequiredError, RequiredChanges

_SWITCHED_OFF = "evnode_edit_compose is false"
_DRAIN = (
    "Drain the execution clients that are recreated: they refuse requests from the first recreation until their own, "
    "so that no pool is lost. Recreating the sequencer's containers is one more downtime."
)
_PUT_BACK = "If a step fails before the unit runs the sequencer, put all Compose projects back."


class Finish(t.NamedTuple):
    """What happens to the projects after a move or its undo. ``manual``: the lines for the operator instead."""

    steps: Sequence[Step] = ()
    manual: Sequence[str] = ()

    def describe(self) -> list[str]:
        return [*compose_steps.describe(self.steps, " so that 'docker compose up' works without the moved services")]


class WholePlan(t.NamedTuple):
    """``preparation``: what has to precede the move, whose plan is then a prediction. ``secrets`` belong to it."""

    move: Plan
    finish: Finish
    preparation: Request | None = None
    secrets: Mapping[str, str] = {}
    drains: bool = False

    @property
    def steps(self) -> list[str]:
        if self.preparation is None:
            return [*self.move.steps, *self.finish.describe()]
        before = compose_steps.describe(self.preparation["steps"], " so that no connection breaks with the move")
        return [*([_DRAIN] if self.drains else []), *before, *self.move.steps, *self.finish.describe(), _PUT_BACK]

    @property
    def compose_steps(self) -> list[Step]:
        return [*(self.preparation["steps"] if self.preparation else ()), *self.finish.steps]

    @property
    def fingerprint(self) -> str:
        if not self.compose_steps:
            return self.move.fingerprint
        changes = [(step["project"]["path"], step["block"], step["recreated"]) for step in self.compose_steps]
        return fingerprint_of([self.move.fingerprint, changes])


class Planner:
    """``edits_compose``: the setting."""

    def __init__(self, facts: AdoptFacts, target: Target, *, edits_compose: bool) -> None:
        self._facts, self._target, self._edits_compose = facts, target, edits_compose
        self._compose: ComposeFacts = facts["compose"]
        self._adoption: Adopted | None = facts["adoption"]

    def plan(self, state: str) -> WholePlan:
        """Return how to reach ``state``. Raises HaError with the reason and a remedy."""
        if self._compose["is_unfinished"]:
            raise HaError(
                "The host is still changing its Compose projects for an earlier run. Run the playbook without --check, "
                "which waits for that. Nothing was changed."
            )
        if state == "returned":
            move = plan(self._facts, self._target, state)
            return WholePlan(move, self._plan_restoration() if self._compose["undo"] else Finish(manual=move.compose))
        try:
            move = plan(self._facts, self._target._replace(publishes_ports=True), state)
        except ChangesRequiredError as exc:
            return self._plan_with_preparation(exc.required)
        return self._with_finish(move)

    def plan_finish(self) -> Finish:
        """Return what is left to do after a move, whether that has succeeded or not."""
        phase = self._adoption["phase"] if self._adoption else None
        if phase in (ADOPTING, RETURNING):
            return Finish()
        adoption = self._adoption
        if phase != ADOPTED and self._compose["undo"]:
            return self._plan_restoration()
        if not adoption or not adoption.get("compose_problem"):
            return Finish()
        if phase != ADOPTED:
            return Finish(manual=adoption["compose_undo"])
        return self._plan_disabling(adoption["compose_edits"], adoption["compose"], self._compose["projects"])

    def _with_finish(self, move: Plan) -> WholePlan:
        if not move.request:
            return WholePlan(move, self.plan_finish())
        return WholePlan(move, self._plan_disabling(_edits_of(move), move.compose, self._compose["projects"]))

    def _plan_with_preparation(self, required: RequiredChanges) -> WholePlan:
        try:
            steps = self._plan_required(required)
        except ManualEditError as problem:
            try:
                return self._with_finish(plan(self._facts, self._target, "adopted"))
            except ChangesRequiredError as exc:
                raise ChangesRequiredError(exc.required, problem.message) from None
        move = plan(predict(self._facts, required.edits), self._target._replace(publishes_ports=True), "adopted")
        container = self._facts["origin"]["container"]
        request: Request = {
            "steps": steps,
            "connections": required.connections,
            "sequencer": {
                "container": container["name"] if container else "",
                "rpc_address": str(move.request["old_rpc_address"]),
                "interval_s": t.cast("float", move.request["interval_s"]),
            },
            "peers": None,
        }
        projects = compose_steps.with_blocks(self._compose["projects"], steps)
        finish = self._plan_disabling(_edits_of(move), move.compose, projects)
        return WholePlan(move, finish, request, required.edits.secrets, drains=bool(self._facts.get("client")))

    def _plan_required(self, required: RequiredChanges) -> list[Step]:
        if not self._edits_compose:
            raise ManualEditError(_SWITCHED_OFF)
        if outsiders := required.edits.list_outsiders():
            raise ManualEditError(f"Docker Compose has not created container {', '.join(outsiders)}")
        if required.manual_steps:
            raise ManualEditError("only you can make the last of them")
        steps = compose_steps.plan_steps(required.edits.by_project(), self._compose["projects"], required.edits.secrets)
        if not steps:
            raise ManualEditError("the files have them already, although the containers do not")
        return sorted(steps, key=lambda step: self._rank(step, required))

    def _rank(self, step: Step, required: RequiredChanges) -> int:
        """Order the projects: what the sequencer connects to, the sequencer, its full nodes, and the others."""
        node, client = self._facts["origin"]["container"], self._facts.get("client")
        moved = {each["name"] for each in (node, client) if each}
        keys = {key for name in step["recreated"].values() for key in required.edits.keys_of(name)}
        if moved & {*step["recreated"].values()}:
            return 1
        if keys == {"ports"}:
            return 0
        return 2 if "command" in keys else 3

    def _plan_disabling(self, edits: Mapping[str, Services], lines: Sequence[str], projects: Projects) -> Finish:
        if not edits or not self._edits_compose:
            return Finish(manual=lines)
        try:
            steps = compose_steps.plan_steps(edits, projects)
        except ManualEditError as exc:
            return Finish(manual=[f"The run cannot change the Compose files itself, because {exc.message}.", *lines])
        return Finish(steps, () if steps else lines)

    def _plan_restoration(self) -> Finish:
        recorded, adoption = self._compose["undo"], self._adoption
        moved = [adoption["old"], *(adoption["client"]["old"] if "client" in adoption else ())] if adoption else []
        try:
            if not self._edits_compose:
                raise ManualEditError(_SWITCHED_OFF)
            names = [name.removeprefix("container ") for name in moved]
            return Finish(compose_steps.plan_undo(recorded, self._compose["projects"], names))
        except ManualEditError as exc:
            return Finish(
                manual=[
                    f"The Compose projects keep their changes, because {exc.message}. They work as they are, except "
                    "that 'docker compose up' does not start the moved services. Repeat the undo once that is fixed. "
                    "Or remove the marked block from each of these files, in this order, and run 'docker compose up "
                    "--detach' in its project:",
                    *(f"  {step['project']['path']}" for step in recorded),
                ]
            )


def _edits_of(move: Plan) -> Mapping[str, Services]:
    return t.cast("Mapping[str, Services]", move.request["compose_edits"])
