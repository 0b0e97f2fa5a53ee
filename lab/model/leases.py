# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Leader leases and heartbeat timeouts of three members, while runs change their configuration files.

A node keeps the timings that it was started with. A partitioned leader leads until its lease expires, and a follower
that hears from no leader stands for election after its heartbeat timeout. No follower may therefore have a heartbeat
timeout that is shorter than the leader's lease. Between any two steps of a run, the controller can die and any node can
restart. The timings are those that the collection writes.
"""

from __future__ import annotations

import functools
import itertools
import math
from collections.abc import Callable, Iterator
from typing import NamedTuple, cast

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import member_files as _member_files
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import node_yaml as _node_yaml
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import timings as _timings

MEMBERS = _member_files.members_from(
    [
        {
            "name": f"m{n}",
            "node_id": f"m{n}",
            "address": f"10.0.0.{n}",
            "raft_address": f"10.0.0.{n}:5001",
            "peer_id": f"P{n}",
            "sequencer": n == 0,
        }
        for n in range(3)
    ]
)
SLOW = (("raft.heartbeat_timeout", "3s"), ("raft.election_timeout", "3s"), ("raft.leader_lease_timeout", "1s"))
"""Overrides that an operator adds or removes."""
Overrides = tuple[tuple[str, str], ...]


class Timing(NamedTuple):
    """Heartbeat timeout and leader lease, in milliseconds."""

    heartbeat: float
    lease: float


class Node(NamedTuple):
    """A member: the timings of its process, those in its file, and whether the file is newer than the process."""

    running: Timing
    file: Timing
    is_older: bool = False


class Write(NamedTuple):
    """A step of a run: write the file of a member."""

    member: int
    after_restart: bool = False
    keep_time: bool = False
    previous: bool = False


class Restart(NamedTuple):
    """A step of a run: restart a member's node if its file is newer. A leader is restarted only if `leader_too`."""

    member: int
    leader_too: bool = False


class Shorten(NamedTuple):
    """The last step of the `restart` action: shorten the timeouts that were kept long because of a lease."""


Work = tuple[Write | Restart | Shorten, ...]


class State(NamedTuple):
    """The members, the leader, the leases that the current run has read, and its remaining steps."""

    nodes: tuple[Node, ...]
    leader: int = 0
    leases: tuple[float, ...] = ()
    work: Work = ()
    heartbeat: float = math.inf
    """The shortest one that the current run has read."""
    overrides: Overrides = ()
    previous: Overrides = ()
    """Those that a revert writes."""

    def put(self, member: int, node: Node) -> State:
        return self._replace(nodes=(*self.nodes[:member], node, *self.nodes[member + 1 :]))


Step = tuple[str, State]
Reading = Callable[[Node], float]
"""How a run estimates the lease of a member's node."""


def by_its_file(node: Node) -> float:
    """Keep heartbeat timeouts as long as the lease of any running node."""
    return _timings.longest_lease_ms(*node.file, is_older=node.is_older)


def ignored(_node: Node) -> float:
    """Give all members the short timeouts at once."""
    return 0.0


@functools.cache
def written(
    member: int, stage: str, leases: tuple[float, ...] = (), overrides: Overrides = (), heartbeat_ms: float = math.inf
) -> tuple[Timing, bool]:
    """Return the timings that the collection writes, and whether it reports them as interim ones."""
    request = _member_files.Request(
        profile=cast(Profile, {"unit": "node", "home": "/srv/node", "db_path": "/srv/node/data"}),
        base=b"da: {address: http://da, namespace: lab}\n",
        arguments=["start"],
        member=MEMBERS[member].name,
        members=MEMBERS,
        raft_port=5001,
        raft_dir="/srv/raft",
        round_trip_ms=1.0,
        stage=stage,
        leases_ms={member.name: lease for member, lease in zip(MEMBERS, leases, strict=False)},
        heartbeat_ms=heartbeat_ms,
        overrides=dict(overrides),
    )
    raft = _node_yaml.flatten(_node_yaml.load(_member_files.build(request, ["raft"])["raft"].yaml))
    heartbeat, lease = (
        _timings.duration_ms(str(raft[f"raft.{name}"])) for name in (_timings.HEARTBEAT, _timings.LEASE)
    )
    return Timing(heartbeat, lease), _member_files.has_interim_timeouts(request)


def after_the_cutover() -> State:
    """Return the state after the first start of a cluster."""
    timings = [written(member, "first")[0] for member in range(len(MEMBERS))]
    return State(tuple(Node(timing, timing) for timing in timings))


def with_slow_settings() -> State:
    """Return the state of a cluster whose operator has just removed long timeouts from the inventory."""
    timing = written(0, "final", (), SLOW)[0]
    return State((Node(timing, timing),) * len(MEMBERS), previous=SLOW)


def before_slow_settings() -> State:
    """Return the state of a cluster whose operator has just added long timeouts to the inventory."""
    timing = written(0, "final")[0]
    return State((Node(timing, timing),) * len(MEMBERS), overrides=SLOW)


def successors(reading: Reading, state: State) -> Iterator[Step]:
    """Yield every possible next step."""
    members = range(len(state.nodes))
    for member in members:
        for leader in set(members) - {member} if member == state.leader else [state.leader]:
            yield f"m{member} ends and starts again, m{leader} leads", _restart(state, member)._replace(leader=leader)
    if state.work:
        yield _next_run_step(state)
        yield "the run ends early", state._replace(work=(), leases=(), heartbeat=math.inf)
        return
    heartbeat = min(_timings.shortest_heartbeat_ms(*node.file, is_older=node.is_older) for node in state.nodes)
    state = state._replace(leases=(max(map(reading, state.nodes)),), heartbeat=heartbeat)
    followers = [member for member in members if member != state.leader]
    plain: Work = (*map(Write, followers), *map(Restart, followers), Write(state.leader))
    yield "a run without tags begins", state._replace(work=plain)
    rolling: Work = ()
    for member in (*followers, state.leader):
        rolling += (Write(member), Restart(member, leader_too=True))
    yield "--tags restart begins", state._replace(work=(*rolling, Shorten()))
    # A revert reads the members again, so it is like a new run after one that has ended early. Its restarts, like the
    # leadership transfer of a rolling restart, are among those that can happen at any time.
    for changed in itertools.chain.from_iterable(itertools.combinations(members, count + 1) for count in members):
        yield "a revert begins", state._replace(work=tuple(Write(member, previous=True) for member in changed))


def _next_run_step(state: State) -> Step:
    step, state = state.work[0], state._replace(work=state.work[1:])
    if isinstance(step, Write):
        leases, heartbeat = ((), math.inf) if step.after_restart else (state.leases, state.heartbeat)
        timing, _interim = written(
            step.member, "final", leases, state.previous if step.previous else state.overrides, heartbeat
        )
        node = state.nodes[step.member]
        is_older = node.is_older or (timing != node.file and not step.keep_time)
        return f"the file of m{step.member} is written", state.put(step.member, Node(node.running, timing, is_older))
    if isinstance(step, Restart):
        leads = step.member == state.leader
        if not state.nodes[step.member].is_older or (leads and not step.leader_too):
            return f"m{step.member} needs no restart", state
        leader = (step.member + 1) % len(state.nodes) if leads else state.leader
        return f"m{step.member} is restarted", _restart(state, step.member)._replace(leader=leader)
    if not written(0, "final", state.leases, state.overrides, state.heartbeat)[1]:
        return "time-outs are short already", state
    followers = [member for member in range(len(state.nodes)) if member != state.leader]
    work: Work = (
        *(Write(member, after_restart=True) for member in followers),
        *(Restart(member) for member in followers),
        Write(state.leader, after_restart=True, keep_time=True),
    )
    return "time-outs can be short now", state._replace(work=work)


def _restart(state: State, member: int) -> State:
    file = state.nodes[member].file
    return state.put(member, Node(file, file))


def violated(state: State) -> str:
    """Return the violated invariant, or an empty string."""
    lease = state.nodes[state.leader].running.lease
    others = (node for member, node in enumerate(state.nodes) if member != state.leader)
    short = any(node.running.heartbeat < lease for node in others)
    return "a follower may stand for election while a leader that is cut off still leads" if short else ""


def end(_state: State) -> tuple[str, str]:
    """Return the name of a terminal state. This model has none."""
    return "nothing to do", ""
