# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_raft``."""

from __future__ import annotations

from .._clients.closed_ports import open_ports
from .._member import mode as _mode
from .._member.member import Member
from .._member.seal import seal
from .da_start import record_start_height
from .firewall_states import open_raft_port
from .readmit import readmit
from .rebuild import move_data_aside
from .state_module import State, StateResult
from .store_link import LinkResult, link_store
from .unit_changes import describe_switch, switch_to_raft


def seal_membership(member: Member, check: bool) -> StateResult:
    """Write the cluster's membership into the Raft log, and open the Raft port that an earlier cluster has closed."""
    changed, _state = seal(member, check=check)
    changes = [f"write the Raft membership to {member.raft_dir}"] if changed else []
    if not check:
        record_start_height(member)
        # Only if the run has skipped the stage clients. A leader with closed ports would refuse every client.
        changes += open_ports(member, check=False)
    # A member that is being rebuilt already has the Raft firewall of this cluster.
    if _mode.cluster_number(member.unit, state_dir=member.state_dir) != member.cluster["number"]:
        changes += open_raft_port(member, check).changes
    # On the sequencer this has to wait for its drop-in, which ``install_unit`` writes.
    linked = link_store(member, check=check) if member.role == "joiner" else LinkResult([], [])
    return StateResult([*changes, *linked.changes], warnings=linked.warnings)


def readmit_member(member: Member, check: bool) -> StateResult:
    """Mount the node's volumes, and write a new Raft log if the member has lost its own."""
    return StateResult(readmit(member, check=check))


def restore_raft_mode(member: Member, check: bool) -> StateResult:
    """Recreate the mode link of a member that has lost it, without starting its node."""
    return StateResult(describe_switch(switch_to_raft(member, check)))


def empty_data(member: Member, check: bool) -> StateResult:
    """Stop the node, and move its block store and Raft directory aside."""
    result = move_data_aside(member, check=check)
    return StateResult([f"move {old} to {new}" for old, new in result.moved.items()], returned=result._asdict())


STATES: dict[str, State] = {
    "sealed": seal_membership,
    "readmitted": readmit_member,
    "mode_restored": restore_raft_mode,
    "data_moved": empty_data,
}
