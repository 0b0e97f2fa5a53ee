# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict what a host reports once its Compose projects have their changes, so that the plan has the move too."""

from __future__ import annotations

import json
import typing as t

from ...module_utils._node.client_flags import IDLE_FLAG
from ...module_utils._types.adoption import AdoptFacts
from ...module_utils._types.strays import PublishedPort
from .compose import ComposeChanges
from .fixed_command import lacks_idle_flag


def predict(facts: AdoptFacts, edits: ComposeChanges) -> AdoptFacts:
    predicted = json.loads(json.dumps(facts))
    components = [each for each in (predicted, predicted.get("client")) if each and each.get("network")]
    for component in components:
        network, origin = component["network"], component["origin"]
        _publish(origin["container"], edits)
        if "command" in edits.keys_of(origin["container"]["name"]) and lacks_idle_flag(network["program"]):
            network["program"]["arguments"].append(f"--{IDLE_FLAG}")
            origin["process"]["arguments"].append(f"--{IDLE_FLAG}")
        for neighbour in network["containers"]:
            ports = _publish(neighbour["container"], edits)
            network["host_ports"] += ports
            network["gateway_ports"] += ports
            _redirect(neighbour, edits.keys_of(neighbour["container"]["name"]))
    return t.cast("AdoptFacts", predicted)


def _publish(container: dict[str, t.Any], edits: ComposeChanges) -> list[int]:
    """Add a container's new bindings, and return their ports on the host."""
    added = [_parse_binding(binding) for binding in edits.keys_of(container["name"]).get("ports", ())]
    # In the order of Docker's output.
    bindings = [*container["published_ports"], *added]
    container["published_ports"] = sorted(bindings, key=lambda each: f"{each['container_port']}/{each['protocol']}")
    return [each["host_port"] for each in added]


def _parse_binding(binding: str) -> PublishedPort:
    *address, host_port, port = binding.split(":")
    return {
        "container_port": int(port),
        "protocol": "tcp",
        "host_address": address[0] if address else "0.0.0.0",
        "host_port": int(host_port),
        "changes": False,
    }


def _redirect(neighbour: dict[str, t.Any], keys: t.Mapping[str, t.Any]) -> None:
    """Forget how a changed neighbour has used the containers that move."""
    if keys.keys() <= {"ports"}:
        return
    neighbour.update(connected_ports=[], variables={}, arguments=[])
    neighbour["extra_hosts"] += [entry.partition(":")[0] for entry in keys.get("extra_hosts", ())]
    for program in neighbour["programs"]:
        program["arguments"] = keys.get("command", program["arguments"])
