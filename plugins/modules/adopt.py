#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt
short_description: Move a sequencer from a container or terminal into a systemd unit, or undo the move
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - The move is prepared and checked while block production continues. A process on the host then stops the node,
    renames its home directory and starts the unit. That process does not depend on the controller or the connection,
    and resumes after a reboot.
  - If the unit produces no block, the home directory is moved back and the original process is restarted.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.node
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - V(prepared) changes the Compose projects so that no container loses a connection with the move.
      - V(adopted) runs the sequencer in the systemd unit.
      - V(returned) runs the sequencer the way it ran before it was adopted. This fails if the unit belongs to a
        cluster.
      - V(composed) disables the moved services in their Compose projects. If the sequencer does not run in the unit, it
        restores the projects instead.
      - V(connected) starts the forwards for other containers, tests them, and waits for the P2P peers from before the
        last move.
      - V(uninstalled) removes the collection's services and accounts from a host that no longer has the unit.
    type: str
    required: true
    choices: [prepared, adopted, returned, composed, connected, uninstalled]
  overrides:
    description:
      - Overrides for C(user), the service account of the unit, and C(home), the new path of the home directory.
    type: dict
    default: {}
  timeout:
    description: Timeout in seconds for the node to produce a block. The block interval is added to it.
    type: float
    default: 60
  approved_plan:
    description: The RV(fingerprint) of the approved plan. If set, the module fails if the current plan differs.
    type: str
    default: ""
  edit_compose:
    description: Whether to change Compose projects. If V(false), the changes are only returned.
    type: bool
    default: true
  plan:
    description: Set by the action plugin. Do not set it yourself. In check mode, the host only validates the plan.
    type: dict
  variables:
    description: Secrets from the node's command line, keyed by environment variable name. Set by the action plugin.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Move the sequencer into a systemd unit
  evnode.sequencer_ha.adopt:
    state: adopted
    unit: ev-node
"""

RETURN = r"""
steps:
  description: The steps that were performed, or would be in check mode. Empty if there is nothing to do.
  returned: success
  type: list
  elements: str
sentence:
  description: A summary of how the sequencer runs now.
  returned: if O(state=adopted) or O(state=returned)
  type: str
compose:
  description: What the operator has to change in the Compose files before C(docker compose up) works again.
  returned: if O(state=adopted), O(state=returned) or O(state=composed)
  type: list
  elements: str
next_step:
  description: After an undo, the command that uninstalls what a migration has left. Otherwise empty.
  returned: if O(state=adopted) or O(state=returned)
  type: list
  elements: str
packages:
  description: The packages that have to be installed first.
  returned: if O(state=adopted) or O(state=returned)
  type: list
  elements: str
needs_preparation:
  description: Whether the move needs O(state=prepared) first.
  returned: if O(state=adopted) or O(state=returned)
  type: bool
needs_move:
  description: Whether the sequencer has to move. If not, any RV(steps) are those of O(state=composed).
  returned: if O(state=adopted) or O(state=returned)
  type: bool
missing_peers:
  description: The P2P peers that have not reconnected.
  returned: if O(state=connected)
  type: list
  elements: dict
fingerprint:
  description: Fingerprint of the plan, for use in O(approved_plan). With O(state=prepared), of the remaining plan.
  returned: if there is something to do
  type: str
"""

import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._adopt import (
    compose_record,
    container_ports,
    move,
    mover_unit,
    prepare,
    read,
    reconnect,
    record,
    unit_files,
)
from ..module_utils._member.mode import ABSENT, current
from ..module_utils._operations.uninstall import uninstall_without_unit
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import CONFIG_DIR, STATE_DIR
from ..module_utils._system.playbook import playbook_command
from ..module_utils._system.process import run as run_command

_UNFINISHED = (record.ADOPTING, record.RETURNING)


def _move(params: dict[str, t.Any]) -> dict[str, t.Any]:
    """Start the move, or resume one that an earlier run started, and return its outcome."""
    directory = record.record_directory(STATE_DIR, params["unit"])
    adoption = record.load(directory)
    if adoption and adoption.phase in _UNFINISHED:
        mover_unit.start(params["unit"], run=run_command)
    elif params["state"] == "adopted":
        plan = _build_plan(params)
        with unit_files.claim(directory, prepare.written_paths(plan)):
            adoption = reconnect.with_peers(prepare.prepare(plan, directory), in_units=False)
            move.record(directory, adoption)
        mover_unit.start(params["unit"], run=run_command)
    else:
        adoption = reconnect.with_peers(_prepare_undo(params["unit"], adoption, params["plan"]["run"]), in_units=True)
        move.begin(directory, adoption)
    outcome = move.follow(directory, move.max_duration_s(adoption))
    return {"phase": outcome.phase, "reason": outcome.reason, "pause_s": outcome.pause_s, "old": outcome.old.name}


def _check(params: dict[str, t.Any]) -> None:
    """Raise the errors that ``_move`` would raise, without changing anything."""
    directory = record.record_directory(STATE_DIR, params["unit"])
    adoption = record.load(directory)
    if adoption and adoption.phase in _UNFINISHED:
        return
    if params["state"] == "adopted":
        prepare.check(_build_plan(params), directory)
    else:
        _prepare_undo(params["unit"], adoption, params["plan"]["run"])


def _connect(unit: str, *, check: bool) -> dict[str, t.Any]:
    directory = record.record_directory(STATE_DIR, unit)
    adoption = record.load(directory)
    if adoption is None or adoption.phase in _UNFINISHED:
        return {"changed": False, "steps": [], "missing_peers": []}
    steps = reconnect.repair_forwards(directory, adoption, check=check)
    if adoption.phase == record.ADOPTED and not (check and steps):
        connections = compose_record.read_changes(directory).connections
        container_ports.require_admitted(connections, is_listening=True, run=run_command)
    missing = [] if check else reconnect.wait_for_peers(directory)
    return {"changed": bool(steps), "steps": steps, "missing_peers": missing, "phase": adoption.phase}


def _build_plan(params: dict[str, t.Any]) -> prepare.Plan:
    return prepare.from_options(params["unit"], params["plan"], params["variables"])


def _prepare_undo(unit: str, adoption: record.Adoption | None, run: str) -> record.Adoption:
    if adoption is None:
        raise record.AdoptError(f"There is no record that an adoption created {unit}.service: nothing to undo.")
    if current(CONFIG_DIR, unit) not in (ABSENT, "single"):
        raise record.AdoptError(
            f"Cannot undo the adoption: found a member of a cluster in {unit}.service. Return to a single sequencer "
            f"with {playbook_command('rollback')} first."
        )
    return dataclasses.replace(adoption, phase=record.RETURNING, run=run, block=None, reason="", pause_s=None)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": ["prepared", "adopted", "returned", "composed", "connected", "uninstalled"],
            },
            "unit": {"type": "str", "required": True},
            "overrides": {"type": "dict", "default": {}},
            "timeout": {"type": "float", "default": 60.0},
            "approved_plan": {"type": "str", "default": ""},
            "edit_compose": {"type": "bool", "default": True},
            "plan": {"type": "dict"},
            "variables": {"type": "dict", "default": {}, "no_log": True},
        },
        supports_check_mode=True,
    )
    unit, state = module.params["unit"], module.params["state"]
    try:
        if state == "connected":
            module.exit_json(**_connect(unit, check=module.check_mode))
        if state == "uninstalled":
            steps = uninstall_without_unit(unit, check=module.check_mode)
            module.exit_json(changed=bool(steps), steps=steps)
        if module.params["plan"] is None:
            with_node, edits_compose = state in ("prepared", "adopted"), module.params["edit_compose"]
            facts = read.read_with_projects(unit, with_node=with_node, edits_compose=edits_compose)
            module.exit_json(changed=False, facts=facts)
        if module.check_mode:
            _check(module.params)
            module.exit_json(changed=True)
        module.exit_json(changed=True, outcome=_move(module.params))
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))


if __name__ == "__main__":
    main()
