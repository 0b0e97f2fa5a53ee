# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run knows about the members of a halted chain. ``lab/model/halt.py`` gives the decisions the same data."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

from ...module_utils._node.quorum import quorum
from ...module_utils._types.status import Halt, StoredBlock
from .._findings.typed_command import typed_command
from .._health.health import raft_members
from .._run.halt import find_chain_id, read_halts
from .._run.member_states import Condition, MemberState, classify_members
from .._run.module_results import HaltResult
from .._run.registered import Variable
from .._run.run import Run


class HaltState(t.NamedTuple):
    """``members`` has the whole Raft membership, ``halts`` the halted ones, and ``stores`` those that were read."""

    chain_id: str
    members: Mapping[str, Condition]
    halts: Mapping[str, Halt]
    stores: Mapping[str, StoredBlock]

    @property
    def quorum(self) -> int:
        return quorum(len(self.members))

    def command(self, action: str) -> str:
        return typed_command(action, evnode_halt=self.chain_id)

    def list_in_state(self, state: MemberState) -> list[str]:
        return [name for name, condition in self.members.items() if condition.state is state]

    def list_known_stopped(self) -> set[str]:
        """The records of a minority may be those of a halt that has ended without them."""
        records = [set(halt["stopped"]) for halt in self.halts.values() if halt["stopped"]]
        return set.intersection(*records) if len(records) >= self.quorum else set()

    def list_stored_heights(self) -> dict[str, int]:
        """Return the heights that are known. A member that is being rebuilt has no usable block."""
        heights: dict[str, int] = {}
        for name in self.list_known_stopped() - self.stores.keys():
            records = [halt["stored_heights"] or {} for halt in self.halts.values()]
            if recorded := [record[name] for record in records if name in record]:
                heights[name] = max(recorded)
        heights.update({name: store["height"] for name, store in self.stores.items() if store["height"]})
        heights.update(dict.fromkeys(self.list_in_state(MemberState.REBUILDING), 0))
        return heights

    def estimate_heights(self) -> dict[str, int]:
        """Like ``list_stored_heights``. A store of unknown height has at most the blocks of its Raft log."""
        logged = {name: store["logged"] for name, store in self.stores.items() if store["logged"]}
        return {**logged, **self.list_stored_heights()}

    def find_last_block(self) -> int | None:
        """Return the highest block that any member may have served."""
        heights = [halt["height"] for halt in self.halts.values()]
        heights += [store["logged"] for store in self.stores.values()]
        return max(filter(None, [*heights, *self.list_stored_heights().values()]), default=None)

    def find_behind(self) -> dict[str, int]:
        """Return the height of each member that still has to execute a block that was built on the old rules.

        The last block of the Raft logs does not count if no store has it: all members then execute it alike.
        """
        goal = max([(self.find_last_block() or 0) - 1, *self.list_stored_heights().values()])
        heights = self.estimate_heights()
        return {name: heights[name] for name in self.members if heights.get(name, goal) < goal}

    def describe_behind(self, behind: Mapping[str, int]) -> str:
        parts = [
            f"{name} is at block {height}" if height else f"{name} is being rebuilt" for name, height in behind.items()
        ]
        return f"the last block is {self.find_last_block()}, but {' and '.join(parts)}"


def read_halt_state(run: Run, stores_from: Variable[HaltResult]) -> HaltState:
    members = classify_members(run, raft_members(run, run.profiles) or run.names)
    read = run.results.parts(stores_from, lambda each: each["store"])
    stores = {name: store for name, store in read.items() if name in members}
    return HaltState(find_chain_id(run.profiles), members, read_halts(run), stores)
