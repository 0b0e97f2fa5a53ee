# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tasks and Python agree on the names of registered results, decisions and run values."""

from __future__ import annotations

import re

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.run_values import VALUES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import REPORTED, Decisions
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.registered import Result

from .test_interface import read_sources

TASKS = re.sub(r"(?m)(^| )#.*$", "", read_sources("roles", "playbooks"))
PYTHON = read_sources("plugins/action", "plugins/lookup", "plugins/plugin_utils")
REGISTERED = set(re.findall(r"\bregister: (\w+)", TASKS))
READ_IN_PYTHON = {result.value for result in Result}


def test_a_task_registers_every_result_that_python_reads() -> None:
    assert sorted(READ_IN_PYTHON - REGISTERED) == []


def test_every_registered_result_is_read() -> None:
    """This also finds a rename in one of two tasks that register the same variable."""
    read_in_tasks = set(re.findall(r"(?<!register: )(?<!about: )\b\w+", TASKS))
    only_for_lint = {
        "lock_released",
        "halt_drained",
        "halt_recorded",
        "rollback_transferred",
        "rollback_withdrawn",
    }  # ignore_errors needs a register
    assert REGISTERED - READ_IN_PYTHON - read_in_tasks == only_for_lint
    assert set(re.findall(r"\bResult\.([A-Z_]+)", PYTHON)) == {result.name for result in Result}


def test_variables_that_python_reads_by_name_are_set_but_not_registered() -> None:
    names = set(re.findall(r'\.variable\(\s*"(?!ansible_|awx_)(\w+)"', PYTHON))
    assert names
    assert [name for name in names if name in REGISTERED or not re.search(rf"\b{name}: ", TASKS)] == []


def test_tasks_request_exactly_the_declared_decisions_and_values() -> None:
    assert set(re.findall(r"\babout: (\w+)", TASKS)) == DECISIONS.keys()
    assert set(re.findall(r"\.run_value',\s+'(\w+)'", TASKS)) == VALUES.keys()


def test_the_report_collects_existing_decisions() -> None:
    assert REPORTED.keys() <= DECISIONS.keys()
    assert set(REPORTED.values()) == Decisions.__annotations__.keys()
