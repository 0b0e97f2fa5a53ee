#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: run_lock
short_description: Lock a member against concurrent runs
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Takes the member's lock for a run, or fails and tells who holds it and since when.
  - A run is gone, and its lock is taken over, when the process of its controller has ended (where it ran on this very
    controller), or when the ssh connection over which it took the lock is not there any more. A member that was
    rebooted has no lock.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  check_mode:
    support: full
    details:
      - Check mode takes no lock, and does not fail if another run holds it.
  diff_mode:
    support: N/A
    details:
      - A lock is no state of the host that a diff could show.
  idempotent:
    support: N/A
    details:
      - It is never reported as a change, since it is gone when the run has ended.
options:
  state:
    description: V(present) acquires the lock. V(absent) releases it if this run holds it, and does nothing otherwise.
    type: str
    choices: [present, absent]
    default: present
    version_added: 1.1.0
  unit:
    description: The node's systemd unit, without suffix.
    type: str
    required: true
  run:
    description: Name of the run, the same on all members.
    type: str
    required: true
  mode:
    description:
      - The member's mode as this run has read it, C(mode) of M(evnode.sequencer_ha.sequencer_info). Where it is another
        one by now, or a handover is under way, the run has decided by what is no longer so, and does not get the lock.
    type: str
  take_over:
    description: Takes the lock from another run. Use it if that controller is dead but its SSH connection looks open.
    type: bool
    default: false
  controller:
    description: Set by the action plugin, not by hand.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Acquire the run lock
  evnode.sequencer_ha.run_lock:
    unit: ev-node
    run: 20260101T000000Z
"""

RETURN = r"""
runs_controller:
  description: Whether this run's controller is a process of this host, so that a boot would end the run.
  returned: success
  type: bool
"""

from ..module_utils._modules.run_lock import main

if __name__ == "__main__":
    main()
