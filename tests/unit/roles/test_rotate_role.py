# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from .runs import play, role, synced_members
from .stub_modules import run_with_stubs


def test_the_jwt_secret_is_rotated_on_a_broken_member_first_and_on_the_leader_last(tmp_path: Path) -> None:
    hosts, answers = synced_members(leader="node-1", evnode_new_jwt_secret_file="new", evnode_execution_service="geth")
    chain = hosts["node-1"]["discovery_chain"]
    chain["sequencer"]["jwt_file"] = "/etc/jwt.hex"
    chain["execution_rpc"] = dict.fromkeys(hosts, "http://127.0.0.1:8545")
    answers["node_status_info"]["node-3"]["status"]["leader"] = None
    answers.update(decide={}, secret_rotation={"changes": ["restart"]})
    run = run_with_stubs(tmp_path, [role("rotate")], hosts, answers)
    restarts = [call.host for call in run.calls if "intake_ports" in call.arguments]
    assert restarts == ["node-3", "node-2", "node-1"]
    marks = [call.arguments["state"] for call in run.calls if (call.module, call.host) == ("run_lock", "node-1")]
    assert marks == ["begun", "finished"]


@pytest.mark.parametrize("unit", ["reth", None])
def test_the_jwt_secret_is_rotated_only_if_every_clients_unit_is_found(tmp_path: Path, unit: str | None) -> None:
    hosts, answers = synced_members(leader="node-1", evnode_new_jwt_secret_file="new")
    chain = hosts["node-1"]["discovery_chain"]
    chain["sequencer"]["jwt_file"] = "/etc/jwt.hex"
    chain["execution_rpc"] = dict.fromkeys(hosts, "http://127.0.0.1:8545")
    chain["execution_units"] = {name: "reth" for name in hosts if unit or name != "node-3"}
    answers.update(decide={}, secret_rotation={"changes": []})
    run = run_with_stubs(tmp_path, [role("rotate")], hosts, answers, code=0 if unit else 2)
    units = [call.arguments["client"]["unit"] for call in run.calls if "client" in call.arguments]
    assert units == (["reth"] * 3 if unit else [])
    assert unit or "not found on node-3. Set evnode_execution_service" in run.shown


def test_differing_secrets_and_interrupted_rotations_are_reported(tmp_path: Path) -> None:
    hosts, _answers = synced_members(leader="node-1", discovery_run_key="key")
    read: dict[str, Any] = {
        "node-1": {"checksums": {"passphrase": "a", "jwt": "a"}, "interrupted": True},
        "node-2": {"checksums": {"passphrase": "a", "jwt": "b"}, "interrupted": False},
        "node-3": {"failed": True, "msg": "unreadable"},
    }
    shown = run_with_stubs(tmp_path, [role("secrets", "compare")], hosts, {"secret_rotation": read}).shown
    assert "was interrupted on node-1." in shown
    assert "The JWT secret on node-2 differs from the one on node-1." in shown
    assert "passphrase of the signing key" not in shown


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (("--tags", "rotate"), "needs a file with the new secret"),
        (("--tags", "rotate", "-e", "evnode_new_passphrase_file=canary"), "must be the path of a regular file"),
        (("-e", "evnode_new_passphrase_file=hosts"), "has no effect in this run"),
    ],
)
def test_incomplete_requests_are_refused(tmp_path: Path, arguments: tuple[str, ...], error: str) -> None:
    request = {"evnode.sequencer_ha.decide": {"about": "request"}, "tags": ["rotate"]}
    shown = " ".join(play(tmp_path, [request], {"node-1": {}}, *arguments, code=2).split())
    assert error in shown
    assert "canary" not in shown


@pytest.mark.parametrize("rotated", [[], ["node-2"]])
def test_a_failed_rotation_is_reverted_only_if_no_member_has_the_new_secret(tmp_path: Path, rotated: list[str]) -> None:
    hosts, answers = synced_members(leader="node-1", evnode_new_jwt_secret_file="new", evnode_execution_service="geth")
    hosts["node-1"]["discovery_chain"]["execution_rpc"] = dict.fromkeys(hosts, "http://127.0.0.1:8545")
    for host in hosts.values():
        host.update(rotate_jwt_check={"changes": ["write"]}, rotate_result={"msg": "geth rejects it"})
    answers["secret_rotation"] = {name: {"changes": [] if name in rotated else ["write"]} for name in hosts}
    failed = role("rotate", "failed", rotate_secret="jwt", rotate_member="node-3")
    run = run_with_stubs(tmp_path, [failed], hosts, answers, code=2)
    assert len(run.of("run_lock", "reverted")) == (0 if rotated else 3)
    assert "geth rejects it" in run.shown
