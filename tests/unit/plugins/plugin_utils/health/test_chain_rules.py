# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What status reports about the rules and the binaries that the execution clients have loaded."""

from __future__ import annotations

import pytest

from tests.unit.plugins.plugin_utils.health.test_health import closing, findings, member
from tests.unit.plugins.plugin_utils.operations.test_chain_file import FORK, NAMES, OLD, client, fee_sink


def check(*clients, binaries="aaa"):
    software = {"unit": "reth", "restart_reason": None, "version": "reth/v2.5.0"}
    return closing(
        {
            name: member(name, client_software={**software, "rules": rules, "binary_sha256": binary})
            for name, rules, binary in zip(NAMES, clients, binaries, strict=True)
        }
    )


@pytest.mark.parametrize(
    ("rules", "message"),
    [
        (FORK, "it lacks osakaTime at 2027-01-15 08:10:00 UTC"),
        (fee_sink(5000), "it lacks evolve.baseFeeRedirect at block 5000"),
    ],
)
def test_a_member_that_lacks_a_later_rule_degrades_the_cluster(rules, message):
    """Its file may well have the rule."""
    health = check(client(rules), client(rules), client(OLD, rules))["health"]
    reason = health["reasons"][0]
    assert (health["state"], reason["id"], reason["member"]) == ("degraded", "chain-rules-differ", "node-3")
    assert message in reason["message"]


def test_the_operator_decides_about_a_fork_that_only_one_member_has():
    (reason,) = check(client(OLD), client(FORK), client(OLD))["health"]["reasons"]
    assert reason["member"] == "node-2" and "evnode_execution_chain_file=FILE" in reason["remedy"]


@pytest.mark.parametrize("loaded", [OLD, None])
def test_an_edit_is_only_a_pending_restart(loaded):
    result = check(client(OLD), client(loaded, FORK), client(OLD, OLD + b" "))
    assert (result["health"]["state"], findings(result)) == ("healthy", [("restart-pending", "node-2")])


def test_a_broken_file_would_stop_the_next_start():
    result = check(client(OLD), client(OLD), client(OLD, file={"rules": None, "error": "it is missing"}))
    assert (result["health"]["state"], findings(result)) == ("degraded", [("cannot-restart", "node-3")])


def test_binaries_differ_although_they_report_one_version():
    assert findings(check(*[client(OLD)] * 3, binaries="aab")) == [("execution-version-differs", None)]
