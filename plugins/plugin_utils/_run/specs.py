# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings of the inventory, with types and defaults from the argument specification of ``discovery``."""

from __future__ import annotations

import difflib
import functools
import shlex
import typing as t
from pathlib import Path

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.yaml import yaml_load
from yaml import YAMLError

from ...module_utils._system.errors import HaError

_SPECS = Path(__file__).parents[3] / "roles" / "discovery" / "meta" / "argument_specs.yml"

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


class SettingError(HaError):
    """A setting has an invalid value."""


@functools.cache
def specs() -> dict[str, dict[str, t.Any]]:
    """Return the documented options by name."""
    options: dict[str, dict[str, t.Any]] = yaml_load(_SPECS.read_text("utf-8"))["argument_specs"]["main"]["options"]
    return options


def describe_unknown_setting(name: str) -> str | None:
    """Return a note about a variable that looks like a setting but is not, None for any other variable."""
    if name in specs() or not _letters(name).startswith("evnode"):
        return None
    names = {_letters(setting): setting for setting in specs()}
    similar = difflib.get_close_matches(_letters(name), names, n=1, cutoff=0.85)
    if similar:
        return f"{name} (did you mean {names[similar[0]]}?)"
    return name if name.startswith("evnode_") else None


def _letters(name: str) -> str:
    return name.lower().replace("_", "").replace("-", "")


def convert_setting(name: str, value: t.Any) -> t.Any:
    """Convert the value of a setting to its type, like a module option: ``a,b`` to a list, ``5`` to a number."""
    if name in _UNITS:
        value = str(value).strip().removesuffix(".service") or specs()[name]["default"]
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
    if spec["type"] != "list":
        return converted
    if isinstance(value, str) and spec["elements"] == "str" and name not in _ONLY_HERE:
        converted = [item.strip() for item in converted]
    return [item for item in converted if item != ""]
