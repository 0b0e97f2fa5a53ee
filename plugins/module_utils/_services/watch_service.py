# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove the services of a member: the one that watches it, see ``watch``, and those beside it.

The first has an account of its own.
"""

from __future__ import annotations

import json
import typing as t

from .._member.history import history_path
from .._member.mode import link_path
from .._member.raft_record import record_path, state_directory
from .._node.flags import HIDDEN
from .._node.http_client import HttpError, request
from .._system import systemd, unit_writer
from .._system.errors import HaError
from .._system.host_port import join_address
from .._system.packed import pack
from .._system.paths import MARK
from .._system.process import run as _run
from .._system.procfs import listening_sockets
from .._system.unit_writer import Command
from .._system.wait import SYSTEM_CLOCK, wait_until
from . import da_monitor_service, gone_peer_service, guard_service
from . import install as host_service
from .install import Wanted

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .._member.member import Member
    from .._system.process import Runner
    from .._system.wait import Clock
    from .._watch import daemon as watch  # noqa: F401 - Ansible sends along what it sees imported

_OTHERS = (gone_peer_service, guard_service)
_FOR_METRICS = (da_monitor_service,)
_START_S = 30
"""A busy host may need some time to start a program."""


def install(member: Member, *, check: bool, run: Runner = _run, clock: Clock = SYSTEM_CLOCK) -> list[str]:
    """Install and start the services, and wait until the first one answers; return what was changed."""
    service, node = _service(member), member.profile
    client = (node["execution"] or {}).get("eth_url")
    settings = {
        "listen": member.me["address"],
        "port": member.watch_port or 0,
        "rpc_address": node["rpc_address"],
        "raft_address": member.me["raft_address"],
        "execution_rpc": None if HIDDEN in str(client) else client,  # everybody can read the unit
        "switch": link_path(member.config_dir, member.unit),
        "cluster": _cluster(member),
        "is_lazy": node.get("longest_interval_s", 0) > node["block_time_s"],
        "raft_logs": {
            "cluster": member.cluster["number"],
            "members": {each["node_id"]: each["raft_address"] for each in member.cluster["members"]},
        },
    }
    watching = Wanted(service, pack("_watch.daemon"), unit_text(member.unit, service.program, settings))
    others, unused = ((*_OTHERS, *_FOR_METRICS), ()) if member.watch_port else (_OTHERS, _FOR_METRICS)
    installed = host_service.install([watching, *(other.wanted(member) for other in others)], check=check, run=run)
    removed = host_service.remove([other.service(member) for other in unused], check=check, run=run)
    if service.name in installed.running and member.watch_port:
        _await_answer(member, service.name, run, clock)
    return [*installed.changes, *removed]


def unit_text(watched_unit: str, program: str, settings: Mapping[str, t.Any]) -> str:
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", f"Failover and health monitor for {watched_unit}"),
                ("After", "network-online.target"),
                ("Wants", "network-online.target"),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("ExecStart", Command([host_service.python(), "-I", program, json.dumps(settings)])),
                ("DynamicUser", "yes"),
                ("StateDirectory", state_directory(watched_unit)),
                ("Restart", "always"),
                ("RestartSec", "2"),
                ("MemoryMax", "256M"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=[MARK],
    )


def _cluster(member: Member) -> dict[str, t.Any] | None:
    """Return the fields of ``standstill.Cluster``.

    None with forced inclusion: there a new leader first reads the DA layer, and each further one would begin that anew.
    """
    node = member.profile
    if ((node.get("effective") or {}).get("da.forced_inclusion_namespace") or {}).get("value"):
        return None
    members = member.cluster["members"]
    position = members.index(member.me)
    return {
        "node_id": member.me["node_id"],
        "others": [other["raft_address"] for other in [*members[position + 1 :], *members[:position]]],
        "block_time_s": node["block_time_s"],
    }


def _await_answer(member: Member, service: str, run: Runner, clock: Clock) -> None:
    address, port = member.me["address"], member.watch_port
    url = f"http://{join_address(address, str(port))}/leader"

    def ask() -> str:
        try:
            reply = request(url, timeout=2, most=1 << 16).body
        except HttpError as exc:
            return exc.reason
        return "" if reply in (b"leader\n", b"not the leader\n") else "another process responds on that port"

    answer = wait_until(ask, lambda trouble: not trouble, timeout=_START_S, interval=0.1, clock=clock)
    if answer.ok:
        return
    reason = answer.last
    if systemd.active_state(service, run=run) != "active" and port in listening_sockets():
        reason = f"port {port} is in use by another process. Stop it, or set evnode_watch_port to a free port."
    raise HaError(f"{service} did not respond at {url} within {_START_S} s: {reason}")


def remove(member: Member, *, check: bool, run: Runner = _run) -> list[str]:
    services = [_service(member), *(other.service(member) for other in (*_OTHERS, *_FOR_METRICS))]
    records = (record_path(member.unit), history_path(member.unit))
    return host_service.remove(services, records=records, check=check, run=run)


def _service(member: Member) -> host_service.Service:
    return host_service.named(f"evnode-watch-{member.unit}", member.unit_dir)
