# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the home of a node whose command line has no ``--home``.

ev-node then uses ``$HOME/.<application>``. The application name is compiled in, so it cannot be derived from the
binary's file name, and no other variable selects the home. The binary's help prints the default, even while the node is
stopped.
"""

from __future__ import annotations

import contextlib
import os
import re

from .._node import flags
from .._system import unit_file
from .._system.as_user import AsUserError, UserRunner, temporary_home
from .._system.files import read_text
from .._system.trusted_path import TrustedPath, join

# '      --home string   Root directory for application data (default "/home/chain/.evm")'
_DEFAULT = re.compile(r'^\s*--home string\s.*\(default "(/[\w./-]{1,255})"\)$', re.MULTILINE | re.ASCII)


def from_member_arguments(config_dir: TrustedPath, unit: str) -> str | None:
    """Return the home that the collection wrote into this host's member command lines, None if there are none."""
    for mode in ("raft", "follower"):
        text = read_text(join(config_dir, unit, mode, "args.env"))
        home = flags.parse(unit_file.read_arguments_file(text)).home if text else None
        if home:
            return home
    return None


def from_help(binary: str, user: str, user_home: str, run: UserRunner) -> str | None:
    """Return the default home of a binary that runs with ``HOME=user_home``; None if its help does not print one.

    The binary runs as ``user``, who may have replaced it. The caller decides whether root can trust the result.
    """
    text, scratch = read_help(binary, user, run)
    match = _DEFAULT.search(text)
    if not match:
        return None
    default = os.path.normpath(match[1])
    if not default.startswith(f"{scratch}/"):
        return default
    return os.path.normpath(user_home + default[len(scratch) :]) if os.path.isabs(user_home) else None


def read_help(binary: str, user: str, run: UserRunner) -> tuple[str, str]:
    """Return the help of ``start``, and the temporary HOME that the binary had. Both are empty if it fails."""
    with contextlib.suppress(AsUserError, OSError), temporary_home(user) as scratch:
        result = run([binary, "start", "--help"], user, home=scratch, timeout=10)
        if result.rc == 0:
            return result.stdout + result.stderr, scratch
    return "", ""
