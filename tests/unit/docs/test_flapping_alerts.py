# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every alert notices a fault that comes and goes, and none fires for routine restarts.

These series are too long to write out in monitoring/alerts_test.yml. They are evaluated with the generated rules.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from collections import defaultdict

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.monitoring import render_alerts

pytestmark = pytest.mark.skipif(not shutil.which("promtool"), reason="needs promtool")

RULES = {rule["alert"]: rule for rule in yaml.safe_load(render_alerts("c", 1, 1, 60))["groups"][0]["rules"]}
STEP_S = 5
PORT = 'port_reachable,peer="node-2",port="7676",purpose="p2p"'
DISK = 'disk_available_bytes,path="/data"'
DUTIES, CHECKPOINT = 'service_failed_duties,service="guard"', 'checkpoint,height="100"'


def scrape(now, *, is_up=True, leads=False, fault=None):
    """Return a member's metrics. ``fault`` replaces values, unless they come from a node that is down."""
    values = {"up": 0, "leader": 0, "maintenance": 0, "guard_seconds": now, "guard_raft_log_readable": 1}
    values |= {"unguarded_height": 0, "proxy_serving": 1, "clients_unanswered_seconds": 0, PORT: 1, DUTIES: 0}
    values['port_reachable,peer="node-2",port="5001",purpose="raft"'] = 1
    values |= {"client_up": 1, "client_height": 1000 + now, "da_can_publish": 1, "da_balance_utia": 10**9}
    values["client_rules"] = 7
    values |= {DISK: 2**39, 'disk_size_bytes,path="/data"': 2**40}
    if is_up:
        values |= {"up": 1, "leader": int(leads), "height": 1000 + now, "last_block_seconds": now, CHECKPOINT: 7}
        values |= {"fork_height": 0, "raft_index": 3 * now, "raft_term": 2}
        values |= {"da_submitted_height": 995 + now, "da_included_height": 990 + now}
        values |= {"memory_anonymous_bytes": 2**31, "memory_available_bytes": 2**31}
    return values | {name: value for name, value in (fault or {}).items() if name in values}


@pytest.fixture
def check(tmp_path):
    def run(member_at, expected, *, end_s=600, since_s=0, members=3, rules=RULES, keeps_label=True, steady=False):
        """Exactly the ``expected`` alerts fire after ``since_s``: at some time, or with ``steady`` all the time.

        Without ``keeps_label``, chain_id is missing while the node is down, as with the watch service of 1.2.0.
        """
        times, series = range(0, end_s + 1, STEP_S), defaultdict(dict)
        for number in range(members):
            target = f'job="evnode",evnode_chain="c",instance="node-{number}"'
            for now in times:
                values = member_at(number, now)
                series[f"up{{{target}}}"][now] = int(bool(values))
                for key, value in values.items():
                    name, comma, labels = key.partition(",")
                    chain = ',chain_id="c"' if name != "maintenance" and (keeps_label or values["up"]) else ""
                    series[f"evnode_ha_{name}{{{target}{chain}{comma}{labels}}}"][now] = value
        inputs = [
            {"series": name, "values": " ".join(str(values.get(now, "stale")) for now in times)}
            for name, values in series.items()
        ]
        samples = f'count_over_time((group by (alertname) (ALERTS{{alertstate="firing"}}))[{end_s - since_s}s:5s])'
        query = {
            "expr": f"group by (alertname) ({samples} >= {(end_s - since_s) // STEP_S if steady else 1})",
            "eval_time": f"{end_s}s",
            "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in expected],
        }
        case = {"interval": "5s", "input_series": inputs, "promql_expr_test": [query]}
        group = {"name": "evnode", "rules": [RULES[name] for name in rules]}
        (tmp_path / "rules.yml").write_text(json.dumps({"groups": [group]}))
        (tmp_path / "test.yml").write_text(
            json.dumps({"rule_files": ["rules.yml"], "evaluation_interval": "5s", "tests": [case]})
        )
        command = ["promtool", "test", "rules", "test.yml"]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    return run


# By alert: the minutes after which it fires at the latest, and the metrics of the faulty member.
FAULTS = {
    "EvnodeProxyNotServing": (3, {"proxy_serving": 0}),
    "EvnodePortClosed": (3, {PORT: 0}),
    "EvnodeTwoLeaders": (4, {"leader": 1}),
    "EvnodeFork": (1, {CHECKPOINT: 8}),
    "EvnodeChainRulesDiffer": (3, {"client_rules": 8}),
    "EvnodeOtherBlock": (1, {"fork_height": 9}),
    "EvnodeSecondBlock": (1, {"unguarded_height": 9}),
    "EvnodeUnguarded": (4, {"guard_seconds": 0}),
    "EvnodeGuardCannotReadLog": (3, {"guard_raft_log_readable": 0}),
    "EvnodeServiceError": (3, {DUTIES: 1}),
    "EvnodeMemberDown": (3, {"up": 0}),
    "EvnodeMemberLags": (4, {"height": 9}),
    "EvnodeMemoryLow": (11, {"memory_available_bytes": 2**28}),
    "EvnodeDiskFilling": (16, {DISK: 2**30}),
    "EvnodeClientDown": (3, {"client_up": 0}),
    "EvnodeClientLags": (4, {"client_height": 9}),
    "EvnodeDaCannotPublish": (3, {"da_can_publish": 0}),
}
# These values do not flap, but the node that reports them can.
LASTING_FAULTS = {
    "EvnodeNoBlock": (1, lambda _now: {"last_block_seconds": 0}),
    "EvnodeLongMaintenance": (241, lambda _now: {"maintenance": 1}),
    "EvnodeLeaderChanges": (5, lambda now: {"raft_term": now // 52}),
    "EvnodeDaNotPublishing": (4, lambda _now: {"da_submitted_height": 9}),
    "EvnodeDaBacklog": (7, lambda _now: {"da_submitted_height": 9}),
    "EvnodeDaFundsLow": (61, lambda now: {"da_balance_utia": 10**5 - now}),
    "EvnodeDaIncludedFrozen": (11, lambda _now: {"da_included_height": 9}),
}


def is_up_in_crash_loop(now, up_s=20):
    """With an abandoned block, a node retries for 20 s, exits, and starts 32 s later."""
    return now % (up_s + 32) < up_s


def check_fires(check, member_at, alert, minutes, **options):
    check(member_at, [alert], since_s=60 * minutes, end_s=60 * minutes + 180, rules=[alert], steady=True, **options)


def test_every_alert_has_a_case():
    assert RULES.keys() == {*FAULTS, *LASTING_FAULTS, "EvnodeNoMargin", "EvnodeNoQuorum"}


@pytest.mark.parametrize("alert", FAULTS)
def test_a_value_that_flaps(check, alert):
    minutes, fault = FAULTS[alert]

    def member_at(number, now):
        return scrape(now, leads=number == 1, fault=fault if number == 0 and now % 25 < 10 else None)

    check_fires(check, member_at, alert, minutes)


@pytest.mark.parametrize("alert", FAULTS)
def test_a_label_that_comes_and_goes(check, alert):
    minutes, fault = FAULTS[alert]

    def member_at(number, now):
        return scrape(now, leads=number == 1) if number else scrape(now, is_up=is_up_in_crash_loop(now), fault=fault)

    check_fires(check, member_at, alert, minutes, keeps_label=False)


@pytest.mark.parametrize("alert", LASTING_FAULTS)
def test_a_lasting_fault_of_a_leader_that_responds_only_at_times(check, alert):
    minutes, fault_at = LASTING_FAULTS[alert]

    def member_at(_number, now):
        return scrape(now, is_up=is_up_in_crash_loop(now), leads=True, fault=fault_at(now))

    check_fires(check, member_at, alert, minutes, members=1, keeps_label=False)


@pytest.mark.parametrize("keeps_label", [True, False])
@pytest.mark.parametrize("up_s", [20, 58])
@pytest.mark.parametrize(("members", "pages"), [(3, ["EvnodeNoMargin"]), (5, [])])
def test_a_crash_loop_counts_as_a_member_that_is_down(check, members, pages, up_s, keeps_label):
    def member_at(number, now):
        return scrape(now, is_up=number > 0 or is_up_in_crash_loop(now, up_s), leads=number == 1)

    check(member_at, ["EvnodeMemberDown", *pages], since_s=300, members=members, keeps_label=keeps_label, steady=True)


def test_nodes_in_a_crash_loop_are_no_quorum(check):
    def member_at(_number, now):
        return scrape(now, is_up=is_up_in_crash_loop(now))

    alerts = ["EvnodeNoQuorum", "EvnodeMemberDown"]
    check(member_at, alerts, since_s=240, rules=alerts, keeps_label=False, steady=True)


@pytest.mark.parametrize("skew_s", [-3600, 3600])
@pytest.mark.parametrize(("stops_at", "alerts"), [(9999, []), (100, ["EvnodeNoBlock", "EvnodeUnguarded"])])
def test_the_clock_of_the_members_does_not_matter(check, skew_s, stops_at, alerts):
    def member_at(number, now):
        times = dict.fromkeys(("last_block_seconds", "guard_seconds"), min(now, stops_at) + skew_s)
        return scrape(now, leads=number == 1, fault=times)

    check(member_at, alerts, since_s=360, steady=True)


def test_a_watch_service_in_a_crash_loop(check):
    check_fires(check, lambda _number, now: scrape(now) if now % 30 else {}, "EvnodeMemberDown", 3)


def test_a_balance_from_before_the_node_responded_is_not_extrapolated(check):
    def member_at(_number, now):
        return scrape(now, is_up=now > 5, fault={"da_balance_utia": 10**6 - 1000 * (now > 0)})

    check(member_at, [], end_s=3900, members=1, rules=["EvnodeDaFundsLow"], keeps_label=False)


def test_alerts_end_a_minute_after_their_fault(check):
    fault = {name: value for _minutes, each in FAULTS.values() for name, value in each.items()}
    check(lambda n, now: scrape(now, leads=n == 1, fault=fault if n == 0 and now < 300 else None), [], since_s=370)


@pytest.mark.parametrize("keeps_label", [True, False])
@pytest.mark.parametrize(
    ("members", "stops", "down_s"),
    [
        pytest.param(3, {1: 100}, 55, id="restart"),
        pytest.param(3, {0: 100}, 55, id="failover"),
        pytest.param(3, {2: 100, 1: 140, 0: 180}, 30, id="rolling restart"),
        pytest.param(5, {4: 100, 3: 140, 2: 180, 1: 220, 0: 260}, 30, id="rolling restart of five"),
    ],
)
def test_routine_events_raise_no_alert(check, members, stops, down_s, keeps_label):
    failover_at = stops.get(0, 9999)

    def member_at(number, now):
        is_up = not 0 <= now - stops.get(number, 9999) < down_s
        fault = {} if is_up else {"client_up": 0, "client_height": 9}
        if 0 <= now - failover_at <= 10:
            fault |= {"leader": 0, "last_block_seconds": failover_at, "proxy_serving": 0}
        if 0 <= now - stops.get(2, 9999) - down_s < 10:
            fault[PORT] = 0  # node-2 opens its ports one after the other
        leader = int(now >= failover_at)
        return scrape(now, is_up=is_up, leads=number == leader, fault={**fault, "raft_term": 2 + leader})

    check(member_at, [], members=members, keeps_label=keeps_label)


def test_the_end_of_a_maintenance_raises_no_alert(check):
    stopped = {"maintenance": 1, "proxy_serving": 0, "client_up": 0, "client_height": 9, PORT: 0}

    def member_at(number, now):
        if number or not 60 <= now < 420:
            return scrape(now, leads=number == 1)
        return scrape(now, is_up=False, fault={**stopped, "maintenance": int(now < 400)})

    check(member_at, [])
