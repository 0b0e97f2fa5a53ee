# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A sequencer without a unit moves into one, into a cluster, and all the way back, and keeps every block."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab import execution, machine
from lab.settings import Settings
from lab.testkit import adoption, container
from lab.testkit.adoption import Sequencer
from lab.testkit.playbook import Controller

HOSTS = 3
PACKAGES = container.PACKAGES
EXECUTION = adoption.EXECUTION


@pytest.fixture(scope="module", params=[pytest.param("compose", marks=pytest.mark.extended), "tmux"])
def sequencer(request: pytest.FixtureRequest, lab: Settings, controller: Controller) -> Sequencer:
    """A new chain that is started in one of the ways."""
    if request.param_index:
        adoption.new_chain(lab, request.param)
    return Sequencer(lab, controller, request.param)


def test_check_mode_shows_the_unit_and_changes_nothing(sequencer: Sequencer) -> None:
    outcome = sequencer.run("check", "--tags", "adopt", "--check")
    assert "ExecStart=/usr/local/lib/ev-node/evnode start" in outcome.text
    assert machine.execute(sequencer.host, ["systemctl", "cat", sequencer.unit], check=False).returncode != 0
    assert "s3cr3t" not in outcome.text


def test_the_sequencer_moves_into_a_unit(sequencer: Sequencer, note: Callable[[str], None]) -> None:
    assert "s3cr3t" not in sequencer.move_into_unit(note).text


def test_the_client_has_moved_too_and_containers_that_stay_find_it(sequencer: Sequencer) -> None:
    if not sequencer.has_client:
        pytest.skip("not applicable: this chain has no execution client")
    assert sequencer.client(sequencer.host)[0] >= len(sequencer.blocks)
    network = "$(docker network ls --quiet --filter label=com.docker.compose.project)"
    ask = (
        f"docker run --rm --network {network} --add-host execution:host-gateway --entrypoint /usr/bin/geth "
        "sequencer:1 attach --exec"
    )
    said = container.sh(sequencer.lab, sequencer.host, f"{ask} eth.blockNumber http://execution:{execution.ETH_PORT}")
    assert int(said.strip()) >= len(sequencer.blocks)


def test_nobody_starts_the_old_process_by_accident(sequencer: Sequencer) -> None:
    sequencer.try_comebacks()
    sequencer.reboot()


def test_a_cluster_is_made_of_it_and_goes_back_to_the_unit(sequencer: Sequencer) -> None:
    if not sequencer.has_client:
        pytest.skip("not applicable: its unit is one like any other, without anything that new machines need")
    sequencer.migrate_and_roll_back()


def test_the_move_can_be_undone(sequencer: Sequencer) -> None:
    sequencer.undo()
