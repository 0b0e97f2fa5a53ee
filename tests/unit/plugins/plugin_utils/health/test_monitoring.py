# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The alert rules follow the block time."""

from __future__ import annotations

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.monitoring import render_alerts


@pytest.mark.parametrize(
    ("alert", "threshold"),
    [("EvnodeNoBlock", "> 190"), ("EvnodeDaBacklog", "> 6000"), ("EvnodeDaNotPublishing", "[180s]")],
)
def test_thresholds_of_a_fast_lazy_chain(alert, threshold):
    rules = yaml.safe_load(render_alerts(0.1, 60, 90))["groups"][0]["rules"]
    assert threshold in next(rule["expr"] for rule in rules if rule["alert"] == alert)
