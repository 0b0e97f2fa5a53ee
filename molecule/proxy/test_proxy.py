# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client keeps the old sequencer's address through every planned change, and another member's through a failure."""

from __future__ import annotations

import contextlib
import os
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import procfs
from lab import fleet, machine
from lab.shell import wait_for
from lab.testkit import front_ends, history, partial_faults, power, raft_access, stalled_leader, upkeep
from lab.testkit.clients import Client, cut_power, without_first_reset
from lab.testkit.disk import Baseline
from lab.testkit.footprint import Item, find_unplanned, read_footprint
from lab.testkit.stream import Stream

HOSTS = 3
EXTENDED = bool(os.environ.get("LAB_EXTENDED"))
PACKAGES = front_ends.PACKAGES if EXTENDED else ""
NGINX_PORTS = (front_ends.HOST_PORT, front_ends.CONTAINER_PORT) if EXTENDED else ()
PENDING_LIMIT = 40
NODE_SETTINGS = {"node.max_pending_headers_and_data": PENDING_LIMIT}
PENDING = "awk '/^evnode_ha_height/ {h = $2} /^evnode_ha_da_submitted_height/ {s = $2} END {print h - s}'"
UNINSTALL = ("-e", "evnode_uninstall=true")


def sh(host, script):
    return machine.execute(host, ["sh", "-euc", script]).stdout


def has_rules(host):
    return "evnode_proxy_" in sh(host, "nft list tables")


def gauge_unless(host, expected):
    found = sh(host, f"curl --silent {host.address}:9310/metrics | grep ^evnode_ha_proxy_serving || true").split()[-1:]
    return None if found == [expected] else str(found)


def client_reasons(controller):
    status = controller.run_status()
    assert status.outcome.code == 0, status.outcome.errors()
    reasons = status.health["reasons"]
    return [(reason["member"], reason["message"]) for reason in reasons if reason["id"].startswith(("client", "port"))]


@pytest.fixture
def run_unnoticed(lab, controller, note, stream):
    def run(name, *arguments, nginx_ports=()):
        host = lab.hosts[0]
        with contextlib.ExitStack() as stack:
            outside = stack.enter_context(Client(lab, host))
            local = stack.enter_context(Client(lab, host, 5, "127.0.0.1", runs_on=host))
            behind_nginx = {port: stack.enter_context(Client(lab, host, 5, tls_port=port)) for port in nginx_ports}
            outcome = controller.run(name, *arguments)
        assert outcome.code == 0, outcome.errors()
        for kind, client in (("outside", outside), ("local", local)):
            count = without_first_reset(client.count(), lab)
            note(f"{name}, {kind}: {count}")
            assert (count.errors, count.lost, count.twice) == ([], [], [])
        for port, client in behind_nginx.items():
            count = client.count()
            note(f"{name}, nginx on port {port}: {count}")
            # The one request that was on its way to the node when the rules were loaded.
            assert len(count.errors) <= (1 if name == "migrate" else 0), count.errors
            assert (count.lost, count.twice) == ([], [])
        return outcome

    return run


@pytest.fixture(scope="module")
def first_state(lab):
    if NGINX_PORTS:
        front_ends.start_on_host(lab.hosts[0])
        front_ends.start_in_container(lab, lab.hosts[0])
    return read_footprint(lab), Baseline(lab)


@pytest.fixture(scope="module", autouse=True)
def plan(lab, controller, first_state):
    with Stream(lab):
        text = controller.run_tags("prepare").text
    assert "A proxy on every member sends clients of TCP port 9090" in text
    return text.partition("Migrate node-1 to")[2].partition("To apply the plan")[0]


def test_a_prepared_host_refuses_clients_after_a_reboot(lab, stream):
    joiner = lab.hosts[1]
    machine.shutdown(joiner)
    fleet.power_on(lab, [joiner])
    sh(joiner, f"systemctl start {lab.layout.unit}")
    history.wait_for_height(lab, history.height(lab, lab.hosts[0]) + 3)
    assert stream.accepted(joiner) == []


@pytest.mark.extended
def test_no_client_is_intercepted_unless_every_proxy_reaches_every_member(lab, controller):
    rule = f"ip saddr {lab.hosts[2].address} tcp dport 9310 drop"
    sh(lab.hosts[1], f"nft 'table inet own {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}'")
    outcome = controller.run("blocked", "--tags", "clients")
    sh(lab.hosts[1], "nft delete table inet own")
    assert outcome.code != 0 and "on node-3 cannot reach TCP port 9310 of node-2" in outcome.text, outcome.tail()
    assert not has_rules(lab.hosts[0])


def test_migration(lab, run_unnoticed):
    outcome = run_unnoticed("migrate", "--tags", "cutover,finalize", nginx_ports=NGINX_PORTS)
    assert "The proxy held requests for" in outcome.text
    assert sh(lab.hosts[0], "systemctl is-active haproxy") == "active\n"
    assert "needs a restart" not in outcome.text
    # A restart of the leader's watch service would hold the clients a second time.
    log = sh(lab.hosts[0], f"journalctl --output=cat --unit=evnode-watch-{lab.layout.unit}")
    assert "Started" not in log.partition("event=elected")[2] and "event=elected" in log, log


def test_the_plan_accounts_for_everything_that_the_hosts_have_gained(lab, plan, first_state):
    assert find_unplanned(lab, plan, first_state[0]) == []
    unplanned = find_unplanned(lab, "", first_state[0])
    assert {item.kind for item in unplanned} == {"unit", "drop-in", "account", "table", "port"}


@pytest.mark.extended
def test_a_second_run_changes_nothing(controller):
    again = controller.run("again")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()
    assert "Acquire the run lock on the member" not in again.text


@pytest.mark.extended
def test_repair_installs_the_drain_for_stops_by_hand_without_a_restart(lab, controller):
    unit = lab.layout.unit
    for host in lab.hosts:
        files = f"/etc/systemd/system/evnode-drain-{unit}.service /usr/local/lib/evnode-drain-{unit}.pyz"
        sh(host, f"systemctl disable --now evnode-drain-{unit}; rm {files}; systemctl daemon-reload")
    pids = [machine.pids(host, f"{unit}.service") for host in lab.hosts]
    assert set(controller.run_status().reasons()) == {("drain", host.name) for host in lab.hosts}
    outcome = controller.run_tags("repair")
    assert "Health: healthy" in outcome.text and "needs a restart" not in outcome.text, outcome.tail()
    assert [machine.pids(host, f"{unit}.service") for host in lab.hosts] == pids


def test_restart_of_the_leader(lab, run_unnoticed):
    leader = power.wait_for_leader(lab)
    run_unnoticed("restart", "--tags", "restart", "-e", f"evnode_restart={leader.name}", nginx_ports=NGINX_PORTS)


@pytest.mark.parametrize("verb", ["restart"] * (3 if EXTENDED else 1) + ["reboot"])
def test_a_leader_that_is_stopped_by_hand_loses_nothing(lab, note, stream, verb):
    leader, unit = power.wait_for_leader(lab), lab.layout.unit
    with Client(lab, next(host for host in lab.hosts if host != leader)) as client:
        history.wait_for_height(lab, history.height(lab, leader) + 2)
        if verb == "reboot":
            machine.shutdown(leader)
            fleet.power_on(lab, [leader])
        else:
            sh(leader, f"systemctl restart {unit}")
        power.wait_for_leader(lab)
    count = client.count()
    note(f"{verb} by hand: {count}")
    # A host that goes down before the election has ended takes the requests with it that its proxy holds.
    errors = [sent for sent in count.errors if verb != "reboot" or sent.error != "status 502"]
    assert (errors, count.lost, count.twice) == ([], [], [])
    state = f"systemctl show --property=ActiveState --value evnode-drain-{unit}"
    wait_for("the drain service", lambda: None if sh(leader, state) == "active\n" else "not active", timeout=60)
    assert history.find_blocked_intake(lab) == []


def wait_for_pause(lab, leader):
    def describe_lag():
        pending = int(sh(leader, f"curl --silent {leader.address}:9310/metrics | {PENDING}"))
        return None if pending >= PENDING_LIMIT else f"{pending} blocks are pending"

    wait_for("the pending limit", describe_lag, timeout=10 * PENDING_LIMIT, interval=1)


@pytest.mark.extended
def test_a_leader_at_its_pending_limit_keeps_its_clients(lab, controller, stream):
    leader = power.wait_for_leader(lab)
    follower, term = next(host for host in lab.hosts if host != leader), raft_access.read_term(lab)
    with partial_faults.cut_off_da_node(lab, lab.hosts):
        wait_for_pause(lab, leader)
        settled = f"journalctl --unit=evnode-watch-{lab.layout.unit} --grep='It stays the leader' --quiet || true"
        wait_for("the leader's decision", lambda: None if sh(leader, settled) else "none", timeout=120, interval=1)
        reasons = controller.run_status().reasons()
        lead = controller.run("paused", "--tags", "lead", "-e", f"evnode_leader={follower.name}")
    history.wait_for_height(lab, history.height(lab, leader) + 3, timeout=120)
    assert list(reasons) == [("production-paused", leader.name)]
    assert lead.code != 0 and "max_pending_headers_and_data" in lead.text, lead.tail()
    assert (raft_access.read_term(lab), stream.errors()) == (term, [])


@pytest.mark.extended
def test_a_leader_at_its_pending_limit_hands_over_to_a_member_with_a_da_node(lab, stream):
    *cut_off, successor = sorted(lab.hosts, key=power.wait_for_leader(lab).__ne__)
    with stream.fault(), partial_faults.cut_off_da_node(lab, cut_off):
        history.wait_for_height(lab, history.height(lab, successor) + PENDING_LIMIT + 5, timeout=10 * PENDING_LIMIT)
        assert history.leaders(lab) == [successor.name]
    power.wait_for_leader(lab)


def test_power_loss_of_the_leader(lab, controller, note, stream):
    leader = power.wait_for_leader(lab)
    others = [host for host in lab.hosts if host != leader]
    with Client(lab, others[0]) as client:
        with stream.fault(), cut_power(lab, leader):
            failed_at = time.time()
            power.wait_for_leader(lab, others)
        power.wait_for_leader(lab)
    count = client.count()
    note(f"power loss: {count}")
    assert [each for each in (*count.errors, *count.lost) if each.at > failed_at] == []
    assert client_reasons(controller) == []


def test_a_new_leader_that_stalls_gets_no_requests(lab, note):
    count = stalled_leader.count_during_stall(lab)
    note(f"stalled leader: {count}")
    assert (count.lost, count.twice) == ([], [])
    assert len(count.errors) < count.sent


@pytest.mark.extended
def test_a_hung_application_and_a_closed_port_are_reported(lab, controller):
    leader = power.wait_for_leader(lab)
    first, second = (host for host in lab.hosts if host != leader)
    port = lab.layout.ports["p2p"]
    with partial_faults.hang_application(lab, leader), partial_faults.close_port(second, port, [first]):
        reasons = dict(client_reasons(controller))
        wait_for("the gauge", lambda: gauge_unless(first, "0"), timeout=60)
    assert reasons.keys() == {leader.name, second.name}, reasons
    assert "gives no answer on TCP port 9090" in reasons[leader.name]
    assert f"TCP port {port} is closed from {first.name} to {second.name}" in reasons[second.name]
    wait_for("the gauge", lambda: gauge_unless(first, "1"), timeout=60)


@pytest.mark.usefixtures("stream")
def test_upkeep_of_a_follower(lab, note):
    leader = power.wait_for_leader(lab)
    follower = next(host for host in lab.hosts if host != leader)
    commands = ["restart nftables", "reload nftables", f"restart evnode-proxy-{lab.layout.unit}"]
    repeats = 10 if EXTENDED else 2
    count = upkeep.count_during(
        lab, follower, [f"systemctl reset-failed; systemctl {each}" for each in commands] * repeats
    )
    note(f"{repeats} times {', '.join(commands)}: {count}")
    assert (count.errors, count.lost, count.twice) == ([], [], [])
    pids = machine.pids(follower, f"evnode-proxy-{lab.layout.unit}.service")
    assert {procfs.status(pid)["CapEff"].strip("0") for pid in pids} == {""}


@pytest.mark.extended
def test_a_broken_path_is_reported_and_repaired(lab, controller):
    leader = power.wait_for_leader(lab)
    first, second = (host for host in lab.hosts if host != leader)
    sh(first, "nft flush ruleset")
    wait_for("the rules", lambda: None if has_rules(first) else "not loaded", timeout=60)
    sh(second, f"systemctl stop evnode-proxy-{lab.layout.unit}.socket")
    for host, expected in ((first, "1"), (second, "0")):
        wait_for("the gauge", lambda host=host, expected=expected: gauge_unless(host, expected), timeout=60)
    sh(leader, f"systemctl stop evnode-watch-{lab.layout.unit}")
    (stopped, why), (silent, why_silent) = client_reasons(controller)
    assert (stopped, silent) == (second.name, leader.name)
    assert "its clients are refused" in why and "port 9310" in why_silent
    outcome = controller.run("repair", "--tags", "clients")
    assert outcome.code == 0 and "client proxy of" not in outcome.text and "is not working" not in outcome.text, (
        outcome.tail()
    )


@pytest.mark.extended
def test_new_watch_port(lab, run_unnoticed):
    """This restarts every watch service twice, and reloads every proxy."""
    run_unnoticed("port", "--tags", "clients", "-e", "evnode_watch_port=9320")
    assert ":9310 " not in sh(lab.hosts[0], "ss -ltn")


@pytest.mark.extended
def test_drill(controller):
    outcome = controller.run("drill", "--tags", "drill", "-e", "evnode_drill_budget=60")
    assert outcome.code == 0 and outcome.text.count("Check that clients reach the new leader") == 4, outcome.errors()
    faults = controller.report()["drill"]
    assert [fault["kind"] for fault in faults] == ["stopped", "killed", "frozen", "cut off"]
    assert all(fault["led"] != fault["leads"] for fault in faults), faults


def test_rollback_and_turning_it_off(lab, controller, run_unnoticed, stream):
    # The proxy keeps its watch service, even if the inventory asks for neither any more.
    # The restarts of nftables have removed the rules of Docker, so only the host's nginx is left.
    run_unnoticed("rollback", "--tags", "rollback", "-e", "evnode_client_proxy=false", nginx_ports=NGINX_PORTS[:1])
    with Client(lab, lab.hosts[1]) as client:
        history.wait_for_height(lab, history.height(lab, lab.hosts[0]) + 2)
    count = client.count()
    assert (count.errors, count.lost) == ([], [])
    stream.stop()
    outcome = controller.run("off", "--tags", "clients", "-e", "evnode_client_proxy=false evnode_self_repair=false")
    assert outcome.code == 0, outcome.errors()
    assert not any(map(has_rules, lab.hosts))
    for host in lab.hosts:
        assert sh(host, "find /etc -name '*evnode-proxy*' -o -name 'evnode-intercept*' -o -name 'evnode-watch*'") == ""
        assert sh(host, "systemctl list-units --all --no-legend 'evnode-proxy*' 'evnode-intercept*'") == ""


@pytest.mark.extended
def test_uninstall_leaves_only_what_it_lists(lab, controller, first_state):
    (footprint, files), sequencer, layout = first_state, lab.hosts[0], lab.layout
    controller.run_tags("clients")
    pids = machine.pids(sequencer, f"{layout.unit}.service")
    with Stream(lab):
        outcome = controller.run_tags("remove", *UNINSTALL)
    assert machine.pids(sequencer, f"{layout.unit}.service") == pids
    assert outcome.text.index("/leader and /metrics on port") < outcome.text.index("Stop and disable the node")
    assert "Health: healthy" in outcome.text, outcome.tail()
    # An earlier test has started nftables.service, whose own rules have this table.
    gained = {item for item in read_footprint(lab) - footprint if item.name != "filter"}
    assert gained == {Item(host.name, "account", layout.user) for host in lab.hosts[1:]}
    state, on_joiners = f"/var/lib/evnode-ha/{layout.unit}", [layout.home, layout.binary]
    assert all(path in outcome.text for path in (state, *on_joiners))
    assert files.find_new_files([state], on_joiners) == []


@pytest.mark.extended
def test_the_uninstalled_sequencer_reboots_and_is_migrated_again(lab, controller):
    assert controller.run_tags("remove", *UNINSTALL).count("changed") == 0
    blocks = history.blocks(lab, lab.hosts[0], 1, history.height(lab, lab.hosts[0]))
    machine.shutdown(lab.hosts[0])
    fleet.power_on(lab, lab.hosts[:1])
    history.wait_for_height(lab, blocks[-1].height + 5, lab.hosts[:1])
    outcome = controller.run("migrate-again")
    assert outcome.code == 0 and "Health: healthy" in outcome.text, outcome.tail()
    assert history.blocks(lab, lab.hosts[1], 1, blocks[-1].height) == blocks
