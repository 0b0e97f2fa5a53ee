# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module member_client, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import base64
import json
import typing as t

from .._execution_client import install
from .._execution_client import source as client_source
from .._system import disk
from .._system.as_account import Refusal
from .._system.errors import HaError
from .._system.paths import STATE_DIR, UNITS
from .call import Call


def _source_of(text: str) -> client_source.Source:
    return client_source.from_json(json.loads(base64.b64decode(text)))


def _read_source(params: dict[str, t.Any], target: install.Target) -> dict[str, t.Any]:
    try:
        source = client_source.read(
            params["client_unit"], target.eth_url, target.engine_url, target.address, contents=params["contents"]
        )
    except HaError as exc:
        return {"source": None, "reason": exc.message}
    return {"source": source.as_json(), "copied": source.copied, "reason": ""}


def _look(source: client_source.Source, target: install.Target) -> dict[str, t.Any]:
    needed = install.is_needed(source, target)
    refused: list[Refusal | None] = []
    if needed:
        refused += install.refusals(source, target)
    elif source.jwt and install.answers(target):
        refused.append(install.jwt_refusal(source, target))
    elif install.answers(target):
        install.prove(source, target)
    return {
        "needed": needed,
        "lacking": install.lacking(source) if needed else [],
        "refused": [refusal._asdict() for refusal in refused if refusal],
        "free_bytes": disk.free_bytes(source.directories[0]),
    }


def main() -> None:
    module = Call(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": ["read", "prepared", "installed", "absent"]},
            "client_unit": {"type": "str", "default": ""},
            "contents": {"type": "bool", "default": False},
            "node": {"type": "dict", "required": True},
            "source": {"type": "str", "no_log": True},
        },
        required_if=[("state", "prepared", ["source"]), ("state", "installed", ["source"])],
        supports_check_mode=True,
    )
    params, check = module.params, module.check_mode
    target = install.Target(**params["node"], state_dir=STATE_DIR, unit_dir=UNITS)
    try:
        if params["state"] == "read":
            client_state = (
                _look(_source_of(params["source"]), target) if params["source"] else _read_source(params, target)
            )
            module.exit_json(changed=False, **client_state)
        if params["state"] == "absent":
            changes = install.remove(target, check=check)
        elif params["state"] == "prepared":
            changes = install.prepare(_source_of(params["source"]), target, check=check)
        else:
            changes = install.install(_source_of(params["source"]), target, check=check)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=bool(changes), changes=changes)
