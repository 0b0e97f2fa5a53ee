# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: stages
type: stdout
short_description: Print a line for each stage of a run, with its duration and findings
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Prints a line for each stage of the collection's playbooks, with its duration and the hosts that it changed. The
    findings of the stage follow below it, and the last lines show the result of the run.
  - A rolling restart prints its changes first, and then a line for each member.
  - On a terminal the last line shows the current task.
  - With C(-v) every task is shown, as by the callback P(ansible.builtin.default#callback).
extends_documentation_fragment:
  - default_callback
  - result_format_callback
requirements:
  - Set as C(stdout_callback) in C(ansible.cfg), or as E(ANSIBLE_STDOUT_CALLBACK).
"""

import atexit
import contextlib
import os
import re
import sys
import time
import typing as t

from ansible import constants as C
from ansible.plugins.callback import CallbackBase
from ansible.plugins.callback.default import CallbackModule as Default
from ansible.utils.display import Display

from ..module_utils._records.lock import EXPIRY_S
from ..plugin_utils._findings.typed_command import describe_verbosity, localize, typed_command, wrap
from ..plugin_utils._output import live as _live
from ..plugin_utils._output.stages import Stages, TaskResult
from ..plugin_utils._output.visible import visible, visible_data

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from ..plugin_utils._output.stages import Stage


_NAME = "evnode.sequencer_ha.stages"
# Part of a warning about every host, which calls for no action. It appears where interpreter_python is not auto_silent.
_PYTHON_SEARCHED = "using the discovered Python interpreter"
_FIREWALL_COMMAND = re.compile(r" *(?:sudo )?(?:ufw allow|firewall-cmd) ")


@contextlib.contextmanager
def _display_as_text(display: Display) -> Iterator[None]:
    """Escape control characters in warnings and errors, which Ansible formats and prints itself."""
    show = display.display
    display.display = lambda text, *arguments, **options: show(visible(text), *arguments, **options)
    try:
        yield
    finally:
        display.display = show


def _span(seconds: float) -> str:
    whole = round(seconds)
    return f"{whole} s" if whole < 100 else f"{whole // 60} min {whole % 60:02d} s"


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = _NAME

    def __init__(self) -> None:
        super().__init__()
        self._stages, self._changed = Stages(), "changed"
        # ansible-runner, which AWX uses, runs Ansible in a terminal that nobody watches.
        watched = sys.stdout.isatty() and "ORIGINAL_STDOUT_CALLBACK" not in os.environ
        _live.on, _live.shows_health = watched, True
        self._columns = self._display.columns if watched else 0
        self._pid, self._has_ended = os.getpid(), False
        self._is_in_compose_block = False
        self._locked_hosts: set[str] = set()
        atexit.register(self._print_interrupted)

    def _print(self, text: str, color: str | None = None, indent: str = "") -> None:
        for line in visible(localize(text)).splitlines():
            lines = [indent + line]
            # The operator copies a Compose block and the command after it. A line break would change their meaning.
            is_copied = self._is_in_compose_block or line == "services:"
            self._is_in_compose_block = is_copied and not line.startswith("cd ")
            if 0 < self._columns < len(indent + line) and not is_copied and not _FIREWALL_COMMAND.match(line):
                further = indent + " " * (len(line) - len(line.lstrip()) + 2)
                lines = wrap(line, self._columns - 1, indent, further)
            for part in lines:
                self._display.display((_live.WIPE if _live.on else "") + part, color=color)

    def _show(self, stage: Stage | None) -> None:
        if not stage:
            return
        changed = f" ({self._changed}: {', '.join(sorted(stage.changed))})" if stage.changed else ""
        tag = f" [{stage.tag}]" if stage.tag else ""
        mark, color = ("✗", C.COLOR_ERROR) if stage.failed else ("✓", C.COLOR_OK)
        self._print(
            f"{mark} {time.strftime('%H:%M:%S')} {_span(stage.ended - stage.began):>6}  {stage.name}{tag}{changed}",
            color,
        )
        self._print_messages(stage)
        for message in stage.failures:
            if message not in (self._stages.health_summary, *self._stages.health.splitlines()[-1:]):
                self._print(message, C.COLOR_ERROR, indent=" " * 10)

    def _print_messages(self, stage: Stage) -> None:
        for message in stage.messages[stage.printed :]:
            self._print(message, indent=" " * 10)
        stage.printed = len(stage.messages)

    def v2_playbook_on_play_start(self, play: t.Any) -> None:
        tags = () if play.vars.get("stage_hides_tag") else play.tags
        self._show(self._stages.play(play.get_name().strip(), tags))
        self._changed = "would be changed" if play.check_mode else "changed"

    def v2_playbook_on_task_start(self, task: t.Any, is_conditional: bool) -> None:
        if _live.on:
            _live.write(self._display, task.get_name().split(" : ")[-1])

    def v2_runner_on_ok(self, result: t.Any) -> None:
        self._stages.ok(result)
        outcome = TaskResult.of(result)
        if outcome.task.action == "evnode.sequencer_ha.run_lock" and not outcome.task.check_mode:
            if outcome.task.args.get("state") == "absent":
                self._locked_hosts.discard(outcome.host)
            else:
                self._locked_hosts.add(outcome.host)
        if outcome.task.vars.get("stage_progress"):
            stage = self._stages.all[-1]
            if not stage.printed:
                self._print(f"… {time.strftime('%H:%M:%S')} {'':>6}  {stage.name}")
            self._print_messages(stage)
        # For a task that runs on one host at a time. A task of its own for each line would take longer.
        if (host_done := outcome.task.vars.get("stage_host_done")) and outcome.data.get("changed"):
            self._print(f"{outcome.host} {host_done}", indent=" " * 10)
        if outcome.task.action.startswith("evnode.sequencer_ha."):
            warnings = [text for text in outcome.data.get("warnings") or [] if _PYTHON_SEARCHED not in str(text)]
            with _display_as_text(self._display):
                self._handle_warnings({"warnings": warnings})

    def v2_runner_on_failed(self, result: t.Any, ignore_errors: bool = False) -> None:
        self._stages.failed(result, ignored=ignore_errors)

    def v2_runner_on_unreachable(self, result: t.Any) -> None:
        self._stages.unreachable(result)

    def v2_on_file_diff(self, result: t.Any) -> None:
        outcome = TaskResult.of(result)
        for item in outcome.data.get("results") or [outcome.data]:
            diff = self._get_diff(visible_data(item["diff"])) if item.get("diff") and item.get("changed") else ""
            if diff:
                self._display.display(f"{outcome.host}, {outcome.task.get_name().split(' : ')[-1]}:\n{diff}")

    def v2_playbook_on_stats(self, stats: t.Any) -> None:
        """Print how the run has ended and, in the last lines, the health of the chain."""
        self._show(self._stages.end())
        self._has_ended = True
        summary = str((stats.custom.get("_run") or {}).get("evnode_summary") or "")
        failures = " ".join(text for stage in self._stages.all for text in stage.failures)
        took = _span(self._stages.all[-1].ended - self._stages.began) if self._stages.all else "0 s"
        if failures and self._stages.resumed:
            self._print(f"Block production has resumed. The run ended incomplete after {took}.", C.COLOR_WARN)
        elif failures:
            self._print(f"FAILED after {took}. {describe_verbosity()}", C.COLOR_ERROR)
        else:
            rehearsal = " Check mode: nothing was changed." if self._changed != "changed" else ""
            self._print(f"Done after {took}.{rehearsal}", C.COLOR_OK)
        if self._stages.health:
            reasons, _newline, state = self._stages.health.rpartition("\n")
            self._print(reasons, C.COLOR_WARN)
            self._print(state, C.COLOR_HIGHLIGHT)
        elif not failures:
            self._print(summary or self._stages.producing, C.COLOR_HIGHLIGHT)
        elif self._stages.producing not in failures:
            self._print(self._stages.producing, C.COLOR_HIGHLIGHT)
        if failures and self._stages.tells_of_chain and not self._stages.health_summary:
            self._print(f"To check the chain's status: {typed_command('status')}", C.COLOR_HIGHLIGHT)

    def _print_interrupted(self) -> None:
        """Print what continues on the hosts after a run ended before its last task, after Ctrl+C for example."""
        if not self._has_ended and (self._stages.tells_of_chain or self._locked_hosts) and os.getpid() == self._pid:
            self._print("The run was interrupted. A handover that has started finishes or aborts by itself.")
            if self._locked_hosts:
                self._print(
                    f"The run lock stays on {', '.join(sorted(self._locked_hosts))} until the next run takes it over. "
                    f"Self-repair is suspended for {EXPIRY_S // 60} minutes, or until you finish a rotation or an "
                    "upgrade that this run has begun."
                )
            self._print(f"To check the chain's status: {typed_command('status')}")


if Display().verbosity:

    class CallbackModule(Default):  # type: ignore[no-redef]
        """Shows a run task by task. Ansible finds the options of a plugin by the name of this class."""

        CALLBACK_NAME = _NAME

        def _dump_results(self, *arguments: t.Any, **options: t.Any) -> t.Any:
            shown = super()._dump_results(*arguments, **options)
            return visible(shown) if isinstance(shown, str) else shown

        def _get_diff(self, difflist: t.Any) -> str:
            return str(super()._get_diff(visible_data(difflist)))

        def _handle_exception(self, *arguments: t.Any, **options: t.Any) -> None:
            with _display_as_text(self._display):
                super()._handle_exception(*arguments, **options)

        def _handle_warnings(self, *arguments: t.Any, **options: t.Any) -> None:
            with _display_as_text(self._display):
                super()._handle_warnings(*arguments, **options)
