# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out whether a rolling restart has failed, and which members get their previous settings back."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence

from ...module_utils._system.errors import HaError
from .._config.da_polling import has_new_binary
from .._config.snapshot import DA_POLLING
from .._findings.typed_command import typed_command
from .._run.decision_results import Revert
from .._run.module_results import TaskResult
from .._run.registered import Result, Variable
from .._run.run import Run
from . import chain_file, client_upgrade
from .upgrade import describe_undo

_STEPS: Sequence[Variable[TaskResult]] = (
    Result.RESTART_JOINED,
    Result.RESTART_LED,
    Result.RESTART_GUARDED,
    Result.RESTART_TRANSFERRED,
    Result.RESTART_GATE,
    Result.RESTART_CHAIN_GATE,
)
"""The tasks that can end a rollout, the most telling error first."""


class RolloutChanges(t.TypedDict):
    """Which kinds of change a rollout marks as unfinished, and which its end or its revert clears."""

    begun: list[str]
    finished: list[str]
    reverted: list[str]


def _errors(run: Run, variable: Variable[TaskResult]) -> dict[str, str]:
    results = run.results.by_member(variable).items()
    return {name: str(result.get("msg")).rstrip(".") for name, result in results if result and result.get("failed")}


def rollout_error(run: Run) -> str:
    """Return why the rollout has stopped, empty if it has not."""
    return next((error for variable in _STEPS for error in _errors(run, variable).values()), "")


def _has_only_lost_the_lock(run: Run) -> bool:
    """That says nothing against the change, and another run may be continuing it."""
    results = [result for variable in _STEPS for result in run.results.by_member(variable).values()]
    failures = [result for result in results if result and result.get("failed")]
    return bool(failures) and all(result.get("is_lock_lost") for result in failures)


def rollout_changes(run: Run) -> RolloutChanges:
    upgrade, plan = run.find_result(Result.RESTART_UPGRADE), run.result(Result.RESTART_ORDERED)
    scope = run.result(Result.RESTART_SCOPE)
    changes: RolloutChanges = {"begun": [], "finished": ["settings"], "reverted": ["settings"]}
    # These members can be reverted, which must not coincide with a self-repair even if the lock is lost.
    if plan["changed_members"] or scope["frozen"] or chain_file.find_plan(run):
        changes["begun"].append("settings")
    if upgrade and upgrade["due"]:
        changes["begun"].append("binary")
        if not any(has_new_binary(run, name) for name in upgrade["due"]):
            changes["reverted"].append("binary")
    if upgrade and {*upgrade["due"], *upgrade["upgraded"]} == set(run.names):
        changes["finished"].append("binary")
    clients = run.find_result(Result.RESTART_CLIENT_UPGRADE)
    if clients and clients["due"]:
        changes["begun"].append("client")
        if not set(client_upgrade.list_upgraded(run)) & set(clients["due"]):
            changes["reverted"].append("client")
    if clients and clients["completes"]:
        changes["finished"].append("client")
    if _has_only_lost_the_lock(run):
        changes["reverted"] = []
    return changes


def plan_revert(run: Run) -> Revert:
    """Return the members to which this run has given new settings, the last and probably broken one first.

    Members that were written together had stopped the chain with their previous settings, so they keep the new ones.
    """
    if _has_only_lost_the_lock(run):
        return {"error": rollout_error(run), "order": [], "clients": {}, "chains": {}}
    plan = run.result(Result.RESTART_ORDERED)
    written = run.results.parts(Result.NODE_CONFIG_WRITTEN, lambda each: each["modes"])
    changed = {*plan["changed_members"], *run.result(Result.RESTART_SCOPE)["frozen"]} - set(plan["written_first"])
    order = [name for name in reversed(plan["order"]) if name in changed and name in written]
    # A client that cannot lead would stall the chain at the next failover, on any member that has it.
    previous = client_upgrade.list_previous_binaries(run) if _errors(run, Result.RESTART_LED) else {}
    clients = {name: binary["sha256"] for name, binary in previous.items()}
    # New rules reach all members or none. A previous binary may ignore those that stay.
    revertible = chain_file.list_revertible(run)
    chains = {name: revertible[name] for name in reversed(plan["order"]) if name in revertible}
    keeping = set(chain_file.list_updated(run)) - set(chains)
    clients = {name: sha256 for name, sha256 in clients.items() if name not in keeping}
    return {"error": rollout_error(run), "order": order, "clients": clients, "chains": chains}


def report_revert(run: Run) -> None:
    """Raise HaError with the first error, the changes that were being applied, and what the revert has achieved."""
    revert = run.result(Result.RESTART_REVERT)
    states = run.part(Result.NODE_CONFIG_CHECKED, lambda each: each["states"]) or {}
    lines, failed = [f"{revert['error']}."], _errors(run, Result.RESTART_RESTORED)
    changed = revert["order"] or run.result(Result.RESTART_ORDERED)["changed_members"]
    changes = list(dict.fromkeys(change for name in changed if name in states for change in states[name]["changes"]))
    if run.find_result(Result.RESTART_UPGRADE):  # polling follows the binary
        changes = [change for change in changes if not change.startswith(DA_POLLING)]
    if changes and not _has_only_lost_the_lock(run):
        lines.append(f"Check these changes in the inventory: {'; '.join(changes)}.")
    for name in revert["order"]:
        if name in failed:
            lines.append(f"{name} has its previous settings again, but that did not help: {failed[name]}.")
        elif run.results.get(Result.RESTART_RESTORED, name):
            lines.append(f"{name} runs with its previous settings again.")
        else:
            lines.append(f"{name} has its previous settings from its next start on; other members were not in sync.")
    earlier = [name for name, state in states.items() if not state["changes"]]
    if _errors(run, Result.RESTART_LED) and earlier and changed:
        lines.append(f"{', '.join(earlier)} had these settings before this run, and may be unable to lead.")
    lines += _describe_reverted_clients(run, failed)
    lines += chain_file.describe_failure(run)
    raise HaError("\n".join([*lines, *describe_undo(run), *client_upgrade.describe_undo(run)]))


def _describe_reverted_clients(run: Run, failed: t.Mapping[str, str]) -> t.Iterator[str]:
    upgraded = client_upgrade.list_upgraded(run)
    for name in run.result(Result.RESTART_REVERT)["clients"]:
        if name in failed:
            rebuild = typed_command("rebuild", evnode_rebuild=name, evnode_seed="copy", **_choose_source(run, upgraded))
            yield (
                f"{name} does not work with its previous execution client: {failed[name]}. If the new one has "
                f"converted its data, run {rebuild}"
            )
        elif name not in upgraded:
            yield f"{name} runs with its previous execution client again."


def _choose_source(run: Run, upgraded: t.Collection[str]) -> dict[str, str]:
    """A rebuilt member gets the binary of the member whose data it copies."""
    source = next((name for name in run.names if name not in upgraded), None)
    return {"evnode_seed_from": source} if source else {}
