# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the test that preflight, a rolling upgrade and resume apply to a new binary."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._binary_test.binary_test import start_test
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.assumptions import (
    ASSUMPTIONS,
    describe_guard_failure,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import TrustedPath
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.host_facts import BinaryReport
from lab.retries import count_attempts
from lab.testkit.imitations import Release, imitate, is_standin

from .node import Bench

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can create the sandbox")


def examine(binary: Path, **profile: object) -> BinaryReport:
    node = {"unit": "ev-node", "binary": str(binary), "user": "nobody", "group": None, **profile}
    with start_test(node, "127.0.0.2", "", TrustedPath(str(binary))) as wait_for_report:
        return wait_for_report()


def examine_until(failures: set[str], binary: Path, **profile: object) -> BinaryReport:
    """Repeat the test if a busy machine has left it incomplete, or has delayed an early block."""
    for _attempt in count_attempts(f"the binary test of {binary.name}", 4):
        report = examine(binary, **profile)
        if not report["untested"] and failures <= set(report["failed"]):
            break
    assert set(report["failed"]) == failures, report
    return report


@pytest.fixture
def standin(bench: Bench) -> Path:
    if not is_standin(bench.binary):
        pytest.skip("not applicable: only the stand-in imitates other releases")
    return bench.binary


@pytest.mark.usefixtures("needs_kv_endpoint")
def test_every_assumption_holds(bench: Bench) -> None:
    report = examine_until(set(), bench.binary, application_flags=[*bench.start_args, "--kv-endpoint=127.0.0.2:9090"])
    assert sorted(report["passed"]) == sorted(ASSUMPTIONS), report


@pytest.mark.parametrize(
    ("release", "failures"),
    [
        (Release.QUIET, {"block-timer", "da-polling", "log-lines"}),
        (Release.ENCODED, {"raft-log"}),
        (Release.RENAMED, {"raft-log", "raft-directory"}),
    ],
)
def test_a_release_that_breaks_the_guard_is_found(
    standin: Path, tmp_path: Path, release: Release, failures: set[str]
) -> None:
    assert describe_guard_failure(examine_until(failures, imitate(standin, release, tmp_path)))


def test_a_binary_that_needs_the_host_is_untested(standin: Path, tmp_path: Path) -> None:
    report = examine(imitate(standin, Release.ENCODED, tmp_path, untestable=True))
    assert not report["failed"]
    assert report["untested"] == ["it exited in the sandbox (Error: stat /var/lib: no such file or directory)"]


def test_the_value_of_a_rejected_flag_is_not_quoted(standin: Path) -> None:
    (reason,) = examine(standin, application_flags=["--kv-endpoint=from-the-vault"])["untested"]
    assert "address <hidden>" in reason


def test_only_the_files_of_an_evm_node_are_tested(standin: Path, tmp_path: Path) -> None:
    flags = ["--evm.jwt-secret-file=/home/chain/jwt", f"--evm.genesis-hash=0x{'1' * 64}"]
    profile = {"application_flags": flags, "execution": {"eth_url": "http://localhost:8545"}}
    report = examine(standin, **profile)
    assert (report["passed"], report["untested"]) == (["raft-log", "raft-directory"], []), report
    assert describe_guard_failure(examine(imitate(standin, Release.RENAMED, tmp_path), **profile))


def test_renamed_fields_are_found(standin: Path, tmp_path: Path) -> None:
    content = standin.read_bytes().replace(b"is_leader", b"is_master").replace(b"LastVoteCand", b"LastVotedFor")
    (tmp_path / "changed").write_bytes(content.replace(b"Header Store", b"Header Cache"))
    examine_until({"role", "raft-vote", "header-store"}, tmp_path / "changed")


def test_a_renamed_raft_setting_is_found(standin: Path, tmp_path: Path) -> None:
    (tmp_path / "changed").write_bytes(standin.read_bytes().replace(b"trailing_logs", b"retained_logs"))
    assert examine(tmp_path / "changed")["missing_settings"] == ["raft.trailing_logs"]
