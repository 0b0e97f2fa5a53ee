# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which members are in maintenance."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._types.status import Maintenance
from .._findings.typed_command import typed_command
from .former_names import rename_in_maintenance
from .registered import Result
from .run import Run


def list_in_maintenance(names: Sequence[str], records: Mapping[str, Maintenance]) -> list[str]:
    """A host that was read knows best. For another one, the record of any member counts."""
    recorded = {name for record in records.values() for name in record["members"]}
    return [name for name in names if (records[name]["is_on"] if name in records else name in recorded)]


def in_maintenance(run: Run) -> list[str]:
    """Return the members that were in maintenance at discovery."""
    recorded = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["maintenance"])
    current = run.roster.current_names
    records = {name: rename_in_maintenance(record, current) for name, record in recorded.items()}
    return list_in_maintenance(run.names, records)


def resume_command(name: str) -> str:
    return typed_command("resume", evnode_maintenance=name)
