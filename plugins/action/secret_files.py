# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ..plugin_utils._action.remote import ModuleWithSecrets
from ..plugin_utils._run.run import Run


class ActionModule(ModuleWithSecrets):
    """Reads or writes secrets."""

    def defaults(self, task_vars: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        unit = (Run(task_vars).chain.get("sequencer") or {}).get("unit")
        return {"unit": unit} if unit else {}
