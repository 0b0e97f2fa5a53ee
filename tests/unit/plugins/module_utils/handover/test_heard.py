# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which participants know the outcome, even after the coordinator's process restarts."""

from __future__ import annotations

import os

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import record
from tests.unit.plugins.module_utils.handover.fake_cluster import member


def test_members_that_know_the_outcome_are_persisted(tmp_path):
    settings = member(tmp_path / "node-1", "node-1", to="cluster")
    os.makedirs(settings.folder, exist_ok=True)
    assert record.heard(settings, set()) == set()
    assert record.heard(settings, {"node-2"}) == {"node-2"}
    assert record.heard(settings, {"node-3"}) == record.heard(settings, set()) == {"node-2", "node-3"}
