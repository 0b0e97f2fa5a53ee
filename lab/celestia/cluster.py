# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A chain of real ev-node members that publishes to the devnet, and the steps that its tests share."""

from __future__ import annotations

import base64
import contextlib
import json
import shutil
from collections.abc import Mapping
from typing import Any

import yaml

from lab import chain
from lab.celestia.blobs import read_published
from lab.celestia.devnet import BRIDGE, Devnet
from lab.settings import Settings
from lab.shell import wait_for
from lab.testkit import history
from lab.testkit.clients import Client
from lab.testkit.playbook import Controller, Outcome

TIMEOUT_S = 120.0
_TRANSACTIONS_PER_S = 2


class Cluster:
    def __init__(self, lab: Settings, devnet: Devnet, name: str, settings: Mapping[str, object]) -> None:
        self.lab, self.devnet = lab, devnet
        self.logs = lab.checkout / "build" / "celestia" / name
        shutil.rmtree(self.logs, ignore_errors=True)
        self.controller = Controller(lab, self.logs, settings=settings)
        self.traffic = contextlib.ExitStack()
        self.tokens: set[str] = set()
        self._overrides: dict[str, dict[str, object]] = {}

    def start_sequencer(self, da_node: str, settings: Mapping[str, object] | None = None) -> None:
        token = self.new_token(da_node)
        access = {"da.address": self.devnet.url(da_node), "da.auth_token": token, "da.block_time": "3s"}
        chain.start(self.lab, {**access, **(settings or {})})
        self.send_transactions("node-1")
        self.wait_for_metadata("node-1", "d", 1)

    def add_light_nodes(self) -> None:
        """Give each member its own light node, with a token and a funded account."""
        for host in self.lab.hosts:
            self.devnet.add_light_node(host.name)
            self.devnet.fund(host.name)
            self.override(host.name, "da.auth_token", self.new_token(host.name))

    def new_token(self, da_node: str, permission: str = "write") -> str:
        self.tokens.add(token := self.devnet.new_token(da_node, permission))
        return token

    def override(self, member: str, key: str, value: object) -> None:
        """Set one of a member's `evnode_config_overrides`, or remove it with None."""
        merged = {**self._overrides.get(member, {}), key: value}
        self._overrides[member] = {name: each for name, each in merged.items() if each is not None}
        path = self.controller.inventory.parent / "host_vars" / f"{member}.yml"
        path.parent.mkdir(exist_ok=True)
        path.write_text(yaml.safe_dump({"evnode_config_overrides": self._overrides[member]}), encoding="utf-8")

    def run(self, tag: str, *arguments: str) -> Outcome:
        """Run `migrate.yml` with a tag, or without for "migrate". It has to succeed."""
        outcome = self.controller.run(tag, *([] if tag == "migrate" else ["--tags", tag]), *arguments)
        assert outcome.code == 0, outcome.errors()
        return outcome

    def status(self) -> dict[str, Any]:
        path = self.logs / "status.json"
        path.unlink(missing_ok=True)
        self.controller.run("status", "--tags", "status", "-e", f"evnode_status_file={path}")
        health: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
        return health

    def send_transactions(self, member: str) -> None:
        """Only the leader includes the transactions that it receives."""
        self.traffic.close()
        self.traffic.enter_context(Client(self.lab, self.lab.host(member), _TRANSACTIONS_PER_S))

    def lead(self, member: str) -> None:
        self.run("lead", "-e", f"evnode_leader={member}")
        assert history.leaders(self.lab) == [member]
        self.send_transactions(member)
        self.wait_until_published(member)

    def metadata(self, member: str, key: str) -> int:
        with contextlib.closing(chain.node(self.lab, self.lab.host(member))) as node:
            return node.metadata(key)

    def wait_for_metadata(self, member: str, key: str, minimum: int, timeout: float = TIMEOUT_S) -> None:
        def missing() -> str | None:
            found = self.metadata(member, key)
            return None if found >= minimum else str(found)

        wait_for(f"{key} of {minimum} on {member}", missing, timeout=timeout, interval=1)

    def wait_until_published(self, producer: str) -> int:
        """Wait until a block that this member has yet to produce has been submitted, and return its height."""
        host = self.lab.host(producer)
        height = chain.wait_for_blocks(self.lab, host, above=chain.wait_for_blocks(self.lab, host, above=0) + 1)
        for part in ("header", "data"):
            self.wait_for_metadata(producer, f"last-submitted-{part}-height", height)
        return height

    def assert_every_block_is_published(self) -> None:
        """Compare the single sequencer's blocks with all copies of them on Celestia."""
        height = self.wait_until_published("node-1")
        namespaces = (str(self.lab.layout.settings[key]) for key in ("da.namespace", "da.data_namespace"))
        published = read_published(self.devnet.client(BRIDGE), *namespaces)
        blocks = history.blocks(self.lab, self.lab.hosts[0], 1, height)
        for block in blocks:
            expected = (block.time_ns, base64.b64decode(block.header.get("appHash", "")))
            assert {(each.time_ns, each.app_hash) for each in published.headers[block.height]} == {expected}, block
            copies = {each.transactions for each in published.data[block.height]}
            assert copies == ({block.transactions} if block.transactions else set()), block
        with_data = sum(1 for block in blocks if block.transactions)
        repeated = sum(1 for block in blocks if len(published.headers[block.height]) > 1)
        assert with_data
        print(f"Read back {height} blocks, {with_data} with transactions. {repeated} headers were published twice.")

    def assert_no_token_was_logged(self) -> None:
        for path in [*self.logs.glob("*.log"), *self.controller.reports.iterdir()]:
            text = path.read_text(encoding="utf-8", errors="replace")
            assert not any(token in text for token in self.tokens), path
