# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of what runs have changed in the Compose projects, and of a change that is not finished."""

from __future__ import annotations

import typing as t

from .._records.store import Record
from .._system.process import Runner
from .._system.trusted_path import TrustedPath
from .._types.compose import ComposeFacts, Connection, Request, Sequencer, Step
from .compose_project import read_projects


class Job(t.TypedDict):
    """``before`` and ``after``: the files by path, None for one that does not exist.

    ``listeners``: the TCP ports of each running container, by project. ``done``: how many steps are complete.
    ``error``: why the steps are being reverted. ``begun``: how many have to be.
    """

    unit: str
    request: Request
    before: t.Mapping[str, str | None]
    after: t.Mapping[str, str | None]
    listeners: t.Mapping[str, t.Mapping[str, t.Sequence[int]]]
    begun: int
    done: int
    error: str | None


class Changes(t.NamedTuple):
    """``undo``: the steps that restore the projects. ``error``: why the last job has failed."""

    undo: t.Sequence[Step] = ()
    connections: t.Sequence[Connection] = ()
    peers: t.Sequence[str] = ()
    sequencer: Sequencer | None = None
    job: Job | None = None
    error: str | None = None

    def after(self, request: Request) -> Changes:
        """Return the record of a job that has succeeded."""
        undo = {step["project"]["name"]: step for step in self.undo}
        for step in request["steps"]:
            name = step["project"]["name"]
            recreated = {**(undo[name]["recreated"] if name in undo else {}), **step["recreated"]}
            undo[name] = {"project": step["project"], "block": "", "secrets": [], "recreated": recreated}
            if not step["block"]:
                del undo[name]
        if not undo:
            return Changes()
        if request["peers"] is not None:  # a member may be down, so those connections are not tested again
            return Changes([*undo.values()], self.connections, request["peers"], self.sequencer)
        added = [each for each in request["connections"] if each not in self.connections]
        return Changes(
            [*undo.values()], [*self.connections, *added], self.peers, request["sequencer"] or self.sequencer
        )


CHANGES = Record("compose.json", Changes, remedy="Remove it, and later the marked blocks in your Compose files by hand")


def read_changes(directory: TrustedPath) -> Changes:
    return CHANGES.read(directory) or Changes()


def read_facts(directory: TrustedPath, names: t.Collection[str], *, run: Runner) -> ComposeFacts:
    """Return the record, and the projects with these names."""
    changes = read_changes(directory)
    return {
        "projects": {} if changes.job else read_projects(names, run=run),
        "undo": changes.undo,
        "sequencer": changes.sequencer,
        "peers": changes.peers,
        "is_unfinished": changes.job is not None,
    }
