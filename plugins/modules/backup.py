#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: backup
short_description: Write a consistent backup on a follower
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - The block store and the execution client's data are copied while the node runs. The node is then stopped briefly to
    checkpoint the changes. The host restarts it by itself, even if the controller or the connection is lost.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.client
attributes:
  check_mode:
    support: partial
    details:
      - Only checks the directory and the free disk space.
  idempotent:
    support: none
options:
  state:
    description:
      - V(estimated) changes nothing, and fails if the disk space or the stop limit would not suffice.
      - V(copied) copies the live data, V(checkpoint) stops the node to copy the changes, and V(finished) adds the
        configuration, the manifest and the checksums. Before that, the action plugin adds the binaries with
        V(software), which returns secrets.
      - On a leader that needs the follower for its quorum, V(drained) closes the client ports, and V(reopened) opens
        them again. A timer does that a minute after the stop limit.
    type: str
    required: true
    choices: [estimated, copied, checkpoint, software, finished, drained, reopened]
  directory:
    description: The directory in which the backup gets a subdirectory.
    type: path
    required: true
  run:
    description: ID of the run. Set by the action plugin.
    type: str
    required: true
  address:
    description: The member's address. Set by the action plugin.
    type: str
    default: ""
  timeout:
    description: Timeout in seconds for each copy. V(0) selects the maximum of eleven days.
    type: int
    default: 0
  stop:
    description: How long the node may stay stopped, and whether that causes downtime. The role computes it.
    type: dict
  halted_block:
    description: The last block of a halted member. V(copied) then makes a consistent copy, which needs no checkpoint.
    type: dict
  intake_ports:
    description: TCP ports for client traffic. If the list is empty, the ports of the node's own process are used.
    type: list
    elements: int
    default: []
  manifest:
    description: The member's description for the manifest. Set by the action plugin.
    type: dict
    default: {}
  files:
    description: Configuration files and secrets in Base64, by their path in the backup. Set by the action plugin.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Copy the live data
  evnode.sequencer_ha.backup:
    state: copied
    directory: /var/backups/evnode
"""

RETURN = r"""
estimate:
  description: The expected size and stop, as text.
  returned: if O(state=estimated)
  type: str
seconds:
  description: How long the node was stopped, in seconds.
  returned: if O(state=checkpoint)
  type: float
path:
  description: The directory of the backup.
  returned: if O(state=finished)
  type: str
height:
  description: The node's height just before it was stopped.
  returned: if O(state=finished)
  type: int
sha256:
  description: The SHA-256 of the backup's C(SHA256SUMS).
  returned: if O(state=finished)
  type: str
summary:
  description: Where the backup is, and what it lacks.
  returned: if O(state=finished)
  type: list
  elements: str
"""

import base64

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup import create
from ..module_utils._backup.leader import drain_leader
from ..module_utils._drain.drain import end_drain
from ..module_utils._member.member import Client, Member
from ..module_utils._system.errors import HaError
from ..module_utils._types.copy_stop import StopPolicy, default_limit_s

# Eleven days. Socket timeouts overflow at a little more than twice that.
_MAX_TIMEOUT_S = 10**6


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": ["estimated", "copied", "checkpoint", "software", "finished", "drained", "reopened"],
            },
            "profile": {"type": "dict", "required": True},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "directory": {"type": "path", "required": True},
            "run": {"type": "str", "required": True},
            "address": {"type": "str", "default": ""},
            "timeout": {"type": "int", "default": 0},
            "stop": {"type": "dict"},
            "halted_block": {"type": "dict"},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "manifest": {"type": "dict", "default": {}},
            "files": {"type": "dict", "default": {}, "no_log": True},
        },
        supports_check_mode=True,
    )
    params = module.params
    client = Client(**params["client"]) if params["client"] else None
    timeout = min(params["timeout"] or _MAX_TIMEOUT_S, _MAX_TIMEOUT_S)
    job = create.Backup(params["profile"], client, params["directory"], params["run"], timeout, params["address"])
    stop = StopPolicy(**params["stop"]) if params["stop"] else StopPolicy(default_limit_s(has_client=bool(client)))
    try:
        if params["state"] == "estimated":
            module.exit_json(changed=False, estimate=create.check_feasible(job, stop))
        elif params["state"] == "drained":
            leader = Member(params["profile"], {}, "", intake_ports=params["intake_ports"])
            drain_leader(leader, stop.limit, check=module.check_mode)
        elif params["state"] == "reopened" and not module.check_mode:
            end_drain(job.unit)
        elif params["state"] == "copied" and params["halted_block"]:
            create.copy_halted(job, params["halted_block"], check=module.check_mode)
        elif params["state"] == "copied":
            if not module.check_mode:
                create.copy_live(job)
        elif params["state"] == "checkpoint" and not module.check_mode:
            module.exit_json(changed=True, seconds=create.add_checkpoint(job, stop))
        elif params["state"] == "software" and not module.check_mode:
            if not module.no_log:
                module.fail_json(msg="This task returns secrets, so it requires no_log: true. Add that to the task.")
            module.exit_json(changed=True, **create.add_software(job)._asdict())
        elif not module.check_mode:
            files = {name: base64.b64decode(content) for name, content in params["files"].items()}
            module.exit_json(changed=True, **create.finish(job, params["manifest"], files))
    except (HaError, OSError, ValueError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
