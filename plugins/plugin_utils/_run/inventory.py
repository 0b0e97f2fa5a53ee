# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settings and registered results of all members, for action plugins that decide over all of them."""

from __future__ import annotations

import functools
import re
import typing as t
from collections.abc import Mapping, Sequence
from types import MappingProxyType

from ansible.errors import AnsibleError

from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import host_of
from ...module_utils._types.host_facts import HostFacts
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Receipt, Status
from .addresses import found_on_hosts, is_address
from .chain import ChainFacts
from .connection_errors import simplify_error
from .hosts import UnreadableHost, only_readable
from .specs import (
    MOVED,
    PASSED_ON,
    SettingError,
    convert_setting,
    deprecation_notice,
    describe_unknown_setting,
    moved_overrides,
    specs,
)
from .vault import Hider, named_by, plain, vaulted_texts

Registered = t.Mapping[str, t.Any]


class Inventory:
    """The variables of all hosts. Contacts no host.

    ``needs`` (required) and ``uses`` (optional) map an alias, which a decision uses, to a variable that a task has
    registered. ``values`` are further arguments of the task.
    """

    def __init__(
        self,
        variables: Mapping[str, t.Any] | None,
        task_tags: Sequence[str] = (),
        *,
        needs: Mapping[str, str] = MappingProxyType({}),
        uses: Mapping[str, str] = MappingProxyType({}),
        values: Mapping[str, t.Any] = MappingProxyType({}),
    ) -> None:
        self.task_tags, self.needs, self.values = set(task_tags), needs, values
        self._named = {"host": "discovery_self", "chain": "discovery_chain", **uses, **needs}
        self._variables = variables or {}
        self._hostvars = self._variables.get("hostvars") or {}
        self._groups = self._variables.get("groups") or {}
        # Cached, because Ansible merges the variables of a host again at every access.
        self._variables_of = functools.cache(self._hostvars.__getitem__)

    @property
    def names(self) -> list[str]:
        return [str(name) for name in self._groups.get("evnode_members") or []]

    @property
    def host(self) -> str:
        """The host for which the task runs."""
        return str(self._variables["inventory_hostname"])

    @property
    def sequencers(self) -> list[str]:
        """The hosts in the group evnode_sequencer. A valid inventory has one."""
        return [str(name) for name in self._groups.get("evnode_sequencer") or []]

    @property
    def sequencer(self) -> str:
        """The host that produces blocks alone before or after a handover, empty if the inventory names none."""
        return next(iter(self.sequencers), "")

    @property
    def joiners(self) -> list[str]:
        return [str(name) for name in self._groups.get("evnode_joiners") or []]

    @property
    def chain(self) -> ChainFacts:
        """The result of discovery. Empty before it, so code that also runs without discovery uses ``find_chain``."""
        return t.cast("ChainFacts", self._variables.get(self._named["chain"]) or {})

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
                f"This task needs the configuration of the host in evnode_sequencer ({self.sequencer or 'none'}), "
                "which could not be read. Run --tags preflight to see why."
            )
        return profile

    @property
    def given_tags(self) -> set[str]:
        """The tags of the run, from its command line or from a playbook that stands for a tag."""
        return set(self._variables.get("playbook_tags") or self._variables.get("ansible_run_tags") or [])

    @property
    def run_tags(self) -> set[str]:
        """The tags of the run as its first task has resolved them."""
        request = self.registered("discovery_request", "localhost")
        return set(request["tags"]) if request else self.given_tags

    @property
    def everything(self) -> bool:
        """Whether the run was started without choosing stages by tag."""
        return bool(self.run_tags & {"all", "tagged"})

    @property
    def skipped_tags(self) -> set[str]:
        return {str(tag) for tag in self._variables.get("ansible_skip_tags") or []}

    def variable(self, name: str) -> t.Any:
        return self._variables.get(name)

    def setting(self, name: str, host: str = "") -> t.Any:
        """Return a setting of a host (the sequencer if none is given), or its default.

        The value has the setting's type and consists of plain types. It may contain texts from Ansible Vault, so pass
        it through ``hide`` before it is shown.
        """
        host = host or self.sequencer or next(iter(self.names), "")
        configured = plain(self._templated(name, host))
        if configured is None and name in self._of(host) and specs()[name]["type"] in ("int", "float", "bool"):
            raise SettingError(f"{name} is set but has no value. Give it one, or remove it to use the default.")
        value: t.Any = specs()[name].get("default") if configured is None else convert_setting(name, configured)
        if name == "evnode_config_overrides":
            value = {**moved_overrides({name: plain(self._templated(name, host)) for name in MOVED}), **value}
            value = {str(key): override for key, override in value.items()}  # YAML allows numbers as keys
        return value

    def is_chosen(self, name: str) -> bool:
        """Return whether the inventory or the command line sets this, also to its default."""
        return name in self._of(self.sequencer or next(iter(self.names), ""))

    @property
    def successor(self) -> str:
        """The member that is to lead, with the tag ``lead``."""
        return str(self.setting("evnode_successor") or self.setting("evnode_leader") or "")

    @property
    def outdated(self) -> list[str]:
        """A sentence with the replacement for each setting or value of an earlier release."""
        set_by_hosts = {
            (str(name), str(variables[name]) if name == "evnode_seed" else "")
            for variables in map(self._of, self.names)
            for name in variables
            if str(name).startswith("evnode_")
        }
        return sorted(filter(None, (deprecation_notice(name, value) for name, value in set_by_hosts)))

    def _templated(self, name: str, host: str) -> t.Any:
        """Return the value of a setting. Raises SettingError if its template uses an undefined variable."""
        try:
            value = self._of(host).get(name)
        except AnsibleError as exc:
            value, cause = "{{", f": {exc.message}"
        else:
            cause = ""
        # ansible-core 2.16 returns such a template as it is.
        if isinstance(value, str) and "{{" in value:
            raise SettingError(
                f"The template in {name} uses an undefined variable{cause}. Facts are in ansible_facts, for example "
                "ansible_facts['default_ipv4']['address']. Correct it and run again."
            )
        return value

    @functools.cached_property
    def _untemplated(self) -> dict[str, Mapping[str, t.Any]]:
        get = getattr(self._hostvars, "raw_get", self._hostvars.__getitem__)
        return {name: get(name) for name in self.names if name in self._hostvars}

    @functools.cached_property
    def hide(self) -> Hider:
        """Mask every text from Ansible Vault in a setting of any member, in messages and in plain data."""
        members = self._untemplated.values()
        return Hider(text for variables in members for text in vaulted_texts(variables, [*specs(), *MOVED]))

    def uses_facts(self, setting: str) -> bool:
        """Return whether a setting of any member needs host facts that have not been gathered yet."""
        for variables in self._untemplated.values():
            named = named_by(variables, [setting])
            undefined = {name for name in named - variables.keys() if name.startswith("ansible_")} - {"ansible_host"}
            gathered = (variables.get("ansible_facts") or {}).get("module_setup")
            if not gathered and (undefined or "ansible_facts" in named):
                return True
        return False

    @property
    def unknown(self) -> list[str]:
        """Variables that look like settings of the collection but are not: misspelled, or from another version."""
        named = {str(name) for host in self.names for name in self._of(host)}
        return sorted(filter(None, map(describe_unknown_setting, named - PASSED_ON)))

    def registered(self, variable: str, host: str) -> t.Any:
        """Return a variable of a host that the inventory or a task has set, None if there is none."""
        return self._of(host).get(self._named.get(variable, variable))

    def _of(self, host: str) -> Mapping[str, t.Any]:
        return self._variables_of(host) if host in self._hostvars else {}

    def results(self, variable: str, hosts: Sequence[str] | None = None) -> dict[str, t.Any]:
        """Return the result that a task has registered on each member, or on ``hosts``; None if it has not run."""
        return {name: self.registered(variable, name) for name in (self.names if hosts is None else hosts)}

    def parts(self, variable: str, key: str) -> dict[str, t.Any]:
        """Return one key of the result that a task has registered on each member, empty if it is missing."""
        return {name: (result or {}).get(key) or {} for name, result in self.results(variable).items()}

    @property
    def readings(self) -> dict[str, t.Any]:
        """What discovery has read of each member's host; None if it has not run."""
        return self.results("host")

    @property
    def profiles(self) -> dict[str, Profile]:
        """The profile of each member that discovery has read. ``chain["unread"]`` has the others."""
        return {name: profile for name, profile in self.parts("host", "sequencer").items() if profile}

    def status_results(self, variable: str) -> dict[str, Status | UnreadableHost]:
        """Return the status that a task has read of each member, or why there is none."""
        return {name: _status_of(result) for name, result in self.results(variable).items()}

    def statuses(self, variable: str) -> dict[str, Status]:
        """Return the status of each member that a task could read. The other members are left out."""
        return only_readable(self.status_results(variable))

    def earlier_statuses(self, variable: str) -> dict[str, Status]:
        """Like ``statuses``, for the first of the task's two readings."""
        return {name: status for name, status in self.parts(variable, "earlier").items() if status}

    def receipts(self, variable: str) -> dict[str, Receipt]:
        """Return the receipt of the last handover on each member."""
        return self.parts(variable, "receipt")

    @functools.cached_property
    def addresses(self) -> dict[str, str]:
        """The IP address of each member, or its name in the inventory if no address could be determined."""
        hosts = {
            name: str(self._templated("evnode_address", name) or self._templated("ansible_host", name) or name).strip()
            for name in self.names
        }
        ip_addresses = {name: address for name, address in hosts.items() if is_address(address)}
        if len(ip_addresses) == len(hosts):
            return hosts
        results = self.readings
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
        return {name: str(self.registered("evnode_node_id", name) or name) for name in self.names}


def cluster_suffix(number: int) -> str:
    """Return the suffix of node ids and Raft directory in the cluster with this number."""
    return "" if number == 1 else f"-{number}"


def _status_of(result: Registered | None) -> Status | UnreadableHost:
    if not result:
        return UnreadableHost("the host was skipped because an earlier task failed on it")
    if result.get("status"):
        return t.cast("Status", result["status"])
    if result.get("unreachable") or result.get("failed"):
        return UnreadableHost(str(result.get("msg") or "the host returned no status"), bool(result.get("unreachable")))
    return UnreadableHost("the node did not report its height")


def failure_of(result: Registered | None) -> UnreadableHost | None:
    """Return why a registered result is missing or failed, None if it is usable."""
    if not result:
        return UnreadableHost("returned no result")
    if result.get("unreachable"):
        # Remove the texts that Ansible puts around the message of ssh.
        message = re.split("(?:via|over) ssh: ", str(result.get("msg", "no message")))[-1]
        return UnreadableHost(" ".join(simplify_error(message).split()), is_unreachable=True)
    if result.get("failed") or result.get("exception"):
        return UnreadableHost(
            simplify_error(str(result.get("msg", "failed without a message"))), old_python=result.get("old_python")
        )
    return None


def reason_of(result: Registered | None) -> str | None:
    """Like ``failure_of``, as text that can follow the name of the host."""
    failure = failure_of(result)
    return failure.reason if failure else None


def unreadable(results: Mapping[str, Registered | None], key: str) -> dict[str, str]:
    """Return a reason for every member whose result lacks ``key``."""
    reasons = {}
    for member, result in results.items():
        reason = reason_of(result)
        # failed_when: false in the play hides the failure flag, never the missing value.
        if reason or key not in (result or {}):
            reasons[member] = reason or str((result or {}).get("msg", f"returned no {key}"))
    return reasons


def host_facts_of(result: Registered | None) -> HostFacts | UnreadableHost:
    """Return the facts in a result of host_info, or why there are none."""
    if result and "host" in result:
        return t.cast("HostFacts", result["host"])
    failure = failure_of(result) or UnreadableHost(str((result or {}).get("msg", "no answer")))
    return failure if failure.reason else UnreadableHost("no error message")
