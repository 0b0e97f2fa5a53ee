# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a task knows about its run: the members, the tags, the settings and the results of earlier tasks."""

from __future__ import annotations

import functools
import typing as t
from collections import ChainMap
from collections.abc import Callable, Mapping, Sequence
from types import MappingProxyType

from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import host_of
from ...module_utils._types.profile import Profile
from .._findings.typed_command import typed_command
from .addresses import found_on_hosts, is_address
from .chain import ChainFacts, SequencerChoice
from .identity import Entry, Roster, cluster_suffix, identify_hosts, read_claim
from .installed import merge_installed
from .mismatch import Mismatch, find_mix_up, list_own_names
from .module_results import ConfigResult
from .registered import Result, Variable
from .results import HostVariables, TaskResults, part_of
from .settings import Settings
from .specs import SettingError

_T = t.TypeVar("_T")
_Part = t.TypeVar("_Part")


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
    ``aliases``: see ``with_own_names``.
    """

    def __init__(
        self,
        variables: Mapping[str, t.Any] | None,
        task_tags: Sequence[str] = (),
        *,
        config_from: Variable[ConfigResult] = Result.DISCOVERY_SELF,
        values: Mapping[str, t.Any] = MappingProxyType({}),
        aliases: Mapping[str, str] | None = None,
    ) -> None:
        self.config_from, self.values = config_from, values
        self._variables, self._task_tags = variables or {}, task_tags
        self._groups = self._variables.get("groups") or {}
        self._hostvars = HostVariables(self._variables.get("hostvars") or {}, aliases)
        first = self.inventory_sequencer or next(iter(self.names), "")
        self.settings = Settings(
            self._hostvars,
            self.names,
            first,
            lambda: self._installed,
            lambda: self.tags.selected,
            has_balancers=bool(self.balancers),
        )
        self.results = TaskResults(self._hostvars, self.names)

    @functools.cached_property
    def _installed(self) -> Mapping[str, bool | int]:
        if "installed" in self.chain:
            return self.chain["installed"]
        # The playbook status runs no discovery.
        configs = self.results.parts(Result.VERIFICATION_HEALTH, lambda each: each["config"])
        clusters = {name: on_disk["cluster"] for name, on_disk in configs.items()}
        return merge_installed(self.results.parts(Result.VERIFICATION_HEALTH, lambda each: each["installed"]), clusters)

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

    @property
    def balancers(self) -> list[str]:
        return [str(name) for name in self._groups.get("evnode_load_balancers") or []]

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
    def sequencer_choice(self) -> SequencerChoice:
        """What ``choose_reference`` has decided. Before it, and in a run without discovery, the inventory applies."""
        chosen = self.find_result(Result.DISCOVERY_REFERENCE)
        if chosen and "name" in chosen:
            return chosen
        return {"name": self.inventory_sequencer, "kind": "inventory", "notice": ""}

    @property
    def sequencer(self) -> str:
        """The source of settings and keys, and the single sequencer before or after a handover."""
        return str(self.sequencer_choice["name"])

    @property
    def sequencers(self) -> list[str]:
        """The group evnode_sequencer, with ``sequencer`` in place of its host. A valid inventory has one."""
        return self._group("evnode_sequencer") if self.sequencer_choice["kind"] == "inventory" else [self.sequencer]

    @property
    def joiners(self) -> list[str]:
        """The group evnode_joiners, in which ``sequencer`` has changed places with the host in evnode_sequencer."""
        if self.sequencer_choice["kind"] == "inventory":
            return self._group("evnode_joiners")
        return [
            name for name in self._group("evnode_sequencer") + self._group("evnode_joiners") if name != self.sequencer
        ]

    @property
    def chain(self) -> ChainFacts:
        """The result of discovery. Empty before it, so code that also runs without discovery uses ``find_chain``."""
        return t.cast("ChainFacts", self.find_result(Result.DISCOVERY_CHAIN) or {})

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

    def host_variables(self, host: str) -> Mapping[str, t.Any]:
        """Return all variables of a host, from which Ansible's plugins read their options."""
        return self._hostvars.of(host)

    def result(self, variable: Variable[_T]) -> _T:
        """Like ``find_result``, for a task that has run."""
        return t.cast("_T", self.find_result(variable))

    def find_result(self, variable: Variable[_T]) -> _T | None:
        """Return what a task has registered on this host, or with ``run_once``; None if it has not run."""
        return self._variables.get(variable.value)

    def part(self, variable: Variable[_T], read: Callable[[_T], _Part]) -> _Part | None:
        """Like ``find_result``, for one key of the result; see ``part_of``."""
        return part_of(self.find_result(variable), read)

    @property
    def profiles(self) -> dict[str, Profile]:
        """The profile of each member that discovery has read. ``chain["unread"]`` has the others."""
        profiles = self.results.parts(Result.DISCOVERY_SELF, lambda each: each["sequencer"])
        blank = set(self.chain.get("down") or ()) & set(self.chain.get("unread") or ())
        return {name: profile for name, profile in profiles.items() if name not in blank}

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
        profile = (results.get(self.sequencer) or {}).get("sequencer")
        membership = part_of(profile, lambda each: each["membership"]) or {}
        suffix = cluster_suffix(int(part_of(profile, lambda each: each["cluster"]) or 1))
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
        """The Raft node ID of each member in the newest cluster, without the suffix of that cluster."""
        ids = self.roster.ids
        return {name: ids[name] for name in self.names}

    @functools.cached_property
    def roster(self) -> Roster:
        """Which member each host is, by its latest reading. It includes the hosts that a rollback treats as lost."""
        return identify_hosts([self._read_entry(name) for name in (*self.names, *self.lost)])

    def _read_entry(self, name: str) -> Entry:
        discovered = self.results.get(Result.DISCOVERY_SELF, name) or {}
        health = self.results.get(Result.VERIFICATION_HEALTH, name) or {}
        profile, on_disk = part_of(health, lambda each: each["status"]["profile"]), health.get("config")
        if not profile:
            profile, on_disk = discovered.get("sequencer"), discovered.get("config")
        return Entry(
            name,
            ansible_host=self._read_text("ansible_host", name) or name,
            node_id=self._read_text("evnode_node_id", name),
            address=self._read_text("evnode_address", name),
            profile=profile or None,
            interfaces=discovered.get("addresses") or (),
            claim=read_claim(profile, on_disk),
            is_wiped=self._read_text("evnode_wiped", name) == name,
        )

    def _read_text(self, variable: str, host: str) -> str | None:
        """A host that is down has no facts for a template. Code that needs the value reports that."""
        try:
            return str(self.settings.templated(variable, host) or "").strip() or None
        except SettingError:
            return None

    @functools.cached_property
    def mix_up(self) -> Mismatch | None:
        """How the inventory takes one member for another, None if it does not."""
        return find_mix_up(self.roster)

    def as_member(self) -> Run:
        """Return the view of a member that takes part in the run, for a task on a load balancer."""
        for name in self.names:
            chain = self.results.get(Result.DISCOVERY_CHAIN, name)
            if chain and "state" in chain and name not in chain["down"]:
                own = t.cast("dict[str, t.Any]", self._hostvars.of(name))
                return Run(ChainMap(own, t.cast("dict[str, t.Any]", self._variables)), self._task_tags)
        return self

    def with_own_names(self) -> Run:
        """Return a view in which each member has the name that its host says, for a report about a ``mix_up``."""
        if not self.mix_up:
            return self
        aliases = list_own_names(self.roster)
        names = [*(name for name in self.names if name in aliases), *sorted(aliases.keys() - set(self.names))]
        groups = {
            "evnode_members": names,
            "evnode_sequencer": [name for name in names if name == self.inventory_sequencer],
            "evnode_joiners": [name for name in names if name != self.inventory_sequencer],
        }
        # A plain dictionary of all variables would evaluate every template.
        variables = ChainMap({"groups": groups}, t.cast("dict[str, t.Any]", self._variables))
        view = Run(variables, self._task_tags, config_from=self.config_from, values=self.values, aliases=aliases)
        view.mix_up = self.mix_up
        return view
