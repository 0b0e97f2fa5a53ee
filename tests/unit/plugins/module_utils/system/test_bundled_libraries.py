# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A binary runs on a host that has none of its libraries installed."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import install
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import bundled_libraries, image_root
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import run as process_runner
from tests.unit.plugins.conftest import CHAIN_USER


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize("name", ["bash", "python3"])
def test_a_binary_is_installed_with_its_loader_and_libraries(public_dir: Path, name: str) -> None:
    original = shutil.which(name) or ""
    command = {"bash": ["-c", "echo; read"], "python3": ["-c", "import ssl; print(flush=True); input()"]}[name]
    binary = str(public_dir / "lib" / "chain" / name)
    with subprocess.Popen([original, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout and process.stdout.readline()
        content = Path(f"/proc/{process.pid}/exe").read_bytes()
        bundled_libraries.install(process.pid, Account(0, 0), content, binary)
        process.kill()
    # The same path in a chroot that has nothing else except /proc, which the loader needs to locate the binary.
    other = public_dir / "other"
    shutil.copytree(public_dir / "lib", Path(f"{other}{public_dir}/lib"))
    (other / "proc").mkdir()
    script = f"mount --bind /proc {other}/proc && exec chroot {other} {binary} --version"
    done = subprocess.run(["unshare", "--mount", "sh", "-c", script], capture_output=True, text=True, check=False)
    assert done.returncode == 0 and " " in done.stdout, done.stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_a_node_that_cannot_run_on_the_host_gets_the_libraries_of_its_image(public_dir: Path) -> None:
    image = public_dir / "image"
    (image / "lib").mkdir(parents=True)
    shell = shutil.which("bash") or ""
    loader, *_others = re.findall(rb"/lib64/ld-linux[^\0]*", Path(shell).read_bytes())
    shutil.copy(os.fsdecode(loader), image / "lib/ld-of-the-image.so")
    content = Path(shell).read_bytes().replace(loader, b"/lib/ld-of-the-image.so".ljust(len(loader), b"\0"))
    (image / "node").write_bytes(content)
    (image / "node").chmod(0o755)
    libraries = subprocess.run(["ldd", shell], capture_output=True, text=True, check=True).stdout
    for path in re.findall(r"/\S+", libraries):
        shutil.copy(path, image / "lib")
    binary = str(public_dir / "chain" / "node")
    with subprocess.Popen(["chroot", image, "/node"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdin and process.stdout
        process.stdin.write(b"echo\n")
        process.stdin.flush()
        assert process.stdout.readline()
        plan = install.ProcessPlan(
            unit="chain", pid=process.pid, started=0, user=CHAIN_USER, program=binary, root="", host_names=[],
            home_before="", home="", files={}, environment_file="", variables={}, unit_text="", old_rpc_address="",
        )  # fmt: skip
        install.install_binary(plan, "--version", run=process_runner)
        install.check_binary(plan, str(public_dir))
        process.kill()
    assert subprocess.run([binary, "-c", "echo runs"], capture_output=True, check=False).stdout == b"runs\n"


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_a_new_host_gets_only_the_libraries(public_dir: Path) -> None:
    binary, directory = public_dir / "node", public_dir / "evnode-libs"
    with tarfile.open(f"{directory}{image_root.ARCHIVE}", "w") as archive:
        archive.add("/etc/hostname", "libc.so.6")
    bundled_libraries.receive(str(binary), 0)
    assert os.listdir(directory) == ["libc.so.6"]


def test_a_non_elf_file_has_no_loader() -> None:
    assert bundled_libraries.loader_in(b"#!/bin/sh\n" * 20) == ""
    assert bundled_libraries.loader_in(b"\x7fELF\x02\x01" + b"\xff" * 80) == ""
    assert bundled_libraries.loader_in(Path(shutil.which("bash") or "").read_bytes()).startswith("/lib")


def test_a_file_that_cannot_be_relocated_is_rejected() -> None:
    for content in (b"", b"#!/bin/sh\n" * 20, b"\x7fELF\x02\x01" + b"\xff" * 200):
        with pytest.raises(bundled_libraries.LibrariesError):
            bundled_libraries.relocate(content, "/usr/local/lib/chain/evm")


def test_a_loader_at_the_end_of_the_file_is_found(tmp_path: Path) -> None:
    """As after patchelf. Such a client was taken for a static one, and did not get its image."""
    content, binary = Path(shutil.which("cat") or "").read_bytes(), tmp_path / "cat"
    loader = bundled_libraries.loader_in(content)
    libraries = Path(bundled_libraries.library_dir(str(binary)))
    libraries.mkdir()
    (libraries / Path(loader).name).symlink_to(loader)
    binary.write_bytes(bundled_libraries.relocate(content, str(binary)))
    binary.chmod(0o755)
    with subprocess.Popen([binary], stdin=subprocess.PIPE) as process:
        assert bundled_libraries.loader_of(process.pid) == str(libraries / Path(loader).name)
