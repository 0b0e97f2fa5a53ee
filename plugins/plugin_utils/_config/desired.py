# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The operator's settings: a pure function of the original configuration and the inventory."""

from __future__ import annotations

import base64
import json
import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._node import flags
from ...module_utils._node.host_address import rewrite_for_host
from ...module_utils._records.store import build
from ...module_utils._types.config import ModeTexts, OnDisk
from . import effective, node_yaml
from .member_files import override_problems
from .original import Original
from .snapshot import Snapshot, as_texts, differing_keys, is_generated


class Inputs(t.NamedTuple):
    """The inventory's settings for the configuration of one member. Empty ``application_flags`` keep the original's.

    ``vaulted``: the keys with a value from Ansible Vault, which stays masked after it has left the inventory.
    ``polls_da``: whether the collection makes the node poll its DA node, in every mode but single.
    """

    overrides: Mapping[str, object]
    application_flags: Sequence[str]
    environment: Mapping[str, str]
    extra_peers: Sequence[str]
    vaulted: Sequence[str] = ()
    polls_da: bool = False


class Applied(t.NamedTuple):
    """The Raft mode's files as the collection wrote them last, and the inventory's settings at that time.

    ``pending``: the keys that have changed since the start of the node's ``process``.
    """

    files: ModeTexts
    inputs: Inputs
    process: str
    pending: Sequence[str]

    def to_json(self) -> str:
        record = {**self._asdict(), "inputs": self.inputs._asdict()}
        return json.dumps(record, indent=1, sort_keys=True, default=str) + "\n"

    @classmethod
    def of(cls, on_disk: OnDisk) -> Applied | None:
        """Return a member's record, None if it is missing or damaged: the next run writes it again."""
        try:
            record = json.loads(on_disk.get("applied") or "")
            return build(cls, {**record, "inputs": build(Inputs, record["inputs"])})
        except (AttributeError, LookupError, TypeError, ValueError):
            return None


def desired(original: Original, inputs: Inputs, address: str) -> Snapshot:
    """Return the configuration of the member at ``address``, before the collection adds the settings of a mode."""
    line = flags.parse(original.arguments)
    settings = {**effective.file_settings(line.flags), **inputs.overrides}
    text = node_yaml.dump(node_yaml.with_settings(node_yaml.load(original.yaml), settings))
    application = inputs.application_flags or list(rewrite_for_host(line.application, original.address, address))
    return Snapshot(text.encode(), ["start", *application], inputs.environment)


def carried_overrides(overrides: Mapping[str, object]) -> dict[str, object]:
    """Return the overrides that apply to a single sequencer. Only a cluster needs the catch-up timeout turned off."""
    return {key: value for key, value in overrides.items() if not is_cluster_only(key)}


def is_cluster_only(key: str) -> bool:
    return key.startswith("raft.") or key == "node.catchup_timeout"


def single_yaml(original: Original, overrides: Mapping[str, object]) -> bytes:
    """Return the operator's own evnode.yaml with the overrides in it; byte for byte if they change nothing."""
    carried = carried_overrides(overrides)
    before, after = as_texts(Snapshot(original.yaml, [], {}).file_settings()), as_texts(carried)
    changed = {key: value for key, value in carried.items() if before.get(key) != after.get(key)}
    return node_yaml.edited(original.yaml, changed) if changed else original.yaml


def single_arguments(original: Original, inputs: Inputs, unit_arguments: Sequence[str] | None) -> list[str]:
    """Return the command line with which a rollback starts the operator's own unit.

    It is the unit's current one if every edit agrees with the inventory. Any other edit has never run, and might keep
    the sequencer from starting, so the original command line is used.
    """
    if unit_arguments is None:
        return list(original.arguments)
    carried = as_texts(carried_overrides(inputs.overrides))
    try:
        before, now = flags.parse(original.arguments), flags.parse(unit_arguments)
        values = as_texts(effective.file_settings(now.flags))
    except (flags.FlagError, effective.SettingError):
        return list(original.arguments)
    edited = differing_keys(before.flags, now.flags)
    agrees = (
        all(key in carried and (key not in now.flags or values.get(key) == carried[key]) for key in edited)
        and now.application in (before.application, list(inputs.application_flags) or before.application)
        and (now.subcommand, now.home, now.positional) == (before.subcommand, before.home, before.positional)
    )
    return list(unit_arguments if agrees else original.arguments)


def last_applied(original: Original, on_disk: OnDisk | None, inventory: Inputs) -> Inputs:
    """Return the inputs that keep a member's settings as they are, for a run whose ``inventory`` is invalid."""
    if on_disk and (applied := Applied.of(on_disk)):
        return applied.inputs
    refused = override_problems(inventory.overrides)
    if not on_disk or not (texts := on_disk["raft"]):
        overrides = {key: value for key, value in inventory.overrides.items() if key not in refused}
        return inventory._replace(overrides=overrides, environment={})
    # Without the record, the inputs are what the files have.
    current = Snapshot.from_texts(texts)
    settings, before = current.settings(), Snapshot(original.yaml, original.arguments, {}).values()
    overrides = {
        key: settings[key]
        for key in differing_keys(before, current.values())
        if key in settings and (not is_generated(key) or (key in inventory.overrides and key not in refused))
    }
    application = flags.parse(current.arguments).application
    return inventory._replace(overrides=overrides, application_flags=application, environment={})


def in_effect(on_disk: OnDisk) -> Snapshot | None:
    """Return the configuration with which a member would start now, None if its files are missing."""
    if not (texts := on_disk.get("raft")):
        return None
    files, foreign = Snapshot.from_texts(texts), on_disk.get("foreign_yaml")
    return files._replace(yaml=base64.b64decode(foreign["yaml"])) if foreign else files
