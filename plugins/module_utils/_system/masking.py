# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize secrets by their names, and remove them from log lines that a message quotes."""

from __future__ import annotations

import re
from collections.abc import Iterable

# Shown in place of a secret. Not a checksum, from which a weak secret could be guessed.
HIDDEN = "<hidden>"
COLOUR = re.compile(r"\x1b\[[0-9;]*m")

# Errs on the side of matching too many names: members still get the masked values.
_SECRET_NAME = re.compile(
    r"token|secret|pass|pwd|pw$|auth|key|jwt|mnemonic|[_-]seed$|credential|private|bearer|cookie|dsn|headers?$",
    re.I,
)
# The name of a file or a key is not secret, only its content.
_NAME_ONLY = re.compile(r"[_-](file|path|dir|name)$|(?<!secret)[_-]id$|^file$", re.I)
# What follows a URL's scheme, without the punctuation of the sentence around it.
_AFTER_SCHEME = re.compile(r"""(?<=://)[^\s"]*[^\s"\\':,.)]""")
_END_OF_HOST = re.compile(r"[/?#]")
_ASSIGNMENT = re.compile(r"""(?<![\w.-])([\w.-]+)=(\\?"[^"]*"|[^\s"&]+)""")
_LONG_TOKEN = re.compile(r"[A-Za-z0-9_+=-]{40,}")
_MIN_SECRET_LENGTH = 6
_MAX_LINE_LENGTH = 2000


def is_secret(name: str) -> bool:
    """Return whether a flag, key or variable of this name holds a secret, as opposed to the path of one."""
    last = name.rstrip("=").rpartition(".")[2]
    return bool(_SECRET_NAME.search(last)) and not _NAME_ONLY.search(last)


def mask_log_line(line: str, secrets: Iterable[str] = ()) -> str:
    """Return a line without colours, the known ``secrets``, and anything that looks like a secret."""
    text = COLOUR.sub("", line)
    for secret in sorted(secrets, key=len, reverse=True):
        if len(secret) >= _MIN_SECRET_LENGTH:
            text = text.replace(secret, HIDDEN)
    # Truncate last: the rest of a secret that is cut in two would not be recognized.
    text = _AFTER_SCHEME.sub(_keep_host, text)
    text = _ASSIGNMENT.sub(_mask_assignment, text)
    return _LONG_TOKEN.sub(HIDDEN, text)[:_MAX_LINE_LENGTH]


def _keep_host(url: re.Match[str]) -> str:
    """Hosted DA and RPC services put their key into the user name, the path or the query."""
    authority = _END_OF_HOST.split(url[0])[0]
    rest = url[0].removeprefix(authority)
    if "@" in rest:  # a password may contain a slash, and what precedes it is then no host
        return HIDDEN
    _userinfo, at, host = authority.rpartition("@")
    return (f"{HIDDEN}@" if at else "") + host + (rest if rest in ("", "/") else f"/{HIDDEN}")


def _mask_assignment(pair: re.Match[str]) -> str:
    name, value = pair.groups()
    if is_secret(name):
        return f"{name}={HIDDEN}"
    if value.endswith('"'):  # such as error="… token=…"
        return f"{name}={_ASSIGNMENT.sub(_mask_assignment, value)}"
    return pair[0]
