# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which account replaces the node's binary, and what an account that can write to its directory can gain."""

from __future__ import annotations

import hashlib
import os
import pwd
import shutil
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import binary_upgrade
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import CHAIN_USER

if t.TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    AsChain = Callable[[t.Sequence[str | Path]], None]

NEW = "the new program"
SHA256 = hashlib.sha256(NEW.encode()).hexdigest()


class Host:
    """A directory with the node's binary, and root's copy of a new binary."""

    def __init__(self, base: Path) -> None:
        self.directory, self.copy = base / "bin", base / "copy"
        self.directory.mkdir()
        self.program = self.directory / "evnode"
        self.program.write_text("the old program")
        self.copy.write_text(NEW)
        self.copy.chmod(0o600)
        profile = {"unit": "", "binary": str(self.program), "user": CHAIN_USER, "group": CHAIN_USER}
        self.member, self.sha256 = Member(profile, {}, "node-2"), SHA256

    def upgrade(self) -> binary_upgrade.Upgrade:
        upgrade = binary_upgrade.plan_upgrade(self.member, str(self.copy), self.sha256)
        assert upgrade
        return upgrade


@pytest.fixture
def host(public_dir: Path) -> Host:
    return Host(public_dir)


@pytest.mark.parametrize("owner", ["root", CHAIN_USER, "nobody"])
def test_a_binary_is_replaced_by_the_owner_of_its_directory(host: Host, owner: str) -> None:
    shutil.chown(host.directory, owner)
    upgrade = host.upgrade()
    upgrade.write_staged()
    upgrade.swap()
    status = host.program.stat()
    assert (pwd.getpwuid(status.st_uid).pw_name, status.st_mode & 0o7777) == (owner, 0o755)
    assert host.program.read_text() == NEW
    upgrade.undo()
    upgrade.clean()
    assert {path.name: path.read_text() for path in host.directory.iterdir()} == {"evnode": "the old program"}


def test_a_root_owned_directory_that_others_can_change_is_refused(host: Host) -> None:
    shutil.chown(host.directory, "root", pwd.getpwnam("nobody").pw_gid)
    host.directory.chmod(0o775)
    with pytest.raises(
        binary_upgrade.UpgradeError, match=rf"can write to {host.directory}\. Run 'chmod g-w {host.directory}'"
    ):
        host.upgrade()
    assert [path.name for path in host.directory.iterdir()] == ["evnode"]


@pytest.mark.parametrize("moment", ["before the run", "before the swap"])
def test_the_account_cannot_redirect_the_write_to_a_root_owned_file(
    public_dir: Path, host: Host, as_chain: AsChain, moment: str
) -> None:
    victim = public_dir / "passwd"
    victim.write_text("root:x:0:0")
    shutil.chown(host.directory, CHAIN_USER)

    def redirect() -> None:
        as_chain(["mv", host.program, host.directory / "real"])
        as_chain(["ln", "-s", victim, host.program])

    if moment == "before the run":
        redirect()
        with pytest.raises(HaError, match="Permission denied"):
            host.upgrade().write_staged()
    else:
        upgrade = host.upgrade()
        upgrade.write_staged()
        redirect()
        upgrade.swap()
    assert (victim.read_text(), os.stat(victim).st_uid) == ("root:x:0:0", 0)


def test_only_the_uploaded_binary_is_installed(host: Host, as_chain: AsChain) -> None:
    shutil.chown(host.directory, CHAIN_USER)
    upgrade = host.upgrade()
    upgrade.write_staged()
    as_chain(["cp", "/dev/null", f"{host.program}.next"])
    with pytest.raises(HaError, match="does not have the expected checksum"):
        upgrade.swap()
    assert host.program.read_text() == "the old program"


def test_a_new_binary_is_synced_before_it_is_renamed(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    done: list[tuple[str, int]] = []
    sync, rename = os.fsync, os.rename

    def watched_sync(fd: int) -> None:
        sync(fd)
        done.append(("sync", os.fstat(fd).st_ino))

    def watched_rename(source: str, target: str) -> None:
        done.append((os.path.basename(target), os.stat(source).st_ino))
        rename(source, target)

    monkeypatch.setattr(os, "fsync", watched_sync)
    monkeypatch.setattr(os, "rename", watched_rename)
    upgrade = host.upgrade()
    upgrade.write_staged()
    upgrade.swap()
    number = host.program.stat().st_ino
    assert [name for name, inode in done if inode == number] == ["sync", "evnode.next", "evnode"]
    assert done[-1] == ("sync", host.directory.stat().st_ino)


@pytest.mark.parametrize("own", ["evnode.before", "evnode.before-christmas"])
def test_the_announced_file_is_the_last_good_binary_until_the_upgrade_is_complete(host: Host, own: str) -> None:
    (host.directory / own).write_text("the operator's")
    for content in (NEW, "another program", NEW):
        host.copy.write_text(content)
        host.sha256 = hashlib.sha256(content.encode()).hexdigest()
        arguments = (host.member, str(host.copy), host.sha256)
        announced, upgrade = binary_upgrade.read_binaries(*arguments)["last_good"], host.upgrade()
        upgrade.write_staged()
        upgrade.swap()
        assert announced and announced == binary_upgrade.read_binaries(*arguments)["last_good"]
        assert (host.directory / announced["path"]).read_text() == "the old program"
    host.upgrade().keep()
    assert sorted(os.listdir(host.directory)) == ["evnode", own]
