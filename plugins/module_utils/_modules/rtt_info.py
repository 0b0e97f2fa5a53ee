# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module rtt_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import os

from .._facts.port import (
    connect,
    endpoint_targets,
    request,
    taken,
    targets,
)
from .._facts.rtt import measure
from .._system.errors import HaError
from .call import Call

_ENDPOINT = {
    "name": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
}


def main() -> None:
    module = Call(
        argument_spec={
            "peers": {"type": "list", "elements": "dict", "required": True},
            "count": {"type": "int", "default": 20},
            "interval": {"type": "float", "default": 0.05},
            "timeout": {"type": "float", "default": 0.9},
            "port": {"type": "int", "default": 5001},
            "ports": {"type": "list", "elements": "int", "default": []},
            "endpoints": {"type": "list", "elements": "dict", "default": [], "options": _ENDPOINT},
            "from_controller": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    params = module.params
    if params["count"] < 1 or params["interval"] <= 0 or params["timeout"] <= 0:
        module.fail_json(msg="count, interval and timeout must all be greater than zero.")
    peers = params["peers"]
    try:
        # In a handover members connect from privileged ports, so the check does the same.
        ports = connect(targets(peers, params["ports"]), timeout=2.0, as_root=os.geteuid() == 0)
        for answer in ports:
            answer["rehearsal"] = module.check_mode
        ports += taken(max(1, params["port"] - 1)) if params["ports"] else []
        ports += request(endpoint_targets(params["endpoints"]), timeout=2.0, reply_s=5.0)
        options = {name: params[name] for name in ("count", "interval", "timeout")}
        rtt = measure(targets(peers, [params["port"]]), **options)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=False, rtt=rtt, ports=ports)
