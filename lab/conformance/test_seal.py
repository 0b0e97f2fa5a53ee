# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seal the binary under test with the collection's own code. The node accepts a throwaway signer for this."""

from __future__ import annotations

import os
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.seal import seal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file

from .cluster import BOOTSTRAPPED, EXISTING_STATE, PATIENT, members_of, stop_cleanly
from .node import Bench, Node


def prepare(member: Node, members: list[Node], first: Node) -> Member:
    """Write the member's Raft mode as the collection does, and leave the member a follower of ``first``."""
    mode = member.home / "modes" / "ev-node" / "raft"
    mode.mkdir(parents=True)
    member.as_member(members, PATIENT)
    (mode / "evnode.yaml").write_text(member.yaml_path.read_text())
    (mode / "args.env").write_text(arguments_file(member.start_args()))
    member.as_full_node(first)
    profile: Any = {
        "unit": "ev-node",
        "binary": str(member.bench.binary),
        "user": "root",
        "group": "root",
        "working_directory": None,
    }
    me = {"name": "joiner", "address": "127.0.0.1", "raft_address": f"127.0.0.1:{member.ports.raft}"}
    cluster = {"members": [me], "raft_dir": str(member.raft_dir)}
    home = member.home
    return Member(
        profile, cluster, "joiner", config_dir=TrustedPath(f"{home}/modes"), state_dir=TrustedPath(f"{home}/state")
    )


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can make a network")
def test_a_joiner_is_sealed_while_it_follows(bench: Bench) -> None:
    first = bench.sequencer()
    members = members_of(bench, first, 3, data=False)
    joiner = members[1]
    wanted = prepare(joiner, members, first)
    first.start()
    joiner.start()
    joiner.wait_height(3)
    assert seal(wanted)[1].ok
    joiner.wait_height(joiner.height() + 2)
    stop_cleanly(joiner)
    joiner.as_member(members, PATIENT)
    joiner.start()
    joiner.wait_log(EXISTING_STATE)
    assert not joiner.log_has(BOOTSTRAPPED)
