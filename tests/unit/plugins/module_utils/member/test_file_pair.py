# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Key and passphrase match at every point of a rotation."""

from __future__ import annotations

import itertools
import os
import stat
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import file_pair
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account, read_file
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

ME = Account(os.geteuid(), os.getegid(), (os.getegid(),))
OLD, NEW = [b"old key", b"old passphrase"], [b"new key", b"new passphrase"]


def create_pair(directory: Path) -> list[Path]:
    paths = [directory / "config" / "signer.json", directory / "secrets" / "passphrase"]
    for path, content in zip(paths, OLD):
        path.parent.mkdir(parents=True)
        path.write_bytes(content)
        path.chmod(0o640)
    return paths


def rotate(paths: list[Path], account: Account = ME, verify: t.Callable[[list[str]], object] = len) -> None:
    file_pair.replace(dict(zip(map(str, paths), NEW)), account, verify)


def files_in(directory: Path) -> list[Path]:
    return sorted(path for path in directory.rglob("*") if path.is_symlink() or not path.is_dir())


def rotate_and_crash(paths: list[Path], step: int) -> bool:
    """Kill the process at its nth directory operation; return False if it finished earlier."""
    child = os.fork()
    if child == 0:
        steps = itertools.count()

        def crashing(operation: t.Callable[..., object]) -> t.Callable[..., object]:
            return lambda *args, **kwargs: os._exit(9) if next(steps) == step else operation(*args, **kwargs)

        try:
            for name in ("rename", "unlink", "mkdir", "rmdir", "symlink"):
                setattr(os, name, crashing(getattr(os, name)))
            rotate(paths)
        finally:
            os._exit(0)
    return os.waitpid(child, 0)[1] != 0


def test_a_crash_at_any_step_leaves_a_matching_pair_and_the_next_run_completes(tmp_path: Path) -> None:
    seen = []
    for step in itertools.count():
        paths = create_pair(tmp_path / str(step))
        crashed = rotate_and_crash(paths, step)
        seen.append([path.read_bytes() for path in paths])
        file_pair.require_replaceable(list(map(str, paths)), ME)
        if seen[-1] != NEW:
            rotate(paths)
        elif file_pair.is_interrupted(list(map(str, paths)), ME):
            file_pair.finish(list(map(str, paths)), ME)
        assert files_in(tmp_path / str(step)) == paths
        assert [(path.read_bytes(), path.lstat().st_mode) for path in paths] == [
            (content, stat.S_IFREG | 0o640) for content in NEW
        ]
        if not crashed:
            break
    assert [contents for contents, _steps in itertools.groupby(seen)] == [OLD, NEW]


def test_a_pair_that_fails_verification_is_not_installed(tmp_path: Path) -> None:
    paths = create_pair(tmp_path)

    def reject(staged: list[str]) -> None:
        assert [Path(path).read_bytes() for path in staged] == NEW
        raise HaError("wrong passphrase")

    with pytest.raises(HaError, match="wrong passphrase"):
        rotate(paths, verify=reject)
    assert [path.read_bytes() for path in files_in(tmp_path)] == OLD


def test_an_operators_symlink_is_rejected(tmp_path: Path) -> None:
    paths = create_pair(tmp_path)
    paths[1].symlink_to(paths[1].rename(tmp_path / "managed"))
    with pytest.raises(file_pair.FilePairError, match="is a symbolic link"):
        file_pair.require_replaceable(list(map(str, paths)), ME)


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second account")
def test_a_root_owned_passphrase_is_staged_where_the_service_account_cannot_write() -> None:
    account = Account(54321, 54321, (54321,))
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        key, passphrase = paths = create_pair(Path(name))
        for path, uid in ((key.parent, account.uid), (key, account.uid), (passphrase, 0)):
            os.chown(path, uid, account.gid)
        staged: list[str] = []
        rotate(paths, account, staged.extend)
        assert [Path(path).parents[2] for path in staged] == [passphrase.parent] * 2
        assert [read_file(account, str(path)) for path in paths] == NEW
        assert [path.lstat().st_uid for path in files_in(Path(name))] == [account.uid, 0]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second account")
def test_root_follows_no_link_of_the_account_in_a_sticky_directory(public_dir: Path) -> None:
    account = Account(54321, 54321, (54321,))
    key, passphrase = paths = create_pair(public_dir)
    for path in (key.parent, key):
        os.chown(path, account.uid, account.gid)
    passphrase.parent.chmod(0o1777)
    (passphrase.parent / "file").touch()  # one entry owned by root proves nothing about the others
    passphrase.symlink_to(passphrase.rename(public_dir / "only-for-root"))
    os.lchown(passphrase, account.uid, account.gid)
    with pytest.raises(HaError, match="Permission denied"):
        rotate(paths, account)
    assert key.read_bytes() == OLD[0]
