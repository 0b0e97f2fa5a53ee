# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit of the watch service, which has an account of its own."""

from __future__ import annotations

import json
import os
import typing as t

from .._member.mode import link_path
from .._member.raft_record import state_directory
from .._node.da_progress import MIN_SUBMIT_TIMEOUT_S
from .._node.flags import HIDDEN
from .._node.http_client import HttpError, request
from .._node.pending_limit import limit_of
from .._proxy.client_proxy import read_proxy
from .._records.node import find_settings
from .._system import systemd
from .._system.accounts import create_account
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.packed import pack
from .._system.paths import FIRST_DROP_IN
from .._system.procfs import listening_sockets
from .._system.service_names import WATCH, service_name, watch_user
from .._system.trusted_path import join, parent
from .._system.wait import wait_until
from . import install

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._system.process import Runner
    from .._system.wait import Clock
    from .._watch import daemon  # noqa: F401 - Ansible sends only the files that it sees imported

_START_TIMEOUT_S = 30
_MAX_AWAITED_BLOCK_S = 5.0
"""A drain and a new leader's first block take up to five block times, and the proxy holds a request for 28 s."""


def locate(member: Member) -> install.Service:
    return install.locate_service(WATCH, member)


def ensure_account(member: Member, *, check: bool) -> str | None:
    """Create the account by which the Raft firewall recognizes the service. Return its name, None if that fails."""
    user = watch_user(member.unit)
    try:
        create_account(user, user, "/nonexistent", check=check)
    except HaError:
        # The cluster needs its services anyway. This one then gets a dynamic user, and the Raft firewall warns.
        return None
    return user


def build_spec(member: Member, *, user: str | None = None) -> install.ServiceSpec:
    service, node = locate(member), member.profile
    client = (node["execution"] or {}).get("eth_url")
    is_lazy = node.get("longest_interval_s", 0) > member.block_time_s
    config = {
        "listen": member.me["address"],
        "port": member.watch_port or 0,
        "rpc_address": node["rpc_address"],
        "raft_address": member.me["raft_address"],
        "execution_rpc": None if HIDDEN in str(client) else client,  # every account can read the unit
        "switch": link_path(member.config_dir, member.unit),
        "cluster": _describe_cluster(member),
        "is_lazy": is_lazy,
        "waits_for_block": not (is_lazy or has_forced_inclusion(member) or member.block_time_s > _MAX_AWAITED_BLOCK_S),
        "raft_logs": {
            "cluster": member.cluster["number"],
            "members": {each["node_id"]: each["raft_address"] for each in member.cluster["members"]},
        },
        "others": {other["name"]: other["raft_address"] for other in member.others},
        "p2p_port": find_settings(member.unit, member.config_dir).p2p_port,
    }
    if client and not config["execution_rpc"]:
        config["has_execution_client"] = True
    if limit := limit_of(node):
        resume_s = max(node.get("longest_interval_s", 0), member.block_time_s)
        config["pending_limit"] = {
            "blocks": limit,
            "submit_timeout_s": node.get("submit_timeout_s", MIN_SUBMIT_TIMEOUT_S),
            "resume_s": resume_s,
        }
    if not _is_sequencer_host(member):
        config["is_sequencer_host"] = False
    if (proxy := read_proxy(member.unit)) and proxy.watch_port != member.watch_port:
        config["previous_port"] = proxy.watch_port
    settings = [
        *([("User", user)] if user else []),
        ("DynamicUser", "yes"),  # also with a fixed account, for its sandbox and the path of the state directory
        ("StateDirectory", state_directory(member.unit)),
        ("RuntimeDirectory", service_name(WATCH, member.unit)),
        ("RestartSec", "2"),
        ("MemoryMax", "256M"),
        # Each scrape starts threads. glibc spreads them over its arenas, and every arena keeps the memory of a scrape.
        ("Environment", "MALLOC_ARENA_MAX=1"),
    ]
    description = f"Failover and health monitor for {member.unit}"
    unit = install.render_daemon_unit(description, service, json.dumps(config), settings)
    return install.ServiceSpec(service, pack("_watch.daemon"), unit)


def _is_sequencer_host(member: Member) -> bool:
    """Return whether this host has the sequencer's original unit, whichever host the inventory names by now."""
    if os.path.exists(join(parent(member.last_drop_in), FIRST_DROP_IN)):
        return False
    return bool(member.me.get("sequencer")) or os.path.exists(member.last_drop_in)


def has_forced_inclusion(member: Member) -> bool:
    """A new leader of such a chain first reads the DA layer, and each further leader would start over."""
    node = member.profile
    of_sequencer = (node.get("effective") or {}).get("da.forced_inclusion_namespace")
    return bool(node.get("has_forced_inclusion", of_sequencer and of_sequencer["value"]))


def _describe_cluster(member: Member) -> dict[str, t.Any] | None:
    """Return the fields of ``stalled_leader.Cluster``, or None if the service must not trigger elections."""
    if has_forced_inclusion(member):
        return None
    members = member.cluster["members"]
    position = members.index(member.me)
    return {
        "node_id": member.me["node_id"],
        "others": [other["raft_address"] for other in [*members[position + 1 :], *members[:position]]],
        "block_time_s": member.profile["block_time_s"],
    }


def wait_for_http(member: Member, run: Runner, clock: Clock) -> None:
    """Wait until the service responds at ``/leader``."""
    service, address, port = locate(member).name, member.me["address"], member.watch_port
    url = f"http://{join_address(address, str(port))}/leader"

    def find_error() -> str | None:
        try:
            reply = request(url, timeout=2, max_bytes=1 << 16).body
        except HttpError as exc:
            return exc.reason
        return None if reply in (b"leader\n", b"not the leader\n") else "another process responds on that port"

    result = wait_until(find_error, lambda error: not error, timeout=_START_TIMEOUT_S, interval=0.1, clock=clock)
    if result.ok:
        return
    reason = result.last
    if systemd.active_state(service, run=run) != "active" and port in listening_sockets():
        reason = f"port {port} is in use by another process. Stop it, or set evnode_watch_port to a free port."
    raise HaError(f"{service} did not respond at {url} within {_START_TIMEOUT_S} s: {reason}")
