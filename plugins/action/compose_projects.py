# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of compose_projects: plans the full nodes' peers from what the host has read."""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._types.adoption import FullNodeFacts
from ..plugin_utils._action.remote import call, execute, secrets_hidden
from ..plugin_utils._action.run_values import peer_ids
from ..plugin_utils._adopt import compose_steps
from ..plugin_utils._adopt.full_nodes import plan_peers
from ..plugin_utils._clients import peers
from ..plugin_utils._config.member_files import Member, multiaddr
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables, options = task_vars or {}, self._task.args
        if options.get("state") not in ("inspected", "peered"):
            return {**result, **execute(self, module_args=options, task_vars=task_vars)}
        run = Run(variables)
        with secrets_hidden(run):
            facts = self._read(variables)
            if facts["compose"]["is_unfinished"] and options["state"] == "peered" and not self._task.check_mode:
                call(self, "compose_projects", {**options, "state": "finished"}, variables)
                facts = self._read(variables)
            if facts["compose"]["is_unfinished"]:
                lines = [f"Finish the change of the Compose projects on {run.host} that an earlier run has started."]
                return {**result, "containers": [], "pending": lines, "lines": lines}
            is_plan = options["state"] == "inspected"
            if is_plan:
                facts["enodes"] = _predict_enodes(run, facts["enodes"])
            try:
                plan = plan_peers(facts, _list_members(run, is_plan=is_plan))
            except compose_steps.ManualEditError as exc:
                lines = [f"The full nodes on {run.host} keep their peers, because {exc.message}."]
                return {**result, "containers": [], "pending": [], "lines": lines}
            steps = plan.request["steps"]
            lines = [*compose_steps.describe(steps, f" on {run.host} so that the full node has all members as peers")]
            result.update(containers=plan.containers, pending=lines, lines=lines)
            if options["state"] == "peered" and steps:
                result.update(changed=True, diff=compose_steps.list_diffs(steps, facts["compose"]["projects"]))
                request = {"state": "applied", "request": plan.request, "variables": plan.secrets}
                call(self, "compose_projects", {**options, **request}, variables)
                result["lines"] = lines if self._task.check_mode else compose_steps.report(steps)
        return result

    def _read(self, variables: t.Mapping[str, t.Any]) -> FullNodeFacts:
        answer = call(self, "compose_projects", {**self._task.args, "state": "read"}, variables)
        return t.cast("FullNodeFacts", answer["facts"])


def _predict_enodes(run: Run, recorded: t.Mapping[str, str]) -> dict[str, str]:
    """Return the enodes that the stage clients will record. A new host has none yet."""
    planned = peers.plan_peers(run)
    if planned is None:
        return {}
    known = {name: enode for name, enode in {**recorded, **planned["enodes"]}.items() if name in run.names}
    return {**known, **{name: f"enode://new@{run.addresses[name]}:0" for name in run.chain["joining"]}}


def _list_members(run: Run, *, is_plan: bool) -> list[str]:
    """Return the multiaddresses of the members. A plan also counts the hosts that have no node key yet."""
    listen_address = f"/ip4/0.0.0.0/tcp/{run.sequencer_profile['ports']['p2p']}"
    ids = peer_ids(run)
    members = [
        Member(each["name"], each["node_id"], each["address"], ids.get(each["name"]) or "new", each["sequencer"])
        for each in run.chain["cluster"]["members"]
        if is_plan or ids.get(each["name"])
    ]
    return [multiaddr(member, listen_address) for member in members]
