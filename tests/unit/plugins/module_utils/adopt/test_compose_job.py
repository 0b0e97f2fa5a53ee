# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A job applies all of its steps or none, also if its process dies, against a Docker that only keeps a list."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import compose_job, compose_project
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.compose_record import (
    CHANGES,
    Changes,
    read_changes,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result

NAMES = ("sequencer", "fullnode", "faucet")
BLOCK = "---\nservices: {}\n"

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root's files are applied")


class KilledError(BaseException):
    pass


class Pool:
    def __init__(self, host: Host, name: str) -> None:
        self.host, self.name = host, name

    def close(self, **_options) -> None:
        self.host.closed.add(self.name)

    def reopen(self, **_options) -> None:
        if not self.host.is_dead:
            self.host.closed.discard(self.name)

    def wait_for_inclusion(self, *_arguments, **_options) -> int:
        return self.host.pending


class Host:
    """Each project has one container of the same name. ``applied``: the override with which each was created."""

    def __init__(self, root: Path, clock) -> None:
        self.root, self.clock = root, clock
        self.applied = dict.fromkeys(NAMES)
        self.closed, self.closed_at, self.pending = set(), {}, 0
        self.failing = self.exiting = None
        self.calls, self.kill_at, self.is_dead = 0, None, False
        for name in NAMES:
            (root / name).mkdir()
            (root / name / "compose.yaml").write_text("services: {}\n")
        (root / "faucet" / "compose.override.yaml").write_bytes(b"# mine \xff")

    def read(self, name: str) -> bytes | None:
        path = self.root / name / "compose.override.yaml"
        return path.read_bytes() if path.exists() else None

    def files(self) -> dict[Path, bytes]:
        return {path: path.read_bytes() for name in NAMES for path in (self.root / name).iterdir()}

    def __call__(self, argv, **_options) -> Result:
        self.calls += 1
        if self.calls == self.kill_at:
            self.is_dead = True
        if self.is_dead:
            raise KilledError
        if argv[:2] == ["docker", "ps"]:
            return Result(0, "\n".join(NAMES), "")
        if argv[:2] == ["docker", "inspect"]:
            return Result(0, json.dumps([self._describe(name) for name in NAMES]), "")
        if "up" in argv:
            name = argv[-1]
            if name == self.failing and b"BEGIN" in (self.read(name) or b""):
                return Result(1, "", "Container Starting\nport is already allocated\n")
            self.closed_at.setdefault(name, set(self.closed))
            self.applied[name] = self.read(name)
        return Result(0, "", "")

    def _describe(self, name: str) -> dict:
        is_down = name == self.exiting and b"BEGIN" in (self.applied[name] or b"")
        return {
            "Name": f"/{name}",
            "Config": {"Labels": {"com.docker.compose.project": name}},
            "State": {"Pid": 0 if is_down else (1 << 30) + NAMES.index(name), "Status": "restarting"},
            "RestartCount": int(self.clock.now) if is_down else 0,
        }

    def begin(self, block: str = BLOCK, login_uid: int = 0) -> None:
        steps = [
            {
                "project": {
                    "name": name,
                    "directory": f"{self.root}/{name}",
                    "files": [f"{self.root}/{name}/compose.yaml"],
                    "path": f"{self.root}/{name}/compose.override.yaml",
                    "env_files": [],
                    "login_uid": login_uid,
                },
                "block": block,
                "secrets": ["TOKEN"] if block and name == "fullnode" else [],
                "recreated": {name: name},
            }
            for name in NAMES
        ]
        request = {"steps": steps, "connections": [], "sequencer": None, "peers": None}
        job = compose_job.prepare("chain", request, {"TOKEN": "s3cr3t"}, run=self)
        CHANGES.write(str(self.root), read_changes(str(self.root))._replace(job=job))

    def finish(self) -> Changes:
        """Run the job as systemd does: again after its process has died."""
        while job := read_changes(str(self.root)).job:
            try:
                compose_job.ComposeJob(str(self.root), job, run=self, clock=self.clock).finish()
            except KilledError:
                self.is_dead = False
        return read_changes(str(self.root))


@pytest.fixture
def host(tmp_path: Path, fake_clock, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path, fake_clock)
    pools = {(1 << 30) + number: Pool(made, name) for number, name in enumerate(NAMES[:2])}
    monkeypatch.setattr(compose_job, "find_pool", pools.get)
    monkeypatch.setattr(compose_job, "_list_ports", lambda _described: [])
    return made


def test_the_undo_restores_every_file_and_container(host: Host) -> None:
    original = host.files()
    host.begin()
    changes = host.finish()
    assert changes.error is None and [step["recreated"] for step in changes.undo] == [{name: name} for name in NAMES]
    assert all(BLOCK.encode() in host.applied[name] for name in NAMES)
    variables = host.root / "fullnode" / ".env"
    assert 'TOKEN="s3cr3t"' in variables.read_text() and variables.stat().st_mode & 0o777 == 0o600
    assert "s3cr3t" not in Path(CHANGES.path(str(host.root))).read_text()
    host.begin(block="")
    changes = host.finish()
    assert not changes.undo and changes.error is None
    assert host.files() == original and host.applied == {name: host.read(name) for name in NAMES}


def test_both_pools_are_closed_before_the_sequencer_stops(host: Host) -> None:
    host.begin()
    host.finish()
    assert host.closed_at["sequencer"] == {"sequencer", "fullnode"} and host.closed == set()


def test_a_stuck_pool_changes_nothing(host: Host) -> None:
    original, host.pending = host.files(), 3
    host.begin()
    error = host.finish().error
    assert "3 pending transactions" in error and "No Compose project was changed" in error
    assert host.files() == original and host.closed_at == {}


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize(("fault", "cause"), [("failing", "port is already allocated"), ("exiting", "keeps exiting")])
def test_a_failed_step_puts_all_projects_back(host: Host, name: str, fault: str, cause: str) -> None:
    original = host.files()
    setattr(host, fault, name)
    host.begin()
    changes = host.finish()
    assert cause in changes.error and "run as before" in changes.error and not changes.undo
    assert host.files() == original and host.closed == set()
    assert not any(b"BEGIN" in (text or b"") for text in host.applied.values())


@pytest.mark.parametrize(("node_recovers", "error"), [(True, None), (False, "Container node keeps exiting")])
def test_a_node_may_exit_while_its_execution_client_starts(
    host: Host, monkeypatch: pytest.MonkeyPatch, node_recovers: bool, error: str | None
) -> None:
    describe, started = compose_job._inspect, []

    def is_starting() -> bool:
        return bool(started) and host.clock.now < started[0] + 120

    def add_node(run) -> dict:
        containers = describe(run)
        is_changed = b"BEGIN" in (host.applied["fullnode"] or b"")
        if is_changed and not started:
            started.append(host.clock.now)
        node = {**containers["fullnode"], "Name": "/node"}
        if is_changed and (is_starting() or not node_recovers):
            node.update(State={"Pid": 0, "Status": "restarting"}, RestartCount=int(host.clock.now))
        return {**containers, "node": node}

    def list_ports(described: dict) -> list[int]:
        return [] if described["Name"] == "/fullnode" and is_starting() else [8545]

    monkeypatch.setattr(compose_job, "_inspect", add_node)
    monkeypatch.setattr(compose_job, "_list_ports", list_ports)
    host.begin()
    found = host.finish().error
    assert (found and found.split(".")[0]) == error


@pytest.mark.parametrize("failing", [None, "faucet"])
def test_the_outcome_is_the_same_after_a_kill_at_any_command(tmp_path: Path, host: Host, failing: str | None) -> None:
    original, host.failing = host.files(), failing
    host.begin()
    before = host.calls
    host.finish()
    expected, count = (host.files(), dict(host.applied)), host.calls - before
    for number in range(1, count + 1):
        host.kill_at = None
        host.begin(block="")
        host.finish()
        assert host.files() == original
        host.begin()
        host.kill_at = host.calls + number
        assert bool(host.finish().error) == bool(failing)
        assert host.closed == set()
        assert host.files() == expected[0] and host.applied == {name: host.read(name) for name in NAMES}


@pytest.mark.parametrize("name", [".", "compose.yaml", "compose.override.yaml", ".env"])
def test_only_an_account_that_equals_root_may_own_a_file(host: Host, name: str) -> None:
    path = host.root / "faucet" / name
    path.touch()
    os.chown(path, 4321, 0)
    with pytest.raises(compose_project.AdoptError, match="belongs to user 4321"):
        host.begin()
    host.begin(login_uid=4321)
    assert host.finish().error is None and path.stat().st_uid == 4321
