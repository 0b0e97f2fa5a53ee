# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The status of all members as a table."""

from __future__ import annotations

import re
import typing as t

from .._checks.producer import makers_of_blocks, running_as
from .._checks.verify import nodes_beside
from .._model.members import quorum
from .._model.running_nodes import MAX_LAG
from .._settings.addresses import is_address

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._model.chain import StatusRow
    from .._model.status import Status

_COLUMNS = ("member", "role", "height", "behind", "raft_index", "client", "unit", "since")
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
    """Return a row with role and height for each member. ``trouble`` holds sentences about its problems."""
    heights = {name: (status or {}).get("height") for name, status in statuses.items()}
    tip = max((height for height in heights.values() if isinstance(height, int)), default=0)
    writers, other_nodes = (nodes_beside(statuses, may_sign=may_sign) for may_sign in (True, False))
    without_unit = _sequencer_without_unit(statuses)
    rows: list[StatusRow] = []
    for name, status in statuses.items():
        status, height = status or {}, heights[name]
        client = status.get("execution") or {}
        outside = makers_of_blocks(status) if name == without_unit else []
        if outside:
            trouble = [
                f"its node runs {running_as(node)}; run --tags preflight to see how to move it to a systemd unit"
                for node in outside
            ]
        else:
            trouble = [f"POSSIBLE SPLIT BRAIN: {sentence}" for sentence in writers.get(name, [])]
            trouble += [
                f"another process looks like a node, but cannot read the signing key: {sentence}"
                for sentence in other_nodes.get(name, [])
            ]
        if beside := _cluster_beside(name, statuses):
            trouble.insert(0, beside)
        if client.get("syncing"):
            trouble.append("its execution client is syncing from peers instead of from its node")
        if client and tip - client["height"] > MAX_LAG:
            trouble.append(
                f"its execution client is {tip - client['height']} blocks behind, so it cannot produce blocks"
            )
        if "execution" in (status.get("reasons") or {}) and height is not None:
            trouble.append(f"its execution client does not respond: {status['reasons']['execution']}")
        if status.get("raft") and "raft_index" in (status.get("reasons") or {}):
            reason = status["reasons"]["raft_index"]
            trouble.append(f"Raft does not respond, so this member does not count towards the quorum: {reason}")
        for fork in (status.get("history") or {}).get("forks") or []:
            trouble.append(f"has an orphaned block at height {fork['height']}; run --tags verify for details")
        if height is None and status.get("mode") != "absent" and not outside:
            reasons = status.get("reasons") or {}
            trouble.append(str(reasons.get("start") or reasons.get("height") or "no answer"))
        rows.append(
            {
                "member": name,
                "role": _ROLES["single"] if outside else _role(status),
                "height": height,
                "behind": tip - height if isinstance(height, int) else None,
                "raft_index": status.get("raft_index"),
                "client": client.get("height"),
                "unit": _UNIT.get(status.get("unit_active")),
                "since": _span(status["unit_since_s"]) if status.get("unit_since_s") is not None else None,
                "trouble": trouble,
            }
        )
    return rows


def _cluster_beside(name: str, statuses: Mapping[str, Status]) -> str:
    """Return a sentence if this host runs a single sequencer while others are in a cluster; empty otherwise."""
    status = statuses[name] or {}
    members = [other for other, answer in statuses.items() if (answer or {}).get("raft")]
    is_alone = status.get("mode") in ("single", "unmanaged") and status.get("unit_active") and not status.get("raft")
    if not is_alone or not members:
        return ""
    verb = "is in a cluster" if len(members) == 1 else "are in a cluster"
    return (
        f"SPLIT BRAIN: it runs as a single sequencer while {', '.join(members)} {verb}. Stop its unit immediately, "
        "then run --tags preflight to see how to make it a member again"
    )


def producing(rows: Sequence[StatusRow]) -> str:
    """Return a sentence that names the member which makes blocks; empty if it is not clear from a single reading."""
    makers = [row for row in rows if row["role"] in ("leader", _ROLES["single"]) and row["height"] is not None]
    if len(makers) != 1:
        return ""
    (row,) = makers
    role = "is the leader" if row["role"] == "leader" else "is the single sequencer"
    return f"{row['member']} {role}, at height {row['height']}."


def standstill(statuses: Mapping[str, Status], command: str) -> str:
    """Return why no member can be seen to make blocks: none answers, too few run, or none leads; empty if one may.

    ``command``: the command that runs the playbook without tags.
    """
    answers = {name: status or {} for name, status in statuses.items()}
    if not any(status.keys() - {"reasons"} for status in answers.values()):
        return (
            "No member could be queried, so it is unknown whether blocks are being produced. Fix the errors shown "
            "for each host, and run --tags status again."
        )
    members = [name for name, status in answers.items() if status.get("mode") in ("raft", "lost")]
    if not members and not any(status.get("unit_active") or makers_of_blocks(status) for status in answers.values()):
        return "Block production has stopped: no node is running on any reachable host. Start the sequencer's unit."
    if not members or any(status.get("leader") for status in answers.values()):
        return ""
    running = [name for name in members if answers[name].get("unit_active")]
    needed = quorum(len(answers))
    if len(running) >= needed:
        return (
            f"There is no leader, although {len(running)} of {len(answers)} members are running. An election takes a "
            "few seconds."
        )
    return (
        f"Block production has stopped: {len(running)} of {len(answers)} members are running, but a quorum is "
        f"{needed}. To start the stopped members and restore files that another tool has changed, run {command}"
    )


def _sequencer_without_unit(statuses: Mapping[str, Status]) -> str | None:
    """Return the only host on which a node may make blocks, if no unit of a member is active; None otherwise."""
    answers = {name: status or {} for name, status in statuses.items()}
    if any(status.get("unit_active") for status in answers.values()):
        return None
    hosts = [name for name, status in answers.items() if makers_of_blocks(status)]
    return hosts[0] if len(hosts) == 1 else None


def _role(status: Status) -> str | None:
    if status.get("leader") is not None:
        return "leader" if status["leader"] else "follower"
    return _ROLES.get(status.get("mode") or "")


def _span(seconds: float) -> str:
    """Return a duration in its largest fitting unit."""
    for size, name in ((86400, "days"), (3600, "h"), (60, "min")):
        if seconds >= 2 * size:
            return f"{seconds // size:.0f} {name}"
    return f"{seconds:.0f} s"


def table(rows: Sequence[StatusRow]) -> list[str]:
    """Return the lines of a table with a header, and the problems below it. Empty columns are left out."""
    shown = [name for name in _COLUMNS if name == "member" or any(row.get(name) is not None for row in rows)]
    cells = [[name.replace("_", " ") for name in shown]]
    cells += [["-" if row.get(name) is None else str(row.get(name)) for name in shown] for row in rows]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    lines = ["  ".join(cell.ljust(width) for cell, width in zip(line, widths, strict=True)).rstrip() for line in cells]
    # Join the lines of a message: a line break in it could imitate the line of another member.
    return lines + [f"{row['member']}: {' '.join(sentence.split())}" for row in rows for sentence in row["trouble"]]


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
