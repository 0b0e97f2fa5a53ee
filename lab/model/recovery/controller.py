# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the collection's decisions for a command, on the results of simulated hosts."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS, decide
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from lab.model.recovery import readings
from lab.model.recovery.readings import Result, View
from lab.model.recovery.world import UP, World

Views = tuple[View | None, ...]

_SETTINGS = "model_settings"
_MODULES: Mapping[str, Callable[[View], Result]] = {
    "rollback_status": readings.node_status_info,
    "verification_health": readings.node_status_info,
    "verification_reference": readings.node_status_info,
    "verification_current": readings.node_status_info,
    "verification_status": readings.node_status_info,
    "recovery_recorded": readings.outage_info,
    "recovery_outage": readings.outage_info,
    "halt_software": readings.halt_inspected,
}
"""The module whose result each variable has, for the variables that the modelled decisions need."""


class Command(NamedTuple):
    """A playbook, and its extra variables without their prefix."""

    playbook: str
    settings: tuple[tuple[str, str], ...] = ()

    @classmethod
    def of(cls, playbook: str, **settings: str) -> Command:
        return cls(playbook, tuple(sorted((name, value) for name, value in settings.items() if value)))

    def get(self, name: str) -> str:
        return next((value for key, value in self.settings if key == name), "")

    @property
    def lost(self) -> list[str]:
        return self.get("rollback_lost").replace(",", " ").split()

    def __str__(self) -> str:
        return " ".join([self.playbook, *(f"-e evnode_{name}={value}" for name, value in self.settings)])


class RefusedError(Exception):
    """A decision or a module has ended the run with this message."""


class _Inventory(NamedTuple):
    sequencer: str
    addresses: tuple[tuple[str, str], ...]


class _Discovery(NamedTuple):
    """The input of discovery, and thereby the key of its results."""

    command: Command
    inventory: _Inventory
    files: Views


def _list_views(world: World, command: Command, view: Callable[..., View | None]) -> Views:
    lost, views = command.lost, _view_all(world, view)
    return tuple(None if host.name in lost else seen for host, seen in zip(world.hosts, views, strict=True))


@functools.lru_cache(maxsize=64)
def _view_all(world: World, view: Callable[..., View | None]) -> Views:
    return tuple(view(world, host) for host in world.hosts)


def _register(variables: Result, name: str, views: Views, module: Callable[[View], Result]) -> Result:
    hostvars = dict(variables["hostvars"])
    for host, view in zip(variables["groups"]["evnode_members"], views, strict=True):
        hostvars[host] = {**hostvars[host], name: module(view) if view else readings.UNREACHABLE}
    return {**variables, "hostvars": hostvars}


def _run_decision(about: str, variables: Result, **values: object) -> Result | str:
    """Return the decision, or the message of its refusal."""
    run = Run(variables, config_from=DECISIONS[about].config_from, values=values)
    run.settings = variables.get(_SETTINGS, run.settings)
    try:
        return decide(about, run)
    except HaError as exc:
        return str(exc.message)


@functools.cache
def _request(command: Command, inventory: _Inventory) -> Result | str:
    names = [name for name, _address in inventory.addresses]
    settings = {f"evnode_{name}": value for name, value in command.settings}
    variables: Result = {
        "groups": {
            "evnode_members": names,
            "evnode_sequencer": [inventory.sequencer],
            "evnode_joiners": [name for name in names if name != inventory.sequencer],
        },
        "hostvars": {name: {"ansible_host": address, **settings} for name, address in inventory.addresses},
        "ansible_run_tags": ["all" if command.playbook == "migrate" else command.playbook],
        "rebuild_verified": {"verdicts": []},  # nothing is explored after a fork
    }
    request = _run_decision("request", variables)
    if isinstance(request, str):
        return request
    variables["hostvars"]["localhost"] = {"discovery_request": request}
    # Converting the same settings in every decision would take half of the search's time.
    remembered: Any = Run(variables).settings
    remembered.get = functools.cache(remembered.get)
    return {**variables, _SETTINGS: remembered}


@functools.cache
def _discover(key: _Discovery) -> Result | str:
    variables = _request(key.command, key.inventory)
    if isinstance(variables, str) or key.command.playbook == "status":
        return variables
    # No other decision gets a configuration, so none finds a difference from the inventory.
    with_config = _register(variables, "discovery_self", key.files, readings.sequencer_info_with_config)
    reference = _run_decision("choose_reference", with_config)
    if isinstance(reference, str):
        return reference
    variables = _register(variables, "discovery_self", key.files, readings.sequencer_info)
    variables["discovery_reference"] = reference
    chain = _run_decision("describe_chain", variables)
    return chain if isinstance(chain, str) else {**variables, "discovery_chain": chain}


@functools.cache
def _decide(key: _Discovery, about: str, nodes: Views | None, cause: str) -> Result | str:
    variables = _discover(key)
    assert not isinstance(variables, str)
    for needed in DECISIONS[about].needs:
        if nodes and needed.value in _MODULES:
            variables = _register(variables, needed.value, nodes, _MODULES[needed.value])
    return _run_decision(about, variables, cause=cause)


class Session:
    """A run after its discovery. Raises RefusedError."""

    def __init__(self, world: World, command: Command) -> None:
        self.command = command
        lost = command.lost
        self.reached = [host.name for host in world.hosts if host.link == UP and host.name not in lost]
        addresses = tuple((host.name, readings.address_of(host.name, has_moved=host.has_moved)) for host in world.hosts)
        files = () if command.playbook == "status" else _list_views(world, command, readings.view_files)
        self._key = _Discovery(command, _Inventory(world.sequencer, addresses), files)
        self._variables = _accept(_discover(self._key))

    @property
    def chain(self) -> Any:
        return self._variables["discovery_chain"]

    @property
    def sequencer(self) -> str:
        return str(self._variables["discovery_reference"]["name"])

    def decide(self, about: str, world: World | None = None, *, cause: str = "") -> Result:
        """With a ``world``, first run the modules on it that the decision needs."""
        nodes = _list_views(world, self.command, readings.view_node) if world else None
        return _accept(_decide(self._key, about, nodes, cause))

    def describe_abort(self, reason: str) -> str:
        """Return the message of a rollback whose handover was aborted."""
        aborted = {"receipt": {"outcome": "aborted", "reason": reason}}
        variables = _register(self._variables, "handover_result", self._key.files, lambda _view: aborted)
        return str(_accept(_run_decision("rollback_outcome", variables))["sentence"])


def _accept(result: Result | str) -> Result:
    if isinstance(result, str):
        raise RefusedError(result)
    return result
