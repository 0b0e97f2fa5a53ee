# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check ``evnode_config_overrides`` and ``evnode_environment`` for values that the node would refuse or ignore."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator, Mapping

from ...module_utils._node import flags
from ...module_utils._system.unit_file import ARGUMENTS_VARIABLE, DA_ARGUMENTS_VARIABLE, VARIABLE_NAME
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from . import effective as _effective
from .member_files import override_problems
from .timings import TimingError, timings
from .unfit import BAD_SETTING, unfit

# Settings of evnode.yaml that have no flag, or one that --help hides.
_FILE_ONLY = frozenset({"da.start_height", "instrumentation.namespace"})
_LISTENER = re.compile(r"/(ip4|ip6)/[^/]+/(tcp|udp)/[0-9]+")
# Settings that may differ between members. All others define the chain, or how members find each other.
_PER_HOST = re.compile(
    r"da\.(address|auth_token|signing_addresses|start_height|submit_options)|(log|instrumentation)\..+"
)
_SECTIONS = frozenset({"DA", "INSTRUMENTATION", "LOG", "NODE", "P2P", "PRUNING", "RAFT", "RPC", "SIGNER"})
_RESERVED_VARIABLES = frozenset({ARGUMENTS_VARIABLE, DA_ARGUMENTS_VARIABLE, "DB_PATH", "LIBP2P_TCP_REUSEPORT"})


CONFIG_OVERRIDE = declare_rule(
    "config-override",
    BLOCK,
    WARN,
    why="The override would have no effect, or the node would reject it. Either the collection manages this key "
    "itself, or the key is a whole section, is misspelled, or has a value of the wrong type, such as a duration "
    "without a unit. Or it differs between members although it has to be the same. A run that starts stopped members "
    "only warns.",
    evidence="`evnode_config_overrides` and `evnode_environment`, compared with the `--help` output of the "
    "sequencer's binary.",
    message="Invalid value in evnode_config_overrides: {found}",
    remedy="correct or remove the key in evnode_config_overrides",
)


def check_inputs(
    member_overrides: Mapping[str, Mapping[str, object]],
    environments: Mapping[str, Mapping[str, object]],
    types: Mapping[str, str],
    original: Mapping[str, object] | None,
    namespace: str | None,
    rtt_ms: float | None,
) -> list[Finding]:
    """Check the inventory for a run without preflight.

    ``original``: the settings before the overrides. ``rtt_ms``: the RTT for the Raft timeouts. Either may be unknown.
    """
    results = list(check_members(member_overrides, environments, types, original or {}, namespace))
    shared = next(iter(member_overrides.values()), {})
    if results:
        return results
    try:
        if rtt_ms:
            timings(rtt_ms, shared)
    except TimingError as exc:
        results.append(CONFIG_OVERRIDE("all", "Raft timeouts that a member accepts", exc.message))
    return results + (check_listen_address({}, shared) if "p2p.listen_address" in shared else [])


def check_members(
    member_overrides: Mapping[str, Mapping[str, object]],
    environments: Mapping[str, Mapping[str, object]],
    types: Mapping[str, str],
    original: Mapping[str, object],
    namespace: str | None,
) -> Iterator[Finding]:
    """Check each member. A result that applies to all of them is reported once."""
    by_member = {
        name: [*_check_values(values, types, original, namespace), *_check_variables(environments.get(name) or {})]
        for name, values in member_overrides.items()
    }
    for index, (name, results) in enumerate(by_member.items()):
        for result in results:
            if not all(result in others for others in by_member.values()):
                yield result._replace(member=name)
            elif index == 0:
                yield result
    if not any(by_member.values()):
        yield from _check_same(member_overrides)


def _check_same(member_overrides: Mapping[str, Mapping[str, object]]) -> Iterator[Finding]:
    (first, expected), *others = member_overrides.items()
    for name, values in others:
        keys = sorted(key for key in {*expected, *values} if expected.get(key) != values.get(key))
        if shared := ", ".join(key for key in keys if not _PER_HOST.fullmatch(key)):
            yield CONFIG_OVERRIDE(
                name,
                "the same value on all members",
                shared,
                "set it once, in group_vars/evnode_members.yml. A dictionary in host_vars replaces the one in "
                "group_vars, so use a variable for a value that may differ",
                message=f"In evnode_config_overrides, {shared} must be the same on all members, as on {first}",
            )


def _check_variables(environment: Mapping[str, object]) -> Iterator[Finding]:
    for name, value in environment.items():
        if not VARIABLE_NAME.match(str(name)):
            # The name may be a whole NAME=secret.
            finding, remedy = "has an invalid name", "use only letters, digits and underscores"
            name = str(name).partition("=")[0]
        elif name in _RESERVED_VARIABLES:
            finding, remedy = "is managed by the collection", "remove it"
        elif name in _SECTIONS:
            finding, remedy = f"hides the section {name.lower()} of evnode.yaml from the node", "rename it"
        elif not isinstance(value, (str, int, float)) or not str(value).isprintable():
            finding, remedy = "needs a value of one line", "set it to a string or a number"
        else:
            continue
        message = f"The variable {name} in evnode_environment {finding}"
        yield CONFIG_OVERRIDE("all", "valid variables in evnode_environment", name, remedy, message=message)


def _check_values(
    override_values: Mapping[str, object],
    types: Mapping[str, str],
    original: Mapping[str, object],
    namespace: str | None,
) -> Iterator[Finding]:
    without_effect = override_problems(override_values)
    for key, remedy in without_effect.items():
        message = f"The key {key} in evnode_config_overrides would have no effect"
        yield CONFIG_OVERRIDE(
            "all", "keys in evnode_config_overrides that have an effect", key, remedy, message=message
        )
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
        yield from _check_combined(original, override_values, namespace)


def _value_problem(key: str, value: object, kind: str | None) -> tuple[str, str] | None:
    """Return the problem of a value and its remedy, None if it is valid; ``kind``: its type in the binary's help."""
    shown, correct = f"{key}: {flags.mask_setting(key, value)!r}", "correct it in evnode_config_overrides"
    try:
        if kind == "duration":
            if isinstance(value, (int, float)) and not isinstance(value, bool) and value:
                return f"{shown}, which the node reads as nanoseconds", f"add a unit: {value:g}s"
            if str(value) != str(value).strip() or _effective.seconds(value, key) < 0:
                return shown, "use a non-negative duration without spaces, such as 500ms or 2s"
            if key == "node.block_time" and not _effective.seconds(value, key):
                return shown, "use a positive duration, such as 500ms or 2s"
        elif kind == "bool":
            _effective.boolean(value, key)
        elif kind in ("int", "uint") and (isinstance(value, bool) or int(str(value)) < (0 if kind == "uint" else -1)):
            return shown, "use a non-negative integer"
        elif kind == "float":
            float(str(value))
        elif kind == "string" and isinstance(value, list):
            return shown, "use a single string, and separate multiple values with commas"
    except _effective.SettingError as exc:
        return exc.problem, correct
    except ValueError:
        return f"{shown}, which is not a number", correct
    return None


def _check_combined(
    original: Mapping[str, object], override_values: Mapping[str, object], namespace: str | None
) -> Iterator[Finding]:
    """Check the sequencer's settings with the overrides applied, and report the problems that the overrides add."""
    settings = _effective.effective({}, original)
    changed = _effective.effective({}, {**original, **override_values})
    earlier_problems = set(unfit(settings, namespace))
    for problem in unfit(changed, namespace):
        if problem not in earlier_problems:
            remedy = "correct evnode_config_overrides, which applies to every member"
            message = f"With evnode_config_overrides applied, the configuration is invalid. {problem.found}"
            yield CONFIG_OVERRIDE("all", "valid settings for a member", problem.found, remedy, message=message)


def check_listen_address(original: Mapping[str, object], override_values: Mapping[str, object]) -> list[Finding]:
    listen = str(_effective.effective({}, {**original, **override_values})["p2p.listen_address"].value)
    if _LISTENER.match(listen):
        return []
    issue = CONFIG_OVERRIDE if "p2p.listen_address" in override_values else BAD_SETTING
    remedy = "set p2p.listen_address to a multiaddress such as /ip4/0.0.0.0/tcp/7676"
    message = (
        f"The members' P2P addresses cannot be derived from p2p.listen_address, which is {listen!r} instead of a "
        "multiaddress with an IP address and a port"
    )
    return [issue("all", "a P2P multiaddress with an IP address and a port", listen, remedy, message=message)]


def without_applied_variables(environment: Mapping[str, object], applied: Mapping[str, str]) -> dict[str, object]:
    """Leave out the variables that are refused only if they are new."""
    return {name: value for name, value in environment.items() if name not in _SECTIONS or name not in applied}
