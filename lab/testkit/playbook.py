# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a playbook as an operator does, and log its output."""

from __future__ import annotations

import atexit
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from lab import cached_playbook, processes
from lab.errors import LabError
from lab.settings import CHECKOUT, Settings

# A migration takes under a minute on an idle machine, and seven minutes beside other labs and the unit tests.
TIMEOUT_S = 1200.0
EXAMPLE_SETTINGS = CHECKOUT / "inventory.example" / "group_vars" / "evnode_members.yml"
RELEASED_SETTINGS = dict.fromkeys(("evnode_client_proxy", "evnode_proxy_local_filters", "evnode_self_repair"), True)
"""What gives a 1.x release today's defaults."""

_RECAP = re.compile(r"^(?P<host>\S+)\s*: (?P<counts>(?:\w+=\d+\s*)+)$", re.MULTILINE)


@dataclass(frozen=True)
class Outcome:
    """The result of a run. `text` is its whole output, with all whitespace collapsed to single spaces."""

    code: int
    text: str
    log: Path
    seconds: float
    recap: Mapping[str, Mapping[str, int]]

    def count(self, column: str) -> int:
        """Return a column of the recap, such as `changed`, `failed` or `unreachable`, summed over all hosts."""
        return sum(counts.get(column, 0) for counts in self.recap.values())

    def module_calls(self) -> list[str]:
        """Return the task of each module call in a run with -vvv. A task's polls of one node count once."""
        calls, sections = (
            [],
            re.split(r"^(?=TASK \[)", self.log.read_text(encoding="utf-8", errors="replace"), flags=re.M),
        )
        for section in sections[1:]:
            modules = re.findall(r"Using module file \S+/(\w+)\.py", section)
            is_polling = set(modules) == {"node_status_info"}
            count = len(set(re.findall(r"<(\S+)> ESTABLISH SSH", section))) if is_polling else len(modules)
            calls += tasks(section) * count
        return calls

    def tail(self, lines: int = 60) -> str:
        """Return the last lines of the log, for the message of a failed test."""
        output = self.log.read_text(encoding="utf-8", errors="replace").splitlines()
        return "\n".join([f"rc {self.code}, {self.log}", *output[-lines:]])

    def errors(self, lines: int = 40) -> str:
        """Return the errors of the failed tasks, for the message of a failed test."""
        output = self.log.read_text(encoding="utf-8", errors="replace").splitlines()
        found = [number for number, line in enumerate(output) if re.match(r"(fatal|\[ERROR\]|ERROR)", line)]
        near = sorted({near for number in found for near in range(number, min(number + 15, len(output)))})
        return "\n".join([f"rc {self.code}, {self.log}", *(output[number] for number in near[:lines])])


@dataclass(frozen=True)
class Status:
    """A run of `status`, and the content of its `evnode_status_file`."""

    outcome: Outcome
    health: Mapping[str, Any]

    def reasons(self) -> dict[tuple[str, str | None], str]:
        """Return the message of each reason, by its ID and member."""
        return {(reason["id"], reason["member"]): reason["message"] for reason in self.health["reasons"]}

    def responding(self) -> list[str]:
        """Return the members that have reported a Raft role and a height."""
        rows = self.health["members"]
        return sorted(row["member"] for row in rows if row["role"] in ("leader", "follower") and row["height"])


def recap(output: str) -> dict[str, dict[str, int]]:
    """Parse the PLAY RECAP by host. The result is empty if the run exited before it."""
    table = output.rpartition("PLAY RECAP")[2] if "PLAY RECAP" in output else ""
    found = {}
    for match in _RECAP.finditer(table):
        pairs = (pair.split("=") for pair in match["counts"].split())
        found[match["host"]] = {name: int(number) for name, number in pairs}
    return found


def tasks(output: str) -> list[str]:
    """Return the task names in the output of a run, without role prefixes."""
    return re.findall(r"^TASK \[(?:evnode\.sequencer_ha\.\w+ : )?(.+)\] \*", output, re.MULTILINE)


class PlaybookRun:
    """A running playbook. It is killed when its `with` block exits."""

    def __init__(self, process: subprocess.Popen[bytes], log: Path, limit: float) -> None:
        self._process, self.log, self._timeout, self._begin = process, log, limit, time.monotonic()

    def __enter__(self) -> PlaybookRun:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.kill()

    def tasks(self) -> list[str]:
        """Return the names of all tasks that have started, without role prefixes."""
        return tasks(self.log.read_text(encoding="utf-8", errors="replace"))

    def has_exited(self, within: float = 0.0) -> bool:
        """Return whether the playbook has exited, waiting up to `within` seconds."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(within)
        return self._process.returncode is not None

    def wait(self) -> Outcome:
        """Wait for the playbook to exit. On timeout, kill it and raise LabError."""
        try:
            self._process.wait(timeout=max(1.0, self._timeout - (time.monotonic() - self._begin)))
        except subprocess.TimeoutExpired as error:
            raise LabError(f"the playbook did not finish within {self._timeout:g} s; see {self.log}") from error
        finally:
            self.kill()
        output = self.log.read_text(encoding="utf-8", errors="replace")
        seconds = time.monotonic() - self._begin
        return Outcome(self._process.returncode, " ".join(output.split()), self.log, seconds, recap(output))

    def kill(self) -> None:
        """Kill the playbook and all its processes, as if the controller had died."""
        if not self.has_exited():
            os.kill(self._process.pid, signal.SIGSTOP)
            # Ansible's workers have their own process groups.
            for group in (*processes.children(self._process.pid), self._process.pid):
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(group, signal.SIGKILL)
            self._process.wait(timeout=10)


def ansible_binary(name: str) -> Path:
    """Return an Ansible executable of this virtual environment."""
    return Path(sys.executable).parent / name


class Controller:
    """An Ansible controller: a working directory, and directories that only its own runs write to."""

    def __init__(
        self,
        lab: Settings,
        directory: Path,
        *,
        playbook: str = "migrate.yml",
        cwd: Path | None = None,
        collections: Path | None = None,
        settings: Mapping[str, object] | None = None,
    ) -> None:
        self.lab, self.directory, self.playbook = lab, directory, playbook
        self._binary = ansible_binary("ansible-playbook")
        self.cwd = cwd or lab.checkout
        self.home, self.reports = directory / "home", directory / "reports"
        # A short path, because ansible-core creates a Unix socket there.
        self.tmp = Path(tempfile.mkdtemp(prefix="evnode-controller-"))
        atexit.register(shutil.rmtree, self.tmp, ignore_errors=True)
        for path in (directory, self.home, self.reports):
            path.mkdir(parents=True, exist_ok=True)
        self.inventory = self._inventory(settings) if settings else lab.inventory
        # The checkout's ansible.cfg also applies to an installed collection, except for the collections path.
        self.environment = {
            # Drop the variables that Molecule and pytest have set for the parent process.
            **{key: value for key, value in os.environ.items() if not key.startswith(("ANSIBLE_", "MOLECULE_"))},
            "ANSIBLE_CONFIG": str(lab.checkout / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(collections or lab.checkout / "collections"),
            "ANSIBLE_HOME": str(self.home),
            "ANSIBLE_NOCOLOR": "1",
            # This module parses the recap and the task names of the default callback.
            "ANSIBLE_STDOUT_CALLBACK": "ansible.builtin.default",
            "EVNODE_REPORT_DIR": str(self.reports),
            "TMPDIR": str(self.tmp),
        }
        self._command: Sequence[str] = [str(self._binary)]
        if os.environ.get("LAB_BYTECODE"):
            self._command = cached_playbook.COMMAND
            self.environment["ANSIBLE_CALLBACK_PLUGINS"] = str(CHECKOUT / "lab" / "callbacks")
            self.environment["LAB_MODULE_CACHE"] = str(CHECKOUT / "build" / "modules")
        self._number = 0

    def _inventory(self, settings: Mapping[str, object]) -> Path:
        # As in inventory.example: the hosts in one file, and the chain's settings in the group's variables.
        directory = self.directory / "inventory"
        (directory / "group_vars").mkdir(parents=True)
        shutil.copy(self.lab.inventory, directory / "hosts.yml")
        (directory / "group_vars" / "evnode_members.yml").write_text(yaml.safe_dump(dict(settings)), encoding="utf-8")
        return directory / "hosts.yml"

    @property
    def ansible(self) -> str:
        """The version of ansible-core in use."""
        done = subprocess.run([str(self._binary), "--version"], capture_output=True, text=True, timeout=60, check=True)
        found = re.search(r"core ([\d.]+)", done.stdout)
        return found[1] if found else done.stdout.splitlines()[0]

    def report(self) -> dict[str, Any]:
        """Return the JSON report of the latest run."""
        newest = max(self.reports.glob("*.json"), key=lambda path: path.stat().st_mtime_ns)
        found: dict[str, Any] = json.loads(newest.read_text(encoding="utf-8"))
        return found

    def start(
        self, name: str, arguments: Sequence[str], *, inventory: Path | None = None, limit: float = TIMEOUT_S
    ) -> PlaybookRun:
        """Start a run, with a log named after `name`. The inventory defaults to the controller's own."""
        argv = [*self._command, self.playbook, "-i", str(inventory or self.inventory), *arguments]
        return self._spawn(name, argv, self.environment, self.cwd, limit)

    def run_script(self, name: str, script: str) -> Outcome:
        """Run shell commands in the directory that has `inventory/`, with the output that the manual shows."""
        environment = {
            **self.environment,
            "ANSIBLE_STDOUT_CALLBACK": "evnode.sequencer_ha.stages",
            "PATH": f"{self._binary.parent}{os.pathsep}{self.environment['PATH']}",
        }
        return self._spawn(name, ["bash", "-ec", script], environment, self.directory, TIMEOUT_S).wait()

    def _spawn(
        self, name: str, argv: Sequence[str], environment: Mapping[str, str], cwd: Path, limit: float
    ) -> PlaybookRun:
        self._number += 1
        log = self.directory / f"{self._number:02d}-{name}.log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                env=environment,
                cwd=cwd,
                start_new_session=True,
            )
        return PlaybookRun(process, log, limit)

    def run(self, name: str, *arguments: str, inventory: Path | None = None, limit: float = TIMEOUT_S) -> Outcome:
        """Run the playbook and wait for its result."""
        return self.start(name, arguments, inventory=inventory, limit=limit).wait()

    def run_status(self, *arguments: str) -> Status:
        """Run `status`, and raise LabError if it does not report the chain's health."""
        path = self.directory / "status.json"
        path.unlink(missing_ok=True)
        outcome = self.run("status", "--tags", "status", "-e", f"evnode_status_file={path}", *arguments)
        if not path.exists():
            raise LabError(outcome.errors())
        return Status(outcome, json.loads(path.read_text(encoding="utf-8")))

    def run_tags(self, tags: str, *arguments: str) -> Outcome:
        """Run these stages, and raise LabError if they fail."""
        outcome = self.run(tags, "--tags", tags, *arguments)
        if outcome.code:
            raise LabError(outcome.errors())
        return outcome
