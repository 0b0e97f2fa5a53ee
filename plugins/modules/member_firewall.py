#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_firewall
short_description: Restrict a member's Raft port to the other members
version_added: 1.4.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
options:
  state:
    description:
      - V(firewall_read) changes nothing. It returns the source addresses that this member uses to connect to the
        others, and the addresses that may connect to its Raft port.
      - V(firewall_probing) makes this member connect repeatedly to the Raft ports of the other members, for up to ten
        minutes, so that they can observe its source address. It returns the result of V(firewall_read).
      - V(firewall_installed) restricts the Raft port, which has no authentication, to the members. The restriction
        persists after a reboot and after the host's firewall rules are replaced. The other members must be in state
        V(firewall_probing). If the restriction could lock out a member, the port stays open and the module warns.
        Before a cutover, the rules are tested and installed, and the handover loads them.
      - V(firewall_extended) also allows the future members in O(addresses) to connect to the Raft port, if it is
        restricted.
      - V(firewall_removed) removes the restriction of the Raft port, and everything that would reapply it.
    type: str
    required: true
    choices: [firewall_read, firewall_probing, firewall_installed, firewall_extended, firewall_removed]
  addresses:
    description:
      - The source addresses from which each other member may connect to this one, keyed by member name. The current
        address comes first. A list is empty if the addresses are unknown. Used if O(state=firewall_installed) or
        O(state=firewall_extended).
    type: dict
    default: {}
  must_restrict:
    description: Whether O(state=firewall_installed) fails instead of warning, if the port stays open to other hosts.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Remove the Raft firewall
  evnode.sequencer_ha.member_firewall:
    state: firewall_removed
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
addresses:
  description:
    - The source addresses that this host may use to connect to each other member, keyed by member name. The first is
      the one that the kernel currently selects. The others belong to the same interface.
  returned: if O(state=firewall_read)
  type: dict
has_outdated_accounts:
  description: Whether the Raft firewall's rules for local accounts are missing or outdated.
  returned: if O(state=firewall_read)
  type: bool
accepted:
  description:
    - The addresses that this host's Raft firewall accepts, in the format of O(addresses). Empty if the port is not
      restricted.
  returned: if O(state=firewall_read)
  type: dict
is_restricted:
  description: Whether the Raft port is closed to other hosts and to local accounts.
  returned: if O(state=firewall_installed)
  type: bool
is_member:
  description: Whether this host is a member of a cluster.
  returned: if O(state=firewall_read)
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.firewall_states import STATES
from ..module_utils._operations.state_module import MEMBER_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **MEMBER_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "addresses": {"type": "dict", "default": {}},
            "must_restrict": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
