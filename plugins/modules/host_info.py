#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_info
short_description: Return the facts of a host that a migration depends on
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Internal to this collection. It returns the addresses of a member or future member, its systemd, the chain in the
    node's home, the contents of the Raft directory, ports, free space, and the clock.
  - The controller adds the time before and after, so that V(host.clock) bounds the difference to the controller's
    clock.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  address:
    description: The address that this member is to use, to tell whether it is on this host.
    type: str
  unit:
    description: Name of the node's systemd unit without C(.service).
    type: str
  profile:
    description:
      - The sequencer's profile, as RV(evnode.sequencer_ha.sequencer_info#module:sequencer), which tells where to look.
        Its user need not exist yet. Empty where the sequencer could not be read.
    type: dict
    default: {}
  raft_dir:
    description: The member's Raft directory.
    type: path
  role:
    description: As what the host is to become a member. Then the facts say which places the node cannot have there.
    type: str
    choices: [sequencer, joiner]
  ports:
    description: TCP ports to look at.
    type: list
    elements: int
    default: []
  copy_ports:
    description:
      - TCP ports from which new members will copy the block store of this host. They are opened like O(open_ports).
        V(0) stands for an unused port, and C(copy_ports) in RV(host) lists the actual ones.
    type: list
    elements: int
    default: []
    version_added: 1.1.0
  open_ports:
    description:
      - TCP ports to open at O(address), for half a minute or until C(evnode-probe.service) is stopped. So
        M(evnode.sequencer_ha.rtt_info) on the other members can tell a firewall from a port without a program. One that
        something listens on already is left alone. Not done in check mode.
    type: list
    elements: int
    default: []
  client_unit:
    description: Unit of the execution client, where its data are to be copied; empty otherwise.
    type: str
  signer:
    description:
      - Whether to prove that the passphrase opens the key that signs blocks, and that the key is the proposer's. A node
        compares that only when it becomes the leader. Nothing is signed.
    type: bool
    default: false
  arguments:
    description:
      - The sequencer's command line, as C(material.arguments) of M(evnode.sequencer_ha.sequencer_info). Needed where
        the URL of its execution client holds a password, which O(profile) hides.
    type: str
  run_key:
    description:
      - Random text, the same for all hosts that are compared. Marks of equal secrets are equal only with the same one,
        and without it no secret can be guessed back from its mark.
    type: str
"""

EXAMPLES = r"""
- name: Look at the host
  evnode.sequencer_ha.host_info:
    address: 10.0.0.2
    unit: ev-node
    profile: "{{ sequencer }}"
    raft_dir: /var/lib/ev-node/raft
    ports: [5001, 7676]
  register: member_host
"""

RETURN = r"""
host:
  description:
    - The facts, by the names that the verdicts of preflight go by. One that was not asked for or cannot be read is
      V(null).
  returned: success
  type: dict
"""

from ..module_utils._modules.host_info import main

if __name__ == "__main__":
    main()
