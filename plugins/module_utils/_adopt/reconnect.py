# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check after a move that what reached the sequencer before still reaches it: through the forwards, and as a peer."""

from __future__ import annotations

import dataclasses
import typing as t

from .._facts.origin import port_bindings
from .._facts.p2p_peers import PeerTable, port_of_client, port_of_node
from .._node.rpc import NodeClient
from .._system import systemd
from .._system.errors import HaError
from .._system.json_text import parse_json
from .._system.process import run as _run
from .._system.wait import SYSTEM_CLOCK, wait_until
from . import old_process, port_forwards
from .network import read_published_ports
from .record import ADOPTED, AdoptError, load, save

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._system.trusted_path import TrustedPath
    from .._system.wait import Clock
    from .._types.adoption import Peer
    from .record import Adoption, OldProcess

PEER_TIMEOUT_S = 90.0  # reth waits 30 s before each new attempt
_POLL_INTERVAL_S = 2.0


def repair_forwards(directory: TrustedPath, adoption: Adoption, *, check: bool, run: Runner = _run) -> list[str]:
    """Start the forwards that do not run, and return the changes. Raises AdoptError if one does not start.

    A forward on a port that a container publishes is removed: after a reboot, it would keep that container down.
    """
    if adoption.phase != ADOPTED or not adoption.forwards:
        return []
    moved = [adoption.old, *(each.old for each in (adoption.client.components if adoption.client else ()))]
    engine = next(old.engine for old in moved if old.container)
    taken = read_published_ports(run, engine, without=[old.container_name for old in moved])
    changes = []
    for address, target in adoption.forwards.items():
        socket = port_forwards.socket_unit(adoption.unit, address)
        if owner := taken.get(int(address.rpartition(":")[2])):
            changes.append(
                f"Remove the forward at {address}, because container {owner} publishes that port. A container that "
                f"connects there reaches {owner}, not the sequencer."
            )
            if not check:
                port_forwards.remove(adoption.unit, address, run=run)
                kept = {key: value for key, value in adoption.forwards.items() if key != address}
                adoption = save(directory, adoption, forwards=kept)
        elif systemd.active_state(socket, run=run) != "active":
            changes.append(f"Start {socket}.")
            if not check:
                _start_forward(adoption, address, target, run)
    return changes


def _start_forward(adoption: Adoption, address: str, target: str, run: Runner) -> None:
    socket = port_forwards.socket_unit(adoption.unit, address)
    try:
        port_forwards.install(adoption.unit, {address: target}, adoption.subnets, adoption.published, run=run)
    except HaError as exc:
        raise AdoptError(
            f"The sequencer runs in {adoption.service}, but containers cannot reach it at {address}, because {socket} "
            f"did not start: {exc.message.rstrip('.')}. Find what uses the port with 'ss -tlnp sport = "
            f":{address.rpartition(':')[2]}', stop it, and run the playbook again"
        ) from exc


def with_peers(adoption: Adoption, *, in_units: bool, run: Runner = _run) -> Adoption:
    """Return the record with the current peers. A node that does not respond has none, and may still be moved."""
    try:
        return dataclasses.replace(adoption, peers=list_peers(adoption, in_units=in_units, run=run))
    except (HaError, OSError):
        return dataclasses.replace(adoption, peers=())


def list_peers(adoption: Adoption, *, in_units: bool, run: Runner = _run) -> list[Peer]:
    """Return the P2P peers of the node, and of an execution client that moves with it."""
    client = adoption.client
    processes: dict[str, tuple[int | None, set[int]]]
    if in_units:
        processes = {"node": (None, {_read_node_port(NodeClient(adoption.rpc_address))})}
        if client:
            command = systemd.show(client.service, ["ExecStart"], run=run).get("ExecStart", "")
            processes["execution client"] = (None, {port_of_client(command.split())})
    else:
        with old_process.client(adoption.old, run=run) as node:
            port = _read_node_port(node)
        processes = {"node": _locate(adoption.old, port, run)}
        if client:
            processes["execution client"] = _locate(client.old, port_of_client(client.old.arguments), run)
    return [
        {"name": peer["name"], "is_container": peer["is_container"], "of": subject}
        for subject, (pid, ports) in processes.items()
        for peer in PeerTable(pid, run=run).list_own_peers(ports)
    ]


def _read_node_port(node: NodeClient) -> int:
    return port_of_node(node.net_info()["address"]) or 0


def _locate(old: OldProcess, port: int, run: Runner) -> tuple[int | None, set[int]]:
    """Return a process of the old container, if there is one, and a port with the numbers at which it is published."""
    if not old.container:
        return None, {port}
    output = run([old.engine, "inspect", "--type=container", old.container_now]).stdout
    for described in parse_json(output.encode() or b"[]"):
        published = {each.host_port for each in port_bindings(described) if each.container_port == port}
        return int(described["State"]["Pid"]), {port, *published}
    raise AdoptError(f"{old.name} no longer exists")


def wait_for_peers(directory: TrustedPath, *, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> list[Peer]:
    """Return the peers from before the last move that have not reconnected within ``PEER_TIMEOUT_S``.

    Only those stay in the record, so that the next run does not wait for a peer that has left for another reason.
    """
    adoption = load(directory)
    if adoption is None or not adoption.peers:
        return []
    missing = list(adoption.peers)

    def have_returned() -> bool:
        connected = with_peers(adoption, in_units=adoption.phase == ADOPTED, run=run).peers
        missing[:] = [peer for peer in missing if peer not in connected]
        return not missing

    wait_until(have_returned, bool, timeout=PEER_TIMEOUT_S, interval=_POLL_INTERVAL_S, clock=clock)
    # An undo may have begun meanwhile.
    if load(directory) == adoption:
        save(directory, adoption, peers=missing)
    return missing
