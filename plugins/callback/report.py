# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: report
type: aggregate
short_description: Write a report of each run as an HTML page and as JSON
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Writes an HTML page and a JSON file, both named after the run, to O(directory). Every run of the collection's
    playbooks that runs preflight, computes a plan or changes a host gets a report, also if it fails.
  - Works with any stdout callback, and in AWX.
options:
  directory:
    description: The report directory on the controller. A relative path starts at the working directory.
    type: path
    default: reports
    env:
      - name: EVNODE_REPORT_DIR
    ini:
      - section: callback_evnode_report
        key: directory
requirements:
  - Listed in C(callbacks_enabled) of C(ansible.cfg), or in E(ANSIBLE_CALLBACKS_ENABLED).
"""

import json
import typing as t
from datetime import datetime, timezone
from pathlib import Path

from ansible import context
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.callback import CallbackBase
from ansible.utils.vars import load_extra_vars

from ..plugin_utils._findings.typed_command import own_command, typed_command
from ..plugin_utils._output.report import REPORTED, Commands, Decisions, page, report
from ..plugin_utils._output.stages import Stages, TaskResult
from ..plugin_utils._run.controller import find_owner


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "evnode.sequencer_ha.report"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        self._stages = Stages()
        self._decisions: dict[str, t.Any] = {}

    def v2_playbook_on_play_start(self, play: t.Any) -> None:
        self._stages.play(play.get_name().strip())

    def v2_runner_on_ok(self, result: t.Any) -> None:
        self._stages.ok(result)
        outcome = TaskResult.of(result)
        if outcome.task.action == "evnode.sequencer_ha.decide" and (key := REPORTED.get(outcome.data["about"])):
            # Keep the first description of the chain, from before any change, even if a later stage reads it again.
            keep = self._decisions.setdefault if key == "chain" else self._decisions.__setitem__
            keep(key, outcome.data)

    def v2_runner_on_failed(self, result: t.Any, ignore_errors: bool = False) -> None:
        self._stages.failed(result, ignored=ignore_errors)

    def v2_runner_on_unreachable(self, result: t.Any) -> None:
        self._stages.unreachable(result)

    def v2_playbook_on_stats(self, stats: t.Any) -> None:
        self._stages.end()
        worth = any(stage.changed for stage in self._stages.all) or self._decisions.keys() & {"preflight", "plan"}
        if "chain" not in self._decisions or not worth:
            return
        commands = Commands(
            own=own_command(),
            plain=typed_command(),
            status=typed_command("status"),
            rollback=typed_command("rollback"),
            drill=typed_command("drill"),
            started_by=" on ".join(find_owner(load_extra_vars(DataLoader()))),
        )
        ended = f"{datetime.now(timezone.utc):%Y-%m-%d %H:%M:%S} UTC"
        check_mode = bool(context.CLIARGS.get("check"))
        data = report(t.cast(Decisions, self._decisions), self._stages, ended, commands, check_mode=check_mode)
        path = Path(self.get_option("directory")).absolute() / str(data["run"])
        try:
            path.parent.mkdir(mode=0o750, parents=True, exist_ok=True)
            for suffix, text in (("json", json.dumps(data, indent=1) + "\n"), ("html", page(data))):
                path.with_suffix(f".{suffix}").write_text(text, encoding="utf-8")
        except OSError as exc:
            self._display.warning(
                f"The report could not be written: {exc}. Set EVNODE_REPORT_DIR to a writable directory."
            )
            return
        self._display.display(f"Report: {path}.html")
