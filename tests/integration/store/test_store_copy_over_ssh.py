# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real one-time sshd on loopback that runs as the store's account: what a reader can fetch, and what no one can.

The tests need root, to give the server its own password file and /tmp, as systemd does.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import checkpoint, transfer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy.transfer import (
    Directory,
    Source,
    StoreError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import run as run_command
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.copy_stop import StopPolicy
from tests.unit.plugins.module_utils.store_copy.test_store_copy import Node

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not os.path.exists("/usr/sbin/sshd"), reason="needs root and sshd")
ADDRESS = "127.0.0.1"
# A host may have several addresses. Unless bound to this one, the kernel would connect from the source's address.
READER = "127.0.0.2"


def run(argv: t.Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
    """Report every unit as stopped, and run all other commands for real."""
    return Result(0, "ActiveState=inactive\n", "") if argv[0] == "systemctl" else run_command(argv, timeout=timeout)


class Share:
    """A running server, and a client for it."""

    def __init__(self, base: Path) -> None:
        self.store = base / "there"
        (self.store / "chain").mkdir(parents=True)
        (self.store / "chain/000001.sst").write_bytes(os.urandom(1_000_000))
        subprocess.run(["chown", "--recursive", "daemon:daemon", self.store], check=True)
        # A root-owned file inside the store.
        (self.store / "chain/secret").write_text("secret")
        (self.store / "chain/secret").chmod(0o600)
        self.key, self.state = str(base / "key/copy_key"), str(base / "state")
        reader = (transfer.make_key(self.key), READER)
        self.directory = Directory("test", str(self.store), "daemon", "daemon", ["secret"])
        (base / "tmp").mkdir()
        (base / "tmp").chmod(0o1777)
        self.log = (base / "log").open("wb")
        self.source = transfer.serve(self.directory, [reader], ADDRESS, 0, 60, self.state, run=self._systemd)
        self.port = self.source.port

    def _systemd(self, argv: t.Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        """Start the server as its transient unit would."""
        if argv[0] != "systemd-run":
            return Result(0, "ActiveState=active\n", "") if argv[0] == "systemctl" else run(argv)
        base = self.store.parent
        private = f"mount --bind {transfer.server_directory('test')}/passwd /etc/passwd && mount --bind {base}/tmp /tmp"
        rights = "exec setpriv --reuid=1 --regid=1 --clear-groups --no-new-privs --bounding-set=-all"
        command = ["unshare", "--mount", "sh", "-c", f'{private} && {rights} "$@"', "sh", *argv[argv.index("--") + 1 :]]
        self.server = subprocess.Popen(command, stderr=self.log)
        return Result(0, "", "")

    def copy(self, to: Path, source: Source | None = None, key: str = "", *, changed: bool = False) -> int:
        target = self.directory._replace(path=str(to))
        key, source = key or self.key, source or self.source
        return transfer.copy(target, source, READER, key, self.state, 60, changed=changed, run=run)

    def ssh(self, *command: str, key: str = "", user: str = transfer.LOGIN) -> subprocess.CompletedProcess[bytes]:
        argv = transfer._ssh_command(self.source._replace(user=user), READER, key or self.key, "")[:-1]
        return subprocess.run(
            [*argv, *command], stdin=subprocess.DEVNULL, capture_output=True, timeout=120, check=False
        )


@pytest.fixture(scope="module")
def share() -> t.Iterator[Share]:
    with pytest.MonkeyPatch.context() as patch:
        base = Path(tempfile.mkdtemp(dir="/var/tmp"))
        base.chmod(0o755)
        patch.setattr(transfer, "RUN_DIR", str(base))
        # The store's account may be unable to execute the interpreter that runs the tests.
        patch.setattr(sys, "executable", shutil.which("python3", path="/usr/bin:/usr/local/bin") or sys.executable)
        running = Share(base)
        yield running
        running.server.terminate()
        running.server.wait(120)
        running.log.close()
        shutil.rmtree(base)


@pytest.fixture
def target_dir(share: Share) -> Path:
    """The destination of the copy."""
    directory = Path(tempfile.mkdtemp(dir=share.store.parent))
    shutil.chown(directory, "daemon", "daemon")
    return directory / "data"


def test_reader_gets_the_store_and_then_its_changes(share: Share, target_dir: Path) -> None:
    assert share.copy(target_dir) > 1_000_000
    (share.store / "chain/000002.sst").write_text("two")
    served = (share.store / "chain/000002.sst").stat().st_mtime_ns  # file times lag behind the system clock
    node = Node(share.store)
    checkpoint.make([share.directory._replace(unit="chain")], served, StopPolicy(60), run=node)
    node(["systemctl", "stop", "--", "chain.service"])
    share.copy(target_dir, changed=True)
    assert {"000001.sst", "000002.sst"} < {path.name for path in (target_dir / "chain").iterdir()}
    assert (target_dir / "chain/000001.sst").read_bytes() == (share.store / "chain/000001.sst").read_bytes()
    assert (target_dir / "chain/000001.sst").owner() == "daemon"


def test_store_may_be_a_separate_file_system(share: Share, target_dir: Path) -> None:
    """A new ext4 file system has a directory that only root can read."""
    for store in (share.store, target_dir):
        (store / "lost+found").mkdir(mode=0o700, parents=True)
    shutil.chown(target_dir, "daemon", "daemon")
    try:
        assert share.copy(target_dir) > 1_000_000
    finally:
        (share.store / "lost+found").rmdir()


def test_reader_cannot_run_other_commands(share: Share) -> None:
    for command in ((), ("cat /etc/passwd",), ("everything; id",), ("changed", "--to-command=id")):
        result = share.ssh(*command)
        assert (result.returncode, result.stdout) == (2, b""), command
        assert b"only everything and changed are served here" in result.stderr
    tunnel = share.ssh("-W", f"{ADDRESS}:{share.port}")
    assert tunnel.returncode != 0 and b"SSH-2.0" not in tunnel.stdout


def test_other_keys_and_users_are_rejected(share: Share, target_dir: Path) -> None:
    stranger = str(Path(share.key).parent / "stranger")
    transfer.make_key(stranger)
    with pytest.raises(StoreError, match=r"could not be read on 127\.0\.0\.1: .*Permission denied"):
        share.copy(target_dir, key=stranger)
    assert share.ssh("everything", user="root").returncode == 255


def test_idle_connections_do_not_block_a_reader(share: Share, target_dir: Path) -> None:
    """The connections come from another host, and from an unprivileged account on a reader's host."""
    with contextlib.ExitStack() as stack:
        for number in range(240):
            origin = (READER if number % 2 else "127.0.0.9", 0)
            stack.enter_context(socket.create_connection((ADDRESS, share.port), 10, origin))
        assert share.copy(target_dir) > 1_000_000


def test_server_with_another_host_key_is_rejected(share: Share, target_dir: Path) -> None:
    with pytest.raises(StoreError, match=r"could not be read on 127\.0\.0\.1"):
        share.copy(target_dir, share.source._replace(host_key=Path(f"{share.key}.pub").read_text().strip()))


def test_the_server_can_read_no_more_than_the_stores_account(share: Share, target_dir: Path) -> None:
    directory = transfer.server_directory("test")
    # Remove the exclusion by name, so that only the permissions protect the file.
    script = Path(f"{directory}/send")
    before = script.read_text()
    script.write_text(before.replace("--exclude=secret", ""))
    try:
        with pytest.raises(StoreError, match=r"secret: Cannot open: Permission denied"):
            share.copy(target_dir)
    finally:
        script.write_text(before)
    assert not (target_dir / "chain/secret").exists()
