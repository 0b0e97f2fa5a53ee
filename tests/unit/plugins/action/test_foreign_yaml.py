# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The account of one member can replace its evnode.yaml. That affects only the drift report of this member."""

from __future__ import annotations

import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import flags
from tests.unit.plugins.action.simulated_cluster import Cluster


def drift_with(text: bytes) -> str:
    cluster = Cluster().migrate()
    cluster.hosts["m3"].foreign_yaml = text
    return cluster.plan()


@pytest.mark.parametrize(
    "text",
    [
        b"log: \x01", b"a: !!bool x", b"a: !!timestamp x", b"a: !!map x", b"a: !!map [x]", b"a: !!set {x}",
        b'application flags: "\'"', b'a: "\\ud800"', b"a: 0x" + b"f" * 5000, b"a: " + b"x" * 50_000,
        b"? " + b"k" * 10_000 + b"\n: {a: 1, b: 1}", b'a: "1\\nforged\\n"', b'"a\\nforged\\n": 1',
    ],
    ids=lambda text: repr(text[:24]),
)  # fmt: skip
def test_any_content_gives_a_short_report(text: bytes) -> None:
    report = drift_with(text)
    assert "m3" in report and len(report.encode()) < 5000
    assert "forged" not in [line.strip() for line in report.splitlines()]


@pytest.mark.parametrize("unit", ["?", "?a", "://", "&"])
def test_masking_takes_linear_time(unit: str) -> None:
    began = time.process_time()
    flags.mask_setting("a", unit * 50_000)
    assert time.process_time() - began < 2
