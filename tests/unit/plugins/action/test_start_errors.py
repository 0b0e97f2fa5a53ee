# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A module that cannot start on a host is reported with the host's cause, and with nothing else of its output."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.remote import send

UNPARSED = "Module result deserialization failed: No start of json char found"
NO_TEMP = "FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp', '/var/tmp'] secret"


@pytest.mark.parametrize(
    ("output", "probe", "expected"),
    [
        (NO_TEMP, "/bin/echo: write error: No space left on device", "cannot write to /tmp (No space left on device)"),
        (NO_TEMP, "mktemp: failed to create file: Read-only file system", "to /tmp (Read-only file system)"),
        (NO_TEMP, "", "No usable temporary directory"),
        ("/bin/sh: 1: /usr/bin/python3.11: not found", "", "/usr/bin/python3.11: not found"),
        ("ModuleNotFoundError: No module named 'zlib'", "", "No module named 'zlib'"),
        ("secret", "", UNPARSED),
    ],
)
def test_the_cause_is_reported(output: str, probe: str, expected: str) -> None:
    action = mock.Mock()
    action._execute_module.return_value = {
        "failed": True,
        "msg": UNPARSED,
        "module_stderr": output,
        "module_stdout": "",
    }
    action._low_level_execute_command.return_value = {"stdout": "", "stderr": probe}
    message = send(action, module_name="node_status_info", module_args={}, task_vars={})["msg"]
    assert message.endswith(expected) and "secret" not in message
