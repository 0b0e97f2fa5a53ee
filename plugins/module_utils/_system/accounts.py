# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create and remove system accounts."""

from __future__ import annotations

import grp
import pwd

from .errors import HaError
from .process import run


def create_account(user: str, group: str, home: str, *, check: bool) -> dict[str, str]:
    """Create a missing group or user, as a system account that cannot log in. Return those that were missing."""
    missing = {}
    try:
        grp.getgrnam(group)
    except KeyError:
        missing[f"group {group}"] = "absent"
        if not check:
            _run_or_raise(["groupadd", "--system", "--", group])
    try:
        pwd.getpwnam(user)
    except KeyError:
        missing[f"user {user}"] = "absent"
        if not check:
            options = ["--system", "--no-create-home", "--shell", "/usr/sbin/nologin"]
            _run_or_raise(["useradd", *options, "--home-dir", home, "--gid", group, "--", user])
    return missing


def remove_account(name: str, *, check: bool) -> bool:
    """Remove a user and its group of the same name. Return whether either existed."""
    existed = False
    # userdel may remove the group too, so that is looked up afterwards.
    for look_up, argv in ((pwd.getpwnam, ["userdel", "--", name]), (grp.getgrnam, ["groupdel", "--", name])):
        try:
            look_up(name)
        except KeyError:
            continue
        existed = True
        if not check:
            _run_or_raise(argv, "remove it by hand")
    return existed


def _run_or_raise(argv: list[str], remedy: str = "create it by hand") -> None:
    result = run(argv)
    if result.rc != 0:
        raise HaError(f"{argv[0]} {argv[-1]} failed: {result.stderr.strip() or f'exit code {result.rc}'}; {remedy}")
