# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore refuses on the host: a damaged backup, a fork, and a node that is not its own."""

from __future__ import annotations

import base64
import os
import tracemalloc
import typing as t
import zlib
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import (
    full_nodes,
    manifest,
    published,
    restore,
    restore_plan,
    verify,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.manifest import BackupError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.restore_plan import (
    COPIED,
    DONE,
    REBOOTED,
    STARTED,
    Plan,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import da_client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import GROUP, USER

SCAN = published.scan


@pytest.fixture
def backup(tmp_path: Path) -> t.Any:
    for name in ("store/db/1.sst", "config/genesis.json", "software/node"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(name)
    manifest.write_manifest(t.cast("t.Any", str(tmp_path)), {})
    return tmp_path


def verified(path: t.Any) -> set[str]:
    contents = verify.read_contents(verify.open_backup(str(path)))
    verify.verify_data(str(path), 4)
    return set(contents.files)


def append(path: Path, text: str) -> None:
    path.write_text(path.read_text() + text)


def test_only_the_small_files_of_a_backup_are_returned(backup: Path) -> None:
    assert verified(backup) == {"manifest.json", "config/genesis.json"}


@pytest.mark.parametrize(
    ("damage", "message"),
    [
        (lambda path: append(path / "store/db/1.sst", "x"), "1.sst' has the wrong checksum"),
        (lambda path: append(path / "software/node", "x"), "node' has the wrong checksum"),
        (lambda path: (path / "software/client").touch(), "client' is not listed"),
        (lambda path: append(path / "manifest.json", " "), "manifest.json' has the wrong checksum"),
        (lambda path: (path / "store/db/1.sst").unlink(), "1.sst' is missing"),
        (lambda path: (path / "SHA256SUMS").unlink(), "SHA256SUMS is missing"),
        (lambda path: (path / "store/2.sst").touch(), "2.sst' is not listed.*Remove"),
        (lambda path: append(path / "SHA256SUMS", "abc"), "invalid line"),
        (lambda path: append(path / "SHA256SUMS", f"{'0' * 64}  ../outside\n"), "outside' is missing"),
        (lambda path: (path / "store/link").symlink_to("db"), "only contain regular files"),
        (lambda path: path.chmod(0o755), "chmod 700"),
    ],
)
def test_a_damaged_backup_is_refused(backup: Path, damage: t.Callable[[Path], object], message: str) -> None:
    damage(backup)
    with pytest.raises(BackupError, match=message):
        verified(backup)


def header_blob(height: int, chain_id: str = "test") -> bytes:
    """An envelope with a header that has a version, a two-byte height and a chain ID, and with a signature."""
    header = bytes([0x0A, 2, 8, 11, 0x10, height & 0x7F | 0x80, height >> 7, 0x62, len(chain_id)]) + chain_id.encode()
    return bytes([0x0A, len(header)]) + header + b"\x12\x03sig"


@pytest.mark.parametrize("blob", [b"", b"\xff" * 64, b"\x0a\x05\x10", b"\x08\x01", b"text", header_blob(9, "other")])
def test_other_blobs_in_the_namespace_are_ignored(blob: bytes) -> None:
    assert published.header_height(blob, "test") == 0


@pytest.mark.parametrize("head", [{"header": {"height": "30"}}, {"header": {"height": 0}, "height": "30"}])
def test_a_scan_finds_the_highest_header_and_resumes_after_an_error(
    monkeypatch: pytest.MonkeyPatch, head: object
) -> None:
    # A new leader has published old headers again.
    blobs, failing = {3: [header_blob(299), header_blob(300)], 20: [header_blob(5)], 30: [header_blob(301)]}, {25}

    def call(_settings: object, method: str, *params: t.Any, timeout: float = 5) -> object:
        if method == "header.NetworkHead":
            return head
        assert timeout == 60
        if params[0] in failing or params[0] not in blobs:
            raise da_client.DaError("syncing" if params[0] in failing else "blob: not found")
        return [{"data": base64.b64encode(blob).decode()} for blob in blobs[params[0]]]

    monkeypatch.setattr(da_client, "call", call)
    settings = da_client.DaSettings("")
    first = published.scan(settings, "00", "test", published.Scan(1), seconds=600)
    assert first == (25, 300, 30, "syncing", 0, 3)
    assert published.scan(settings, "00", "test", first, seconds=0) == (25, 300, 30, None, 0, 3)
    failing.clear()
    assert published.scan(settings, "00", "test", first, seconds=600) == (31, 301, 30, None, 0, 30)
    assert "on another network" in str(published.scan(settings, "00", "test", published.Scan(90), seconds=600).error)


class Node(t.NamedTuple):
    height: int | None = 10
    chain_id: str = "test"
    peer_id: str = "full"
    fork_from: int = 1000
    headers: int = 0
    raft: object = None
    address: str = "full:7331"

    def state(self) -> dict[str, object]:
        if self.height is None:
            raise RpcError("refused", "connection refused")
        return {"height": self.height, "chain_id": self.chain_id}

    def net_info(self) -> dict[str, str]:
        return {"id": self.peer_id}

    def raft_node(self) -> object:
        return self.raft

    def p2p_head(self) -> dict[str, int]:
        return {"height": self.headers}

    def hash_of(self, height: int) -> str:
        return f"{height} {height >= self.fork_from}"

    def block(self, height: int) -> dict[str, object]:
        return {"header": {"header": self.hash_of(height)}}


@pytest.mark.parametrize(
    ("node", "expected"),
    [
        (Node(), 10),
        (Node(7), 7),
        (Node(headers=11), 11),
        (Node(None), None),
        (Node(0), None),
        (Node(12, fork_from=10), "another block at height 10"),
        (Node(7, fork_from=7), "another block at height 7"),
        (Node(chain_id="other"), "follows the chain other"),
        (Node(peer_id="restored"), "the restored node itself"),
        (Node(raft={"is_leader": False}), "a running cluster member"),
    ],
)
def test_a_full_node_is_compared(monkeypatch: pytest.MonkeyPatch, node: Node, expected: object) -> None:
    monkeypatch.setattr(full_nodes, "_client", lambda _address: node)
    restored: t.Any = Node(peer_id="restored")
    if isinstance(expected, str):
        with pytest.raises(BackupError, match=expected):
            full_nodes.compare(node.address, restored)
    else:
        assert full_nodes.compare(node.address, restored)["height"] == expected


def test_a_backup_of_another_chain_with_the_same_id_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(full_nodes, "_client", lambda _address: Node(fork_from=5))
    full_nodes.check_backup("full:7331", "test", 4, Node().hash_of(4))
    with pytest.raises(BackupError, match="another block at height 5"):
        full_nodes.check_backup("full:7331", "test", 5, Node().hash_of(5))


@pytest.mark.parametrize(
    ("earlier", "mode", "cluster", "expected"),
    [
        (None, None, 0, "blank"),
        (None, "follower", 0, "refused"),
        (None, "single", 0, "refused"),
        (None, None, 1, "refused"),
        (("this", COPIED), "follower", 0, COPIED),
        (("other", COPIED), "follower", 0, STARTED),
        ((None, COPIED), "follower", 0, "refused"),
        (("this", DONE), "single", 2, DONE),
        (("other", DONE), "single", 2, "refused"),
        (("this", DONE), "follower", 2, "refused"),
        (("this", COPIED), "follower", 3, "refused"),
        (("this", DONE), "single", 3, "refused"),
        (("this", COPIED), "raft", 2, "refused"),
    ],
)
def test_only_the_data_of_an_unconfirmed_restore_is_replaced(
    tmp_path: Path, earlier: t.Any, mode: str | None, cluster: int, expected: str
) -> None:
    node = {"unit": "chain", "genesis_sha256": "abc", "home": "/home/chain"}
    values = {"backup_id": "this", "node": node, "cluster": 2, "config_dir": str(tmp_path), "state_dir": str(tmp_path)}
    plan = Plan(**{**dict.fromkeys(Plan._fields), **values})
    (tmp_path / "chain").mkdir()
    (tmp_path / "chain/cluster").write_text(str(cluster))
    if mode:
        (tmp_path / "chain/current").symlink_to(mode)
    if earlier:
        restore_plan.write_record(plan, restore_plan.new_record(plan)._replace(backup_id=earlier[0], phase=earlier[1]))
    if expected == "refused":
        with pytest.raises(BackupError, match="from a cluster or from another restore"):
            restore_plan.read_record(plan)
    else:
        assert getattr(restore_plan.read_record(plan), "phase", "blank") == expected


@pytest.mark.parametrize(
    ("changes", "mode", "boot", "phase"),
    [
        ({}, "follower", "second", REBOOTED),
        ({}, "follower", "first", COPIED),
        ({}, "single", "second", COPIED),
        ({"client": None}, "follower", "second", COPIED),
        ({"backup_id": None}, "follower", "second", COPIED),
    ],
)
def test_a_reboot_before_the_commit_invalidates_the_copied_client(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, changes: dict, mode: str, boot: str, phase: str
) -> None:
    values = {"backup_id": "this", "cluster": 0, "config_dir": str(tmp_path), "state_dir": str(tmp_path)}
    plan = Plan(**{**dict.fromkeys(Plan._fields), **values, "node": {"unit": "chain"}, "client": ["geth"], **changes})
    (tmp_path / "chain").mkdir()
    (tmp_path / "chain/current").symlink_to(mode)
    restore_plan.write_record(plan, restore_plan.new_record(plan)._replace(phase=COPIED, boot_id="first"))
    monkeypatch.setattr(restore_plan, "boot_id", lambda: boot)
    assert restore_plan.read_record(plan).phase == phase


def test_a_second_backup_cannot_change_the_account(tmp_path: Path) -> None:
    values = {"backup_id": "first", "cluster": 1, "config_dir": str(tmp_path), "state_dir": str(tmp_path)}
    plan = Plan(**{**dict.fromkeys(Plan._fields), **values, "node": {"unit": "chain", "group": "chain"}})
    (tmp_path / "chain").mkdir()
    restore_plan.write_record(plan, restore_plan.new_record(plan))
    with pytest.raises(BackupError, match="from another restore"):
        restore_plan.read_record(plan._replace(backup_id="second", node={"unit": "chain", "group": "disk"}))


@pytest.fixture
def restarting(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> tuple[Plan, mock.Mock]:
    """A restore whose node is at height 7, and the node's client."""
    node = mock.Mock(**{"metadata.return_value": None, "hash_of.return_value": "h7"})
    node.namespaces.return_value = {"header": "00"}
    node.state.return_value = {"height": 7, "next_proposer": None, "chain_id": "test"}
    monkeypatch.setattr(restore, "_client", lambda _plan: node)
    monkeypatch.setattr(published, "scan", lambda *_args, **_options: published.Scan(9, 7, 8))
    monkeypatch.setattr(restore.systemd, "last_exit_summary", lambda _service: "exit status 1")
    monkeypatch.setattr(restore.systemd, "show", lambda *_args, **_options: {"NRestarts": "2"})
    profile = {"unit": "chain", "chain_id": "test", "da_start_height": 1, "user": USER, "group": GROUP}
    values = {"node": profile, "da": {"address": ""}, "full_nodes": [], "cluster": 1, "backup_id": "this"}
    plan = Plan(**{**dict.fromkeys(Plan._fields), **values, "config_dir": str(tmp_path), "state_dir": str(tmp_path)})
    (tmp_path / "chain").mkdir()
    return plan._replace(ignored_headers=[]), node


def test_the_node_may_restart_while_it_catches_up(restarting: tuple[Plan, mock.Mock]) -> None:
    plan, node = restarting
    node.namespaces.side_effect = [RpcError("refused", "connection refused"), mock.DEFAULT, mock.DEFAULT]
    node.hash_of.side_effect = [RpcError("empty", "connection closed"), mock.DEFAULT]
    sync = restore.read_sync(plan._replace(timeout=600))
    assert (sync["hash"], sync["restarts"], sync["last_exit"]) == ("h7", 2, "exit status 1")


def test_a_node_that_stays_down_is_reported_with_its_last_exit(restarting: tuple[Plan, mock.Mock]) -> None:
    plan, node = restarting
    node.namespaces.side_effect = RpcError("refused", "connection refused")
    with pytest.raises(BackupError, match=r"chain.service did not respond within 0 s: exit status 1"):
        restore.read_sync(plan._replace(timeout=0))


def scan_blobs(monkeypatch: pytest.MonkeyPatch, *blobs: list[bytes]) -> published.Scan:
    """Scan the DA heights from 1 on, for a node that has seen block 50 at the first one."""
    monkeypatch.setattr(published, "read_head", lambda _settings: len(blobs))
    monkeypatch.setattr(published, "read_blobs", lambda _settings, _namespace, height, timeout: blobs[height - 1])
    settings, included = da_client.DaSettings(""), published.Included(50, 1)
    return published.scan(settings, "00", "test", published.Scan(1), seconds=600, included=included)


def test_headers_in_another_format_are_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    scan = scan_blobs(monkeypatch, [zlib.compress(header_blob(50))], [zlib.compress(header_blob(99))])
    assert "block 50 at DA height 1 has a format" in str(scan.error)


def test_a_strangers_blobs_are_only_counted(monkeypatch: pytest.MonkeyPatch) -> None:
    data = b"\x0a\x0a\x0a\x08\x0a\x04test\x10\x32"
    scan = scan_blobs(monkeypatch, [b"spam", header_blob(50), data], [b"\xff" * 64, header_blob(99, "other")])
    assert scan == published.Scan(3, 50, 2, None, unreadable_blobs=2, found_at=1)


def test_a_scan_continues_with_its_count_and_the_included_block(
    restarting: tuple[Plan, mock.Mock], monkeypatch: pytest.MonkeyPatch
) -> None:
    def scan(*arguments: t.Any, included: published.Included, **_options: object) -> published.Scan:
        return published.Scan(included.da_height, included.block, unreadable_blobs=arguments[-1].unreadable_blobs + 1)

    plan, node = restarting
    node.metadata.side_effect = {"d": 7, "rhb/7/h": 3}.get
    monkeypatch.setattr(published, "scan", scan)
    restore.read_sync(plan._replace(timeout=600))
    assert restore.read_sync(plan._replace(timeout=600))["da"] == published.Scan(3, 7, unreadable_blobs=2)._asdict()


def test_an_ignored_header_hides_no_other_one_and_counts_again_in_the_next_run(
    restarting: tuple[Plan, mock.Mock], monkeypatch: pytest.MonkeyPatch
) -> None:
    def find_highest(*ignored: list[int]) -> tuple[int, int]:
        scan = restore.read_sync(restarting[0]._replace(timeout=600, ignored_headers=ignored))["da"]
        return scan["highest_block"], scan["found_at"]

    blobs = {1: [header_blob(7)], 2: [header_blob(8), header_blob(99)], 3: [header_blob(99)]}
    monkeypatch.setattr(published, "scan", SCAN)
    monkeypatch.setattr(published, "read_head", lambda _settings: 3)
    monkeypatch.setattr(published, "read_blobs", lambda _settings, _namespace, height, timeout: blobs[height])
    assert find_highest() == find_highest() == (99, 2)
    assert find_highest([99, 2]) == (99, 3)
    assert find_highest([99, 2], [99, 3]) == (8, 2)
    assert find_highest() == (99, 2)


def test_the_da_layer_is_not_read_as_root(restarting: tuple[Plan, mock.Mock], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(published, "scan", lambda *_args, **_options: published.Scan(os.geteuid()))
    assert restore.read_sync(restarting[0]._replace(timeout=600))["da"]["next_height"] != 0


def test_unlisted_files_outside_the_chain_data_are_ignored(backup: Path) -> None:
    (backup / ".DS_Store").touch()
    (backup / "secrets").symlink_to("config")
    os.mkfifo(backup / "config/evnode.yaml")
    assert verified(backup) == {"manifest.json", "config/genesis.json"}


@pytest.mark.parametrize("name", ["config", "config/genesis.json", "store"])
def test_a_listed_file_is_not_read_through_a_link(backup: Path, name: str) -> None:
    (backup / name).symlink_to((backup / name).rename(backup / "moved"))
    with pytest.raises(BackupError, match="only contain regular files"):
        verified(backup)


def test_a_printed_command_quotes_its_path(tmp_path: Path) -> None:
    (tmp_path / "copy 2").mkdir()
    (tmp_path / "copy 2").chmod(0o755)
    with pytest.raises(BackupError, match=f"chmod 700 '{tmp_path}/copy 2'$"):
        verified(tmp_path / "copy 2")


def test_a_damaged_checksum_file_takes_little_memory(backup: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(verify, "_MAX_CHECKSUMS_SIZE", 3 << 20)
    (backup / "SHA256SUMS").write_bytes(b"ab\n" * (1 << 20))
    tracemalloc.start()
    try:
        with pytest.raises(BackupError, match="invalid line"):
            verified(backup)
        assert tracemalloc.get_traced_memory()[1] < 12 << 20
    finally:
        tracemalloc.stop()


def test_a_binary_that_the_copy_replaced_is_refused(
    restarting: tuple[Plan, mock.Mock], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    plan, binary = restarting[0], tmp_path / "node"
    monkeypatch.setattr(restore.unit_states, "prepare_host", mock.MagicMock())
    monkeypatch.setattr(restore, "_copy_data", lambda *_args, **_options: binary.write_text("from the backup"))
    with pytest.raises(BackupError, match="no longer evnode_program"):
        restore.install_data(plan._replace(node={**plan.node, "binary": str(binary), "binary_sha256": "0" * 64}))


@pytest.mark.parametrize("make", [os.mkfifo, lambda path: path.symlink_to("..")], ids=["pipe", "link"])
@pytest.mark.parametrize("name", ["SHA256SUMS", "manifest.json", "store/db/1.sst"])
def test_a_special_file_is_not_opened(backup: Path, make: t.Callable[[Path], None], name: str) -> None:
    (backup / name).unlink()
    make(backup / name)
    with pytest.raises(HaError, match="regular file"):
        verified(backup)
