#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: probe_ports
short_description: Open or close the TCP ports that preflight tests
version_added: 1.2.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Listens on ports in the transient unit C(evnode-probe.service), for at most 30 seconds. This lets
    M(evnode.sequencer_ha.rtt_info) on the other members distinguish a firewall from a port without a listener.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  check_mode:
    support: full
    details:
      - In check mode, no port is opened or closed.
  idempotent:
    support: N/A
    details:
      - The listener is temporary and is never reported as a change.
options:
  state:
    description: V(present) starts the listener, in place of one that an interrupted run has left. V(absent) stops it.
    type: str
    required: true
    choices: [present, absent]
  address:
    description: The address to listen on. Required if O(state=present).
    type: str
  ports:
    description: The ports to listen on. Those that are already in use are skipped.
    type: list
    elements: int
    default: []
"""

EXAMPLES = r"""
- name: Open the probe ports
  evnode.sequencer_ha.probe_ports:
    state: present
    address: 10.0.0.2
    ports: [5001, 5002]
"""

RETURN = r"""
opened:
  description: The ports that were opened. Empty if the listener could not start.
  returned: success
  type: list
  elements: int
"""

import contextlib
import sys

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._facts.port import close, listen
from ..module_utils._system.errors import HaError
from ..module_utils._system.procfs import listening_sockets

_LISTENER_LIFETIME_S = 30.0


def _open_free_ports(address: str, ports: list[int]) -> list[int]:
    """Listen on the free ports and return them. Return none on failure: the address may belong to another host."""
    in_use = listening_sockets()
    free = [port for port in dict.fromkeys(ports) if port not in in_use]
    with contextlib.suppress(HaError):
        if free:
            listen(address, free, _LISTENER_LIFETIME_S, python=sys.executable)
        return free
    return []


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": ["present", "absent"]},
            "address": {"type": "str"},
            "ports": {"type": "list", "elements": "int", "default": []},
        },
        required_if=[("state", "present", ["address"])],
        supports_check_mode=True,
    )
    opened: list[int] = []
    if not module.check_mode:
        with contextlib.suppress(HaError):  # a preflight check reports a host without systemd
            close()
        if module.params["state"] == "present":
            opened = _open_free_ports(module.params["address"], module.params["ports"])
    module.exit_json(changed=False, opened=opened)


if __name__ == "__main__":
    main()
