# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a path becomes a TrustedPath, and which paths do not."""

from __future__ import annotations

import os
import pwd
import shutil
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import (
    account,
    with_account,
    with_rights_for,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import STATE_DIR
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.trusted_path import (
    UntrustedPathError,
    is_within,
    join,
    require_trusted,
    with_suffix,
)
from tests.unit.plugins.conftest import CHAIN_USER


@pytest.mark.parametrize("name", ["..", "/etc", "a/../..", "a\0"])
def test_a_name_cannot_escape_its_directory(name: str) -> None:
    with pytest.raises(UntrustedPathError):
        join(STATE_DIR, "chain", name)
    with pytest.raises(UntrustedPathError):
        with_suffix(STATE_DIR, f"/{name}")


def test_only_a_plain_path_that_root_alone_controls_is_trusted(public_dir: Path) -> None:
    (public_dir / "home").mkdir()
    assert require_trusted(f"{public_dir}/home/file") == f"{public_dir}/home/file"
    for path in ("file", f"{public_dir}/home/../file"):
        with pytest.raises(UntrustedPathError, match="Use an absolute path"):
            require_trusted(path)
    shutil.chown(public_dir / "home", CHAIN_USER)
    for path in (f"{public_dir}/home", f"{public_dir}/home/file"):
        with pytest.raises(UntrustedPathError, match=f"home belongs to user {CHAIN_USER}"):
            require_trusted(path)


def test_a_callback_has_root_only_for_a_path_that_the_account_cannot_redirect(public_dir: Path) -> None:
    chain, uid, path = account(CHAIN_USER, None), pwd.getpwnam(CHAIN_USER).pw_uid, f"{public_dir}/file"
    assert with_account(chain, path, lambda _path: os.geteuid()) == uid
    assert with_rights_for(path, chain, lambda _path: os.geteuid()) == 0
    shutil.chown(public_dir, CHAIN_USER)
    assert with_rights_for(path, chain, lambda _path: os.geteuid()) == uid


@pytest.mark.parametrize(
    ("path", "directory", "expected"),
    [("/a", "/a", True), ("/a/b", "/a/", True), ("/a", "/", True), ("/ab", "/a", False), ("/a", "/a/b", False)],
)
def test_a_directory_contains_itself_but_not_a_longer_name(path: str, directory: str, expected: bool) -> None:
    assert is_within(path, directory) is expected
