# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse a restore with a chain file that drops or changes the rules of the backup."""

from __future__ import annotations

import base64
import os

from .._execution_client.chain_rules import (
    ChainFileError,
    compare_rules,
    describe_activation,
    is_active,
    parse_rules,
)
from .._execution_client.source import read_chain_file
from .._system.files import read_bytes
from .._types.chain_file import ChainRules
from .manifest import CHAIN_FILE, BackupError
from .restore_execution import read_saved_client, software_path, target_of
from .restore_plan import Plan

_SETTING = "evnode_execution_chain_file"


def check_rules(plan: Plan) -> str | None:
    """Raise BackupError for a wrong chain file. Return a description of the one that the client will load."""
    software, client = plan.software, plan.execution_client
    if not software or not client or software["timestamp"] is None:
        return None
    timestamp, saved_path = software["timestamp"], software_path(plan, CHAIN_FILE)
    origin, content = "the backup", read_bytes(saved_path) or b""
    saved = rules = _parse(content, saved_path)
    if software["chain_file"]:
        origin, rules = _SETTING, _parse(base64.b64decode(software["chain_file"]), _SETTING)
        _require_later_rules(saved, rules, f"The chain file in {_SETTING}", plan)
        if plan.installs_client:
            _require_loadable(saved, rules, plan)
    elif plan.installs_client:
        _refuse_forgotten_file(saved, plan, client.unit)
    if not plan.installs_client:
        own = read_chain_file(client.unit)
        if own is None and plan.client_kind == "geth":  # its rules are in the restored database
            return None
        if own is None:
            raise BackupError(
                f"{client.service} names no chain file, so its rules cannot be compared with the backup's. Start it "
                f"with a copy of {saved_path} in --chain"
            )
        wanted, rules = rules, _parse(base64.b64decode(own.content), own.path)
        _require_later_rules(saved, rules, f"The chain file {own.path} of {client.service}", plan)
        difference = compare_rules(wanted, rules)
        if software["chain_file"] and not difference.is_empty:
            raise BackupError(
                f"Compared with {_SETTING}, {own.path} {difference.describe()}. A restore changes no execution client "
                "that you have installed. Replace that file, and run again"
            )
        origin = own.path
    later = [
        f"{name} at {describe_activation(rule)}"
        for name, rule in rules["rules"].items()
        if not is_active(rule, height=plan.height, timestamp=timestamp)
    ]
    return f"from {origin}, with {', '.join(later) or 'no fork after the backup'}"


def _require_later_rules(saved: ChainRules, rules: ChainRules, subject: str, plan: Plan) -> None:
    difference = compare_rules(saved, rules)
    timestamp = (plan.software and plan.software["timestamp"]) or 0
    early = [each for each in difference.added if is_active(each.takes_effect, height=plan.height, timestamp=timestamp)]
    refused = difference._replace(changes=[*difference.dropped_or_changed, *early])
    if not refused.is_empty:
        raise BackupError(
            f"{subject} {refused.describe()}, compared with the backup's. It may only add rules that activate after "
            f"the backup's last block. Use {software_path(plan, CHAIN_FILE)}, or a later version of it"
        )


def _refuse_forgotten_file(saved: ChainRules, plan: Plan, unit: str) -> None:
    """A restore takes several runs, and the last one must not drop the fork that an earlier one has installed."""
    installed = read_chain_file(unit) if os.path.exists(target_of(plan).unit_path(unit)) else None
    if not installed:
        return
    difference = compare_rules(_parse(base64.b64decode(installed.content), installed.path), saved)
    if difference.dropped_or_changed:
        raise BackupError(
            f"The backup's chain file {difference.describe()}, compared with the one that an earlier run has "
            f"installed. Set {_SETTING} to the right file, and run again"
        )


def _require_loadable(saved: ChainRules, rules: ChainRules, plan: Plan) -> None:
    """The backup's unit decides how the client reads the file."""
    if (saved["state"] is None) != (rules["state"] is None):
        kind = "a light file" if saved["state"] is None else "a full genesis file"
        raise BackupError(f"The backup's execution client needs {kind} in {_SETTING}. Correct it, and run again")
    if read_saved_client(plan).genesis_file and not compare_rules(saved, rules).is_empty:
        raise BackupError(
            f"The backup's geth has its rules in its database, and would ignore {_SETTING}. Remove that setting"
        )


def _parse(content: bytes, origin: str) -> ChainRules:
    try:
        return parse_rules(content)
    except ChainFileError as exc:
        raise BackupError(f"{origin} is not a chain file: {exc.message}. Correct it, and run again") from None
