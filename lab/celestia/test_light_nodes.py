# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each member has its own light node, token and account."""

from __future__ import annotations

import re

from lab.celestia.cluster import Cluster
from lab.celestia.devnet import BRIDGE
from lab.testkit import alerts


def test_preflight_reports_each_cause_once_and_its_remedies_work(cluster: Cluster) -> None:
    devnet = cluster.devnet
    for member in ("node-1", "node-2"):
        devnet.add_light_node(member)
        devnet.fund(member)
    devnet.add_light_node("node-3", first_height=devnet.client(BRIDGE).height() - 1)
    cluster.start_sequencer("node-1")
    # node-2 inherits the sequencer's token, which its own light node has not issued.
    cluster.override("node-1", "da.auth_token", cluster.new_token("node-1", "read"))
    cluster.override("node-3", "da.auth_token", cluster.new_token("node-3"))
    outcome = cluster.controller.run("preflight", "--tags", "preflight")
    assert outcome.code != 0 and " 4 errors" in outcome.text, outcome.tail()
    for finding in (
        "node-1 [da-read-only]", "node-2 [da-token-rejected]", "node-3 [da-unfunded]", "node-3 [da-start-height]",
    ):  # fmt: skip
        assert f"ERROR {finding}" in outcome.text, outcome.tail()

    for member in ("node-1", "node-2"):
        cluster.override(member, "da.auth_token", cluster.new_token(member))
    devnet.fund("node-3")
    cluster.override("node-3", "da.start_height", int(re.findall(r"et da\.start_height: (\d+)", outcome.text)[0]))
    cluster.run("migrate")
    assert [row["da_access"] for row in cluster.controller.report()["health"]["members"]] == ["ok"] * 3
    cluster.wait_for_metadata("node-3", "d", 1)
    cluster.override("node-3", "da.start_height", None)


def test_every_member_publishes_as_the_leader(cluster: Cluster) -> None:
    cluster.wait_until_published("node-1")
    cluster.lead("node-3")
    cluster.lead("node-2")


def test_a_revoked_token_shows_in_status_and_fires_alerts(cluster: Cluster) -> None:
    cluster.devnet.revoke_tokens("node-2")
    with alerts.run_prometheus(cluster.lab, cluster.logs) as prometheus:
        reasons = [(each["id"], each["member"]) for each in cluster.status()["reasons"]]
        assert ("da-token-rejected", "node-2") in reasons
        prometheus.wait({"EvnodeDaCannotPublish", "EvnodeDaNotPublishing", "EvnodeDaBacklog"}, timeout=180)


def test_a_restart_applies_a_new_token(cluster: Cluster) -> None:
    cluster.override("node-2", "da.auth_token", cluster.new_token("node-2"))
    cluster.run("restart")
    assert [row["da_access"] for row in cluster.status()["members"]] == ["ok"] * 3


def test_every_block_is_on_celestia_after_a_rollback(cluster: Cluster) -> None:
    cluster.run("rollback")
    cluster.send_transactions("node-1")
    cluster.assert_every_block_is_published()
