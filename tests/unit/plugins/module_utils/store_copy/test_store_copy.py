# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A store is copied with the real tar and the source's real script. Only the SSH connection is left out."""

from __future__ import annotations

import errno
import getpass
import grp
import io
import mmap
import os
import pwd
import shutil
import stat
import subprocess
import tarfile
import tempfile
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import incomplete_copy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import archive as store_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import checkpoint, transfer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy.transfer import (
    Directory,
    Source,
    StoreError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import disk
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import run as run_command
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.copy_stop import StopPolicy
from tests.unit.plugins.conftest import CHAIN_USER, Commands
from tests.unit.plugins.module_utils.execution_client.test_client import CLIENT, Units

if t.TYPE_CHECKING:
    from tests.unit.plugins.conftest import FakeClock

USER, GROUP = getpass.getuser(), grp.getgrgid(os.getegid()).gr_name
SHARE = Source("10.0.0.1", 2222, USER, "ssh-ed25519 one")
HOLE = 1 << 30


class Node:
    """A fake systemctl for a node that creates, removes and appends to files while it runs."""

    def __init__(self, store: Path, *, restarted: bool = False) -> None:
        self.starts, self._store, self._restarted = 0, store, restarted
        self.stopped_with: dict[str, bytes] = {}
        self._end, self._thread = threading.Event(), threading.Thread(target=self._write)
        self(["systemctl", "start", "chain.service"])

    def __call__(self, argv: t.Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        if argv[1] == "start" and not self._thread.is_alive():
            self.starts += 1
            self._end.clear()
            self._thread = threading.Thread(target=self._write)
            self._thread.start()
        elif argv[1:] == ["stop", "--", "chain.service"]:
            self._end.set()
            self._thread.join()
            self.stopped_with = self.stopped_with or held(self._store)
        elif argv[1] == "show":
            state = "active" if self._thread.is_alive() else "inactive"
            self.starts += self._restarted and state == "inactive"
            return Result(0, f"ActiveState={state}\nExecMainStartTimestampMonotonic={self.starts}\n", "")
        return Result(0, "", "")

    def runs(self) -> bool:
        return self._thread.is_alive()

    def _write(self) -> None:
        turn = 0
        with (self._store / "chain/log").open("ab", buffering=0) as log:
            while not self._end.is_set():
                turn += 1
                log.write(b"x" * 1000)
                (self._store / f"chain/{self.starts}-{turn}.tmp").write_bytes(b"y" * 1000)
                (self._store / f"chain/{self.starts}-{turn - 3}.tmp").unlink(missing_ok=True)


def held(store: Path) -> dict[str, bytes]:
    """Return the files below a directory by name, without a checkpoint."""
    files = (file for file in store.rglob("*") if file.is_file())
    return {
        str(path.relative_to(store)): path.read_bytes()
        for path in files
        if store_files.CHECKPOINT_DIR not in path.parts
    }


class Pair:
    """A source store and its destination on another host. Both nodes are stopped."""

    def __init__(self, base: Path, commands: Commands, monkeypatch: pytest.MonkeyPatch) -> None:
        self.there, self.here, self.state = base / "there/data", base / "here/data", str(base / "state")
        (self.there / "chain").mkdir(parents=True)
        self.here.parent.mkdir()
        os.mkdir(self.state)
        self.put("chain/000001.sst", b"one")
        self.put("chain/MANIFEST", b"1")
        self.source = Directory("chain", str(self.there), USER, GROUP, ["nodes"])
        self.target = Directory("chain", str(self.here), USER, GROUP, ["nodes"])
        self.run = commands
        self.stopped(True)
        self.served_now()

        def connect(_source: Source, _address: str, _key: str, command: str) -> list[str]:
            return ["env", f"SSH_ORIGINAL_COMMAND={command}", "sh", "-c", transfer.render_send_script(self.source)]

        monkeypatch.setattr(transfer, "_ssh_command", connect)

    def put(self, name: str, content: bytes) -> Path:
        (self.there / name).parent.mkdir(exist_ok=True)
        (self.there / name).write_bytes(content)
        return self.there / name

    def stopped(self, yes: bool) -> None:
        self.run.answer(["systemctl", "show"], f"ActiveState={'inactive' if yes else 'active'}\n")

    def copy(self, *, changed: bool = False, source: Source = SHARE, limit: float = 60) -> int:
        return transfer.copy(self.target, source, "10.0.0.2", "key", self.state, limit, changed=changed, run=self.run)

    def served_now(self) -> None:
        """Exclude earlier writes from the changes. Timestamps have a resolution of a few milliseconds."""
        time.sleep(0.02)
        self._served = time.time_ns()
        time.sleep(0.02)

    def copy_checkpoint(self, node: Node | None = None, limit: int = 60) -> int:
        """Copy the changed files, with one stop of the node."""
        node = node or Node(self.there)
        try:
            checkpoint.make([self.source], self._served, StopPolicy(limit), run=node)
        finally:
            assert node.runs()
            node(["systemctl", "stop", "--", "chain.service"])
        return self.copy(changed=True)

    def held(self, path: Path | None = None) -> dict[str, bytes]:
        return held(path or self.here)


@pytest.fixture
def pair(tmp_path: Path, commands: Commands, monkeypatch: pytest.MonkeyPatch) -> Pair:
    return Pair(tmp_path, commands, monkeypatch)


def test_a_checkpoint_has_what_changed_since_the_first_copy(pair: Pair) -> None:
    pair.put("chain/000002.sst", os.urandom(5_000_000))
    pair.put("chain/000004.sst", b"four")
    node = Node(pair.there)
    assert pair.copy() > 5_000_000
    for name in ("000002.sst", "MANIFEST", "000004.sst"):  # as if they had been written long before
        os.utime(pair.there / "chain" / name, ns=(0, 0))
    (pair.there / "chain/000001.sst").unlink()
    pair.put("chain/000003.sst", b"three")
    pair.put("cache/new", b"new")
    pair.copy_checkpoint(node)
    assert pair.held() == node.stopped_with
    assert {"chain/000002.sst", "chain/000003.sst", "cache/new", "chain/log"} < set(pair.held())


def test_what_has_not_changed_is_not_sent_again(pair: Pair) -> None:
    pair.put("chain/000002.sst", os.urandom(5_000_000))
    pair.served_now()
    pair.copy()
    pair.put("chain/000003.sst", b"three")
    pair.copy_checkpoint()
    sent = {path.name for path in (pair.there / store_files.CHECKPOINT_DIR / "files/chain").iterdir()}
    assert "000003.sst" in sent and "000002.sst" not in sent
    assert pair.held()["chain/000002.sst"] == (pair.there / "chain/000002.sst").read_bytes()


@pytest.fixture
def pair_in_memory(commands: Commands, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Pair]:
    monkeypatch.setattr(disk, "RESERVED_BYTES", 0)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as directory:
        yield Pair(Path(directory), commands, monkeypatch)


@pytest.mark.parametrize("fixture", ["pair", "pair_in_memory"])
def test_a_write_through_a_memory_map_is_not_missed(fixture: str, request: pytest.FixtureRequest) -> None:
    """Such a write updates no timestamp while its page is dirty, and on a tmpfs no flush makes it clean."""
    pair = request.getfixturevalue(fixture)
    path = pair.put("chain/1.vlog", bytes(8192))
    with path.open("r+b") as file, mmap.mmap(file.fileno(), 8192) as mapped:
        mapped[:3] = b"old"
        pair.served_now()
        pair.copy()
        mapped[:3] = b"new"
        pair.copy_checkpoint()
    assert pair.held()["chain/1.vlog"][:3] == b"new"


def test_a_copy_that_cannot_be_flushed_stays_incomplete(pair: Pair, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_descriptor: int) -> None:
        raise OSError(errno.EIO, "Input/output error")

    pair.copy()
    marks = list(Path(pair.state).rglob("*"))
    monkeypatch.setattr(disk, "_syncfs", fail)
    with pytest.raises(StoreError, match=f"Cannot flush {pair.here} to disk: Input/output error"):
        pair.copy_checkpoint()
    assert marks and all(mark.exists() for mark in marks)


def test_a_failed_flush_stops_no_node(pair: Pair, monkeypatch: pytest.MonkeyPatch) -> None:
    def run(argv: t.Sequence[str], **options: t.Any) -> Result:
        return Result(1, "", "I/O error") if argv[0] == "sync" else run_command(argv, **options)

    monkeypatch.setattr(checkpoint, "_run", run)
    node = Node(pair.there)
    with pytest.raises(StoreError, match="Cannot flush"):
        pair.copy_checkpoint(node)
    assert node.starts == 1


def test_sparse_file_stays_sparse_and_its_holes_are_not_sent(pair: Pair) -> None:
    with pair.put("chain/1.vlog", b"start").open("r+b") as file:
        file.truncate(HOLE)
    assert pair.copy() < 100_000
    found = os.stat(pair.here / "chain/1.vlog")
    assert found.st_size == HOLE and found.st_blocks * 512 < 100_000


def test_host_specific_files_are_neither_sent_nor_removed(pair: Pair) -> None:
    for name in ("nodes/peers", "chain/LOCK", "signer.json"):
        pair.put(name, b"theirs")
    for name in ("nodes/peers", "chain/LOCK", "jwt.hex", "old/file"):
        (pair.here / name).parent.mkdir(parents=True, exist_ok=True)
        (pair.here / name).write_bytes(b"own")
    pair.copy()
    pair.put("chain/000002.sst", b"two")
    pair.copy_checkpoint()
    own = {"nodes/peers": b"own", "chain/LOCK": b"own", "jwt.hex": b"own"}
    chain = {"chain/000001.sst": b"one", "chain/000002.sst": b"two", "chain/MANIFEST": b"1"}
    copied = {name: content for name, content in pair.held().items() if not name.endswith(("log", "tmp"))}
    assert copied == {**own, **chain}


def test_a_hidden_file_belongs_to_the_store(pair: Pair) -> None:
    pair.put(".old", b"old blocks")
    pair.served_now()
    pair.copy()
    pair.copy_checkpoint()
    assert pair.held()[".old"] == b"old blocks"


def test_a_store_may_lie_partly_behind_a_link(pair: Pair, tmp_path: Path) -> None:
    (tmp_path / "disk").mkdir()
    (tmp_path / "disk/old").write_bytes(b"old blocks")
    (pair.there / "chain/ancient").symlink_to(tmp_path / "disk")
    pair.copy()
    assert pair.held()["chain/ancient/old"] == b"old blocks"


def test_copy_is_incomplete_until_the_checkpoint_has_arrived(pair: Pair) -> None:
    pair.copy()
    assert incomplete_copy.list_directories(pair.state) == [str(pair.here)]
    pair.copy_checkpoint()
    assert not os.listdir(pair.state)


def test_copy_stays_incomplete_if_a_node_ran_on_it(pair: Pair, monkeypatch: pytest.MonkeyPatch) -> None:
    pair.copy()
    receive = transfer.receive

    def receive_and_start(*arguments: t.Any) -> int | None:
        pair.stopped(False)
        return receive(*arguments)

    monkeypatch.setattr(transfer, "receive", receive_and_start)
    with pytest.raises(StoreError, match=r"Cannot write the chain data while chain\.service is running"):
        pair.copy_checkpoint()
    assert incomplete_copy.list_directories(pair.state) == [str(pair.here)]


def test_a_checkpoint_alone_is_no_copy(pair: Pair) -> None:
    """The files of the first copy are missing."""
    pair.served_now()
    with pytest.raises(StoreError, match=r"copy of chain/000001.sst should have 3 bytes \(found: no such file\)"):
        pair.copy_checkpoint()
    assert incomplete_copy.list_directories(pair.state) == [str(pair.here)]


def test_interrupted_copy_is_restarted(pair: Pair) -> None:
    pair.copy()
    (pair.here / "chain/000001.sst").write_bytes(b"broken")
    pair.copy()
    assert pair.held() == pair.held(pair.there)


def test_nothing_is_written_under_a_node_that_runs(pair: Pair) -> None:
    pair.stopped(False)
    with pytest.raises(StoreError, match=r"while chain.service is running"):
        pair.copy()
    assert not pair.here.exists()


def test_checkpoint_fails_if_the_node_runs_meanwhile(pair: Pair) -> None:
    pair.copy()
    with pytest.raises(StoreError, match=r"chain\.service was running during the checkpoint"):
        pair.copy_checkpoint(Node(pair.there, restarted=True))
    with pytest.raises(StoreError, match="could not be read"):
        pair.copy(changed=True)


def test_node_and_client_are_copied_with_one_stop(pair: Pair, monkeypatch: pytest.MonkeyPatch) -> None:
    client = pair.there.parent / "client"
    client.mkdir()
    (client / "mdbx.dat").write_bytes(b"state")
    units = Units(monkeypatch, "chain.service", CLIENT.service)
    checkpoint.make([pair.source, Directory("reth", str(client), USER, GROUP)], 0, StopPolicy(60), CLIENT, run=units)
    stops = ["stop chain.service", "stop reth.service"]
    ends = ["stop evnode-pause-chain.timer", "stop evnode-pause-chain.service"]
    assert units.done[1:] == [*stops, "start reth.service", "start chain.service", *ends]
    for store, names in ((pair.there, b"1 chain/MANIFEST\0"), (client, b"5 mdbx.dat\0")):
        assert names in (store / store_files.CHECKPOINT_DIR / store_files.FILE_LIST).read_bytes()
    assert (client / store_files.CHECKPOINT_DIR / "files/mdbx.dat").read_bytes() == b"state"


def test_checkpoint_process_reports_why_it_failed(tmp_path: Path) -> None:
    started: list[str] = []

    def run(argv: t.Sequence[str], *, timeout: float = 60, stdin: str | None = None) -> Result:
        if argv[0] == "systemd-run":
            started.extend(argv[argv.index("--") + 1 :])
            assert stdin is None and os.stat(started[-2]).st_mode & 0o777 == 0o600
            return run_command(started)
        return Result(0, "ActiveState=inactive\n", "")

    (tmp_path / "run").mkdir()
    (tmp_path / "run/send").touch()
    store = Directory("chain", str(tmp_path), USER, GROUP)
    client = Client("reth", "http://account:password@127.0.0.1:8545")
    with pytest.raises(StoreError, match="half of the stop limit of 0 s"):
        checkpoint.take([store], StopPolicy(0), client=client, directory=str(tmp_path / "run"), run=run)
    assert started and not any("password" in word for word in started)
    assert sorted(os.listdir(tmp_path / "run")) == ["checkpoint", "checkpoint.exit", "send"]


@pytest.mark.parametrize(
    ("limit", "free", "message"),
    [
        (60, 0, "checkpoint needs [0-9]+ bytes free at .*, but only 0 are free. The node was not stopped"),
        (0, 1 << 40, r"takes about .* half of the stop limit of 0 s, so the node was not stopped"),
    ],
)
def test_node_is_not_stopped_for_a_checkpoint_that_would_fail(
    pair: Pair, monkeypatch: pytest.MonkeyPatch, limit: int, free: int, message: str
) -> None:
    monkeypatch.setattr(disk, "free_bytes", lambda _path: free)
    monkeypatch.setattr(disk, "supports_reflinks", lambda _path: False)
    node = Node(pair.there)
    with pytest.raises(StoreError, match=message):
        pair.copy_checkpoint(node, limit)
    assert node.starts == 1


def test_a_node_runs_again_when_its_disk_is_full(pair: Pair) -> None:
    copied = pair.there / store_files.CHECKPOINT_DIR / "files/chain"
    copied.mkdir(parents=True)
    (copied / "log").symlink_to("/dev/full")
    with pytest.raises(StoreError, match=r"Cannot create a local checkpoint of .*: .*No space left on device"):
        pair.copy_checkpoint()
    with pytest.raises(StoreError, match="could not be read"):
        pair.copy(changed=True)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a small disk")
def test_copy_that_filled_the_disk_can_be_repeated(pair: Pair) -> None:
    pair.put("chain/000002.sst", os.urandom(1_000_000))
    pair.here.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100k", "tmpfs", pair.here], check=True)
    try:
        with pytest.raises(StoreError, match=r"/data could not be written: No space left on device"):
            pair.copy()
    finally:
        subprocess.run(["umount", pair.here], check=True)
    assert incomplete_copy.list_directories(pair.state) == [str(pair.here)]
    pair.copy()
    pair.copy_checkpoint()
    assert incomplete_copy.list_directories(pair.state) == []


@pytest.mark.parametrize(("limit", "silence"), [(0.2, 600), (600, 0.2)])
def test_stalled_source_times_out(pair: Pair, monkeypatch: pytest.MonkeyPatch, limit: float, silence: float) -> None:
    """Its disk may stall while its ssh server still answers."""
    monkeypatch.setattr(store_files, "_IDLE_TIMEOUT_S", silence)
    monkeypatch.setattr(transfer, "_ssh_command", lambda *_connection: ["sh", "-c", "printf some; exec sleep 1000"])
    with pytest.raises(StoreError, match=f"and [04] bytes .limits: {limit} s in total, {silence} s without data"):
        pair.copy(limit=limit)
    assert incomplete_copy.list_directories(pair.state)


def test_source_cannot_fill_the_disk_with_error_messages(pair: Pair, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(transfer, "_ssh_command", lambda *_connection: ["sh", "-c", "exec yes >&2"])
    monkeypatch.setattr(transfer, "MAX_OUTPUT", 10_000)
    with pytest.raises(StoreError, match=r"could not be read on 10\.0\.0\.1: y$"):
        pair.copy()


def test_copy_respects_its_bandwidth_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock
) -> None:
    monkeypatch.chdir(tmp_path)
    with tempfile.TemporaryFile() as archive:
        with tarfile.open(fileobj=archive, mode="w") as files:
            files.addfile(_file("000001.sst", 3_000_000), io.BytesIO(bytes(3_000_000)))
        archive.seek(0)
        store_files.update(store_files.Stream(archive.fileno(), 60, 100_000, fake_clock), [], changed=False)
    assert 30 < fake_clock.now < 31
    assert (tmp_path / "000001.sst").stat().st_size == 3_000_000


def test_source_reports_why_it_cannot_serve(pair: Pair) -> None:
    pair.source = pair.source._replace(path="/no/such/place")
    with pytest.raises(StoreError, match=r"could not be read on 10\.0\.0\.1: .*no/such/place"):
        pair.copy()


def test_copied_store_gives_the_account_no_new_privileges(public_dir: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pair = Pair(public_dir, Commands(), monkeypatch)
    shutil.chown(pair.here.parent, CHAIN_USER, CHAIN_USER)
    pair.target = pair.target._replace(user=CHAIN_USER, group=CHAIN_USER)
    (pair.there / "chain/000001.sst").chmod(0o4755)
    pair.copy()
    found = os.stat(pair.here / "chain/000001.sst")
    assert (found.st_uid != 0, stat.S_IMODE(found.st_mode)) == (True, 0o755)
    # The account replaces its store with a symlink to a root-owned directory.
    (public_dir / "roots").mkdir()
    (public_dir / "roots/file").write_text("of root")
    shutil.rmtree(pair.here)
    pair.here.symlink_to(public_dir / "roots")
    with pytest.raises(StoreError, match="/data could not be written: Permission denied"):
        pair.copy(source=SHARE._replace(host_key="ssh-ed25519 two"))
    assert pair.held(public_dir / "roots") == {"file": b"of root"}


def _file(name: str, size: int) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(name)
    entry.size = size
    return entry


def _link(name: str, target: str | Path, kind: bytes = tarfile.SYMTYPE) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(name)
    entry.type, entry.linkname = kind, str(target)
    return entry


class HostileSource:
    """Serves any archive that a compromised account on the source likes, to a store of the service account."""

    def __init__(self, base: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.home, self.archive = base / "home", base / "archive"
        self.store, self.login = self.home / "data", self.home / ".ssh/authorized_keys"
        for path, text in ((self.login, "the operator's"), (self.store / "node_key.json", "of this host")):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        subprocess.run(["chown", "--recursive", f"{CHAIN_USER}:{CHAIN_USER}", self.home], check=True)
        self._run, self._state = Commands(), str(base / "state")
        self._run.answer(["systemctl", "show"], "ActiveState=inactive\n")
        monkeypatch.setattr(transfer, "_ssh_command", lambda *_connection: ["cat", str(self.archive)])

    def send(self, *entries: tarfile.TarInfo, text: bytes = b"hostile", changed: bool = False) -> None:
        with tarfile.open(self.archive, "w", format=tarfile.GNU_FORMAT) as files:
            for entry in entries:
                files.addfile(entry, io.BytesIO(text))
        self.copy(changed)

    def copy(self, changed: bool = False) -> None:
        directory = Directory("chain", str(self.store), CHAIN_USER, CHAIN_USER)
        transfer.copy(directory, SHARE, "10.0.0.2", "key", self._state, 60, changed=changed, run=self._run)

    def check(self) -> None:
        """Assert that everything outside the chain data is unchanged."""
        assert self.login.read_text() == "the operator's"
        assert (self.store / "node_key.json").read_text() == "of this host"


@pytest.fixture
def hostile_source(public_dir: Path, monkeypatch: pytest.MonkeyPatch) -> HostileSource:
    return HostileSource(public_dir, monkeypatch)


def test_a_source_writes_nothing_outside_the_store(hostile_source: HostileSource) -> None:
    """Links in a first archive, and files behind them in a second one."""
    directory = hostile_source.login.parent
    for link in (_link("x", directory), _link("x", "../.ssh"), _link("x", "node_key.json", tarfile.LNKTYPE)):
        with pytest.raises(StoreError, match=r"sent 'x', which is not a regular file or directory of the chain data"):
            hostile_source.send(link)
    # As if a link had been created anyway.
    (hostile_source.store / "x").symlink_to(directory)
    names = b"7 x/authorized_keys\0"
    with pytest.raises(StoreError):
        hostile_source.send(_file(store_files.FILE_LIST, len(names)), _file("x/authorized_keys", 7), text=names)
    hostile_source.send(_link(".ssh", "", tarfile.DIRTYPE), _file("../.ssh/authorized_keys", 7))
    assert (hostile_source.store / ".ssh/authorized_keys").read_bytes() == b"hostile"
    hostile_source.check()


def test_writing_process_sees_only_the_store(hostile_source: HostileSource, monkeypatch: pytest.MonkeyPatch) -> None:
    """An account of this host may put a link into the store while files are written."""

    def report_identity(*_archive: object, changed: bool) -> int:
        raise StoreError(f"{os.listdir('/')} {os.getresuid()} {os.getresgid()} {os.getgroups()}")

    monkeypatch.setattr(store_files, "update", report_identity)
    account = pwd.getpwnam(CHAIN_USER)
    with pytest.raises(StoreError) as seen:
        hostile_source.send()
    uids, gids = (account.pw_uid,) * 3, (account.pw_gid,) * 3
    assert (
        str(seen.value).partition("written: ")[2]
        == f"['node_key.json'] {uids} {gids} {os.getgrouplist(CHAIN_USER, account.pw_gid)}"
    )


@pytest.mark.parametrize("name", ["node_key.json", "chain/../node_key.json", "./node_key.json", "/node_key.json"])
def test_source_cannot_change_the_identity_files_of_this_host(hostile_source: HostileSource, name: str) -> None:
    with pytest.raises(StoreError, match=r"sent 'node_key.json'"):
        hostile_source.send(_file(name, 7))
    hostile_source.check()


def test_source_cannot_exhaust_memory(hostile_source: HostileSource, monkeypatch: pytest.MonkeyPatch) -> None:
    endless_name = _link("././@LongLink", "", tarfile.GNUTYPE_LONGNAME)
    endless_name.size = 1 << 40
    hostile_source.archive.write_bytes(endless_name.tobuf(tarfile.GNU_FORMAT))
    monkeypatch.setattr(
        transfer, "_ssh_command", lambda *_connection: ["cat", str(hostile_source.archive), "/dev/zero"]
    )
    monkeypatch.setattr(store_files, "_MAX_MEMORY_BYTES", 256 << 20)
    with pytest.raises(StoreError, match="/data could not be written: MemoryError"):
        hostile_source.copy()
