# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_status_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import json

from .._facts.port import hanging
from .._facts.status import Questions, watch
from .._node.block_log import block_source
from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.paths import RECEIPT, STATE_DIR
from .._system.trusted_path import join
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "unit": {"type": "str"},
            "rpc_address": {"type": "str"},
            "raft_address": {"type": "str"},
            "execution_rpc": {"type": "str"},
            "timeout": {"type": "float", "default": 2.0},
            "heights": {"type": "list", "elements": "int", "default": []},
            "newest": {"type": "int", "default": 0},
            "compare": {"type": "int", "default": 0},
            "ask_raft": {"type": "bool", "default": True},
            "protections": {"type": "bool", "default": False},
            "block_source": {"type": "bool", "default": False},
            "da": {"type": "bool", "default": False},
            "health": {"type": "bool", "default": False},
            "details": {"type": "bool", "default": False},
            "overrides": {"type": "dict", "default": {}},
            "endpoints": {"type": "list", "elements": "dict", "default": []},
            "grow_by": {"type": "int", "default": 0},
            "grow_timeout": {"type": "float", "default": 60.0},
        },
        required_one_of=[("unit", "rpc_address")],
        supports_check_mode=True,
    )
    unit, heights, newest = (module.params[name] for name in ("unit", "heights", "newest"))
    try:
        receipt = json.loads((unit and read_bytes(join(STATE_DIR, unit, RECEIPT))) or b"{}")
        last = receipt.get("n")
        handover_heights = [last, last + 1] if last and newest and not module.params["health"] else []
        connection = {name: module.params[name] for name in ("rpc_address", "raft_address", "execution_rpc", "timeout")}
        questions = Questions(
            unit=unit,
            heights=[*heights, *handover_heights],
            newest=newest,
            compare=module.params["compare"],
            ask_raft=module.params["ask_raft"],
            protections=module.params["protections"],
            da=module.params["da"],
            health=module.params["health"],
            details=module.params["details"],
            overrides=module.params["overrides"],
            **connection,
        )
        silent = hanging(module.params["endpoints"])
        earlier, status = watch(questions, module.params["grow_by"], module.params["grow_timeout"])
        if unit and module.params["block_source"]:
            status["block_source"] = block_source(unit)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=False, status=status, earlier=earlier, receipt=receipt, hanging=silent)
