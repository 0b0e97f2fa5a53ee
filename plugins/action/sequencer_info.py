# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of sequencer_info: runs the module twice, and parses the node's YAML in between."""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._system.errors import HaError
from ..module_utils._types.readings import ProbeResult
from ..module_utils._upgrade.formats import describe_newer
from ..plugin_utils._action.remote import call, connect, pipelining_problem, require_no_log, secrets_hidden
from ..plugin_utils._config.profile import ProfileBuilder
from ..plugin_utils._preflight.sequencer_problems import checked_profile
from ..plugin_utils._run.run import Run

_CONFIGURATION = ("config", "config_error", "material", "material_error")
_HOST_STATE = (
    "client_path",
    "installed",
    "maintenance",
    "halt",
    "write_problem",
    "member_units",
    "installable",
    "adoption",
    "removals",
    "execution_client",
)


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        _validation, options = self.validate_argument_spec(
            argument_spec={
                "unit": {"type": "str", "required": True},
                "overrides": {"type": "dict", "default": {}},
                "judge": {"type": "bool", "default": True},
                "material": {"type": "bool", "default": False},
                "config": {"type": "bool", "default": False},
                "setting_types": {"type": "bool", "default": False},
            }
        )
        # ``call`` also refuses to run without pipelining, but only this result stops the run on all hosts.
        problem = pipelining_problem(self)
        if problem:
            return {**result, "failed": True, "msg": problem, "unsafe": True}
        overrides = {name: str(value) for name, value in options["overrides"].items() if value not in (None, "")}
        module_args = {"unit": options["unit"], "overrides": overrides}
        if options["config"]:
            require_no_log(self)
            module_args.update({key: options[key] for key in ("config", "setting_types")})
            connect(self)
        run = Run(variables)
        with secrets_hidden(run):
            answer = call(self, "sequencer_info", module_args, variables)
            if "newer_format" in answer:
                message = describe_newer(run.host, answer["newer_format"])
                return {**result, "failed": True, "msg": message, "unsafe": True}
            # These facts hold the Python interpreter that was found, so that the next task need not search again.
            raw, result["ansible_facts"] = answer["raw"], answer.get("ansible_facts", {})
            builder = ProfileBuilder(raw, overrides)
            if options["config"]:
                result.update(_first_configuration(run) or _configuration(answer, builder, options["material"]))
                result.update({key: answer.get(key) for key in _HOST_STATE})
            elif options["material"]:
                return {**result, "changed": False, "material": builder.secret_config()}
            probed: ProbeResult | None = {} if options["judge"] else None
            if options["judge"] and (raw["home"] or raw["binary"]):
                probed = call(self, "sequencer_info", {**module_args, "probe": builder.request()}, variables)["probed"]
            result.update(
                changed=False, sequencer=builder.profile(None) if probed is None else checked_profile(builder, probed)
            )
            result["addresses"] = answer.get("addresses") or []
            # Not part of the profile, because most later tasks get the profile as an argument.
            result["settings"] = (probed or {}).get("binary_settings")
        return result


def _first_configuration(run: Run) -> dict[str, t.Any]:
    """Return what this run has already read: a membership change keeps the configuration from before its rollback."""
    earlier = (run.results.discovered.get(run.host) if run.chain else None) or {}
    return {key: value for key, value in earlier.items() if key in _CONFIGURATION}


def _configuration(answer: dict[str, t.Any], builder: ProfileBuilder, with_secrets: bool) -> dict[str, t.Any]:
    configuration = {key: answer[key] for key in _CONFIGURATION if key in answer}
    if with_secrets:
        try:
            configuration["material"] = builder.secret_config()
        except HaError as exc:
            # Only a stage that needs it fails, so that preflight can report it and a rollback can continue.
            configuration["material_error"] = exc.message
    return configuration
