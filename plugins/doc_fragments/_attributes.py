# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a module of this collection promises, described once."""

from __future__ import annotations


class ModuleDocFragment:
    """Fragments a module names in ``extends_documentation_fragment``."""

    # A module names only what is otherwise with it.
    DOCUMENTATION = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and report what would change, without modifying the target.
    support: full
  diff_mode:
    description: In diff mode, returns what has changed, or would change in check mode. Secrets are omitted.
    support: none
  idempotent:
    description: A second run with the same arguments reports no change, unless the target was modified in between.
    support: full
  action_group:
    description: Use C(group/evnode.sequencer_ha.sequencer_ha) in C(module_defaults) to set defaults for this module.
    support: full
    membership:
      - evnode.sequencer_ha.sequencer_ha
"""

    INFO = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and report what would change, without modifying the target.
    support: full
    details:
      - This module is read-only and also runs in check mode.
  diff_mode:
    description: In diff mode, returns what has changed, or would change in check mode. Secrets are omitted.
    support: N/A
    details:
      - This module does not modify state.
  idempotent:
    description: A second run with the same arguments reports no change, unless the target was modified in between.
    support: full
    details:
      - This module never reports a change. Its results reflect the current state of the host.
  action_group:
    description: Use C(group/evnode.sequencer_ha.sequencer_ha) in C(module_defaults) to set defaults for this module.
    support: full
    membership:
      - evnode.sequencer_ha.sequencer_ha
"""

    NODE = r"""
options:
  unit:
    description: Name of the node's systemd unit, without the C(.service) suffix.
    type: str
    required: true
"""

    PROFILE = r"""
options:
  profile:
    description: The sequencer's profile, as returned in RV(evnode.sequencer_ha.sequencer_info#module:sequencer).
    type: dict
    required: true
"""

    MEMBER = r"""
options:
  cluster:
    description: The cluster to join or leave, as returned by M(evnode.sequencer_ha.decide).
    type: dict
    required: true
  name:
    description: Name of this host among the members of O(cluster).
    type: str
    required: true
  run:
    description: ID of this run, which is recorded in the journal.
    type: str
    required: true
"""

    UNIT = r"""
options:
  role:
    description: V(sequencer) if the host has the original sequencer unit, V(joiner) if the collection creates the unit.
    type: str
    choices: [sequencer, joiner]
    default: joiner
  environment:
    description:
      - All environment variables that the sequencer's unit sets, as C(NAME=value). They are stored in a file that only
        root can read.
    type: list
    elements: str
    default: []
"""

    GUARD = r"""
options:
  allow_unguarded:
    description: Whether to accept a new binary even if the guard service does not work with it.
    type: bool
    default: false
  has_run:
    description: Whether the cluster has run the new binary before, so that the guard service is not checked.
    type: bool
    default: false
"""

    CLIENT = r"""
options:
  client:
    description: The node's execution client. It is stopped after the node, and must respond before the node starts.
    type: dict
    suboptions:
      unit:
        description: Name of the client's systemd unit, without the C(.service) suffix.
        type: str
        required: true
      url:
        description: The client's JSON-RPC endpoint, as a URL or C(host:port).
        type: str
        required: true
"""
