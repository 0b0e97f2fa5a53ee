# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The status of all members as a table."""

from __future__ import annotations

import re
import typing as t

from .._checks.producer import is_aggregator
from .._model.running_nodes import block_age_s
from .._settings.addresses import is_address
from .production import sequencer_without_unit

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._model.chain import StatusRow
    from .._model.status import Status

_COLUMNS = (
    "member", "role", "height", "behind", "block_age", "raft_index", "client", "unit", "since", "version", "restart",
)  # fmt: skip
_DA_COLUMNS = ("member", "da_access", "da_submitted", "da_included")
_SERVICE_COLUMNS = ("member", "watch_service", "guard_service", "da_service")
# As in /ip4/127.0.0.1/tcp/7676/p2p/12D3KooW…
_LISTEN_ADDRESS = re.compile(r"/ip[46]/[\w.:]+(/tcp/\d+|/udp/\d+/quic-v1)(?:/p2p/\w+)?")
_UNIT = {True: "active", False: "not active", None: None}
_ROLES = {
    "unmanaged": "single sequencer",
    "single": "single sequencer",
    "follower": "full node",
    "raft": "cluster member",
    "absent": "not set up",
    "lost": "without its configuration",
}


def members(statuses: Mapping[str, Status]) -> list[StatusRow]:
    """Return a row for each member. The health of the chain fills in ``trouble`` and ``restart_pending``."""
    statuses = {name: status or {} for name, status in statuses.items()}
    tip = max((status.get("height") or 0 for status in statuses.values()), default=0)
    without_unit = sequencer_without_unit(statuses)
    return [
        {
            "member": name,
            "role": _ROLES["single"] if name == without_unit else _role(status),
            "height": status.get("height"),
            "behind": None if status.get("height") is None else tip - status["height"],
            "block_age_s": rounded_age_s(status),
            "raft_index": status.get("raft_index"),
            "client": (status.get("execution") or {}).get("height"),
            "unit": _UNIT.get(status.get("unit_active")),
            "since": _span(status["unit_since_s"]) if status.get("unit_since_s") is not None else None,
            "version": status.get("version"),
            "restart_pending": False,
            "da_access": (status.get("da") or {}).get("access", {}).get("result"),
            # Only Raft tells a follower what the leader has submitted.
            "da_submitted": None if status.get("mode") == "follower" else (status.get("da") or {}).get("submitted"),
            "da_included": (status.get("da") or {}).get("included"),
            "services": status.get("services") or {},
            "trouble": [],
        }
        for name, status in statuses.items()
    ]


def rounded_age_s(status: Status) -> float | None:
    age_s = block_age_s(status)
    return None if age_s is None else round(max(age_s, 0.0), 1)


def _role(status: Status) -> str | None:
    if status.get("leader") is not None:
        return "leader" if status["leader"] else "follower"
    if status.get("mode") == "unmanaged" and is_aggregator(status.get("profile") or {}) is False:
        return _ROLES["follower" if status.get("height") is not None else "absent"]
    return _ROLES.get(status.get("mode") or "")


def _span(seconds: float) -> str:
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
            "block_age": None if row["block_age_s"] is None else _span(row["block_age_s"]),
            "restart": "pending" if row["restart_pending"] else None,
            **{f"{kind}_service": version for kind, version in row["services"].items()},
        }
        for row in rows
    ]
    has_da = any(row.get("da_submitted") is not None for row in values)
    has_services = any(row["services"] for row in rows)
    return [
        *_format(values, _COLUMNS),
        *(["", *_format(values, _DA_COLUMNS)] if has_da else []),
        *(["", *_format(values, _SERVICE_COLUMNS)] if has_services else []),
    ]


def _format(values: Sequence[Mapping[str, object]], columns: Sequence[str]) -> list[str]:
    shown = [name for name in columns if name == "member" or any(row.get(name) is not None for row in values)]
    cells = [[name.replace("_", " ") for name in shown]]
    cells += [["-" if row.get(name) is None else str(row.get(name)) for name in shown] for row in values]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    return ["  ".join(cell.ljust(width) for cell, width in zip(line, widths, strict=True)).rstrip() for line in cells]


def full_node_peers(statuses: Mapping[str, Status], addresses: Mapping[str, str]) -> str:
    """Return the value of ``p2p.peers`` for the chain's other full nodes, empty if no node can serve them.

    It names the members of the cluster, or the single sequencer, and only those that answer.
    """
    makers = {
        name: status
        for name, status in statuses.items()
        if status and (status.get("raft") or status.get("mode") in ("single", "unmanaged"))
    }
    peers = []
    for name, status in makers.items():
        # The node names the address of one of its interfaces.
        transport = _LISTEN_ADDRESS.fullmatch(str(status.get("p2p_address") or ""))
        peer_id = str(status.get("peer_id") or "")
        if not transport or not peer_id.isalnum():
            continue
        address = addresses[name]
        kind = "dns" if not is_address(address) else "ip6" if ":" in address else "ip4"
        peers.append(f"/{kind}/{address}{transport[1]}/p2p/{peer_id}")
    return ",".join(peers)
