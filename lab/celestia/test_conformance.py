# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the DA stand-in's conformance tests against real light nodes."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab import fleet, network
from lab.celestia.devnet import BRIDGE, Devnet
from lab.conformance import test_da
from lab.settings import from_environment


@pytest.fixture(scope="module")
def da_nodes() -> Iterator[test_da.DaNodes]:
    """Needs the lab's network, but boots no host."""
    lab = from_environment()
    fleet.down(lab)
    try:
        lab.state.mkdir(parents=True)
        network.create(lab)
        devnet = Devnet(lab)
        devnet.up()
        devnet.add_light_node("node-1")
        devnet.add_light_node("node-2")
        devnet.fund("node-1")
        devnet.add_light_node("node-3", first_height=devnet.client(BRIDGE).height() - 1)
        funded, unfunded, pruned = (devnet.client(host.name) for host in lab.hosts[:3])
        yield test_da.DaNodes(funded, devnet.client("node-1", "read"), unfunded, pruned)
    finally:
        fleet.down(lab)


class TestCelestiaNode(test_da.TestDaNode):
    pass
