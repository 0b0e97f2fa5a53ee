# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A change either works or leaves the cluster as it was.

In an extended run, each member has its own DA node. Preflight finds what is wrong with it, and status a revoked token.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_progress import included_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from lab import chain, machine, network
from lab.da_standin import DEFAULT_BALANCE
from lab.shell import wait_for
from lab.testkit import alerts, history, partial_faults, power
from lab.testkit.self_repair import freeze, repair_log

HOSTS = 3
SETTINGS = {"evnode_client_proxy": False}  # the other scenarios have the proxy
OLDEST_DA_HEIGHT = 50
BAD_VARIABLE = {"evnode_environment": {"GOMEMLIMIT": "2G"}}
STANDIN_DA_ONLY = pytest.mark.skipif(
    any(map(os.environ.get, ("EVNODE_BINARY", "DA_COMMAND", "DA_ADDRESS"))),
    reason="not applicable: only the stand-ins have a DA node for each member",
)
STANDIN_ONLY = pytest.mark.skipif(
    bool(os.environ.get("EVNODE_BINARY")), reason="not applicable: only the stand-in can be told to freeze"
)


class Members:
    """Each member's `evnode_config_overrides` in the inventory."""

    def __init__(self, da, controller):
        self.da, self._directory = da, controller.inventory.parent / "host_vars"
        self.settings = {host.name: {} for host in controller.lab.hosts}
        self.tokens = []

    def set(self, name, key, value):
        """None removes the key."""
        self.settings[name][key] = value
        if value is None:
            del self.settings[name][key]
        elif key == "da.auth_token":
            self.tokens.append(value)
        self._directory.mkdir(exist_ok=True)
        text = yaml.safe_dump({"evnode_config_overrides": self.settings[name]})
        (self._directory / f"{name}.yml").write_text(text, encoding="utf-8")

    @contextlib.contextmanager
    def revoke_token(self, name):
        token = self.settings[name]["da.auth_token"]
        self.da.revoke(token)
        try:
            yield
        finally:
            with self.da.state() as state:
                state.nodes[name].tokens[token] = "write"


@pytest.fixture(scope="module")
def members(lab, controller, directory):
    """Afterwards, no log or report may contain a token."""
    members = Members(chain.standin_da(lab), controller)
    yield members
    members.da.reset()
    for path in [*directory.glob("*.log"), *controller.reports.iterdir()]:
        text = path.read_text(encoding="utf-8", errors="replace")
        assert not any(token in text for token in members.tokens), path


@pytest.fixture(scope="module")
def cluster(lab, controller):
    """Migrate the chain, unless the cases about the DA nodes have done so."""
    if history.mode(lab, lab.hosts[0]) != "raft":
        outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
        assert outcome.code == 0, outcome.errors()


def sh(host, script):
    return machine.execute(host, ["sh", "-c", script], check=False).stdout


def members_with(lab, text):
    return [host.name for host in lab.hosts if text in sh(host, f"cat /etc/evnode-ha/{lab.layout.unit}/*/*.*")]


def restart(controller, name, settings):
    return controller.run(name, "--tags", "restart", "-e", json.dumps(settings))


def kill_the_leader(lab):
    sh(power.wait_for_leader(lab), f"systemctl kill --signal=KILL {lab.layout.unit}")
    power.wait_for_leader(lab)
    assert history.find_double_signing(lab) == []


@pytest.mark.extended
@STANDIN_DA_ONLY
def test_preflight_reports_each_cause_once(controller, members):
    da = members.da
    da.new_token("node-2")
    for host in controller.lab.hosts:
        members.set(host.name, "da.address", da.url(host.name).replace("http", "ws"))
    members.set("node-1", "da.auth_token", da.new_token("node-1", "read"))
    members.set("node-2", "da.auth_token", da.new_token("node-1"))
    members.set("node-3", "da.auth_token", da.new_token("node-3"))
    da.set_balance(0, "node-3")
    da.set_tail(OLDEST_DA_HEIGHT, "node-3")
    outcome = controller.run("preflight", "--tags", "preflight", "-vvv")
    assert outcome.code != 0 and " 4 errors" in outcome.text, outcome.tail()
    for finding in (
        "node-1 [da-read-only]", "node-2 [da-token-rejected]", "node-3 [da-unfunded]", "node-3 [da-start-height]",
    ):  # fmt: skip
        assert f"ERROR {finding}" in outcome.text, outcome.tail()


@pytest.mark.extended
@STANDIN_DA_ONLY
def test_the_remedies_lead_to_a_cluster_that_publishes(controller, members):
    da = members.da
    for name in ("node-1", "node-2"):
        members.set(name, "da.auth_token", da.new_token(name))
        members.set(name, "da.address", da.url(name))  # self-repair needs polling, which needs HTTP
    da.set_balance(DEFAULT_BALANCE, "node-3")
    members.set("node-3", "da.start_height", OLDEST_DA_HEIGHT)
    da.limit_requests(1 << 20, "node-2")
    outcome = controller.run("migrate")
    assert outcome.code == 0, outcome.errors()
    assert set(re.findall(r"node-\d \[da-.*?\]|\[da-.*?\]", outcome.text)) == {"node-2 [da-request-size]"}, (
        outcome.tail()
    )
    health = controller.report()["health"]
    assert health["state"] == "healthy", health
    assert all(row["da_access"] == "ok" and row["da_included"] for row in health["members"]), health
    assert da.submissions("node-1")


@pytest.mark.extended
@STANDIN_DA_ONLY
def test_restart_turns_polling_on_once_the_size_limit_is_raised(controller, members):
    arguments = ("--tags", "restart", "-e", "evnode_restart=node-2")
    outcome = controller.run("restart-limited", *arguments, "--check")
    assert "node-2: [da-request-size]" in outcome.text and "off -> on" not in outcome.text, outcome.tail()
    members.da.limit_requests(None, "node-2")
    outcome = controller.run("restart-polling", *arguments)
    assert outcome.code == 0 and "node-2: DA polling: off -> on" in outcome.text, outcome.tail()
    assert "[da-request-size]" not in outcome.text


@contextlib.contextmanager
def without_self_repair(lab, host):
    directory = f"/run/systemd/system/evnode-repair-{lab.layout.unit}.service.d"
    script = f"mkdir -p {directory}; cat >{directory}/lab.conf; systemctl daemon-reload"
    machine.execute(host, ["sh", "-ec", script], stdin="[Service]\nExecCondition=/bin/false\n")
    try:
        yield
    finally:
        sh(host, f"rm -r {directory}; systemctl daemon-reload")


@pytest.mark.extended
@STANDIN_DA_ONLY
def test_a_revoked_token_is_reported_and_a_mistyped_one_refused(lab, controller, members, directory):
    """Self-repair would transfer leadership after 90 s, and so end the alerts."""
    leader, follower = power.wait_for_leader(lab), power.wait_for_following_joiner(lab).name
    with without_self_repair(lab, leader), members.revoke_token(leader.name):
        with alerts.run_prometheus(lab, directory) as prometheus:
            reasons = controller.run_status().health["reasons"]
            degraded = [(each["id"], each["member"]) for each in reasons if each["severity"] == "degraded"]
            assert degraded == [("da-token-rejected", leader.name)], reasons
            prometheus.wait({"EvnodeDaCannotPublish", "EvnodeDaNotPublishing", "EvnodeDaBacklog"}, timeout=180)
        token = members.settings[follower]["da.auth_token"]
        members.set(follower, "da.auth_token", "a-mistyped-token")
        outcome = controller.run("restart", "--tags", "restart")
        members.set(follower, "da.auth_token", token)
        before = members.da.submissions(leader.name)
    assert outcome.code != 0 and f"ERROR {follower} [da-token-rejected]" in outcome.text, outcome.tail()
    assert f"ERROR {leader.name}" not in outcome.text, "its token is revoked already, so a restart makes nothing worse"
    wait_for("a submission", lambda: None if members.da.submissions(leader.name) > before else "none", timeout=180)


@pytest.mark.parametrize(
    ("overrides", "error"),
    [
        ({"rpc.address": "127.0.0.1:7332"}, "changes the port in rpc.address"),
        ({"pruning.pruning_mode": "All"}, "invalid pruning mode"),
    ],
)
@pytest.mark.usefixtures("cluster")
@pytest.mark.extended
def test_refused_before_anything_is_written(controller, overrides, error):
    outcome = restart(controller, "refused", {"evnode_config_overrides": overrides})
    assert outcome.code != 0 and outcome.count("changed") == 0 and error in outcome.text, outcome.tail()


@pytest.mark.usefixtures("cluster")
def test_a_proxy_that_is_wanted_but_absent_degrades_the_cluster(controller):
    status = controller.run_status("-e", "evnode_client_proxy=true")
    assert status.health["state"] == "degraded"
    absent = status.reasons()["not-installed", None]
    assert "proxy" in absent and "Self-repair" not in absent and "9310" not in absent


@pytest.mark.extended
@STANDIN_ONLY
@pytest.mark.usefixtures("cluster")
def test_a_frozen_leader_hands_over_and_repairs_itself(lab):
    leader = power.wait_for_leader(lab)
    marker = freeze(lab, leader)
    wait_for("a repair", lambda: repair_log(lab, leader)[-300:] if marker.exists() else None, timeout=600, interval=2)
    assert "Transferring leadership to" in repair_log(lab, leader)
    assert power.wait_for_leader(lab) != leader
    assert history.find_double_signing(lab) == []


@pytest.mark.extended
@pytest.mark.usefixtures("cluster")
def test_a_failure_on_the_last_member_reverts_all(lab, controller):
    last = power.wait_for_leader(lab)
    variables = {"GOMEMLIMIT": f"{{{{ '2G' if inventory_hostname == '{last.name}' else '2GiB' }}}}"}
    outcome = restart(controller, "last", {"evnode_environment": variables})
    assert outcome.code != 0 and "malformed GOMEMLIMIT" in outcome.text, outcome.errors()
    for host in lab.hosts:
        assert f"{host.name} runs with its previous settings again" in outcome.text, outcome.tail()
    assert members_with(lab, "GOMEMLIMIT") == []
    assert "is unfinished" not in outcome.text
    kill_the_leader(lab)


@pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in does not fail like this")
@pytest.mark.usefixtures("cluster")
def test_a_value_that_fails_only_on_a_leader(lab, controller):
    outcome = restart(controller, "leader-only", {"evnode_config_overrides": {"node.scrape_interval": "0s"}})
    assert outcome.code != 0 and "did not produce blocks as the leader" in outcome.text, outcome.errors()
    assert "runs with its previous settings again" in outcome.text, outcome.tail()
    kill_the_leader(lab)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("task", "tags"),
    [
        ("Restart the member and wait until it is in sync", "all"),
        ("Read the members' Raft timeouts again", "restart"),
    ],
)
@pytest.mark.usefixtures("cluster")
def test_a_killed_controller_leaves_a_quorum_and_one_run_repairs_the_rest(lab, controller, task, tags):
    with controller.start("killed", ["--tags", "restart", "-e", json.dumps(BAD_VARIABLE)]) as run:
        wait_for(task, lambda: None if task in run.tasks() else "not yet", timeout=600)
    (broken,) = map(lab.host, members_with(lab, "GOMEMLIMIT"))
    others = [host for host in lab.hosts if host != broken]
    for host in (broken, power.wait_for_leader(lab, others)):
        sh(host, f"systemctl kill --signal=KILL {lab.layout.unit}")
    power.wait_for_leader(lab, others)
    status = controller.run_status()
    assert "malformed GOMEMLIMIT" in status.outcome.text
    assert {("stale-run-lock", None), ("unfinished-change", None)} <= status.reasons().keys()
    outcome = controller.run("corrected", "--tags", tags)
    assert outcome.code == 0 and "3 of 3 members are in sync" in outcome.text, outcome.errors()
    assert "is unfinished" not in outcome.text


@pytest.mark.extended
@pytest.mark.usefixtures("cluster")
def test_services_and_monitoring_follow_a_new_block_time(lab, controller, members, directory):
    for host in lab.hosts:
        members.set(host.name, "node.block_time", "800ms")
    # The next case needs members without a start height, and this one restarts them anyway.
    members.da.set_tail(1, "node-3")
    members.set("node-3", "da.start_height", None)
    settings = {"evnode_monitoring_dir": str(directory)}
    leader = power.wait_for_leader(lab)
    outcome = controller.run("followers", "-e", json.dumps(settings))
    assert outcome.code == 0 and f"{leader.name} needs a restart" in outcome.text, outcome.tail()
    assert members_with(lab, "800ms") == [host.name for host in lab.hosts if host != leader]
    outcome = restart(controller, "block-time", settings)
    assert outcome.code == 0, outcome.errors()
    for host in lab.hosts:
        # The self-repair runs only for moments.
        services = [line for line in sh(host, "ps -ww -C python3 -o args=").splitlines() if not line.endswith("repair")]
        assert sum('"block_time_s": 0.8' in line for line in services) == 3, host.name
    (job,) = yaml.safe_load((directory / "evnode-scrape.yml").read_text(encoding="utf-8"))["scrape_configs"]
    assert [group["targets"] for group in job["static_configs"]] == [[f"{host.address}:9310" for host in lab.hosts]]
    subprocess.run(["promtool", "check", "rules", directory / "evnode-alerts.yml"], check=True)


@pytest.mark.extended
@pytest.mark.usefixtures("cluster")
def test_a_da_repair_leaves_no_start_height_behind(lab, controller):
    leader = power.wait_for_leader(lab).name
    outcome = restart(controller, "repair", {"evnode_repair_da": True, "evnode_restart": leader})
    assert outcome.code == 0 and f"Restarted {leader}" in outcome.text, outcome.errors()
    assert "needs a restart:" not in outcome.text and "da.start_height is" not in outcome.text, outcome.tail()


@pytest.mark.extended
@pytest.mark.skipif(
    not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in does not freeze by itself"
)
@pytest.mark.usefixtures("cluster")
def test_a_rollback_repairs_a_frozen_sequencer_host(lab, controller):
    """The host becomes the leader before it has read the last submissions."""
    host, other = lab.hosts[:2]
    assert controller.run("away", "--tags", "lead", "-e", f"evnode_leader={other.name}").code == 0
    with partial_faults.cut_off_da_node(lab, [host]):
        history.wait_for_height(lab, history.height(lab, other) + 20)
        controller.run("back", "--tags", "lead", "-e", f"evnode_leader={host.name}")
    assert power.wait_for_leader(lab) == host

    outcome = controller.run("rollback", "--tags", "rollback", "-e", "evnode_repair_da=true")
    assert outcome.code == 0, outcome.errors()
    assert "DA-included height was frozen" in str(history.journal(lab, host))
    height, node = history.height(lab, host), NodeClient(f"127.0.0.1:{lab.layout.ports['rpc']}")
    with network.inside(host.netns_path):
        wait_for("the DA-included height", lambda: None if included_height(node) > height else "behind", timeout=120)


@pytest.mark.extended
@STANDIN_DA_ONLY
def test_a_rollback_warns_about_the_revoked_token_and_goes_on(controller, members):
    with members.revoke_token("node-1"):
        outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert "WARNING: node-1: [da-token-rejected]" in outcome.text, outcome.tail()
