# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module config_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

from .._facts.config import read
from .._system.errors import HaError
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "setting_types": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    if not module.no_log:
        module.fail_json(msg="This task returns secrets, so it requires no_log: true. Add that to the task.")
    try:
        config = read(module.params["unit"], setting_types=module.params["setting_types"])
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=False, config=config)
