#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_info
short_description: Gather the host facts that a migration depends on
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Returns facts about a current or future member, including its addresses, systemd, the chain in the node's home
    directory, the contents of the Raft directory, ports, free disk space and the clock.
  - The controller records its own time before and after the call, so C(clock) in RV(host) gives bounds for the clock
    offset between the host and the controller.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  address:
    description: The address that this member will use. The module checks whether it is assigned to this host.
    type: str
  unit:
    description: Name of the node's systemd unit, without the C(.service) suffix.
    type: str
  profile:
    description:
      - The sequencer's profile, as returned in RV(evnode.sequencer_ha.sequencer_info#module:sequencer). It determines
        which paths are inspected. Its user does not have to exist yet. Empty if the sequencer could not be read.
    type: dict
    default: {}
  raft_dir:
    description: The member's Raft directory.
    type: path
  role:
    description:
      - The role that the host will have in the cluster. If set, the facts include the paths that the node cannot use on
        this host.
    type: str
    choices: [sequencer, joiner]
  ports:
    description: TCP ports to inspect.
    type: list
    elements: int
    default: []
  copy_ports:
    description:
      - TCP ports from which new members will copy this host's block store. They are opened like O(open_ports). V(0)
        selects an unused port, and C(copy_ports) in RV(host) lists the ports that were used.
    type: list
    elements: int
    default: []
    version_added: 1.1.0
  open_ports:
    description:
      - TCP ports to listen on at O(address), for 30 seconds or until C(evnode-probe.service) is stopped. This lets
        M(evnode.sequencer_ha.rtt_info) on the other members distinguish a firewall from a port without a listener.
      - Ports that are already in use are skipped. No ports are opened in check mode.
    type: list
    elements: int
    default: []
  client_unit:
    description: The systemd unit of the execution client if its data will be copied, otherwise empty.
    type: str
  signer:
    description:
      - Whether to verify that the passphrase decrypts the signing key, and that this is the proposer's key. The node
        itself only compares the key when it becomes the leader. Nothing is signed.
    type: bool
    default: false
  arguments:
    description:
      - The sequencer's command line, as returned in C(material.arguments) by M(evnode.sequencer_ha.sequencer_info).
        Required if the URL of the execution client contains a password, because that is masked in O(profile).
    type: str
  run_key:
    description:
      - Random key for the fingerprints by which secrets are compared between hosts. Must be the same for all hosts that
        are compared. Without the key, a secret cannot be guessed from its fingerprint.
    type: str
"""

EXAMPLES = r"""
- name: Gather host facts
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
  description: The facts used by the preflight checks. A fact that was not requested or could not be read is V(null).
  returned: success
  type: dict
"""

from ..module_utils._modules.host_info import main

if __name__ == "__main__":
    main()
