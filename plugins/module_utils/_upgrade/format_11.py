# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The conversions to format 11, from the files of 0.1.0 to 1.5.0.

Those releases kept many facts only in the files that they generated. Each function takes the directory of the record
and its parsed content, None if it is missing or not JSON, and returns the content in format 11.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import typing as t

from .._node import flags
from .._node.node_settings import NodeSettings
from .._node.raft_timeouts import MAX_FIRST_ELECTION_S
from .._system import journal, unit_file
from .._system.errors import HaError
from .._system.files import read_bytes, read_text
from .._system.paths import UNITS
from .._system.playbook import playbook_command
from .._system.service_names import DA_MONITOR, WATCH, service_unit
from .._system.trusted_path import TrustedPath, join
from . import block_yaml

_RTT_COMMENT = re.compile(r"^# Its timings are for round trips of up to ([0-9.]+) ms", re.MULTILINE)
_FIRST_START_COMMENT = "# For the first start of the cluster, until the stage finalize has run."
FIRST_LEADER_COMMENT = "# The first leader,"
_TRAILING_LOGS = 18000


def node_settings(directory: TrustedPath, stored: t.Any) -> t.Any:
    settings = block_yaml.read_settings(read_bytes(join(directory, "evnode.yaml")) or b"")
    with contextlib.suppress(HaError):
        settings.update(flags.parse(unit_file.read_arguments_file(read_text(join(directory, "args.env")))).flags)
    return NodeSettings.select(settings)._asdict() if settings else stored


def raft_state(directory: TrustedPath, stored: t.Any) -> t.Any:
    """The state was in comments of evnode.yaml. From format 5 on, a record with that file's checksum repeated them."""
    content = read_bytes(join(directory, "evnode.yaml"))
    stored = stored if isinstance(stored, dict) and "finalized" in stored else None
    if not content or (stored and "yaml_sha256" not in stored):
        return stored
    text = content.decode("utf-8-sig", "replace")
    rtt = _RTT_COMMENT.search(text)
    state = {
        "finalized": _FIRST_START_COMMENT not in text,
        "max_rtt_ms": float(rtt[1]) if rtt else 0.0,
        "has_restart_delay": FIRST_LEADER_COMMENT in text,
        "default_trailing_logs": _TRAILING_LOGS,
    }
    # The comments are newer after an interrupted run. They are missing if an editor has removed them.
    if stored and (not rtt or stored["yaml_sha256"] == hashlib.sha256(content).hexdigest()):
        return {key: stored.get(key, value) for key, value in state.items()}
    return {**state, "default_trailing_logs": (stored or state).get("default_trailing_logs", _TRAILING_LOGS)}


def restart_delay(directory: TrustedPath, stored: t.Any) -> t.Any:
    """Up to format 3, the unit searched evnode.yaml for the comment."""
    if stored is not None or not (text := read_text(join(directory, "evnode.yaml"))):
        return stored
    return MAX_FIRST_ELECTION_S if FIRST_LEADER_COMMENT in text else 0


def services(directory: TrustedPath, stored: t.Any) -> t.Any:
    watch, monitor = (_read_argument(kind, os.path.basename(directory)) for kind in (WATCH, DA_MONITOR))
    if not watch and not os.path.isdir(join(directory, "raft")):
        return stored
    repair = monitor.get("self_repair") or {}
    return {
        "watch_port": watch.get("port", 0) if watch else None,
        "self_repair": bool(repair) if monitor else None,
        "repair_intake_ports": repair.get("intake_ports") or [],
        "repair_client_unit": repair.get("client_unit") or "",
        "has_outdated_unit": True,
        "has_outdated_services": True,
    }


def _read_argument(kind: str, unit: str) -> dict[str, t.Any]:
    """Return the JSON argument in a service's unit, empty if it has none."""
    with contextlib.suppress(HaError, IndexError, TypeError, ValueError):
        settings = unit_file.service_settings(read_text(join(UNITS, service_unit(kind, unit))))
        return dict(json.loads(unit_file.split_variable(unit_file.list_values(settings, "ExecStart")[-1])[-1]))
    return {}


def proxy_routes(directory: TrustedPath, stored: t.Any) -> t.Any:
    """Not a field of proxy.json, because the running services fail on a key that they do not know."""
    config = read_text(join(directory, "haproxy.cfg"))
    return {"has_local_filters": "\nbackend own-client" in config} if config else stored


def rebuild(directory: TrustedPath, stored: t.Any) -> t.Any:
    """An unfinished rebuild was the last of these events in the journal."""
    entries = journal.read_recent(join(directory, "journal.jsonl"))
    events = [entry for entry in entries if entry.get("event") in ("emptying", "sealed", "cleaned")]
    return {"run": events[-1]["run"]} if events and events[-1]["event"] == "emptying" else stored


def incomplete_copies(_directory: TrustedPath, stored: t.Any) -> t.Any:
    """It was an object with the directories as its keys."""
    return sorted(stored) if isinstance(stored, dict) else stored


def installed_client(_directory: TrustedPath, stored: t.Any) -> t.Any:
    """A client without sidecars had a single ``root``."""
    if not stored or "root" not in stored:
        return stored
    roots = dict.fromkeys(filter(None, [stored["root"], *stored.get("roots", ())]))
    return {**{key: value for key, value in stored.items() if key != "root"}, "roots": list(roots)}


def halt(_directory: TrustedPath, stored: t.Any) -> t.Any:
    """Format 7 recorded no heights of the block stores."""
    return stored and {"checksums": {}, "stopped": [], "height": None, "stored_heights": None, "store": None, **stored}


def store_link_problem(_directory: TrustedPath, stored: t.Any) -> t.Any:
    """Up to format 8, the remedy was to run migrate."""
    return stored and {
        **stored,
        "remedy": stored["remedy"].replace(playbook_command("migrate"), playbook_command("repair")),
    }
