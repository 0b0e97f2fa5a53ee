# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a command with the account of a unit and its view of the file system, without starting that unit."""

from __future__ import annotations

import os
import typing as t
from collections.abc import Mapping, Sequence

from . import systemd
from .as_user import Outcome, UserRunner
from .unit_properties import BOOTED
from .unit_writer import join_arguments

if t.TYPE_CHECKING:
    from .as_account import Account

# Not RuntimeDirectory=, which systemd would remove from under a running node when the command exits.
_COPIED = (
    "User", "Group", "SupplementaryGroups", "NoNewPrivileges", "PrivateDevices", "PrivateTmp", "PrivateUsers",
    "ProtectHome", "ProtectSystem", "RootDirectory", "RootImage", "MountAPIVFS", "StateDirectory", "CacheDirectory",
    "LogsDirectory", "ConfigurationDirectory",
)  # fmt: skip
_PATH_LISTS = ("ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths", "ExecPaths", "NoExecPaths")


def runner_for(unit: str) -> UserRunner:
    """Return a replacement for ``run_as`` that takes the account from the unit, and discards all output."""

    def run_in_sandbox(
        argv: Sequence[str],
        user: str,
        *,
        home: str,
        keep_output: bool = False,
        timeout: float = 60,
        rights: Account | None = None,
    ) -> Outcome:
        del user, keep_output, rights
        settings = {
            **_sandbox_settings(systemd.all_properties(f"{unit}.service"), home),
            "Environment": f"HOME={home}",
            # The command may print a key, or have it in memory.
            "StandardOutput": "null",
            "StandardError": "null",
            "LimitCORE": "0",
        }
        systemd.launch(systemd.TransientUnit(f"evnode-sandbox-{unit}.service", argv, timeout, settings), wait=True)
        return Outcome(0, "")

    return run_in_sandbox


def is_loaded(unit: str) -> bool:
    return os.path.isdir(BOOTED) and systemd.show(f"{unit}.service", ["LoadState"]).get("LoadState") == "loaded"


def _sandbox_settings(properties: Mapping[str, t.Any], home: str) -> dict[str, str]:
    """Convert D-Bus properties, in which systemd has already merged the drop-ins and expanded the specifiers."""
    values = {name: properties.get(name) for name in _COPIED}
    for name in _PATH_LISTS:
        # "-": a path may exist only once the unit has started.
        values[name] = [f"-{path.removeprefix('-')}" for path in properties.get(name, [])]
    for name in ("BindPaths", "BindReadOnlyPaths"):
        # systemd does not split at a colon inside quotes.
        pairs = [(f"-{source}", target) for source, target, *_options in properties.get(name, [])]
        values[name] = " ".join(":".join(join_arguments([path]) for path in pair) for pair in pairs)
    values["TemporaryFileSystem"] = [
        f"{path}:{options}".rstrip(":") for path, options in properties.get("TemporaryFileSystem", [])
    ]
    may_hide_home = any(values[name] for name in ("RootDirectory", "RootImage", "TemporaryFileSystem", "ReadOnlyPaths"))
    if may_hide_home or values["ProtectSystem"] == "strict":
        values["BindPaths"] = f"{values['BindPaths']} {home}".lstrip()
    settings = {
        name: "yes" if value is True else value if isinstance(value, str) else join_arguments(value)
        for name, value in values.items()
        if value
    }
    # systemd would reset the mode of these directories to its default.
    for name in [f"{name}Mode" for name in settings if f"{name}Mode" in properties]:
        settings[name] = f"{properties[name]:04o}"
    return settings
