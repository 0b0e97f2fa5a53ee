# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An approval refuses every change that it has not seen, and nothing else."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.clients import ClientHost
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.config import OnDisk
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.desired import Applied, Inputs
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.cluster_changes import find_changed_settings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._plan.plan import shorten
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import STAGES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.settings import Settings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.vault import Hider
from tests.unit.plugins.action.simulated_cluster import Cluster, encoded
from tests.unit.plugins.action.test_decide import PROFILE, RAFT, members, run_decision
from tests.unit.plugins.typed_facts import complete

Host = dict[str, t.Any]
PLAN, REPAIR = ("preflight", "plan"), ("repair", *STAGES)
CHAIN = {"chain_id": "chain", "genesis_sha256": "g", "binary_sha256": "b", "active_state": "active", "enabled": True}
INSTALLED: Host = {"client_proxy": False, "local_filters": False, "self_repair": False, "watch_port": 0}
INSTALLED |= {"has_services": True, "raft_firewall": True, "repair_intake_ports": [], "repair_client_unit": ""}
INSTALLED |= {"execution_peering": False, "is_outdated": False}
EVM = {"execution": {"eth_url": "http://127.0.0.1:8545", "engine_url": "http://127.0.0.1:8551"}}
BLANK: Host = {"discovery_self": {"sequencer": {"mode": "absent"}}}
DOWN: Host = {"discovery_self": {"unreachable": True, "msg": "no route"}}
UNSET = object()
DEFAULTS = {"evnode_client_proxy": UNSET, "evnode_self_repair": UNSET}
DEBUG = {"evnode_config_overrides": {"log.level": "debug"}}


def outside(mode: str, **profile: t.Any) -> Host:
    return {"discovery_self": {"sequencer": {**PROFILE, **CHAIN, "mode": mode, **profile}}}


def member(
    *, applied: t.Any = None, installed: t.Any = None, parts: t.Any = (), yaml: bytes = b"", **own: t.Any
) -> Host:
    """Return a member of a finished cluster. ``applied``: the inputs of its configuration. ``own``: its profile."""
    profile = {**RAFT, **CHAIN, "final": True, **own}
    files: t.Any = {"arguments": "", "yaml": encoded(yaml)}
    record = Applied(files, Inputs({}, [], {}, [])._replace(**applied or {}), "", []).to_json()
    config = {"mode": profile["mode"], "cluster": profile["cluster"], "applied": record, "raft": files}
    return {
        "discovery_self": {
            "sequencer": profile,
            "config": complete(OnDisk, config),
            "installed": {**INSTALLED, **(installed or {})},
            "client_path": list(parts),
        }
    }


def with_ports(host: Host, served: t.Sequence[int] | None, intercepted: t.Sequence[int] = ()) -> Host:
    ports = None if served is None else [{"port": port} for port in served]
    return {
        **host,
        "clients_read": {"host": complete(ClientHost, {"proxy": {"ports": ports, "intercepted": intercepted}})},
    }


SINGLE = [outside("unmanaged"), BLANK, BLANK]
CLUSTER = [member()] * 3
GROWING = [*CLUSTER, BLANK, BLANK]
ROLLED_BACK = [outside("unmanaged", cluster=1, environment=["A=<hidden>"]), *[outside("follower", cluster=1)] * 4]
SECOND_MEMBERSHIP = {f"node-{number}-2": f"10.0.0.{number}:5002" for number in range(1, 6)}
PROXY = member(installed={"client_proxy": True, "watch_port": 9310}, parts=["proxy"])


def decide(
    about: str, hosts: t.Sequence[Host], tags: t.Sequence[str] = ("all",), chain: t.Any = None, **settings: t.Any
) -> dict[str, t.Any]:
    """Make a decision after discovery. ``chain`` replaces values that discovery has found.

    The inventory turns off the features that no host has, unless a setting is UNSET.
    """
    installed = [host["discovery_self"].get("installed") or {} for host in hosts]
    lacking = [name for name in ("client_proxy", "self_repair") if not any(each.get(name) for each in installed)]
    settings = {f"evnode_{name}": False for name in lacking} | settings
    settings = {name: value for name, value in settings.items() if value is not UNSET}
    variables = {f"node-{number}": {**host, **settings} for number, host in enumerate(hosts, 1)}
    groups = members(len(hosts))
    # The result of discovery for a repair or an action is given, so that their own refusals play no part.
    discovered = ["all"] if "repair" in tags else ["preflight"] if ACTIONS.keys() & tags else tags
    found = run_decision("describe_chain", variables, groups=groups, ansible_run_tags=discovered)
    assert not found.get("failed"), found
    found.update(chain or {})
    return run_decision(about, variables, groups=groups, ansible_run_tags=tags, discovery_chain=found)


def approve(hosts: t.Sequence[Host], **settings: t.Any) -> str:
    """Return the artifact of the plan job."""
    return str(decide("plan_run", hosts, PLAN, **settings)["ansible_stats"]["data"]["evnode_approved_plan"])


def refusal(approval: str, hosts: t.Sequence[Host], tags: t.Sequence[str] = ("all",), **settings: t.Any) -> str:
    return str(decide("check_start", hosts, tags, evnode_approved_plan=approval, **settings).get("msg", ""))


@pytest.mark.parametrize("about", ["plan_run", "check_start"])
@pytest.mark.parametrize(
    ("planned", "applied"),
    [
        pytest.param([*SINGLE, BLANK, BLANK], [*SINGLE, *[BLANK] * 4], id="first migration"),
        pytest.param(GROWING, [*GROWING, BLANK, BLANK], id="5 members approved, 7 in the inventory"),
        pytest.param(CLUSTER, GROWING, id="no change approved"),
        pytest.param([*SINGLE, BLANK, BLANK], GROWING, id="a first migration to the same members"),
    ],
)
def test_other_members_are_refused(about: str, planned: list[Host], applied: list[Host]) -> None:
    message = decide(about, applied, evnode_approved_plan=approve(planned))["msg"]
    assert "differs from the approved one" in message and "Nothing was changed" in message


@pytest.mark.parametrize("text", ["no", "none", "a" * 32, "a" * 48, "chain-1.members-2", "-", "é"])
@pytest.mark.parametrize("tag", ["all", "provision", "secrets", "sync", "config", "clients", "cutover"])
def test_no_other_text_approves_a_membership_change(text: str, tag: str) -> None:
    assert "differs from the approved one" in refusal(text, GROWING, [tag])


@pytest.mark.parametrize("form", [str, shorten])
def test_an_approved_membership_change_can_be_continued_at_every_step(form: t.Any) -> None:
    settings = {**DEBUG, "evnode_self_repair": True}
    approval = form(approve(GROWING, **settings))
    second = {"cluster": 2, "membership": SECOND_MEMBERSHIP, "applied": {"overrides": {"log.level": "debug"}}}
    steps = {
        "planned": GROWING,
        "prepared": [*CLUSTER, outside("follower"), outside("follower")],
        "rolled back": ROLLED_BACK,
        "committed": [member(**second, final=False), *ROLLED_BACK[1:]],
        "without services": [member(**second)] * 5,
    }
    assert {step: refusal(approval, hosts, **settings) for step, hosts in steps.items()} == dict.fromkeys(steps, "")
    assert decide("plan_run", ROLLED_BACK, evnode_approved_plan=approval, **settings)["approved"]
    assert "in: settings." in refusal(approval, ROLLED_BACK, **DEBUG)
    assert "members" in refusal(approval, ROLLED_BACK[:3], **settings)
    after_a_later_rollback = [outside("unmanaged", cluster=2), *[outside("follower", cluster=2)] * 4]
    assert "members" in refusal(approval, after_a_later_rollback, **settings)


def test_a_membership_change_is_bound_to_the_binary_and_the_sync_method() -> None:
    approval = approve(GROWING)
    assert "in: operation." in refusal(approval, GROWING, evnode_seed="copy")
    assert "in: operation." in refusal(approval, [member(binary_sha256="other"), *GROWING[1:]])


OTHER_PLAN = (
    "binary-5bfeddc0bd.chain-1dd5ab2d3c.choices-fc6a4b9d47.members-3be434688a.service-36f12b8edb.settings-198b86ae07"
)


def test_a_replacement_needs_its_own_approval() -> None:
    def lose_third(peer_id: str, new_host: Host = BLANK) -> list[Host]:
        return [*[member(p2p_peers=[f"/ip4/10.0.0.3/tcp/7676/p2p/{peer_id}"])] * 2, new_host]

    approval = approve(lose_third("OLD"), evnode_wiped="node-3")
    for hosts in (lose_third("OLD"), lose_third("OLD", outside("follower")), CLUSTER):
        assert refusal(approval, hosts, evnode_wiped="node-3") == ""
    for other in ("none", approve(SINGLE), approve(CLUSTER)):
        assert refusal(other, lose_third("OLD"), evnode_wiped="node-3")
    assert "in: operation." in refusal(approval, [member(), BLANK, member()], evnode_wiped="node-2")
    assert "in: operation." in refusal(approval, lose_third("NEW"), evnode_wiped="node-3"), "its second replacement"
    assert refusal(approval, lose_third("OLD")), "without evnode_wiped, the run creates a new cluster"


CHANGES = [
    (member(), DEBUG, "log.level"),
    (member(applied={"overrides": {"log.level": "debug"}}), {}, "log.level"),
    (
        member(applied={"overrides": {"da.auth_token": "a"}}),
        {"evnode_config_overrides": {"da.auth_token": "b"}},
        "da.auth_token",
    ),
    (member(applied={"environment": {"GOGC": "50"}}), {"evnode_environment": {"GOGC": 60}}, "variable GOGC"),
    (member(), {"evnode_application_flags": ["--fast"]}, "evnode_application_flags"),
    (member(), {"evnode_extra_peers": ["/ip4/127.0.0.1/tcp/1"]}, "evnode_extra_peers"),
    (member(applied={"polls_da": True}), {"evnode_da_polling": False}, "evnode_da_polling: false"),
    (member(), {"evnode_self_repair": True}, "evnode_self_repair: true"),
    (member(installed={"self_repair": True}), {"evnode_self_repair": False}, "evnode_self_repair: false"),
    (member(installed={"self_repair": True}), {"evnode_intake_ports": [80]}, "evnode_intake_ports: [80]"),
    (
        member(installed={"self_repair": True}, **EVM),
        {"evnode_execution_service": "reth"},
        'evnode_execution_service: "reth"',
    ),
    (member(), {"evnode_close_raft_ports": False}, "evnode_close_raft_ports: false"),
    (member(installed={"raft_firewall": False}), {}, "evnode_close_raft_ports: true"),
    (member(), {"evnode_watch_port": 9310}, "evnode_watch_port: 9310"),
    (member(installed={"watch_port": 9310}), {"evnode_watch_port": 9320}, "evnode_watch_port: 9320"),
    (member(installed={"watch_port": 9310}), {"evnode_watch_port": 0}, "evnode_watch_port: 0"),
    (with_ports(member(), [80]), {"evnode_client_proxy": True}, "evnode_client_proxy: true"),
    (with_ports(member(), None), {"evnode_client_proxy": True}, "evnode_client_proxy: true"),
    (PROXY, {"evnode_client_proxy": False}, "evnode_client_proxy: false"),
    (with_ports(PROXY, [80, 81], [80]), {"evnode_proxy_ports": [80, 81]}, "evnode_proxy_ports: [80, 81]"),
    (with_ports(PROXY, [80, 81], [80]), {"evnode_proxy_ports": []}, "evnode_proxy_ports: [80, 81]"),
    (
        member(installed={"client_proxy": True, "local_filters": True}),
        {"evnode_proxy_local_filters": False},
        "evnode_proxy_local_filters: false",
    ),
    (
        member(installed={"client_proxy": True}, **EVM),
        {"evnode_proxy_local_filters": True},
        "evnode_proxy_local_filters: true",
    ),
    (member(**EVM), {"evnode_execution_peering": True}, "evnode_execution_peering: true"),
    (member(parts=["peers"], **EVM), {"evnode_execution_peering": False}, "evnode_execution_peering: false"),
]


@pytest.mark.parametrize(("host", "settings", "change"), CHANGES, ids=[change for *_, change in CHANGES])
def test_a_changed_setting_needs_its_own_approval(host: Host, settings: Host, change: str) -> None:
    hosts = [host] * 3
    plan = decide("plan_run", hosts, PLAN, **settings)
    (printed,) = [line.partition("=")[2] for line in plan["shown"] if "evnode_approved_plan=" in line]
    assert f"  New settings   {change}" in plan["shown"]
    for tags in (["all"], ["finalize"], REPAIR):
        assert refusal(printed, hosts, tags, **settings) == refusal("", hosts, tags, **settings) == ""
        for other in ("none", approve(SINGLE), approve(CLUSTER)):
            assert f"It changes {change}." in refusal(other, hosts, tags, **settings)


def test_an_approval_covers_neither_another_value_nor_a_part_of_its_changes() -> None:
    both = {"log.level": "debug", "log.format": "json"}
    approval = approve(CLUSTER, evnode_config_overrides=both)
    for overrides in ({**both, "log.level": "warn"}, {"log.level": "debug"}):
        assert "in: settings." in refusal(approval, CLUSTER, evnode_config_overrides=overrides)
    one_host = [member(), member(), {**member(), **DEBUG}]
    assert "in: settings." in refusal(approve(one_host), CLUSTER, **DEBUG)


def test_a_secret_that_has_changed_since_the_plan_is_refused() -> None:
    hosts = [member(applied={"overrides": {"da.auth_token": "old"}})] * 3
    approval = approve(hosts, evnode_config_overrides={"da.auth_token": "old"})
    message = refusal(approval, hosts, evnode_config_overrides={"da.auth_token": "hush"})
    assert "in: changes." in message and "hush" not in message


@pytest.mark.parametrize("hosts", [CLUSTER, GROWING], ids=["cluster", "membership change"])
def test_no_secret_is_in_a_fingerprint(hosts: list[Host], monkeypatch: pytest.MonkeyPatch) -> None:
    def approve_with(secret: str) -> str:
        monkeypatch.setattr(Settings, "hide", Hider([secret[::-1]]))  # the value from Ansible Vault
        return approve(
            hosts,
            evnode_config_overrides={
                "da.auth_token": secret,
                "da.address": f"http://me:{secret}@da",
                "log.format": secret[::-1],
            },
            evnode_environment={"ANY": secret},
            evnode_application_flags=["--api-key", secret, f"--token={secret}"],
        )

    assert approve_with("first-secret") == approve_with("second-secret")


def test_an_interrupted_change_can_be_finished() -> None:
    settings = {**DEBUG, "evnode_watch_port": 9310}
    approval = approve(CLUSTER, **settings)
    served = member(installed={"watch_port": 9310})
    done = member(installed={"watch_port": 9310}, applied={"overrides": {"log.level": "debug"}})
    for hosts in ([served] * 3, [served, served, done], [done] * 3):
        assert refusal(approval, hosts, **settings) == ""
    assert refusal("none", [served, served, done], **settings)


def test_a_change_that_waits_for_the_leaders_restart_needs_no_approval() -> None:
    done, leader = member(applied={"overrides": {"log.level": "debug"}}), member(node={"leads": True})
    assert refusal("none", [leader, done, done], REPAIR, **DEBUG) == ""
    assert refusal("none", [member(), done, done], REPAIR, **DEBUG), "it would be restarted as a follower"
    assert refusal("none", [{**leader, **DEBUG}, member(), member()], REPAIR)


NO_CHANGES = {
    "up to date": (CLUSTER, {}),
    "stopped": ([member(active_state="inactive")] * 3, {}),
    "edited file": ([member(yaml=b"log: {level: debug}")] * 3, {}),
    "lost files": ([member(), member(), outside("lost", cluster=1)], {}),
    "other spelling": (
        [member(applied={"overrides": {"da.mempool_ttl": "5"}})] * 3,
        {"evnode_config_overrides": {"da.mempool_ttl": 5}},
    ),
    "kept settings": ([member(installed={"self_repair": True, "watch_port": 9400})] * 2 + [member()], {}),
    "one proxy is missing": ([PROXY, PROXY, member()], {"evnode_client_proxy": True, "evnode_watch_port": 9310}),
    "no port for a proxy": ([with_ports(member(), [])] * 3, {"evnode_client_proxy": True}),
    "one firewall is missing": ([member(), member(), member(installed={"raft_firewall": False})], {}),
    "no nft": ([member(installed={"raft_firewall": None})] * 3, {}),
    "deleted services": ([member(installed={"has_services": False})] * 3, {"evnode_self_repair": True}),
    "masked service": ([member(installed={"self_repair": None})] * 3, {"evnode_self_repair": True}),
    "forced inclusion": ([member(yaml=b"da: {forced_inclusion_namespace: f}")] * 3, {"evnode_self_repair": True}),
    "polling starts with a restart": (CLUSTER, {"evnode_da_polling": True}),
    "no execution client": (CLUSTER, {"evnode_execution_peering": True}),
    "unfinished migration": ([member(final=False)] * 3, {"evnode_self_repair": True, "evnode_watch_port": 9310}),
    "committed": ([member(final=False), outside("follower"), outside("follower")], {"evnode_self_repair": True}),
}


@pytest.mark.parametrize(("hosts", "settings"), NO_CHANGES.values(), ids=list(NO_CHANGES))
def test_a_run_that_changes_no_setting_needs_no_approval(hosts: list[Host], settings: Host) -> None:
    for approval in ("none", approve(SINGLE), OTHER_PLAN):
        assert refusal(approval, hosts, **settings) == refusal(approval, hosts, REPAIR, **settings) == ""
        assert not decide("plan_run", hosts, evnode_approved_plan=approval, **settings).get("failed")


def test_an_approved_migration_starts_members_whose_ports_are_unknown() -> None:
    """The chain may have no port for the proxy, which shows only when a node runs."""
    stopped = [with_ports(member(active_state="inactive"), None)] * 3
    approval = approve(SINGLE, evnode_client_proxy=True)
    assert refusal(approval, stopped, evnode_client_proxy=True) == ""
    assert refusal(approval, [with_ports(member(), [80])] * 3, evnode_client_proxy=True), "it was removed since"


def test_a_clusters_fingerprint_depends_on_neither_the_reference_nor_the_running_hosts() -> None:
    approval = approve(CLUSTER, **DEBUG)
    assert (
        approve([member(active_state="inactive", binary_sha256=None, home="/other"), *CLUSTER[1:]], **DEBUG) == approval
    )
    hosts = {f"node-{number}": {**member(), **dict.fromkeys(DEFAULTS, False), **DEBUG} for number in (1, 2, 3)}
    groups = {"evnode_members": ["node-2", "node-3", "node-1"], "evnode_sequencer": ["node-2"]}
    chain = run_decision("describe_chain", hosts, groups=groups)
    assert run_decision("plan_run", hosts, groups=groups, discovery_chain=chain)["fingerprint"] == approval
    down = {"tags": REPAIR, "chain": {"state": "cluster", "down": ["node-3"]}}
    assert (
        refusal(approval, [*CLUSTER[:2], DOWN], **down, **DEBUG) == refusal("none", [*CLUSTER[:2], DOWN], **down) == ""
    )
    assert refusal("none", [*CLUSTER[:2], DOWN], **down, **DEBUG)


def test_a_member_in_maintenance_may_lack_a_change() -> None:
    done = member(applied={"overrides": {"log.level": "debug"}})
    assert refusal("none", [done, done, member()], REPAIR, chain={"down": ["node-3"]}, **DEBUG) == ""


@pytest.mark.parametrize("action", sorted(ACTIONS.keys() - {"repair"}))
@pytest.mark.parametrize("state", ["single", "committed", "cluster", "replace"])
def test_no_action_is_refused(action: str, state: str) -> None:
    hosts = SINGLE if state == "single" else CLUSTER
    assert refusal("none", hosts, [action], chain={"state": state}, **DEBUG) == ""


@pytest.mark.parametrize("hosts", [SINGLE, GROWING, CLUSTER], ids=["single", "membership change", "cluster"])
def test_no_rollback_within_a_migration_is_refused(hosts: list[Host]) -> None:
    read = [{**host, "rollback_status": {"failed": True, "msg": "no answer"}} for host in hosts]
    with_approval = decide("check_rollback", read, evnode_approved_plan="none", **DEBUG)
    assert with_approval == decide("check_rollback", read, **DEBUG)


def test_a_repair_applies_no_change_beside_an_unknown_setting() -> None:
    """The setting that was meant may be the one that looks changed."""
    misspelt, changed = {"evnode_self_repiar": True}, DEBUG
    for settings in (misspelt, changed):
        assert decide("check_repair", CLUSTER, REPAIR, **settings)["holds_settings"] is False
    held = decide("check_repair", CLUSTER, REPAIR, **misspelt, **changed)
    assert held["holds_settings"] and "did you mean evnode_self_repair?" in held["lines"][0]
    assert refusal("none", CLUSTER, REPAIR, **misspelt, **changed) == ""


def test_a_new_default_waits_for_a_full_run_and_its_approval() -> None:
    hosts = [with_ports(member(), [80])] * 3
    plan = decide("plan_run", hosts, PLAN, **DEFAULTS)
    assert "  New settings   evnode_client_proxy: true, evnode_self_repair: true" in plan["shown"]
    assert refusal("none", hosts, **DEFAULTS)
    assert refusal(approve(hosts, **DEFAULTS), hosts, **DEFAULTS) == ""
    assert refusal("none", hosts, REPAIR, **DEFAULTS) == "", "the repair template of AWX"
    down = {"state": "cluster", "down": ["node-3"]}
    assert not decide("check_repair", [*hosts[:2], DOWN], REPAIR, down, **DEFAULTS).get("failed")


@pytest.mark.parametrize(("proxy", "is_refused"), [(UNSET, True), (False, False)])
def test_a_cutover_cannot_skip_the_proxy(proxy: t.Any, is_refused: bool) -> None:
    hosts = {f"node-{number}": dict(host) for number, host in enumerate(SINGLE, 1)}
    if proxy is not UNSET:
        hosts = {name: {**host, "evnode_client_proxy": proxy} for name, host in hosts.items()}
    run = {"ansible_run_tags": ["all"], "ansible_skip_tags": ["clients"]}
    result = run_decision("check_start", hosts, discovery_chain=run_decision("describe_chain", hosts, **run), **run)
    assert ("without a route to the leader" in result.get("msg", "")) is is_refused


def test_a_repair_of_a_single_sequencer_is_no_migration() -> None:
    assert refusal("none", SINGLE, REPAIR) == ""


def test_a_plan_on_a_cluster_replaces_an_old_fingerprint_and_a_repair_approves_nothing() -> None:
    for hosts in (CLUSTER, GROWING):
        assert approve(hosts, evnode_approved_plan="none", **DEBUG) == approve(hosts, **DEBUG)
    plan = decide("plan_run", CLUSTER, REPAIR, evnode_approved_plan="none", **DEBUG)
    assert not plan.get("failed"), "stopped members are started first"
    assert "ansible_stats" not in plan


@pytest.mark.parametrize("without_record", [[], ["m2"], ["m1", "m2", "m3"]])
def test_changes_are_found_in_the_files_that_a_migration_writes(without_record: list[str]) -> None:
    cluster = Cluster()
    cluster.set(evnode_config_overrides={"node.block_time": "2s", "da.mempool_ttl": 7}, evnode_environment={"GOGC": 50})
    cluster.migrate()
    for name in without_record:
        del cluster.hosts[name].files["/var/lib/evnode-ha/chain/applied-config.json"]
    cluster.read()
    assert find_changed_settings(cluster.inventory()) == []
    cluster.set(evnode_environment={"GOGC": 60})
    assert find_changed_settings(cluster.inventory())
