# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a task knows about its run: the members, the tags, the settings and the results of earlier tasks."""

from __future__ import annotations

import functools
import typing as t
from collections.abc import Mapping, Sequence
from types import MappingProxyType

from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import host_of
from ...module_utils._types.profile import Profile
from .._findings.typed_command import typed_command
from .addresses import found_on_hosts, is_address
from .chain import ChainFacts, Reference
from .installed import merge_installed
from .registered import Result
from .results import HostVariables, TaskResults
from .settings import Settings


class Tags(t.NamedTuple):
    """``given``: on the command line, or by a playbook that stands for a tag. ``selected``: as the first task of the
    run has resolved them. ``of_task``: those of the current task, which include an importing playbook's.
    """

    given: set[str]
    selected: set[str]
    skipped: set[str]
    of_task: set[str]

    @property
    def selects_all(self) -> bool:
        """Whether the run was started without choosing stages by tag."""
        return bool(self.selected & {"all", "tagged"})


class Run:
    """A view of Ansible's variables. Contacts no host.

    ``config_from``: the result that has the members' configuration files. ``values`` are further arguments of the task.
    """

    def __init__(
        self,
        variables: Mapping[str, t.Any] | None,
        task_tags: Sequence[str] = (),
        *,
        config_from: Result = Result.DISCOVERY_SELF,
        values: Mapping[str, t.Any] = MappingProxyType({}),
    ) -> None:
        self.config_from, self.values = config_from, values
        self._variables, self._task_tags = variables or {}, task_tags
        self._groups = self._variables.get("groups") or {}
        self._hostvars = HostVariables(self._variables.get("hostvars") or {})
        first = self.inventory_sequencer or next(iter(self.names), "")
        self.settings = Settings(self._hostvars, self.names, first, lambda: self._installed)
        self.results = TaskResults(self._hostvars, self.names)

    @functools.cached_property
    def _installed(self) -> Mapping[str, bool | int]:
        if "installed" in self.chain:
            return self.chain["installed"]
        # The playbook status runs no discovery.
        configs = self.results.parts(Result.VERIFICATION_HEALTH, "config")
        clusters = {name: on_disk["cluster"] for name, on_disk in configs.items() if on_disk}
        return merge_installed(self.results.parts(Result.VERIFICATION_HEALTH, "installed"), clusters)

    @property
    def tags(self) -> Tags:
        given = set(self.variable("playbook_tags") or self.variable("ansible_run_tags") or [])
        request = self.results.get(Result.DISCOVERY_REQUEST, "localhost")
        skipped = {str(tag) for tag in self.variable("ansible_skip_tags") or []}
        return Tags(given, set(request["tags"]) if request else given, skipped, set(self._task_tags))

    @functools.cached_property
    def lost(self) -> list[str]:
        """The members that a rollback treats as if they had been removed from the inventory."""
        request = self._hostvars.of("localhost").get(Result.DISCOVERY_REQUEST.value) or {}
        return [str(name) for name in request.get("lost") or []]

    @property
    def names(self) -> list[str]:
        return self._group("evnode_members")

    def _group(self, group: str) -> list[str]:
        return [str(name) for name in self._groups.get(group) or [] if name not in self.lost]

    @property
    def host(self) -> str:
        """The host for which the task runs."""
        return str(self._variables["inventory_hostname"])

    @property
    def inventory_sequencer(self) -> str:
        """The first host in the group evnode_sequencer, empty if it has none."""
        return str(next(iter(self._groups.get("evnode_sequencer") or []), ""))

    @property
    def reference(self) -> Reference:
        """What ``choose_reference`` has decided. Before it, and in a run without discovery, the inventory applies."""
        chosen = self.result(Result.DISCOVERY_REFERENCE) or {}
        if "name" in chosen:
            return t.cast("Reference", chosen)
        return {"name": self.inventory_sequencer, "kind": "inventory", "notice": ""}

    @property
    def sequencer(self) -> str:
        """The reference: the source of settings and keys, and the single sequencer before or after a handover."""
        return str(self.reference["name"])

    @property
    def sequencers(self) -> list[str]:
        """The group evnode_sequencer, with the reference in place of its host. A valid inventory has one."""
        return self._group("evnode_sequencer") if self.reference["kind"] == "inventory" else [self.sequencer]

    @property
    def joiners(self) -> list[str]:
        """The group evnode_joiners, in which the reference has changed places with the host in evnode_sequencer."""
        if self.reference["kind"] == "inventory":
            return self._group("evnode_joiners")
        return [
            name for name in self._group("evnode_sequencer") + self._group("evnode_joiners") if name != self.sequencer
        ]

    @property
    def chain(self) -> ChainFacts:
        """The result of discovery. Empty before it, so code that also runs without discovery uses ``find_chain``."""
        return t.cast("ChainFacts", self.result(Result.DISCOVERY_CHAIN) or {})

    def find_chain(self) -> ChainFacts | None:
        """Return the result of discovery, None if it has not run or has failed."""
        return self.chain if "state" in self.chain else None

    def find_sequencer_profile(self) -> Profile | None:
        """Return the sequencer's profile, None if discovery has not read its host."""
        return t.cast("Profile | None", self.chain.get("sequencer") or None)

    @property
    def sequencer_profile(self) -> Profile:
        """The sequencer's profile. Raises HaError if discovery has not read its host."""
        profile = self.find_sequencer_profile()
        if profile is None:
            raise HaError(
                f"This task needs the configuration of the sequencer host ({self.sequencer or 'none'}), "
                f"which could not be read. Run {typed_command('preflight')} to see why."
            )
        return profile

    def variable(self, name: str) -> t.Any:
        """Return a variable of Ansible, a play or a role. For a registered one, use ``result``."""
        return self._variables.get(name)

    def host_variable(self, name: str, host: str) -> t.Any:
        """Return a variable that the inventory sets for a host, None if there is none."""
        return self._hostvars.of(host).get(name)

    def result(self, variable: Result) -> t.Any:
        """Return what a task has registered on this host, or with ``run_once``; None if it has not run."""
        return self._variables.get(variable.value)

    @property
    def profiles(self) -> dict[str, Profile]:
        """The profile of each member that discovery has read. ``chain["unread"]`` has the others."""
        profiles = self.results.parts(Result.DISCOVERY_SELF, "sequencer")
        blank = set(self.chain.get("down") or ()) & set(self.chain.get("unread") or ())
        return {name: profile for name, profile in profiles.items() if profile and name not in blank}

    @functools.cached_property
    def addresses(self) -> dict[str, str]:
        """The IP address of each member, or its name in the inventory if no address could be determined."""
        hosts = {
            name: str(
                self.settings.templated("evnode_address", name) or self.settings.templated("ansible_host", name) or name
            ).strip()
            for name in self.names
        }
        ip_addresses = {name: address for name, address in hosts.items() if is_address(address)}
        if len(ip_addresses) == len(hosts):
            return hosts
        results = self.results.discovered
        interfaces = {name: (result or {}).get("addresses") or [] for name, result in results.items()}
        profile = (results.get(self.sequencer) or {}).get("sequencer") or {}
        membership, suffix = profile.get("membership") or {}, cluster_suffix(int(profile.get("cluster") or 1))
        for name in hosts.keys() - ip_addresses.keys():
            # A member keeps its address in the cluster as long as its host has it, or cannot be read.
            address = host_of(str(membership.get(f"{self.ids[name]}{suffix}") or ""))
            host_addresses = [interface.partition("/")[0] for interface in interfaces[name]]
            if address and (address in host_addresses or not host_addresses):
                ip_addresses[name] = address
        interfaces = {name: host_addresses for name, host_addresses in interfaces.items() if host_addresses}
        if interfaces and len(ip_addresses) < len(hosts):
            ip_addresses = {**found_on_hosts(interfaces, ip_addresses), **ip_addresses}
        return {**hosts, **ip_addresses}

    @property
    def ids(self) -> dict[str, str]:
        """Raft node id of each member, without the suffix of the cluster."""
        return {name: str(self.host_variable("evnode_node_id", name) or name) for name in self.names}


def cluster_suffix(number: int) -> str:
    """Return the suffix of node ids and Raft directory in the cluster with this number."""
    return "" if number == 1 else f"-{number}"
