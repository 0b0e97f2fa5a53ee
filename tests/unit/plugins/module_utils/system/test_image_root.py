# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A binary runs in a root directory that contains only the files of its image."""

from __future__ import annotations

import encodings
import os
import shutil
import stat
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_account, files, image_root
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from tests.unit.plugins.conftest import Commands

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
ACCOUNT = Account(12345, 12345)


@pytest.fixture
def image(public_dir: Path) -> Path:
    """A container file system: a shell with its libraries, the usual distribution symlinks, and a script."""
    image = public_dir / "image"
    for directory in ("usr/bin", "usr/lib", "lib64", "app/data"):
        (image / directory).mkdir(parents=True)
    (image / "bin").symlink_to("/usr/bin")
    (image / "lib").symlink_to("usr/lib")
    shell = shutil.which("dash") or ""
    shutil.copy(shell, image / "usr/bin/sh")
    os.link(image / "usr/bin/sh", image / "usr/bin/dash")
    for word in subprocess.run(["ldd", shell], capture_output=True, text=True, check=True).stdout.split():
        if word.startswith("/"):
            (image / word.lstrip("/")).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(word, image / word.lstrip("/"))
    (image / "app/run.sh").write_text("echo $1; read line\n")
    (image / "app/data/block").write_text("x" * 99)
    (image / "app/other").write_text("not for this account")
    (image / "app/other").chmod(0o600)
    return image


@pytest.fixture
def process(image: Path) -> Iterator[int]:
    def enter() -> None:
        os.chroot(image)
        os.chdir("/")
        os.setresgid(ACCOUNT.gid, ACCOUNT.gid, ACCOUNT.gid)
        os.setresuid(ACCOUNT.uid, ACCOUNT.uid, ACCOUNT.uid)

    with subprocess.Popen(
        ["/bin/sh", "/app/run.sh", "started"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        preexec_fn=enter,
    ) as running:
        assert running.stdout and running.stdout.readline()
        yield running.pid
        running.kill()


@needs_root
def test_a_running_binary_can_be_restarted_from_a_copy_of_its_image(process: int, public_dir: Path) -> None:
    root = public_dir / "lib" / "root"
    image_root.copy(process, ACCOUNT, ["/app/data"], str(root), 54321)
    command = ["chroot", str(root), "/bin/sh", "/app/run.sh", "again"]
    done = subprocess.run(command, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
    assert done.stdout == "again\n", done.stderr
    assert (root / "usr/bin/sh").samefile(root / "usr/bin/dash")
    assert not (root / "app/data").exists(), "its data have another place"
    assert not (root / "app/other").exists(), "the program could not read it"
    status = root.stat()
    assert (status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode)) == (0, 54321, 0o750), "some files are secrets"


@needs_root
def test_the_identity_of_a_copy_depends_on_its_content(process: int, public_dir: Path) -> None:
    first, second = (str(public_dir / name) for name in ("first", "second"))
    assert image_root.fingerprint(first) == ""
    for root in (first, second):
        image_root.copy(process, ACCOUNT, [], root, 0)
    assert image_root.fingerprint(first) == image_root.fingerprint(second)
    Path(second, "etc").mkdir()
    Path(second, "etc/hosts").touch()
    assert image_root.fingerprint(first) == image_root.fingerprint(second), "systemd makes such files"
    Path(second, "app/run.sh").write_text("echo something else\n")
    assert image_root.fingerprint(first) != image_root.fingerprint(second)


@needs_root
def test_an_archive_writes_to_its_own_directory_only(public_dir: Path) -> None:
    victim = public_dir / "victim"
    victim.mkdir()
    with open(public_dir / "archive", "w+b") as file:
        with tarfile.open(fileobj=file, mode="w|") as archive:
            link = tarfile.TarInfo("way")
            link.type, link.linkname = tarfile.SYMTYPE, str(victim)
            archive.addfile(link)
            for name in (f"{victim}/absolute", "way/in", "../up"):
                archive.addfile(tarfile.TarInfo(name))
            device = tarfile.TarInfo("device")
            device.type, device.devmajor = tarfile.CHRTYPE, 1
            archive.addfile(device)
            setuid = tarfile.TarInfo("setuid")
            setuid.mode = 0o6777
            archive.addfile(setuid)
        file.flush()
        image_root.unpack(file.fileno(), str(public_dir / "root"), 0)
    assert list(victim.iterdir()) == []
    root = public_dir / "root"
    assert {path.name for path in Path(f"{root}{victim}").iterdir()} == {"absolute", "in"}
    assert (root / "up").exists() and not (public_dir / "up").exists()
    assert not (root / "device").exists()
    assert stat.S_IMODE((root / "setuid").stat().st_mode) == 0o755


@needs_root
def test_an_image_that_is_too_large_is_refused_before_it_is_copied(
    process: int, public_dir: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    image_root.require_space(process, ACCOUNT, [], str(public_dir / "root"))
    monkeypatch.setattr(image_root, "MAX_IMAGE_BYTES", 1 << 10)
    with pytest.raises(image_root.ImageRootError, match="Use a smaller image"):
        image_root.require_space(process, ACCOUNT, [], str(public_dir / "root"))


def test_a_unit_binds_the_paths_that_the_binary_uses() -> None:
    written = dict(image_root.unit_settings("/usr/local/lib/x/root", ["/srv/data"], ["/srv/files"]))
    assert written["RootDirectory"] == "/usr/local/lib/x/root"
    assert written["BindPaths"].render() == "/srv/data"  # type: ignore[union-attr]
    assert "/srv/files -/etc/hosts" in written["BindReadOnlyPaths"].render()  # type: ignore[union-attr]
    assert image_root.unit_settings("", ["/srv/data"], []) == []


def test_a_failed_call_reports_the_binarys_output(commands: Commands) -> None:
    commands.answer(["systemctl"], "ActiveState=inactive\n")
    commands.answer(["systemd-run"], rc=1)
    commands.answer(["journalctl"], "starting\nFatal: invalid genesis file\n")
    with pytest.raises(image_root.ImageRootError, match="/geth failed: Fatal: invalid genesis file"):
        image_root.run_in_root("/image", ["/geth", "init"], "geth", run=commands)
    identifier = commands.asked[-1][-1].removeprefix("--identifier=")
    assert f"--property=SyslogIdentifier={identifier}" in commands.starting_with("systemd-run")[0]


def test_a_file_that_has_become_a_pipe_is_not_opened(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "file").touch()
    listed = list(image_root._walk_entries(str(tmp_path)))
    (tmp_path / "file").unlink()
    os.mkfifo(tmp_path / "file")
    writer = os.open(tmp_path / "file", os.O_RDWR)  # so that opening it would succeed instead of blocking
    monkeypatch.setattr(image_root, "_walk_entries", lambda *_arguments: listed)
    monkeypatch.chdir(tmp_path)
    with open(tmp_path / "archive", "wb") as archive:
        image_root._pack(archive.fileno(), ())
    os.close(writer)
    with tarfile.open(tmp_path / "archive") as packed:
        assert packed.getnames() == []


def test_an_image_that_has_grown_is_not_packed_beyond_the_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(image_root, "MAX_IMAGE_BYTES", 1 << 20)
    with open(tmp_path / "hole", "wb") as hole:
        hole.truncate(16 << 20)
    monkeypatch.chdir(tmp_path)
    with open(tmp_path / "archive", "wb") as archive, pytest.raises(image_root.ImageRootError, match="limit"):
        image_root._pack(archive.fileno(), ["archive"])
    assert (tmp_path / "archive").stat().st_size < 1 << 20


def test_no_python_module_is_imported_from_an_image(public_dir: Path) -> None:
    codecs = public_dir / encodings.__path__[0].lstrip("/")
    codecs.mkdir(parents=True)
    (codecs / "of_image.py").write_text("open('/ran', 'wb').close()")
    assert "encodings.of_image" not in sys.modules
    with pytest.raises(files.FileError, match="unknown encoding"):
        as_account.inside(Account(0, 0), str(public_dir), lambda: "text".encode("of_image"))
    assert not (public_dir / "ran").exists()
