# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the inventory with what the members have installed: the client proxy, self-repair and the watch port."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.installed import InstalledSettings
from ...module_utils._types.status import Status
from .._clients.proxy import ProxyPlan, format_port_setting, plan_proxy
from .._config.snapshot import Snapshot
from .._config.sources import cluster_readings
from .._findings.finding import ALL, Finding
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import instrumentation_ports, profiles_of
from . import catalog

_REMOVAL = {
    "evnode_client_proxy": "false removes the proxy",
    "evnode_proxy_local_filters": "false sends filters and WebSockets to the leader",
    "evnode_self_repair": "false turns it off",
    "evnode_watch_port": "0 closes the port, or selects 9310 with the proxy or self-repair",
}


def describe_kept_settings(run: Run) -> list[str]:
    """Return the lines of one warning about the installed values that the inventory lacks."""
    kept = [f"{name}: {json.dumps(value)} # {_REMOVAL[name]}" for name, value in run.settings.kept.items()]
    proxy = plan_proxy(run) if run.find_sequencer_profile() else ProxyPlan()  # a second discovery may have failed
    if proxy.spec and (proxy.relayed or proxy.left_out) and run.settings.is_unset("evnode_proxy_ports"):
        change = "a list without a port removes that port"
        if proxy.left_out:
            change = f"{sorted([*proxy.spec['ports'], *proxy.left_out])} intercepts all client ports"
        kept.append(f"{format_port_setting(proxy.spec['ports'])} # {change}")
    if not kept:
        return []
    return [
        "WARNING: The inventory lacks these settings, so the members keep their installed values. Check that it has "
        "its group_vars, or add:",
        *(f"  {line}" for line in kept),
    ]


def installed_reasons(run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Yield one finding for everything that is wanted but absent, because one run installs it all."""
    profiles = profiles_of(statuses)
    # The stage finalize installs the services.
    members = {name: each for name, each in _read_members(run).items() if name in profiles and profiles[name]["final"]}
    problems = []
    if lacks_proxy(run, statuses):
        problems.append("The client proxy is not installed, so transactions that reach a follower may be in no block.")
    if run.settings.get("evnode_self_repair"):
        lacking = [name for name, each in members.items() if each["self_repair"] is False and _can_repair(run, name)]
        if lacking:
            problems.append(f"Self-repair is not installed on {', '.join(lacking)}.")
    port = run.settings.get("evnode_watch_port")
    if port and (lacking := [name for name, each in members.items() if each["watch_port"] not in (port, None)]):
        problems.append(f"Port {port}, for /leader and /metrics, is not set up on {', '.join(lacking)}.")
    if problems:
        yield catalog.NOT_INSTALLED(ALL, " ".join(problems))


def lacks_proxy(run: Run, statuses: Mapping[str, Status]) -> bool:
    """Return whether no member has the wanted proxy, although there is a port that it could intercept."""
    members = _read_members(run)
    if not run.settings.get("evnode_client_proxy") or any(each["client_proxy"] for each in members.values()):
        return False
    found = run.results.parts(Result.VERIFICATION_HEALTH, "proxy_ports")
    ports = [
        set(found[name]) - {*profile["ports"].values(), *instrumentation_ports(profile["effective"])}
        for name, profile in profiles_of(statuses).items()
        if name in members and statuses[name]["height"] is not None and "execution" not in statuses[name]["reasons"]
    ]
    common = set.intersection(*ports) if ports else set()
    return bool(common.intersection(run.settings.get("evnode_proxy_ports") or common))


def _read_members(run: Run) -> dict[str, InstalledSettings]:
    installed = run.results.parts(Result.VERIFICATION_HEALTH, "installed")
    return {name: installed[name] for name in cluster_readings(run) if installed[name]}


def _can_repair(run: Run, name: str) -> bool:
    """No run installs self-repair with forced inclusion. An unreadable configuration has a finding of its own."""
    texts = cluster_readings(run)[name]["raft"]
    with contextlib.suppress(HaError):
        if texts:
            return not Snapshot.from_texts(texts).settings().get("da.forced_inclusion_namespace")
    return False
