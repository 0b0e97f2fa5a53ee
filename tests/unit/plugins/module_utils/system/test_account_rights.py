# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""File operations as an account, and the paths in their error messages."""

from __future__ import annotations

import errno
import grp
import os
import shutil

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import FileError
from tests.unit.plugins.conftest import CHAIN_USER

ME = as_account.Account(os.geteuid(), os.getegid())


def test_new_files_do_not_depend_on_the_callers_umask(public_dir) -> None:
    shutil.chown(public_dir, CHAIN_USER)
    before = os.umask(0)
    try:
        account = as_account.account(CHAIN_USER, CHAIN_USER)
        as_account.as_account(account, lambda: os.mkdir(public_dir / "made"))
    finally:
        os.umask(before)
    assert (public_dir / "made").stat().st_mode & 0o777 == 0o755


@pytest.mark.parametrize(("mode", "is_root"), [(0o755, True), (0o777, False), (0o1777, False)])
def test_root_works_only_in_a_directory_that_the_account_cannot_write(public_dir, mode: int, is_root: bool) -> None:
    account, directory = as_account.account(CHAIN_USER, CHAIN_USER), public_dir / "shared"
    directory.mkdir()
    directory.chmod(mode)
    (directory / "file").touch()  # in a sticky directory, one entry owned by root proves nothing about the others
    assert as_account.rights_in(str(directory), account).uid == (0 if is_root else account.uid)


def test_empty_dir_removes_links_but_not_their_targets(tmp_path) -> None:
    assert not as_account.empty_dir(ME, str(tmp_path / "emptied"))
    for directory in ("kept", "emptied/inner"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "kept" / "file").touch()
    (tmp_path / "emptied" / "link").symlink_to(tmp_path / "kept")
    assert as_account.empty_dir(ME, str(tmp_path / "emptied"))
    assert list((tmp_path / "emptied").iterdir()) == [] and (tmp_path / "kept" / "file").exists()


@pytest.mark.parametrize(("refused_at", "where"), [("/srv/a", ""), ("/srv/a/b", " at /srv/a/b"), (None, "")])
def test_an_error_includes_the_failing_path_if_it_differs(refused_at: str | None, where: str) -> None:
    def work() -> None:
        raise OSError(errno.EACCES, "Permission denied", refused_at)

    with pytest.raises(FileError) as refused:
        as_account._name_path("created", "/srv/a", work)
    assert str(refused.value) == f"/srv/a cannot be created: Permission denied{where}"


def test_groups_are_names_or_numbers_and_may_be_missing() -> None:
    known = grp.getgrgid(0).gr_name
    assert as_account.group_ids(["4711", known, "no-such-group"]) == [4711, 0]
