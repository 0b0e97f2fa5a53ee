# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the settings in the inventory that a run would newly apply to a cluster.

The inventory is compared with what the members have recorded or installed, so a manual edit is no change. Neither is
a service that only some members lack. Members that are down do not count: the run leaves them alone.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection, Iterator, Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.config import OnDisk
from ...module_utils._types.installed import InstalledSettings
from .._clients.hosts import is_installed, read_hosts, wants_peers
from .._clients.proxy import plan_proxy
from .._clients.rpc_port import find_installed, find_wanted
from .._config.changes import config_states
from .._config.desired import Applied, Inputs
from .._config.snapshot import VARIABLE, Snapshot, as_texts, differing_keys, one_line
from .._config.sources import cluster_configs, inventory_inputs
from .._run.installed import FEATURES, KEPT_SETTINGS
from .._run.registered import Result
from .._run.run import Run


def describe_setting(name: str, value: object) -> str:
    return f"{name}: {json.dumps(value)}"


def find_changed_settings(run: Run) -> list[str]:
    """Return the name of each setting that the run changes, with its new value unless that could be a secret."""
    return [] if run.settings.are_held else _compare_with_members(run)


def find_held_settings(run: Run) -> list[str]:
    """Return the changed settings that the run does not apply, because the inventory has an unknown one."""
    return _compare_with_members(run) if run.settings.are_held else []


def _compare_with_members(run: Run) -> list[str]:
    configs = _available_configs(run)
    reported = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["installed"])
    installed = {name: reported[name] for name in configs if name in reported}
    changes = {key for keys in _changed_inputs(run).values() for key in keys}
    changes.update(_unrecorded_changes(run, configs))
    if installed:
        changes.update(_service_changes(run, installed), _proxy_changes(run, installed.values()), _peering_changes(run))
    return sorted(changes)


def find_settings_left_to_restart(run: Run) -> set[str]:
    """Return the changes that only the leader still lacks. A run without ``restart`` leaves them pending."""
    changed, profiles = _changed_inputs(run), run.profiles
    leader = next((name for name in changed if name in profiles and profiles[name]["node"]["leads"]), None)
    if leader is None:
        return set()
    followers = changed.keys() - {leader}
    wanted = {name: _values_of(inventory_inputs(run, name)) for name in changed}
    return {
        key
        for key in changed[leader]
        if not any(key in changed[name] for name in followers)
        and any(wanted[name].get(key) == wanted[leader].get(key) for name in followers)
    }


def _available_configs(run: Run) -> dict[str, OnDisk]:
    return {name: on_disk for name, on_disk in cluster_configs(run).items() if name not in run.chain["down"]}


def _changed_inputs(run: Run) -> dict[str, list[str]]:
    """Return the changed node settings of each member that has a record of the applied ones."""
    changed = {}
    for name, on_disk in _available_configs(run).items():
        if applied := Applied.of(on_disk):
            changed[name] = differing_keys(_values_of(applied.inputs), _values_of(inventory_inputs(run, name)))
            # Only the action restart turns polling on.
            if applied.inputs.polls_da and not run.settings.get("evnode_da_polling"):
                changed[name].append(describe_setting("evnode_da_polling", value=False))
    return changed


def _values_of(inputs: Inputs) -> dict[str, str]:
    values = {
        **as_texts(inputs.overrides),
        **{f"{VARIABLE}{name}": value for name, value in inputs.environment.items()},
        "evnode_application_flags": json.dumps(list(map(str, inputs.application_flags))),
        "evnode_extra_peers": ",".join(inputs.extra_peers),
    }
    return {one_line(key): value for key, value in values.items()}


def _unrecorded_changes(run: Run, configs: Mapping[str, OnDisk]) -> Iterator[str]:
    """Early versions kept no record, so the members' files stand in for one."""
    if not configs or any(map(Applied.of, configs.values())):
        return
    if any(state["changes"] for state in config_states(run, is_invalid=False).values()):
        yield "the node configuration"


def _service_changes(run: Run, installed: Mapping[str, InstalledSettings]) -> Iterator[str]:
    # A migration installs the services last, and a missing unit is restored.
    finished = [name for name, profile in run.profiles.items() if profile["final"]]
    members = {name: each for name, each in installed.items() if name in finished and each["has_services"]}
    yield from _compare(run, "evnode_watch_port", [each["watch_port"] for each in members.values()])
    configs = cluster_configs(run)
    repairing = [each["self_repair"] for name, each in members.items() if not _has_forced_inclusion(configs[name])]
    yield from _compare(run, "evnode_self_repair", repairing)
    if run.settings.get("evnode_self_repair"):
        yield from _self_repair_changes(run, {name: each for name, each in members.items() if each["self_repair"]})
    # Without the services, a missing firewall is part of an unfinished migration.
    if members or not run.settings.get("evnode_close_raft_ports"):
        yield from _compare(run, "evnode_close_raft_ports", [each["raft_firewall"] for each in installed.values()])


def _self_repair_changes(run: Run, members: Mapping[str, InstalledSettings]) -> Iterator[str]:
    """Yield the settings that the installed self-repair acts on. Otherwise they apply only during a run."""
    unit = run.settings.get("evnode_execution_service")  # a unit that was only found is no change of the inventory
    units = {each["repair_client_unit"] for each in members.values()}
    if unit and units and unit not in units and run.sequencer_profile["execution"]:
        yield describe_setting("evnode_execution_service", unit)
    for name, each in members.items():
        if each["repair_intake_ports"] != (ports := run.settings.get("evnode_intake_ports", name)):
            yield describe_setting("evnode_intake_ports", ports)


def _has_forced_inclusion(on_disk: OnDisk) -> bool:
    """No run installs self-repair with forced inclusion."""
    with contextlib.suppress(HaError):
        if texts := on_disk["raft"]:
            return bool(Snapshot.from_texts(texts).settings().get("da.forced_inclusion_namespace"))
    return False


def _proxy_changes(run: Run, installed: Collection[InstalledSettings]) -> Iterator[str]:
    has_proxy, proxy = [each["client_proxy"] for each in installed], plan_proxy(run)
    is_wanted = run.settings.get("evnode_client_proxy")
    hosts = [host["proxy"] for host in read_hosts(run).values() if "proxy" in host]
    if is_wanted and not proxy.spec and any(host["ports"] is not None for host in hosts):
        return  # the chain has no port that a proxy could intercept
    yield from _compare(run, "evnode_client_proxy", has_proxy)
    if not is_wanted or not any(has_proxy):
        return
    intercepted = [sorted(host["intercepted"]) for host in hosts]
    ports = sorted(proxy.spec["ports"]) if proxy.spec else None
    if ports and ports not in intercepted and not run.settings.is_unset("evnode_proxy_ports"):
        yield describe_setting("evnode_proxy_ports", ports)
    if (rpc := find_wanted(run)) != find_installed(run):
        yield describe_setting("evnode_rpc_port", rpc["port"] if rpc else 0)
    has_filters = [each["local_filters"] for each in installed]
    can_have_filters = proxy.spec["is_peered"] if proxy.spec else run.sequencer_profile["execution"]
    if can_have_filters or not run.settings.get("evnode_proxy_local_filters"):
        yield from _compare(run, "evnode_proxy_local_filters", has_filters)


def _peering_changes(run: Run) -> Iterator[str]:
    hosts, is_peered = read_hosts(run).values(), is_installed(run, "peers")
    if is_peered and not run.settings.get("evnode_execution_peering"):
        yield describe_setting("evnode_execution_peering", value=False)
    can_be_peered = not hosts or any("peer" in host for host in hosts)
    if not is_peered and can_be_peered and wants_peers(run):
        yield describe_setting("evnode_execution_peering", value=True)


def _compare(run: Run, setting: str, installed: Collection[bool | int | None]) -> Iterator[str]:
    """Yield a setting that the inventory turns off on any member, or that no member has with this value.

    ``installed``: the members' values, None if no run can change one.
    """
    wanted, values = run.settings.get(setting), {value for value in installed if value is not None}
    is_new_default = setting in FEATURES and not run.settings.postpones_defaults
    if not values or (setting in KEPT_SETTINGS and run.settings.is_unset(setting) and not is_new_default):
        return
    is_changed = wanted not in values if wanted else any(values)
    if is_changed:
        yield describe_setting(setting, wanted)
