# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert a host's records to the current format: in memory for a reader, and on disk under the run lock.

To change a record, raise ``FORMAT`` and add a conversion. It must be safe to repeat, and must leave what a running
service of the previous format reads as it is: the services are upgraded after the records.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._system import files
from .._system.paths import CONFIG_DIR, PROXY_DIR, STATE_DIR
from .._system.trusted_path import TrustedPath, join, parent
from . import format_11
from .formats import FORMAT, read_format, write_format


class Conversion(t.NamedTuple):
    """``function`` converts the record ``<root>/<unit>/<name>`` to format ``to``."""

    to: int
    root: TrustedPath
    name: str
    function: t.Callable[[TrustedPath, t.Any], t.Any]
    mode: int = 0o600
    group_of: str = ""
    """The file beside it whose group may read it."""


CONVERSIONS = (
    *(
        Conversion(11, CONFIG_DIR, f"{mode}/node.json", format_11.node_settings, 0o640, "evnode.yaml")
        for mode in ("single", "follower", "raft")
    ),
    Conversion(11, CONFIG_DIR, "raft/raft-state.json", format_11.raft_state, 0o644),
    Conversion(11, CONFIG_DIR, "raft/restart-delay", format_11.restart_delay, 0o644),
    Conversion(11, CONFIG_DIR, "services.json", format_11.services, 0o644),
    Conversion(11, PROXY_DIR, "routes.json", format_11.proxy_routes, 0o644),
    Conversion(11, STATE_DIR, ".copying", format_11.incomplete_copies),
    Conversion(11, STATE_DIR, "client.json", format_11.installed_client),
    Conversion(11, STATE_DIR, "halt.json", format_11.halt),
    Conversion(11, STATE_DIR, "rebuild.json", format_11.rebuild),
    Conversion(11, STATE_DIR, "store-link-problem.json", format_11.store_link_problem),
)
"""In the order of their formats."""


def convert(directory: TrustedPath, name: str, content: bytes | None) -> t.Any:
    """Return a record in the current format, None if there is none. Raises ValueError if ``content`` is damaged.

    A conversion that derives its record from other files also replaces a damaged one.
    """
    record = _parse(content)
    for conversion in CONVERSIONS:
        if conversion.name == name and read_format(os.path.basename(directory)) < conversion.to:
            record = conversion.function(parent(join(directory, *name.split("/"))), record)
    if record is None and content is not None:
        raise ValueError("it is not JSON")
    return record


def _parse(content: bytes | None) -> t.Any:
    with contextlib.suppress(ValueError):
        return json.loads(content or b"")
    return None


def upgrade(unit: str) -> list[str]:
    """Write the converted records, and return the changes. The number comes last, so an interruption is harmless."""
    if read_format(unit) >= FORMAT:
        return []
    changes = []
    for conversion in {each.name: each for each in CONVERSIONS}.values():
        # A damaged record stays as it is, and only stops a run that needs it.
        with contextlib.suppress(AttributeError, LookupError, TypeError, ValueError):
            changes += _write_converted(join(conversion.root, unit), conversion)
    write_format(unit)
    return changes


def _write_converted(directory: TrustedPath, conversion: Conversion) -> list[str]:
    path = join(directory, *conversion.name.split("/"))
    content = files.read_bytes(path)
    converted = convert(directory, conversion.name, content)
    if converted is None or converted == _parse(content):
        return []
    # Only the directory of the configuration can be missing, on a member that has lost it.
    files.make_dirs(parent(path), mode=0o755, uid=os.geteuid(), gid=os.getegid())
    sibling = join(parent(path), conversion.group_of)
    gid = os.stat(sibling).st_gid if conversion.group_of and os.path.exists(sibling) else None
    files.write_atomic(path, (json.dumps(converted) + "\n").encode(), mode=conversion.mode, gid=gid)
    return [f"write {path}"]
