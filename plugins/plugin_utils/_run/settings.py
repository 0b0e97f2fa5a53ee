# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings in the inventory, with their types and defaults, and the mask for their secrets."""

from __future__ import annotations

import functools
import typing as t
from collections.abc import Callable, Mapping, Sequence

from ansible.errors import AnsibleError

from .installed import KEPT_SETTINGS
from .results import HostVariables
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

_DEFAULT_WATCH_PORT = 9310
_NEED_WATCH_PORT = ("evnode_client_proxy", "evnode_self_repair")


class Settings:
    """``members``: the names in evnode_members. ``reference``: the member whose settings stand for the whole chain.

    ``installed`` returns the values that the members have of ``KEPT_SETTINGS``.
    """

    def __init__(
        self,
        hostvars: HostVariables,
        members: Sequence[str],
        reference: str,
        installed: Callable[[], Mapping[str, bool | int]] = dict,
    ) -> None:
        self._installed = installed
        self._hostvars, self._members, self._reference = hostvars, members, reference

    def get(self, name: str, host: str = "") -> t.Any:
        """Return a setting of a host (the sequencer if none is given), or else its installed value or its default.

        The value has the setting's type and consists of plain types. It may contain texts from Ansible Vault, so pass
        it through ``hide`` before it is shown.
        """
        if name in KEPT_SETTINGS and self.is_unset(name) and (installed := self._installed().get(name)):
            return installed
        host = host or self._reference
        configured = plain(self.templated(name, host))
        if configured is None and name in self._hostvars.of(host) and specs()[name]["type"] in ("int", "float", "bool"):
            raise SettingError(f"{name} is set but has no value. Give it one, or remove it to use the default.")
        value: t.Any = specs()[name].get("default") if configured is None else convert_setting(name, configured)
        if name == "evnode_watch_port" and not value and any(self.get(each, host) for each in _NEED_WATCH_PORT):
            value = _DEFAULT_WATCH_PORT
        if name == "evnode_config_overrides":
            value = {**moved_overrides({name: plain(self.templated(name, host)) for name in MOVED}), **value}
            value = {str(key): override for key, override in value.items()}  # YAML allows numbers as keys
        return value

    def is_chosen(self, name: str) -> bool:
        """Return whether the inventory or the command line sets this, also to its default."""
        return name in self._hostvars.of(self._reference)

    def is_unset(self, name: str) -> bool:
        """Return whether neither the inventory nor the command line sets this for any member."""
        return not any(name in self._hostvars.of(host) for host in self._members)

    @property
    def kept(self) -> dict[str, bool | int]:
        """The installed values that apply, and that the inventory alone would not result in."""
        inventory = Settings(self._hostvars, self._members, self._reference)
        installed = self._installed().items()
        return {name: value for name, value in installed if self.is_unset(name) and value != inventory.get(name)}

    @property
    def successor(self) -> str:
        """The member that is to lead, with the tag ``lead``."""
        return str(self.get("evnode_successor") or self.get("evnode_leader") or "")

    @property
    def rollback_target(self) -> str:
        """The member that the operator has named as the single sequencer, with the tag ``rollback``."""
        return str(self.get("evnode_rollback_to") or self.get("evnode_rollback_trust"))

    @property
    def outdated(self) -> list[str]:
        """A sentence with the replacement for each setting or value of an earlier release."""
        set_by_hosts = {
            (str(name), str(variables[name]) if name == "evnode_seed" else "")
            for variables in map(self._hostvars.of, self._members)
            for name in variables
            if str(name).startswith("evnode_")
        }
        return sorted(filter(None, (deprecation_notice(name, value) for name, value in set_by_hosts)))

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
        named = {str(name) for host in self._members for name in self._hostvars.of(host)}
        return sorted(filter(None, map(describe_unknown_setting, named - PASSED_ON)))
