#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: rtt_info
short_description: Measure the round-trip time (RTT) from a host to its peers, and check their ports
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Measures the RTT with repeated TCP connection attempts to all peers in parallel. A refused connection counts as a
    response.
  - Run it on all members to measure the full mesh at once. The Raft timeouts are derived from the highest RTT.
  - Also uses C(ping) to check whether packets of the route's full MTU get through.
  - The module does not fail if a peer does not respond. This is reported in the result.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  peers:
    description:
      - The peers to measure. Each has C(name), which identifies it in the result, and C(address). Other keys are
        ignored, so a list of members can be passed unchanged.
    type: list
    elements: dict
    required: true
  count:
    description: Number of connection attempts per peer.
    type: int
    default: 20
  interval:
    description: Interval between connection attempts, in seconds.
    type: float
    default: 0.05
  timeout:
    description: Timeout in seconds for each connection attempt. The kernel retransmits a lost SYN after one second.
    type: float
    default: 0.9
  port:
    description: TCP port used for the measurement. It does not need a listener.
    type: int
    default: 5001
  ports:
    description: TCP ports to check on every peer. Each is tried once, all in parallel.
    type: list
    elements: int
    default: []
  endpoints:
    description: Additional endpoints to check.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the endpoint.
        type: str
        required: true
      address:
        description: Address of the endpoint.
        type: str
        required: true
      port:
        description: TCP port of the endpoint.
        type: int
        required: true
  from_controller:
    description:
      - Ports of this host to check from the controller during the measurement, with a timeout of one second. Has the
        keys C(name), C(address) and C(ports).
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Measure the RTT from every host to the sequencer's host
  evnode.sequencer_ha.rtt_info:
    peers:
      - name: "{{ groups['evnode_sequencer'][0] }}"
        address: "{{ hostvars[groups['evnode_sequencer'][0]].ansible_host }}"
  register: measured

- name: Check that it responded, and show the highest RTT
  ansible.builtin.assert:
    that: measured.rtt[0].received > 0
    success_msg: "RTT to {{ measured.rtt[0].peer }}: at most {{ measured.rtt[0].max_ms }} ms"
"""

RETURN = r"""
rtt:
  description:
    - One entry per peer, in the order of O(peers), with C(peer), C(address), C(sent) (the number of attempts),
      C(received) (the number of responses) and C(loss) (the fraction of attempts without a response, from 0 to 1).
    - C(min_ms), C(avg_ms) and C(max_ms) are RTTs in milliseconds, and C(jitter_ms) is the mean difference between
      consecutive RTTs. If there was no response, they are V(null) and C(reason) explains why.
    - C(mtu) is the MTU of the route in bytes. C(full_size) is whether packets of that size get a reply, or V(null) if
      the peer does not reply to C(ping).
  returned: success
  type: list
  elements: dict
ports:
  description:
    - One entry per checked port, with C(peer), C(address), C(port), C(ms) (the response time in milliseconds) and
      C(source) (the source address of the connection).
    - C(state) is V(open), V(refused) (the host responds but nothing listens), V(filtered), V(unreachable) or V(silent)
      (one of O(endpoints) accepts connections but does not respond to requests). C(reason) explains why a port is not
      open. C(rehearsal) is whether the task ran in check mode.
    - If O(ports) is set, the list also contains the ports near O(port) that a new cluster cannot use on this host.
      These entries have the state V(taken) and no C(peer). Their C(unit) is the unit of the chain whose clusters use
      the port.
  returned: success
  type: list
  elements: dict
outside:
  description: The results for O(from_controller), in the format of RV(ports).
  returned: if O(from_controller) is set
  type: list
  elements: dict
"""

import os

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._facts.port import connect, endpoint_targets, find_used_ports, request, targets
from ..module_utils._facts.rtt import measure
from ..module_utils._system.errors import HaError

_ENDPOINT = {
    "name": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "peers": {"type": "list", "elements": "dict", "required": True},
            "count": {"type": "int", "default": 20},
            "interval": {"type": "float", "default": 0.05},
            "timeout": {"type": "float", "default": 0.9},
            "port": {"type": "int", "default": 5001},
            "ports": {"type": "list", "elements": "int", "default": []},
            "endpoints": {"type": "list", "elements": "dict", "default": [], "options": _ENDPOINT},
            "from_controller": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    params = module.params
    if params["count"] < 1 or params["interval"] <= 0 or params["timeout"] <= 0:
        module.fail_json(msg="count, interval and timeout must all be greater than zero.")
    peers = params["peers"]
    try:
        # In a handover members connect from privileged ports, so the check does the same.
        ports = connect(targets(peers, params["ports"]), timeout=2.0, as_root=os.geteuid() == 0)
        for result in ports:
            result["rehearsal"] = module.check_mode
        ports += find_used_ports(max(1, params["port"] - 1)) if params["ports"] else []
        ports += request(endpoint_targets(params["endpoints"]), timeout=2.0, reply_s=5.0)
        options = {name: params[name] for name in ("count", "interval", "timeout")}
        rtt = measure(targets(peers, [params["port"]]), **options)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=False, rtt=rtt, ports=ports)


if __name__ == "__main__":
    main()
