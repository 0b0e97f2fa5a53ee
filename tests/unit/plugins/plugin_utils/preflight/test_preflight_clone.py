# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A joiner that was cloned from the sequencer's disk."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.preflight import run_preflight
from tests.unit.plugins.plugin_utils.preflight.test_preflight_causes import Chain
from tests.unit.plugins.typed_facts import make_evidence


@pytest.mark.parametrize(
    ("difference", "expected"),
    [
        ({}, ["second-sequencer"]),
        ({"active_state": "inactive"}, ["unit-name-taken", "home-in-use"]),
        ({"chain_id": "another"}, ["unit-name-taken", "home-in-use"]),
        ({"effective": {}}, ["unit-name-taken", "home-in-use"]),
    ],
    ids=["running clone", "stopped clone", "another chain", "full node"],
)
def test_a_second_sequencer_is_reported_as_such(difference: dict[str, t.Any], expected: list[str]) -> None:
    chain = Chain()
    profile = chain.profile()
    chain.hosts["node-2"].update(unit_exists=True, mode="unmanaged", home_has_blocks=True, home_genesis_sha256="bb")
    options: t.Any = {**chain.options, "profiles": {"node-1": profile, "node-2": {**profile, **difference}}}
    members: t.Any = [{"name": name, "node_id": name, "address": f"10.0.0.{name[-1]}"} for name in chain.hosts]
    verdicts = run_preflight(make_evidence(profile, chain.hosts, members, ["node-1"], chain.joiners, {}, {}, options))
    assert [verdict.id for verdict in verdicts if verdict.severity != "ok"] == expected
