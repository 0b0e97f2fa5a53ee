# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change Compose projects one after the other, and put all of them back if one fails.

The job runs in a unit of its own, so a container that Compose has stopped is started again even if the controller dies
or the host reboots. Each step can be repeated.
"""

from __future__ import annotations

import contextlib
import sys
import typing as t
from collections.abc import Callable, Mapping, Sequence

from .._node.rpc import NodeClient, RpcError
from .._system import systemd
from .._system.errors import HaError, printable
from .._system.packed import pack
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import children_of, listening_sockets_of, walk_process_tree
from .._system.trusted_path import TrustedPath, from_unit, join
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.compose import Request, Sequencer, Step
from . import compose_block, compose_project, container_ports, mover_unit
from .compose_record import CHANGES, Job, read_changes
from .network import all_containers
from .pool import Pool, find_pool
from .record import AdoptError

STEP_TIMEOUT_S = 300.0
"""For Compose, and again for its containers to serve their ports."""
_POOL_TIMEOUT_S = 60.0
_MAX_POLLED_INTERVAL_S = 10.0
_EPHEMERAL_PORTS = 32768
# A container that Docker has restarted this often, while no other one was still starting, will not come up.
_MAX_RESTARTS = 8


def apply(directory: TrustedPath, unit: str, request: Request, secrets: Mapping[str, str]) -> None:
    """Run a job and wait for it. Raises AdoptError if it has failed."""
    job = prepare(unit, request, secrets, run=_run)
    purpose = f"Change the Compose projects around {unit}.service"
    zipapp = pack("_adopt.compose_job")
    mover_unit.install(unit, join(directory, "compose.pyz"), zipapp, purpose=purpose, needs_docker=True, run=_run)
    CHANGES.write(directory, read_changes(directory)._replace(job=job, error=None))
    if error := finish(directory):
        raise AdoptError(error)


def finish(directory: TrustedPath, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> str | None:
    """Wait for the recorded job, and return why it has failed."""
    job = read_changes(directory).job
    if job is None:
        return None
    mover_unit.start(job["unit"], run=run)
    limit = 4 * STEP_TIMEOUT_S * (len(job["request"]["steps"]) + 1)
    result = wait_until(
        lambda: read_changes(directory), lambda now: not now.job, timeout=limit, interval=0.1, clock=clock
    )
    if not result.ok:
        raise AdoptError(
            f"The Compose projects were not changed within {limit:.0f} s. Check 'journalctl -u "
            f"{mover_unit.name(job['unit'])}', and run the playbook again"
        )
    return t.cast("str | None", result.last.error)


def prepare(unit: str, request: Request, secrets: Mapping[str, str], *, run: Runner) -> Job:
    """Return the job for a request. Raises AdoptError if a firewall would cut a container off. Changes nothing."""
    container_ports.require_admitted(request["connections"], is_listening=False, run=run)
    before: dict[str, str | None] = {}
    after: dict[str, str | None] = {}
    for step in request["steps"]:
        project = step["project"]
        variables_path = compose_project.variables_path(project)
        variables = compose_project.read_own_block(project, variables_path) if step["block"] else ""
        variables = compose_block.set_variables(variables, {name: secrets[name] for name in step["secrets"]})
        for path, block in ((variables_path, variables), (project["path"], step["block"])):
            before[path] = compose_project.load_text(project, path)
            after[path] = compose_block.replace_block(before[path], block.encode().decode("latin-1"))
    listeners: dict[str, dict[str, list[int]]] = {step["project"]["name"]: {} for step in request["steps"]}
    for name, described in _inspect(run).items():
        project_name = (described["Config"].get("Labels") or {}).get("com.docker.compose.project")
        if project_name in listeners and described["State"]["Pid"]:
            listeners[project_name][name] = _list_ports(described)
    return {
        "unit": unit,
        "request": request,
        "before": before,
        "after": after,
        "listeners": listeners,
        "begun": 0,
        "done": 0,
        "error": None,
    }


def _inspect(run: Runner) -> dict[str, Mapping[str, t.Any]]:
    return {str(described["Name"]).lstrip("/"): described for described in all_containers(run)}


def _list_ports(described: Mapping[str, t.Any]) -> list[int]:
    pids = walk_process_tree(int(described["State"]["Pid"]), children_of())
    return sorted({sock.port for pid in pids for sock in listening_sockets_of(pid) if sock.port < _EPHEMERAL_PORTS})


def main(arguments: Sequence[str]) -> int:
    """Run the job that is recorded in the directory ``arguments[0]``."""
    directory = from_unit(arguments[0])
    job = read_changes(directory).job
    if job:
        ComposeJob(directory, job).finish()
        mover_unit.remove(job["unit"], run=_run)
    return 0


class ComposeJob:
    def __init__(self, directory: TrustedPath, job: Job, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> None:
        self._directory, self._job, self._run, self._clock = directory, job, run, clock
        self._request = job["request"]
        self._closed: list[Pool] = []

    def finish(self) -> None:
        """Resume from the record, until all steps are applied or all are reverted."""
        if self._job["error"] is None:
            try:
                self._apply()
            except (HaError, OSError) as exc:
                self._save(error=str(exc).rstrip("."))
        error = None if self._job["error"] is None else self._revert()
        changes = read_changes(self._directory)
        CHANGES.write(
            self._directory, changes._replace(job=None, error=error) if error else changes.after(self._request)
        )

    def _save(self, **changes: t.Any) -> None:
        self._job = t.cast("Job", {**self._job, **changes})
        CHANGES.write(self._directory, read_changes(self._directory)._replace(job=self._job))

    def _apply(self) -> None:
        steps = self._request["steps"]
        try:
            for number in range(self._job["done"], len(steps)):
                # A full node's pool only empties while the sequencer runs, so all are drained before the first stops.
                # A step that was interrupted may have left it stopped.
                is_new = number >= self._job["begun"]
                if is_new and not self._closed and self._find_pools(steps[number : number + 1]):
                    self._drain(steps[number:])
                self._save(begun=number + 1)
                self._run_step(steps[number], self._job["after"])
                self._save(done=number + 1)
        finally:
            self._open_pools()
        connections = self._request["connections"]
        container_ports.require_admitted(connections, is_listening=True, run=self._run)
        if name := self._wait(lambda: container_ports.find_lone_peer(connections, run=self._run)):
            raise AdoptError(f"Container {name} has connected to none of its peers. Check 'docker logs {name}'")

    def _revert(self) -> str:
        """Put back every project that may have changed, also after a failure, and return the outcome."""
        steps, failures = self._request["steps"][: self._job["begun"]], []
        if not steps:
            self._open_pools()
            return f"{self._job['error']}. No Compose project was changed."
        # A client that the job has broken may never pass its pool on.
        with contextlib.suppress(HaError, OSError):
            for pool in self._close_pools(steps).values():
                pool.wait_for_inclusion(_POOL_TIMEOUT_S / 4, clock=self._clock)
        for step in steps:
            try:
                self._run_step(step, self._job["before"])
            except (HaError, OSError) as exc:
                failures.append(str(exc).rstrip("."))
        self._open_pools()
        if failures:
            return f"{self._job['error']}.\nThe Compose projects were put back, but: {'. '.join(failures)}."
        return f"{self._job['error']}.\nThe Compose projects were put back, and run as before."

    def _find_pools(self, steps: Sequence[Step]) -> dict[str, Pool]:
        containers = _inspect(self._run)
        names = (name for step in steps for name in step["recreated"].values() if name in containers)
        return {name: pool for name in names if (pool := find_pool(int(containers[name]["State"]["Pid"])))}

    def _drain(self, steps: Sequence[Step]) -> None:
        # First with open ports, so that a pool which is stuck costs clients nothing.
        self._require_inclusion(self._find_pools(steps))
        self._require_inclusion(self._close_pools(steps))

    def _require_inclusion(self, pools: Mapping[str, Pool]) -> None:
        for name, pool in pools.items():
            if count := pool.wait_for_inclusion(_POOL_TIMEOUT_S, clock=self._clock):
                raise AdoptError(
                    f"Container {name} has {count} pending transactions that were not included within "
                    f"{_POOL_TIMEOUT_S:g} s, and its restart could lose them. Wait until its node has caught up, "
                    "or see docs/migrate/full-nodes.md#stuck-transactions. Then run the playbook again"
                )

    def _close_pools(self, steps: Sequence[Step]) -> dict[str, Pool]:
        pools = self._find_pools(steps)
        for pool in pools.values():
            self._closed.append(pool)
            pool.close(run=self._run)
        return pools

    def _open_pools(self) -> None:
        """Also those that an earlier process has closed."""
        self._closed += self._find_pools(self._request["steps"]).values()
        while self._closed:
            with contextlib.suppress(HaError, OSError):  # the rules expire
                self._closed.pop().reopen(run=self._run)

    def _run_step(self, step: Step, texts: Mapping[str, str | None]) -> None:
        project, listeners = step["project"], self._job["listeners"][step["project"]["name"]]
        sys.stderr.write(f"{'Changing' if self._job['error'] is None else 'Restoring'} {project['path']}\n")
        for path in (compose_project.variables_path(project), project["path"]):
            compose_project.store_text(project, path, texts[path])
        if step["block"]:  # an undo also works for a project that no longer exists
            compose_project.run_compose(project, ("config", "--quiet"), self._run)
        recreated = {service: name for service, name in step["recreated"].items() if name in listeners}
        if not recreated:
            return
        up = compose_project.list_up_arguments(recreated, "--detach")
        compose_project.run_compose(project, up, self._run, STEP_TIMEOUT_S)
        # A node exits while its execution client is away, and may have no restart policy.
        self._wait_until_up({name: ports for name, ports in listeners.items() if ports or name in recreated.values()})
        sequencer = self._request["sequencer"]
        if sequencer and self._wait(_ProductionCheck(sequencer, self._run)):
            raise AdoptError(f"The sequencer has produced no block since the change of {project['path']}")

    def _wait_until_up(self, listeners: Mapping[str, Sequence[int]]) -> None:
        """Wait until these containers keep running, and listen on their earlier ports."""
        first = _inspect(self._run)
        counted_from = first
        pids: dict[str, int] = {}

        def find_problem() -> str | None:
            nonlocal counted_from
            containers, problem = _inspect(self._run), None
            for name, ports in listeners.items():
                if name not in containers:
                    raise AdoptError(f"Container {printable(name)} no longer exists")
                described, previous = containers[name], pids.get(name)
                pid = pids[name] = int(described["State"]["Pid"])
                if described["RestartCount"] - counted_from[name]["RestartCount"] >= _MAX_RESTARTS:
                    raise AdoptError(f"Container {name} keeps exiting")
                if described["State"]["Status"] in ("created", "exited"):
                    self._run(["docker", "start", "--", name])
                if not pid or pid != previous:
                    problem = f"Container {name} does not keep running"
                elif missing := {*ports} - {*_list_ports(described)}:
                    problem = f"Container {name} does not listen on port {min(missing)} again"
                    # An execution client can take minutes to open its database, and its node exits until then.
                    if described["RestartCount"] == first[name]["RestartCount"]:
                        counted_from = containers
            return problem

        if problem := self._wait(find_problem):
            raise AdoptError(f"{problem} after {STEP_TIMEOUT_S:g} s")

    def _wait(self, find_problem: Callable[[], str | None]) -> str | None:
        result = wait_until(
            find_problem, lambda found: not found, timeout=STEP_TIMEOUT_S, interval=1.0, clock=self._clock
        )
        return t.cast("str | None", result.last)


class _ProductionCheck:
    """Returns None once the sequencer has a new block. One with long block intervals only has to respond."""

    def __init__(self, sequencer: Sequencer, run: Runner) -> None:
        self._sequencer, self._run = sequencer, run
        self._first: int | None = None

    def __call__(self) -> str | None:
        name = self._sequencer["container"]
        try:
            with systemd.network_of(int(_inspect(self._run)[name]["State"]["Pid"]) if name else 1):
                height = int(NodeClient(self._sequencer["rpc_address"]).state()["height"])
        except (KeyError, OSError, RpcError) as exc:
            return str(exc)
        if self._first is None:
            self._first = height
        is_lazy = self._sequencer["interval_s"] > _MAX_POLLED_INTERVAL_S
        return None if is_lazy or height > self._first else f"height {height}"
