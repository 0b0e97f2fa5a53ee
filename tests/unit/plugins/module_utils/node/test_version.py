# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The ev-node version of a binary."""

from __future__ import annotations

import hashlib
import os
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import version
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.new_binary import (
    evaluate_report,
    read_version,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_user import Outcome
from tests.unit.plugins.conftest import USER, write_script


@pytest.fixture(autouse=True)
def _tested_range(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(version, "OLDEST_TESTED", "1.1.1")
    monkeypatch.setattr(version, "NEWEST_TESTED", "1.2.3")


@pytest.mark.parametrize(
    ("texts", "older", "newer"),
    [
        ("v1.1.1 1.2.3 v1.2.3-rc.1 v1.2.3+build.5 v1.1.1-dirty v1.1.1-4-gabc1234 v1.2.3-4-gabc1234", False, False),
        ("v1.2.4 v1.10.0 v2.0.0 v1.3.0-rc.1 apps/evm/v1.3.0 v1.2.4-0.20260101000000-abcdef123456", False, True),
        ("v1.1.0 v1.0.0-rc.1 v1.1.1-beta.2 v0.14.1", True, False),
        ("dev main 9abc123 v2 1.2 v9.9.9.9 ٩.٩.٩", False, False),
    ],
)
def test_comparison_with_the_tested_range(texts: str, older: bool, newer: bool) -> None:
    for text in texts.split():
        assert (text, version.is_older(text), version.is_newer(text)) == (text, older, newer)


def build_info(required: str, *, replaced: bool = False) -> bytes:
    module = "dep\tgithub.com/evstack/ev-node"
    rest = "\n=>\t../..\t(devel)\t" if replaced else "\th1:abc="
    return f"\0\n{module}/core\tv7.0.0\th1:a=\n{module}\t{required}{rest}\n".encode()


@pytest.mark.parametrize(
    ("content", "stamp", "expected"),
    [
        pytest.param(b"", None, None, id="unstamped"),
        pytest.param(b"x", "dev", None, id="odd stamp"),
        pytest.param(b"x", "v1.3.0", "v1.3.0", id="stamp only"),
        pytest.param(build_info("v1.2.0"), "v5.0.0", "v1.2.0", id="application with its own version"),
        pytest.param(build_info("v1.1.0", replaced=True), "v1.1.1", "v1.1.1", id="replaced module, stamped"),
        pytest.param(build_info("v1.1.0", replaced=True), None, None, id="lower bound that says nothing"),
        pytest.param(build_info("v1.3.0", replaced=True), None, "v1.3.0", id="lower bound that is newer"),
        pytest.param(build_info("v0.0.0-20260101000000-abcdef123456"), None, None, id="untagged commit"),
    ],
)
def test_source_of_the_version(tmp_path: Path, content: bytes, stamp: str | None, expected: str | None) -> None:
    def run(*_arguments: t.Any, **_options: t.Any) -> Outcome:
        return Outcome(0, "", f"\nevolve version:  {stamp}\n") if stamp else Outcome(1, "git SHA not set")

    (tmp_path / "node").write_bytes(content)
    assert version.read(str(tmp_path / "node"), USER, Account(os.geteuid(), os.getegid()), run) == expected


@pytest.mark.parametrize(("stamp", "warning"), [("v1.3.0", "newer"), ("v1.0.0", "older"), ("v1.2.3", ""), ("", "")])
def test_restart_warns_about_an_untested_binary(public_dir: Path, stamp: str, warning: str) -> None:
    old = write_script(public_dir / "bin" / "node", "exit 1")
    new = write_script(public_dir / "new", f"echo 'evolve version:  {stamp}'")
    member: t.Any = types.SimpleNamespace(
        profile={"unit": "", "binary": str(old), "user": USER, "group": None},
    )
    sha256 = hashlib.sha256(new.read_bytes()).hexdigest()
    report: t.Any = {"missing_settings": [], "passed": [], "failed": {}, "untested": []}
    text = evaluate_report(report, read_version(member, str(new), sha256), allow_unguarded=False)
    assert f"{stamp}, which is {warning}" in str(text) if warning else text is None
    assert new.exists() and "exit 1" in old.read_text()
    assert list(old.parent.iterdir()) == [old]
