# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Leader changes and their causes, as the services log them and as ``status`` reads them back.

The journal is the only store. A line starts with ``key=value`` fields, so its sentence can be reworded.
"""

from __future__ import annotations

import contextlib
import datetime
import json
import re
from collections.abc import Iterator

from .._system.errors import printable
from .._system.journal import read_recent
from .._system.paths import STATE_DIR
from .._system.process import Runner
from .._system.service_names import GUARD, WATCH, service_unit
from .._system.systemd import query_journal
from .._system.trusted_path import join
from .._types.status import LeaderEvent

ELECTION = "event=election"
ELECTED = "event=elected cluster=%d term=%d"
_ELECTED = re.compile(r"event=elected cluster=(\d{1,9}) term=(\d{1,20})")
_MAX_LINES = 500


def read_leader_events(unit: str, cluster: int, run: Runner) -> list[LeaderEvent]:
    return [*_from_services(unit, cluster, run), *_from_runs(unit)]


def _from_services(unit: str, cluster: int, run: Runner) -> Iterator[LeaderEvent]:
    units = [f"--unit={service_unit(kind, unit)}" for kind in (WATCH, GUARD)]
    log = query_journal("--output-fields=MESSAGE", f"--lines={_MAX_LINES}", *units, output="json", run=run).stdout
    for entry in map(json.loads, log.split("\n")[:-1]):
        message, at = str(entry.get("MESSAGE")), int(entry["__REALTIME_TIMESTAMP"]) / 1e6
        if (elected := _ELECTED.match(message)) and int(elected[1]) == cluster:
            yield {"at": at, "term": int(elected[2]), "cause": None}
        elif message.startswith(ELECTION):
            yield {"at": at, "term": None, "cause": printable(message.removeprefix(ELECTION))}


def _from_runs(unit: str) -> Iterator[LeaderEvent]:
    for entry in read_recent(join(STATE_DIR, unit, "journal.jsonl")):
        with contextlib.suppress(ValueError, LookupError):  # a damaged entry
            if entry["event"] == "relieving":
                at = datetime.datetime.fromisoformat(entry["at"].replace("Z", "+00:00")).timestamp()
                yield {"at": at, "term": None, "cause": f"Planned transfer by the run {entry['run']}."}
