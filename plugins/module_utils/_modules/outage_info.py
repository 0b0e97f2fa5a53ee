# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module outage_info, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

from .._operations.outage import report
from .._system.errors import HaError
from .call import Call


def main() -> None:
    module = Call(argument_spec={"unit": {"type": "str", "required": True}}, supports_check_mode=True)
    try:
        module.exit_json(changed=False, report=report(module.params["unit"]))
    except HaError as exc:
        module.fail_json(msg=exc.message)
