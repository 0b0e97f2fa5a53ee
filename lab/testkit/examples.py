# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The examples in the documentation of the modules."""

from __future__ import annotations

import importlib
from typing import Any

import yaml


def read_example(module: str) -> list[dict[str, Any]]:
    """Return the tasks of a module's EXAMPLES."""
    source = importlib.import_module(f"ansible_collections.evnode.sequencer_ha.plugins.modules.{module}")
    tasks: list[dict[str, Any]] = yaml.safe_load(source.EXAMPLES)
    return tasks
