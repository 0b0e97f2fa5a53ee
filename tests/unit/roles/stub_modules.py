# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run whole roles with the collection's modules replaced by stubs that return canned results.

The run uses a symlinked copy of the collection, in which the action plugins of those modules are replaced.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any, NamedTuple

from tests.unit.plugins.typed_facts import complete_answer

from .runs import CHECKOUT, play

# The checkout contains a link to itself in its collections path. Python validates bytecode by the size and the second
# of its source, so with a shared cache a test could load the stub of the test before it.
_NOT_LINKED = ("collections", "build", "__pycache__")

_ACTION = """
import json
from ansible.plugins.action import ActionBase

FOLDER = {folder!r}

class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        module, host = self._task.action.rpartition(".")[2], task_vars["inventory_hostname"]
        with open(f"{{FOLDER}}/calls", "a") as calls:
            calls.write(json.dumps([module, host, self._task.args]) + "\\n")
        with open(f"{{FOLDER}}/answers") as answers:
            told = json.load(answers)[{action!r}]
        told = told.get(f"state={{self._task.args.get('state')}}", told)
        return told.get(host, told)
"""


class Call(NamedTuple):
    """A call of a stubbed module: its host and its arguments."""

    module: str
    host: str
    arguments: dict[str, Any]


class StubbedRun(NamedTuple):
    """The output of a run, and the calls of the stubbed modules."""

    shown: str
    calls: list[Call]

    def of(self, module: str, state: str) -> list[Call]:
        return [call for call in self.calls if call.module == module and call.arguments.get("state") == state]


def run_with_stubs(
    directory: Path,
    tasks: list[dict[str, Any]],
    hosts: dict[str, dict[str, Any]],
    answers: dict[str, dict[str, Any]],
    *arguments: str,
    code: int | tuple[int, ...] = 0,
) -> StubbedRun:
    """Run tasks. ``answers`` has the result of each stubbed module, optionally by ``state=<state>`` and by host.

    The result of ``member`` also applies to the modules that share its action plugin.
    """
    collection = directory / "collections" / "ansible_collections" / "evnode" / "sequencer_ha"
    if not collection.exists():
        (collection / "plugins" / "action").mkdir(parents=True)
        for part in ("", "plugins", "plugins/action"):
            for real in (CHECKOUT / part).iterdir():
                link = collection / part / real.name
                if not link.exists() and real.name not in _NOT_LINKED and not real.name.startswith("."):
                    link.symlink_to(real)
    for module in answers:
        action = collection / "plugins" / "action" / f"{module}.py"
        action.unlink(missing_ok=True)
        action.write_text(_ACTION.format(folder=str(directory), action=module))
    (directory / "answers").write_text(
        json.dumps({module: complete_answer(answer) for module, answer in answers.items()})
    )
    (directory / "calls").write_text("")
    shown = play(directory, tasks, hosts, *arguments, code=code, collections=directory / "collections")
    return StubbedRun(shown, read_calls(directory))


def read_calls(directory: Path) -> list[Call]:
    """Return the calls of the stubbed modules since the last ``run_with_stubs`` began."""
    return [Call(*json.loads(line)) for line in (directory / "calls").read_text().splitlines()]
