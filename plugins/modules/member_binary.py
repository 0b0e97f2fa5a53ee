#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_binary
short_description: Test and compare the binaries of a member's node and execution client
version_added: 1.4.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Each O(state) is one step, and repeating it changes nothing.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.client
  - evnode.sequencer_ha._attributes.guard
options:
  state:
    description:
      - V(binaries_recorded) returns whether this member has run the binary with O(program_sha256), and records the
        other binaries that it has run.
      - V(binary_tested) changes nothing. It runs O(program), or else the installed binary, in a sandbox. It fails if
        the guard would not work with that binary, and warns about what it could not verify.
      - V(binary_compared) changes nothing. It compares the member's binaries with O(program_sha256).
      - V(guard_checked) changes nothing. It fails unless the guard service reads the current leader's Raft entries,
        and had time to check that leader.
      - V(upgrade_completed) deletes the previous binaries if the installed one has O(program_sha256).
      - V(client_compared) changes nothing. It compares the binaries of O(client) with O(client_sha256).
      - V(client_installed) tests the uploaded binary with O(client_sha256), and replaces that of O(client) with it. It
        restarts nothing, and only warns if the test fails.
      - V(client_upgrade_completed) deletes the previous binaries of O(client) if it has O(client_sha256).
    type: str
    required: true
    choices: [binaries_recorded, binary_tested, binary_compared, guard_checked, upgrade_completed, client_compared,
      client_installed, client_upgrade_completed]
  client_sha256:
    description: SHA-256 checksum of the execution client's new binary.
    type: str
    default: ""
  program:
    description: Path of a new node binary, in a directory that only root can modify.
    type: path
  program_sha256:
    description: SHA-256 checksum of the new binary.
    type: str
    default: ""
  application_flags:
    description: For O(state=binary_tested), flags that replace those in O(profile), as a Base64-encoded JSON list.
    type: str
  timeout:
    description: For O(state=guard_checked), the timeout in seconds for the guard to read the leader's entries.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: Test the installed binary in a sandbox
  evnode.sequencer_ha.member_binary:
    state: binary_tested
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
binaries:
  description: Whether the member needs the new binary, and which one it keeps until that upgrade is complete.
  returned: if O(state=binary_compared)
  type: dict
client_binaries:
  description: The same for the execution client, and its installed binary. V(null) if that cannot be replaced.
  returned: if O(state=client_compared)
  type: dict
reason:
  description: Why the execution client's binary cannot be replaced. Otherwise V(null).
  returned: if O(state=client_compared)
  type: str
is_guard_blind:
  description: Whether the guard service cannot read the Raft log.
  returned: if O(state=binary_compared)
  type: bool
has_run:
  description: Whether this member has run the binary with O(program_sha256) in a cluster.
  returned: if O(state=binaries_recorded)
  type: bool
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.binary_states import STATES
from ..module_utils._operations.state_module import CLIENT_OPTION, MEMBER_SPEC, run_state


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **MEMBER_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "program": {"type": "path"},
            "program_sha256": {"type": "str", "default": ""},
            "client": CLIENT_OPTION,
            "client_sha256": {"type": "str", "default": ""},
            "application_flags": {"type": "str", "no_log": True},
            "allow_unguarded": {"type": "bool", "default": False},
            "has_run": {"type": "bool", "default": False},
            "timeout": {"type": "float", "default": 60.0},
        },
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
