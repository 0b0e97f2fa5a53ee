# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the full nodes in the Compose projects of an adopted host all members as peers."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Collection, Mapping, Sequence

from ...module_utils._node.client_flags import Flag, parse_flags
from ...module_utils._node.flags import node_flag_key
from ...module_utils._types.adoption import FullNodeFacts
from ...module_utils._types.compose import Request
from .compose_steps import plan_steps
from .fixed_command import can_fix_command, fix_command
from .required_changes import RequiredChanges

_MULTIADDRESS = re.compile(r"/\w+/(?P<address>[^/]+)/tcp/(?P<port>\d+)/p2p/(?P<id>\w+)")
_ENODE = re.compile(r"enode://(?P<id>\w+)@\[?(?P<address>[^?]+?)\]?:(?P<port>\d+)(\?.*)?")


class PeerPlan(t.NamedTuple):
    """``containers``: the full nodes that know a member. ``request`` has no steps if they all know every member."""

    containers: Sequence[str]
    request: Request
    secrets: Mapping[str, str]


def plan_peers(facts: FullNodeFacts, nodes: Sequence[str]) -> PeerPlan:
    """``nodes``: the members' multiaddresses. Raises ManualEditError if only the operator can change a project."""
    enodes, earlier = list(facts["enodes"].values()), facts["compose"]["peers"]
    required, containers = RequiredChanges([]), []
    for each in facts["containers"]:
        container, program = each["container"], each["program"]
        flags = parse_flags(program["arguments"])
        for number, flag in enumerate(flags):
            members = (
                enodes if flag.name == "trusted-peers" else nodes if node_flag_key(flag.name) == "p2p.peers" else []
            )
            before = (flag.value or "").split(",")
            if not {*map(_id_of, before)} & {*map(_id_of, (*members, *earlier))} or not members:
                continue
            if not can_fix_command(container, program):
                break
            containers.append(container["name"])
            after = _with_members(before, members, earlier)
            if after != before:
                flags[number] = _with_value(flag, ",".join(after))
                fix_command(required, container, program, [word for f in flags for word in f.arguments], dials=True)
                for peer in filter(None, (_parse(peer) for peer in after if peer not in before)):
                    required.expect_connection(container, peer["address"], int(peer["port"]), is_peer=True)
            break
    steps = plan_steps(required.edits.by_project(), facts["compose"]["projects"], required.edits.secrets)
    request: Request = {
        "steps": steps,
        "connections": required.connections,
        "sequencer": None,
        "peers": [*nodes, *enodes],
    }
    return PeerPlan(containers, request, required.edits.secrets)


def _parse(peer: str) -> re.Match[str] | None:
    return _MULTIADDRESS.fullmatch(peer) or _ENODE.fullmatch(peer)


def _id_of(peer: str) -> str:
    found = _parse(peer)
    return found["id"] if found else peer


def _with_members(peers: Sequence[str], members: Sequence[str], earlier: Collection[str]) -> list[str]:
    """Keep the peers that no run has added, also a member at another address, such as the container's gateway."""
    kept = [peer for peer in peers if peer in members or peer not in earlier]
    return [*kept, *(member for member in members if _id_of(member) not in map(_id_of, kept))]


def _with_value(flag: Flag, value: str) -> Flag:
    *name, last = flag.arguments
    return flag._replace(value=value, arguments=[*name, last.removesuffix(flag.value or "") + value])
