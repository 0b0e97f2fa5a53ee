# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shipped front ends serve wallets on an EVM chain with the example inventory.

They are keepalived.conf, haproxy-sticky.cfg, haproxy.cfg and the manual's nginx block. Each case begins with one
follower that holds the floating address, and to which the sticky load balancer sends its clients. The cases assert
outcomes, and only note how long they took.
"""

from __future__ import annotations

import contextlib
import json
import ssl
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest
import requests
from websockets.sync.client import connect

from lab import execution, fleet, machine, network
from lab.rpc import RpcError
from lab.settings import Host, Settings
from lab.shell import run, wait_for
from lab.testkit import front_ends, haproxy, history, keepalived, partial_faults, power
from lab.testkit.front_end_wallets import Endpoint, finish, run_wallets, wait_for_deliveries
from lab.testkit.playbook import Controller
from lab.testkit.wallet import Audit, Transaction, list_unexplained_losses

HOSTS = 3
EXECUTION = "geth on node-1"
PACKAGES = "keepalived nginx-light"
NODE_SETTINGS = {"node.block_time": "500ms"}
# With the name of node-1's reth, self-repair can remove the block that a failed leader abandons.
FLOATING, STICKY, NGINX, TO_LEADER = "floating address", "sticky load balancer", "nginx", "load balancer to the leader"
RECOVERY_TIMEOUT_S = 900
RISE_S, FALL_S = 10, 30
"""Longer than the front ends need to take a member back, and to give it up."""
IDLE_S = 70
"""Longer than nginx's default timeout, and than the load balancers' timeouts for requests."""

Note = Callable[[str], None]
Fault = Callable[[Settings, Host], contextlib.AbstractContextManager[None]]

pytestmark = [
    pytest.mark.extended,
    pytest.mark.filterwarnings("ignore::urllib3.exceptions.InsecureRequestWarning"),
]


def list_others(lab: Settings, host: Host) -> list[Host]:
    return [each for each in lab.hosts if each != host]


def list_endpoints(lab: Settings, member: Host) -> dict[str, Endpoint]:
    def plain(address: str, port: int, websocket_port: int) -> Endpoint:
        return Endpoint(f"http://{address}:{port}", f"ws://{address}:{websocket_port}")

    nginx = f"{member.address}:{front_ends.HOST_PORT}"
    return {
        FLOATING: plain(keepalived.address(lab), execution.ETH_PORT, execution.WS_PORT),
        STICKY: plain(lab.gateway, haproxy.STICKY.port, haproxy.STICKY.websocket_port),
        NGINX: Endpoint(f"https://{nginx}", f"wss://{nginx}"),
        TO_LEADER: plain(lab.gateway, haproxy.TO_LEADER.port, haproxy.TO_LEADER.websocket_port),
    }


def list_shared_endpoints(lab: Settings, member: Host) -> dict[str, Endpoint]:
    """Return the endpoints that have to leave a member that cannot serve."""
    endpoints = list_endpoints(lab, member)
    return {name: endpoints[name] for name in (FLOATING, STICKY)}


def call(url: str, method: str) -> requests.Response:
    with requests.Session() as session:
        session.trust_env = False
        body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": []}
        return session.post(url, json=body, timeout=120, verify=False)


def find_sticky_member(lab: Settings) -> Host:
    """Return the member whose execution client has a filter that is created through the sticky load balancer."""
    filter_id = call(f"http://{lab.gateway}:{haproxy.STICKY.port}", "eth_newBlockFilter").json()["result"]
    for host in lab.hosts:
        with contextlib.suppress(RpcError):
            if execution.call_rpc(host, "eth_uninstallFilter", filter_id):
                return host
    pytest.fail("no member has the filter")


def wait_for_cluster(lab: Settings) -> Host:
    """Wait until all members are in sync, peered and healthy, and return the leader."""

    def describe_members() -> str | None:
        for host in lab.hosts:
            check = ["curl", "--fail", "--silent", f"http://127.0.0.1:{front_ends.PROXY_PORT}/evnode-proxy-health"]
            if machine.execute(host, check, check=False).returncode:
                return f"{host.name} fails its health check"
            if int(execution.call_rpc(host, "net_peerCount"), 16) < HOSTS - 1:
                return f"the execution client of {host.name} lacks a peer"
        return None

    power.wait_for_leader(lab, timeout=RECOVERY_TIMEOUT_S)
    wait_for("healthy members", describe_members, timeout=RECOVERY_TIMEOUT_S, interval=1)
    return power.wait_for_leader(lab, timeout=RECOVERY_TIMEOUT_S)


def list_losses_since(audit: Audit, since: float) -> list[Transaction]:
    return [each for each in list_unexplained_losses(audit) if each.at > since]


def note_audits(note: Note, event: str, audits: Mapping[str, Audit]) -> None:
    for name, audit in audits.items():
        note(f"{event}, {name}: {audit}")


def assert_streams_are_complete(audits: Mapping[str, Audit]) -> None:
    for name in (FLOATING, STICKY, NGINX):
        assert (audits[name].interruptions, audits[name].missed_logs, audits[name].missed_heads) == ([], [], []), name


@contextlib.contextmanager
def drop_tcp(lab: Settings, host: Host) -> Iterator[None]:
    """Cut a member off from the others, while VRRP still passes, as if a tunnel between them had failed."""
    others = ", ".join(each.address for each in list_others(lab, host))
    rule = f"type filter hook input priority 0; ip saddr {{ {others} }} meta l4proto tcp drop;"
    machine.execute(host, ["nft", "-f", "-"], stdin=f"table inet no_tcp {{\nchain input {{\n{rule}\n}}\n}}\n")
    try:
        yield
    finally:
        machine.execute(host, ["nft", "delete table inet no_tcp"])


@contextlib.contextmanager
def partition(lab: Settings, host: Host) -> Iterator[None]:
    """Cut a member off from the others, also for VRRP. Clients still reach it."""
    network.partition(lab, host, list_others(lab, host))
    try:
        yield
    finally:
        network.heal(lab, host)


@contextlib.contextmanager
def stop_proxy(lab: Settings, host: Host) -> Iterator[None]:
    socket_unit = f"evnode-proxy-{lab.layout.unit}.socket"
    machine.execute(host, ["systemctl", "stop", socket_unit])
    try:
        yield
    finally:
        machine.execute(host, ["systemctl", "start", socket_unit])


@contextlib.contextmanager
def cut_power(lab: Settings, host: Host) -> Iterator[None]:
    """The host's network namespace outlives it. So disconnect it, and remove the address that a boot would forget."""
    network.partition(lab, host, [])
    machine.power_cut(host)
    run(["ip", "-n", host.netns, "address", "flush", "to", keepalived.address(lab)])
    try:
        yield
    finally:
        network.heal(lab, host)
        fleet.power_on(lab, [host])


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller) -> None:
    controller.run_tags("all")
    keepalived.install(lab)
    for host in lab.hosts:
        front_ends.start_on_host(host, front_ends.PROXY_PORT)


@pytest.fixture
def member(lab: Settings, cluster: None, controller: Controller, directory: Path) -> Iterator[Host]:
    """Start both load balancers, and yield the follower that serves the sticky one and the floating address."""
    leader = wait_for_cluster(lab)
    with (
        haproxy.run_haproxy(lab, directory, execution.ETH_PORT, haproxy.STICKY),
        haproxy.run_haproxy(lab, directory, execution.ETH_PORT, haproxy.TO_LEADER),
    ):
        host = find_sticky_member(lab)
        if host == leader:
            controller.run_tags("lead", "-e", f"evnode_leader={list_others(lab, host)[0].name}")
        keepalived.move_to(lab, host)
        yield host


def test_an_idle_websocket_stays_open(lab: Settings, member: Host) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.verify_mode = ssl.CERT_NONE
    with contextlib.ExitStack() as stack:
        sockets = {}
        for name, endpoint in list_endpoints(lab, member).items():
            context = tls if name == NGINX else None
            sockets[name] = stack.enter_context(
                connect(endpoint.websocket_url, ssl=context, proxy=None, open_timeout=60, ping_interval=None)
            )
        time.sleep(IDLE_S)
        for name, socket in sockets.items():
            socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_chainId", "params": []}))
            assert "result" in json.loads(socket.recv(60)), name


def test_a_failover_moves_no_client(lab: Settings, member: Host, note: Note) -> None:
    leader = power.wait_for_leader(lab)
    first = history.height(lab, member) or 1
    with run_wallets(lab, leader, list_endpoints(lab, member)) as wallets:
        states = keepalived.list_states(member)
        with cut_power(lab, leader):
            failed_at = time.time()
            power.wait_for_leader(lab, list_others(lab, leader), timeout=RECOVERY_TIMEOUT_S)
            wait_for_deliveries(wallets)
        wait_for_cluster(lab)
        audits = finish(wallets, member)
    note(f"failover: downtime {history.max_block_gap_s(lab, member, first):.1f} s")
    note_audits(note, "failover", audits)
    assert (keepalived.list_holders(lab), keepalived.list_states(member)) == ([member], states)
    assert_streams_are_complete(audits)
    for name, audit in audits.items():
        assert list_losses_since(audit, failed_at) == [], name
    # This is what the first lines of haproxy.cfg promise.
    assert {each.error for each in audits[TO_LEADER].sent} <= {None, "status 503", "ConnectionError"}


@pytest.mark.parametrize("fault", [drop_tcp, partition, stop_proxy, partial_faults.break_proxy, cut_power])
def test_clients_leave_a_member_that_cannot_serve(lab: Settings, member: Host, fault: Fault, note: Note) -> None:
    others = list_others(lab, member)
    with run_wallets(lab, power.wait_for_leader(lab), list_shared_endpoints(lab, member)) as wallets:
        with fault(lab, member):
            failed_at = time.time()
            moved_s = keepalived.wait_for_holder(lab, others)
            moved_at = time.time()
            holders = keepalived.list_holders(lab)
            wait_for_deliveries(wallets)
            note(f"{fault.__name__}: address moved in {moved_s:.1f} s, all served in {time.time() - failed_at:.0f} s")
        wait_for_cluster(lab)
        time.sleep(RISE_S)
        audits = finish(wallets, others[0])
    note_audits(note, fault.__name__, audits)
    for name, audit in audits.items():
        assert list_losses_since(audit, moved_at) == [], name
    # A move back would end the filters a second time.
    assert keepalived.list_holders(lab) == holders
    assert find_sticky_member(lab) != member


def test_clients_return_from_a_member_that_has_claimed_the_address(lab: Settings, member: Host, note: Note) -> None:
    """A member that no longer hears the holder takes the address too, until its own check fails."""
    leader = power.wait_for_leader(lab)
    (isolated,) = {*lab.hosts} - {member, leader}
    with run_wallets(lab, leader, list_shared_endpoints(lab, member)) as wallets, partition(lab, isolated):
        wait_for("a second holder", lambda: None if isolated in keepalived.list_holders(lab) else "none", timeout=120)
        note(f"second holder: for {keepalived.wait_for_holder(lab, [member]):.1f} s")
        released_at = time.time()
        audits = finish(wallets, member)
    note_audits(note, "second holder", audits)
    for name, audit in audits.items():
        assert list_losses_since(audit, released_at) == [], name


def test_clients_are_served_again_after_a_long_outage(lab: Settings, member: Host, note: Note) -> None:
    endpoints = list_endpoints(lab, member)
    others = list_others(lab, member)

    def describe_holders() -> str | None:
        return ", ".join(host.name for host in keepalived.list_holders(lab)) or None

    with run_wallets(lab, power.wait_for_leader(lab), endpoints) as wallets:
        for host in others:
            machine.execute(host, ["systemctl", "stop", lab.layout.unit], timeout=240)
        released_s = wait_for("the release of the address", describe_holders, timeout=300, interval=0.5)
        # A holder would not serve reads either. nginx would, if it bypassed the proxy.
        for url in (f"http://{member.address}:{execution.ETH_PORT}", endpoints[NGINX].http_url):
            assert call(url, "eth_blockNumber").status_code == 503, url
        for host in others:
            machine.execute(host, ["systemctl", "start", lab.layout.unit], timeout=240)
        wait_for("a leader", lambda: None if history.leaders(lab) else "none", timeout=RECOVERY_TIMEOUT_S)
        held_s = keepalived.wait_for_holder(lab, lab.hosts)
        leader = wait_for_cluster(lab)
        recovered_at = time.time()
        audits = finish(wallets, leader)
    note(f"no quorum: address released after {released_s:.0f} s, and held again {held_s:.1f} s after the election")
    note_audits(note, "no quorum", audits)
    for name, audit in audits.items():
        assert list_losses_since(audit, recovered_at) == [], name


def test_a_rollback_moves_no_client(lab: Settings, member: Host, controller: Controller, note: Note) -> None:
    with run_wallets(lab, power.wait_for_leader(lab), list_endpoints(lab, member)) as wallets:
        controller.run_tags("rollback")
        audits = finish(wallets, lab.hosts[0])
    note_audits(note, "rollback", audits)
    assert keepalived.list_holders(lab) == [member]
    assert_streams_are_complete(audits)
    for name, audit in audits.items():
        assert list_unexplained_losses(audit) == [], name


def test_the_sequencer_keeps_the_address_without_the_proxy(
    lab: Settings, cluster: None, controller: Controller
) -> None:
    """It continues after the rollback."""
    sequencer = lab.hosts[0]
    keepalived.keep_without_proxy(lab, sequencer)
    controller.run_tags("clients", "-e", "evnode_client_proxy=false")
    time.sleep(FALL_S)
    with run_wallets(lab, sequencer, {FLOATING: list_endpoints(lab, sequencer)[FLOATING]}) as wallets:
        audits = finish(wallets, sequencer)
    assert keepalived.list_holders(lab) == [sequencer]
    assert audits[FLOATING].lost == []
