# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Split and format ``host:port`` addresses. An IPv6 host is written in brackets."""

from __future__ import annotations


def split_address(address: str) -> tuple[str, str]:
    """Return the host, without brackets, and the port as text. Neither is validated."""
    host, _colon, port = address.rpartition(":")
    return host.strip("[]"), port


def host_of(address: str) -> str:
    """Return the host without brackets. It is empty for ``:port``."""
    return split_address(address)[0]


def port_number(address: str) -> int:
    """Return the port. Raises ValueError if it is not a number."""
    return int(split_address(address)[1])


def bracket_host(host: str) -> str:
    """Return the host as it is written in front of a port or in a URL."""
    return f"[{host}]" if ":" in host else host


def join_address(host: str, port: int | str) -> str:
    return f"{bracket_host(host)}:{port}"
