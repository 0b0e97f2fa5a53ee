# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks of the soak test find each kind of problem, and excuse only what a fault explains."""

from __future__ import annotations

from types import SimpleNamespace
from unittest import mock

import pytest

from lab.soak import __main__ as soak
from lab.soak.checks import find_problems
from lab.soak.faults import FAULTS, Target, build_event
from lab.soak.record import Event, Gap, Record, Request, Usage
from lab.soak.summary import format_table

KILL = Event("kill", 100, "node-1", hits_leader=True, ended_at=100, healthy_at=130)
HANG = Event("hung-application", 100, "node-1", hangs_requests=True, ended_at=250, healthy_at=280)
CUT = Event("isolation", 100, "node-1", hits_wallet=True, ended_at=180, healthy_at=210)
LOST = Event("lost-raft-directory", 100, is_at_wallet=True, keeps_node_stopped=True, ended_at=180, healthy_at=210)
KILL_CLIENT = Event("kill-client", 100, "node-2", hits_leader=True, kills_client=True, ended_at=100.2, healthy_at=130)


def lost_at(at):
    return [Request(at, 0.01, None, is_lost=True)]


def unserved(start, end, error="status 503"):
    """Return a request a second. Those in the span fail, or are lost if they have no error."""
    return [Request(at, 0, error, not error) if start <= at < end else Request(at, 0, None, False) for at in range(400)]


def usage(memory_step, files_step, restart_every=100):
    return [
        Usage(30 * n, "watch", n // restart_every, memory_step * (n % restart_every), files_step * n)
        for n in range(100)
    ]


@pytest.mark.parametrize(
    ("seen", "problem"),
    [
        ({"requests": lost_at(99)}, None),
        ({"requests": lost_at(99), "is_evm": True}, "were lost"),
        ({"requests": lost_at(110)}, "were lost"),
        ({"events": [CUT], "requests": lost_at(102.9), "is_evm": True}, None),
        ({"events": [CUT], "requests": lost_at(103.1), "is_evm": True}, "were lost"),
        ({"events": [KILL_CLIENT], "requests": lost_at(99.9), "is_evm": True}, None),
        ({"events": [KILL_CLIENT], "requests": lost_at(102), "is_evm": True}, "were lost"),
        ({"gaps": [Gap(101, "the filter ended")]}, "the filter ended 1 times"),
        ({"gaps": [Gap(101, "a head was missed")], "client_restarts": [120]}, None),
        ({"gaps": [Gap(101, "a head was missed")], "client_restarts": [300]}, "a head was missed"),
        ({"events": [CUT], "gaps": [Gap(185, "a head was missed")]}, None),
        ({"events": [CUT], "gaps": [Gap(250, "the subscription ended"), Gap(251, "a head was missed")]}, None),
        ({"events": [CUT], "gaps": [Gap(at, "the subscription ended") for at in (250, 300)]}, "ended 1 times"),
        ({"events": [CUT], "gaps": [Gap(250, "a log was missed")]}, "a log was missed"),
        ({"events": [LOST], "gaps": [Gap(at, "the subscription ended") for at in (130, 300)]}, None),
        ({"events": [LOST], "gaps": [Gap(110, "a head was missed")]}, None),
        ({"events": [LOST], "gaps": [Gap(110, "a log was missed")]}, "a log was missed"),
        ({"events": [LOST], "requests": lost_at(100)}, "were lost"),
        ({"requests": [Request(100, 28, "status 502", is_lost=False)]}, None),
        ({"requests": [Request(100, 60, "status 504", is_lost=False)]}, "no response"),
        ({"alerts": {"EvnodeMemberDown": [120]}}, None),
        ({"alerts": {"EvnodeMemberDown": [120, 400]}}, "without a fault"),
        ({"block_times": [100, 170], "alerts": {"EvnodeNoBlock": [120]}}, None),
        ({"block_times": [100, 170], "alerts": {"EvnodeLeaderChanges": [120]}}, "no alert"),
        ({"events": [HANG], "requests": [Request(110, 60, "status 504", is_lost=False)]}, None),
        ({"events": [HANG], "requests": [Request(60, 60, "status 504", is_lost=False)]}, "no response"),
        ({"events": [HANG], "requests": [Request(240, 60, "status 504", is_lost=False)]}, "no response"),
        ({"events": [HANG], "requests": lost_at(100)}, "were lost"),
        ({"requests": unserved(100, 215)}, None),
        ({"requests": unserved(100, 250)}, "no page for 151 s"),
        ({"requests": unserved(0, 150)}, "no service"),
        ({"requests": unserved(250, 400)}, "no service"),
        ({"requests": unserved(100, 250), "alerts": {"EvnodeProxyNotServing": [180]}}, None),
        ({"requests": unserved(100, 250), "alerts": {"EvnodeLeaderChanges": [180]}}, "no service"),
        ({"requests": unserved(100, 250), "alerts": {"EvnodeNoBlock": [120]}}, "no page for 130 s"),
        ({"usage": usage(1, 0)}, None),
        ({"usage": usage(0, 1)}, "files of watch grew"),
        ({"usage": usage(200, 0, restart_every=90)}, "memory_kib of watch grew"),
        ({"events": [Event("kill", 100, operator_action="rebuild")]}, "needed the operator"),
    ],
)
def test_problems(seen, problem):
    found = find_problems(Record(**{"is_evm": False, "events": [KILL], **seen}))
    assert [str(problem) in text for text in found] == ([True] if problem else [])


def test_lost_transactions_are_no_service():
    assert "no service" in find_problems(Record(False, [HANG], requests=unserved(100, 250, error=None)))[-1]


@pytest.mark.parametrize(
    ("arguments", "client", "excuses"),
    [
        ("kill --leader-share 1", "follower", {"loss", "election"}),
        ("kill", "leader", {"election"}),
        ("firewall-reload --leader-share 1", "leader", set()),
        ("da-outage", "follower", set()),
        ("restart-all", "leader", {"loss", "election"}),
        ("network-outage", "leader", {"loss", "election"}),
        ("closed-port", "follower", {"election"}),
        ("closed-port-pair --ports raft", "follower", {"loss", "election"}),
        ("broken-proxy", "follower", {"hang", "election"}),
        ("hung-application", "follower", {"hang", "election"}),
        ("slow-disk", "follower", {"election"}),
        ("lost-raft-directory --leader-share 1", "follower", {"loss", "election"}),
    ],
)
def test_where_the_client_is_and_what_a_fault_excuses(monkeypatch, arguments, client, excuses):
    kind, hosts = arguments.split()[0], [SimpleNamespace(name="leader"), SimpleNamespace(name="follower")]
    for name in ("EVNODE_BINARY", "DA_COMMAND"):
        monkeypatch.setenv(name, "unused")
    for name in ("Client", "Observer", "time"):
        monkeypatch.setattr(soak, name, mock.Mock(**{"time.return_value": 0}))
    monkeypatch.setattr(soak.power, "wait_for_leader", mock.Mock(side_effect=hosts))
    monkeypatch.setitem(FAULTS, kind, FAULTS[kind]._replace(inject=mock.MagicMock()))
    options = soak._parse(f"--once --minutes 0 --leader-share 0 --ports client --faults {arguments}".split())
    record = Record(False)
    soak.Soak(mock.MagicMock(**{"members.hosts": hosts}), record, options)._inject_faults()
    (event,) = record.events
    found = {"loss": event.hits_leader, "hang": event.hangs_requests, "election": not record.problems}
    assert {name for name, is_excused in found.items() if is_excused} == excuses
    assert soak.Client().move_to.call_args.args[0].name == client


@pytest.mark.parametrize(
    ("kind", "victim", "excuses"),
    [
        ("kill", "own", set()),
        ("restart-all", "own", set()),
        ("isolation", "own", {"gap"}),
        ("isolation", "other", set()),
        ("kill-client", "own", {"gap"}),
        ("power-loss", "own", {"gap", "hang"}),
        ("power-loss", "other", set()),
        ("network-outage", "other", {"gap"}),
    ],
)
def test_what_a_fault_excuses_for_a_wallet(kind, victim, excuses):
    hosts = {name: SimpleNamespace(name=name) for name in ("own", "other")}
    event = build_event(kind, Target(None, [], hosts["other"], hosts[victim], None), 0, hosts["own"])
    assert {
        name for name, is_excused in (("gap", event.hits_wallet), ("hang", event.hangs_requests)) if is_excused
    } == excuses


def test_only_a_lost_raft_directory_keeps_a_node_stopped():
    host = SimpleNamespace(name="node-1")
    events = [build_event(kind, Target(None, [], host, host, None), 0, host) for kind in FAULTS]
    assert [event.kind for event in events if event.keeps_node_stopped] == ["lost-raft-directory"]


def test_the_summary_charges_each_event_with_what_the_leader_held_and_with_its_repairs():
    events = [Event("migration", 90), KILL, Event("kill", 110, "node-2", hits_leader=True)]
    block_times = [at for at in range(90, 130) if at not in (101, 111, 120, 121, 122)]
    requests = [Request(91, 6.0, "status 502", is_lost=False), *lost_at(99), Request(120, 3.5, None, is_lost=False)]
    requests += [Request(at, 0, None, is_lost=False) for at in (90, 96, 98, 105, 108, 125)]
    assert format_table(Record(False, events, block_times, requests)).splitlines()[2:] == [
        "| kill of the leader | 2 | 3.0 s | 4.0 s | 3.5 s | 15.5 s | 0 | 1 |",
        "| migration | 1 | 1.0 s | 1.0 s | 6.0 s | 6.0 s | 1 | 0 |",
    ]


def test_the_summary_lists_faults_of_the_wallets_member_separately():
    own, other = SimpleNamespace(name="node-1"), SimpleNamespace(name="node-2")
    events = [build_event("kill", Target(None, [], host, host, None), at, own) for at, host in ((10, own), (20, other))]
    assert format_table(Record(True, events, list(range(30)), unserved(10, 14, None))).splitlines()[2:] == [
        "| kill of the leader | 1 | 1.0 s | 1.0 s | 0.0 s | 1.0 s | 0 | 0 |",
        "| kill of the leader, at the wallet's member | 1 | 1.0 s | 1.0 s | 0.0 s | 5.0 s | 0 | 4 |",
    ]


@pytest.mark.parametrize(("files", "is_leak"), [(300, False), (17, True)])
def test_a_proxy_may_grow_only_while_it_holds_requests(files, is_leak):
    steps = [(9000, 17)] * 150 + [(12000, files)] + [(16000, 17)] * 49
    samples = [Usage(number * 10, "proxy on node-1", 1, *step) for number, step in enumerate(steps)]
    assert bool(find_problems(Record(False, [KILL], usage=samples))) is is_leak
