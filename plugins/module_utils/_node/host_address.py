# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rewrite one host's IP address to another's in a configuration that both use.

Only listen addresses and the execution client's URLs are specific to a host. Any other URL names a service that all
hosts may share.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator, Sequence

_CLIENT_URLS = ("--evm.eth-url", "--evm.engine-url")


def wildcard_for(address: str) -> str:
    """Return the address that stands for all addresses with the IP version of this one."""
    return "::" if ":" in address else "0.0.0.0"


def is_wildcard(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_unspecified
    except ValueError:
        return False


def listens_at(host: str, address: str) -> bool:
    """Return whether a listener on ``host`` serves an address. A wildcard stands for its own IP version only."""
    try:
        return ipaddress.ip_address(host) in map(ipaddress.ip_address, (address, wildcard_for(address)))
    except ValueError:
        return False


def contains_address(text: str, address: str) -> bool:
    return _address_pattern(address).search(text) is not None


def replace_address(text: str, old: str, new: str) -> str:
    """Replace an IP address in a command line, also within a URL or a list."""
    return _address_pattern(old).sub(lambda _match: new, text)


def _address_pattern(address: str) -> re.Pattern[str]:
    # 10.0.0.1 must not match within 10.0.0.12 or 110.0.0.1, nor fd00::1 within fd00::1:2.
    after = r"(?![\w:])" if ":" in address else r"(?!\w|\.\d)"
    return re.compile(rf"(?<![\w.]){re.escape(address)}{after}", re.IGNORECASE)


def rewrite_for_host(words: Sequence[str], old: str, new: str) -> Iterator[str]:
    """Yield the words of a command line, or ``NAME=value`` assignments, rewritten for the host ``new``."""
    flag = ""
    for word in words:
        name, equals, value = word.partition("=")
        if not equals:
            name, value = flag, word
        # A bare host:port is a listen address.
        is_own = name in _CLIENT_URLS or re.fullmatch(rf"\[?{re.escape(old)}\]?:\d+", value, re.IGNORECASE)
        yield replace_address(word, old, new) if is_own else word
        flag = "" if equals else word


def shared_services(words: Sequence[str], old: str, new: str) -> list[str]:
    """Return the words that still refer to the host ``old`` after they were rewritten for another host."""
    return [word for word in rewrite_for_host(words, old, new) if contains_address(word, old)]
