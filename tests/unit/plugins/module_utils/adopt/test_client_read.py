# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which sidecars of an execution client can move with it."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import client_read
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import ESTABLISHED, LISTEN, TcpSocket
from tests.unit.plugins.conftest import Commands
from tests.unit.plugins.module_utils.started_process import start_process

LOOPBACK, ELSEWHERE = "0100007F", "0900000A"
ID = "0a" * 32


class Helper:
    """A fake sidecar process with simulated sockets."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, volume: Path) -> None:
        self._process = start_process(["sleep", "60"])
        pid = self._process.pid
        mounts = (origin.Mount(str(volume), "/config", None, writable=True),)
        self.container = origin.Container(ID, "docker", None, name="shim", mounts=mounts)
        self.sockets = [self.socket(LISTEN, 8645)]
        read = origin.read(pid)
        assert read

        def as_in_a_container(*_arguments: Any, **_options: Any) -> origin.Origin:
            return origin.Origin(**{**vars(read), "container": self.container})

        monkeypatch.setattr(client_read._origin, "read", as_in_a_container)
        cgroup = origin.Cgroup("docker", None, ID, "docker", None)
        monkeypatch.setattr(client_read._origin, "read_cgroup", lambda _path: cgroup)
        monkeypatch.setattr(client_read, "tcp_sockets", lambda _proc: self.sockets)
        monkeypatch.setattr(client_read, "find_socket_holders", lambda inodes: [(pid, inode) for inode in inodes])

    def socket(self, state: str, port: int, peer: str = LOOPBACK) -> TcpSocket:
        return TcpSocket(state, port, 9000, f"{port}{peer}", LOOPBACK, peer, 0)

    def facts(self, run: Commands) -> dict[str, Any]:
        return client_read._read_helper({"Name": "/shim", "State": {"Pid": self._process.pid}}, run)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()


@pytest.fixture
def helper(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Helper]:
    (tmp_path / "shim.toml").touch()
    os.utime(tmp_path / "shim.toml", (0, 0))
    helper = Helper(monkeypatch, tmp_path)
    yield helper
    helper.kill()


def test_a_sidecar_that_only_connects_to_the_client_moves(helper: Helper, commands: Commands) -> None:
    helper.sockets += [helper.socket(ESTABLISHED, 40000), helper.socket(ESTABLISHED, 8645, ELSEWHERE)]
    assert helper.facts(commands)["ports"] == [8645]


def test_a_sidecar_with_an_outgoing_connection_is_reported(helper: Helper, commands: Commands) -> None:
    helper.sockets.append(helper.socket(ESTABLISHED, 40000, ELSEWHERE))
    refusal = r"^container shim shares the client's network and has an outgoing connection to 10\.0\.0\.9 port 9000$"
    with pytest.raises(HaError, match=refusal):
        helper.facts(commands)


def test_a_sidecar_with_data_is_reported(helper: Helper, commands: Commands, tmp_path: Path) -> None:
    refusal = r"^container shim shares the client's network and keeps data or a socket in /config$"
    (tmp_path / "cache").touch()
    with pytest.raises(HaError, match=refusal):
        helper.facts(commands)
    (tmp_path / "cache").unlink()
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(tmp_path / "docker.sock"))
        with pytest.raises(HaError, match=refusal):
            helper.facts(commands)


def test_a_sidecar_that_a_stop_would_delete_is_reported(helper: Helper, commands: Commands) -> None:
    helper.container = origin.Container(ID, "docker", None, name="shim", removed_at_exit=True)
    with pytest.raises(HaError, match=r"^container shim, which shares the client's network, was started with --rm"):
        helper.facts(commands)
