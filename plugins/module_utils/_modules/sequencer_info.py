# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module sequencer_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

from .._facts.discovery import interface_addresses, probe, read
from .._system.errors import HaError, python_problem
from .._system.paths import CONFIG_DIR
from .._system.trusted_path import require_trusted
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "overrides": {
                "type": "dict",
                "default": {},
                "options": {
                    "binary": {"type": "path"},
                    "home": {"type": "path"},
                    "user": {"type": "str"},
                    "group": {"type": "str"},
                    "passphrase_file": {"type": "path", "no_log": False},
                    "jwt_file": {"type": "path"},
                    "signer_path": {"type": "path"},
                    "db_path": {"type": "path"},
                    "rpc_address": {"type": "str"},
                },
            },
            "config_dir": {"type": "path", "default": CONFIG_DIR},
            "judge": {"type": "bool", "default": True},
            "material": {"type": "bool", "default": False},
            "probe": {"type": "dict"},
        },
        supports_check_mode=True,
    )
    if problem := python_problem():
        module.fail_json(msg=problem)
    parameters = module.params
    overrides = {name: value for name, value in parameters["overrides"].items() if value}
    try:
        if parameters["probe"] is not None:
            module.exit_json(changed=False, probed=probe(parameters["probe"]))
        config_dir = CONFIG_DIR if parameters["config_dir"] == CONFIG_DIR else require_trusted(parameters["config_dir"])
        raw = read(parameters["unit"], config_dir, overrides)
        module.exit_json(changed=False, raw=raw, addresses=interface_addresses())
    except HaError as exc:
        module.fail_json(msg=exc.message)
