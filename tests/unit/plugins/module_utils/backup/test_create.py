# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A store is copied into a backup by the real tar, with checksums that sha256sum can verify."""

from __future__ import annotations

import contextlib
import errno
import getpass
import grp
import os
import pwd
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import create, manifest, restore
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.manifest import BackupError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import checkpoint, transfer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy.archive import Directory
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import disk
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

HOLE = 1 << 24


@pytest.fixture(autouse=True)
def no_memory_limit(monkeypatch):
    """With the caller's own account a copy runs in this process, whose later tests would keep its memory limit."""
    monkeypatch.setattr("resource.setrlimit", lambda *_arguments: None)


def store_at(path: Path) -> Directory:
    return Directory("", str(path), getpass.getuser(), grp.getgrgid(os.getegid()).gr_name)


def contents(directory: Path) -> dict[str, bytes]:
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


@pytest.fixture
def written(tmp_path: Path) -> t.Any:
    (tmp_path / "data" / "db").mkdir(parents=True)
    for name in ("db/1.sst", "db/MANIFEST", "db/1.vlog", "db/LOCK", "signer.json"):
        (tmp_path / "data" / name).write_text(name)
    os.truncate(tmp_path / "data" / "db" / "1.vlog", HOLE)
    directory: t.Any = tmp_path / "backup"
    directory.mkdir(mode=0o700)
    create.copy_store(store_at(tmp_path / "data"), t.cast("t.Any", str(directory / "store")), 600, changed=False)
    manifest.write_manifest(t.cast("t.Any", str(directory)), {"height": 8})
    return directory


def test_a_store_is_copied_without_locks_keys_and_holes(written: Path, tmp_path: Path) -> None:
    expected = contents(tmp_path / "data")
    del expected["db/LOCK"], expected["signer.json"]
    assert contents(written / "store") == expected
    assert (disk.allocated_bytes(str(written)) or 0) < HOLE


@pytest.mark.parametrize("name", ["store/db/1.sst", "manifest.json"])
def test_sha256sum_detects_damage(written: Path, name: str) -> None:
    check = ["sha256sum", "--check", "--status", "SHA256SUMS"]
    assert subprocess.run(check, cwd=written, check=False).returncode == 0
    (written / name).write_text("damaged")
    assert subprocess.run(check, cwd=written, check=False).returncode == 1


def test_a_store_that_cannot_be_read_gives_no_backup(tmp_path: Path) -> None:
    with pytest.raises(HaError, match=r"Cannot read .*missing"):
        create.copy_store(store_at(tmp_path / "missing"), t.cast("t.Any", str(tmp_path / "store")), 600, changed=False)


def test_stores_on_one_file_system_share_its_space(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(disk, "free_bytes", lambda _path: 3 << 30)
    manifest.require_space({str(tmp_path / "node"): 2 << 30})
    with pytest.raises(BackupError, match="only 3072 MiB are free"):
        manifest.require_space({str(tmp_path / "node"): 2 << 30, str(tmp_path / "client"): 2 << 30})


@pytest.mark.parametrize(
    ("size_gib", "is_shared", "is_refused"), [(2, True, False), (4, True, True), (4, False, False)]
)
def test_a_backup_leaves_the_node_enough_space(tmp_path, monkeypatch, size_gib, is_shared, is_refused):
    store, directory = store_at(tmp_path / "data"), str(tmp_path / "backups")
    monkeypatch.setattr(create, "_refuse_data_outside_the_store", lambda _backup: None)
    monkeypatch.setattr(create.estimate, "measure_size", lambda _store: (size_gib - 1) << 30)
    monkeypatch.setattr(disk, "free_bytes", lambda _path: 5 << 30)
    monkeypatch.setattr(disk, "device_of", lambda path: 1 if is_shared or path == store.path else 2)
    monkeypatch.setattr(create.disks, "_read_space", lambda path, _: {"path": path, "free": 5 << 30, "total": 99 << 30})
    backup = mock.Mock(unit="chain", directory=directory, partial=f"{directory}/.partial", stores=lambda: [store])
    backup.estimate_software.return_value = 1 << 30
    with pytest.raises(BackupError, match="keep 2048 MiB") if is_refused else contextlib.nullcontext():
        create.copy_halted(backup, mock.Mock(), check=True)


def test_deeply_nested_directories_are_refused(written: Path) -> None:
    written.joinpath("store", *["d"] * 100).mkdir(parents=True)
    with pytest.raises(BackupError, match="more than 100 levels"):
        manifest.write_manifest(t.cast("t.Any", str(written)), {})


@pytest.mark.parametrize("name", ["MANIFEST", "db/pass [1]*"])
def test_a_secret_in_a_store_stays_on_its_host(written: Path, tmp_path: Path, name: str) -> None:
    data, second = tmp_path / "data", tmp_path / "second"
    (data / name).write_text("secret")
    node = {**store_at(data)._asdict(), "db_path": str(data), "passphrase_file": str(data / name)}
    (store,) = transfer.directories(node, "")
    create.copy_store(store, t.cast("t.Any", str(second)), 600, changed=False)
    assert set(contents(second)) == set(dict(checkpoint.walk_files(store))) == set(contents(written / "store"))
    # Backups of earlier versions contain it.
    (second / name).write_text("old secret")
    restore._copy_store(t.cast("t.Any", str(second)), store, 600)
    assert (data / name).read_text() == "secret"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can copy as another account")
def test_a_backup_needs_no_anonymous_files(public_dir: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Network shares lack O_TMPFILE, and the account cannot reach its target by a path."""
    real_open, nobody = os.open, pwd.getpwnam("nobody")

    def open_on_share(path: t.Any, flags: int, *arguments: t.Any, **options: t.Any) -> int:
        if flags & os.O_TMPFILE == os.O_TMPFILE:
            raise OSError(errno.EOPNOTSUPP, os.strerror(errno.EOPNOTSUPP))
        return real_open(path, flags, *arguments, **options)

    monkeypatch.setattr(os, "open", open_on_share)
    (public_dir / "data").mkdir()
    (public_dir / "data" / "1.sst").write_text("blocks")
    (public_dir / "backup").mkdir(mode=0o700)
    store = Directory("", str(public_dir / "data"), nobody.pw_name, grp.getgrgid(nobody.pw_gid).gr_name)
    create.copy_store(store, t.cast("t.Any", str(public_dir / "backup" / "store")), 600, changed=False)
    assert contents(public_dir / "backup" / "store") == {"1.sst": b"blocks"}


def refuse(*_arguments: object) -> None:
    raise PermissionError(errno.EPERM, os.strerror(errno.EPERM))


@pytest.mark.parametrize(
    ("function", "on_share"),
    [("fchown", refuse), ("fchmod", lambda descriptor, _mode: os.chmod(descriptor, 0o755))],
    ids=["root_squash", "fixed modes"],
)
def test_a_share_without_owners_or_modes_gets_no_data(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, function: str, on_share: t.Any
) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "1.sst").touch()
    monkeypatch.setattr(os, function, on_share)
    with pytest.raises(BackupError, match="a file system that keeps owners and modes"):
        create.copy_store(store_at(tmp_path / "data"), t.cast("t.Any", str(tmp_path / "store")), 600, changed=False)
    assert not contents(tmp_path / "store")


def test_members_that_share_a_directory_write_to_different_places() -> None:
    backups = [create.Backup({"unit": "chain", "peer_id": f"12D3KooW{n}"}, None, "/backups", "R", 1) for n in "ab"]
    assert backups[0].partial != backups[1].partial


@pytest.mark.parametrize("reports_blocks", [True, False])
def test_a_restore_trusts_holes_only_if_the_share_reports_blocks(
    written: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, reports_blocks: bool
) -> None:
    if not reports_blocks:
        monkeypatch.setattr(disk, "allocated_bytes", lambda _path: 0)
    with mock.patch.object(subprocess, "Popen", wraps=subprocess.Popen) as popen:
        restore._copy_store(t.cast("t.Any", str(written / "store")), store_at(tmp_path / "restored"), 600)
    assert contents(tmp_path / "restored") == contents(written / "store")
    assert ("--sparse" in popen.call_args.args[0]) is reports_blocks


@pytest.mark.parametrize("client_state", ["active", "inactive"])
@pytest.mark.parametrize("started", [None, "node.service", "reth.service"])
def test_a_halted_member_is_copied_only_while_nothing_runs(monkeypatch, client_state, started):
    states = {"node.service": "inactive", "reth.service": client_state}

    def copy(_backup):
        assert set(states.values()) == {"inactive"}
        states.update({started: "failed"} if started else {})

    pause = mock.Mock(
        is_paused=lambda _unit: False,
        pause=lambda unit, _limit: states.update({f"{unit}.service": "inactive"}),
        resume=lambda unit: states.update({f"{unit}.service": "active"}),
    )
    write = mock.Mock()
    for name, fake in {"copy_live": copy, "pause": pause, "write_atomic": write}.items():
        monkeypatch.setattr(create, name, fake)
    monkeypatch.setattr(create, "recorded_data_in_home", lambda _directory: [])
    monkeypatch.setattr(create.Backup, "stores", lambda _backup: [])
    monkeypatch.setattr(create.Backup, "estimate_software", lambda _backup: 0)
    monkeypatch.setattr(manifest, "require_space", mock.Mock())
    monkeypatch.setattr(create.systemd, "show", lambda unit, *_names, **_options: {"ActiveState": states[unit]})
    profile = {"unit": "node", "chain_id": "c", "db_path": "/nonexistent"}
    backup = create.Backup(profile, Client("reth", "url"), "/nonexistent", "run", 60)
    with pytest.raises(BackupError, match="started during the copy") if started else contextlib.nullcontext():
        create.copy_halted(backup, {"height": 8}, check=False)
    assert write.called == (not started)
    assert (states["reth.service"] == "active") == (client_state == "active")
