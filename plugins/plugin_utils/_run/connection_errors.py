# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shorten common errors of SSH, sudo and a module's start to one sentence."""

from __future__ import annotations

import re

from .._findings.typed_command import is_job

# ssh prints a frame around this, and the command that removes the old key.
_OTHER_KEY = "REMOTE HOST IDENTIFICATION HAS CHANGED"
_OLD_ENTRY = re.compile(r"ssh-keygen\b[^\n]*?-R\s+[\"']?([^\s\"']+)")
_UNKNOWN_KEY = "Host key verification failed"
_PASSWORD = re.compile(r"(Missing|Incorrect) sudo password")
NO_TEMPORARY_DIRECTORY = "No usable temporary directory"
# Only known texts are quoted, because the rest of a module's output may contain secrets.
_HOST_ERROR = re.compile(
    rf"{NO_TEMPORARY_DIRECTORY}|No space left on device|Disk quota exceeded|Read-only file system|Input/output error|"
    r"Cannot allocate memory|MemoryError|Too many open files|No module named '[\w.]+'|"
    r"error while loading shared libraries: [\w.+-]+|"
    r"[\w/.-]*python[\d.]*: (?:command not found|not found|No such file or directory|Permission denied)"
)
_DISK_FULL = re.compile(r"No space left on device|Disk quota exceeded")


def simplify_error(message: str) -> str:
    """Return the message, or a shorter one for a cause that many hosts share."""
    if is_job() and (_OTHER_KEY in message or _UNKNOWN_KEY in message):
        state = "has changed" if _OTHER_KEY in message else "is unknown"
        return f"its SSH host key {state}. For a new or reinstalled host, see awx/README.md#host-keys"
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


def find_host_error(output: str) -> str | None:
    """Return the cause in the output of a module that has not returned a result."""
    found = _HOST_ERROR.search(output)
    return found[0] if found else None


def is_disk_full(message: str) -> bool:
    return bool(_DISK_FULL.search(message))
