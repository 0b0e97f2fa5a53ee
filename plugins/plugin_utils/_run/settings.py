# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings in the inventory, with their types and defaults, and the mask for their secrets."""

from __future__ import annotations

import functools
import typing as t
from collections.abc import Callable, Mapping, Sequence
from collections.abc import Set as AbstractSet

from ansible.errors import AnsibleError

from .actions import ACTIONS
from .installed import FEATURES, KEPT_SETTINGS
from .results import HostVariables
from .specs import (
    PASSED_ON,
    SettingError,
    convert_setting,
    describe_unknown_setting,
    specs,
)
from .vault import Hider, named_by, plain, vaulted_texts

_DEFAULT_WATCH_PORT = 9310
_RPC_PORT_FOR_BALANCERS = 8080
_KEEP_FEATURES = ACTIONS.keys() - {"adopt", "restore"}
"""The actions on hosts that the collection has already set up."""
_END_OUTAGES = frozenset({"repair", "rollback"})


class Settings:
    """``members``: the names in evnode_members. ``sequencer``: the member whose settings stand for the whole chain.

    ``installed`` returns the values that the members have of ``KEPT_SETTINGS``, and ``tags`` those of the run.
    ``has_balancers``: whether the inventory has load balancers.
    """

    def __init__(
        self,
        hostvars: HostVariables,
        members: Sequence[str],
        sequencer: str,
        installed: Callable[[], Mapping[str, bool | int]] = dict,
        tags: Callable[[], AbstractSet[str]] = frozenset,
        *,
        has_balancers: bool = False,
    ) -> None:
        self._has_balancers = has_balancers
        self._installed = installed
        self._tags = tags
        self._hostvars, self._members, self._sequencer = hostvars, members, sequencer

    def get(self, name: str, host: str = "") -> t.Any:
        """Return a setting of a host (the sequencer if none is given), or else its installed value or its default.

        The value has the setting's type and consists of plain types. It may contain texts from Ansible Vault, so pass
        it through ``hide`` before it is shown.
        """
        if self._keeps(name):
            return self._installed()[name]
        host = host or self._sequencer
        configured = plain(self.templated(name, host))
        if configured is None and name in self._hostvars.of(host) and specs()[name]["type"] in ("int", "float", "bool"):
            raise SettingError(f"{name} is set but has no value. Give it one, or remove it to use the default.")
        value: t.Any = specs()[name].get("default") if configured is None else convert_setting(name, configured)
        if name == "evnode_watch_port" and not value and any(self.get(each, host) for each in FEATURES):
            value = _DEFAULT_WATCH_PORT
        if name == "evnode_rpc_port" and self._has_balancers and self.is_unset(name):
            value = _RPC_PORT_FOR_BALANCERS
        if name == "evnode_copy_port" and not value:
            value = specs()[name]["default"]
        if name == "evnode_config_overrides":
            value = {str(key): override for key, override in value.items()}  # YAML allows numbers as keys
        return value

    def _keeps(self, name: str) -> bool:
        if name not in KEPT_SETTINGS or not self.is_unset(name) or name not in self._installed():
            return False
        return name not in FEATURES or self.postpones_defaults

    @property
    def postpones_defaults(self) -> bool:
        """Whether this run leaves it to the next migration run to install the ``FEATURES`` that are unset."""
        return bool(self._tags() & _KEEP_FEATURES)

    def wanted(self, name: str) -> t.Any:
        """Return a setting as a run without tags would apply it."""
        without_tags = Settings(
            self._hostvars, self._members, self._sequencer, self._installed, has_balancers=self._has_balancers
        )
        return without_tags.get(name)

    @property
    def are_held(self) -> bool:
        """Whether this run continues with an unknown setting. The one that was meant would look like a change."""
        return bool(self._tags() & _END_OUTAGES and self.unknown)

    def is_chosen(self, name: str) -> bool:
        """Return whether the inventory or the command line sets this, also to its default."""
        return name in self._hostvars.of(self._sequencer)

    def is_unset(self, name: str) -> bool:
        """Return whether neither the inventory nor the command line sets this for any member."""
        return not any(name in self._hostvars.of(host) for host in self._members)

    @property
    def kept_watch_port(self) -> int | None:
        """The installed port, if it applies although the inventory alone would result in another."""
        port = self.wanted("evnode_watch_port")
        return (
            None if port == Settings(self._hostvars, self._members, self._sequencer).get("evnode_watch_port") else port
        )

    @property
    def successor(self) -> str:
        """The member that is to lead, with the tag ``lead``."""
        return str(self.get("evnode_successor") or self.get("evnode_leader") or "")

    @property
    def rollback_target(self) -> str:
        """The member that the operator has named as the single sequencer, with the tag ``rollback``."""
        return str(self.get("evnode_rollback_to") or self.get("evnode_rollback_trust"))

    def templated(self, name: str, host: str) -> t.Any:
        """Return the value of a setting. Raises SettingError if its template uses an undefined variable."""
        try:
            value = self._hostvars.of(host).get(name)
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
        return {name: self._hostvars.untemplated(name) for name in self._members}

    @functools.cached_property
    def hide(self) -> Hider:
        """Mask every text from Ansible Vault in a setting of any member, in messages and in plain data."""
        members = self._untemplated.values()
        return Hider(text for variables in members for text in vaulted_texts(variables, [*specs()]))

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
        named = {str(name) for host in self._members for name in self._hostvars.of(host)}
        return sorted(filter(None, map(describe_unknown_setting, named - PASSED_ON)))
