#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: decide
short_description: Make a decision about the chain from the results of all members
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Internal to this collection. It compares results that the collection's own roles have registered on all hosts of the
    group C(evnode_members), and is of no use without them.
  - Runs on the controller, once for all, and contacts no host.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  about:
    description:
      - V(request), whether tags and settings are such as there are, and V(chain), what the chain runs as and what there
        is to do.
      - V(preflight), whether anything stands in the way of a migration.
      - V(plan), what a run will do, and V(start), whether it may, because that is what was approved.
      - V(cutover) and V(back), how the handover to the cluster, or back to the single sequencer, ended.
      - V(margin), whether the chain goes on with one member less, and V(drill), what a failover has cost.
      - V(replace), whether a blank member may join, V(others), whether one may restart, and V(lead), whether one
        may lead.
      - V(verify), whether the chain went on as one.
      - V(closing), the leader, the height and the members that respond at the end of a run.
      - V(producer), who makes blocks after a failure.
      - V(protections), which protections are not in effect on which member.
      - V(rollback), whether there is a way back.
      - V(outage), which stopped members may start while another host is off.
      - V(status), who does what, a line for each member.
    type: str
    required: true
    choices:
      - back
      - chain
      - closing
      - cutover
      - drill
      - lead
      - margin
      - others
      - outage
      - plan
      - preflight
      - producer
      - protections
      - replace
      - request
      - rollback
      - start
      - status
      - verify
  needs:
    description:
      - Results of earlier tasks, by the name under which the decision uses them, with the variable that each of these
        tasks has registered on every member.
      - The decision is refused if one of them is missing on all members.
    type: dict
    default: {}
  uses:
    description: The same for results that may be missing, because their tasks run in some cases only.
    type: dict
    default: {}
  values:
    description: Values that are the same for all members.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Compare the members, and tell what the chain runs as
  evnode.sequencer_ha.decide:
    about: chain
    needs: {host: discovery_self}
  run_once: true
  register: discovery_chain
"""

RETURN = r"""
state:
  description:
    - With O(about=chain), V(single), V(committed), V(cluster), V(regroup) where the inventory names other members than
      the cluster has, or V(unknown). The other values are described where they are made.
  returned: success
  type: str
"""
