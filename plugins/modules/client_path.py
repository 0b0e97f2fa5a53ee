#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: client_path
short_description: Set up the client proxy and the peers of the execution client on a member
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Its action plugin derives O(member) and O(request) from the inventory
    and from the results of O(state=read) on all members.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
options:
  state:
    description:
      - V(read) returns the host's client ports and its execution client's enode. V(probed) connects to those ports of
        the other members. V(inspected) returns what the other states would change. These three change nothing.
      - V(peered) writes or removes the peers of the execution client. On a member, they apply after its next restart.
      - V(admin_removed) removes the C(admin) API from the unit of an installed or adopted execution client.
      - V(leader_served) installs the watch service for C(/leader). It triggers no election until the cluster is final.
      - V(ports_closed) makes a host without a proxy refuse clients. V(proxy_opened) hands those ports to its proxy.
      - V(proxy_keyed) creates the key with which the proxy reaches the leader's loopback ports. It stays on the host.
      - V(proxy_started) starts or reloads the proxy. V(proxy_tested) fails unless it reaches every running member.
      - V(proxy_switched) hands the client ports to the proxy, or removes a proxy that is no longer wanted.
      - V(proxy_rekeyed) replaces a disclosed key with the one that V(proxy_keyed) has prepared.
    type: str
    required: true
    choices:
      - read
      - probed
      - inspected
      - peered
      - admin_removed
      - leader_served
      - ports_closed
      - proxy_keyed
      - proxy_opened
      - proxy_started
      - proxy_tested
      - proxy_switched
      - proxy_rekeyed
  member:
    description: This host's C(name), the C(cluster), the sequencer's C(profile), the C(run) and the C(watch_port).
    type: dict
    required: true
  request:
    description: The proxy, its rendered files and the peers that this host should have, in an internal format.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Read the client ports
  evnode.sequencer_ha.client_path:
    state: read
  register: clients_read
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: unless O(state) changes nothing
  type: list
  elements: str
host:
  description: The client ports, what keeps the proxy from running, and the execution client as a peer.
  returned: if O(state=read)
  type: dict
ports:
  description: The result of each connection, as in RV(evnode.sequencer_ha.rtt_info#module:ports).
  returned: if O(state=probed)
  type: list
  elements: dict
pending:
  description: The changes that a run would make.
  returned: if O(state=inspected)
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._clients.states import STATES, Request
from ..module_utils._member.member import Member, profile_of
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "member": {"type": "dict", "required": True},
            "request": {"type": "dict", "required": True},
        },
        supports_check_mode=True,
    )
    options = module.params["member"]
    name, cluster = options["name"], options["cluster"]
    profile = profile_of(name, options["profile"], cluster["members"])
    member = Member(profile, cluster, name, options["run"], watch_port=options["watch_port"])
    try:
        result = STATES[module.params["state"]](Request(member, module.check_mode, **module.params["request"]))
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=bool(result.get("changes")), **result)


if __name__ == "__main__":
    main()
