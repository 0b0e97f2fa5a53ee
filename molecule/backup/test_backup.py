# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups of a running cluster: archives of a home, and the playbook."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Callable

import pytest

from lab import execution, machine, traffic
from lab.execution.traffic import Sender
from lab.settings import Host, Settings
from lab.testkit import history
from lab.testkit.playbook import Controller

HOSTS = 3
EXECUTION = os.environ.get("LAB_EXECUTION", "")
SETTINGS = {"evnode_execution_service": execution.UNIT if EXECUTION else ""}


def shell(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-ec", script]).stdout


@pytest.fixture(scope="module")
def cluster(lab: Settings, controller: Controller) -> Settings:
    outcome = controller.run("migrate")
    assert outcome.code == 0, outcome.errors()
    return lab


def test_an_archive_of_each_home_has_the_blocks_and_the_configuration(cluster: Settings) -> None:
    for host in cluster.hosts:
        listing = shell(host, f"tar cSf - -C {cluster.layout.home} . | tar tvf -")
        assert re.search(r"^-.* \./data\.store/\S+$", listing, re.MULTILINE)
        assert re.search(r"^-rw------- .* \./config/evnode\.yaml\.backup$", listing, re.MULTILINE)


@pytest.mark.skipif(not os.environ.get("EVNODE_BINARY"), reason="the stand-in node has no command unsafe-clean")
def test_the_old_configuration_can_neither_delete_nor_open_the_store(cluster: Settings) -> None:
    layout = cluster.layout
    for host in cluster.hosts:
        # As root, and with the old db_path, whatever evnode.yaml says.
        old = ["--home", layout.home, "--evnode.db_path=data"]
        cleaned = machine.execute(host, [layout.binary, "unsafe-clean", "--home", "/root/old"], check=False)
        assert cleaned.returncode == 0, "the command has to work on another home for this test to mean anything"
        shell(host, f"mkdir -p /root/old/config; ln -s {layout.home}/data /root/old/data")
        cleaned = machine.execute(host, [layout.binary, "unsafe-clean", "--home", "/root/old"], check=False)
        assert cleaned.returncode != 0 and "not a directory" in cleaned.stderr
        assert shell(host, f"find {layout.home}/data.store -name MANIFEST")
        if not EXECUTION:
            start = [layout.binary, "start", *old, f"--evnode.signer.passphrase_file={layout.passphrase_file}"]
            started = machine.execute(host, ["timeout", "20", *start], check=False)
            assert started.returncode == 1 and f"{layout.home}/data" in started.stderr, started.stderr


def test_a_backup_under_traffic_changes_no_leader(
    cluster: Settings, controller: Controller, note: Callable[[str], None]
) -> None:
    lab, first = cluster, cluster.hosts[0]
    before, begin = history.leaders(lab), history.height(lab, first) or 0
    if not EXECUTION:
        traffic.start(lab, first.name, 20)
    with Sender(first) if EXECUTION else contextlib.nullcontext():
        outcome = controller.run("backup", "--tags", "backup")
    assert outcome.code == 0, outcome.errors()
    assert "does NOT contain the signing key" in outcome.text
    assert history.leaders(lab) == before
    note(f"backup: {outcome.seconds:.0f} s, longest block interval {history.max_block_gap_s(lab, first, begin):.2f} s")
    name, path = re.findall(r"to (node-\d):(/\S+\d)\.", outcome.text)[0]
    shell(lab.host(name), f"cd {path}; sha256sum --check --quiet SHA256SUMS; test ! -e secrets")
    traffic.stop(lab)
