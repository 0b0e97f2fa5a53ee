# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep needrestart away from a member's units. After a library upgrade it would restart them on all members at once."""

from __future__ import annotations

import os
import re
import typing as t

from .._system import files
from .._system.paths import MARK
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .._member.member import Member

DIRECTORY = TrustedPath("/etc/needrestart/conf.d")


def exclusion_path(unit: str) -> TrustedPath:
    return join(DIRECTORY, f"evnode-ha-{unit}.conf")


def render_exclusion(member: Member) -> str:
    """Return the Perl that excludes the node, the collection's units for it, and its execution client."""
    patterns = [_quote(member.unit), f"evnode-.+-{_quote(member.unit)}"]
    if member.client:
        patterns.append(_quote(member.client.unit))
    lines = [f"$nrconf{{override_rc}}{{qr(^{pattern}\\.service$)}} = 0;" for pattern in patterns]
    return "\n".join([MARK, *lines, ""])


def _quote(name: str) -> str:
    """Unlike re.escape, this covers the @ of a template unit, which Perl would interpolate."""
    return re.sub(r"[^\w-]", r"\\\g<0>", name)


def install(member: Member, *, check: bool) -> list[str]:
    """Write the exclusion if needrestart is installed, and return the changes."""
    path, content = exclusion_path(member.unit), render_exclusion(member).encode()
    if not os.path.isdir(DIRECTORY) or not files.needs_write(path, content, mode=0o644):
        return []
    if not check:
        files.write_atomic(path, content, mode=0o644)
    return [f"write {path}"]
