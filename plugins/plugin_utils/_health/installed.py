# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the inventory with what the members have installed: the client proxy, self-repair and the watch port."""

from __future__ import annotations

import contextlib
import typing as t
from collections.abc import Iterator, Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.installed import InstalledSettings
from ...module_utils._types.mode import Mode
from ...module_utils._types.status import Status
from .._clients.proxy import ProxyPlan, format_port_setting, implies_loopback_ports, plan_proxy
from .._clients.rpc_port import find_installed
from .._config.snapshot import Snapshot
from .._config.sources import cluster_configs
from .._findings.finding import ALL, Finding
from .._findings.typed_command import typed_command
from .._run.installed import FEATURES
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import instrumentation_ports, profiles_of
from . import catalog


def describe_kept_settings(run: Run) -> list[str]:
    """Return the lines of one warning about the installed values that the inventory lacks."""
    kept = []
    if port := run.settings.kept_watch_port:
        kept.append(f"evnode_watch_port: {port} # 0 selects 9310, or closes the port without the proxy and self-repair")
    proxy = plan_proxy(run) if run.find_sequencer_profile() else ProxyPlan()  # a second discovery may have failed
    has_unnamed = proxy.relayed and not implies_loopback_ports(run)
    if proxy.spec and (has_unnamed or proxy.left_out) and run.settings.is_unset("evnode_proxy_ports"):
        change = "a list without a port removes that port"
        if proxy.left_out:
            change = f"{sorted([*proxy.spec['ports'], *proxy.left_out])} intercepts all client ports"
        kept.append(f"{format_port_setting(proxy.spec['ports'])} # {change}")
    if (rpc := find_installed(run)) and run.settings.is_unset("evnode_rpc_port") and not run.balancers:
        source = "the group evnode_load_balancers, or " if rpc["is_private"] else ""
        kept.append(f"{source}evnode_rpc_port: {rpc['port']} # 0 closes the port")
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
    problems = {}
    if lacks_proxy(run, statuses):
        problems["evnode_client_proxy"] = (
            "The client proxy is not installed, so transactions that reach a follower may be in no block."
        )
    if run.settings.wanted("evnode_self_repair"):
        lacking = [name for name, each in members.items() if each["self_repair"] is False and _can_repair(run, name)]
        if lacking:
            problems["evnode_self_repair"] = f"Self-repair is not installed on {', '.join(lacking)}."
    port = run.settings.get("evnode_watch_port")
    if port and (lacking := [name for name, each in members.items() if each["watch_port"] not in (port, None)]):
        problems["evnode_watch_port"] = f"Port {port}, for /leader and /metrics, is not set up on {', '.join(lacking)}."
    message = " ".join(problems.values())
    if postponed := [name for name in FEATURES if name in problems and _is_left_to_migrate(run, name)]:
        turned_off = " and ".join(f"'{name}: false'" for name in postponed)
        remedy = f"To do without, add {turned_off} to the inventory. Otherwise, run {typed_command()}"
        yield catalog.NOT_INSTALLED(ALL, message, remedy, command="migrate")
    elif problems:
        yield catalog.NOT_INSTALLED(ALL, message)


def _is_left_to_migrate(run: Run, feature: str) -> bool:
    """A repair installs what the inventory names, and what another member has."""
    key: t.Literal["client_proxy", "self_repair"] = "client_proxy" if feature == FEATURES[0] else "self_repair"
    return run.settings.is_unset(feature) and not any(each[key] for each in _read_members(run).values())


def unfinished_migration_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    """Report members that have not been through the stage finalize."""
    profiles = profiles_of(statuses)
    if names := [name for name, each in profiles.items() if each["mode"] == Mode.RAFT and not each["final"]]:
        message = f"The migration is unfinished: the final Raft timeouts and peers are missing on {', '.join(names)}."
        yield catalog.MIGRATION_UNFINISHED(ALL, message)


def lacks_proxy(run: Run, statuses: Mapping[str, Status]) -> bool:
    """Return whether no member has the wanted proxy, although there is a port that it could intercept."""
    members = _read_members(run)
    if not run.settings.wanted("evnode_client_proxy") or any(each["client_proxy"] for each in members.values()):
        return False
    found = run.results.parts(Result.VERIFICATION_HEALTH, lambda each: each["proxy_ports"])
    ports = [
        set(found.get(name, ())) - {*profile["ports"].values(), *instrumentation_ports(profile["effective"])}
        for name, profile in profiles_of(statuses).items()
        if name in members and statuses[name]["height"] is not None and "execution" not in statuses[name]["reasons"]
    ]
    common = set.intersection(*ports) if ports else set()
    return bool(common.intersection(run.settings.get("evnode_proxy_ports") or common))


def _read_members(run: Run) -> dict[str, InstalledSettings]:
    installed = run.results.parts(Result.VERIFICATION_HEALTH, lambda each: each["installed"])
    return {name: installed[name] for name in cluster_configs(run) if name in installed}


def _can_repair(run: Run, name: str) -> bool:
    """No run installs self-repair with forced inclusion. An unreadable configuration has a finding of its own."""
    texts = cluster_configs(run)[name]["raft"]
    with contextlib.suppress(HaError):
        if texts:
            return not Snapshot.from_texts(texts).settings().get("da.forced_inclusion_namespace")
    return False
