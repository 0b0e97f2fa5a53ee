# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's home moves by one rename, and root follows nothing that its account has put in the way."""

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
    adopt_home.take(home)
    adopt_home.close_old_path(home, "moved")
    assert adopt_home.place(home) == adopt_home.AFTER
    # A program that makes its home where it is missing does not make one here.
    with pytest.raises(FileNotFoundError):
        os.makedirs(f"{home.before}/data", exist_ok=True)
    with pytest.raises(FileExistsError):
        os.makedirs(home.before)
    adopt_home.give_back(home, "run")
    assert adopt_home.place(home) == adopt_home.BEFORE
    assert (Path(home.before) / "data" / "000001.vlog").read_text() == "blocks"
    assert not os.path.lexists(home.after)


def test_a_directory_that_was_made_in_the_old_place_is_kept_beside_the_home(home: Home) -> None:
    """A container engine makes a directory that it finds missing."""
    adopt_home.take(home)
    os.makedirs(f"{home.before}/config")
    adopt_home.give_back(home, "run")
    assert adopt_home.place(home) == adopt_home.BEFORE
    assert os.path.isdir(f"{home.before}.run/config")


def test_another_directory_at_the_path_of_the_home_stays_there(home: Home) -> None:
    os.rename(home.before, f"{home.before}.away")
    os.mkdir(home.before)
    with pytest.raises(AdoptError, match="the directory was replaced"):
        adopt_home.take(home)
    assert os.path.isdir(home.before)
    with pytest.raises(AdoptError, match=r"home is neither at .* nor at"):
        adopt_home.place(home)


def test_a_link_on_the_way_to_the_home_is_not_followed(home: Home, tmp_path: Path) -> None:
    os.rename(tmp_path / "user", tmp_path / "real")
    os.symlink(tmp_path / "real", tmp_path / "user")
    with pytest.raises(OSError, match="Not a directory"):
        adopt_home.take(home)


@needs_root
def test_a_home_on_another_file_system_is_not_moved(home: Home, tmp_path: Path) -> None:
    assert adopt_home.obstacle(home.before, home.after) == ""
    assert "different file systems" in adopt_home.obstacle(home.before, "/dev/shm/home")
    assert adopt_home.obstacle("/dev/shm", str(tmp_path / "home")).startswith("/dev/shm is a mount point")


@needs_root
def test_something_in_the_new_place_is_not_replaced(home: Home) -> None:
    """An empty directory is what an operator creates for it."""
    os.mkdir(home.after)
    assert adopt_home.obstacle(home.before, home.after) == ""
    Path(home.after, "file").touch()
    assert f"{home.after} already exists" in adopt_home.obstacle(home.before, home.after)


@needs_root
def test_the_same_number_on_another_device_is_another_directory(home: Home, tmp_path: Path) -> None:
    """Numbers are unique on one device only."""
    other = tmp_path / "other"
    other.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100k", "tmpfs", other], check=True)
    try:
        home = dataclasses.replace(home, before=str(other), inode=other.stat().st_ino)
        with pytest.raises(AdoptError, match=r"home is neither at .* nor at"):
            adopt_home.place(home)
    finally:
        subprocess.run(["umount", other], check=True)
