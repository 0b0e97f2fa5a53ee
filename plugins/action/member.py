# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._member.member import addresses_of
from ..module_utils._node.flags import mask_environment
from ..module_utils._node.host_address import rewrite_for_host
from ..module_utils._system.errors import HaError
from ..plugin_utils._action.remote import execute
from ..plugin_utils._config import sources
from ..plugin_utils._config.original import has_own_unit
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    """Adds options for this host from the results of earlier stages, and runs the module."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run, name = Run(task_vars), str((task_vars or {})["inventory_hostname"])
        chain = run.chain
        is_first = name == run.sequencer and not run.sequencer_profile["provisioned"]
        material = (run.results.get("node_config_material", run.sequencer) or {}).get("material")
        variables = (material or {}).get("environment") or []
        default_args = {
            "profile": chain["sequencer"],
            "role": "sequencer" if is_first else "joiner",
            "cluster": chain["cluster"],
            "name": name,
            "run": chain["run"],
            # Added here and not in the task, because everything that prints a task's arguments would print these
            # secrets.
            "environment": list(rewrite_for_host(variables, *addresses_of(name, chain["cluster"]["members"]))),
        }
        if self._task.args.get("state") == "installed":
            default_args.update(_from_original(run, name))
        result.update(execute(self, module_args={**default_args, **self._task.args}, task_vars=task_vars))
        return result


def _from_original(run: Run, name: str) -> dict[str, t.Any]:
    """Return the options for a member's unit that must not depend on which host is in evnode_sequencer."""
    readings = sources.cluster_readings(run)
    if not readings:
        return {}
    options: dict[str, t.Any] = {}
    if name in readings and has_own_unit(readings[name]):
        options["role"] = "sequencer"  # a joiner's unit would replace the operator's
    try:
        original = sources.original_of(run)
    except HaError:
        return options  # the check of the configuration has reported it
    options["environment"] = list(rewrite_for_host(original.environment, original.address, run.addresses[name]))
    options["profile"] = {**run.chain["sequencer"], "environment": mask_environment(original.environment)}
    return options
