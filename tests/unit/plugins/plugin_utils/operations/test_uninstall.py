# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the collection may be uninstalled, and what the run says first."""

from __future__ import annotations

import pytest

from tests.unit.plugins.action.test_decide import chain_of, discovered_hosts, run_decision

OWN = {"mode": "unmanaged", "unit": "chain", "yaml_path": "/srv/evnode.yaml"}
FULL_NODE = {"mode": "follower"}


def check(profile=None, settings=None, installed=None):
    hosts = discovered_hosts(node_1={**OWN, **(profile or {})}, node_2=FULL_NODE, node_3=FULL_NODE)
    chain = chain_of(hosts)
    hosts["node-1"]["discovery_self"]["installed"] = installed or {
        "watch_port": 0,
        "client_proxy": False,
        "self_repair": False,
    }
    return run_decision(
        "check_uninstall", {name: {**host, **(settings or {})} for name, host in hosts.items()}, **chain
    )


@pytest.mark.parametrize(
    ("profile", "settings", "reason"),
    [
        ({"provisioned": True, "mode": "single"}, {}, "restored or replaced sequencer host"),
        ({"mode": "single"}, {}, "still has the collection's drop-in"),
        ({}, {"evnode_overrides": {"home": "/srv"}}, "evnode_overrides sets home"),
        ({}, {"evnode_config_overrides": {"da.auth_token": "secret"}}, "evnode_config_overrides sets da.auth_token."),
        ({"problems": [{"id": "unit_changed", "found": "another flag", "remedy": ""}]}, {}, "now: another flag."),
    ],
)
def test_a_sequencer_that_may_start_differently_is_refused(profile, settings, reason):
    message = check(profile, settings)["msg"]
    assert reason in message and "nothing was changed" in message and "secret" not in message


def test_overrides_that_only_a_cluster_has_do_not_matter():
    assert len(check(settings={"evnode_config_overrides": {"raft.trailing_logs": 40000}})["notice"]) == 1


def test_the_routes_that_disappear_are_announced():
    notice = " ".join(check(installed={"watch_port": 9310, "client_proxy": True, "self_repair": True})["notice"])
    assert all(text in notice for text in ("/leader", "9310", "/evnode-proxy-health", "9311"))
