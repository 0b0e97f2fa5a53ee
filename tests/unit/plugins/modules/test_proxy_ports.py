# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The ports that a proxy could intercept, among those of a real process."""

import json
import subprocess
import sys
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin, proxy_ports
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd
from ansible_collections.evnode.sequencer_ha.plugins.modules import node_status_info

NODE = """
import http.server, json, socketserver, sys, threading
ports = {}
for name in ("application", "loopback", "not_http", "rpc", "raft", "p2p"):
    handler = socketserver.BaseRequestHandler if name == "not_http" else http.server.BaseHTTPRequestHandler
    server = socketserver.TCPServer(("127.0.0.1" if name == "loopback" else "0.0.0.0", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    ports[name] = server.server_address[1]
print(json.dumps(ports), flush=True)
sys.stdin.read()
"""


@pytest.fixture
def ports(monkeypatch):
    with subprocess.Popen([sys.executable, "-c", NODE], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        ports = json.loads(node.stdout.readline())
        addresses = {f"{name}_address": f"127.0.0.1:{ports[name]}" for name in ("rpc", "raft")}
        monkeypatch.setattr(proxy_ports, "find_addresses", lambda query: query._replace(**addresses))
        monkeypatch.setattr(proxy_ports, "start_arguments", lambda _unit: ["start"])
        monkeypatch.setattr(systemd, "read_main_pid", lambda _unit: node.pid)
        monkeypatch.setattr(systemd, "show", lambda *_arguments: {})
        yield ports


def test_only_the_plain_http_port_of_the_application_counts(ports):
    assert proxy_ports.list_proxy_ports("chain", f"/ip4/127.0.0.1/tcp/{ports['p2p']}") == [ports["application"]]


@pytest.mark.usefixtures("ports")
@pytest.mark.parametrize("filtered", ["chain.service", "chain.slice"])
def test_a_service_that_filters_its_clients_has_none(monkeypatch, filtered):
    monkeypatch.setattr(
        systemd, "show", lambda unit, _names: {"Slice": "chain.slice", "IPAddressDeny": "any" * (unit == filtered)}
    )
    assert proxy_ports.list_proxy_ports("chain", None) == []


@pytest.mark.parametrize(
    ("binary", "kind", "counts"),
    [("ev-reth", origin.UNIT, True), ("ev-reth", origin.PROCESS, False), ("docker-proxy", origin.UNIT, False)],
)
def test_an_execution_client_counts_if_it_runs_in_a_unit(ports, monkeypatch, binary, kind, counts):
    port = ports["application"]
    monkeypatch.setattr(proxy_ports, "execution_url", lambda _arguments: f"http://localhost:{port}")
    monkeypatch.setattr(proxy_ports, "executable", lambda _pid: SimpleNamespace(reported_path=binary))
    monkeypatch.setattr(origin, "read", lambda _pid: SimpleNamespace(kind=kind, unit="reth.service"))
    assert proxy_ports.list_proxy_ports("chain", None) == ([port] if counts else [])


@pytest.mark.parametrize("is_wanted", [True, False])
def test_a_health_check_tests_the_ports_only_if_the_proxy_is_wanted(ports, run_module, monkeypatch, is_wanted):
    status = {"mode": "raft", "height": 5, "p2p_address": f"/ip4/127.0.0.1/tcp/{ports['p2p']}"}
    monkeypatch.setattr(node_status_info, "wait_for_blocks", lambda *_arguments: (status, status))
    monkeypatch.setattr(node_status_info, "try_read", lambda _unit, setting_types: {})
    result = run_module(node_status_info, {"unit": "chain", "health": True, "config": True, "proxy_ports": is_wanted})
    assert result["installed"].items() >= {"client_proxy": False, "self_repair": False, "watch_port": 0}.items()
    assert result.get("proxy_ports") == ([ports["application"]] if is_wanted else None)
