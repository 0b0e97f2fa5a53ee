# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each member has its own DA node: preflight finds what is wrong with it, and a token that is revoked later shows."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from lab import chain
from lab.da_standin import DEFAULT_BALANCE, StandinDa
from lab.settings import Settings
from lab.testkit import alerts
from lab.testkit.playbook import Controller

HOSTS = 3
SETTINGS = {"evnode_watch_port": 9310}
OLDEST_DA_HEIGHT = 50


class Members:
    """The members' DA settings in the inventory."""

    def __init__(self, da: StandinDa, controller: Controller) -> None:
        self.da, self._directory = da, controller.inventory.parent / "host_vars"
        self.settings: dict[str, dict[str, object]] = {}
        self.tokens: list[str] = []

    def set(self, name: str, key: str, value: object) -> None:
        self.settings.setdefault(name, {"da.address": self.da.url(name).replace("http", "ws")})[key] = value
        if key == "da.auth_token":
            self.tokens.append(str(value))
        self._directory.mkdir(exist_ok=True)
        text = yaml.safe_dump({"evnode_config_overrides": self.settings[name]})
        (self._directory / f"{name}.yml").write_text(text, encoding="utf-8")

    def revoke(self, name: str) -> None:
        self.da.revoke(str(self.settings[name]["da.auth_token"]))


@pytest.fixture(scope="module")
def members(lab: Settings, controller: Controller, directory: Path) -> Iterator[Members]:
    """Afterwards, no log or report may contain a token."""
    members = Members(chain.standin_da(lab), controller)
    yield members
    members.da.reset()
    for path in [*directory.glob("*.log"), *controller.reports.iterdir()]:
        text = path.read_text(encoding="utf-8", errors="replace")
        assert not any(token in text for token in members.tokens), path


def test_preflight_reports_each_cause_once(controller: Controller, members: Members) -> None:
    da = members.da
    da.new_token("node-2")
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


def test_the_remedies_lead_to_a_cluster_that_publishes(controller: Controller, members: Members) -> None:
    da = members.da
    for name in ("node-1", "node-2"):
        members.set(name, "da.auth_token", da.new_token(name))
    da.set_balance(DEFAULT_BALANCE, "node-3")
    members.set("node-3", "da.start_height", OLDEST_DA_HEIGHT)
    members.set("node-2", "da.address", da.url("node-2"))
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


def test_restart_turns_polling_on_once_the_size_limit_is_raised(controller: Controller, members: Members) -> None:
    arguments = ("--tags", "restart", "-e", "evnode_restart=node-2")
    outcome = controller.run("restart-limited", *arguments, "--check")
    assert "node-2: [da-request-size]" in outcome.text and "off -> on" not in outcome.text, outcome.tail()
    members.da.limit_requests(None, "node-2")
    outcome = controller.run("restart-polling", *arguments)
    assert outcome.code == 0 and "node-2: DA polling: off -> on" in outcome.text, outcome.tail()
    assert "[da-request-size]" not in outcome.text


def test_a_revoked_token_shows_in_status_and_fires_an_alert(
    lab: Settings, controller: Controller, members: Members, directory: Path
) -> None:
    members.revoke("node-1")
    with alerts.run_prometheus(lab, directory) as prometheus:
        outcome = controller.run("status", "--tags", "status", "-e", f"evnode_status_file={directory}/status.json")
        health = json.loads((directory / "status.json").read_text(encoding="utf-8"))
        reasons = [(each["id"], each["member"]) for each in health["reasons"] if each["severity"] == "degraded"]
        assert reasons == [("da-token-rejected", "node-1")], outcome.tail()
        prometheus.wait({"EvnodeDaCannotPublish", "EvnodeDaNotPublishing", "EvnodeDaBacklog"}, timeout=180)


def test_restart_refuses_a_token_that_does_not_work(controller: Controller, members: Members) -> None:
    token = members.settings["node-2"]["da.auth_token"]
    members.set("node-2", "da.auth_token", "a-mistyped-token")
    outcome = controller.run("restart", "--tags", "restart")
    members.set("node-2", "da.auth_token", token)
    assert outcome.code != 0 and "ERROR node-2 [da-token-rejected]" in outcome.text, outcome.tail()
    assert "ERROR node-1" not in outcome.text, "its current token is revoked too, so a restart makes nothing worse"


def test_a_rollback_warns_about_the_revoked_token_and_goes_on(controller: Controller, members: Members) -> None:
    outcome = controller.run("rollback", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert "WARNING: node-1: [da-token-rejected]" in outcome.text, outcome.tail()
