# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Share Ansible's packed modules between the playbook runs of the scenarios.

Ansible packs each module once per run, which takes seconds. The packages contain no arguments, and so no secrets.
"""

from __future__ import annotations

import contextlib
import hashlib
import importlib
import os
from pathlib import Path

from ansible import constants, release
from ansible.plugins.callback import CallbackBase


def hash_sources(plugins: Path) -> str:
    digest = hashlib.sha256(release.__version__.encode())
    for path in sorted(plugins.glob("module*/**/*.py")):
        digest.update(bytes(path.relative_to(plugins)) + path.read_bytes())
    return digest.hexdigest()[:16]


def link_packages(source: Path, target: Path) -> None:
    """Hard links are atomic, so parallel labs can share the cache."""
    target.mkdir(parents=True, exist_ok=True)
    for path in source.glob("ansible_collections.evnode.*"):
        if not path.name.endswith((".lock", "-part")):
            with contextlib.suppress(OSError):  # it exists, or is on another file system
                os.link(path, target / path.name)


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "module_cache"

    def v2_playbook_on_start(self, _playbook: object) -> None:
        self._plugins = Path(importlib.import_module("ansible_collections.evnode.sequencer_ha.plugins").__path__[0])
        self._own = Path(vars(constants)["DEFAULT_LOCAL_TMP"]) / "ansiballz_cache"
        self._shared = Path(os.environ["LAB_MODULE_CACHE"]) / hash_sources(self._plugins)
        link_packages(self._shared, self._own)

    def v2_playbook_on_stats(self, _stats: object) -> None:
        if hash_sources(self._plugins) == self._shared.name:  # or a file was edited during the run
            link_packages(self._own, self._shared)
