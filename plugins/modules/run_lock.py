#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: run_lock
short_description: Acquire, renew or release the run lock of a member
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - The run lock prevents concurrent runs on a member. If another run holds it, the module fails and reports who holds
    it and since when.
  - With the lock, it upgrades the host's records to the current data format. It refuses a host with a newer one.
  - A process on the controller renews the lock every 20 seconds, until it is released or the playbook exits.
  - A stale lock is taken over automatically. A lock is stale if its run was started on this controller and that process
    has exited, if the SSH connection that last renewed it no longer exists, or after ten minutes without a renewal.
  - Acquiring the lock also cleans up after an interrupted copy of chain data. Releasing it stops the test connections
    of the Raft firewall.
  - A member that is repairing itself holds the lock too. The module waits up to four minutes for it.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.node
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
    description:
      - V(present) acquires the lock. V(absent) releases it if this run holds it, and does nothing otherwise.
      - V(interruptible) lets a run with O(urgent) take the lock over, and V(exclusive) ends that. Both fail if this run
        no longer holds the lock.
      - V(backup) takes no lock, but keeps the member from repairing itself until V(absent) or for O(timeout). It
        is renewed, and expires, like the lock.
      - V(renewed) fails if this run has lost the lock.
      - V(begun) records O(changes) as unfinished, which keeps the member from repairing itself until V(finished).
        V(reverted) ends that only for changes that this run has begun. Both do nothing while another run holds the
        lock.
    type: str
    choices: [present, absent, interruptible, exclusive, backup, renewed, begun, finished, reverted]
    default: present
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
  urgent:
    description: Whether to take the lock from a run that is only copying chain data, and to abort that copy.
    type: bool
    default: false
  timeout:
    description: With O(state=backup), the seconds after which the backup counts as aborted.
    type: float
    default: 86400
  changes:
    description: With V(begun), V(finished) or V(reverted), what is being upgraded or rotated.
    type: list
    elements: str
    choices: [binary, client, settings, passphrase, jwt]
    default: []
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
is_busy:
  description: Whether another run or a handover is the cause, and not a fault of this host such as a full disk.
  returned: on such a failure
  type: bool
is_lock_lost:
  description: Whether the cause is that this run no longer holds the lock.
  returned: on such a failure
  type: bool
"""

import contextlib
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._handover.settings import busy
from ..module_utils._member.incomplete_copy import clean_up
from ..module_utils._member.mode import ABSENT, MODES, current
from ..module_utils._records import unfinished
from ..module_utils._records.lock import (
    abort_step,
    acquire,
    announce_backup,
    end_backup,
    is_local_controller,
    read,
    release,
    renew,
    set_interruptible,
)
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import CONFIG_DIR, RUNTIME_DIR, STATE_DIR, connection_test_unit, lock_path
from ..module_utils._system.process import run
from ..module_utils._system.trusted_path import join
from ..module_utils._upgrade import formats, records

_CHANGE_STATES = ("begun", "finished", "reverted")


def _find_conflict(unit: str, mode: str) -> str | None:
    """Return why the mode that this run has read is stale, or that a handover is in progress; None if neither."""
    now = current(CONFIG_DIR, unit)
    if now != (mode if mode in MODES else ABSENT):
        return f"the mode of this host has changed from {mode} to {now} since this run started; run the playbook again"
    return busy(join(STATE_DIR, unit)) or None


def _record_changes(params: t.Mapping[str, t.Any]) -> None:
    unit, changes = params["unit"], params["changes"]
    holder = read(lock_path(params["unit"], RUNTIME_DIR))
    if params["state"] == "begun":
        unfinished.begin(unit, changes, params["run"], CONFIG_DIR)
    elif holder and not holder.get("is_repair") and holder.get("run") != params["run"]:
        return  # that run may rely on the marker
    elif params["state"] == "finished":
        unfinished.finish(unit, changes, CONFIG_DIR)
    else:
        unfinished.revert(unit, changes, params["run"], CONFIG_DIR)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "choices": ["present", "absent", "interruptible", "exclusive", "backup", "renewed", *_CHANGE_STATES],
                "default": "present",
            },
            "unit": {"type": "str", "required": True},
            "run": {"type": "str", "required": True},
            "mode": {"type": "str"},
            "take_over": {"type": "bool", "default": False},
            "urgent": {"type": "bool", "default": False},
            "timeout": {"type": "float", "default": 86400},
            "changes": {"type": "list", "elements": "str", "choices": list(unfinished.CHANGES), "default": []},
            "controller": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    params = module.params
    path = lock_path(params["unit"], RUNTIME_DIR)
    controller = params["controller"]
    this_run = {
        "run": params["run"],
        "controller": str(controller.get("id") or ""),
        "user": str(controller.get("user") or "somebody"),
        "host": str(controller.get("host") or "somewhere"),
    }
    result = {"changed": False, "runs_controller": is_local_controller(this_run["controller"])}
    try:
        if params["state"] in ("present", "backup"):
            formats.refuse_newer(params["unit"])
        if module.check_mode:
            module.exit_json(**result)
        if params["state"] == "backup":
            announce_backup(path, this_run, params["timeout"])
            module.exit_json(**result)
        if params["state"] == "absent":
            end_backup(path, params["run"])
            if os.path.exists(path) and release(path, this_run):  # release() would create the directory
                with contextlib.suppress(HaError):
                    formats.remove_unused_format(params["unit"])
                # The Raft firewall's test connections are needed until the last member has its rules.
                with contextlib.suppress(HaError):
                    run(["systemctl", "stop", connection_test_unit(params["unit"])])
            module.exit_json(**result)
        if params["state"] == "renewed":
            if not renew(path, this_run):
                module.fail_json(msg="This run no longer holds the run lock.", is_lock_lost=True)
            module.exit_json(**result)
        if params["state"] in _CHANGE_STATES:
            _record_changes(params)
            module.exit_json(**result)
        if params["state"] != "present":
            if not set_interruptible(path, this_run, is_interruptible=params["state"] == "interruptible"):
                module.fail_json(
                    msg="Another run, such as a rollback or an outage recovery, has taken over the run lock. Run "
                    "again when it has finished."
                )
            module.exit_json(**result)
        lock = acquire(path, this_run, over=params["take_over"], is_urgent=params["urgent"])
        if lock.mine:
            abort_step(lock.holder)
            clean_up(join(STATE_DIR, params["unit"]), params["unit"])
        conflict = _find_conflict(params["unit"], params["mode"]) if lock.mine and params["mode"] else None
    except HaError as exc:
        module.fail_json(msg=exc.message)
    if not lock.mine:
        holder = lock.holder
        module.fail_json(
            msg=(
                f"The run lock on this host is held by run {holder.get('run')} of {holder.get('user')} on "
                f"{holder.get('host')}, since {holder.get('since')}. Wait for that run to finish. If its controller is "
                "dead, run again with -e evnode_take_over=true."
            ),
            holder=holder,
            is_busy=True,
        )
    if conflict:
        release(path, this_run)
        module.fail_json(msg=f"Nothing was changed by this run: {conflict}", is_busy=True)
    if lock.holder:
        module.warn("Took over the run lock from run {run} of {user} on {host}.".format(**lock.holder))
    try:
        result["changed"] = bool(records.upgrade(params["unit"]))
    except HaError as exc:
        # Readers convert them in memory, so a full disk stops only a run that has to write there.
        module.warn(f"The records on this host were not upgraded: {exc.message}")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
