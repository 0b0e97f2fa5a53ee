# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn changes to Compose projects into the steps that a host runs, and describe those."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Collection, Iterator, Mapping, Sequence

from ...module_utils._adopt.compose_project import variables_path
from ...module_utils._node.flags import HIDDEN
from ...module_utils._system.errors import HaError, printable
from ...module_utils._types.compose import Project, ProjectState, Services, Step
from ...module_utils._types.strays import Container
from .compose_yaml import merge

Projects = Mapping[str, ProjectState]

_VARIABLE = re.compile(r"(?<!\$)\$\{(\w+):\?\}")


class ManualEditError(HaError):
    """Only the operator can make a change. The message is the reason, as the end of a sentence."""


def plan_steps(edits: Mapping[str, Services], projects: Projects, secrets: Collection[str] = ()) -> list[Step]:
    """Return the steps for the projects that lack their changes. ``secrets``: the variables that these may refer to."""
    steps: list[Step] = []
    for name, services in edits.items():
        state = _require_project(name, projects)
        try:
            block = merge(state["block"], services)
        except HaError as exc:
            raise ManualEditError(f"the marked block in {state['project']['path']} was edited: {exc.message}") from exc
        changed = [
            service for service, keys in services.items() if _changes_container(keys, state["containers"].get(service))
        ]
        if block != state["block"]:
            used = sorted({*_VARIABLE.findall(block)} & {*secrets})
            recreated = _list_recreated(state, changed)
            steps.append({"project": state["project"], "block": block, "secrets": used, "recreated": recreated})
    return steps


def plan_undo(recorded: Sequence[Step], projects: Projects, moved: Collection[str] = ()) -> list[Step]:
    """Return the recorded steps for the containers that run by then, which includes those with the ``moved`` names."""
    steps: list[Step] = []
    for step in recorded:
        name = step["project"]["name"]
        state = _require_project(name, projects) if name in projects else None
        recreated = _list_recreated(state, step["recreated"]) if state else {}
        returning = {service: each for service, each in step["recreated"].items() if each in moved}
        project: Project = {**step["project"], "login_uid": (state or step)["project"]["login_uid"]}
        steps.append({**step, "project": project, "recreated": {**recreated, **returning}})
    return steps


def _changes_container(keys: Mapping[str, t.Any], container: Container | None) -> bool:
    """Some versions of Compose recreate a container that has lost a dependency."""
    dependencies = container["compose_dependencies"] if container else ()
    return bool(keys.keys() - {"profiles", "depends_on"} or keys.get("depends_on", {}).keys() & {*dependencies})


def _require_project(name: str, projects: Projects) -> ProjectState:
    if name not in projects:
        raise ManualEditError(f"the Compose project {printable(name)} has no container")
    if problem := projects[name]["problem"]:
        raise ManualEditError(problem)
    return projects[name]


def _list_recreated(state: ProjectState, services: Collection[str]) -> dict[str, str]:
    """A container that shares the network of a recreated one would be left without any."""
    containers = state["containers"]
    networks = {f"container:{containers[service]['id']}" for service in services if service in containers}
    recreated = {
        service: container["name"]
        for service, container in containers.items()
        if service in services or container["network_mode"] in networks
    }
    # Compose also applies the files to whatever these depend on.
    if recreated and (outdated := [containers[service]["name"] for service in state["outdated"]]):
        raise ManualEditError(
            f"'docker compose up' in {state['project']['directory']} would recreate {', '.join(outdated)} even now. "
            "Put all variables that the project needs into .env, run 'docker compose up --detach' there, and try again"
        )
    return recreated


def with_blocks(projects: Projects, steps: Sequence[Step]) -> dict[str, ProjectState]:
    """Return the projects as they are after these steps."""
    blocks = {step["project"]["name"]: step["block"] for step in steps}
    return {name: {**state, "block": blocks.get(name, state["block"])} for name, state in projects.items()}


def describe(steps: Sequence[Step], purpose: str) -> Iterator[str]:
    """Yield a sentence for each step. ``purpose`` follows the file."""
    for step in steps:
        project, names = step["project"], sorted(step["recreated"].values())
        paths = " and ".join([project["path"], *([variables_path(project)] if step["secrets"] else [])])
        change = f"Change {paths}{purpose}" if step["block"] else f"Remove the marked block from {paths}"
        recreation = f", and recreate container{'s' * (len(names) > 1)} {', '.join(names)}" if names else ""
        yield f"{change}{recreation}."


def report(steps: Sequence[Step]) -> list[str]:
    """Return a line for each step that has been run."""
    return [
        f"{'Changed' if step['block'] else 'Restored'} {step['project']['path']}"
        + (f", and recreated {', '.join(sorted(step['recreated'].values()))}." if step["recreated"] else ".")
        for step in steps
    ]


def list_diffs(steps: Sequence[Step], projects: Projects) -> list[dict[str, t.Any]]:
    """Return the changed lines. The other lines of the files are left out, because they may hold secrets."""
    texts: dict[str, list[str]] = {}
    for step in steps:
        project = step["project"]
        before = projects[project["name"]]["block"] if project["name"] in projects else ""
        texts.setdefault(project["path"], [before, ""])[1] = step["block"]
        if step["secrets"]:
            texts[variables_path(project)] = ["", "".join(f'{name}="{HIDDEN}"\n' for name in step["secrets"])]
    return [
        {"before": before, "after": after, "before_header": path, "after_header": path}
        for path, (before, after) in texts.items()
    ]
