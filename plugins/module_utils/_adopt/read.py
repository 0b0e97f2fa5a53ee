# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect a sequencer that runs outside a unit: its process, its configuration and the state of its adoption."""

from __future__ import annotations

import base64
import dataclasses
import io
import os
import tarfile
import typing as t

from .._facts import origin as _origin
from .._facts import strays
from .._facts.origin import Origin
from .._facts.wrapper import node_variables
from .._system import procfs, systemd, tools
from .._system.as_account import Account, inside, read_file
from .._system.files import closing_fd
from .._system.host_firewall import find_firewall, list_unruled_ports
from .._system.paths import CONFIG_DIR, PROXY_DIR, STATE_DIR
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import join
from . import compose, compose_record
from .client_read import read_client
from .network import ENGINES, containers_mounting, dependents, is_generated, read_network
from .record import ADOPTED, RETURNED, AdoptError, load, record_directory

# Error messages of different Docker versions for a file that is missing in a container.
_MISSING = ("no such file", "could not find", "no such container:path")
_CAP_DAC_OVERRIDE = 1 << 1


def read_with_projects(unit: str, *, with_node: bool, edits_compose: bool, run: Runner = _run) -> dict[str, t.Any]:
    """Return what ``read`` does, and the Compose projects that a run may have to change."""
    facts, directory = read(unit, with_node=with_node, run=run), record_directory(STATE_DIR, unit)
    components = [each for each in (facts, facts.get("client")) if each and each.get("origin")]
    moving = [each["origin"]["container"] for each in components]
    containers = list(moving)
    containers += [
        other["container"] for each in components for other in (each.get("network") or {}).get("containers", ())
    ]
    names = {each["compose_project"] for each in containers if each and each["engine"] == "docker"} - {None}
    names |= {*(facts["adoption"] or {}).get("compose_edits", ())}
    names |= {step["project"]["name"] for step in compose_record.read_changes(directory).undo}
    firewall = find_firewall(run=run)
    published = [port["host_port"] for each in moving if each for port in each["published_ports"]]
    return {
        **facts,
        "compose": compose_record.read_facts(directory, names if edits_compose else (), run=run),
        "firewall": firewall,
        "unruled_ports": list_unruled_ports(firewall, published, run=run),
        "has_nft": tools.find("nft") is not None,
    }


def read(unit: str, *, with_node: bool = True, run: Runner = _run) -> dict[str, t.Any]:
    """Return ``nodes``, which may be producing blocks outside the unit, and details if there is exactly one.

    Without ``with_node``, only the unit and its adoption are read.
    The result has the node's command line and configuration with their secrets.
    """
    adoption = load(record_directory(STATE_DIR, unit))
    service = systemd.show(f"{unit}.service", ["LoadState", "ActiveState", "FragmentPath"], run=run)
    facts: dict[str, t.Any] = {
        "adoption": adoption and {name: getattr(adoption, name) for name in ("phase", "run", "reason", "pause_s")},
        "service": service,
        "nodes": [],
        "origin": None,
    }
    if adoption:
        facts["adoption"].update(old=adoption.old.name, before=adoption.home.before, after=adoption.home.after)
        facts["adoption"].update(compose=adoption.compose, compose_undo=compose.list_undo_lines(adoption))
        facts["adoption"]["compose_edits"] = adoption.compose_edits
        if client := adoption.client:
            facts["adoption"]["client"] = {
                "units": [each.service for each in client.components],
                "old": [each.old.name for each in client.components],
                "before": client.home.before,
                "after": client.home.after,
            }
        if adoption.phase in (ADOPTED, RETURNED):
            facts["adoption"]["compose_problem"] = compose.find_problem(adoption, run=run)
        facts["adoption"]["has_remains"] = os.path.isdir(join(CONFIG_DIR, unit))
        facts["adoption"]["has_proxy"] = os.path.isdir(join(PROXY_DIR, unit))
    if service.get("ActiveState") == "active" or not with_node:
        return facts
    facts["nodes"] = [node for node in strays.find(unit, run=run) if node["aggregator"] is not False]
    if len(facts["nodes"]) != 1:
        return facts
    origin = _origin.read(facts["nodes"][0]["pid"], run=run)
    if origin is None:
        facts["nodes"] = []
        return facts
    facts["origin"] = dataclasses.asdict(origin)
    container = origin.container
    if container and (container.engine not in ENGINES or container.engine_user or container.unread):
        return facts  # refused by the plan
    yaml = old_file(origin, os.path.join(origin.home, "config", "evnode.yaml"), run=run) if origin.home else None
    facts.update(
        yaml=base64.b64encode(yaml or b"").decode(),
        variables=sorted(node_variables(origin.process.pid)),
        neighbours=_neighbours(origin, run),
        generated=is_generated(container, run=run),
        dependents=dependents(origin.container, run=run),
        client=read_client(origin, run=run),
        network=read_network(origin.process.pid, container, run=run)
        if container and container.network_mode != "host"
        else None,
    )
    return facts


def old_file(origin: Origin, path: str, *, run: Runner = _run) -> bytes | None:
    """Return the content of a file that a node reads, or None if it does not exist.

    The process chooses the path, so the file is read with its privileges, below its root directory. Docker follows
    links only inside the container, but ignores file permissions.
    """
    pid = origin.process.pid
    if origin.container is None:
        return _read_as(pid, path)
    if origin.container.engine == "podman" or not bypasses_permissions(pid):
        return _read_in_root(pid, path)
    result = run(["docker", "cp", "--follow-link", f"{origin.container.id}:{path}", "-"])
    if result.rc != 0:
        if any(text in result.stderr.lower() for text in _MISSING):
            # Docker cannot copy from a tmpfs, where many scripts put their secrets.
            return _read_in_root(pid, path)
        raise AdoptError(f"{path} cannot be read from container {origin.container.name}: {result.stderr.strip()}")
    try:
        with tarfile.open(fileobj=io.BytesIO(result.stdout.encode())) as archive:
            member = archive.next()
            content = archive.extractfile(member) if member and member.isreg() else None
            return content.read() if content else None
    except tarfile.TarError as exc:
        raise AdoptError(
            f"Cannot read {path} in container {origin.container.name} as a text file, so it cannot be copied to the "
            "host. Write the unit manually: see docs/reference/checks.md#no-unit"
        ) from exc


def rights_of(pid: int) -> Account:
    """Return the account of a process with its actual groups, which may differ from those of a login."""
    credentials = procfs.credentials(pid)
    if credentials is None:
        raise AdoptError(f"The node's process {pid} has exited. Run the playbook again")
    return Account(*credentials)


def bypasses_permissions(pid: int) -> bool:
    """Return whether a process can read and write every file that it sees."""
    return rights_of(pid).uid == 0 and bool(int(procfs.status(pid).get("CapEff") or "0", 16) & _CAP_DAC_OVERRIDE)


def has_host_root(pid: int) -> bool:
    """Return whether a process has the root directory of this host."""
    return os.path.samestat(os.stat(f"/proc/{pid}/root"), os.stat("/"))


def _read_as(pid: int, path: str) -> bytes | None:
    """Read a file as a process sees it. UID 0 in another root directory is not treated as root of this host."""
    is_on_host = has_host_root(pid) and os.readlink(f"/proc/{pid}/ns/mnt") == os.readlink("/proc/self/ns/mnt")
    return read_file(rights_of(pid), path) if is_on_host else _read_in_root(pid, path)


def _read_in_root(pid: int, path: str) -> bytes | None:
    """Root opens the root directory, because the process's account cannot if its binary has capabilities."""
    rights = rights_of(pid)
    with closing_fd(os.open(f"/proc/{pid}/root", os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC)) as root:
        return inside(rights, f"/proc/self/fd/{root}", lambda: read_file(rights, path), stream=root)


def _neighbours(origin: Origin, run: Runner) -> list[str]:
    """Return the names of other running containers that have the node's home mounted, or a part of it."""
    if origin.container is None or origin.home_mount is None or not origin.home_on_host:
        return []
    return containers_mounting(
        origin.home_on_host, origin.home_mount.source, [origin.container.id], origin.container.engine, run=run
    )
