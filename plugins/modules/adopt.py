#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt
short_description: Move a sequencer out of a container or a terminal into a systemd unit, or back
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Internal to this collection. Everything is prepared and proven while the chain goes on. A process of the host then
    stops the node, moves its home by a rename and starts the unit. It needs neither the controller nor the connection,
    and goes on after a boot.
  - If the unit makes no block, the old process gets its home back and runs again.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - With V(adopted) the sequencer runs in the unit, with V(returned) as it ran before that. The second one is
        refused once the unit belongs to a cluster.
    type: str
    required: true
    choices: [adopted, returned]
  unit:
    description: Name of the unit, without suffix.
    type: str
    required: true
  overrides:
    description: C(user), the account of the unit, and C(home), the path to which the home is moved.
    type: dict
    default: {}
  timeout:
    description: Seconds until the node has to make a block, in addition to the time between two blocks.
    type: float
    default: 60
  approved_plan:
    description: RV(fingerprint) of the plan that was approved. Any other plan is refused.
    type: str
    default: ""
  plan:
    description: Set by the action plugin, not by hand. In check mode the host only tells whether it can be done.
    type: dict
  variables:
    description: Secrets of the node's command line, by the names of their variables. Set by the action plugin.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Move the sequencer into a unit
  evnode.sequencer_ha.adopt:
    state: adopted
    unit: ev-node
"""

RETURN = r"""
steps:
  description: What is done, or would be, in sentences. Empty if there is nothing to do.
  returned: success
  type: list
  elements: str
sentence:
  description: How the sequencer runs now.
  returned: success
  type: str
compose:
  description: What has to be added to a Compose file, with the path, before C(docker compose up) works again.
  returned: success
  type: list
  elements: str
fingerprint:
  description: Identifies the plan.
  returned: with O(state=adopted), if there is something to do
  type: str
"""

import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._member.mode import ABSENT, current
from ..module_utils._steps import adopt_files, adopt_move, adopt_prepare, adopt_read, adopt_record
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import CONFIG_DIR, STATE_DIR

_UNFINISHED = (adopt_record.ADOPTING, adopt_record.RETURNING)


def _move(params: dict[str, t.Any]) -> dict[str, t.Any]:
    """Start the move, or the one that an earlier run has begun, and return how it has ended."""
    folder = adopt_record.folder(STATE_DIR, params["unit"])
    adoption = adopt_record.load(folder)
    if adoption and adoption.phase in _UNFINISHED:
        adopt_move.resume(adoption)
    elif params["state"] == "adopted":
        plan = _plan(params)
        with adopt_files.claim(folder, adopt_prepare.written_paths(plan)):
            adoption = adopt_prepare.prepare(plan, folder)
            adopt_move.record(folder, adoption)
        adopt_move.resume(adoption)
    else:
        adoption = _reversed(params["unit"], adoption, params["plan"]["run"])
        adopt_move.begin(folder, adoption)
    ended = adopt_move.follow(folder, adopt_move.longest_s(adoption))
    return {"phase": ended.phase, "reason": ended.reason, "pause_s": ended.pause_s, "old": ended.old.name}


def _check(params: dict[str, t.Any]) -> None:
    """Refuse what ``_move`` would refuse, and change nothing."""
    folder = adopt_record.folder(STATE_DIR, params["unit"])
    adoption = adopt_record.load(folder)
    if adoption and adoption.phase in _UNFINISHED:
        return
    if params["state"] == "adopted":
        adopt_prepare.check(_plan(params), folder)
    else:
        _reversed(params["unit"], adoption, params["plan"]["run"])


def _plan(params: dict[str, t.Any]) -> adopt_prepare.Plan:
    return adopt_prepare.from_options(params["unit"], params["plan"], params["variables"])


def _reversed(unit: str, adoption: adopt_record.Adoption | None, run: str) -> adopt_record.Adoption:
    if adoption is None:
        raise adopt_record.AdoptError(f"There is no record that --tags adopt created {unit}.service: nothing to undo.")
    if current(CONFIG_DIR, unit) not in (ABSENT, "single"):
        raise adopt_record.AdoptError(
            f"{unit}.service is a cluster member. Return to a single sequencer with --tags rollback first."
        )
    return dataclasses.replace(adoption, phase=adopt_record.RETURNING, run=run, block=None, reason="", pause_s=None)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": ["adopted", "returned"]},
            "unit": {"type": "str", "required": True},
            "overrides": {"type": "dict", "default": {}},
            "timeout": {"type": "float", "default": 60.0},
            "approved_plan": {"type": "str", "default": ""},
            "plan": {"type": "dict"},
            "variables": {"type": "dict", "default": {}, "no_log": True},
        },
        supports_check_mode=True,
    )
    try:
        if module.params["plan"] is None:
            module.exit_json(changed=False, facts=adopt_read.read(module.params["unit"]))
        if module.check_mode:
            _check(module.params)
            module.exit_json(changed=True)
        module.exit_json(changed=True, outcome=_move(module.params))
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))


if __name__ == "__main__":
    main()
