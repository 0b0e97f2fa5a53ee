# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Root trusts nothing that another account can write, and no path that it can redirect."""

from __future__ import annotations

import grp
import os
import struct
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import trust
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

if t.TYPE_CHECKING:
    from collections.abc import Iterator

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="files of several owners need root")

CHAIN = Account(61001, 61001, (61001, 61010))


@pytest.fixture
def etc() -> Iterator[Path]:
    """A world-traversable directory owned by root, containing a file owned by root."""
    with tempfile.TemporaryDirectory(prefix="trust-", dir="/run") as name:
        Path(name).chmod(0o755)
        (Path(name) / "node.env").write_text("A=1\n")
        yield Path(name)


def reason(path: Path, who: Account | None = CHAIN) -> str:
    exposure = trust.exposure(str(path), who)
    return exposure.reason if exposure else ""


def test_a_file_of_root_in_a_directory_of_root_is_trusted(etc: Path) -> None:
    assert reason(etc / "node.env") == reason(etc / "later/node.env") == reason(etc) == ""
    (etc / "link").symlink_to("node.env")
    assert reason(etc / "link") == ""
    for name in ("node.env/below", "a" * 300, "a\0b"):
        assert reason(etc / name) == ""


def test_a_file_that_the_account_owns_is_untrusted_whatever_its_mode(etc: Path) -> None:
    os.chown(etc / "node.env", CHAIN.uid, 0)
    (etc / "node.env").chmod(0o400)
    assert reason(etc / "node.env") == f"{etc}/node.env belongs to user 61001"
    assert trust.exposure(str(etc / "node.env"), CHAIN, content=False) is None
    assert reason(etc / "node.env", Account(0, 0)) == ""


@pytest.mark.parametrize(
    ("group", "mode", "expected"),
    [
        (61010, 0o660, "group 61010 can write to {}"),
        (61010, 0o640, ""),
        (61011, 0o660, ""),
        (0, 0o602, "every account can write to {}"),
    ],
)
def test_group_and_world_permissions_count(etc: Path, group: int, mode: int, expected: str) -> None:
    path = etc / "node.env"
    os.chown(path, 0, group)
    path.chmod(mode)
    assert reason(path) == expected.format(path)


@pytest.mark.parametrize(
    ("tag", "number", "rights", "expected"),
    [
        (0x02, 61001, 6, "an ACL lets user 61001 write to {}"),
        (0x08, 61010, 6, "group 61010 can write to {}"),
        (0x02, 61001, 4, ""),
        (0x02, 61002, 6, ""),
    ],
)
def test_acls_count(etc: Path, tag: int, number: int, rights: int, expected: str) -> None:
    path, nobody = etc / "node.env", 0xFFFFFFFF
    entries = [(0x01, 6, nobody), (tag, rights, number), (0x04, 4, nobody), (0x10, 6, nobody), (0x20, 4, nobody)]
    entries.sort(key=lambda entry: entry[0])
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries)
    os.setxattr(path, "system.posix_acl_access", acl)
    assert reason(path) == expected.format(path)


def test_a_writable_parent_directory_counts(etc: Path) -> None:
    home = etc / "home"
    (home / "config").mkdir(parents=True)
    (home / "config/node.env").touch()
    os.chown(home, CHAIN.uid, CHAIN.gid)
    (etc / "link").symlink_to(home / "config/node.env")
    for path in (home / "config/node.env", home / "absent", etc / "link", home / "../node.env"):
        assert reason(path) == f"{home} belongs to user 61001"


def test_a_file_of_the_account_in_an_inaccessible_directory_is_untrusted(etc: Path) -> None:
    closed = etc / "closed"
    closed.mkdir(mode=0o700)
    (closed / "node.env").touch()
    os.chown(closed / "node.env", CHAIN.uid, CHAIN.gid)  # it may have the file open, or a hard link to it
    assert reason(closed / "node.env") == f"{closed}/node.env belongs to user 61001"


def test_the_account_cannot_replace_roots_entries_in_a_sticky_directory(etc: Path) -> None:
    shared = etc / "shared"
    shared.mkdir()
    shared.chmod(0o1777)
    for name, owner in (("roots", 0), ("chains", CHAIN.uid), ("others", 61002)):
        (shared / name).touch()
        os.chown(shared / name, owner, owner)
    assert reason(shared / "roots") == reason(shared / "others") == ""
    assert reason(shared / "chains") == f"{shared}/chains belongs to user 61001"
    assert reason(shared / "new") == f"every account can write to {shared}"
    assert reason(shared / "others", None) == f"{shared}/others belongs to user 61002"


def test_links_of_the_account_and_loops_are_untrusted(etc: Path) -> None:
    (etc / "link").symlink_to("node.env")
    os.chown(etc / "link", CHAIN.uid, CHAIN.gid, follow_symlinks=False)
    (etc / "loop").symlink_to("loop")
    assert reason(etc / "link") == f"{etc}/link belongs to user 61001"
    assert "is a symbolic link loop" in reason(etc / "loop")


def test_root_only_means_no_other_account_and_no_group_with_members(etc: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = etc / "node.env"
    assert reason(path, None) == ""
    path.chmod(0o664)
    os.chown(path, 0, 61010)
    assert reason(path, None) == ""  # like Debian's staff group, which has no members
    monkeypatch.setattr(grp, "getgrgid", lambda gid: grp.struct_group(("deploy", "x", gid, ["alice"])))
    assert reason(path, None) == f"group deploy can write to {path}"
    monkeypatch.undo()
    os.chown(path, 0, 0)
    assert reason(path, None) == "", "only root is in its group"
