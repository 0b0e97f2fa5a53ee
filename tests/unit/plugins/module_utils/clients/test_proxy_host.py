# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the proxy makes of a host's units."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import nftables_service, proxy, proxy_host
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients.execution_unit import ExecutionUnit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

DEBIAN = """[Service]
ExecStart=/usr/sbin/nft -f /etc/nftables.conf
ExecReload=/usr/sbin/nft -f /etc/nftables.conf
ExecStop=/usr/sbin/nft flush ruleset
"""


@pytest.fixture
def units(monkeypatch, tmp_path):
    units = {}
    monkeypatch.setattr(systemd, "show", lambda unit, _properties: units.get(unit, {}))
    monkeypatch.setattr(client_proxy, "PROXY_DIR", str(tmp_path))
    return units


@pytest.mark.parametrize("filtering", ["node.service", "chain.slice"])
def test_an_allow_list_of_systemd_is_not_bypassed(units, filtering):
    units["node.service"] = {"Slice": "chain.slice"}
    assert proxy_host._find_filter_problem("node.service") is None
    units.setdefault(filtering, {})["IPAddressDeny"] = "::/0 0.0.0.0/0"
    assert proxy_host._find_filter_problem("node.service").startswith(f"{filtering} filters clients")


@pytest.mark.parametrize(
    ("eth_port", "engine_port", "unit", "expected"),
    [
        (8545, 8551, {}, (True, 0)),
        (18545, 8551, {}, (False, None)),
        (8545, 18551, {}, (False, None)),
        (8545, 8551, {"User": "root", "DynamicUser": "yes"}, (False, None)),
    ],
)
def test_a_node_is_never_sent_to_another_execution_client(units, eth_port, engine_port, unit, expected):
    units["node.service"] = unit
    execution = {"eth_url": f"localhost:{eth_port}", "engine_url": f"http://localhost:{engine_port}"}
    member = SimpleNamespace(service="node.service", profile={"execution": execution})
    local = proxy_host._inspect_local_programs(member, ExecutionUnit("geth", "geth", {}, "", "", None, 1, True), None)
    assert (local["can_route"], local["node_uid"]) == expected and local["exempt"]


def test_an_address_cannot_add_lines_to_the_configuration(units):
    member = SimpleNamespace(unit="node", me={"address": "10.87.0.11"}, profile={"execution": None})
    spec = {"ports": [], "relays": {}, "is_peered": False, "watch_port": 9310, "members": {"a": "10.87.0.11\n stats"}}
    host = {"ports": [], "local": {"can_route": True}, "relay": {"port": 9311}}
    host["recorded"] = proxy_host.select_recorded(None)
    with pytest.raises(HaError, match="is not an IP address"):
        proxy.describe(member, spec, host)


@pytest.mark.parametrize(
    ("fragment", "drop_in", "fits"),
    [
        (DEBIAN, "[Unit]\nAfter=x.service\n", True),
        (DEBIAN, "[Service]\nExecReload=/usr/local/bin/more-rules\n", False),
        (DEBIAN.replace("-f /etc", "-I /srv -f /etc"), "", False),
        (DEBIAN.replace("nftables.conf", "%H.conf"), "", False),
        (DEBIAN.replace("/usr/sbin/nft flush", "/usr/local/bin/firewall flush"), "", False),
    ],
)
def test_other_commands_of_nftables_service_are_left_alone(units, tmp_path, monkeypatch, fragment, drop_in, fits):
    paths = {name: tmp_path / name for name in ("fragment", "override.conf", "00-evnode-proxy.conf", "rules")}
    for path, text in zip(paths.values(), (fragment, drop_in, DEBIAN, "flush ruleset\n")):
        path.write_text(text)
    monkeypatch.setattr(nftables_service, "_OPERATOR_FILES", [str(paths["rules"])])
    drop_ins = f"{paths['00-evnode-proxy.conf']} {paths['override.conf']}"
    units["nftables.service"] = {"FragmentPath": str(paths["fragment"]), "DropInPaths": drop_ins}
    assert bool(nftables_service.read_drop_in()) is fits
    assert nftables_service.find_missing_line() is None, "it is not in use"
    units["nftables.service"]["UnitFileState"] = "enabled"
    line = nftables_service.find_missing_line()
    assert (line is None) is fits
    paths["rules"].write_text(f"flush ruleset\n{line}\n")
    assert nftables_service.find_missing_line() is None
