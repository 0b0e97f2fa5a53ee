# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module backup, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import base64

from .._backup import create
from .._member.member import Client
from .._system.errors import HaError
from .call import Call

# Eleven days. Sockets take little more than twice that.
_MAX_TIMEOUT_S = 10**6


def main() -> None:
    module = Call(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": ["copied", "checkpoint", "finished"]},
            "profile": {"type": "dict", "required": True},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "directory": {"type": "path", "required": True},
            "run": {"type": "str", "required": True},
            "timeout": {"type": "int", "default": 0},
            "manifest": {"type": "dict", "default": {}},
            "files": {"type": "dict", "default": {}, "no_log": True},
        },
        supports_check_mode=True,
    )
    params = module.params
    client = Client(**params["client"]) if params["client"] else None
    timeout = min(params["timeout"] or _MAX_TIMEOUT_S, _MAX_TIMEOUT_S)
    job = create.Backup(params["profile"], client, params["directory"], params["run"], timeout)
    try:
        if params["state"] == "copied":
            create.copy_live(job, check=module.check_mode)
        elif params["state"] == "checkpoint" and not module.check_mode:
            module.exit_json(changed=True, seconds=create.add_checkpoint(job))
        elif not module.check_mode:
            files = {name: base64.b64decode(content) for name, content in params["files"].items()}
            module.exit_json(changed=True, **create.finish(job, params["manifest"], files))
    except (HaError, OSError, ValueError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=True)
