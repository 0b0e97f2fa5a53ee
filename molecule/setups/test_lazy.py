# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lazy chain with clients. While they are held it is idle, so nothing may wait for its next block."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab.settings import Settings
from lab.testkit.clients import Client, without_first_reset
from lab.testkit.playbook import Controller

HOSTS = 3
NODE_SETTINGS = {"node.lazy_mode": True, "node.lazy_block_interval": "40s"}
"""Longer than the proxy holds a request."""

pytestmark = pytest.mark.extended


@pytest.mark.parametrize(("name", "arguments"), [("migrate", ()), ("rollback", ("--tags", "rollback"))])
def test_a_handover_loses_and_refuses_nothing(
    lab: Settings, controller: Controller, note: Callable[[str], None], name: str, arguments: tuple[str, ...]
) -> None:
    with Client(lab, lab.hosts[0], 10, changes_state=False) as client:
        outcome = controller.run(name, *arguments)
    assert outcome.code == 0, outcome.errors()
    count = without_first_reset(client.count(), lab)
    note(f"{name}: {count}")
    assert (count.errors, count.lost, count.twice) == ([], [], [])
