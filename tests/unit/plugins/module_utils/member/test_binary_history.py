# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import hashlib
import json
import os
import time
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import binary_history
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.binary_states import record_binaries
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd
from tests.unit.plugins.conftest import USER


def checksum(content):
    return hashlib.sha256(content).hexdigest()


@pytest.fixture
def unit(monkeypatch):
    """The properties of a node that was started after every change to its binary, and has stopped."""
    properties = {"MainPID": "0", systemd.STARTED: str(int((time.monotonic() + 3600) * 1e6))}
    monkeypatch.setattr(systemd, "show", lambda *_arguments: properties)
    monkeypatch.setattr(binary_history.mode, "current", lambda *_arguments: "raft")
    return properties


@pytest.fixture
def ask(public_dir, unit):
    (public_dir / "node").write_bytes(b"old")
    profile = {"unit": "", "binary": str(public_dir / "node"), "user": USER, "group": None}

    def has_run(content, check=False):
        member = Member(profile, {}, "node-1", state_dir=str(public_dir))
        return record_binaries(member, check, program_sha256=checksum(content)).returned["has_run"]

    return has_run


def test_the_previous_binary_is_known_after_an_upgrade(ask, public_dir):
    assert not ask(b"new")
    (public_dir / "node").write_bytes(b"new")
    assert ask(b"new") and ask(b"old")


def test_check_mode_leaves_no_record(ask, public_dir):
    assert not ask(b"new", check=True)
    assert not (public_dir / "binaries.json").exists()


def test_the_binary_of_an_unfinished_upgrade_does_not_count(ask, public_dir):
    (public_dir / "node").rename(public_dir / f"node.before-{checksum(b'new')[:12]}")
    (public_dir / "node").write_bytes(b"new")
    assert ask(b"old") and not ask(b"new")


def test_a_binary_that_was_installed_after_the_start_does_not_count(ask, unit):
    unit[systemd.STARTED] = "1"
    assert not ask(b"old")


def test_the_binary_of_the_process_counts_after_its_file_was_replaced(ask, unit, monkeypatch):
    unit.update({"MainPID": str(os.getpid()), systemd.STARTED: "1"})
    monkeypatch.setattr(binary_history, "with_account", lambda _account, path, work: work(path))
    assert ask(Path("/proc/self/exe").read_bytes())


def test_the_binary_of_an_earlier_releases_seal_is_taken_over(ask, public_dir):
    (public_dir / "application.json").write_text(json.dumps({"binary_sha256": checksum(b"first")}))
    (public_dir / "binaries.json").write_text("{damaged")
    assert not ask(b"new")
    (public_dir / "application.json").write_text(json.dumps({"binary_sha256": checksum(b"new")}))
    assert ask(b"first") and not ask(b"new")
