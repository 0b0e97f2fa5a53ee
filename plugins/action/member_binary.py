# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import typing as t

from ..module_utils._node.flags import mask_arguments
from ..plugin_utils._action.member_action import MemberAction
from ..plugin_utils._run.run import Run


class ActionModule(MemberAction):
    @staticmethod
    def secret_options(run: Run, state: str) -> dict[str, t.Any]:
        if state == "binary_tested" and (flags := run.settings.get("evnode_application_flags", run.host)):
            masked = mask_arguments([str(word) for word in flags])
            return {"application_flags": base64.b64encode(json.dumps(masked).encode()).decode()}
        return {}
