# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let runs share the archives in which Ansible sends modules to hosts.

A run makes each archive anew, which takes it half a second or more, because it parses all that the module imports.
"""

from __future__ import annotations

import contextlib
import os

from ansible import constants
from ansible.plugins.callback import CallbackBase

# Not in the plugin's constructor: the command `ansible`, which Testinfra uses, only imports this file.
with contextlib.suppress(FileExistsError):
    os.symlink(os.environ["LAB_MODULES"], os.path.join(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache"))


class CallbackModule(CallbackBase):
    """Ansible loads it at the start of a run; it prints nothing."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kept_modules"
