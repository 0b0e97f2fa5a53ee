# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rolling upgrades to releases that break the guard, which the stand-in imitates."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from lab import chain, machine
from lab.settings import Settings
from lab.testkit import halt, history
from lab.testkit.imitations import Release, imitate, is_standin
from lab.testkit.playbook import Controller, Outcome

HOSTS = 3
SETTINGS = {"evnode_health_timeout": 30}


@pytest.fixture(scope="module", autouse=True)
def _cluster(lab: Settings, controller: Controller) -> None:
    if not is_standin(chain.binary(lab)):
        pytest.skip("not applicable: only the stand-in imitates other releases")
    outcome = controller.run("migrate", "--skip-tags", "preflight,plan,verify")
    assert outcome.code == 0, outcome.errors()


def fail_upgrade(controller: Controller, binary: Path, error: str) -> Outcome:
    outcome = controller.run(binary.name, "--tags", "restart", "-e", f"evnode_program={binary}")
    assert outcome.code != 0 and error in outcome.text, outcome.tail()
    return outcome


def assert_producing(lab: Settings) -> None:
    hosts = [host for host in lab.hosts if history.height(lab, host)]
    history.wait_for_height(lab, max(history.height(lab, host) or 0 for host in hosts) + 2, hosts)
    assert history.find_double_signing(lab) == []


def assert_undone(lab: Settings) -> None:
    assert halt.list_running(lab, chain.binary(lab)) == [host.name for host in lab.hosts]
    assert [path for host in lab.hosts for path in machine.root(host).glob(f"{lab.layout.binary[1:]}.*")] == []
    assert_producing(lab)


def undo(lab: Settings, controller: Controller, failed: Outcome) -> None:
    assert len(halt.list_running(lab, chain.binary(lab))) == 1
    assert_producing(lab)
    printed = re.search(r"-e evnode_program=file://\S+ -e evnode_program_sha256=[0-9a-f]{64}", failed.text)
    assert printed, failed.tail()
    controller.run_tags("restart", *printed[0].split())
    assert_undone(lab)


@pytest.mark.parametrize("release", [Release.QUIET, Release.ENCODED, Release.RENAMED])
def test_a_release_is_refused_before_any_restart(
    lab: Settings, controller: Controller, directory: Path, release: Release
) -> None:
    journals = [history.events(lab, host).count("settling") for host in lab.hosts]
    fail_upgrade(controller, imitate(chain.binary(lab), release, directory), "No member was started with it")
    assert [history.events(lab, host).count("settling") for host in lab.hosts] == journals
    assert_undone(lab)


def test_an_untested_release_that_renames_the_raft_log_stops_at_the_first_member(
    lab: Settings, controller: Controller, directory: Path
) -> None:
    binary = imitate(chain.binary(lab), Release.RENAMED, directory, untestable=True)
    failed = fail_upgrade(controller, binary, "cannot read the Raft log")
    assert halt.list_running(lab, binary) == []
    assert_producing(lab)
    printed = re.search(r"-e evnode_rebuild=node-\d", failed.text)
    assert printed, failed.tail()
    controller.run_tags("rebuild", *printed[0].split())
    assert_undone(lab)


def test_an_untested_release_with_an_early_first_block_stops_at_the_canary(
    lab: Settings, controller: Controller, directory: Path
) -> None:
    binary = imitate(chain.binary(lab), Release.QUIET, directory, untestable=True)
    fail_upgrade(controller, binary, "did not wait one block time")
    repeated = fail_upgrade(controller, binary, "did not wait one block time")
    undo(lab, controller, repeated)


def test_an_untested_release_with_other_raft_entries_stops_at_the_canary(
    lab: Settings, controller: Controller, directory: Path
) -> None:
    """This must be the last test: its entries stay in the Raft logs."""
    binary = imitate(chain.binary(lab), Release.ENCODED, directory, untestable=True)
    failed = fail_upgrade(controller, binary, "cannot read the Raft log")
    refused = controller.run("unequal", "--tags", "rollback")
    assert "different node binaries" in refused.text and not refused.count("changed"), refused.tail()
    undo(lab, controller, failed)
    controller.run_tags("rollback")
    assert_producing(lab)
