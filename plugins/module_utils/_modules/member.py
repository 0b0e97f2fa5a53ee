# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module member, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

from .._member.member import Client, Member, profile_of
from .._operations import states
from .._system.errors import HaError
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": list(states.STATES)},
            "profile": {"type": "dict", "required": True},
            "role": {"type": "str", "choices": ["sequencer", "joiner"], "default": "joiner"},
            "cluster": {"type": "dict", "required": True},
            "name": {"type": "str", "required": True},
            "run": {"type": "str", "required": True},
            "environment": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "leader_too": {"type": "bool", "default": False},
            "restart_reason": {"type": "str", "default": ""},
            "members_down": {"type": "list", "elements": "str", "default": []},
            "program": {"type": "path"},
            "program_sha256": {"type": "str", "default": ""},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "timeout": {"type": "float", "default": 60.0},
            "watch_port": {"type": "int"},
            "fault": {"type": "str", "choices": ["stopped", "killed", "frozen", "cut off"]},
            "successor": {"type": "str"},
            "addresses": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    params = module.params
    step, client = states.STATES[params.pop("state")], params.pop("client")
    missing = [
        key for key in ("unit", "binary", "home", "yaml_path", "user", "group") if not params["profile"].get(key)
    ]
    if missing:
        module.fail_json(msg=f"The profile has no {', '.join(missing)}. Pass the result of sequencer_info unchanged.")
    params["profile"] = profile_of(params["name"], params["profile"], params["cluster"].get("members") or [])
    try:
        # No option of this module sets one of the member's trusted paths.
        plan = Member(**params, client=Client(**client) if client else None)  # type: ignore[unchecked-path]
        done = step(plan, module.check_mode)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    for warning in done.warnings:
        module.warn(warning)
    module.exit_json(changed=bool(done.changes), changes=done.changes, diff=done.diffs, **done.returned)
