#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import annotations

DOCUMENTATION = r"""
module: load_balancer_info
short_description: Inspect the host of a load balancer, or send it requests
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  query:
    description:
      - The C(chain_id), the address of the C(sequencer), the C(port) of the load balancer, the addresses of the
        C(members), and their C(rpc_port).
    type: dict
    required: true
  requests:
    description: Send these to the load balancer for up to 30 s, until it serves all, instead of inspecting the host.
    type: list
    elements: str
    choices: [health, json_rpc, websocket]
"""

EXAMPLES = r"""
- name: Test the load balancer
  evnode.sequencer_ha.load_balancer_info:
    query: "{{ load_balancer_query }}"
    requests: [json_rpc]
  register: load_balancer_tested
"""

RETURN = r"""
host:
  description: Who has written HAProxy's configuration, whether the port is free, and which members the host reaches.
  returned: without O(requests)
  type: dict
error:
  description: Why a request was not served, V(null) if all were.
  returned: with O(requests)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._clients.load_balancer import find_request_error, inspect_host
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "query": {"type": "dict", "required": True},
            "requests": {"type": "list", "elements": "str", "choices": ["health", "json_rpc", "websocket"]},
        },
        supports_check_mode=True,
    )
    query, requests = module.params["query"], module.params["requests"]
    try:
        if requests:
            module.exit_json(changed=False, error=find_request_error(query["port"], requests))
        module.exit_json(changed=False, host=inspect_host(**query))
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))


if __name__ == "__main__":
    main()
