# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Discovery finds the unit of the execution client that serves the node, and never another one."""

from __future__ import annotations

import json
import socket
import typing as t
from collections.abc import Callable, Sequence
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery, find_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.disks import Directories
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import DownError, RefusedError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import USER, systemd_reply, write_process

RETH = "/usr/local/bin/ev-reth node --datadir /var/lib/reth"
PROXY = "/usr/lib/systemd/systemd-socket-proxyd 127.0.0.1:8551"
DIRECT = ["start", "--evm.eth-url=http://localhost:8545", "--evm.engine-url=http://localhost:8551"]
PROXIED = ["start", "--evm.eth-url=http://localhost:8645", "--evm.engine-url=http://localhost:8651"]


class FakeHost:
    """``backends``: the process that answers at each port, as the set of its filters. None refuses filters."""

    def __init__(self, directory: Path) -> None:
        self.proc, self.recorded = directory, None
        self.units: dict[str, dict[str, t.Any]] = {}
        self.backends: dict[int, set[str] | None] = {}
        self._sockets: list[str] = ["header"]
        (directory / "net").mkdir()

    def install(self, unit: str, command: str, **properties: t.Any) -> None:
        argv = command.split()
        self.units[unit] = {"User": USER, "ExecStart": [[argv[0], argv, False]], **properties}

    def start(self, unit: str, command: str, *ports: int, address: str = "0.0.0.0", cgroup: str = "") -> None:
        pid = 100 + len(self._sockets)
        self.install(unit, command, MainPID=pid)
        path = cgroup or f"system.slice/{unit}.service"
        process = write_process(self.proc, pid, *command.split(), cgroup=f"0::/{path}\n")
        for port in ports:
            inode = len(self._sockets)
            (process / "fd" / str(inode)).symlink_to(f"socket:[{inode}]")
            self._sockets.append(f"0: {socket.inet_aton(address)[::-1].hex()}:{port:X} 00000000:0 0A 0 0 0 0 0 {inode}")
        (self.proc / "net" / "tcp").write_text("\n".join(self._sockets))

    def run(self, argv: Sequence[str], **_options: t.Any) -> Result:
        if argv[0] != "busctl":
            return Result(0, json.dumps([]), "")
        name = argv[4].rpartition("/")[2].removesuffix("_2eservice")
        return systemd_reply(argv, self.units.get(name, {"LoadState": "not-found"}))

    def connect(self, url: str) -> SimpleNamespace:
        port = int(url.rpartition(":")[2])

        def filters() -> set[str]:
            if port not in self.backends:
                raise DownError("refused")
            if (known := self.backends[port]) is None:
                raise RefusedError("no such method")
            return known

        def remove_filter(filter_id: str) -> bool:
            is_known = filter_id in filters()
            filters().discard(filter_id)
            return is_known

        return SimpleNamespace(
            create_filter=lambda: filters().add("0xf1") or "0xf1",
            remove_filter=remove_filter,
            height=lambda: 7 if port in self.backends else filters(),
        )

    def search(self, arguments: Sequence[str] = DIRECT) -> t.Any:
        return find_client.search_client("chain", arguments, discovery.Host(run=self.run, proc=str(self.proc)))

    def find(self, arguments: Sequence[str] = DIRECT) -> str | None:
        search = self.search(arguments)
        assert "failed" not in search["reason"]
        return search["found"] and search["found"]["unit"]


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    fake = FakeHost(tmp_path)
    monkeypatch.setattr(find_client, "ExecutionClient", fake.connect)
    monkeypatch.setattr(find_client, "read_directories", lambda _unit: Directories(client_unit=fake.recorded))
    monkeypatch.setattr(find_client, "read_peers", lambda _unit: None)
    return fake


def test_the_client_at_the_nodes_port_is_found_even_if_it_hangs(host: FakeHost) -> None:
    host.start("other", f"{RETH} --http.port 9545 --authrpc.port 9551", 9545, 9551)
    host.start("reth", RETH, 8545, 8551)
    assert host.search()["found"] == {"unit": "reth", "kind": "reth", "engine_port": 8551, "copy_problem": None}


def test_a_chain_without_a_client_is_not_searched(host: FakeHost) -> None:
    host.start("reth", RETH, 8545, 8551)
    assert host.search(["start", "--home=/srv"]) is None


@pytest.mark.parametrize(
    ("unit", "command", "cgroup"),
    [
        ("proxy", PROXY, ""),
        ("docker", "/usr/bin/dockerd", ""),
        ("cron", "/usr/sbin/cron -f", ""),
        ("script", "/usr/local/bin/start-reth.sh", ""),
        ("reth", RETH, "user.slice/user-1000.slice/session-3.scope"),
        ("reth", RETH, "user.slice/user-1000.slice/user@1000.service/app.slice/reth.service"),
        ("reth", RETH, f"system.slice/reth.service/docker-{'a' * 64}.scope"),
    ],
)
def test_nothing_else_at_that_port_is_taken_for_it(host: FakeHost, unit: str, command: str, cgroup: str) -> None:
    host.start(unit, command, 8545, 8551, cgroup=cgroup)
    host.backends[8545] = set()
    assert host.find() is None
    assert host.backends[8545] == set()


def test_the_client_of_another_chain_with_the_same_port_is_not_taken(host: FakeHost) -> None:
    host.start("other", RETH, 8545, 8551, address="127.0.0.2")
    assert host.find() is None
    host.start("reth", RETH, 8545, 8551, address="127.0.0.1")
    assert host.find() == "reth"


def test_a_local_client_is_not_taken_for_one_on_another_host(host: FakeHost) -> None:
    host.start("reth", RETH, 8545, 8551)
    assert host.find([word.replace("localhost", "192.0.2.1") for word in DIRECT]) is None


def test_behind_a_proxy_only_the_client_that_answers_the_node_counts(host: FakeHost) -> None:
    host.start("proxy", PROXY, 8645, 8651)
    host.start("fullnode", f"{RETH} --http.port 9545 --authrpc.port 9551", 9545, 9551)
    host.backends, host.recorded = {9545: set(), 8645: set()}, "fullnode"
    assert host.find(PROXIED) is None
    host.start("reth", RETH, 8545, 8551)
    host.backends[8545] = host.backends[8645]
    assert host.find(PROXIED) == "reth"
    assert not any(host.backends.values())


@pytest.mark.parametrize(
    ("command", "properties", "backends", "is_found"),
    [
        (RETH, {}, {}, True),
        (RETH, {"MainPID": 7}, {}, True),
        (RETH, {"UnitFileState": "disabled", "RequiredBy": ["chain.service"]}, {}, True),
        (RETH, {"UnitFileState": "disabled"}, {}, False),
        (RETH, {"LoadState": "masked"}, {}, False),
        (RETH, {}, {8545: set()}, False),
        (RETH, {}, {8545: None}, False),
        (f"{PROXY} --datadir /var/lib/proxy", {}, {}, False),
    ],
    ids=["stopped", "starting", "required", "retired", "masked", "replaced", "replaced, no filters", "no client"],
)
def test_a_client_that_does_not_listen_is_known_from_its_record(
    host: FakeHost, command: str, properties: dict[str, t.Any], backends: t.Any, is_found: bool
) -> None:
    host.install("reth", command, **properties)
    assert host.find() is None
    host.recorded, host.backends = "reth", backends
    assert host.find() == ("reth" if is_found else None)


def test_the_record_of_the_peers_serves_before_release_1_5(host: FakeHost, monkeypatch: pytest.MonkeyPatch) -> None:
    host.install("reth", RETH)
    monkeypatch.setattr(find_client, "read_peers", lambda _unit: SimpleNamespace(client_unit="reth"))
    assert host.find() == "reth"


@pytest.mark.parametrize("read", [lambda _unit: json.loads("{"), lambda _unit: Directories(other=1)])
def test_a_damaged_record_fails_no_run(host: FakeHost, monkeypatch: pytest.MonkeyPatch, read: Callable) -> None:
    monkeypatch.setattr(find_client, "read_peers", read)
    assert host.search()["found"] is None


@pytest.mark.parametrize(
    ("flags", "problem"), [("--datadir.static-files /mnt", "could miss part"), ("--datadir data", "absolute path")]
)
def test_a_client_whose_data_cannot_be_copied_is_still_found(host: FakeHost, flags: str, problem: str) -> None:
    host.start("reth", f"{RETH} {flags}", 8551)
    assert problem in host.search()["found"]["copy_problem"]


def test_a_host_without_a_node_reports_who_has_each_port(host: FakeHost) -> None:
    host.start("reth", RETH, 8545, 8551, address="127.0.0.2")
    host.start("docker", "/usr/bin/dockerd", 8545, 9000, address="127.0.0.1")
    listeners = host.search([])["listeners"]
    assert {port: each and each["unit"] for port, each in listeners.items()} == {
        "8545": None,
        "8551": "reth",
        "9000": None,
    }
