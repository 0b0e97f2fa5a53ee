# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import contextlib
import ipaddress
import typing as t

from .._facts.discovery import fingerprints
from .._handover import launch
from .._handover.settings import Settings
from .._member.member import profile_of
from .._member.store import member_path
from .._system.errors import HaError
from .call import Call

SPEC: dict[str, dict[str, t.Any]] = {
    "to": {"type": "str", "choices": ["cluster", "single"], "required": True},
    "run": {"type": "str", "required": True},
    "key": {"type": "str", "required": True, "no_log": True},
    "member": {"type": "str", "required": True},
    "members": {"type": "list", "elements": "dict", "required": True},
    "port": {"type": "int", "required": True},
    "away": {"type": "int", "default": 0},
    "trust": {"type": "bool", "default": False},
    "floor": {"type": "int", "default": 0},
    "profile": {"type": "dict", "required": True},
    "raft_dir": {"type": "path", "required": True},
    "cluster": {"type": "int", "required": True},
    "intake_ports": {"type": "list", "elements": "int", "default": []},
    "health": {"type": "float", "required": True},
}


def settings_of(params: dict[str, t.Any]) -> Settings:
    """Convert the module's options to the settings of the handover. Raises HaError if they contradict each other."""
    node = profile_of(params["member"], params.pop("profile"), params["members"])
    settings = {name: value for name, value in params.items() if name != "key"}
    members = {member["name"]: member for member in params["members"]}
    sequencer_ids = [member["node_id"] for member in params["members"] if member["sequencer"]]
    if params["member"] not in members or len(sequencer_ids) != 1:
        raise HaError(
            f"The members must include {params['member']} and exactly one sequencer, but they are {', '.join(members)}"
        )
    if len(params["key"]) < 32:
        raise HaError("The one-time key is too short: it must have at least 32 characters")
    # A slow chain takes longer to make the last block, and a lazy chain may have no transactions for it.
    idle = max(0.0, node["longest_interval_s"] - node["block_time_s"])
    settings["limits"] = {"freeze": 30 + 3 * node["block_time_s"] + node["scrape_interval_s"] + idle}
    settings.update(lazy=idle > 0, intake_required=bool(settings["intake_ports"]))
    settings["intake_ports"] = settings["intake_ports"] or node["client_ports"]
    if params["to"] == "single":
        # Every node restarts before members agree, so allow the time that a node may take to become healthy.
        settings["limits"]["agree"] = params["health"]
    of_sequencer = next(member["address"] for member in params["members"] if member["sequencer"])
    settings.update(
        member=members[params["member"]]["node_id"],
        coordinator=sequencer_ids[0],
        members={member["node_id"]: member["address"] for member in members.values()},
        raft_address=members[params["member"]]["raft_address"],
        unit=node["unit"],
        rpc_address=node["rpc_address"],
        store_paths=[node["db_path"], member_path(node["db_path"])],
        listen=listen_addresses(node, of_sequencer=of_sequencer, of_member=members[params["member"]]["address"]),
        execution_rpc=(node["execution"] or {}).get("eth_url") or "",
        scrape_interval=node["scrape_interval_s"],
        block_time=node["block_time_s"],
        fingerprints=fingerprints(
            node["binary"], node["home"], node["signer"]["path"], node["user"], node["group"], node["unit"]
        ),
    )
    return Settings.load(settings)


def listen_addresses(node: dict[str, t.Any], *, of_sequencer: str, of_member: str) -> list[str]:
    """Return the ``host:port`` at which this member's node listens for RPC, and for P2P over TCP.

    ``node`` is the sequencer's profile. The address of the sequencer's host in it is replaced with the member's own.
    """
    rpc, p2p = (str(node["effective"][key]["value"]) for key in ("rpc.address", "p2p.listen_address"))
    host, _colon, port = rpc.rpartition(":")
    endpoints = [({"": "0.0.0.0", "localhost": "127.0.0.1"}.get(host, host.strip("[]")), port)]
    _root, _family, p2p_host, transport, p2p_port, *_rest = f"{p2p}/////".split("/")
    if transport == "tcp":
        endpoints.append((p2p_host, p2p_port))
    addresses = []
    for host, port in endpoints:
        with contextlib.suppress(ValueError):  # a host name, which only the node resolves
            ipaddress.ip_address(host)
            host = of_member if host == of_sequencer else host
            addresses.append(f"[{host}]:{port}" if ":" in host else f"{host}:{port}")
    return addresses


def main() -> None:
    module = Call(argument_spec=SPEC)
    try:
        settings = settings_of(dict(module.params))
        started = launch.start(settings, module.params["key"])
        module.exit_json(changed=started, receipt=launch.follow(settings))
    except HaError as exc:
        module.fail_json(msg=exc.message)
