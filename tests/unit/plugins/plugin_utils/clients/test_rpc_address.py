# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the RPC port opens, and what a run does on a load balancer."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.clients import ClientHost
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import balancer_plan, balancers, rpc_port
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.path import describe_routing
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients.proxy import plan_proxy
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import _refuse_incomplete_rpc_address
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete, complete_variables

NAMES = ["a", "b", "c"]
ADDRESSES = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
PUBLIC, PRIVATE = {"port": 8080, "is_private": False}, {"port": 8080, "is_private": True}
REPAIR = ("repair", "all")
BALANCER = {"owner": "package", "is_port_taken": False, "addresses": ["127.0.0.4"], "probes": [], "firewall": None}


def make_run(*, tags=("all",), admin=(), first=(), installed=None, adoption=None, balancer=None, down=(), **settings):
    """Every client listens on loopback. ``admin`` and ``first`` change what member a reports for the RPC port."""
    profile = {"chain_id": "x", "ports": {"rpc": 7331}, "execution": {"engine_url": "http://127.0.0.1:8551"}}
    chain = {"state": "cluster", "sequencer": profile, "cluster": {"port": 5001}, "down": list(down)}
    chain = complete_variables({"discovery_chain": chain})
    opened = {"rpc": installed} if installed else {}
    hostvars = {"localhost": {"discovery_request": {"tags": list(tags)}}}
    for name, address in zip(NAMES, ADDRESSES, strict=True):
        proxy = {
            "ports": [{"port": port, "is_loopback": True} for port in (8546, 8547)],
            "intercepted": [8546, 8547] if installed else [],
            "relayed": [8546, 8547] if installed else [],
            "websocket_port": 8546,
            "relay": {"port": 9311},
            "local": {"can_route": True},
            **opened,
        }
        rpc = {"admin": {"unit": "reth", **dict(admin if name == "a" else ())}, **dict(first if name == "a" else ())}
        hostvars[name] = {"evnode_address": address, "evnode_execution_peering": False, **settings, **chain}
        if name not in down:
            hostvars[name]["clients_read"] = {"host": complete(ClientHost, {"proxy": proxy, "rpc": rpc})}
            hostvars[name]["discovery_self"] = {"installed": opened, "adoption": adoption if name == "a" else None}
    groups = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1]}
    if balancer is None:
        return Run({**chain, "groups": groups, "hostvars": hostvars})
    result = balancer if "unreachable" in balancer else {"host": {**BALANCER, **balancer}}
    hostvars["lb"] = {"load_balancer_checked": result, "load_balancer_read": result}
    groups["evnode_load_balancers"] = ["lb"]
    return Run({"inventory_hostname": "lb", "groups": groups, "hostvars": hostvars})


def outcome(run):
    plan = plan_proxy(run.as_member())
    return plan.spec and plan.spec.get("rpc"), sorted({(each.id, each.severity) for each in plan.findings})


def test_the_ports_of_an_adopted_client_count_as_named_but_not_in_a_repair():
    assert outcome(make_run()) == (None, [("proxy-port-not-named", "warn")])
    adopted = plan_proxy(make_run(adoption="adopted"))
    assert (adopted.spec["ports"], adopted.findings) == ([8546, 8547], [])
    assert plan_proxy(make_run(adoption="adopted", evnode_proxy_ports=[8547])).spec["ports"] == [8547]
    assert plan_proxy(make_run(adoption="adopted", tags=REPAIR)).spec is None


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"evnode_rpc_port": 8080}, PUBLIC),
        ({"balancer": {}}, PRIVATE),
        ({"balancer": {}, "evnode_rpc_port": 8080}, PUBLIC),
        ({"installed": PUBLIC}, PUBLIC),
        ({"installed": PUBLIC, "evnode_rpc_port": 0}, None),
        ({"installed": PUBLIC, "balancer": {}, "tags": REPAIR}, PUBLIC),
    ],
)
def test_which_port_is_open(options, expected):
    assert outcome(make_run(**options)) == (expected, [])


def test_the_setting_has_the_effective_port_before_discovery():
    groups = {"evnode_members": NAMES, "evnode_load_balancers": ["lb"]}
    assert Run({"groups": groups, "ansible_run_tags": ["adopt"]}).settings.get("evnode_rpc_port") == 8080


@pytest.mark.parametrize("port", [5001, 7331, 8547, 8551, 9310, 9311, 5101])
def test_a_port_with_another_purpose_is_refused(port):
    assert outcome(make_run(evnode_rpc_port=port)) == (None, [("rpc-port-refused", "block")])


@pytest.mark.parametrize(("tags", "severity"), [(["all"], "block"), (REPAIR, "warn")])
def test_a_problem_keeps_the_installed_port_and_stops_no_repair(tags, severity):
    options = {"evnode_rpc_port": 9000, "installed": PRIVATE, "tags": tags}
    assert outcome(make_run(first={"is_taken": True}, **options)) == (PRIVATE, [("rpc-port-refused", severity)])
    assert outcome(make_run(admin={"served": [8546]}, **options)) == (PRIVATE, [("rpc-port-admin", severity)])


@pytest.mark.parametrize("key", ["served", "configured"])
def test_the_port_waits_for_the_removal_of_admin(key):
    options = {"evnode_rpc_port": 8080, "admin": {key: [8547], "is_removable": True}}
    run = make_run(**options)
    assert (outcome(run), plan_proxy(run).admin_restarts) == ((None, []), ["a"])
    assert "admin API is removed from the execution client of a," in describe_routing(run, ())
    assert outcome(make_run(tags=["clients"], **options)) == (None, [("rpc-port-admin", "warn")])
    assert outcome(make_run(evnode_proxy_ports=[8546], **options)) == (PUBLIC, [])


@pytest.mark.parametrize("options", [{"admin": {"unanswered": [8546]}}, {"first": {"admin": None}}, {"down": ["c"]}])
def test_a_client_that_was_not_asked_keeps_the_port_closed_but_does_not_close_it(options):
    assert outcome(make_run(evnode_rpc_port=8080, **options)) == (None, [("rpc-port-admin", "warn")])
    assert outcome(make_run(evnode_rpc_port=8080, installed=PUBLIC, **options)) == (PUBLIC, [])


def test_a_joiner_without_a_client_delays_the_port_without_a_warning():
    run = make_run(evnode_rpc_port=8080, first={"admin": None})
    run.chain["joining"] = ["a"]
    assert outcome(run) == (None, [])


def test_a_restart_must_not_turn_on_admin():
    with pytest.raises(HaError, match=r"reth\.service on a turn on the admin API"):
        rpc_port.refuse_admin_flags(make_run(installed=PUBLIC, admin={"configured": [8547]}))
    rpc_port.refuse_admin_flags(make_run(installed=PUBLIC, admin={"served": [8547]}))


@pytest.mark.parametrize(
    ("settings", "balancer", "message"),
    [
        ({}, "a", "a is in both"),
        ({"evnode_rpc_port": 0}, "lb", "which is 0"),
        ({"evnode_client_proxy": False}, "lb", "proxy is turned off"),
    ],
)
def test_an_inventory_without_a_working_address_is_refused(settings, balancer, message):
    groups = {"evnode_members": NAMES, "evnode_load_balancers": [balancer]}
    with pytest.raises(HaError, match=message):
        _refuse_incomplete_rpc_address(Run({"groups": groups, "hostvars": dict.fromkeys(NAMES, settings)}))


@pytest.mark.parametrize("host", [{"owner": "other"}, {"is_port_taken": True}, {"addresses": ADDRESSES[1:2]}])
def test_an_unfit_host_is_refused_and_never_changed(host):
    run = make_run(balancer=host)
    assert [(each.id, each.severity) for each in balancers.check_balancers(run.as_member())] == [
        ("load-balancer-unfit", "block")
    ]
    assert balancer_plan.plan_balancer(run)["state"] == "skipped"
    assert not balancer_plan.report_balancer(run)["is_working"]


@pytest.mark.parametrize(
    ("source", "commands"), [("127.0.0.4", ["ufw allow from 127.0.0.4 to any proto tcp port 8080"]), ("any", [])]
)
def test_a_firewall_that_blocks_a_balancer_gets_its_command(source, commands):
    probe = {"port": 8080, "source": source, "reason": "no answer"}
    probes = [{**probe, "peer": "a", "state": "filtered"}, {**probe, "peer": "b", "state": "refused"}]
    run = make_run(balancer={"probes": probes}, first={"firewall": "ufw"}).as_member()
    assert [(each.id, each.member) for each in balancers.check_balancers(run)] == [("load-balancer-blocked", "a")]
    assert balancers.format_balancer_commands(run).splitlines()[3:] == commands


@pytest.mark.parametrize(
    ("tags", "owner", "settings", "state", "targets"),
    [
        (["all"], "package", {}, "present", ADDRESSES),
        (REPAIR, "this_chain", {}, "present", ADDRESSES),
        (REPAIR, "package", {}, "skipped", []),
        (["rollback"], "this_chain", {"evnode_rpc_port": 9000}, "present", ADDRESSES[:1]),
        (["remove"], "this_chain", {}, "present", ADDRESSES[:1]),
        (["remove"], "this_chain", {"evnode_uninstall": True}, "absent", []),
        (["remove"], "other", {"evnode_uninstall": True}, "skipped", []),
    ],
)
def test_a_balancer_follows_the_run(tags, owner, settings, state, targets):
    plan = balancer_plan.plan_balancer(make_run(tags=tags, installed=PRIVATE, balancer={"owner": owner}, **settings))
    assert (plan["state"], [server["target"] for server in plan["servers"]]) == (
        state,
        [f"{address}:8080" for address in targets],
    )


@pytest.mark.parametrize(("tags", "fails"), [(["all"], True), (REPAIR, False), (["rollback"], False)])
def test_a_balancer_that_is_down_fails_only_a_migration_run(tags, fails):
    run = make_run(tags=tags, installed=PRIVATE, balancer={"unreachable": True, "msg": "timed out"})
    report = balancer_plan.report_balancer(run)
    assert "was unreachable: timed out" in report["lines"][0]
    run.variable("hostvars")["lb"]["load_balancer_report"] = report
    assert bool(balancer_plan.describe_failure(run.as_member())) is fails
