# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Halts and resumes of three members, with a release that computes another state. The decisions are the real ones.

A host can be off, read-only, behind, in maintenance or in a rebuild. A run can die within any task, after it has
reached only some hosts, and a halt's tasks can fail on one. A release that does not start produces no block.
"""

from __future__ import annotations

import functools
import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple, cast

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.halt import (
    begin_record,
    extend_record,
    merge_stores,
    release_record,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import NODE_BINARY, Halt, StoredBlock
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.halt import (
    build_record,
    choose_members_to_stop,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.halt_state import HaltState
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.resume import ResumeRequest, plan_resume
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.member_states import classify_member

NAMES, QUORUM, BINARIES = "abc", 2, ("old", "new")
STORES = "the comparison of the block stores"
KEPT_RECORD = "the record that outlasts a failed resume"
RESUMED_CHECKSUMS = "the checksums that a resume records"
REBUILDING = "the members that are being rebuilt"
_NO_RECORD = json.dumps(Halt(checksums={}, stopped=[], height=None, stored_heights=None, store=None))
_parse_record = functools.cache(json.loads)


class Host(NamedTuple):
    is_up: bool = True
    is_writable: bool = True
    is_rebuilding: bool = False
    in_maintenance: bool = False
    is_halted: bool = False
    is_running: bool = True
    guard_has_height: bool = True
    binary: str = "old"
    height: int = 1
    record_json: str = _NO_RECORD

    @property
    def record(self) -> Halt:
        return cast("Halt", _parse_record(self.record_json))

    @property
    def is_voting(self) -> bool:
        return self.is_running and not self.is_rebuilding

    def write(self, **fields: Any) -> Host:
        return self._replace(record_json=json.dumps({**self.record, **fields}, sort_keys=True))

    def started(self) -> Host:
        may_start = self.is_up and not (self.is_halted or self.in_maintenance or self.is_rebuilding)
        return self._replace(is_running=self.is_running or may_start)

    def read_store(self, *, responds: bool = False) -> StoredBlock:
        found = StoredBlock(
            height=self.height if self.guard_has_height else None,
            logged=self.height,
            software=self.record["checksums"] if self.is_halted else {},
            hash=None,
            next_proposer=None,
            submitted=0 if responds else None,
        )
        return merge_stores(self.record["store"], found)


class State(NamedTuple):
    """``blocks``: the binary that produced each. ``left_out``: a rule that is ignored, such as ``STORES``.

    ``left_halted``: the members that a complete halt has stopped, if no block or interrupted run has followed it.
    """

    left_out: str = ""
    faults: int = 1
    max_height: int = 2
    hosts: tuple[Host, ...] = (Host(),) * len(NAMES)
    blocks: tuple[str, ...] = ("old",)
    left_halted: frozenset[str] = frozenset()

    def select(self, condition: Callable[[Host], object]) -> dict[str, Host]:
        return {name: host for name, host in zip(NAMES, self.hosts, strict=True) if condition(host)}

    def apply(self, names: Iterable[str], step: Callable[[Host], Host]) -> State:
        chosen, hosts = set(names), zip(NAMES, self.hosts, strict=True)
        return self._replace(hosts=tuple(step(host) if name in chosen else host for name, host in hosts))

    def put(self, names: Iterable[str], **fields: Any) -> State:
        return self.apply(names, lambda host: host._replace(**fields))

    def list_fault_targets(self) -> str:
        """One host stands for all if they are alike."""
        if not self.faults:
            return ""
        return NAMES[0] if len(set(self.hosts)) == 1 else NAMES

    def with_fault(self) -> State:
        return self._replace(faults=self.faults - 1)


Step = tuple[str, State]
VARIANTS = (
    State(max_height=3),
    State(faults=2, max_height=1),
    State(STORES),
    State(KEPT_RECORD),
    State(REBUILDING),
    State(RESUMED_CHECKSUMS, faults=2, max_height=1),
)
"""Two faults together with new blocks take minutes."""


class Playbook:
    """A run in progress. ``interrupted`` has each state in which it could have died."""

    def __init__(self, state: State) -> None:
        self.state = state
        self.interrupted: list[Step] = []

    def run_task(self, task: str, names: Sequence[str], step: Callable[[Host], Host]) -> None:
        targets = self.state.list_fault_targets()
        for size in range(1, len(names) + 1) if targets else ():
            for done in itertools.combinations(names, size) if len(targets) > 1 else [tuple(names[:size])]:
                after = self.state.apply(done, step).with_fault()._replace(left_halted=frozenset())
                self.interrupted.append((f"dies after {task} on {', '.join(done)}", after))
        self.state = self.state.apply(names, step)


def _read_cluster(state: State) -> HaltState:
    reached = state.select(lambda host: host.is_up)
    discovered: dict[str, Any] = {
        name: {
            "sequencer": {"mode": "follower" if host.is_rebuilding else "raft"},
            "write_problem": None if host.is_writable else "read-only",
            "maintenance": {"is_on": host.in_maintenance},
            "halt": host.is_halted,
        }
        for name, host in reached.items()
    }
    for name in state.select(lambda host: host.is_rebuilding) if state.left_out == REBUILDING else ():
        discovered[name] = {"sequencer": {"mode": "absent"}}
    members = {name: classify_member(discovered.get(name, {})) for name in NAMES}
    halts = {name: host.record for name, host in reached.items() if host.is_halted}
    return HaltState(
        "chain", members, halts, {name: host.read_store() for name, host in reached.items() if members[name].has_node}
    )


def _block(host: Host) -> Host:
    if host.is_halted:
        return host
    return host.write(**begin_record(host.record, host.read_store(), {NODE_BINARY: host.binary}))._replace(
        is_halted=True
    )


def _stop(host: Host) -> Host:
    if host.is_halted and host.is_writable:
        host = host.write(store=host.read_store(responds=host.is_running and host.guard_has_height))
    return host._replace(is_running=False)


def halt(state: State, failing_block: str = "", failing_stop: str = "") -> Playbook:
    """The tasks of roles/halt/tasks/main.yml. Raises HaError if the run is refused."""
    run, members = Playbook(state), choose_members_to_stop(_read_cluster(state))
    writable = [name for name in state.select(lambda host: host.is_writable) if name in members]
    run.run_task("the block", [name for name in writable if name != failing_block], _block)
    run.run_task("the stop", [name for name in members if name != failing_stop], _stop)
    cluster = _read_cluster(run.state)
    failures = {name: "error" for name in members if name not in cluster.halts or name == failing_stop}
    stores = {name: store for name, store in cluster.stores.items() if name != failing_stop}
    record = build_record(cluster._replace(stores=stores), failures)
    fields = record["stopped"], record["height"], record["stored_heights"]
    recording = [name for name in writable if name in record["stopped"]]
    run.run_task("the record", recording, lambda host: host.write(**extend_record(host.record, *fields)))
    if len(recording) == len(NAMES):
        run.state = run.state._replace(left_halted=frozenset(NAMES))
    return run


def resume(state: State, program: str) -> Playbook:
    """The tasks of the halt role's resume.yml, up to the start of the nodes. Raises HaError for a refusal."""
    run, cluster = Playbook(state), _read_cluster(state)
    hosts = {name: state.hosts[NAMES.index(name)] for name in cluster.stores}
    installed = {name: {NODE_BINARY: host.binary} for name, host in hosts.items()}
    running = [name for name, host in hosts.items() if host.is_running]
    plan = plan_resume(cluster, ResumeRequest(installed, running, program, accepts_lag=state.left_out == STORES))
    writable = [name for name in hosts if name not in plan["unwritable"]]

    def record(host: Host) -> Host:
        if host.is_halted:
            host = host.write(store=host.read_store())
        if host.is_halted and state.left_out != RESUMED_CHECKSUMS:
            host = host.write(checksums={NODE_BINARY: host.binary})
        return host if host.record_json == _NO_RECORD else host.write(**release_record(host.record, plan["stopped"]))

    run.run_task("the upgrade", plan["upgrade"], lambda host: host._replace(binary=program))
    run.run_task("the record", writable, record)
    run.run_task("the release", writable, lambda host: host._replace(is_halted=False))
    run.state = run.state.apply(hosts, Host.started)._replace(left_halted=state.left_halted - set(writable))
    if state.left_out == KEPT_RECORD:
        run.state = run.state.put(writable, record_json=_NO_RECORD)
    return run


def successors(state: State) -> Iterator[Step]:
    yield from _chain_steps(state)
    for name, host in zip(NAMES, state.hosts, strict=True):
        yield from _repairs(state, name, host)
        if host.is_up and name in state.list_fault_targets():
            yield from _faults(state.with_fault(), name, host)
    runs = {f"resume with {binary}": functools.partial(resume, state, binary) for binary in BINARIES}
    runs["halt"] = functools.partial(halt, state)
    for name in state.list_fault_targets():
        runs[f"!halt cannot block {name}"] = functools.partial(halt, state.with_fault(), failing_block=name)
        runs[f"!halt cannot stop {name}"] = functools.partial(halt, state.with_fault(), failing_stop=name)
    for label, start in runs.items():
        try:
            run = start()
        except HaError:
            continue
        yield label, run.state
        yield from ((f"!{label} {how}", after) for how, after in run.interrupted)


def _chain_steps(state: State) -> Iterator[Step]:
    top, voters = len(state.blocks), state.select(lambda host: host.is_voting)
    leader = next((host for host in voters.values() if host.height == top), None)
    if len(voters) < QUORUM or not leader:
        return
    yield "the members catch up", state.put(voters, height=top, guard_has_height=True)
    if top == state.max_height:
        return
    grown = state._replace(blocks=(*state.blocks, leader.binary), left_halted=frozenset())
    stored = grown.put(voters, height=top + 1, guard_has_height=True)
    yield "a block", stored
    resumed = [name for name, host in voters.items() if host.is_writable and not host.is_halted]
    yield "a block, after which resume deletes the records", stored.put(resumed, record_json=_NO_RECORD)
    for name in state.list_fault_targets() if len(voters) > QUORUM else ():
        yield f"!a block that {name} misses", stored.put(name, height=voters[name].height).with_fault()


def _faults(state: State, name: str, host: Host) -> Iterator[Step]:
    yield f"!{name} loses power", state.put(name, is_up=False, is_running=False, guard_has_height=False)
    if not host.is_writable:
        return
    yield f"!{name} becomes read-only", state.put(name, is_writable=False)
    if all(each.is_voting and not each.is_halted and each.height == len(state.blocks) for each in state.hosts):
        yield f"!maintenance of {name}", state.put(name, in_maintenance=True, is_running=False)
        yield f"!a rebuild of {name} is interrupted", state.put(name, is_rebuilding=True, height=0)


def _repairs(state: State, name: str, host: Host) -> Iterator[Step]:
    if not host.is_up:
        yield f"{name} boots", state.put(name, is_up=True).apply(name, Host.started)
    elif not host.is_writable:
        yield f"{name} is writable again", state.put(name, is_writable=True)
    elif host.in_maintenance:
        yield f"the maintenance of {name} ends", state.put(name, in_maintenance=False).apply(name, Host.started)
    elif (
        host.is_rebuilding
        and not host.is_halted
        and len(state.select(lambda each: each.is_voting and not each.is_halted)) >= QUORUM
    ):
        yield f"{name} is rebuilt", state.put(name, is_rebuilding=False, is_running=True, height=len(state.blocks))


def _can_return(state: State) -> bool:
    """Return whether a halt and a resume lead back to the binary of the last block."""
    try:
        resume(halt(state._replace(faults=0)).state, state.blocks[-1])
    except HaError:
        return False
    return True


def violated(state: State) -> str:
    free = state.select(lambda host: not host.is_rebuilding and (host.is_running or not host.is_halted)).values()
    if len({host.binary for host in free}) > 1:
        return "members that may lead have different binaries"
    if len(free) >= QUORUM and any(set(state.blocks[host.height :]) - {host.binary} for host in free):
        return "a member has to execute a block by other rules than its producer did"
    broken = state.select(lambda host: not (host.is_up and host.is_writable))
    if not broken and not _can_return(state):
        return "all hosts work, but the way back is refused"
    if len(broken) == 1 and broken.keys() <= state.left_halted and not _can_return(state):
        return "a quorum works and the other member is halted, but the way back is refused"
    return ""


def end(_state: State) -> tuple[str, str]:
    return "stuck", "no run and no repair is possible"
