#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: decide
short_description: Evaluate the results from all members and make a decision about the chain
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It evaluates results that the collection's roles have registered on the
    hosts in the group C(evnode_members), and cannot be used without them.
  - It runs on the controller, once for all hosts, and does not connect to any host.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  about:
    description:
      - The decision to make.
      - V(request) validates the tags and settings of the run.
      - V(chain) determines the current state of the chain and what remains to be done.
      - V(preflight) checks whether anything prevents a migration.
      - V(plan) lists what the run will do. V(approval) checks that this matches the approved plan.
      - V(cutover) and V(rollback_outcome) determine the outcome of the handover to the cluster and to the single
        sequencer, respectively.
      - V(spare_member) checks whether the cluster can tolerate the loss of one member.
      - V(da_access) checks the DA settings before a restart, and V(da_rollback) warns about those after a rollback.
        V(da_drill) and V(da_published) check that a drill can, and does, keep publishing to the DA layer.
      - V(client_path) checks that the client proxy may be set up, and V(clients_routed) that clients reach the leader.
      - V(inspection) checks whether a run without tags has nothing to change.
      - V(drill) reports the result and the downtime of a failover drill.
      - V(replace) checks whether a wiped member may rejoin, V(peers_in_sync) whether a member may be restarted, and
        V(lead) whether leadership may be transferred to a member.
      - V(restart_steps) and V(rollback_steps) list the steps and the expected downtime of a rolling restart and of a
        rollback, respectively.
      - V(restart_scope) determines which members may be restarted, and checks that a quorum remains.
      - V(rebuild) checks whether a member's data may be moved aside.
      - V(restarted) summarizes a rolling restart, including the longest observed gap between blocks.
      - V(raft_ports) determines the source addresses that the Raft firewall of each member has to accept.
      - V(verify) checks that all members continue the same chain.
      - V(config) validates the inventory's settings, and lists the changes, drift and pending restarts of each member.
        V(config_applied) lists the restarts afterwards, and V(rollback_config) the settings that a rollback changes.
      - V(backup) chooses the follower to back up, and checks that the quorum can spare it.
      - V(rollback) checks whether a rollback is possible.
      - V(rollback_lead) checks whether leadership moves to the sequencer's host before a rollback.
      - V(rollback_repair) plans the repair of that host's DA-included height, and V(rollback_repaired) checks it.
      - V(revert) lists the members to revert after a failed restart, and V(reverted) fails with the outcome.
      - V(maintenance) checks that the quorum can spare a member.
      - V(outage) determines which stopped members may start while another host is down.
      - V(health) computes the health of the chain, and builds the status table.
    type: str
    required: true
    choices:
      - rollback_outcome
      - backup
      - chain
      - client_path
      - clients_routed
      - config
      - config_applied
      - cutover
      - da_access
      - da_drill
      - da_published
      - da_rollback
      - drill
      - health
      - inspection
      - lead
      - spare_member
      - peers_in_sync
      - maintenance
      - revert
      - reverted
      - rollback_lead
      - rollback_repair
      - rollback_repaired
      - outage
      - plan
      - preflight
      - raft_ports
      - rebuild
      - replace
      - request
      - restart_scope
      - restart_steps
      - restarted
      - rollback
      - rollback_config
      - rollback_steps
      - approval
      - verify
  needs:
    description:
      - Required results of earlier tasks. Each key is the name that the decision uses for a result, and each value is
        the variable in which that result was registered on every member.
      - The module fails if one of these variables is missing on all members.
    type: dict
    default: {}
  uses:
    description: Optional results, in the same format as O(needs). Use this for tasks that do not always run.
    type: dict
    default: {}
  values:
    description: Additional values that apply to all members.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Determine the state of the chain
  evnode.sequencer_ha.decide:
    about: chain
    needs: {host: discovery_self}
  run_once: true
  register: discovery_chain
"""

RETURN = r"""
state:
  description:
    - The state of the chain, one of V(single), V(committed), V(cluster), V(regroup) or V(unknown). V(regroup) means
      that the members in the inventory differ from those of the cluster.
    - This applies to O(about=chain). All other return values are internal and depend on O(about).
  returned: success
  type: str
"""
