# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for every scenario: a fresh lab with a chain on node-1, and a controller that runs playbooks.

A scenario's module may set `LAYOUT` (the name of a lab layout), `HOSTS` (the number of hosts, default five), `DEBIAN`
(the hosts' release), `PACKAGES` (additional Debian packages), `VOLATILE` (False for a real fsync), `DISK` (`loop` for
real power losses), `EXECUTION` (an execution client), `NODE_SETTINGS` (the sequencer's evnode.yaml) and `SETTINGS`
(inventory variables for the members' group).
With `BYTECODE = False`, the hosts compile Ansible's modules at every call, as they do in production.
With `CHAIN = False`, the lab has only its hosts and its DA node.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import testinfra

from lab import chain, fleet, image, network
from lab.settings import CHECKOUT, MAX_HOSTS, Settings, from_environment
from lab.testkit.playbook import Controller
from lab.testkit.stream import Stream

_NOTES: list[str] = []
_DEBIAN = os.environ.get("LAB_DEBIAN") or image.DEFAULT_RELEASE


@pytest.fixture(scope="module")
def lab(request: pytest.FixtureRequest) -> Iterator[Settings]:
    """A new lab with a chain that is producing blocks. The teardown heals partitions.

    An indirect parameter selects the Debian release.
    """
    os.environ["LAB_LAYOUT"] = getattr(request.module, "LAYOUT", "default")
    os.environ["LAB_HOSTS"] = str(getattr(request.module, "HOSTS", MAX_HOSTS))
    os.environ["LAB_EXECUTION"] = getattr(request.module, "EXECUTION", "")
    os.environ["LAB_DEBIAN"] = getattr(request, "param", None) or getattr(request.module, "DEBIAN", _DEBIAN)
    os.environ["LAB_PACKAGES"] = getattr(request.module, "PACKAGES", "")
    os.environ["LAB_VOLATILE"] = "1" if getattr(request.module, "VOLATILE", True) else ""
    os.environ["LAB_BYTECODE"] = "1" if getattr(request.module, "BYTECODE", True) else ""
    os.environ["LAB_DISK"] = getattr(request.module, "DISK", "")
    settings = from_environment()
    with fleet.exclusive(settings):
        # Not restored from a snapshot: the DA node would remember blocks that the chain is about to produce again.
        fleet.down(settings)
        if getattr(request.module, "CHAIN", True):
            chain.up(settings, getattr(request.module, "NODE_SETTINGS", None))
        else:
            fleet.up(settings)
            chain.start_da(settings)
    yield settings
    network.set_cuts(settings, set())


@pytest.fixture(scope="module")
def directory(request: pytest.FixtureRequest) -> Path:
    """The module's log directory in `build/scenarios/<scenario>`, which is emptied first."""
    path = CHECKOUT / "build" / "scenarios" / request.path.parent.name
    if len(list(request.path.parent.glob("test_*.py"))) > 1:
        path /= request.path.stem
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(parents=True)
    return path


@pytest.fixture(scope="module")
def controller(request: pytest.FixtureRequest, lab: Settings, directory: Path) -> Controller:
    """Runs `migrate.yml` of this checkout."""
    return Controller(lab, directory, settings=getattr(request.module, "SETTINGS", None))


@pytest.fixture(scope="module")
def hosts(lab: Settings) -> dict[str, Any]:
    """The hosts for Testinfra, as root."""
    return {
        host.name: testinfra.get_host(f"ansible://{host.name}", ansible_inventory=str(lab.inventory), sudo=True)
        for host in lab.hosts
    }


@pytest.fixture
def stream(lab: Settings) -> Iterator[Stream]:
    """Clients at every host's address. The test fails if one loses a transaction outside `stream.fault()`."""
    with Stream(lab) as running:
        yield running


@pytest.fixture(scope="session")
def note() -> Callable[[str], None]:
    """Add a line to the summary at the end of the scenario, for figures that are of interest even if it passes."""
    return _NOTES.append


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out the cases that are marked as extended, unless LAB_EXTENDED is set."""
    extended = [item for item in items if item.get_closest_marker("extended") and not os.environ.get("LAB_EXTENDED")]
    items[:] = [item for item in items if item not in extended]
    config.hook.pytest_deselected(items=extended)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Print the tests' notes."""
    if _NOTES:
        terminalreporter.section("seen")
        for line in _NOTES:
            terminalreporter.line(line)
