#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_removal
short_description: Remove what a cluster or the collection has left on a host
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.unit
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - V(cleaned_up) removes everything that would act as, or appear to be, part of a former cluster. On the sequencer,
        it implies V(unmanaged). Use it only while the chain runs with a single sequencer.
      - V(removals_recorded) records C(taken_out), so that the next run finishes an interrupted membership change.
      - V(dismissed) implies V(cleaned_up), and removes the signing key and its passphrase. It keeps both if this run
        holds the host's run lock, because the host is then still in the inventory.
      - V(unmanaged) restores the sequencer's unit to its state before M(evnode.sequencer_ha.member_unit).
      - V(absent) removes the unit, the configuration and the services.
      - V(uninstalled) removes the proxy, the services and the collection's accounts, and restarts no node. On the
        sequencer's host, it fails if the node needs any of them.
    type: str
    required: true
    choices: [cleaned_up, removals_recorded, dismissed, unmanaged, absent, uninstalled]
  watch_port:
    description: TCP port of the watch service. Without one, O(state=cleaned_up) removes the services.
    type: int
  keep_staged:
    description:
      - With O(state=cleaned_up), keep the recorded configuration if the host has no remains of a cluster. The records
        then belong to the migration that is being prepared.
    type: bool
    default: false
  taken_out:
    description: The Raft addresses, by node ID, of the removed members that may still have the signing key.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Remove the remains of a former cluster
  evnode.sequencer_ha.member_removal:
    state: cleaned_up
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.removal_states import STATES
from ..module_utils._operations.state_module import UNIT_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **UNIT_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "watch_port": {"type": "int"},
            "keep_staged": {"type": "bool", "default": False},
            "taken_out": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
