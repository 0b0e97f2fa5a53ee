#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restore
short_description: Turn a blank host into the single sequencer, from a backup
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - The action plugin reads the backup and the settings, and builds the node's configuration on the controller.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.node
attributes:
  check_mode:
    support: partial
    details:
      - Only V(surveyed), V(read), V(inspected) and V(checked) run.
options:
  state:
    description:
      - V(surveyed) reports whether a host runs a node. V(read) returns the small files of a backup.
      - V(inspected) lists the inputs that the host lacks, and V(checked) refuses a restore that cannot work.
      - V(copied) installs the accounts, the binaries and the chain data. V(generated) returns the JWT secret that it
        has generated.
      - V(following) starts a full node, V(synced) waits until it has caught up, and V(producing) makes it the single
        sequencer if the operator has confirmed its height.
    type: str
    required: true
    choices: [surveyed, read, inspected, checked, copied, generated, following, synced, producing]
  source:
    description: The backup, or a member's home. Set by the action plugin.
    type: path
  plan:
    description: What to install, as JSON in Base64. Set by the action plugin.
    type: str
  height:
    description: The height that the operator has confirmed. Set by the action plugin.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Verify the backup and the host
  evnode.sequencer_ha.restore:
    state: checked
    unit: ev-node
"""

RETURN = r"""
mode:
  description: The mode of the host's unit.
  returned: if O(state=surveyed) or O(state=checked)
  type: str
producers:
  description: Processes outside the unit that may produce blocks.
  returned: if O(state=surveyed)
  type: list
  elements: str
needs_upload:
  description: Whether neither the host nor the backup has the node binary.
  returned: if O(state=checked)
  type: bool
summary:
  description: Lines for the operator.
  returned: if O(state=checked), O(state=synced) or O(state=producing)
  type: list
  elements: str
"""

import base64
import json
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup import restore, restore_checks, verify
from ..module_utils._backup.manifest import BackupError
from ..module_utils._backup.restore_execution import add_client_unit, read_jwt
from ..module_utils._backup.restore_plan import Plan
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import CONFIG_DIR, STATE_DIR

_READ_ONLY = ("surveyed", "read", "inspected", "checked")


def _read(source: str) -> dict[str, t.Any]:
    if not os.path.isdir(source):
        raise BackupError(
            f"There is no directory {source} on this host. Fetch the backup, or correct evnode_restore_from"
        )
    if not verify.is_backup(source):
        return {"backup_id": None, "files": {}}
    backup_id, files = verify.read_contents(verify.open_backup(source))
    return {"backup_id": backup_id, "files": {name: base64.b64encode(data).decode() for name, data in files.items()}}


def _run_state(params: dict[str, t.Any]) -> dict[str, t.Any]:
    state = params["state"]
    if state == "surveyed":
        return restore_checks.read_mode_and_producers(params["unit"])
    if state == "read":
        return _read(str(params["source"]))
    values = json.loads(base64.b64decode(params["plan"]))
    del values["config_dir"], values["state_dir"]
    plan = Plan(**values, config_dir=CONFIG_DIR, state_dir=STATE_DIR)
    if state == "inspected":
        return restore_checks.inspect(plan)
    plan = add_client_unit(plan)
    if state == "checked":
        return restore_checks.check(plan)
    if state == "copied":
        return {"changed": restore.install_data(plan)}
    if state == "generated":
        return {"jwt": read_jwt(plan)}
    if state == "following":
        return {"changed": restore.start_full_node(plan)}
    if state == "synced":
        return {"sync": restore.read_sync(plan)}
    changed, height = restore.start_sequencer(plan, params["height"])
    return {"changed": changed, "height": height}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": [
                    "surveyed",
                    "read",
                    "inspected",
                    "checked",
                    "copied",
                    "generated",
                    "following",
                    "synced",
                    "producing",
                ],
            },
            "unit": {"type": "str", "required": True},
            "source": {"type": "path"},
            "plan": {"type": "str", "no_log": True},
            "height": {"type": "int", "default": 0},
        },
        supports_check_mode=True,
    )
    if module.check_mode and module.params["state"] not in _READ_ONLY:
        module.exit_json(changed=True)
    if module.params["state"] in ("read", "generated") and not module.no_log:
        module.fail_json(msg="This task returns secrets, so it requires no_log: true. Add that to the task.")
    try:
        result = _run_state(module.params)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(**{"changed": False, **result})


if __name__ == "__main__":
    main()
