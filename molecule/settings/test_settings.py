# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A change either works or leaves the cluster as it was."""

from __future__ import annotations

import json
import os
import subprocess

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_progress import included_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from lab import chain, machine, network
from lab.shell import wait_for
from lab.testkit import history, power

HOSTS = 3
BYTECODE = True
SETTINGS = {"evnode_self_repair": True}
BAD_VARIABLE = {"evnode_environment": {"GOMEMLIMIT": "2G"}}
STANDIN_ONLY = pytest.mark.skipif(
    bool(os.environ.get("EVNODE_BINARY")), reason="not applicable: only the stand-in can be told to freeze"
)


@pytest.fixture(scope="module", autouse=True)
def cluster(controller):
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


@pytest.mark.parametrize(
    ("overrides", "error"),
    [
        ({"rpc.address": "127.0.0.1:7332"}, "changes the port in rpc.address"),
        pytest.param({"pruning.pruning_mode": "All"}, "invalid pruning mode", marks=pytest.mark.extended),
    ],
)
def test_refused_before_anything_is_written(controller, overrides, error):
    outcome = restart(controller, "refused", {"evnode_config_overrides": overrides})
    assert outcome.code != 0 and outcome.count("changed") == 0 and error in outcome.text, outcome.tail()


def test_a_proxy_that_is_wanted_but_absent_degrades_the_cluster(controller):
    status = controller.run_status("-e", "evnode_client_proxy=true")
    assert status.health["state"] == "degraded"
    absent = status.reasons()["not-installed", None]
    assert "proxy" in absent and "Self-repair" not in absent and "9310" not in absent


def freeze(lab, host):
    """Freeze the stand-in's DA-included height. Its node removes the file when it starts at the right DA height."""
    marker = machine.root(host) / lab.layout.home.lstrip("/") / "standin-freeze"
    marker.touch()
    return marker


def repair_log(lab, host):
    return sh(
        host, f"journalctl --output=cat --unit=evnode-repair-{lab.layout.unit} --unit=evnode-da-{lab.layout.unit}"
    )


@STANDIN_ONLY
def test_a_frozen_follower_repairs_itself(lab):
    """Both followers freeze, so that the test need not wait for the turn of one."""
    leader = power.wait_for_leader(lab)
    pids = machine.pids(leader, f"{lab.layout.unit}.service")
    markers = {host.name: freeze(lab, host) for host in lab.hosts if host != leader}

    def frozen():
        logs = [repair_log(lab, lab.host(name))[-300:] for name in markers]
        return f"frozen: {logs}" if all(marker.exists() for marker in markers.values()) else None

    wait_for("a repair", frozen, timeout=600, interval=2)
    (repaired,) = (lab.host(name) for name, marker in markers.items() if not marker.exists())
    for marker in markers.values():
        marker.unlink(missing_ok=True)
    assert "Restarting the node, because its DA-included height is frozen (repair 1)" in repair_log(lab, repaired)
    assert machine.pids(power.wait_for_leader(lab), f"{lab.layout.unit}.service") == pids


@pytest.mark.extended
@STANDIN_ONLY
def test_a_frozen_leader_hands_over_and_repairs_itself(lab):
    leader = power.wait_for_leader(lab)
    marker = freeze(lab, leader)
    wait_for("a repair", lambda: repair_log(lab, leader)[-300:] if marker.exists() else None, timeout=600, interval=2)
    assert "Transferring leadership to" in repair_log(lab, leader)
    assert power.wait_for_leader(lab) != leader
    assert history.find_double_signing(lab) == []


def test_a_failure_on_the_last_member_reverts_all(lab, controller):
    last = power.wait_for_leader(lab).name
    variables = {"GOMEMLIMIT": f"{{{{ '2G' if inventory_hostname == '{last}' else '2GiB' }}}}"}
    outcome = restart(controller, "last", {"evnode_environment": variables})
    assert outcome.code != 0 and "malformed GOMEMLIMIT" in outcome.text, outcome.errors()
    for host in lab.hosts:
        assert f"{host.name} runs with its previous settings again" in outcome.text, outcome.tail()
    assert members_with(lab, "GOMEMLIMIT") == []
    kill_the_leader(lab)


@pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in does not fail like this")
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
def test_a_killed_controller_leaves_a_quorum_and_one_run_repairs_the_rest(lab, controller, task, tags):
    with controller.start("killed", ["--tags", "restart", "-e", json.dumps(BAD_VARIABLE)]) as run:
        wait_for(task, lambda: None if task in run.tasks() else "not yet", timeout=600)
    (broken,) = map(lab.host, members_with(lab, "GOMEMLIMIT"))
    others = [host for host in lab.hosts if host != broken]
    for host in (broken, power.wait_for_leader(lab, others)):
        sh(host, f"systemctl kill --signal=KILL {lab.layout.unit}")
    power.wait_for_leader(lab, others)
    assert "malformed GOMEMLIMIT" in controller.run("status", "--tags", "status").text
    outcome = controller.run("corrected", "--tags", tags)
    assert outcome.code == 0 and "3 of 3 members are in sync" in outcome.text, outcome.errors()


@pytest.mark.extended
def test_services_and_monitoring_follow_a_new_block_time(lab, controller, directory):
    settings = {"evnode_config_overrides": {"node.block_time": "800ms"}, "evnode_monitoring_dir": str(directory)}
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
def test_a_da_repair_leaves_no_start_height_behind(lab, controller):
    leader = power.wait_for_leader(lab).name
    settings = {"evnode_config_overrides": {"node.block_time": "800ms"}, "evnode_repair_da": True}
    outcome = restart(controller, "repair", {**settings, "evnode_restart": leader})
    assert outcome.code == 0 and f"Restarted {leader}" in outcome.text, outcome.errors()
    assert "needs a restart:" not in outcome.text and "da.start_height is" not in outcome.text, outcome.tail()


@pytest.mark.extended
@pytest.mark.skipif(
    not os.environ.get("EVNODE_BINARY"), reason="not applicable: the stand-in does not freeze by itself"
)
def test_a_rollback_repairs_a_frozen_sequencer_host(lab, controller):
    """The host becomes the leader before it has read the last submissions."""
    host, other = lab.hosts[:2]
    assert controller.run("away", "--tags", "lead", "-e", f"evnode_leader={other.name}").code == 0
    rule = f"tcp dport {chain.DA_PORT} reject with tcp reset"
    sh(host, f"nft 'table inet own {{ chain output {{ type filter hook output priority 0; {rule}; }}; }}'")
    history.wait_for_height(lab, history.height(lab, other) + 20)
    controller.run("back", "--tags", "lead", "-e", f"evnode_leader={host.name}")
    sh(host, "nft delete table inet own")
    assert power.wait_for_leader(lab) == host

    outcome = controller.run("rollback", "--tags", "rollback", "-e", "evnode_repair_da=true")
    assert outcome.code == 0, outcome.errors()
    assert "DA-included height was frozen" in str(history.journal(lab, host))
    height, node = history.height(lab, host), NodeClient(f"127.0.0.1:{lab.layout.ports['rpc']}")
    with network.inside(host.netns_path):
        wait_for("the DA-included height", lambda: None if included_height(node) > height else "behind", timeout=120)
