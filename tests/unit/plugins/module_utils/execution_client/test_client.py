# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Execution clients as units: where their data are, and how they are stopped and started with their nodes."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import client_unit, discovery
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import pause
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.execution import ExecutionError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.systemd import UnitError
from tests.unit.plugins.conftest import USER, systemd_reply

CLIENT = Client("reth", "http://127.0.0.1:8545")


def unit(directory: Path, exec_start: str, **properties: str) -> client_unit.ClientUnit:
    """Read a unit with this command line."""
    argv = exec_start.split()
    known = {"ActiveState": "inactive", "User": USER, "ExecStart": [[argv[0], argv, False]], **properties}

    def run(argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        return systemd_reply(argv, known)

    host = discovery.Host(run=run, proc=str(directory / "proc"), etc_systemd=str(directory))
    return client_unit.read("client", host=host)


@pytest.mark.parametrize(
    "flag", ["--datadir {}", "--datadir={}", "-datadir={}", "--datadir={} --datadir.minfreedisk=5000"]
)
def test_what_is_copied_of_geth(tmp_path: Path, flag: str) -> None:
    (tmp_path / "geth" / "chaindata").mkdir(parents=True)
    (tmp_path / "geth" / "chaindata" / "000001.sst").write_bytes(b"x" * 5000)
    (tmp_path / "keystore").mkdir()
    (tmp_path / "keystore" / "key").write_bytes(b"k" * 100_000)
    found = unit(tmp_path, f"/usr/local/bin/geth {flag.format(tmp_path)} --http")
    assert (found.kind, found.root) == ("geth", str(tmp_path / "geth"))
    assert {"nodekey", "nodes"} <= set(found.exclude)
    assert (found.user, found.active) == (USER, False)
    assert 5000 <= found.bytes < 20_000, "the operator's keys are no part of it"


@pytest.mark.parametrize("program", ["/opt/ev-reth", "/usr/bin/reth"])
def test_what_is_copied_of_reth(tmp_path: Path, program: str) -> None:
    found = unit(tmp_path, f"{program} node --datadir {tmp_path}/data", ActiveState="active")
    assert (found.kind, found.root, found.bytes, found.active) == ("reth", f"{tmp_path}/data", 0, True)


@pytest.mark.parametrize(
    ("exec_start", "properties", "words"),
    [
        ("/usr/bin/geth --http", {}, "but has none. Add it there"),
        ("/usr/bin/geth --datadir data", {}, "but has data. Add it there"),
        (
            "/usr/bin/geth --datadir /x/y --datadir.ancient=/z",
            {},
            "uses --datadir.ancient, so a copy of /x/y could miss part of its data",
        ),
        ("/usr/bin/besu --datadir /x/y", {}, "runs besu, but only the data of geth and reth can be copied"),
        ("/usr/bin/geth --datadir /x/y", {"LoadState": "not-found"}, "there is no such unit. Correct that setting"),
    ],
)
def test_what_cannot_be_copied(tmp_path: Path, exec_start: str, properties: dict[str, str], words: str) -> None:
    with pytest.raises(client_unit.ClientUnitError, match=words):
        unit(tmp_path, exec_start, **properties)


class Units:
    """systemctl for units that start and stop at once, and a client that answers some time after its start."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *active: str, silent_for: float = 0.0) -> None:
        self.active = set(active)
        self.done: list[str] = []
        self.now = self.answers_at = 0.0
        self.silent_for = silent_for
        monkeypatch.setattr(pause, "ExecutionClient", self.client)

    def __call__(self, argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        verb, name = argv[1], argv[-1]
        if argv[0] == "systemd-run":
            self.active.add("evnode-pause-chain.timer")
            self.done.append(" ".join(argv[argv.index("--collect") + 1 :]))
        elif verb == "show":
            return Result(0, f"ActiveState={'active' if name in self.active else 'inactive'}\n", "")
        else:
            self.done.append(f"{verb} {name}")
            (self.active.add if verb == "start" else self.active.discard)(name)
            self.answers_at = self.now + self.silent_for
        return Result(0, "", "")

    def client(self, url: str) -> Units:
        assert url == CLIENT.url
        return self

    def block(self, height: int | None) -> dict[str, t.Any]:
        if CLIENT.service not in self.active or self.now < self.answers_at:
            raise ExecutionError("refused")
        return {"height": 1, "hash": "h"}

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


def test_a_client_is_stopped_after_its_node_and_answers_before_its_node_starts(monkeypatch: pytest.MonkeyPatch) -> None:
    units = Units(monkeypatch, "chain.service", CLIENT.service, silent_for=3)
    pause.pause("chain", 60, client=CLIENT, run=units)
    way_back, *stopped = units.done
    assert stopped == ["stop chain.service", "stop reth.service"]
    assert "systemctl start reth.service; " in way_back and "systemctl start chain.service" in way_back
    assert "$" not in way_back, "systemd would replace it"
    units.done.clear()
    pause.resume("chain", client=CLIENT, run=units, clock=units)
    ends = ["stop evnode-pause-chain.timer", "stop evnode-pause-chain.service"]
    assert units.done == ["start reth.service", "start chain.service", *ends]
    assert units.now == pytest.approx(3, abs=0.2)


def test_without_a_client_only_the_node_is_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    units = Units(monkeypatch, "chain.service")
    pause.pause("chain", 60, run=units)
    assert units.done == [
        "/bin/sh -c systemctl start chain.service && systemctl stop evnode-pause-chain.timer",
        "stop chain.service",
    ]
    for _again in range(2):
        pause.resume("chain", run=units)
    assert units.done.count("start chain.service") == 1


def test_a_client_that_never_answers_keeps_its_node_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    units = Units(monkeypatch, silent_for=10_000)
    with pytest.raises(UnitError, match=r"reth\.service is running but did not respond within 120 s: refused"):
        pause.start_client(CLIENT, run=units, clock=units)


def test_a_client_in_a_crash_loop_is_reported_early(monkeypatch: pytest.MonkeyPatch) -> None:
    """The error has the log lines from before an exit, not those of the next start."""
    units = Units(monkeypatch, silent_for=10_000)
    log = [
        "INFO Using pebble",
        "Fatal: Error starting protocol stack: listen tcp 127.0.0.1:8551: bind: address already in use",
        "reth.service: Main process exited, code=exited, status=1/FAILURE",
        "INFO Using pebble",
    ]

    def run(argv: Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        if argv[0] == "journalctl":
            return Result(0, "\n".join(log), "")
        if "--property=NRestarts" in argv:
            return Result(0, f"NRestarts={7 + units.now // 2:.0f}\n", "")
        return units(argv, timeout=timeout, stdin=stdin)

    with pytest.raises(UnitError, match=r"reth\.service exits after each start: Fatal: .* already in use$"):
        pause.start_client(CLIENT, run=run, clock=units)
    assert units.now < 10


def test_a_paused_chain_whose_unit_does_not_run_is_no_chain(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(UnitError, match=r"is not running. Start it first"):
        pause.pause("chain", 60, run=Units(monkeypatch))


def test_a_response_from_another_service_does_not_count(
    monkeypatch: pytest.MonkeyPatch, recorded_node: t.Any, commands: t.Any
) -> None:
    node = recorded_node("single")
    node.find = lambda *_question: {"status": 200, "body": '{"result": {"number": 7}}'}
    commands.answer(["systemctl", "start"], "")
    commands.answer(["systemctl", "show"], "NRestarts=0\n")
    commands.answer(["journalctl"], "")
    monkeypatch.setattr(pause, "_CLIENT_TIMEOUT_S", 0.1)
    with pytest.raises(UnitError, match=r"did not return the number and hash of block latest .* but 7 and None"):
        pause.start_client(Client("reth", node.address), run=commands)


def test_secrets_with_custom_names_are_known(tmp_path: Path) -> None:
    flags = f"--datadir {tmp_path} --authrpc.jwtsecret={tmp_path}/jwt.txt --p2p-secret-key nodekey"
    found = unit(tmp_path, f"/opt/ev-reth node {flags}", WorkingDirectory=str(tmp_path))
    assert found.secret_files == [f"{tmp_path}/jwt.txt", f"{tmp_path}/nodekey"]
