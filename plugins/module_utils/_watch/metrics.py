# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The member's Prometheus metrics. Those of ev-node cover neither Raft, nor block hashes, nor the execution client."""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
import typing as t

from .._member import disks
from .._member.guard_state import CANNOT_KILL, UNGUARDED_HEIGHT, guard_directory, read_height, read_status
from .._member.maintenance import is_kept_stopped
from .._member.node_memory import read_node_memory
from .._member.rules_record import read_record
from .._node.da_progress import included_height, submitted_height
from .._node.execution import ExecutionClient
from .._node.raft_probe import query_member
from .._node.rpc import NodeClient
from .._proxy.proxy_probe import is_serving
from .._proxy.service_probe import SLOW_S
from .._records import lock
from .._self_repair import access as da_monitor
from .._self_repair.backoff import read_backoff
from .._system.daemon import VERSION
from .._system.duties import read_failed_duties
from .._system.errors import HaError, printable
from .._system.paths import lock_path
from .._system.service_names import DA_MONITOR, DAEMONS, GUARD, WATCH
from .leader import read_role

if t.TYPE_CHECKING:
    from .._member.history import History
    from .client_probe import ClientProbe
    from .config import WatchConfig
    from .link_probe import LinkProbe
    from .reach_probe import ReachProbe

_RPC_TIMEOUT_S = 1.0
_TOTAL_TIMEOUT_S = 3.0  # Prometheus times out after 5 s
_RAFT_TIMEOUT_S = 2.5  # the response waits for up to two flushes, and self-repair for 3 s
_CHECKPOINT_INTERVAL = 100
"""The hash of every block at a multiple of this height is a metric: if it differs between members, they have forked."""
_READ_ERRORS = (HaError, OSError, ValueError, KeyError, TypeError, AttributeError)
_last_chain_ids: dict[str, str] = {}
"""By RPC address. If the label were missing while the node is down, each crash would start new series and alerts."""

HELP = {
    "up": "1 if the node responds.",
    "leader": "1 if this member is the leader, which produces the blocks.",
    "height": "Height of the latest block in the member's block store.",
    "last_block_seconds": "Unix time of the latest block, in seconds.",
    "da_included_height": "Latest height included in the data availability layer.",
    "da_submitted_height": "Height up to which the leader has submitted headers and data to the DA layer.",
    "da_can_publish": "1 if the member's DA node accepts its token for submissions, and the account has funds.",
    "da_balance_utia": "Balance of the account that pays for the member's submissions, in utia.",
    "da_node_usable": "With self-repair: 1 if the access test has found no problem, and the DA node has a new block.",
    "repair_slot_blocks": "With self-repair: a third of the blocks in a member's turn. All members need the same.",
    "repair_suspended": "1 if a run, a backup, or an unfinished rotation or upgrade keeps self-repair from acting.",
    "run_lock_age_seconds": f"Time since a run last renewed its lock on this member. It expires at {lock.EXPIRY_S}.",
    "memory_anonymous_bytes": "Anonymous memory of the processes in the node's unit.",
    "memory_available_bytes": "How much more memory the node can get from the host, within its cgroup limits.",
    "disk_available_bytes": "Free space on a file system that the node, its execution client or a service writes to.",
    "disk_size_bytes": "Size of that file system.",
    "raft_term": "Raft term; increases with each election.",
    "raft_index": "Last index in the Raft log. A member can have all blocks and still lack entries of the log.",
    "maintenance": "1 if this member is stopped for maintenance, or by a halt of the chain.",
    "proxy_serving": "1 if requests through this member's proxy get an answer, and it is not cut off from the cluster.",
    "clients_unanswered_seconds": "For how long such requests have got no answer, not counting planned holds.",
    "can_serve_clients": "1 if this member's own proxy and application answer, as they must if it leads.",
    "client_transfer_term": "With self-repair: the term in which another member took over this one's failing clients.",
    "port_reachable": "0 if this member's last two connections to this port of another member have failed.",
    "client_up": "1 if the execution client responds.",
    "client_height": "Height of the execution client's latest block.",
    "client_rules": "First 48 bits of the digest of the chain rules that the execution client has loaded.",
    "fork_height": "Latest height at which this member's block is not the parent of the next block, 0 if none.",
    "guard_seconds": "Unix time at which this member's guard last read the Raft log.",
    "guard_raft_log_readable": "1 if this member's guard can read the Raft log that the node writes.",
    "service_info": "Always 1. The labels have the name and the version of each of the collection's services.",
    "service_failed_duties": "How many duties of the service have failed with an unexpected error in the last 10 min.",
    "unguarded_height": "Latest height at which this member led and may have been missing a block, 0 if none.",
    "checkpoint": f"First 48 bits of the hash of the latest block at a multiple of {_CHECKPOINT_INTERVAL}.",
}


def render_metrics(
    config: WatchConfig,
    history: History | None = None,
    clients: ClientProbe | None = None,
    reach: ReachProbe | None = None,
    link: LinkProbe | None = None,
) -> str:
    """Return the member's metrics in Prometheus' text format, without those that could not be read.

    ``history``: the result of the orphaned block detection.
    """
    values: dict[str, t.Any] = {"up": 0, "maintenance": int(is_kept_stopped(config.unit))}
    chain, label = _last_chain_ids.get(config.rpc_address, ""), ""

    def node() -> dict[str, t.Any]:
        nonlocal chain, label
        client = NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S, total=_TOTAL_TIMEOUT_S)
        state = client.state()
        chain = _last_chain_ids[config.rpc_address] = _escape_label(str(state["chain_id"]))
        last = state["height"] // _CHECKPOINT_INTERVAL * _CHECKPOINT_INTERVAL
        label = f'height="{last}"'
        digest = client.hash_of(last) if last else None
        return {
            "up": 1,
            "height": state["height"],
            "last_block_seconds": client.block(state["height"])["time_ns"] / 1e9 if state["height"] else None,
            "checkpoint": int(digest[:12], 16) if digest else None,
            "fork_height": max((fork.height for fork in history.forks), default=0) if history else None,
        }

    def da() -> dict[str, t.Any]:
        client = NodeClient(config.rpc_address, timeout=_RPC_TIMEOUT_S, total=_TOTAL_TIMEOUT_S)
        return {"da_included_height": included_height(client), "da_submitted_height": submitted_height(client)}

    def da_access() -> dict[str, t.Any]:
        return da_monitor.read_metrics(da_monitor.runtime_directory(config.unit))

    def memory() -> dict[str, t.Any]:
        found = read_node_memory(config.unit)
        return {"memory_anonymous_bytes": found.anonymous, "memory_available_bytes": found.available}

    def raft() -> dict[str, t.Any]:
        member = query_member(config.raft_address, timeout=_RAFT_TIMEOUT_S)
        return {"raft_term": member.term, "raft_index": member.last_index}

    def guard() -> dict[str, t.Any]:
        directory = guard_directory(config.unit)
        # A guard that cannot kill the node counts as down, so that EvnodeUnguarded fires.
        seen_at = None if os.path.exists(os.path.join(directory, CANNOT_KILL)) else os.stat(directory).st_mtime
        return {"guard_seconds": seen_at, "unguarded_height": read_height(directory, UNGUARDED_HEIGHT)}

    def guard_raft_log() -> dict[str, t.Any]:
        status = read_status(guard_directory(config.unit))
        return {"guard_raft_log_readable": int(status.raft_log_error is None) if status else None}

    def proxy() -> dict[str, t.Any]:
        unanswered_s = max(clients.read_unanswered_s().values(), default=None) if clients else None
        serving = (unanswered_s or 0) < SLOW_S and is_serving(config.unit)
        if serving and link and link.is_cut_off:
            serving = False
        found = {
            "proxy_serving": serving,
            "clients_unanswered_seconds": unanswered_s,
            "can_serve_clients": reach.can_serve if reach else None,
        }
        return {name: int(value) for name, value in found.items() if value is not None}

    def repair() -> dict[str, t.Any]:
        return {"client_transfer_term": read_backoff(config.unit).transfer_term}

    def run_lock() -> dict[str, t.Any]:
        age_s = lock.read_age_s(lock_path(config.unit))
        return {"run_lock_age_seconds": None if age_s is None else int(age_s)}

    def suspension() -> dict[str, t.Any]:
        return {"repair_suspended": int(lock.find_suspension(lock_path(config.unit)) is not None)}

    def client() -> dict[str, t.Any]:
        newest = ExecutionClient(str(config.execution_rpc), timeout=_RPC_TIMEOUT_S).block(None)
        return {"client_up": 1, "client_height": newest["height"]}

    def rules() -> dict[str, t.Any]:
        return {"client_rules": read_record(config.unit).fingerprint}

    def read_part(read: t.Callable[[], dict[str, t.Any]]) -> dict[str, t.Any]:
        try:
            return {name: value for name, value in read().items() if value is not None}
        except _READ_ERRORS:
            return {}

    def role() -> dict[str, t.Any]:
        return {"leader": int(read_role(config) is not None)}

    parts = [role, node, da, da_access, memory, raft, guard, guard_raft_log, proxy, repair, run_lock, suspension]
    if config.execution_rpc or config.has_execution_client:
        parts.append(rules)
    if config.execution_rpc:
        values["client_up"] = 0
        parts.append(client)
    # In parallel, so that Prometheus gets a response in time even if one source hangs.
    with concurrent.futures.ThreadPoolExecutor(len(parts)) as pool:
        for part in pool.map(read_part, parts):
            values.update(part)
    # By metric, the additional labels and the value of each series.
    series = {name: {label if name == "checkpoint" else "": value} for name, value in values.items()}
    series["service_info"] = {
        f'service="{kind}",version="{_escape_label(text)}"': 1 for kind, text in _read_versions(config).items()
    }
    for (peer, target), is_open in reach.reachable.items() if reach else ():
        port_labels = f'peer="{_escape_label(peer)}",port="{target.port}",purpose="{target.purpose}"'
        series.setdefault("port_reachable", {})[port_labels] = int(is_open)
    with contextlib.suppress(*_READ_ERRORS):
        for disk in disks.read_for_metrics(config.unit):
            path_label = f'path="{_escape_label(disk["path"])}"'
            series.setdefault("disk_available_bytes", {})[path_label] = disk["free"]
            series.setdefault("disk_size_bytes", {})[path_label] = disk["total"]
    for kind in DAEMONS:
        with contextlib.suppress(*_READ_ERRORS):
            if (failed := read_failed_duties(kind, config.unit)) is not None:
                series.setdefault("service_failed_duties", {})[f'service="{kind}"'] = len(failed)
    lines = []
    for name, samples in series.items():
        lines += [f"# HELP evnode_ha_{name} {HELP[name]}", f"# TYPE evnode_ha_{name} gauge"]
        for own_labels, value in samples.items():
            # Alerts use the last value of "maintenance", so it has to stay one series, also after a reboot.
            chain_label = f'chain_id="{chain}"' if chain and name != "maintenance" else ""
            labels = ",".join(filter(None, (chain_label, own_labels)))
            lines.append(f"evnode_ha_{name}{{{labels}}} {value}" if labels else f"evnode_ha_{name} {value}")
    return "\n".join([*lines, ""])


def _read_versions(config: WatchConfig) -> dict[str, str]:
    """Return the version of each service that reports one."""
    versions = {WATCH: VERSION}
    with contextlib.suppress(*_READ_ERRORS):
        if status := read_status(guard_directory(config.unit)):
            versions[GUARD] = status.version
    with contextlib.suppress(*_READ_ERRORS):
        versions[DA_MONITOR] = da_monitor.read_version(da_monitor.runtime_directory(config.unit))
    return versions


def _escape_label(text: str) -> str:
    """Return untrusted text as the value of a label, with the escapes of Prometheus' text format."""
    return printable(text).replace("\\", "\\\\").replace('"', '\\"')
