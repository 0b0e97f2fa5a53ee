# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role of each host in the chain, and the type of a host that could not be read."""

from __future__ import annotations

import typing as t
from types import MappingProxyType

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

if t.TYPE_CHECKING:
    from collections.abc import Mapping

    from .profile import Profile


_T = t.TypeVar("_T")


class UnreadableHost(t.NamedTuple):
    """Stands for the result of a module that has failed on a host, or has not run there.

    ``is_unreachable``: Ansible could not connect to the host. ``old_python``: the version of its Python, if that is too
    old for the module.
    """

    error: str
    is_unreachable: bool = False
    old_python: str | None = None

    @property
    def reason(self) -> str:
        """The error in a form that can follow the name of the host."""
        return f"was unreachable: {self.error}" if self.is_unreachable else self.error


def only_readable(results: Mapping[str, _T | UnreadableHost]) -> dict[str, _T]:
    """Return the results of the hosts that were read."""
    return {name: result for name, result in results.items() if not isinstance(result, UnreadableHost)}


class ProfileError(HaError):
    """A host returned a profile without a value that decisions need."""


class Host(t.NamedTuple):
    """``mode`` is None for a host that was not read.

    ``cluster``: number of the newest cluster that it has been a member of, 0 for none. ``membership``: Raft address of
    each member of that cluster by node id. ``is_running``: whether its unit is active. ``was_handed_over``: whether it
    took part in a handover. ``leads``: whether its node leads the cluster, None if it is in none or did not answer.
    """

    mode: str | None = None
    cluster: int = 0
    membership: Mapping[str, str] = MappingProxyType({})
    is_running: bool = False
    was_handed_over: bool = False
    leads: bool | None = None


def hosts_from(profiles: Mapping[str, Profile | None]) -> dict[str, Host]:
    """Return each host by its name in the inventory. Raises ProfileError for a profile that lacks a value."""
    hosts = {}
    for name, profile in profiles.items():
        try:
            hosts[name] = _host(profile) if profile else Host()
        except KeyError as exc:
            raise ProfileError(
                f"The result from {name} has no {exc.args[0]}. Nothing was changed. Use the same version of the "
                "collection for the whole run"
            ) from exc
    return hosts


def _host(profile: Profile) -> Host:
    return Host(
        mode=profile["mode"],
        cluster=int(profile["cluster"]),
        membership=profile["membership"],
        is_running=profile["active_state"] == "active",
        was_handed_over=bool(profile["handed_over"]),
        leads=profile["node"]["leads"],
    )
