# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make ev-node poll its DA node instead of subscribing to it, because a subscription freezes the DA-included height.

ev-node has no setting for this. Its WebSocket client refuses a URL with a user name, and it then falls back to HTTP.
"""

from __future__ import annotations

import contextlib
import mmap
import re

from .._system.errors import HaError
from .._system.files import open_regular
from .._system.trusted_path import TrustedPath

_USER = "evnode-poll@"
_HTTP = re.compile(r"^\s*https?://")
_WITH_USER = re.compile(r"\s*https?://[^/?#]*@")
_POLL_LOOP = (b"starting poll loop", b"da.(*Subscriber).pollLoop")
"""A log message and the function name of the fallback, which came with ev-node 1.1.4. A release may change either.

Many binaries do not report their version.
"""


def with_polling(address: str) -> str:
    """Return the address with which the node polls. A WebSocket address stays: its server may not accept HTTP."""
    return address if is_polling(address) else _HTTP.sub(rf"\g<0>{_USER}", address)


def without_polling(address: str) -> str:
    """Undo ``with_polling``."""
    return address.replace(f"://{_USER}", "://", 1)


def is_polling(address: str) -> bool:
    return _WITH_USER.match(address) is not None


def can_poll(binary: TrustedPath) -> bool:
    # mmap raises ValueError for an empty file.
    with contextlib.suppress(HaError, OSError, ValueError), open_regular(binary) as file:
        content = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
        return any(content.find(text) >= 0 for text in _POLL_LOOP)
    return False
