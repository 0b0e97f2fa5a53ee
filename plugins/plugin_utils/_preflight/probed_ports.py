# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which ports a member opens and probes in order to test the firewalls between the members."""

from __future__ import annotations

import typing as t

from ...module_utils._types.mode import Mode
from .._run.chain import Endpoint, MemberFacts
from .._run.client_unit import find_copied_unit
from .._run.registered import Result
from .._run.run import Run

_MAX_PORT = 65535


class PreflightPorts(t.TypedDict):
    """The ports of the task's host.

    ``raft``: the Raft and the handover port. ``probed``: those and the P2P port. ``opened``: those of them on which
    preflight listens. ``for_copy``: the ports that it opens if this host is the source of a copy.
    """

    raft: list[int]
    probed: list[int]
    opened: list[int]
    for_copy: list[int]


def preflight_ports(run: Run) -> PreflightPorts:
    """Return the ports that preflight tests on the task's host."""
    chain, profile = run.chain, run.find_sequencer_profile()
    node_ports = {name: port for name, port in (profile["ports"] if profile else {}).items() if port}
    raft = [chain["cluster"]["port"], chain["cluster"]["handover_port"]]
    probed = [*raft, node_ports["p2p"]] if "p2p" in node_ports else raft
    # Never open a port that a live node needs, because the node might be restarting right now.
    if chain["state"] != "single":
        opened = []
    elif run.host == run.sequencer:
        opened = [port for port in raft if port not in node_ports.values()]
    else:
        opened = probed
    # Other checks report a copy port that is out of range or in use.
    taken = {*raft, *node_ports.values()}
    copy = [port for port in _copy_ports(run) if 0 <= port <= _MAX_PORT and port not in taken]
    return {"raft": raft, "probed": probed, "opened": opened, "for_copy": copy}


def _copy_ports(run: Run) -> list[int]:
    """Return the ports from which the task's host would serve a copy."""
    chain, host = run.chain, run.host
    if host != chain["seed_from"] or not _copy_targets(run):
        return []
    return list_copy_ports(run)


def list_copy_ports(run: Run) -> list[int]:
    """Return the ports of the copy's source. An execution client's data uses the second one."""
    port = run.settings.get("evnode_copy_port", run.chain["seed_from"])
    return [port, port + 1] if find_copied_unit(run) else [port]


def _copy_targets(run: Run) -> list[str]:
    """Return the joiners that may copy a block store. One that is configured as a full node already has its copy."""
    if run.chain["seed"] != "copy":
        return []
    following = [name for name, profile in run.profiles.items() if profile["mode"] == Mode.FOLLOWER]
    return [name for name in run.chain["joining"] if name not in following]


def copy_endpoints(run: Run) -> list[Endpoint]:
    """Return the ports that preflight has opened on the source of the copy, if the task's host would copy from it."""
    if run.host not in _copy_targets(run):
        return []
    source = run.chain["seed_from"]
    host = run.results.parts(Result.PREFLIGHT_HOST, lambda each: each["host"]).get(source)
    ports = host["copy_ports"] if host else []
    return [
        {"name": source, "address": member["address"], "port": port}
        for member in run.chain["cluster"]["members"]
        if member["name"] == source
        for port in dict.fromkeys(ports)
    ]


def listening_members(run: Run) -> list[MemberFacts]:
    """Return the members of the running cluster that preflight has seen listening on its Raft port."""
    chain, hosts = run.chain, run.results.parts(Result.PREFLIGHT_HOST, lambda each: each["host"])
    port = str((chain["old"] or chain["cluster"])["port"])
    listening = [name for name, host in hosts.items() if name in chain["raft_members"] and host["listening"].get(port)]
    return [member for member in chain["cluster"]["members"] if member["name"] in listening]
