# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run reports if the inventory and the installed services differ."""

import base64

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.config import OnDisk
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.installed import describe_kept_settings
from tests.unit.plugins.plugin_utils.clients.test_path import LOCAL, OPEN, with_proxy
from tests.unit.plugins.plugin_utils.health.test_health import UNREACHABLE, closing, cluster, findings
from tests.unit.plugins.plugin_utils.run.test_installed import ALL_OFF, ALL_ON
from tests.unit.plugins.typed_facts import complete

PROXY, REPAIR = {"evnode_client_proxy": True}, {"evnode_self_repair": True}
NO_PROXY, NO_REPAIR = {"evnode_client_proxy": False}, {"evnode_self_repair": False}
ONLY_PORT = {**ALL_OFF, "watch_port": 9310}


def status(installed, settings=None, *, ports=(9090,), yaml=b"{}", final=True):
    texts = {"yaml": base64.b64encode(yaml).decode(), "arguments": ""}
    config = complete(OnDisk, {"mode": "raft", "cluster": 1, "raft": texts})
    read = {"installed": installed, "proxy_ports": ports, "config": config}
    results = cluster(profile={"final": final}, clients={"loopback_ports": []})
    return closing({name: {**result, **read} for name, result in results.items()}, settings=settings)


@pytest.mark.parametrize(
    ("installed", "settings", "text"),
    [
        (ONLY_PORT, PROXY, "The client proxy is not installed"),
        (ONLY_PORT, REPAIR, "Self-repair is not installed on node-1, node-2, node-3."),
        (ONLY_PORT, {"evnode_watch_port": 9320}, "Port 9320"),
        (ALL_OFF, {}, "The client proxy is not installed"),
        (ALL_OFF, PROXY | REPAIR, "Port 9310"),
    ],
)
def test_wanted_but_absent_is_one_degraded_finding(installed, settings, text):
    result = status(installed, settings)
    assert (result["health"]["state"], findings(result)) == ("degraded", [("not-installed", None)])
    assert text in result["lines"][0]


@pytest.mark.parametrize(
    ("installed", "settings", "facts"),
    [
        pytest.param(ALL_OFF, NO_REPAIR, {}, id="not wanted"),
        pytest.param(ONLY_PORT, REPAIR, {"yaml": b"da: {forced_inclusion_namespace: x}"}, id="forced inclusion"),
        pytest.param({**ALL_OFF, "self_repair": None, "watch_port": None}, REPAIR, {}, id="masked"),
    ],
)
def test_what_a_run_would_not_install_does_not_degrade(installed, settings, facts):
    assert status(installed, NO_PROXY | settings, **facts)["health"]["state"] == "healthy"


@pytest.mark.parametrize(("settings", "command"), [({}, "migrate.yml"), (PROXY | REPAIR, "--tags repair")])
def test_the_remedy_is_a_run_that_installs_the_features(settings, command):
    (reason,) = status(ALL_OFF, settings)["health"]["reasons"]
    assert reason["remedy"].endswith(command)


@pytest.mark.parametrize(("settings", "ports"), [({}, []), ({}, [26660]), ({"evnode_proxy_ports": [1]}, [9090])])
def test_clients_without_a_route_degrade_the_cluster_unless_the_proxy_is_turned_off(settings, ports):
    result = status(ONLY_PORT, NO_REPAIR | settings, ports=ports)
    assert (result["health"]["state"], findings(result)) == ("degraded", [("clients-not-routed", None)])
    assert status(ONLY_PORT, NO_REPAIR | NO_PROXY | settings, ports=ports)["health"]["reasons"] == []


def test_an_unfinished_migration_degrades_the_cluster():
    result = status(ONLY_PORT, NO_PROXY, final=False)
    assert (result["health"]["state"], findings(result)) == ("degraded", [("migration-unfinished", None)])


def test_an_unfinished_migration_needs_all_members():
    reasons = closing({**cluster(profile={"final": False}), "node-3": UNREACHABLE})["health"]["reasons"]
    (remedy,) = (reason["remedy"] for reason in reasons if reason["id"] == "migration-unfinished")
    assert remedy.endswith("(that has to wait until you bring back node-3)")


def test_a_warning_names_a_port_that_is_kept():
    text = "\n".join(status(ALL_ON)["lines"])
    assert text.count("WARNING: The inventory lacks") == 1 and "evnode_watch_port: 9320 # 0" in text


def test_the_defaults_get_no_warning():
    for has_filters in (True, False):
        assert "inventory lacks" not in str(status({**ALL_ON, "watch_port": 9310, "local_filters": has_filters}))
    assert describe_kept_settings(with_proxy({"ports": [OPEN], "intercepted": [8545]})) == []


def test_the_warning_lists_ports_that_are_not_the_default():
    chosen = with_proxy({"ports": [OPEN, {"port": 8546}], "intercepted": [8545]})
    assert "evnode_proxy_ports: [8545] # [8545, 8546]" in describe_kept_settings(chosen)[1]
    relayed = {"ports": [LOCAL], "intercepted": [8545], "relayed": [8545]}
    assert "evnode_proxy_ports: [8545] #" in describe_kept_settings(with_proxy(relayed))[1]
    assert describe_kept_settings(with_proxy(relayed, evnode_proxy_ports=[8545])) == []
