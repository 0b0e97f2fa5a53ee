# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the address of one host by that of another in what both are configured with.

A program listens at an address of its own host, and a node uses the execution client there. Any other URL names a
service that may be the same one for all hosts.
"""

from __future__ import annotations

import re
import typing as t

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

_CLIENT_URLS = ("--evm.eth-url", "--evm.engine-url")


def contains_address(text: str, address: str) -> bool:
    return _address_pattern(address).search(text) is not None


def replace_address(text: str, old: str, new: str) -> str:
    """Replace an IP address in a command line, also within a URL or a list."""
    return _address_pattern(old).sub(lambda _match: new, text)


def _address_pattern(address: str) -> re.Pattern[str]:
    # 10.0.0.1 is no part of 10.0.0.12 or 110.0.0.1, and fd00::1 none of fd00::1:2.
    after = r"(?![\w:])" if ":" in address else r"(?!\w|\.\d)"
    return re.compile(rf"(?<![\w.]){re.escape(address)}{after}", re.IGNORECASE)


def rewrite_for_host(words: Sequence[str], old: str, new: str) -> Iterator[str]:
    """Yield the words of a command line, or ``NAME=value`` assignments, as they are valid on the host ``new``."""
    flag = ""
    for word in words:
        name, equals, value = word.partition("=")
        if not equals:
            name, value = flag, word
        # An address alone is one at which the program listens.
        is_own = name in _CLIENT_URLS or re.fullmatch(rf"\[?{re.escape(old)}\]?:\d+", value, re.IGNORECASE)
        yield replace_address(word, old, new) if is_own else word
        flag = "" if equals else word


def shared_services(words: Sequence[str], old: str, new: str) -> list[str]:
    """Return the words that name the host ``old`` on every other host too."""
    return [word for word in rewrite_for_host(words, old, new) if contains_address(word, old)]
