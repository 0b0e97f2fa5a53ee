# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a load balancer, the metrics and ``status`` learn about a proxy."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy, proxy_rules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.client_path import read_client_path
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import nftables
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import proxy_files
from lab.shell import wait_for
from tests.integration.proxy.world import OWN_PORT, PORTS, PROXY_UID, Server, get


def read(host):
    """Return the status and the gauge."""
    with host.inside():
        status = read_client_path(host.name, f"127.0.0.1:{PORTS[0]}")
        return {**status["proxy"], "loopback": status["loopback_ports"]}, proxy_probe.is_serving(host.name)


@pytest.mark.parametrize("listen", ["wildcard", "private", "loopback"])
def test_a_working_proxy(make_world, prefix, listen):
    world = make_world(prefix, listen=listen)
    world.elect("c")
    status, is_serving = read(world.a)
    assert (status["error"], status["leaders"], status["moved"], is_serving) == (None, ["c"], [], True)
    assert status["unreached"] == {"a": [], "b": [], "c": []}
    assert status["loopback"] == ([PORTS[0]] if listen == "loopback" else [])


def test_the_configuration_is_checked_without_the_sockets(make_world):
    world = make_world(listen="loopback")
    config = Path(client_proxy.config_path("a")).read_text()
    proxy.check_config("a", config)
    misplaced_rules = "    use-server clients if FALSE\n" + "    http-request del-header A\n" * 10  # a warning each
    with pytest.raises(HaError, match="unknown keyword"):
        proxy.check_config("a", f"{config}{misplaced_rules}    no-such-keyword\n")
    assert Path(client_proxy.config_path(world.a.name)).read_text() == config


def test_a_member_that_is_cut_off_fails_the_health_check(make_world):
    world = make_world()
    world.elect("c")
    assert get(world.connect(), client_proxy.HEALTH_PATH)[0] == 200
    world.a.load_rules(nftables.replace_table_script("cut", [f"ip saddr {world.c.address} drop"]))
    wait_for("the check", lambda: str(world.a.leaders()) if world.a.leaders() else None, timeout=20)
    assert get(world.connect(), client_proxy.HEALTH_PATH)[0] == 503
    with world.a.inside():
        assert proxy_probe.is_serving("a") is False


@pytest.mark.parametrize("is_peered", [False, True])
def test_rules_that_are_loaded_but_do_not_intercept_are_found(make_world, is_peered):
    world = make_world(is_peered=is_peered)
    world.elect("c")
    table = client_proxy.proxy_table("a")
    world.a.load_rules(f"flush chain inet {table} prerouting")
    status, is_serving = read(world.a)
    assert ("gets no response" in status["error"], is_serving) == (True, False)
    world.a.load_rules(f"flush chain inet {table} input")
    status, is_serving = read(world.a)
    assert ("reaches this host's own node" in status["error"], is_serving) == (True, False)


def test_a_firewall_before_the_leader_is_found(make_world):
    world = make_world()
    world.elect("c")
    limited = f"tcp dport {PORTS[0]} {nftables.HANDSHAKE} limit rate over 1/minute burst 5 packets reject"
    world.c.load_rules(nftables.replace_table_script("own", [limited]))
    status, is_serving = read(world.a)
    assert (status["unreached"]["c"], is_serving) == ([PORTS[0]], False)


def test_a_key_that_the_others_do_not_know_is_found(make_world):
    world = make_world(listen="loopback")
    world.elect("c")
    proxy_key.create_key("a", PROXY_UID)
    assert read(world.a)[0]["unreached"]["c"] == [OWN_PORT]


def test_an_upgrade_that_has_not_switched_the_rules_yet_is_reported_as_such(make_world):
    world = make_world()
    world.elect("c")
    Path(client_proxy.record_path("a")).write_text(json.dumps(dict(list(world.a.proxy._asdict().items())[:7])))
    status, is_serving = read(world.a)
    assert (status["is_outdated"], status["leaders"], status["error"], is_serving) == (True, [], None, None)


def test_a_service_that_has_moved_is_found(make_world):
    world = make_world()
    world.elect("c")
    recorded = world.a.proxy._replace(listeners=[("0.0.0.0", PORTS[0]), (world.a.address, PORTS[1])])
    Path(client_proxy.record_path("a")).write_text(json.dumps(recorded._asdict()))
    assert read(world.a)[0]["moved"] == [PORTS[0]]
    with world.a.inside():
        Server(world, "a", world.a.other_address, PORTS[1])
    assert read(world.a)[0]["moved"] == list(PORTS)


def test_the_kernel_accepts_the_sample_rules_before_the_account_exists(make_world):
    rules = proxy_rules.insert_uid(proxy_files.render_sample_rules("new"), "new", 0)
    assert "tproxy" in rules
    make_world().a.load_rules(rules)
