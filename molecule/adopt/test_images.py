# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that no host can run move out of their images, into a cluster and back, and so does a node out of Podman."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from lab import machine
from lab.settings import Settings
from lab.testkit import adoption, compose, container
from lab.testkit.adoption import Sequencer
from lab.testkit.playbook import Controller

HOSTS = 3
PACKAGES = container.PACKAGES
EXECUTION = adoption.EXECUTION


@pytest.fixture(scope="module", params=["reth", pytest.param("podman", marks=pytest.mark.extended)])
def sequencer(request: pytest.FixtureRequest, lab: Settings, controller: Controller) -> Sequencer:
    """A new chain that is started in one of the ways."""
    if request.param_index:
        adoption.new_chain(lab, request.param)
    return Sequencer(lab, controller, request.param)


def test_the_sequencer_moves_into_a_unit(sequencer: Sequencer, note: Callable[[str], None]) -> None:
    sequencer.move_into_unit(note)
    assert sequencer.run("adopt-again", "--tags", "adopt").count("changed") == 0


def test_nobody_starts_the_old_process_by_accident(sequencer: Sequencer) -> None:
    if sequencer.setup == "podman":  # test_adopt.py tries those of Compose
        sequencer.try_comebacks()
    sequencer.reboot()


@pytest.mark.extended
def test_new_machines_run_the_programs_too(sequencer: Sequencer) -> None:
    if not sequencer.has_client:
        pytest.skip("not applicable: its program runs on every host")
    for host in sequencer.lab.hosts:
        assert not (machine.root(host) / compose.LOADER.lstrip("/")).exists()
    sequencer.migrate_and_roll_back()


def test_the_move_can_be_undone(sequencer: Sequencer) -> None:
    sequencer.undo()
