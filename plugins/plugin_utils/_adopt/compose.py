# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generate the Compose overrides for a project after some of its services have moved into units.

Without them, ``docker compose up`` would fail at a container that cannot start, and the remaining services could not
resolve the names of the moved ones.
"""

from __future__ import annotations

import os
import typing as t
from collections.abc import Collection, Mapping, Sequence

from ...module_utils._adopt.compose import DEFAULT_NAMES, absolute_files, is_default
from ...module_utils._types.strays import Container


class Override(t.NamedTuple):
    """The lines of a Compose override, and the file to add them to."""

    path: str
    lines: Sequence[str]

    def sentence(self) -> str:
        return f"Before the next 'docker compose up', add this to {self.path}:"


def override(moved: Mapping[str, Container], staying: Collection[str], neighbours: Collection[str]) -> Override | None:
    """Return the overrides for the project of the moved services, or None if they belong to no project.

    ``moved`` has their containers, and ``neighbours`` are the remaining services in their network. It is not always
    known which of these depend on a moved service, and an optional dependency is harmless.
    """
    if not moved:
        return None
    lines = ["services:"]
    for service in moved:
        lines += [f"  {service}:", "    profiles: [moved]"]
    for other in sorted({*staying, *neighbours} - {*moved}):
        lines += [f"  {other}:", "    depends_on:"]
        lines += [f"      {service}: {{condition: service_started, required: false}}" for service in moved]
        if other in neighbours:
            lines.append(f"    extra_hosts: [{', '.join(f'{service}:host-gateway' for service in moved)}]")
    return Override(_path(next(iter(moved.values()))), lines)


def _path(container: Container) -> str:
    """Return the file that Compose reads after all others of the project."""
    directory = container["compose_directory"] or ""
    files = absolute_files(directory, container["compose_files"])
    last = files[-1] if files else os.path.join(directory, DEFAULT_NAMES[0])
    name, suffix = os.path.splitext(last)
    return f"{name}.override{suffix}" if is_default(directory, files) else last
