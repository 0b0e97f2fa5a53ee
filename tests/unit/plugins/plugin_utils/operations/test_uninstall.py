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
        ({"problems": [{"id": "unit-changed", "found": "another flag", "remedy": ""}]}, {}, "now: another flag."),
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


def removal(phase, *, uninstalls, joiner="absent"):
    undone = {"mode": "absent", "problems": [{"id": "unit-missing", "found": "no unit", "remedy": ""}]}
    sequencer = {**OWN, **(undone if phase == "returned" else {})}
    hosts = discovered_hosts(node_1=sequencer, node_2={"mode": joiner}, node_3={"mode": "absent"})
    chain = chain_of(hosts)
    hosts["node-1"]["discovery_self"]["adoption"] = phase
    settings = {name: {**host, "evnode_uninstall": uninstalls} for name, host in hosts.items()}
    return run_decision("plan_removal", settings, **chain)


def list_commands(message):
    return [line.partition("--tags ")[2] for line in message.splitlines()[1:]]


def test_an_adopted_chain_gets_the_commands_in_their_order():
    commands = ["remove", "adopt -e evnode_adopt_undo=true", "remove -e evnode_uninstall=true"]
    assert list_commands(removal("adopted", uninstalls=True)["msg"]) == commands
    assert removal("adopted", uninstalls=False)["lines"][0].endswith(commands[1])
    assert list_commands(removal("returned", uninstalls=True, joiner="follower")["msg"]) == ["adopt", *commands]


@pytest.mark.parametrize(("phase", "is_undone"), [(None, False), ("returned", True)])
def test_only_an_undone_chain_is_uninstalled_without_its_unit(phase, is_undone):
    assert removal(phase, uninstalls=True)["is_undone"] is is_undone
