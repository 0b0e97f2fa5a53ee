# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The status of all members as a table."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from ...module_utils._system.host_port import host_of
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._run.addresses import is_address
from .._run.chain import StatusRow
from .._run.results import UnreadableHost, only_readable
from .._run.running_nodes import block_age_s, height_of, is_aggregator, profiles_of
from .production import find_other_units, sequencer_without_unit

_COLUMNS = (
    "member", "role", "height", "behind", "block_age", "raft_index", "client", "unit", "since", "version", "restart",
)  # fmt: skip
_DA_COLUMNS = ("member", "da_access", "da_submitted", "da_included")
_SERVICE_COLUMNS = ("member", "watch_service", "guard_service", "da_service")
# As in /ip4/127.0.0.1/tcp/7676/p2p/12D3KooW…
_LISTEN_ADDRESS = re.compile(r"/ip[46]/[\w.:]+(/tcp/\d+|/udp/\d+/quic-v1)(?:/p2p/\w+)?")
_UNIT = {True: "active", False: "not active", None: None}
_ROLES: Mapping[str, str] = {
    Mode.UNMANAGED: "single sequencer",
    Mode.SINGLE: "single sequencer",
    Mode.FOLLOWER: "full node",
    Mode.RAFT: "cluster member",
    Mode.ABSENT: "not set up",
    Mode.LOST: "without its configuration",
}


def member_rows(results: Mapping[str, Status | UnreadableHost]) -> list[StatusRow]:
    """Return a row for each member. The health of the chain fills in ``trouble`` and ``restart_pending``."""
    statuses = only_readable(results)
    tip = max(map(height_of, statuses.values()), default=0)
    rows = {name: _row(name, statuses[name], tip) if name in statuses else _empty_row(name) for name in results}
    if not find_other_units(statuses) and (without_unit := sequencer_without_unit(statuses)):
        rows[without_unit]["role"] = _ROLES["single"]
    return list(rows.values())


def rows_from_modes(
    modes: Mapping[str, str | None], heights: Mapping[str, int | None] | None = None
) -> list[StatusRow]:
    """Return rows for members whose nodes were not queried, so that only their modes and perhaps heights are known."""
    known = {name: height for name, height in (heights or {}).items() if height is not None}
    return [
        {
            **_empty_row(name),
            "role": _ROLES.get(mode or ""),
            "height": known.get(name),
            "behind": max(known.values()) - known[name] if name in known else None,
        }
        for name, mode in modes.items()
    ]


def _empty_row(name: str) -> StatusRow:
    return {
        "member": name, "role": None, "height": None, "behind": None, "block_age_s": None, "raft_index": None,
        "client": None, "unit": None, "since": None, "version": None, "restart_pending": False, "da_access": None,
        "da_submitted": None, "da_included": None, "services": {}, "trouble": [],
    }  # fmt: skip


def _row(name: str, status: Status, tip: int) -> StatusRow:
    da = status["da"]
    return {
        **_empty_row(name),
        "role": _role(status),
        "height": status["height"],
        "behind": None if status["height"] is None else tip - status["height"],
        "block_age_s": rounded_age_s(status),
        "raft_index": status["raft_index"],
        "client": status["execution"]["height"] if status["execution"] else None,
        "unit": _UNIT[status["unit_active"]],
        "since": None if status["unit_since_s"] is None else format_duration(status["unit_since_s"]),
        "version": status["version"],
        "da_access": da["access"]["result"] if da and "access" in da else None,
        # A full node does not learn what the leader has submitted: only Raft replicates that.
        "da_submitted": da["submitted"] if da and status["mode"] != Mode.FOLLOWER else None,
        "da_included": da["included"] if da else None,
        "services": status["services"] or {},
    }


def rounded_age_s(status: Status) -> float | None:
    age_s = block_age_s(status)
    return None if age_s is None else round(max(age_s, 0.0), 1)


def _role(status: Status) -> str | None:
    if status["leader"] is not None:
        return "leader" if status["leader"] else "follower"
    if status.get("halt"):
        return "halted"
    if "maintenance" in status and status["maintenance"]["is_on"]:
        return "maintenance"
    if status["mode"] == Mode.UNMANAGED and is_aggregator(status.get("profile")) is False:
        return _ROLES[Mode.FOLLOWER if status["height"] is not None else Mode.ABSENT]
    return _ROLES.get(status["mode"] or "")


def format_duration(seconds: float) -> str:
    """Return a duration in its largest fitting unit."""
    for size, name in ((86400, "days"), (3600, "h"), (60, "min")):
        if seconds >= 2 * size:
            return f"{seconds // size:.0f} {name}"
    return f"{seconds:.0f} s"


def table(rows: Sequence[StatusRow]) -> list[str]:
    """Return the lines of the tables of the nodes, the DA layer and the services. Empty columns are left out."""
    values: list[dict[str, object]] = [
        {
            **row,
            "block_age": None if row["block_age_s"] is None else format_duration(row["block_age_s"]),
            "restart": "pending" if row["restart_pending"] else None,
            **{f"{kind}_service": version for kind, version in row["services"].items()},
        }
        for row in rows
    ]
    has_da = any(row.get("da_submitted") is not None for row in values)
    versions = {", ".join(map(" ".join, row["services"].items())) for row in rows} - {""}
    services = (
        ["", *_format(values, _SERVICE_COLUMNS)] if len(versions) > 1 else [f"Services: {each}" for each in versions]
    )
    return [
        *_format(values, _COLUMNS),
        *(["", *_format(values, _DA_COLUMNS)] if has_da else []),
        *services,
    ]


def _format(values: Sequence[Mapping[str, object]], columns: Sequence[str]) -> list[str]:
    shown = [name for name in columns if name == "member" or any(row.get(name) is not None for row in values)]
    cells = [[name.replace("_", " ") for name in shown]]
    cells += [["-" if row.get(name) is None else str(row.get(name)) for name in shown] for row in values]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    return ["  ".join(cell.ljust(width) for cell, width in zip(line, widths, strict=True)).rstrip() for line in cells]


def full_node_peers(statuses: Mapping[str, Status], addresses: Mapping[str, str]) -> str:
    """Return the value of ``p2p.peers`` for the chain's other full nodes, empty if no node can serve them.

    It lists the single sequencer, or all members. Those that do not respond are taken from the others' peers.
    """
    producers = {
        name: status
        for name, status in statuses.items()
        if status["raft"] or status["mode"] in (Mode.SINGLE, Mode.UNMANAGED)
    }
    peers = []
    for name, status in producers.items():
        # The node reports the address of one of its interfaces.
        transport = _LISTEN_ADDRESS.fullmatch(str(status["p2p_address"] or ""))
        peer_id = str(status["peer_id"] or "")
        if not transport or not peer_id.isalnum():
            continue
        address = addresses[name]
        kind = "dns" if not is_address(address) else "ip6" if ":" in address else "ip4"
        peers.append(f"/{kind}/{address}{transport[1]}/p2p/{peer_id}")
    if any(status["raft"] for status in producers.values()):
        for recorded, host in _list_recorded_peers(statuses).items():
            if not any(peer.endswith(recorded.rpartition("/")[2]) or f"/{host}/" in peer for peer in peers):
                peers.append(recorded)
    return ",".join(peers)


def _list_recorded_peers(statuses: Mapping[str, Status]) -> dict[str, str]:
    """Return the P2P addresses that the members have of each other, each with its host."""
    recorded = {}
    for profile in profiles_of(statuses).values():
        # Reversed, because members are listed before any full node on the same host.
        by_host = {host: peer for peer in reversed(profile["p2p_peers"]) for host in peer.split("/")[2:3]}
        for host in map(host_of, profile["membership"].values()):
            if host in by_host:
                recorded[by_host[host]] = host
    return recorded
