# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import gzip
import typing as t

from ..plugin_utils._action.member_action import MemberAction
from ..plugin_utils._operations.chain_file import read_content
from ..plugin_utils._run.registered import Result
from ..plugin_utils._run.run import Run


class ActionModule(MemberAction):
    @staticmethod
    def secret_options(run: Run, state: str) -> dict[str, t.Any]:
        """The file is no secret, but too large to print. In a task, it could also be taken for a template."""
        if state != "staged":
            return {}
        transfer = run.find_result(Result.RESTART_CHAIN) or run.result(Result.RESTART_MISSING_RULES)
        if transfer["source"]:
            exported = run.results.parts(Result.RESTART_CHAIN_EXPORTED, lambda each: each["content"])
            return {"chain_content": exported[transfer["source"]]}
        return {"chain_content": base64.b64encode(gzip.compress(read_content(transfer["file"]))).decode()}
