# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect a container's network: its listening ports, and the ports that other containers in it publish."""

from __future__ import annotations

import dataclasses
import ipaddress
import typing as t
from collections.abc import Collection, Mapping, Sequence

from .._facts.origin import Container, with_inspect_output
from .._system.json_text import parse_json
from .._system.process import Runner
from .._system.procfs import LISTEN, PROC, children_of, listening_sockets_of, tcp_sockets, walk_process_tree
from .._system.systemd import show
from .._system.trusted_path import TrustedPath, join
from .neighbours import Neighbourhood
from .programs import read_program
from .record import AdoptError

ENGINES = ("docker", "podman")
_SERVICE, _SWARM_SERVICE = "com.docker.compose.service", "com.docker.swarm.service.name"
# Docker answers DNS queries of containers at this address, from a socket in their network.
_ENGINE_ADDRESS = "127.0.0.11"


def read_network(pid: int, container: Container, *, run: Runner, proc: TrustedPath = PROC) -> dict[str, t.Any]:
    """Return the facts with which ``plugin_utils/_adopt/network`` translates container addresses to host addresses."""
    listeners = {sock.port: sock.ip.is_loopback for sock in listening_sockets_of(pid, proc)}
    # Child processes move together with their parent.
    own_ports = {
        sock.port
        for child in walk_process_tree(pid, children_of(proc))
        for sock in listening_sockets_of(child, proc)
        if sock.ip.is_loopback
    }
    engine_ports = {port.host_port for port in container.published_ports}
    containers = running_containers(run, container.engine)
    node_container = next((entry for entry in containers if entry["Id"] == container.id), None)
    if node_container is None:
        raise AdoptError(f"Container {container.name} is no longer running. Run the playbook again")
    networks = networks_of(node_container)
    names = names_of(node_container, networks)
    neighbourhood = Neighbourhood(pid, names, proc)
    gateways = sorted({str(network["Gateway"]) for network in networks.values() if network.get("Gateway")})
    host_gateway = _host_gateway(run) if container.engine == "docker" else ""
    on_host = [sock for sock in tcp_sockets(proc) if sock.state == LISTEN]
    at_gateway = [sock for sock in on_host if sock.ip.is_unspecified or str(sock.ip) in (host_gateway, *gateways)]
    published = read_published_ports(run, container.engine, without=[container.id]).keys()
    return {
        "listeners": [{"port": port, "is_loopback": is_loopback} for port, is_loopback in sorted(listeners.items())],
        "neighbour_ports": sorted(
            {
                sock.port
                for sock in tcp_sockets(join(proc, str(pid)))
                if sock.state == LISTEN and str(sock.ip) != _ENGINE_ADDRESS
            }
            - {*listeners, *own_ports}
        ),
        "host_ports": sorted({*(sock.port for sock in on_host), *published} - engine_ports),
        "gateway_ports": sorted({*(sock.port for sock in at_gateway), *published} - engine_ports),
        "gateways": gateways,
        "names": names,
        "subnets": subnets_of(node_container),
        "host_gateway": host_gateway,
        "swarm_service": _labels(node_container).get(_SWARM_SERVICE),
        "containers": [
            {
                "container": dataclasses.asdict(
                    with_inspect_output(Container(entry["Id"], container.engine, None), entry)
                ),
                "names": names_of(entry, networks),
                **neighbourhood.read_container(entry, names_of(entry, networks)),
            }
            for entry in containers
            if entry is not node_container and networks_of(entry).keys() & networks.keys()
        ],
        "host_connections": neighbourhood.list_host_connections(
            {port.container_port for port in container.published_ports}
        ),
        "program": read_program(pid, node_container, proc),
    }


def running_containers(run: Runner, engine: str = "docker") -> Sequence[Mapping[str, t.Any]]:
    return _inspect_listed(run, engine)


def all_containers(run: Runner) -> Sequence[Mapping[str, t.Any]]:
    """Return Docker's containers, also the stopped ones, the newest first."""
    return _inspect_listed(run, "docker", "--all")


def _inspect_listed(run: Runner, engine: str, *options: str) -> Sequence[Mapping[str, t.Any]]:
    identifiers = run([engine, "ps", "--quiet", "--no-trunc", *options]).stdout.split()
    if not identifiers:
        return ()
    # A container that was removed since is missing from the output.
    described = run([engine, "inspect", "--type=container", *identifiers]).stdout
    return t.cast("Sequence[t.Any]", parse_json(described.encode()))


def read_published_ports(run: Runner, engine: str, *, without: Collection[str]) -> dict[int, str]:
    """Return the TCP ports of the host that containers publish, also stopped ones, with the containers' names.

    ``without``: the IDs or names of containers to leave out.
    """
    ports = {}
    for container in _inspect_listed(run, engine, "--all"):
        name = str(container["Name"]).lstrip("/")
        if container["Id"] in without or name in without:
            continue
        for port, bindings in (container["HostConfig"].get("PortBindings") or {}).items():
            for binding in bindings or ():
                if port.endswith("/tcp") and str(binding.get("HostPort")).isdecimal():
                    ports[int(binding["HostPort"])] = name
    return ports


def networks_of(container: Mapping[str, t.Any]) -> Mapping[str, t.Any]:
    """Return the networks of a container. One that uses the host's network has none."""
    return t.cast("Mapping[str, t.Any]", container["NetworkSettings"].get("Networks") or {})


def subnets_of(container: Mapping[str, t.Any]) -> list[str]:
    return sorted(
        str(ipaddress.ip_interface(f"{network['IPAddress']}/{network['IPPrefixLen']}").network)
        for network in networks_of(container).values()
        if network.get("IPPrefixLen")
    )


def is_generated(container: Container | None, *, run: Runner) -> bool:
    """Return whether a container's unit comes from a generator, such as Quadlet, so that it can be masked."""
    if container is None or container.engine != "podman" or not container.started_by_unit:
        return False
    return show(container.started_by_unit, ["FragmentPath"], run=run).get("FragmentPath", "").startswith("/run/")


def _host_gateway(run: Runner) -> str:
    """Return the host's address in Docker's default network, which containers in any network can reach."""
    template = '{{index .Options "com.docker.network.bridge.name"}}'
    bridge = run(["docker", "network", "inspect", "--format", template, "bridge"]).stdout.strip()
    links = parse_json(run(["ip", "-json", "-4", "address", "show", bridge]).stdout.encode() or b"[]") if bridge else ()
    return next((str(entry["local"]) for link in links for entry in link.get("addr_info") or ()), "")


def containers_mounting(path: str, volume: str, known: Collection[str], engine: str, *, run: Runner) -> list[str]:
    """Return the names of running containers that mount a host directory or a part of it, except the IDs in ``known``.

    Containers that mount a parent of its ``volume``, as monitoring agents do, are detected later by their open files.
    """
    names = []
    for container in running_containers(run, engine):
        sources = [f"{mount.get('Source') or ''}/" for mount in container["Mounts"]]
        if container["Id"] not in known and any(
            source.startswith(f"{volume}/") and (source.startswith(f"{path}/") or f"{path}/".startswith(source))
            for source in sources
        ):
            names.append(str(container["Name"]).lstrip("/"))
    return sorted(names)


def _labels(container: Mapping[str, t.Any]) -> Mapping[str, str]:
    return t.cast("Mapping[str, str]", container["Config"].get("Labels") or {})


def names_of(container: Mapping[str, t.Any], networks: Mapping[str, t.Any]) -> list[str]:
    """Return the names and addresses at which a container is reached from these networks."""
    names = {str(container["Name"]).lstrip("/"), str(container["Id"])[:12], _labels(container).get(_SERVICE) or ""}
    for name, settings in networks_of(container).items():
        if name in networks:
            names.update(settings.get("Aliases") or [], settings.get("DNSNames") or [])
            names.update([settings.get("IPAddress") or "", settings.get("GlobalIPv6Address") or ""])
    return sorted(names - {""})


def dependents(container: Container | None, *, run: Runner) -> list[str]:
    """Return the Compose services that depend on a container, according to the labels of Compose 2."""
    if container is None or not container.compose_service:
        return []
    others = (
        with_inspect_output(Container(entry["Id"], container.engine, None), entry)
        for entry in running_containers(run, container.engine)
    )
    return sorted(
        {
            str(other.compose_service)
            for other in others
            if other.compose_project == container.compose_project
            and container.compose_service in other.compose_dependencies
        }
    )
