# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupt a checkpoint of node-1's block store while block production is stopped."""

from __future__ import annotations

import contextlib
import json
import threading
from collections.abc import Mapping
from typing import Any

from lab import machine
from lab.settings import Settings


class Checkpoints:
    """The source's steps of a copy on node-1, without a receiver. `client` has its execution client's unit and URL."""

    def __init__(self, lab: Settings, node_1: Any, client: Mapping[str, str] | None = None) -> None:
        self.lab, self.host, self._node_1, self._client = lab, lab.hosts[0], node_1, client
        self.unit, self.service = f"{lab.layout.unit}.service", f"evnode-checkpoint-{lab.layout.unit}.service"

    def step(self, state: str, limit: int = 60) -> dict[str, Any]:
        layout = self.lab.layout
        store = {"unit": layout.unit, "db_path": f"{layout.home}/data", "user": layout.user, "group": layout.group}
        arguments = f"state={state} limit={limit} address={self.host.address} profile='{json.dumps(store)}'"
        if self._client:
            arguments += f" client='{json.dumps(self._client)}'"
        result: dict[str, Any] = self._node_1.ansible(
            "evnode.sequencer_ha.store_copy", arguments, check=False, become=True
        )
        return result

    def freeze(self, limit: int) -> None:
        """Start a checkpoint, and freeze its process while the node is stopped."""
        self.step("served")
        threading.Thread(target=self._begin, args=(limit,), daemon=True).start()
        script = (
            f"until systemctl is-active --quiet {self.service}; do :; done; "
            f"while systemctl is-active --quiet {self.unit}; do :; done; systemctl kill --signal=STOP {self.service}"
        )
        machine.execute(self.host, ["timeout", "60", "sh", "-c", script])

    def _begin(self, limit: int) -> None:
        with contextlib.suppress(AssertionError):  # a power cut closes the connection
            self.step("checkpoint", limit)


def leftovers(lab: Settings) -> str:
    """Return the files and units that a copy has left on node-1."""
    script = (
        f"find {lab.layout.home}/data /run /var/lib/evnode-ha -name '*checkpoint*' -o -name 'evnode-share-*'; "
        "systemctl list-units --all --no-legend 'evnode-checkpoint-*' 'evnode-pause-*' 'evnode-share-*'"
    )
    return machine.execute(lab.hosts[0], ["sh", "-c", script], check=False).stdout
