# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup saves binaries and root directories without their secrets, and a restore compares the chain file."""

from __future__ import annotations

import base64
import hashlib
import io
import json
import tarfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import restore_rules, software
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.manifest import BackupError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.restore_plan import Plan
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.source import (
    File,
    Helper,
    Source,
    SourceError,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import binary_export
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import image_root
from tests.unit.plugins.conftest import GROUP, USER

JWT = "5c" * 32
GENESIS = {"config": {"chainId": 7, "pragueTime": 0, "osakaTime": 2000}, "alloc": {}}


def file_of(path: str, content: str) -> File:
    return File(path, "", base64.b64encode(content.encode()).decode())


@pytest.fixture
def host(public_dir: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    files = {
        "bin/evm": "binary",
        "bin/evnode-libs/libc.so": "library",
        "client/usr/bin/reth": "client",
        "client/tmp/written": f"0x{JWT}\n",
        "proxy/proxy": "sidecar",
        "proxy/etc/app/token": "mounted",
        "proxy/etc/application": "of the image",
        f"proxy/{image_root.MOUNTS}": "\ufeff/etc/app/\r\n\r\n",
    }
    for name, text in files.items():
        (public_dir / name).parent.mkdir(parents=True, exist_ok=True)
        (public_dir / name).write_text(text, encoding="utf-8")
    (public_dir / "backup").mkdir()
    chain_file = file_of("/genesis.json", "{}")
    client = {
        **dict.fromkeys(Source._fields, ""),
        "root": str(public_dir / "client"),
        "jwt_file": "/jwt",
        "files": [file_of("/jwt", JWT), chain_file, file_of("/data/reth.toml", "[prune]")],
        "helpers": [Helper("proxy", "", "", [], str(public_dir / "proxy"), "", [])],
    }
    monkeypatch.setattr(software.client_source, "read", mock.Mock(return_value=Source(**client)))
    monkeypatch.setattr(software.client_source, "read_chain_file", lambda _unit: chain_file)
    monkeypatch.setattr(software, "ExecutionClient", mock.Mock(**{"return_value.read_head.return_value": (8, 1000)}))
    monkeypatch.setattr(binary_export, "exposure", lambda *_arguments: None)
    return public_dir


def save(host: Path) -> software.Saved:
    node = {"unit": "", "binary": f"{host}/bin/evm", "binary_sha256": hashlib.sha256(b"binary").hexdigest()}
    return software.save(str(host / "backup"), {**node, "user": USER, "group": GROUP}, Client("reth", "url"), "")


def list_files(archive: bytes) -> set[str]:
    with tarfile.open(fileobj=io.BytesIO(archive)) as opened:
        return {member.name.removeprefix("./") for member in opened if member.isreg()}


def test_everything_but_the_secrets_is_saved(host: Path) -> None:
    saved = save(host)
    files = {path.name: path.read_bytes() for path in (host / "backup").iterdir()}
    assert (saved.software["files"], saved.software["left_out"]) == (sorted(files), [])
    assert (files["node"], files["chain.json"], files["reth.toml"]) == (b"binary", b"{}", b"[prune]")
    assert list_files(files["node-libraries.tar"]) == {"libc.so"}
    assert list_files(files[software.name_archive(f"{host}/client")]) == {"usr/bin/reth"}
    assert list_files(files[software.name_archive(f"{host}/proxy")]) == {"proxy", "etc/application", image_root.MOUNTS}
    assert list_files(base64.b64decode(saved.mounted["proxy"])) == {"etc/app/token"}
    assert saved.jwt not in json.dumps(saved.software) and base64.b64decode(saved.jwt) == JWT.encode()


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        (lambda host: (host / "proxy" / image_root.MOUNTS).unlink(), "which files of the sidecar proxy were mounted"),
        (lambda host: (host / "proxy/etc/app/token").write_bytes(bytes(3 << 20)), "exceed 2 MiB"),
        (lambda _host: software.client_source.read.configure_mock(side_effect=SourceError("a script")), "a script"),
    ],
)
def test_a_client_that_cannot_be_saved_leaves_only_its_chain_file(host: Path, fault: t.Any, reason: str) -> None:
    fault(host)
    saved = save(host).software
    assert saved["files"] == ["chain.json", "node", "node-libraries.tar"] and saved["client"] is None
    assert reason in saved["left_out"][0]


def test_a_binary_that_did_not_write_the_data_is_left_out(host: Path) -> None:
    (host / "bin/evm").write_text("the next release")
    saved = save(host).software
    assert "node" not in saved["files"] and "was replaced" in saved["left_out"][0]


def test_adopt_lists_the_mounts_of_a_sidecar(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(image_root, "mount_points", lambda _pid: ["/etc/hosts", "/jwt", "/conf/a\nb"])
    image_root.record_mounts(1, str(tmp_path))
    assert image_root.read_mounts(str(tmp_path)) == ["/jwt", "/conf"]


def check_rules(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, given: t.Any, own: t.Any = None, **plan: object
) -> str | None:
    """``given`` is the inventory's chain file, and ``own`` that of a client which the operator has installed."""
    (tmp_path / "software").mkdir(exist_ok=True)
    (tmp_path / "software/chain.json").write_text(json.dumps(GENESIS))
    monkeypatch.setattr(
        restore_rules, "read_chain_file", lambda _unit: file_of("/own.json", json.dumps(own)) if own else None
    )
    monkeypatch.setattr(restore_rules, "read_saved_client", lambda _plan: mock.Mock(genesis_file=""))
    monkeypatch.setattr(restore_rules, "target_of", lambda _plan: mock.Mock(unit_path=tmp_path.joinpath))
    planned = {"timestamp": 1000, "chain_file": given and file_of("", json.dumps(given)).content}
    values = {"source": str(tmp_path), "height": 8, "client": ("reth", ""), "installs_client": own is None}
    return restore_rules.check_rules(Plan(**{**dict.fromkeys(Plan._fields), **values, "software": planned, **plan}))


def with_config(**config: object) -> dict[str, object]:
    return {**GENESIS, "config": {**GENESIS["config"], **config}}


@pytest.mark.parametrize("is_own", [False, True])
@pytest.mark.parametrize(
    ("genesis", "refusal"),
    [
        (GENESIS, None),
        (with_config(bpo1Time=1001, evolve={"baseFeeSink": "0x01", "baseFeeRedirectActivationHeight": 9}), None),
        (with_config(osakaTime=None), "drops osakaTime"),
        (with_config(osakaTime=3000), "moves osakaTime"),
        (with_config(bpo1Time=1000), "adds bpo1Time"),
        (with_config(evolve={"baseFeeSink": "0x01", "baseFeeRedirectActivationHeight": 8}), "adds evolve.baseFee"),
        ({**GENESIS, "gasLimit": 1}, "changes block 0"),
        ({"a": 1}, "is not a chain file"),
    ],
)
def test_a_chain_file_may_only_add_later_rules(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, genesis: t.Any, refusal: str | None, is_own: bool
) -> None:
    files = (None, genesis) if is_own else (genesis, None)
    if refusal:
        with pytest.raises(BackupError, match=refusal):
            check_rules(tmp_path, monkeypatch, *files)
    else:
        assert "osakaTime at 1970" in str(check_rules(tmp_path, monkeypatch, *files))


@pytest.mark.parametrize(
    ("given", "own", "refusal"),
    [
        (with_config(bpo1Time=3000), GENESIS, "/own.json drops bpo1Time"),
        (None, {}, "names no chain file"),
        ({"genesisHash": "0xaa", "genesis": GENESIS}, None, "needs a full genesis file"),
    ],
)
def test_a_chain_file_that_the_client_would_not_load_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, given: t.Any, own: t.Any, refusal: str
) -> None:
    with pytest.raises(BackupError, match=refusal):
        check_rules(tmp_path, monkeypatch, given, own)


def test_a_later_run_does_not_drop_the_fork_of_an_earlier_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "reth").touch()
    with pytest.raises(BackupError, match=r"drops bpo1Time .* an earlier run"):
        check_rules(tmp_path, monkeypatch, None, with_config(bpo1Time=3000), installs_client=True)
    assert check_rules(tmp_path, monkeypatch, None, GENESIS, installs_client=True)
    assert check_rules(tmp_path, monkeypatch, GENESIS, with_config(bpo1Time=3000), installs_client=True)
