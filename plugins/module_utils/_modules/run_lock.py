# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module run_lock, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import os

from .._handover.settings import busy
from .._member.half_copy import clean_up
from .._member.mode import ABSENT, MODES, current
from .._system.errors import HaError
from .._system.lock import release, runs_controller, take
from .._system.paths import (
    CONFIG_DIR,
    RUNTIME_DIR,
    STATE_DIR,
)
from .._system.trusted_path import join
from .call import Call


def _moved(unit: str, mode: str) -> str:
    """Return why the mode that this run has read is no longer valid, empty if it is."""
    now = current(CONFIG_DIR, unit)
    if now != (mode if mode in MODES else ABSENT):
        return f"the mode of this host has changed from {mode} to {now} since this run started; run the playbook again"
    return busy(join(STATE_DIR, unit))


def main() -> None:
    module = Call(
        argument_spec={
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "unit": {"type": "str", "required": True},
            "run": {"type": "str", "required": True},
            "mode": {"type": "str"},
            "take_over": {"type": "bool", "default": False},
            "controller": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    params = module.params
    path = join(RUNTIME_DIR, params["unit"], "lock.json")
    controller = params["controller"]
    this_run = {
        "run": params["run"],
        "controller": str(controller.get("id") or ""),
        "user": str(controller.get("user") or "somebody"),
        "host": str(controller.get("host") or "somewhere"),
    }
    answer = {"changed": False, "runs_controller": runs_controller(this_run["controller"])}
    if module.check_mode:
        module.exit_json(**answer)
    try:
        if params["state"] == "absent":
            if os.path.exists(path):  # release() would create the directory
                release(path, this_run)
            module.exit_json(**answer)
        taken = take(path, this_run, over=params["take_over"])
        if taken.mine:
            clean_up(join(STATE_DIR, params["unit"]), params["unit"])
        trouble = _moved(params["unit"], params["mode"]) if taken.mine and params["mode"] else ""
    except HaError as exc:
        module.fail_json(msg=exc.message)
    if not taken.mine:
        holder = taken.holder
        module.fail_json(
            msg=(
                f"The run lock on this host is held by run {holder.get('run')} of {holder.get('user')} on "
                f"{holder.get('host')}, since {holder.get('since')}. Wait for that run to finish. If its controller is "
                "dead, run again with -e evnode_take_over=true."
            ),
            holder=holder,
        )
    if trouble:
        release(path, this_run)
        module.fail_json(msg=f"Nothing was changed by this run: {trouble}")
    if taken.holder:
        module.warn("Took over the run lock from run {run} of {user} on {host}.".format(**taken.holder))
    module.exit_json(**answer)
