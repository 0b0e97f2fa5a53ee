# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member whose services are installed into a directory, under a fake systemd."""

from __future__ import annotations

import json
import shlex
import typing as t
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import member_services
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import SYSTEM_CLOCK, Clock


class Crash(BaseException):
    """The module is killed."""


class FakeHost:
    """The second of three members. Calling it runs systemctl."""

    def __init__(self, directory: Path, config_dir: str) -> None:
        self.directory = directory
        profile = {
            "unit": "chain", "rpc_address": "127.0.0.1:1", "execution": None, "block_time_s": 1.0, "user": "evnode",
            "group": "chains", "home": "/home/chain", "db_path": "/home/chain/data",
        }  # fmt: skip
        members = [
            {"name": f"node-{n}", "node_id": f"{n}-2", "raft_address": f"127.0.0.{n}:1", "address": "127.0.0.1"}
            for n in (1, 2, 3)
        ]
        cluster = {"members": members, "number": 2, "raft_dir": "/home/chain/raft-2"}
        self.member = Member(profile, cluster, "node-2", watch_port=0, unit_dir=str(directory), config_dir=config_dir)
        self.node_state = "active"
        self.enabled: set[str] = set()
        self.loaded: dict[str, bytes] = {}
        self.running: dict[str, bytes] = {}
        """By unit, the unit text and the binary that it was started with."""
        self.commands: list[list[str]] = []
        self.before_command: t.Callable[[], None] = lambda: None

    def install(self, *, check: bool = False, clock: Clock = SYSTEM_CLOCK) -> list[str]:
        return member_services.install(self.member, check=check, run=self, clock=clock)

    def path(self, kind: str, suffix: str = "service") -> Path:
        return self.directory / f"evnode-{kind}-chain.{suffix}"

    def read_config(self, kind: str) -> dict[str, t.Any]:
        """Return the JSON argument in a service's unit."""
        command = self.path(kind).read_text().partition("ExecStart=")[2].splitlines()[0]
        return dict(json.loads(shlex.split(command)[-1]))

    def __call__(self, argv: t.Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        verb, units = argv[1], [word for word in argv if word.startswith("evnode-")]
        if verb == "show":
            node = f"ActiveState={self.node_state}\n"
            return Result(0, "\n".join(map(self._show, units)) or node, "")
        self.before_command()
        self.commands.append([verb, *units])
        if verb in ("enable", "daemon-reload"):
            self.enabled.update(units)
            self.loaded = {path.name: path.read_bytes() for path in self.directory.iterdir()}
        if verb == "disable":
            self.enabled.difference_update(units)
        for unit in units:
            if verb in ("stop", "disable"):
                self.running.pop(unit, None)
            if verb == "restart":
                binary = (self.directory / unit).with_suffix(".pyz")
                self.running[unit] = self.loaded[unit] + (binary.read_bytes() if binary.exists() else b"")
        return Result(0, "", "")

    def _show(self, unit: str) -> str:
        path = self.directory / unit
        state = "masked" if path.is_symlink() else "enabled" if unit in self.enabled else "disabled"
        active = "active" if unit in self.running else "inactive"
        return f"UnitFileState={state if path.exists() else ''}\nActiveState={active}\n"
