# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what has to happen before a playbook is accepted, so that no advice sends the operator into a refusal."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from .._findings.typed_command import typed_command
from .actions import ACTIONS, Absence, Action, select_actions
from .cluster_end import find_cluster_end
from .halt import confirmed_command, find_chain_id, read_halts
from .maintenance import in_maintenance, resume_command
from .members import Host, hosts_from
from .run import Run

_MIGRATE = Action(needs_cluster=False, needs_membership=False)


class Prerequisite(t.NamedTuple):
    """``step`` can follow "until you". ``command`` takes that step, and is None if the operator has to."""

    step: str
    command: str | None = None


class Situation(t.NamedTuple):
    """``profiles``: of the hosts that were read. ``size``: the members of the cluster, 0 without one.

    ``not_in_sync``: as far as the run has compared the members.
    """

    hosts: Mapping[str, Host]
    profiles: Mapping[str, Profile]
    ids: Mapping[str, str]
    sequencer: str
    size: int
    halted: Sequence[str]
    in_maintenance: Sequence[str]
    not_in_sync: Sequence[str] = ()

    @classmethod
    def of(cls, run: Run) -> Situation:
        """Return the situation that discovery has found."""
        profiles = run.profiles
        hosts = hosts_from({name: profiles.get(name) for name in (*run.names, *run.lost)})
        ids = run.roster.ids
        size = max((len(host.membership) for host in hosts.values()), default=0)
        return cls(hosts, profiles, ids, run.inventory_sequencer, size, list(read_halts(run)), in_maintenance(run))

    @property
    def unread(self) -> list[str]:
        return [name for name, host in self.hosts.items() if host.mode is None]

    @property
    def moved(self) -> list[str]:
        return [name for name, host in self.hosts.items() if host.lost_address]

    @property
    def can_start_quorum(self) -> bool:
        """Whether the members that run, and those that a repair may start, are a quorum."""
        blocked = {*self.in_maintenance, *self.moved}
        able = [
            name
            for name, host in self.hosts.items()
            if (host.is_member or host.mode == Mode.LOST) and name not in blocked
        ]
        return len(able) >= quorum(self.size)

    @property
    def can_start_quorum_after_resume(self) -> bool:
        """Whether a repair can start a quorum once every maintenance has ended."""
        return self._replace(in_maintenance=()).can_start_quorum

    def find_prerequisite(self, playbook: str, member: str = "") -> Prerequisite | None:
        """Return the first step. ``member``: the one that the playbook is run for."""
        action = ACTIONS.get(playbook, _MIGRATE)
        if self.halted and not action.during_halt:
            command = confirmed_command("resume", self.profiles)
            return self.find_prerequisite("resume") or Prerequisite("end the halt", command)
        end = find_cluster_end(self.hosts, self.ids)
        has_single = bool(end and self.hosts.get(end.sequencer or "", Host()).mode)
        if self.unread and self._needs_unread_host(playbook, member, is_end_unseen=bool(end) and not has_single):
            return Prerequisite(f"bring back {', '.join(self.unread)}")
        if has_single:
            return None
        if name := self._find_needed_in_maintenance(playbook, member):
            step = Prerequisite(f"end the maintenance of {name}", resume_command(name))
            return self.find_prerequisite("resume", name) or step
        if self.moved and (action.needs_membership or (playbook == "repair" and not self.can_start_quorum)):
            step = Prerequisite(f"give the cluster the new address of {', '.join(self.moved)}", typed_command())
            return self.find_prerequisite("migrate") or step
        if self.moved and playbook == "migrate" and self.hosts.get(self.sequencer, Host()).needs_rebuild:
            return Prerequisite(f"put another member than {self.sequencer} into evnode_sequencer")
        others = [name for name in self.not_in_sync if name != member]
        if playbook == "rebuild" and others and self.size - len(others) <= quorum(self.size):
            return Prerequisite(f"have {', '.join(others)} in sync again")
        return None

    def _needs_unread_host(self, playbook: str, member: str, *, is_end_unseen: bool) -> bool:
        if playbook == "resume":
            return member in self.unread if member else len(self.unread) >= quorum(self.size)
        if is_end_unseen and playbook not in ("status", "halt"):
            return True
        if playbook == "repair":
            return bool(self.size) and not self.can_start_quorum_after_resume
        absence = ACTIONS.get(playbook, _MIGRATE).unreachable
        has_spare = self.size - len({*self.unread, *self.in_maintenance}) > quorum(self.size)
        return absence is Absence.REFUSED or (absence is Absence.IF_SPARE and not has_spare)

    def _find_needed_in_maintenance(self, playbook: str, member: str) -> str | None:
        reachable = [name for name in self.in_maintenance if name not in self.unread]
        if playbook == "rebuild":
            return member if member in reachable else None
        if playbook == "repair":
            is_needed = not self.can_start_quorum or member in reachable
        else:
            is_needed = playbook == "rollback" or ACTIONS.get(playbook, _MIGRATE).in_maintenance is Absence.REFUSED
        return next(iter(reachable), None) if is_needed else None

    def advise(self, command: str, playbook: str, member: str = "") -> str:
        """Return a command of this playbook together with what must precede it, as the end of a sentence."""
        first = self.find_prerequisite(playbook, member)
        if first is None:
            return command
        if first.command:
            return f"{first.command} first, and then {command}"
        return f"{command} (that has to wait until you {first.step})"


def advise(run: Run, playbook: str, member: str = "", **settings: str) -> str:
    """Like ``typed_command``, for a run that has read the hosts. See ``Situation.advise``."""
    command = typed_command(*([] if playbook == "migrate" else [playbook]), **settings)
    return Situation.of(run).advise(command, playbook, member)


def refuse_during_halt(run: Run, stages: AbstractSet[str]) -> None:
    halted = read_halts(run)
    if halted and stages != select_actions(stages, lambda action: action.during_halt):
        raise HaError(
            f"The chain is halted on {', '.join(halted)}, so this run is refused. Nothing was changed. To end the "
            f"halt, run {advise(run, 'resume', evnode_halt=find_chain_id(run.profiles))}"
        )


def maintenance_error(run: Run, reason: str, name: str = "") -> HaError:
    name = name or in_maintenance(run)[0]
    return HaError(
        f"{name} is in maintenance. {reason} No member was stopped. To end the maintenance, run "
        f"{advise(run, 'resume', name, evnode_maintenance=name)}"
    )
