# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The APIs in the command line of an execution client, geth or reth, and the removal of ``admin``."""

from __future__ import annotations

from collections.abc import Sequence

from .client_flags import Flag, parse_flags

_API_FLAGS = ("http.api", "ws.api")
_ALL_BUT_ADMIN = "debug,eth,net,trace,txpool,web3,rpc,reth,ots,flashbots,miner,mev"
"""What reth 1.8 means by ``all``. Later versions add ``testing``, with which 1.8 does not start."""
_HARMLESS = "rpc"
"""It only lists the APIs. With an empty value, geth would serve all of them."""


def list_admin_flags(arguments: Sequence[str]) -> list[Flag]:
    """Return the flags that turn on ``admin`` for HTTP or WebSockets."""
    return [flag for flag in parse_flags(arguments) if _remove_admin(flag) != flag.arguments]


def list_unusual_api_flags(arguments: Sequence[str]) -> list[Flag]:
    """Return the flags that name an API which not every release of reth has."""
    usual = {*_ALL_BUT_ADMIN.split(","), "admin"}
    flags = [flag for flag in parse_flags(arguments) if flag.name in _API_FLAGS and flag.value]
    return [flag for flag in flags if {name.strip() for name in str(flag.value).split(",")} - usual]


def without_admin(arguments: Sequence[str]) -> list[str]:
    """Return a command line whose HTTP and WebSocket ports serve the same APIs, except ``admin``."""
    return [word for flag in parse_flags(arguments) for word in _remove_admin(flag)]


def _remove_admin(flag: Flag) -> list[str]:
    if flag.name not in _API_FLAGS or not flag.value:
        return flag.arguments
    names = [name.strip() for name in flag.value.split(",")]
    kept = [name for name in names if name.lower() != "admin"]
    if kept and kept[0].lower() == "all":  # reth ignores it in any other place
        value = _ALL_BUT_ADMIN
    elif kept == names:
        return flag.arguments
    else:
        value = ",".join(filter(None, kept)) or _HARMLESS
    *name, last = flag.arguments
    return [*name, last[: -len(flag.value)] + value]
