# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine the user and groups with which systemd runs a unit on this host.

No other code may construct a node's account, and a test enforces that. Without the unit's supplementary groups, a file
that the node can replace would appear to be writable only by root.
"""

from __future__ import annotations

import os
import typing as t
from collections.abc import Mapping

from .as_account import NOBODY, Account, account, group_ids
from .process import Runner
from .process import run as _run
from .unit_properties import BOOTED, show


def service_account(node: Mapping[str, t.Any], *, may_be_missing: bool = False, run: Runner = _run) -> Account:
    """Return the account of a node, from the ``unit``, ``user`` and ``group`` in its profile.

    If the account does not exist, raise AccountError, or return NOBODY with ``may_be_missing``.
    """
    is_loaded = node["unit"] and os.path.isdir(BOOTED)
    groups = show(f"{node['unit']}.service", ["SupplementaryGroups"], run=run) if is_loaded else {}
    return with_groups(node["user"], node["group"], groups, may_be_missing=may_be_missing)


def unit_account(unit: str, *, run: Runner = _run) -> Account:
    """Return the account with which systemd starts a unit: root if it has no ``User=``, or does not exist."""
    names = ["User", "Group", "SupplementaryGroups"]
    properties = show(f"{unit}.service", names, run=run) if os.path.isdir(BOOTED) else {}
    return with_groups(properties.get("User"), properties.get("Group"), properties, may_be_missing=True)


def with_groups(
    user: str | None, group: str | None, properties: Mapping[str, str], *, may_be_missing: bool = False
) -> Account:
    """Return the account for a user and group, plus the groups in the property ``SupplementaryGroups``."""
    rights = account(user, group, may_be_missing=may_be_missing)
    added = group_ids(properties.get("SupplementaryGroups", "").split()) if rights.uid != NOBODY.uid else []
    return rights._replace(groups=tuple(dict.fromkeys([*rights.groups, *added])))
