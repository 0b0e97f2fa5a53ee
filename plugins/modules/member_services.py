#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_services
short_description: Install a member's services, or find out what is outdated
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description: This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.unit
  - evnode.sequencer_ha._attributes.client
options:
  state:
    description:
      - V(services_installed) installs or upgrades the watch and guard services, and starts them unless they are
        disabled.
      - V(guarded) installs and starts only the guard and the watch service. They leave a node without Raft alone.
      - V(unguarded) removes the guard and the Raft firewall after an aborted cutover. Without C(watch_port), it also
        removes the watch service.
      - V(inspected) changes nothing. It returns what a run without tags would have to do on this member, the checksums
        of its secrets, and what M(evnode.sequencer_ha.member_firewall) reads.
    type: str
    required: true
    choices: [services_installed, guarded, unguarded, inspected]
  watch_port:
    description: TCP port on which the watch service serves C(/leader) and C(/metrics). With V(0), it does not listen.
    type: int
  intake_ports:
    description: The ports that the services drain, as in M(evnode.sequencer_ha.member).
    type: list
    elements: int
    default: []
  self_repair:
    description: Whether the member repairs its DA problems itself. It needs C(watch_port). Set by the action plugin.
    type: bool
    default: false
  only_installed:
    description: With O(state=services_installed), update the services that the host has, and install no others.
    type: bool
    default: false
  keep_running_guard:
    description:
      - With O(state=services_installed) and a running guard, change nothing if a running service would be restarted,
        and return C(is_outdated).
    type: bool
    default: false
  files:
    description: The files to compare. Required if O(state=inspected). Set by the action plugin.
    type: str
  run_key:
    description: The key for the checksums. Required if O(state=inspected). Set by the action plugin.
    type: str
"""

EXAMPLES = r"""
- name: Install the services
  evnode.sequencer_ha.member_services:
    state: services_installed
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
is_outdated:
  description: Whether the services need an upgrade that C(keep_running_guard) has prevented.
  returned: if O(state=services_installed)
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.service_states import STATES
from ..module_utils._operations.state_module import CLIENT_OPTION, UNIT_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **UNIT_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "client": CLIENT_OPTION,
            "watch_port": {"type": "int"},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "self_repair": {"type": "bool", "default": False},
            "only_installed": {"type": "bool", "default": False},
            "keep_running_guard": {"type": "bool", "default": False},
            "files": {"type": "str", "no_log": True},
            "run_key": {"type": "str", "no_log": True},
        },
        required_if=[("state", "inspected", ["files", "run_key"])],
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
