# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the modules with a table of states share."""

from __future__ import annotations

import inspect
import types
import typing as t

from .._member.member import Client, Member, profile_of
from .._system.errors import HaError

if t.TYPE_CHECKING:
    from ansible.module_utils.basic import AnsibleModule


class StateResult(t.NamedTuple):
    """The changes that were made, or would be in check mode, as sentences and diffs, and further return values."""

    changes: t.Sequence[str]
    diffs: t.Sequence[dict[str, str]] = ()
    returned: t.Mapping[str, t.Any] = types.MappingProxyType({})
    warnings: t.Sequence[str] = ()


State = t.Callable[..., StateResult]
"""One step. Its arguments are the member, whether this is check mode, and by keyword the options that it needs."""

MEMBER_SPEC = {
    "profile": {"type": "dict", "required": True},
    "cluster": {"type": "dict", "required": True},
    "name": {"type": "str", "required": True},
    "run": {"type": "str", "required": True},
}
UNIT_SPEC = {
    **MEMBER_SPEC,
    "role": {"type": "str", "choices": ["sequencer", "joiner"], "default": "joiner"},
    "environment": {"type": "list", "elements": "str", "default": [], "no_log": True},
}
CLIENT_OPTION = {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}}


def list_options(step: State) -> list[str]:
    return [name for name, each in inspect.signature(step).parameters.items() if each.kind is each.KEYWORD_ONLY]


def run_state(module: AnsibleModule, states: t.Mapping[str, State], **derived: object) -> None:
    """Run the requested state and exit. ``derived`` adds options that the module has built from its own."""
    params = {**module.params, **derived}
    step, client = states[params.pop("state")], params.pop("client", None)
    missing = [
        key for key in ("unit", "binary", "home", "yaml_path", "user", "group") if not params["profile"].get(key)
    ]
    if missing:
        module.fail_json(msg=f"The profile has no {', '.join(missing)}. Pass the result of sequencer_info unchanged.")
    params["profile"] = profile_of(params["name"], params["profile"], params["cluster"].get("members") or [])
    fields = {name: params[name] for name in Member._fields if name in params}
    # No option of these modules sets one of the member's trusted paths.
    member = Member(**fields, client=Client(**client) if client else None)  # type: ignore[unchecked-path]
    try:
        result = step(member, module.check_mode, **{name: params[name] for name in list_options(step)})
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    for warning in result.warnings:
        module.warn(warning)
    module.exit_json(changed=bool(result.changes), changes=result.changes, diff=result.diffs, **result.returned)
