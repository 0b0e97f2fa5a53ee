# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read how a sequencer runs that is not in a unit: its process, its configuration, and the state of its adoption."""

from __future__ import annotations

import base64
import dataclasses
import io
import os
import tarfile
import typing as t

from .._facts import origin as _origin
from .._facts import strays
from .._facts.wrapper import node_variables
from .._system import procfs, systemd
from .._system.as_account import Account, read_file, read_inside
from .._system.paths import STATE_DIR
from .._system.process import run as _run
from .._system.procfs import PROC
from .._system.trusted_path import join
from . import compose
from .client_read import read_client
from .network import ENGINES, dependents, is_generated, read_network, sharing
from .record import AdoptError, folder, load

if t.TYPE_CHECKING:
    from .._facts.origin import Origin
    from .._system.process import Runner

# How versions of Docker say that a container has no such file.
_MISSING = ("no such file", "could not find", "no such container:path")


def read(unit: str, *, run: Runner = _run) -> dict[str, t.Any]:
    """Return ``nodes``, those that may make blocks beside the unit, and what is known of the only one.

    The result has the node's command line and configuration with their secrets.
    """
    adoption = load(folder(STATE_DIR, unit))
    service = systemd.show(f"{unit}.service", ["LoadState", "ActiveState", "FragmentPath"], run=run)
    facts: dict[str, t.Any] = {
        "adoption": adoption and {name: getattr(adoption, name) for name in ("phase", "run", "reason", "pause_s")},
        "service": service,
        "nodes": [],
        "origin": None,
    }
    if adoption:
        facts["adoption"].update(old=adoption.old.name, before=adoption.home.before, after=adoption.home.after)
    if service.get("ActiveState") == "active":
        trouble = compose.trouble(adoption, run=run) if adoption else ""
        if adoption and trouble:
            facts["adoption"].update(compose=adoption.compose, trouble=trouble)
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
    """Return the content of a file that a node reads, None where there is none.

    The container engine follows links inside of the container only, and other processes' files are read with their
    rights, in their root directory.
    """
    if origin.container is None:
        return _read_as(origin.process.pid, path)
    if origin.container.engine == "podman":
        return read_inside(rights_of(origin.process.pid), f"/proc/{origin.process.pid}/root", path)
    done = run(["docker", "cp", "--follow-link", f"{origin.container.id}:{path}", "-"])
    if done.rc != 0:
        if any(text in done.stderr.lower() for text in _MISSING):
            # Docker copies nothing from a tmpfs, in which many scripts put their secrets.
            pid = origin.process.pid
            return read_inside(rights_of(pid), f"/proc/{pid}/root", path)
        raise AdoptError(f"{path} cannot be read from container {origin.container.name}: {done.stderr.strip()}")
    try:
        with tarfile.open(fileobj=io.BytesIO(done.stdout.encode())) as archive:
            member = archive.next()
            content = archive.extractfile(member) if member and member.isreg() else None
            return content.read() if content else None
    except tarfile.TarError as exc:
        raise AdoptError(
            f"Cannot read {path} in container {origin.container.name} as a text file, so it cannot be copied to the "
            "host. Write the unit manually: see docs/reference/checks.md#no-unit"
        ) from exc


def rights_of(pid: int) -> Account:
    """Return the account of a process with all of its groups, which may be others than those of a login."""
    credentials = procfs.credentials(pid)
    if credentials is None:
        raise AdoptError(f"The node's process {pid} has exited. Run the playbook again")
    return Account(*credentials)


def _read_as(pid: int, path: str) -> bytes | None:
    """Read a file as a process sees it: one of root in another root directory is not root of this host."""
    base = join(PROC, str(pid))
    is_here = os.path.samestat(os.stat(f"{base}/root"), os.stat("/")) and (
        os.readlink(f"{base}/ns/mnt") == os.readlink("/proc/self/ns/mnt")
    )
    return read_file(rights_of(pid), path) if is_here else read_inside(rights_of(pid), f"{base}/root", path)


def _neighbours(origin: Origin, run: Runner) -> list[str]:
    """Return the names of other running containers that have the node's home mounted, or a part of it."""
    if origin.container is None or origin.home_mount is None or not origin.home_on_host:
        return []
    return sharing(
        origin.home_on_host, origin.home_mount.source, [origin.container.id], origin.container.engine, run=run
    )
