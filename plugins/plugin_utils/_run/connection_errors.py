# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shorten common SSH and sudo errors to one sentence with a remedy."""

from __future__ import annotations

import re

# ssh prints a frame around this, and the command that removes the old key.
_OTHER_KEY = "REMOTE HOST IDENTIFICATION HAS CHANGED"
_OLD_ENTRY = re.compile(r"ssh-keygen\b[^\n]*?-R\s+[\"']?([^\s\"']+)")
_UNKNOWN_KEY = "Host key verification failed"
_PASSWORD = re.compile(r"(Missing|Incorrect) sudo password")


def simplify_error(message: str) -> str:
    """Return the message, or a shorter one for a cause that many hosts share."""
    if _OTHER_KEY in message:
        entry = _OLD_ENTRY.search(message)
        command = f"ssh-keygen -R {entry[1]}" if entry else "ssh-keygen -R ADDRESS"
        return f"its SSH host key has changed. If the host was reinstalled, remove the old key: {command}"
    if _UNKNOWN_KEY in message:
        return "its SSH host key is unknown to this controller. Log in once with ssh and accept the key"
    wrong = _PASSWORD.search(message)
    return f"{wrong[0]}. Provide it with --ask-become-pass" if wrong else message


def is_sudo_error(message: str) -> bool:
    """Ansible reports a missing or wrong password only in the text of its error."""
    return bool(_PASSWORD.search(message))
