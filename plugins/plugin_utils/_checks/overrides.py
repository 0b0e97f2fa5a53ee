# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check ``evnode_config_overrides`` for values that the node would refuse or silently ignore."""

from __future__ import annotations

import difflib
import re
import typing as t

from .._model.verdicts import BLOCK, Verdict, rule
from .._node_config import effective as _effective
from .._node_config.member_files import override_problems
from .._node_config.unfit import BAD_SETTING, unfit

if t.TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from .evidence import Evidence

# Settings of evnode.yaml that have no flag.
_FILE_ONLY = frozenset({"instrumentation.namespace"})
_LISTENER = re.compile(r"/(ip4|ip6)/[^/]+/(tcp|udp)/[0-9]+")


CONFIG_OVERRIDE = rule("config-override", BLOCK)("""
    The override would have no effect, or the node would reject it. Either the collection manages this key itself, or
    the key is a whole section, is misspelled, or has a value of the wrong type, such as a duration without a unit.
    Evidence: `evnode_config_overrides`, compared with the `--help` output of the sequencer's binary.
    Message: Invalid value in evnode_config_overrides: {found}.
    Remedy: correct or remove the key in evnode_config_overrides""")


def overrides(evidence: Evidence) -> Iterator[Verdict]:
    """Check that every override is a setting of the sequencer's program, with a valid value."""
    override_values = evidence.options.get("overrides") or {}
    without_effect = override_problems(override_values)
    for key, remedy in without_effect.items():
        message = f"The key {key} in evnode_config_overrides would have no effect"
        yield CONFIG_OVERRIDE(
            "all", "keys in evnode_config_overrides that have an effect", key, remedy, message=message
        )
    types = evidence.options.get("settings") or {}
    value_problems = {}
    for key, value in override_values.items():
        if key in without_effect:
            continue
        if types and key not in types and key not in _FILE_ONLY:
            similar = difflib.get_close_matches(key, types, 1)
            remedy = f"did you mean {similar[0]}?" if similar else "remove it. The node ignores unknown settings"
            message = f"The key {key} in evnode_config_overrides is not listed by --help of the sequencer's binary"
            yield CONFIG_OVERRIDE("all", "settings that the sequencer's binary supports", key, remedy, message=message)
        elif problem := _value_problem(key, value, types.get(key)):
            value_problems[key] = problem
            yield CONFIG_OVERRIDE("all", "a value that the node accepts", *problem)
    if not value_problems:
        yield from _together(evidence, override_values)


def _value_problem(key: str, value: object, kind: str | None) -> tuple[str, str] | None:
    """Return the problem of a value and its remedy, None if it is valid; ``kind``: its type in the program's help."""
    shown, correct = f"{key}: {value!r}", "correct it in evnode_config_overrides"
    try:
        if kind == "duration":
            if isinstance(value, (int, float)) and not isinstance(value, bool) and value:
                return f"{shown}, which the node reads as nanoseconds", f"add a unit: {value:g}s"
            if str(value) != str(value).strip() or _effective.seconds(value, key) < 0:
                return shown, "use a non-negative duration without spaces, such as 500ms or 2s"
        elif kind == "bool":
            _effective.boolean(value, key)
        elif kind in ("int", "uint") and (isinstance(value, bool) or int(str(value)) < (0 if kind == "uint" else -1)):
            return shown, "use a non-negative integer"
        elif kind == "float":
            float(str(value))
        elif kind == "string" and isinstance(value, list):
            return shown, "use a single string, and separate multiple values with commas"
    except _effective.SettingError as exc:
        return exc.message, correct
    except ValueError:
        return f"{shown}, which is not a number", correct
    return None


def _together(evidence: Evidence, override_values: Mapping[str, object]) -> Iterator[Verdict]:
    """Check the sequencer's settings with the overrides applied, and report the problems that the overrides add."""
    sequencer_settings = evidence.sequencer.get("effective") or {}
    settings = {key: _effective.Setting(entry["value"], entry["origin"]) for key, entry in sequencer_settings.items()}
    settings = {**_effective.effective({}, {}), **settings}
    changed = {**settings, **{key: _effective.Setting(value, "yaml") for key, value in override_values.items()}}
    namespace = (evidence.sequencer.get("namespaces") or {}).get("header")
    earlier_problems = set(unfit(settings, namespace))
    for problem in unfit(changed, namespace):
        if problem not in earlier_problems:
            remedy = "correct evnode_config_overrides, which applies to every member"
            message = f"With evnode_config_overrides applied, the configuration is invalid. {problem.found}"
            yield CONFIG_OVERRIDE("all", "valid settings for a member", problem.found, remedy, message=message)
    listen = str(changed["p2p.listen_address"].value)
    # An address without a valid port is already a problem of the sequencer.
    has_port = (evidence.sequencer.get("ports") or {}).get("p2p") is not None
    if evidence.sequencer and (has_port or "p2p.listen_address" in override_values) and not _LISTENER.match(listen):
        issue = CONFIG_OVERRIDE if "p2p.listen_address" in override_values else BAD_SETTING
        remedy = "set p2p.listen_address to a multiaddress such as /ip4/0.0.0.0/tcp/7676"
        message = (
            f"The members' P2P addresses cannot be derived from p2p.listen_address, which is {listen!r} instead of a "
            "multiaddress with an IP address and a port"
        )
        yield issue("all", "a P2P multiaddress with an IP address and a port", listen, remedy, message=message)
