# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import typing as t

from ..plugin_utils._action.member_action import MemberAction
from ..plugin_utils._config.sources import yaml_to_validate
from ..plugin_utils._run.run import Run


class ActionModule(MemberAction):
    NO_LOG_STATES = ("configured",)

    @staticmethod
    def secret_options(run: Run, state: str) -> dict[str, t.Any]:
        if state == "config_checked":
            return {"files": base64.b64encode(yaml_to_validate(run, run.host)).decode()}
        return {}
