# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts about Compose projects, and a parser for the changes that adopt prints."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Iterable
from typing import Any

import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin

PROJECT: dict[str, Any] = {
    "compose_files": ("docker-compose.yml",),
    "compose_directory": "/srv/chain",
    "compose_project": "chain",
}


def binding(port: int, host_port: int, address: str = "0.0.0.0", *, changes: bool = False) -> dict[str, Any]:
    return dataclasses.asdict(origin.PublishedPort(port, "tcp", address, host_port, changes))


def program(path: str, *arguments: str, **changes: Any) -> dict[str, Any]:
    defaults = {"user": "", "directory": "", "has_idle_flag": False, "has_curl": False}
    return {"path": path, "arguments": arguments, **defaults, **changes}


def network_facts(ports: Iterable[int], **changes: Any) -> dict[str, Any]:
    return {
        "listeners": [{"port": port, "is_loopback": False} for port in ports], "neighbour_ports": [], "host_ports": [],
        "gateway_ports": [], "gateways": ["172.18.0.1"], "host_gateway": "172.17.0.1", "names": [], "subnets": [],
        "swarm_service": None, "containers": [], "host_connections": [], "program": program("/usr/bin/evm"), **changes,
    }  # fmt: skip


def neighbour(
    service: str, name: str = "", *, directory: str = "/srv/chain", ports: Iterable[Any] = (), **changes: Any
) -> dict[str, Any]:
    """Without a ``directory``, it belongs to no Compose project."""
    project = {**PROJECT, "compose_directory": directory, "compose_service": service} if directory else {}
    project |= {"compose_project": directory.rpartition("/")[2] or None}
    container = dataclasses.asdict(origin.Container("f00d", "docker", None, name=name or service, **project))
    return {
        "container": {**container, "published_ports": list(ports)}, "names": [service], "connected_ports": [],
        "variables": {}, "arguments": [], "extra_hosts": [], "programs": [], **changes,
    }  # fmt: skip


def compose_facts(*containers: dict[str, Any]) -> dict[str, Any]:
    """The projects of these containers, each of which is named after its directory."""
    projects: dict[str, Any] = {}
    for container in (each for each in containers if each["compose_service"]):
        directory = container["compose_directory"]
        files, path = [f"{directory}/docker-compose.yml"], f"{directory}/docker-compose.override.yml"
        name = container["compose_project"]
        project = {"name": name, "directory": directory, "files": files, "path": path, "env_files": [], "login_uid": 0}
        state = {"project": project, "block": "", "problem": None, "outdated": [], "containers": {}}
        projects.setdefault(name, state)["containers"][container["compose_service"]] = container
    return {"projects": projects, "undo": [], "sequencer": None, "peers": [], "is_unfinished": False}


def parse_blocks(output: Any) -> dict[str, Any]:
    """Return the services of each block, by the path of its file."""
    text = output if isinstance(output, str) else "\n".join(output)
    blocks = re.findall(r"(?:into|from) (/[^\s,]+?)(?:,[^\n]*)?:\n(services:.*?)\nThen run:", text, re.DOTALL)
    return {path: yaml.safe_load(block)["services"] for path, block in blocks}
