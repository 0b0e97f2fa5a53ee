#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: compose_projects
short_description: Change the Docker Compose projects around an adopted sequencer
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - A process on the host changes one project at a time, and puts all of them back if a step fails. That process does
    not depend on the controller or the connection, and resumes after a reboot.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.node
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - V(finished) waits for a change that an earlier run has started.
      - V(peered) gives the full nodes in the projects all members as peers. V(inspected) only plans that.
      - V(read) and V(applied) are the two steps in which the action plugins do their work. Do not use them yourself.
    type: str
    required: true
    choices: [finished, inspected, peered, read, applied]
  request:
    description: The changes for O(state=applied). Set by an action plugin. In check mode, the host only tests them.
    type: dict
  variables:
    description: Secrets from the containers' command lines, keyed by variable name. Set by an action plugin.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Give the full nodes all members as peers
  evnode.sequencer_ha.compose_projects:
    state: peered
    unit: ev-node
"""

RETURN = r"""
containers:
  description: The containers whose peers the collection keeps up to date.
  returned: if O(state=inspected) or O(state=peered)
  type: list
  elements: str
pending:
  description: The changes that a run has to make.
  returned: if O(state=inspected)
  type: list
  elements: str
lines:
  description: What was or will be changed, or why only the operator can do that.
  returned: if O(state=inspected) or O(state=peered)
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._adopt import compose_job
from ..module_utils._adopt.compose_record import read_changes
from ..module_utils._adopt.full_nodes import read_full_nodes
from ..module_utils._adopt.record import record_directory
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import STATE_DIR
from ..module_utils._system.process import run


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": ["finished", "inspected", "peered", "read", "applied"],
            },
            "unit": {"type": "str", "required": True},
            "request": {"type": "dict"},
            "variables": {"type": "dict", "default": {}, "no_log": True},
        },
        required_if=[("state", "applied", ["request"])],
        supports_check_mode=True,
    )
    unit, state = module.params["unit"], module.params["state"]
    try:
        directory = record_directory(STATE_DIR, unit)
        if state == "finished":
            is_unfinished = read_changes(directory).job is not None
            if not module.check_mode:
                compose_job.finish(directory)  # after a failure, the run tries again
            module.exit_json(changed=is_unfinished)
        if state != "applied":
            module.exit_json(changed=False, facts=read_full_nodes(unit, run=run))
        if module.check_mode:
            compose_job.prepare(unit, module.params["request"], module.params["variables"], run=run)
        else:
            compose_job.apply(directory, unit, module.params["request"], module.params["variables"])
        module.exit_json(changed=True)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))


if __name__ == "__main__":
    main()
