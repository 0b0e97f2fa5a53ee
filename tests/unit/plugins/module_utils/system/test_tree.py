# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changing the owner of a tree that an account controls affects nothing outside it and leaves others no access."""

from __future__ import annotations

import os
import pwd
import stat
import struct
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import tree
from tests.unit.plugins.conftest import CHAIN_USER

NEW = 4321


@pytest.fixture
def home(public_dir: Path) -> Path:
    """The node account's home, with its signing key."""
    home = public_dir / "home"
    for path in (home, home / "config", home / "data"):
        path.mkdir()
    (home / "config" / "signer.json").write_text("the signing key")
    (home / "config" / "signer.json").chmod(0o600)
    subprocess.run(["chown", "-R", f"{CHAIN_USER}:{CHAIN_USER}", home], check=True)
    return home


def acl_for(uid: int) -> bytes:
    """Return the extended attribute that ``setfacl -m u:UID:rwx`` stores."""
    entries = [(0x01, 7, -1), (0x02, 7, uid), (0x04, 0, -1), (0x10, 7, -1), (0x20, 0, -1)]
    packed = (struct.pack("<HHI", tag, rights, who & 0xFFFFFFFF) for tag, rights, who in entries)
    return struct.pack("<I", 2) + b"".join(packed)


def test_the_former_owner_loses_all_access(home: Path, as_chain: t.Callable[[t.Sequence[str | Path]], None]) -> None:
    """As the owner it could have set ACLs, which new files inherit, and world permissions."""
    chain, key = pwd.getpwnam(CHAIN_USER).pw_uid, home / "config" / "signer.json"
    for path in (home, home / "config", home / "data", key):
        os.setxattr(path, "system.posix_acl_access", acl_for(chain))
    (home / "data" / "open").touch()
    (home / "data" / "open").chmod(0o666)
    os.chown(home / "data" / "open", chain, chain)
    os.setxattr(home / "data", "system.posix_acl_default", acl_for(chain))
    tree.chown_tree(str(home), NEW, NEW)
    new_file = home / "data" / "new"
    new_file.touch()
    for argv in (["cat", key], ["touch", home / "data" / "x"], ["cat", new_file], ["ls", home]):
        with pytest.raises(subprocess.CalledProcessError):
            as_chain([*argv])
    # Otherwise removing the ACL would turn its mask into the group's permissions.
    assert stat.S_IMODE(key.stat().st_mode) == 0o700
    assert stat.S_IMODE((home / "data" / "open").stat().st_mode) == 0o660
    assert os.listxattr(home / "data") == []


def test_links_change_owner_and_are_not_followed(home: Path, public_dir: Path) -> None:
    outside = public_dir / "shadow"
    outside.write_text("root's")
    (home / "data" / "link").symlink_to(outside)
    os.chown(home / "data" / "link", pwd.getpwnam(CHAIN_USER).pw_uid, 0, follow_symlinks=False)
    tree.chown_tree(str(home), NEW, NEW)
    assert (home / "data" / "link").lstat().st_uid == NEW
    assert outside.stat().st_uid == 0


def _device(entry: Path) -> None:
    os.mknod(entry, stat.S_IFCHR | 0o600, os.makedev(1, 3))


def _hard_link(entry: Path) -> None:
    other = entry.parents[2] / "other"
    other.write_text("root's")
    os.link(other, entry)


def _file_of_root(entry: Path) -> None:
    """The account can move such a file into its home if root wrote it to one of the account's directories."""
    entry.write_text("root's")


def _deep(entry: Path) -> None:
    for _level in range(tree._MAX_DEPTH):
        entry.mkdir()
        entry = entry / "a"


@pytest.mark.parametrize(
    ("make", "reason"),
    [
        (_device, "a device"),
        (_hard_link, "a hard link"),
        (_file_of_root, "an entry owned by user root"),
        (_deep, "are nested more than"),
    ],
)
def test_a_foreign_entry_is_rejected_by_name(home: Path, make: t.Callable[[Path], None], reason: str) -> None:
    """A container may create devices, and its root user is not the host's."""
    entry = home / "data" / "entry"
    make(entry)
    owner = entry.lstat().st_uid
    if make is _deep:
        subprocess.run(["chown", "-R", CHAIN_USER, home], check=True)
        with pytest.raises(tree.TreeError, match=reason):
            tree.find_unsuitable_entry(str(home))
        return
    assert reason in tree.find_unsuitable_entry(str(home))
    assert str(entry) in tree.find_unsuitable_entry(str(home))
    with pytest.raises(tree.TreeError, match="Cannot change the owner of"):
        tree.chown_tree(str(home), NEW, NEW)
    tree.chown_tree(str(home), NEW, NEW, former=[pwd.getpwnam(CHAIN_USER).pw_uid], keeps_unsuitable=True)
    assert entry.lstat().st_uid == owner
    assert (home / "config" / "signer.json").stat().st_uid == NEW


@pytest.mark.parametrize("kind", ["directory", "file", "tmpfs"])
def test_a_mount_in_a_tree_is_refused(home: Path, public_dir: Path, kind: str) -> None:
    """It would stay in the moved tree only until the next boot, which would find an empty directory."""
    source, target = public_dir / "a source", home / "data" / "a mount"
    for path in (source, target):
        path.touch() if kind == "file" else path.mkdir()
        os.chown(path, pwd.getpwnam(CHAIN_USER).pw_uid, 0)
    subprocess.run(["mount", "--types=tmpfs" if kind == "tmpfs" else "--bind", source, target], check=True)
    try:
        assert f"a mount point or a subvolume ({target})" in tree.find_unsuitable_entry(str(home))
        with pytest.raises(tree.TreeError, match="a mount point"):
            tree.chown_tree(str(home), NEW, NEW)
    finally:
        subprocess.run(["umount", target], check=True)
    assert source.stat().st_uid != NEW


def test_an_immutable_file_is_detected_in_advance(home: Path) -> None:
    key = home / "config" / "signer.json"
    if subprocess.run(["chattr", "+i", key], stderr=subprocess.DEVNULL).returncode:
        pytest.skip("not applicable: the file system has no immutable files")
    try:
        assert f"run chattr -i -a {key}" in tree.find_unsuitable_entry(str(home))
    finally:
        subprocess.run(["chattr", "-i", key], check=True)


def test_chown_applies_to_the_checked_inode_even_if_the_name_is_swapped(
    home: Path, public_dir: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Just before the chown, the account replaces its own file with a hard link to a file owned by root."""
    roots, key, give = public_dir / "roots", home / "config" / "signer.json", tree._chown_entry
    roots.write_text("root's")

    def exchange_and_give(entry: tree.Entry, uid: int, gid: int) -> None:
        if entry.path == str(key):
            key.rename(public_dir / "looked-at")
            os.link(roots, key)
        give(entry, uid, gid)

    monkeypatch.setattr(tree, "_chown_entry", exchange_and_give)
    tree.chown_tree(str(home), NEW, NEW)
    assert (public_dir / "looked-at").stat().st_uid == NEW
    assert roots.stat().st_uid == 0
