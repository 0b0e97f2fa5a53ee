# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's home moves with one rename, and root follows no link of its account."""

from __future__ import annotations

import dataclasses
import os
import subprocess
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import home as adopt_home
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.record import AdoptError, Home

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="gives files to another account")


@pytest.fixture
def home(tmp_path: Path) -> Home:
    """The home of a node that runs, and the empty directory of the unit's account."""
    before = tmp_path / "user" / ".chain"
    (before / "data").mkdir(parents=True)
    (before / "data" / "000001.vlog").write_text("blocks")
    (tmp_path / "unit").mkdir()
    return Home(str(before), str(tmp_path / "unit" / "home"), before.stat().st_ino, os.geteuid(), os.getegid())


def test_only_one_path_leads_to_the_store(home: Home) -> None:
    adopt_home.move_to_unit(home)
    adopt_home.close_old_path(home, "moved")
    assert adopt_home.place(home) == adopt_home.AFTER
    # A node that creates a missing home cannot create one here.
    with pytest.raises(FileNotFoundError):
        os.makedirs(f"{home.before}/data", exist_ok=True)
    with pytest.raises(FileExistsError):
        os.makedirs(home.before)
    adopt_home.move_back(home, "run")
    assert adopt_home.place(home) == adopt_home.BEFORE
    assert (Path(home.before) / "data" / "000001.vlog").read_text() == "blocks"
    assert not os.path.lexists(home.after)


def test_a_directory_created_at_the_old_path_is_renamed_in_a_rollback(home: Home) -> None:
    """A container engine creates the missing source of a bind mount."""
    adopt_home.move_to_unit(home)
    os.makedirs(f"{home.before}/config")
    adopt_home.move_back(home, "run")
    assert adopt_home.place(home) == adopt_home.BEFORE
    assert os.path.isdir(f"{home.before}.run/config")


def test_another_directory_at_the_path_of_the_home_stays_there(home: Home) -> None:
    os.rename(home.before, f"{home.before}.away")
    os.mkdir(home.before)
    with pytest.raises(AdoptError, match="the directory was replaced"):
        adopt_home.move_to_unit(home)
    assert os.path.isdir(home.before)
    with pytest.raises(AdoptError, match=r"home is neither at .* nor at"):
        adopt_home.place(home)


def test_a_link_in_the_path_of_the_home_is_not_followed(home: Home, tmp_path: Path) -> None:
    os.rename(tmp_path / "user", tmp_path / "real")
    os.symlink(tmp_path / "real", tmp_path / "user")
    with pytest.raises(OSError, match="Not a directory"):
        adopt_home.move_to_unit(home)


@needs_root
def test_a_home_on_another_file_system_is_not_moved(home: Home, tmp_path: Path) -> None:
    assert adopt_home.rename_problem(home.before, home.after) == ""
    assert "different file systems" in adopt_home.rename_problem(home.before, "/dev/shm/home")
    assert adopt_home.rename_problem("/dev/shm", str(tmp_path / "home")).startswith("/dev/shm is a mount point")


@needs_root
def test_an_existing_destination_is_not_replaced(home: Home) -> None:
    """An empty directory is what an operator creates for it."""
    os.mkdir(home.after)
    assert adopt_home.rename_problem(home.before, home.after) == ""
    Path(home.after, "file").touch()
    assert f"{home.after} already exists" in adopt_home.rename_problem(home.before, home.after)


@needs_root
def test_the_same_inode_on_another_device_is_another_directory(home: Home, tmp_path: Path) -> None:
    """Inode numbers are unique only within a device."""
    other = tmp_path / "other"
    other.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100k", "tmpfs", other], check=True)
    try:
        home = dataclasses.replace(home, before=str(other), inode=other.stat().st_ino)
        with pytest.raises(AdoptError, match=r"home is neither at .* nor at"):
            adopt_home.place(home)
    finally:
        subprocess.run(["umount", other], check=True)
