# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which members are halted, and the commands that begin and end a halt."""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils._node.quorum import quorum
from ...module_utils._system.errors import HaError
from ...module_utils._system.systemd import STOPPED_STATES
from ...module_utils._types.profile import Profile
from ...module_utils._types.status import Halt
from .._findings.typed_command import make_literal, typed_command
from .former_names import rename_in_halt
from .registered import Result
from .run import Run

_MAX_CHAIN_ID_LENGTH = 200


def read_halts(run: Run) -> dict[str, Halt]:
    """Return the record of each member that was halted at discovery."""
    halts = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["halt"])
    return {name: rename_in_halt(halt, run.roster.current_names) for name, halt in halts.items()}


def _read_chain_id(profiles: Mapping[str, Profile]) -> str:
    # The service account can put any JSON value into genesis.json.
    return str(next(filter(None, (profile["chain_id"] for profile in profiles.values())), "unknown"))


def find_chain_id(profiles: Mapping[str, Profile]) -> str:
    """Return the chain ID in a form that can be passed with -e, so that no ID can prevent a halt."""
    return make_literal(_read_chain_id(profiles)[:_MAX_CHAIN_ID_LENGTH])


def confirmed_command(action: str, profiles: Mapping[str, Profile]) -> str:
    return typed_command(action, evnode_halt=find_chain_id(profiles))


def require_confirmation(run: Run, action: str, consequence: str) -> None:
    given, chain_id = run.settings.get("evnode_halt"), find_chain_id(run.profiles)
    if given not in (chain_id, _read_chain_id(run.profiles)):
        reason = f"evnode_halt is {given}, but the chain of this inventory is {chain_id}." if given else consequence
        raise HaError(f"{reason} Nothing was changed. To confirm, run {confirmed_command(action, run.profiles)}")


def is_chain_halted(run: Run) -> bool:
    """Return whether the halt has stopped a quorum, or at least every member that was read."""
    profiles = run.profiles
    stopped = [name for name in read_halts(run) if profiles[name]["active_state"] in STOPPED_STATES]
    return bool(stopped) and len(stopped) >= min(quorum(len(run.names)), len(profiles))
