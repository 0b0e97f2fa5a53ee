#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: run_lock
short_description: Acquire or release the run lock of a member
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - The run lock prevents concurrent runs on a member. If another run holds it, the module fails and reports who holds
    it and since when.
  - A stale lock is taken over automatically. A lock is stale if its run was started on this controller and that process
    has exited, or if the SSH connection that acquired it no longer exists. A reboot of the member clears the lock.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  check_mode:
    support: full
    details:
      - In check mode, the module does not acquire the lock, and does not fail if another run holds it.
  diff_mode:
    support: N/A
    details:
      - The lock is temporary and is not shown in diffs.
  idempotent:
    support: N/A
    details:
      - The lock only lasts for one run and is never reported as a change.
options:
  state:
    description: V(present) acquires the lock. V(absent) releases it if this run holds it, and does nothing otherwise.
    type: str
    choices: [present, absent]
    default: present
    version_added: 1.1.0
  unit:
    description: Name of the node's systemd unit, without the C(.service) suffix.
    type: str
    required: true
  run:
    description: ID of the run. Must be the same on all members.
    type: str
    required: true
  mode:
    description:
      - The member's mode as read earlier in this run, from
        RV(evnode.sequencer_ha.sequencer_info#module:sequencer.mode). If the mode has changed since then, or a handover
        is in progress, the run's information is outdated and the module fails without keeping the lock.
    type: str
  take_over:
    description:
      - Whether to take the lock even if another run holds it. Use this if that run's controller is dead but its SSH
        connection still appears to be open.
    type: bool
    default: false
  controller:
    description: Set by the action plugin. Do not set it yourself.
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
  description: Whether this run's controller runs on this host, in which case a reboot would kill the run.
  returned: success
  type: bool
"""

from ..module_utils._modules.run_lock import main

if __name__ == "__main__":
    main()
