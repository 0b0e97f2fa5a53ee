#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: halt
short_description: Take one step of a halt of the whole chain, or of its end
version_added: 1.2.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It checks no quorum, and never starts a node.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
options:
  state:
    description:
      - V(blocked) keeps the node from starting, also after a reboot. V(absent) ends that.
      - V(drained) closes the client ports for a minute, and waits for two blocks. If that fails, it only warns.
      - V(stopped) stops the node. Run it on all members at once, so that they stop after the same block.
      - V(recorded) adds O(stopped), O(height) and O(stored_heights) to the record of the halt.
      - V(resuming) removes the members that are not in O(stopped) from it, and writes the present checksums.
        V(forgotten) deletes it after the halt.
      - V(inspected) changes nothing.
      - V(upgraded) installs O(program). V(upgrade_kept) deletes the previous binary.
    type: str
    required: true
    choices: [blocked, drained, stopped, recorded, inspected, upgraded, resuming, upgrade_kept, absent, forgotten]
  profile:
    description: The profile of this host, because that of the sequencer host may be unknown.
    type: dict
    required: true
  name:
    description: Name of this host.
    type: str
    required: true
  client_unit:
    description: The execution client's unit, without the C(.service) suffix. By default, it is found by its port.
    type: str
    default: ""
  intake_ports:
    description: TCP ports for client traffic. If the list is empty, the ports of the node's own process are used.
    type: list
    elements: int
    default: []
  stopped:
    description: The members that are known to stay stopped.
    type: list
    elements: str
    default: []
  height:
    description: The highest block in their Raft logs.
    type: int
  stored_heights:
    description: The height of each one's block store.
    type: dict
    default: {}
  program:
    description: Path of the new node binary, in a directory that only root can modify. The file is removed.
    type: path
  program_sha256:
    description: SHA-256 checksum of O(program).
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Keep the node from starting
  evnode.sequencer_ha.halt:
    state: blocked
    profile: "{{ discovery_self.sequencer }}"
    name: "{{ inventory_hostname }}"
"""

RETURN = r"""
height:
  description: The highest block in the member's Raft log, V(null) if that is unreadable.
  returned: if O(state=stopped)
  type: int
halt:
  description: The member's record of the halt.
  returned: if O(state=blocked)
  type: dict
store:
  description: The last block in the member's block store, and the checksums of the software that executed it.
  returned: if O(state=stopped) or O(state=inspected)
  type: dict
checksums:
  description: SHA-256 of the node's binary, and of the execution client's binary and chain file.
  returned: if O(state=inspected)
  type: dict
is_running:
  description: Whether the node is running.
  returned: if O(state=inspected)
  type: bool
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._member.halt import read_halt
from ..module_utils._member.member import Client, Member
from ..module_utils._operations import halt
from ..module_utils._operations.software import read_checksums
from ..module_utils._system.errors import HaError

_STEPS = {"drained": halt.drain, "absent": halt.lift, "forgotten": halt.forget}
_UPGRADE_STEPS = {"upgraded": halt.upgrade, "upgrade_kept": halt.keep_upgrade}


def _run_step(params: t.Mapping[str, t.Any], check: bool) -> dict[str, t.Any]:
    member = Member(
        params["profile"],
        {},
        params["name"],
        client=Client(params["client_unit"], "") if params["client_unit"] else None,
        intake_ports=params["intake_ports"],
    )
    if params["state"] == "inspected":
        return {
            "changed": False,
            "checksums": read_checksums(member),
            "is_running": halt.is_running(member),
            "store": halt.read_store(member),
        }
    if params["state"] == "stopped":
        is_changed, store = halt.stop(member, check)
        return {"changed": is_changed, "height": store["logged"], "store": store}
    if params["state"] == "resuming":
        return {"changed": halt.record_resume(member, params["stopped"], check)}
    if params["state"] == "recorded":
        return {"changed": halt.record(member, params["stopped"], params["height"], params["stored_heights"], check)}
    if params["state"] == "blocked":
        return {"changed": halt.block(member, check), "halt": read_halt(member.unit)}
    if step := _UPGRADE_STEPS.get(params["state"]):
        return {"changed": step(member, params["program"], params["program_sha256"], check)}
    return {"changed": _STEPS[params["state"]](member, check)}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": [*_STEPS, *_UPGRADE_STEPS, "blocked", "inspected", "stopped", "recorded", "resuming"],
            },
            "profile": {"type": "dict", "required": True},
            "name": {"type": "str", "required": True},
            "client_unit": {"type": "str", "default": ""},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "stopped": {"type": "list", "elements": "str", "default": []},
            "height": {"type": "int"},
            "stored_heights": {"type": "dict", "default": {}},
            "program": {"type": "path"},
            "program_sha256": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    try:
        result = _run_step(module.params, module.check_mode)
    except (HaError, OSError) as exc:
        if module.params["state"] != "drained":
            module.fail_json(msg=str(exc))
        module.warn(f"{module.params['name']} is halted without a drain: {exc.__cause__ or exc}")
        result = {"changed": True}
    module.exit_json(**result)


if __name__ == "__main__":
    main()
