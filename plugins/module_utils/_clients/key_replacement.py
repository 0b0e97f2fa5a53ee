# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace a proxy's key that HAProxy's CLI has disclosed to local accounts.

Each step ends on all members before the next begins, so every key in use is always admitted: record both keys, reload
without the CLI and admit both, send the new key, admit only the new keys. See docs/design/clients.md#key-replacement.
"""

from __future__ import annotations

import os
import typing as t

from .._facts.client_path import admits_key
from .._member.member import Member
from .._proxy import proxy_key
from .._proxy.client_proxy import Proxy, proxy_directory
from .._proxy.proxy_probe import has_open_cli
from .._system import files
from .._system.errors import HaError
from .._system.wait import wait_until
from .proxy import reload, test
from .proxy_host import exposes_key, has_old_key

_ADMIT_TIMEOUT_S = 15.0


def prepare(unit: str, *, check: bool) -> list[str]:
    """Create the new key, so that the members can admit it before it is used. Return the changes."""
    if not has_old_key(unit) or proxy_key.read_replacement(unit):
        return []
    if not check:
        proxy_key.create_replacement(unit)
    return [f"write {proxy_key.replacement_path(unit)}"]


def activate(member: Member, proxy: Proxy, running: t.Sequence[str], *, check: bool) -> list[str]:
    """Have HAProxy send the new key, and return the changes. ``running``: the members that have to admit it."""
    unit, path = member.unit, proxy_key.key_path(member.unit)
    replacement = proxy_key.read_replacement(unit)
    if not replacement:
        return []
    if not check:
        if problem := _find_problem(unit, proxy, replacement.new, running):
            raise HaError(
                f"The client proxy on {member.name} keeps its old key, because {problem}. Run the same command again."
            )
        proxy_key.write_key(unit, replacement.new, os.stat(path).st_gid)
        reload(unit, proxy)
        # Last, so that the members admit the old key until no worker sends it, also if this run dies.
        files.remove_files([proxy_key.replacement_path(unit)])
        files.fsync_dir(proxy_directory(unit))
        test(member, proxy, running)  # the new worker has to find the leader before the next reload
    return [f"replace the key in {path}"]


def _find_problem(unit: str, proxy: Proxy, key: str, running: t.Sequence[str]) -> str | None:
    def list_refusing() -> list[str]:
        return [name for name in running if not admits_key(key, proxy.members[name], proxy.relays[name]["port"])]

    if exposes_key(unit) or has_open_cli(unit):
        return "its HAProxy would show the new one to every local account"
    refusing = wait_until(list_refusing, lambda names: not names, timeout=_ADMIT_TIMEOUT_S, interval=0.2).last
    return f"the proxy of {', '.join(refusing)} does not admit the new one" if refusing else None
