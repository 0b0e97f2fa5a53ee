#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member
short_description: Set up, start or remove a member of the cluster, step by step
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Internal to this collection. A step that was done before changes nothing.
  - In directories that the service account can write to, the module works with the rights of that account.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.client
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - V(prepared), there are the node's account, which cannot log in, and its directories. An account that exists is
        never changed, nor is a directory, except that an empty one of root is given to the account. One of somebody
        else is an error.
      - V(installed), there are a unit made from the sequencer's, which cannot start before a mode is chosen, and a node
        key. On the sequencer it is one drop-in, with which a link tells how the node starts. The unit itself is left
        alone, and a restart starts exactly what runs today.
      - V(following), the node runs as a plain full node.
      - V(sealed), the cluster's membership is in the Raft log, written by the node in a network without any link while
        the one that runs goes on.
      - V(restored), a member whose mode link is gone has it again, and its node is not started.
      - V(inspected) changes nothing. It warns if O(program) has an ev-node version outside the tested range.
      - V(joined), the node is a member that has caught up and grows with the chain. It is restarted where it is down or
        runs with something else than is configured, but not while another member is down or behind.
      - V(watched), a service of the host hands the leadership on where the member leads and makes no block.
      - V(failing), for ten seconds, where this member leads. The host itself ends that, also when the controller is
        gone.
      - V(relieved), where this member led, O(successor) leads. The chain pauses for two block times.
      - V(reached) changes nothing. It returns from which addresses this member connects to the others, and from which
        its own Raft port can be reached.
      - V(calling), this member connects to the Raft ports of the others again and again, for ten minutes at most, so
        that they see where it comes from.
      - V(closed), only members reach the Raft port, which has no authentication, also after a boot, and after somebody
        has replaced the rules of the host. The other members have to be V(calling). The port stays open, with a
        warning, where that could keep a member away.
      - V(admitting), the hosts of O(addresses) reach the port too, where it is closed, because they are about to become
        members.
      - V(opened), every host reaches the port, and nothing is left that would close it.
      - V(left), nothing is left that would act, or look, as if a former cluster went on. On the sequencer V(unmanaged)
        comes with it. For hosts beside a single sequencer only, and for that one itself.
      - V(unmanaged), the sequencer's unit is as it was before V(installed).
      - V(absent), neither unit, nor configuration, nor what V(watched) has installed is there.
    type: str
    required: true
    choices:
      - prepared
      - installed
      - following
      - sealed
      - restored
      - inspected
      - joined
      - watched
      - failing
      - relieved
      - reached
      - calling
      - closed
      - admitting
      - opened
      - left
      - unmanaged
      - absent
  role:
    description: Whether the host has the unit of the sequencer or one of the collection.
    type: str
    choices: [sequencer, joiner]
    default: joiner
  cluster:
    description: The cluster to join, or to leave, as M(evnode.sequencer_ha.decide) tells.
    type: dict
    required: true
  name:
    description: Name of this host among the members of O(cluster).
    type: str
    required: true
  run:
    description: Name of this run, for the journal.
    type: str
    required: true
  environment:
    description: C(NAME=value) of all variables that the sequencer's unit sets. Only root can read where they are kept.
    type: list
    elements: str
    default: []
  leader_too:
    description: Restart the member also where it leads. The chain pauses for two block times.
    type: bool
    default: false
  program:
    description:
      - A new program of the node, in a directory that only root can change. Where the member has another one, it is
        restarted with this one, and the file is removed. If it does not follow again, it gets its old program back, and
        the task fails.
    type: path
  program_sha256:
    description: SHA-256 of O(program). Without it the member keeps its program.
    type: str
    default: ""
  intake_ports:
    description:
      - TCP ports of clients, closed before a leader is restarted or relieved, until what it has accepted is in a block.
        V(relieved) closes those of the node's own process where none are given.
    type: list
    elements: int
    default: []
  timeout:
    description: Seconds until the member has to follow again.
    type: float
    default: 60
  watch_port:
    description:
      - TCP port on which the service of V(watched) answers C(/leader), with 200 where the member leads, and C(/metrics)
        for Prometheus. With V(0) the service has no port, and V(left) removes it.
      - V(installed) does what V(watched) does if this is set.
    type: int
  fault:
    description: What happens to the leader in V(failing).
    type: str
    choices: [stopped, killed, frozen, cut off]
  successor:
    description: The member that leads after V(relieved), by its name in O(cluster).
    type: str
  addresses:
    description:
      - For V(closed) and V(admitting), the addresses from which each other member may connect to this one, by its name,
        the present one first; none where they are unknown.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Write the cluster's membership into the Raft log of this member
  evnode.sequencer_ha.member:
    state: sealed
    profile: "{{ discovery_chain.sequencer }}"
    cluster: "{{ discovery_chain.cluster }}"
    name: "{{ inventory_hostname }}"
    run: "{{ discovery_chain.run }}"
"""

RETURN = r"""
changes:
  description: What was done, or would be, in words.
  returned: success
  type: list
  elements: str
has_program:
  description: Whether the sequencer's program is there already.
  returned: with O(state=prepared)
  type: bool
addresses:
  description:
    - The addresses from which this host may connect to each other member, by its name. The first is the one that the
      kernel chooses now, the others are those of the same interface.
  returned: with O(state=reached)
  type: dict
accepted:
  description: As O(addresses), those that the rules of this host accept; empty where every host reaches the port.
  returned: with O(state=reached)
  type: dict
acts:
  description: Whether this host is a member of a cluster.
  returned: with O(state=reached)
  type: bool
peer_id:
  description: Peer ID of the node key; V(null) in check mode where it is still to be made.
  returned: with O(state=installed)
  type: str
"""

from ..module_utils._modules.member import main

if __name__ == "__main__":
    main()
