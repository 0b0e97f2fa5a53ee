#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: store_copy
short_description: Copy the sequencer's block store to new members
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - The block store is first copied while block production continues. The sequencer is then stopped briefly to create a
    local checkpoint of the changes since that copy. The checkpoint is copied after block production has resumed.
  - Files are transferred through a temporary SSH server that runs as the account that owns them. It only accepts
    one-time keys, each from the address of its host, and only allows reading the files.
  - Lock files, keys, secrets and other host-specific files are not copied or overwritten. Sparse files stay sparse.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.client
attributes:
  check_mode:
    support: none
  idempotent:
    support: none
options:
  state:
    description:
      - On a new member, V(key) generates the one-time key, V(copied) copies the data to the same directories as on the
        sequencer, and V(completed) applies the checkpoint. No node can start on the data before that.
      - On the sequencer, V(served) starts the SSH servers, V(checkpoint) creates the checkpoint, and V(closed) stops
        the servers and removes the checkpoint. The host restarts the node by itself, even if the controller or the
        connection is lost.
      - If the data of an execution client is copied too, the client is stopped and started together with its node.
    type: str
    required: true
    choices: [key, served, copied, checkpoint, completed, closed]
  readers:
    description: The public one-time keys that may read the data, keyed by the IP address from which each may connect.
    type: dict
    default: {}
  address:
    description: IP address of this host, used as the listen address or the source address.
    type: str
  port:
    description:
      - TCP port for the node's block store. The next port is used for the execution client's data. V(0) selects unused
        ports.
    type: int
    default: 0
  sources:
    description: The value of RV(sources) that was returned on the sequencer.
    type: dict
    default: {}
  limit:
    description:
      - Timeout in seconds for each copy or, if O(state=checkpoint), the maximum time that the node stays stopped. V(0)
        selects the maximum of eleven days.
      - The servers stop automatically once all copies should have finished.
    type: int
    default: 0
  bandwidth:
    description: Bandwidth limit in bytes per second. V(0) means no limit.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Copy the checkpoint
  evnode.sequencer_ha.store_copy:
    state: completed
    profile: "{{ discovery_chain.sequencer }}"
    address: 10.0.0.2
    sources: "{{ hostvars['node-1'].share.sources }}"
"""

RETURN = r"""
public_key:
  description: The public one-time key.
  returned: if O(state=key)
  type: str
sources:
  description: The C(address), C(port), C(user) and C(host_key) of the SSH server for each unit.
  returned: if O(state=served)
  type: dict
seconds:
  description: How long the sequencer was stopped, in seconds.
  returned: if O(state=checkpoint)
  type: float
"""

from ..module_utils._modules.store_copy import main

if __name__ == "__main__":
    main()
