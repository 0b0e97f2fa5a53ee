# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Select the proxy through which ev-node reaches a URL, by the rules of Go's ``http.ProxyFromEnvironment``."""

from __future__ import annotations

import contextlib
import ipaddress
import urllib.parse
from collections.abc import Mapping

VARIABLES = ("HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy")


def select_proxy(url: str, variables: Mapping[str, str | None]) -> str | None:
    """Return the proxy's URL, which may contain a password, or None for a direct connection."""

    def read(name: str) -> str:
        return variables.get(name) or variables.get(name.lower()) or ""

    try:
        parts = urllib.parse.urlsplit(url)
        is_encrypted = parts.scheme in ("https", "wss")
        host, port = parts.hostname or "", parts.port or (443 if is_encrypted else 80)
    except ValueError:
        return None
    proxy = read("HTTPS_PROXY" if is_encrypted else "HTTP_PROXY")
    direct = ["127.0.0.0/8", "::1", *read("NO_PROXY").lower().split(",")]
    if not proxy or host == "localhost" or any(_matches(entry.strip(), host, port) for entry in direct):
        return None
    return proxy if "://" in proxy else f"http://{proxy}"


def _matches(entry: str, host: str, port: int) -> bool:
    """An entry is ``*``, a network, an address or a domain. With a leading dot, it matches only subdomains."""
    if entry == "*":
        return True
    is_bare_ipv6 = entry.count(":") > 1 and "]" not in entry
    name = entry if is_bare_ipv6 else entry.removesuffix(f":{port}").strip("[]")
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return bool(name) and (host == name or host.endswith(f".{name.lstrip('*.')}"))
    with contextlib.suppress(ValueError):
        return address in ipaddress.ip_network(name, strict=False)
    return False
