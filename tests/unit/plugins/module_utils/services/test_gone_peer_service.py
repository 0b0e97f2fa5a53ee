# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which connections are closed when members are gone: those to their addresses at the node's two ports."""

from __future__ import annotations

import os
import shlex
import subprocess
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import gone_peer_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import gone_peers
from tests.unit.plugins.conftest import write_script


@pytest.fixture
def command(tmp_path: Path) -> list[str]:
    """What systemd runs on node-2 of three, with the list in a temporary directory."""
    members = [
        {"name": f"node-{number}", "node_id": f"{number}-2", "address": address, "raft_address": f"{address}:5001"}
        for number, address in ((1, "10.0.0.1"), (2, "10.0.0.2"), (3, "fd00::3"))
    ]
    member = Member(
        {"unit": "chain", "ports": {"p2p": 7676}}, {"members": members, "number": 2}, "node-2", watch_port=0
    )
    (line,) = [
        line for line in gone_peer_service._render_service_unit(member).splitlines() if line.startswith("ExecStart=")
    ]
    words = shlex.split(line.partition("=")[2].replace("$$", "$"))
    return [str(tmp_path / "gone") if word == gone_peer_service._list_path(member) else word for word in words]


@pytest.mark.parametrize(
    ("names", "closed"),
    [
        (["1-2"], ["10.0.0.1"]),
        (["3-2"], ["[fd00::3]"]),
        (["3-2", "1-2"], ["10.0.0.1", "[fd00::3]"]),
        (["2-2"], []),
        (["-2"], []),
        (["/etc"], []),
        ([], []),
    ],
)
@pytest.mark.parametrize("is_shutting_down", [False, True])
def test_only_other_members_are_disconnected(
    command: list[str], tmp_path: Path, names: list[str], closed: list[str], is_shutting_down: bool
) -> None:
    """On the P2P port, and on the Raft port too if the local node is shutting down."""
    write_script(tmp_path / "bin" / "ss", 'echo "$@"')
    gone_peers.report_gone(str(tmp_path), *names, is_shutting_down=is_shutting_down)
    path = f"{tmp_path}/bin:{os.environ['PATH']}"
    done = subprocess.run(command, env={"PATH": path}, capture_output=True, text=True, check=True, timeout=10)
    ports = " or ".join(
        f"{end} = :{port}" for port in (7676, 5001)[: 1 + is_shutting_down] for end in ("sport", "dport")
    )
    expected = "".join(f"--kill --no-header dst {address} ( {ports} )\n" for address in closed)
    assert (done.stdout, done.stderr) == (expected, "")


def test_nothing_is_disconnected_without_a_list(command: list[str]) -> None:
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=10)
    assert (done.returncode, done.stdout) == (0, "")


@pytest.mark.parametrize("kind", ["link", "pipe"])
def test_root_neither_follows_a_link_nor_waits_at_a_pipe(command: list[str], tmp_path: Path, kind: str) -> None:
    write_script(tmp_path / "bin" / "ss", 'echo "$@"')
    (tmp_path / "private").write_text("1-2\n")
    if kind == "link":
        (tmp_path / "gone").symlink_to("private")
    else:
        os.mkfifo(tmp_path / "gone")
    path = f"{tmp_path}/bin:{os.environ['PATH']}"
    done = subprocess.run(command, env={"PATH": path}, capture_output=True, text=True, check=True, timeout=60)
    assert done.stdout == ""
