# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A quoted log line contains no secret, whichever message quotes it."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import node_error
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd, unit_writer

QUOTES = {
    "status and restart": lambda line, run: node_error.quote_error([line], node_error.read_secrets("a", run=run)),
    "restore and adopt": lambda _line, run: systemd.last_exit_summary("a.service", run=run),
    "copy and peering": lambda _line, run: systemd.log_summary("a.service", run=run),
    "handover": lambda _line, run: systemd.unit_log("a.service", run=run)[0],
}
each_message = pytest.mark.parametrize("quote", QUOTES.values(), ids=QUOTES)


@each_message
@pytest.mark.parametrize(
    ("line", "shown"),
    [
        (
            'Post "https://me:SECRET@da.invalid/?t=SECRET": EOF',
            'Post "https://<hidden>@da.invalid/<hidden>": EOF',
        ),
        (r'error="Post \"https://da.invalid/SECRET\": EOF"', r'error="Post \"https://da.invalid/<hidden>\": EOF"'),
        ("dial ws://[::1]:26658?SECRET: refused", "dial ws://[::1]:26658/<hidden>: refused"),
        ('parse "https://me:SE/CRET@da.invalid"', 'parse "https://<hidden>"'),
        ("bad flag --evnode.da.auth_token=SECRET given", "bad flag --evnode.da.auth_token=<hidden> given"),
        ('error="rejected token=SECRET" password="SE CRET"', 'error="rejected token=<hidden>" password=<hidden>'),
        ("Get http://10.0.0.1:7980/: EOF height=7", "Get http://10.0.0.1:7980/: EOF height=7"),
        ("open /srv/key_file=x: denied", "open /srv/key_file=x: denied"),
    ],
)
def test_what_looks_like_a_secret_is_masked(commands, quote, line, shown):
    commands.answer(["journalctl"], line)
    commands.answer(["systemctl", "show"], rc=1)
    assert quote(line, commands) == shown
    assert systemd.error_summary([line]) == shown


@each_message
def test_what_the_unit_passes_to_its_process_is_masked(commands, quote, tmp_path):
    (tmp_path / "own.env").write_text("KEY='from a file'\n")
    (tmp_path / "args.env").write_text(unit_writer.arguments_file(["start", "--evnode.da.auth_token", "from-the-mode"]))
    files = [f"EnvironmentFiles={tmp_path / name} (ignore_errors=yes)" for name in ("gone.env", "own.env", "args.env")]
    command = "ExecStart={ path=/bin/node ; argv[]=/bin/node --home /srv/node --api-key=from-a-flag ; pid=0 }"
    commands.answer(["systemctl", "show"], "\n".join(['Environment=A=1 "B=from the unit"', *files, command]))
    line = "Error: /srv/node: from a file, from the unit, from-the-mode, from-a-flag"
    commands.answer(["journalctl"], line)
    assert quote(line, commands) == "Error: /srv/node: <hidden>, <hidden>, <hidden>, <hidden>"
