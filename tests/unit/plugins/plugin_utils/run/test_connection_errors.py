# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Messages of ssh and sudo that need a remedy."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.connection_errors import simplify_error

CHANGED = """\
@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @
@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
IT IS POSSIBLE THAT SOMEONE IS DOING SOMETHING NASTY!
Offending ED25519 key in /home/op/.ssh/known_hosts:3
  remove with:
  ssh-keygen -f '/home/op/.ssh/known_hosts' -R '[10.0.0.2]:2222'
Host key verification failed.
"""


@pytest.mark.parametrize(
    ("message", "shown"),
    [
        (CHANGED, "remove the old key: ssh-keygen -R [10.0.0.2]:2222"),
        (CHANGED.partition("  remove")[0], "remove the old key: ssh-keygen -R ADDRESS"),
        ("No ED25519 host key is known for 10.0.0.2.\nHost key verification failed.", "Log in once with ssh"),
        ("Task failed: Missing sudo password", "Missing sudo password. Provide it with --ask-become-pass"),
    ],
)
def test_known_cause_gets_one_sentence_with_its_remedy(message: str, shown: str) -> None:
    assert shown in simplify_error(message)
    assert "\n" not in simplify_error(message)


@pytest.mark.parametrize(
    ("message", "state"), [(CHANGED, "has changed"), ("Host key verification failed.", "is unknown")]
)
def test_a_job_gets_no_advice_that_needs_a_shell(monkeypatch, message, state):
    monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "")
    shown = simplify_error(message)
    assert state in shown and shown.endswith("awx/README.md#host-keys") and "ssh" not in shown


def test_other_messages_are_unchanged() -> None:
    assert simplify_error("Permission denied (publickey).\r\n") == "Permission denied (publickey).\r\n"
