# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings of the inventory, with types and defaults from the argument specification of ``discovery``."""

from __future__ import annotations

import difflib
import functools
import shlex
import typing as t
from collections.abc import Mapping
from pathlib import Path

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.yaml import yaml_load
from yaml import YAMLError

from ...module_utils._system.errors import HaError

_SPECS = Path(__file__).parents[3] / "roles" / "discovery" / "meta" / "argument_specs.yml"

_OVERRIDES = "evnode_config_overrides"
MOVED = {
    "evnode_raft_dir": "raft.raft_dir",
    "evnode_raft_snap_count": "raft.snap_count",
    "evnode_raft_snapshot_threshold": "raft.snapshot_threshold",
    "evnode_raft_timings": "raft",
    "evnode_raft_trailing_logs": "raft.trailing_logs",
}
"""Settings of earlier releases that are keys of ``evnode_config_overrides``. They still work."""
_BY_ITSELF = "remove it, the handover handles this automatically"
_WITHOUT_EFFECT = {
    "evnode_agree_timeout": _BY_ITSELF,
    "evnode_anchor": _BY_ITSELF,
    "evnode_anchor_port_offset": _BY_ITSELF,
    "evnode_arm_timeout": _BY_ITSELF,
    "evnode_config_dir": "remove it, the path is always /etc/evnode-ha; make that a symlink to use another directory",
    "evnode_follow_lag": "remove it, the run waits until the joiners are in sync",
    "evnode_freeze_timeout": _BY_ITSELF,
    "evnode_raft_timing_profile": "remove it, the Raft timeouts are derived from the measured RTT; to override them, "
    "set raft.heartbeat_timeout and the other three in evnode_config_overrides",
    "evnode_report_dir": "set EVNODE_REPORT_DIR in the environment",
    "evnode_require_all": _BY_ITSELF,
    "evnode_resume_timeout": _BY_ITSELF,
    "evnode_soak": "remove it, verify always waits for new blocks",
    "evnode_state_dir": "remove it, the path is always /var/lib/evnode-ha; make that a symlink to use another "
    "directory",
}
"""Settings of earlier releases whose purpose is gone, with what to do instead."""
PASSED_ON = frozenset(
    {
        "evnode_fault_tolerance", "evnode_health", "evnode_health_reasons", "evnode_health_summary",
        "evnode_last_backup", "evnode_last_backup_sha256", "evnode_last_block", "evnode_missing_protections",
        "evnode_pause_s", "evnode_summary",
    }
)  # fmt: skip
"""Variables that an earlier job of an AWX workflow sets; see ``Statistics`` in ``_run/chain.py``."""
_ONLY_HERE = ("evnode_application_flags", "evnode_extra_peers")
_UNITS = ("evnode_service", "evnode_execution_service")
_SEEDS = {"copy_then_follow": "copy"}


class SettingError(HaError):
    """A setting has an invalid value."""


@functools.cache
def specs() -> dict[str, dict[str, t.Any]]:
    """Return the documented options by name."""
    options: dict[str, dict[str, t.Any]] = yaml_load(_SPECS.read_text("utf-8"))["argument_specs"]["main"]["options"]
    return options


def deprecation_notice(name: str, value: t.Any) -> str:
    """Return the replacement for a setting or value of an earlier release, empty for a current one."""
    if name in MOVED:
        return f"{name}: use {MOVED[name]}{'.*' if name.endswith('timings') else ''} in {_OVERRIDES}"
    if name in _WITHOUT_EFFECT:
        return f"{name}: {_WITHOUT_EFFECT[name]}"
    seed = _SEEDS.get(str(value)) if name == "evnode_seed" else None
    return f"{name}: {value} was renamed to {seed}" if seed else ""


def describe_unknown_setting(name: str) -> str | None:
    """Return a note about a variable that looks like a setting but is not, None for any other variable."""
    if name in specs() or name in MOVED or name in _WITHOUT_EFFECT or not _letters(name).startswith("evnode"):
        return None
    names = {_letters(setting): setting for setting in specs()}
    similar = difflib.get_close_matches(_letters(name), names, n=1, cutoff=0.85)
    if similar:
        return f"{name} (did you mean {names[similar[0]]}?)"
    return name if name.startswith("evnode_") else None


def _letters(name: str) -> str:
    return name.lower().replace("_", "").replace("-", "")


def moved_overrides(settings: Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return settings of earlier releases as keys of ``evnode_config_overrides``."""
    overrides: dict[str, t.Any] = {}
    for name, key in MOVED.items():
        value = settings.get(name)
        if isinstance(value, dict):
            overrides.update({f"{key}.{timing}": duration for timing, duration in value.items()})
        elif value not in (None, ""):
            overrides[key] = int(value) if str(value).isdecimal() else value
    return overrides


def convert_setting(name: str, value: t.Any) -> t.Any:
    """Convert the value of a setting to its type, like a module option: ``a,b`` to a list, ``5`` to a number."""
    if name in _UNITS:
        value = str(value).strip().removesuffix(".service") or specs()[name]["default"]
    if name == "evnode_seed":
        value = _SEEDS.get(str(value), value)
    spec = {key: specs()[name][key] for key in ("type", "elements", "choices") if key in specs()[name]}
    # Other lists are passed to modules as they are written, and modules split a text at commas only.
    if name in _ONLY_HERE and isinstance(value, str):
        try:
            if value.lstrip().startswith("["):
                value = yaml_load(value)  # as -e evnode_extra_peers='["…"]' gives it
            elif name == "evnode_application_flags":
                value = shlex.split(value)  # a flag may hold commas
        except (ValueError, YAMLError):
            raise SettingError(f"{name} must be a list, but it is {value!r}. Correct it and run again.") from None
    result = ArgumentSpecValidator({name: spec}).validate({name: value})
    if result.error_messages:
        expected = " or ".join(spec["choices"]) if "choices" in spec else f"of type {spec['type']}"
        raise SettingError(f"{name} must be {expected}, but it is {value!r}. Correct it and run again.")
    converted = result.validated_parameters[name]
    return [item for item in converted if item != ""] if spec["type"] == "list" else converted
