# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the proxy's rules loaded while nftables.service starts, reloads or stops, each of which flushes all rules.

A drop-in runs each of its commands in one transaction with the rules of all proxies on the host. If that fails, it runs
the original command, so it cannot keep the host's firewall from loading.
"""

from __future__ import annotations

import os
import re

from .._system import systemd, unit_writer
from .._system.files import read_text
from .._system.paths import MARK, PROXY_DIR
from .._system.trusted_path import TrustedPath, from_unit, join
from .._system.unit_file import list_values, service_settings, split_variable
from .proxy_rules import RULES_FILE

SERVICE = "nftables.service"
_DROP_IN = "00-evnode-proxy.conf"  # first, so that a later drop-in of the operator wins
_COMMANDS = ("ExecStart", "ExecReload", "ExecStop")
_OPERATOR_FILES = (TrustedPath("/etc/nftables.conf"), TrustedPath("/etc/sysconfig/nftables.conf"))
# Arguments: the commands for one transaction, and the original command line.
_SCRIPT = 'commands=$1; shift; "$1" "$commands" || exec "$@"'


def include_line() -> str:
    """nft ignores a pattern without a match, so the line can outlive the proxy."""
    return f'include "{PROXY_DIR}/*/{RULES_FILE}"'


def drop_in_path(unit_dir: TrustedPath) -> TrustedPath:
    return join(unit_dir, f"{SERVICE}.d", _DROP_IN)


def read_drop_in() -> str | None:
    """Return the drop-in for this host, None if it has no such service or one with other commands."""
    state = systemd.show(SERVICE, ["FragmentPath", "DropInPaths"])
    paths = [state.get("FragmentPath", ""), *state.get("DropInPaths", "").split()]
    if not os.path.isfile(paths[0]):
        return None
    fragment, *drop_ins = (read_text(from_unit(path)) for path in paths if os.path.basename(path) != _DROP_IN)
    if any(name in _COMMANDS for text in drop_ins for name, _value in service_settings(text)):
        return None
    return render_drop_in(fragment)


def render_drop_in(fragment: str) -> str | None:
    original = service_settings(fragment)
    settings: list[tuple[str, unit_writer.Value]] = []
    for name in _COMMANDS:
        values = list_values(original, name)
        words = split_variable(values[0]) if len(values) == 1 and not re.search("[%$]", values[0]) else []
        commands = _as_nft_commands(words)
        if not commands:
            return None
        command = unit_writer.Command(["/bin/sh", "-c", _SCRIPT, "sh", f"{commands}; {include_line()}", *words])
        settings += [(name, ""), (name, command)]
    return unit_writer.unit({"Service": settings}, comments=[MARK])


def _as_nft_commands(words: list[str]) -> str | None:
    """Understand the command lines of Debian, Ubuntu and RHEL."""
    if not words or not re.fullmatch(r"/\S*/nft", words[0]):
        return None
    arguments = " ".join(words[1:])
    if loaded := re.fullmatch(r"-f (/[\w./-]+)", arguments):
        return f'include "{loaded[1]}"'
    flushed = re.fullmatch(r'(flush ruleset(?:; include "/[\w./-]+")?);?', arguments)
    return flushed[1] if flushed else None


def find_missing_line() -> str | None:
    """Return the line that the operator's rules need, if the service is in use and the drop-in does not fit it."""
    state = systemd.show(SERVICE, ["ActiveState", "UnitFileState"])
    if (state.get("ActiveState") != "active" and state.get("UnitFileState") != "enabled") or read_drop_in():
        return None
    return None if any(include_line() in read_text(path) for path in _OPERATOR_FILES) else include_line()
