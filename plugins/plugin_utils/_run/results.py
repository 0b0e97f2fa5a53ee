# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What earlier tasks have registered on the members, or why a host has no result."""

from __future__ import annotations

import functools
import re
import typing as t
from collections.abc import Callable, Mapping, Sequence

from ...module_utils._types.host_facts import HostFacts
from ...module_utils._types.status import Receipt, Status
from .connection_errors import simplify_error
from .module_results import HostInfo, NodeStatusInfo, ReceiptResult, SequencerInfo, TaskResult
from .registered import Result, Variable

_T = t.TypeVar("_T")
_Part = t.TypeVar("_Part")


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


def part_of(result: _T | None, read: Callable[[_T], _Part]) -> _Part | None:
    """Return one key of a result, None if its task has not run, has failed or was skipped.

    ``read`` takes the key with a subscript, because mypy accepts any key in ``get``.
    """
    try:
        return read(result) if result else None
    except KeyError:
        return None


class HostVariables:
    """Ansible's ``hostvars``. A host that is not in the inventory has no variables.

    ``aliases``: for a name, the host of the inventory whose variables it has.
    """

    def __init__(self, hostvars: Mapping[str, t.Any], aliases: Mapping[str, str] | None = None) -> None:
        self._hostvars = hostvars
        self._aliases = aliases or {}
        # Cached, because Ansible merges the variables of a host again at every access.
        self._merged = functools.cache(hostvars.__getitem__)

    def of(self, host: str) -> Mapping[str, t.Any]:
        host = self._aliases.get(host, host)
        return self._merged(host) if host in self._hostvars else {}

    def untemplated(self, host: str) -> Mapping[str, t.Any]:
        host = self._aliases.get(host, host)
        return getattr(self._hostvars, "raw_get", self._merged)(host) if host in self._hostvars else {}


class TaskResults:
    """The results that tasks have registered, by host."""

    def __init__(self, hostvars: HostVariables, members: Sequence[str]) -> None:
        self._members = members
        # Cached, because Ansible copies a whole result at every access.
        self._read = functools.cache(lambda host, name: hostvars.of(host).get(name))

    def get(self, variable: Variable[_T], host: str) -> _T | None:
        """Return the result that a task has registered on a host, None if it has not run."""
        return t.cast("_T | None", self._read(host, variable.value))

    def by_member(self, variable: Variable[_T], hosts: Sequence[str] | None = None) -> dict[str, _T | None]:
        """Return the result that a task has registered on each member, or on ``hosts``; None if it has not run."""
        return {name: self.get(variable, name) for name in (self._members if hosts is None else hosts)}

    def parts(self, variable: Variable[_T], read: Callable[[_T], _Part | None]) -> dict[str, _Part]:
        """Return one key of a task's result, for each member on which it is neither missing nor empty."""
        return {name: part for name, result in self.by_member(variable).items() if (part := part_of(result, read))}

    @property
    def discovered(self) -> dict[str, SequencerInfo | None]:
        """What discovery has read of each member's host; None if it has not run."""
        return self.by_member(Result.DISCOVERY_SELF)

    def status_results(self, variable: Variable[NodeStatusInfo]) -> dict[str, Status | UnreadableHost]:
        """Return the status that a task has read of each member, or why there is none."""
        return {name: _status_of(result) for name, result in self.by_member(variable).items()}

    def statuses(self, variable: Variable[NodeStatusInfo]) -> dict[str, Status]:
        """Return the status of each member that a task could read. The other members are left out."""
        return only_readable(self.status_results(variable))

    def earlier_statuses(self, variable: Variable[NodeStatusInfo]) -> dict[str, Status]:
        """Like ``statuses``, for the first of the task's two readings."""
        return self.parts(variable, lambda each: each["earlier"])

    def receipts(self, variable: Variable[ReceiptResult]) -> dict[str, Receipt]:
        """Return the receipt of the last handover on each member."""
        return {name: (result or {}).get("receipt") or {} for name, result in self.by_member(variable).items()}


def _status_of(result: NodeStatusInfo | None) -> Status | UnreadableHost:
    if not result:
        return UnreadableHost("the host was skipped because an earlier task failed on it")
    if result.get("status"):
        return result["status"]
    if result.get("unreachable") or result.get("failed"):
        return UnreadableHost(str(result.get("msg") or "the host returned no status"), bool(result.get("unreachable")))
    return UnreadableHost("the node did not report its height")


def failure_of(result: TaskResult | None) -> UnreadableHost | None:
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


def reason_of(result: TaskResult | None) -> str | None:
    """Like ``failure_of``, as text that can follow the name of the host."""
    failure = failure_of(result)
    return failure.reason if failure else None


def unreadable(results: Mapping[str, TaskResult | None], key: str) -> dict[str, str]:
    """Return a reason for every member whose result lacks ``key``."""
    reasons = {}
    for member, result in results.items():
        reason = reason_of(result)
        # failed_when: false in the play hides the failure flag, never the missing value.
        if reason or key not in (result or {}):
            reasons[member] = reason or str((result or {}).get("msg", f"returned no {key}"))
    return reasons


def host_facts_of(result: HostInfo | None) -> HostFacts | UnreadableHost:
    """Return the facts in a result of host_info, or why there are none."""
    return result["host"] if result and "host" in result else why_unread(result)


def why_unread(result: TaskResult | None) -> UnreadableHost:
    """Return why a task has returned no facts about its host."""
    failure = failure_of(result) or UnreadableHost(str((result or {}).get("msg", "no answer")))
    return failure if failure.reason else UnreadableHost("no error message")
