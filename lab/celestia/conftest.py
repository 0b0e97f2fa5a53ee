# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests of a module build on each other, and share one new lab with a devnet."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from lab import fleet
from lab.celestia.cluster import Cluster
from lab.celestia.devnet import Devnet
from lab.settings import from_environment


@pytest.fixture(scope="module")
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    if not os.environ.get("EVNODE_BINARY"):
        pytest.skip("not applicable: needs EVNODE_BINARY, because the stand-in node does not publish real blobs")
    lab = from_environment()
    fleet.down(lab)
    fleet.up(lab)
    devnet = Devnet(lab)
    devnet.up()
    cluster = Cluster(lab, devnet, request.path.stem.removeprefix("test_"), getattr(request.module, "SETTINGS", {}))
    with cluster.traffic:
        yield cluster
    cluster.assert_no_token_was_logged()
