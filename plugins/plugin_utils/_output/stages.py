# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the stages of a run from Ansible's callback events. A stage is a play in which a task ran."""

from __future__ import annotations

import time
import typing as t

from ansible.playbook.task_include import TaskInclude

from .._findings.typed_command import resolve_commands
from .._plan.downtime import describe_transfer
from .._run.connection_errors import simplify_error
from .._run.request import STAGES

if t.TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from ansible.executor.task_result import TaskResult as RawResult
    from ansible.playbook.task import Task

    from ...module_utils._types.transfer import TransferTimes


# Ansible's error for a task that needs discovery after it was skipped.
_NOT_READ = "'discovery_chain' is undefined"


class TaskData(t.TypedDict, total=False):
    """The keys of a task result that the output uses."""

    msg: object
    censored: str
    changed: bool
    failed: bool
    warnings: Sequence[str]
    repairs: Sequence[str]
    transfer: TransferTimes | None
    results: Sequence[Mapping[str, object]]
    diff: object
    about: str
    health: Mapping[str, object]
    producing: str
    resumed: bool
    lines: Sequence[str]
    _ansible_verbose_always: bool


class TaskResult(t.NamedTuple):
    host: str
    task: Task
    data: TaskData

    @classmethod
    def of(cls, raw: RawResult) -> TaskResult:
        """Read a result of any ansible-core: its attributes are public since 2.19, and private before."""
        if hasattr(raw, "task"):
            return cls(raw.host.get_name(), raw.task, raw.result)
        return cls(raw._host.get_name(), raw._task, raw._result)

    @property
    def message(self) -> str:
        """The message of the module, without the text that Ansible puts around it for a loop."""
        # Ansible removes "failed" from the items that it passes to a callback.
        items = [item for item in self.data.get("results") or [] if isinstance(item, dict) and "exception" in item]
        texts = [item.get("msg") for item in items] or [self.data.get("msg") or self.data.get("censored")]
        message = "\n".join("\n".join(map(str, text)) if isinstance(text, list) else str(text) for text in texts)
        if _NOT_READ in message:
            return (
                "This task needs the results of earlier tasks, which were skipped, so it changed nothing. Select "
                "stages with --tags instead of --start-at-task."
            )
        return resolve_commands(simplify_error(message))


class Stage:
    """One stage: start and end by the given clock, changed hosts, messages and failures.

    ``tag`` runs this stage alone; empty for one that every run has.
    """

    def __init__(self, name: str, began: float, tag: str = "") -> None:
        self.name, self.tag, self.began, self.ended = name, tag, began, began
        self.ran = False
        self.changed: list[str] = []
        self.messages: list[str] = []
        self.printed = 0
        """How many of the messages were shown while the stage was running."""
        self.failed: dict[str, list[str]] = {}
        """Hosts by failure message; no hosts for a task that runs once for all of them."""

    @property
    def failures(self) -> list[str]:
        """Return the failure messages with their hosts, each message once."""
        return [f"{', '.join(sorted(hosts))}: {text}" if hosts else text for text, hosts in self.failed.items()]


class Stages:
    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self.began = clock()
        self.all: list[Stage] = []
        self.producing = ""
        """The latest sentence on which node is producing blocks."""
        self.health = ""
        """The health of the chain and its reasons. The last lines of the run show them, and no stage does."""
        self.health_summary = ""
        """Its first sentences, empty if the health could not be computed."""
        self.resumed = False
        """Whether this run has ended an outage."""
        self.repairs: list[str] = []
        """A sentence for each block that this run has removed from an execution client."""
        self.tells_of_chain = False
        """Whether this is a run of the collection that has read a chain."""

    def play(self, name: str, tags: Iterable[str] = ()) -> Stage | None:
        """Begin the next stage, and return the one that has ended, if anything ran in it."""
        ended = self.end()
        # Ansible keeps no order of tags. The stage clients also runs as a part of cutover.
        self.all.append(Stage(name, self._clock(), min((tag for tag in tags if tag in STAGES), default="")))
        return ended

    def end(self) -> Stage | None:
        """Return the stage that ends now; None if nothing ran in it."""
        if not self.all:
            return None
        self.all[-1].ended = self._clock()
        if self.all[-1].ran:
            return self.all[-1]
        self.all.pop()
        return None

    def ok(self, raw: RawResult) -> None:
        result, stage = TaskResult.of(raw), self.all[-1]
        if isinstance(result.task, TaskInclude):
            return
        stage.ran = True
        if result.task.action == "evnode.sequencer_ha.decide" and result.data.get("about") != "request":
            self.tells_of_chain = True
            self.producing = str(result.data.get("producing") or self.producing)
            if result.data.get("about") == "summarize_run":
                self.health = "\n".join(result.data.get("lines") or [])
                self.resumed = bool(result.data.get("resumed"))
                self.health_summary = str((result.data.get("health") or {}).get("summary", ""))
        self.repairs += result.data.get("repairs") or []
        if result.task.action == "evnode.sequencer_ha.member" and (times := result.data.get("transfer")):
            stage.messages.append(f"{result.host} transferred leadership. {describe_transfer(times)}")
        if result.data.get("changed") and result.host not in stage.changed:
            stage.changed.append(result.host)
        shown = result.data.get("_ansible_verbose_always") and result.data.get("msg")
        if shown and result.message not in (*stage.messages, simplify_error(self.health)):
            stage.messages.append(result.message)

    def unreachable(self, raw: RawResult) -> None:
        self.failed(raw, ignored=bool(TaskResult.of(raw).task.ignore_unreachable))

    def failed(self, raw: RawResult, *, ignored: bool) -> None:
        result, stage = TaskResult.of(raw), self.all[-1]
        stage.ran = True
        if not ignored:
            hosts = stage.failed.setdefault(result.message, [])
            if not (result.task.run_once or result.task.vars.get("stage_hides_hosts") or result.host == "localhost"):
                hosts.append(result.host)
