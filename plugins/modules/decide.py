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
  - With O(about=summarize_run), it writes C(evnode_status_file) and the files in C(evnode_monitoring_dir) on the
    controller, if those are set. They are output of the run, and are not reported as a change.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
options:
  about:
    description:
      - The decision to make, by the name of its function. C(plugins/plugin_utils/_action/decisions.py) lists the
        decisions, and the results of earlier tasks that each one reads.
      - The module fails if a result that the decision needs is missing on all members.
    type: str
    required: true
  values:
    description: Additional values that apply to all members.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Determine the state of the chain
  evnode.sequencer_ha.decide:
    about: describe_chain
  run_once: true
  register: discovery_chain
"""

RETURN = r"""
state:
  description:
    - The state of the chain, one of V(single), V(committed), V(cluster), V(regroup) or V(unknown). V(regroup) means
      that the members in the inventory differ from those of the cluster.
    - This applies to O(about=describe_chain). All other return values are internal and depend on O(about).
  returned: success
  type: str
"""
