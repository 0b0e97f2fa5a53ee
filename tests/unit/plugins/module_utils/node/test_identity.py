# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Peer ID, node key, signer, and their secret files."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import os
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import secret_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import node_key, peer_id
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import signer as _signer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import (
    NOBODY,
    Account,
    AccountError,
    account,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_user import Outcome
from tests.unit.plugins.conftest import GROUP, USER

# Seed 00..1f: a test vector on which two independent implementations agree.
EXAMPLE_PUB = "A6EHv/POEL4dcN0Y50vAmWfk1jCbpQ1fHdyGZBJVMbg="
EXAMPLE_PRIV = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8DoQe/884Qvh1w3RjnS8CZZ+TWMJulDV8d3IZkElUxuA=="
EXAMPLE_ID = "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB"
EXAMPLE_ADDRESS = "Vkdap1RjR0wChd9dvyvKtz2mUTWIOem3dIGy6rEHcIw="


def key_file(**changed: str) -> bytes:
    return json.dumps({"priv_key": EXAMPLE_PRIV, "pub_key": EXAMPLE_PUB, **changed}).encode()


def test_peer_id_of_the_test_vector(tmp_path):
    assert peer_id.peer_id_of_key(key_file(), "k") == EXAMPLE_ID
    assert peer_id.base58(b"\0\0\1") == "112", "leading zeros count"
    assert peer_id.peer_id_in(str(tmp_path / "none")) is None


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        pytest.param(b"not json", "is not a valid node key", id="not-json"),
        pytest.param(b'{"pub_key": "AAAA"}', "is not a valid node key", id="half-a-key"),
        pytest.param(key_file(pub_key="!!"), "is not a valid node key", id="not-base64"),
        pytest.param(key_file(pub_key=base64.b64encode(bytes(32)).decode()), "do not match", id="halves-of-two-keys"),
    ],
)
def test_broken_node_keys_are_refused(content, reason):
    with pytest.raises(peer_id.NodeKeyError, match=reason):
        peer_id.peer_id_of_key(content, "/home/config/node_key.json")


class FakeBinary:
    """Stands in for the node's binary: writes the given node key into the home it is passed."""

    def __init__(self, outcome: Outcome, leaves: bytes | None = None) -> None:
        self.outcome, self.leaves = outcome, leaves
        self.calls: list[tuple[list[str], str, bool]] = []

    def __call__(
        self, argv: Sequence[str], user: str, *, home: str, keep_output: bool = True, timeout: float = 60,
        rights: Account | None = None,
    ) -> Outcome:  # fmt: skip
        self.calls.append((list(argv), user, keep_output))
        assert Path(home).is_dir()
        if self.leaves is not None:
            config = Path(home, "config")
            config.mkdir()
            (config / "node_key.json").write_bytes(self.leaves)
            (config / "genesis.json").write_text("{}")
        return self.outcome


@contextlib.contextmanager
def scratch_in(directory: Path) -> Iterator[str]:
    path = directory / "scratch"
    path.mkdir()
    yield str(path)


def node(home: Path) -> dict[str, str]:
    return {"unit": "chain", "home": str(home), "binary": "/usr/bin/node", "user": USER, "group": GROUP}


def test_only_the_new_node_key_is_kept(tmp_path):
    home = tmp_path / "home"
    (home / "config").mkdir(parents=True)
    binary = FakeBinary(Outcome(0, ""), key_file())
    found = node_key.create(node(home), run=binary, home_for=lambda _user: scratch_in(tmp_path))
    assert found == EXAMPLE_ID
    assert [path.name for path in home.rglob("*")] == ["config", "node_key.json"]
    assert os.stat(home / "config" / "node_key.json").st_mode & 0o777 == 0o600
    ((argv, user, _kept),) = binary.calls
    assert (argv[:2], user) == (["/usr/bin/node", "init"], USER)
    assert str(home) not in argv


def test_an_existing_key_is_kept(tmp_path):
    (tmp_path / "config").mkdir()
    (tmp_path / "config" / "node_key.json").write_bytes(key_file())
    binary = FakeBinary(Outcome(0, ""), b"another")
    assert node_key.create(node(tmp_path), run=binary) == EXAMPLE_ID
    assert binary.calls == []


def test_the_binarys_error_is_reported_if_it_creates_no_key(tmp_path):
    binary = FakeBinary(Outcome(1, "Usage:\nError: unknown command init\nmore"))
    with pytest.raises(peer_id.NodeKeyError, match="Error: unknown command init"):
        node_key.create(node(tmp_path / "h"), run=binary, home_for=lambda _user: scratch_in(tmp_path))
    assert not (tmp_path / "h").exists()


@pytest.fixture
def signer(tmp_path: Path) -> _signer.Signer:
    directory = tmp_path / "signer"
    directory.mkdir()
    (directory / "signer.json").write_text(json.dumps({"pub_key": EXAMPLE_PUB, "priv_key_encrypted": "AAAA"}))
    (tmp_path / "passphrase").write_text("canary-passphrase\n")
    return _signer.Signer(
        "/usr/bin/node", str(directory / "signer.json"), str(tmp_path / "passphrase"), USER, EXAMPLE_ADDRESS
    )


def prove(signer: _signer.Signer, binary: FakeBinary, directory: Path) -> str:
    return _signer.verify_passphrase(signer, run=binary, home_for=lambda _user: scratch_in(directory))


def test_signer_that_decrypts(signer, tmp_path):
    binary = FakeBinary(Outcome(0, ""))
    assert prove(signer, binary, tmp_path) == EXAMPLE_ADDRESS
    ((argv, user, kept),) = binary.calls
    assert user == USER
    assert kept is False, "the binary prints the key"
    assert argv[1:3] == ["keys", "export"]
    assert "canary-passphrase" not in " ".join(argv)
    assert os.readlink(tmp_path / "scratch" / "config" / "signer.json") == signer.path


def test_signer_that_does_not_decrypt_or_belongs_to_another_chain(signer, tmp_path):
    with pytest.raises(_signer.SignerError, match="does not decrypt") as caught:
        prove(signer, FakeBinary(Outcome(1, "")), tmp_path)
    assert "canary-passphrase" not in caught.value.message
    other = base64.b64encode(hashlib.sha256(b"other").digest()).decode()
    binary = FakeBinary(Outcome(0, ""))
    with pytest.raises(_signer.SignerError, match="Copy the signing key of the chain's sequencer"):
        prove(signer._replace(expected_address=other), binary, tmp_path)
    assert binary.calls == [], "it is not even opened"


@pytest.mark.parametrize(
    ("file", "content", "reason"),
    [
        ("path", None, "does not exist"),
        ("path", "{}", "is not a valid signing key file"),
        ("path", '{"pub_key": "AAAA"}', "has 3 bytes"),
        ("passphrase_file", None, "does not exist"),
        ("passphrase_file", " \n", "is empty"),
    ],
)
def test_missing_or_invalid_signer_and_passphrase_files(signer, tmp_path, file, content, reason):
    path = Path(getattr(signer, file))
    path.unlink()
    if content is not None:
        path.write_text(content)
    with pytest.raises(_signer.SignerError, match=reason):
        prove(signer, FakeBinary(Outcome(0, "")), tmp_path)


def test_decoding_ignores_line_breaks():
    assert secret_files.decode("aGVs\nbG8=\n") == b"hello"


def test_accounts():
    assert account(None, None) == Account(os.geteuid(), os.getegid())
    assert account("no-such-user", "no-such-group", may_be_missing=True) == NOBODY
    with pytest.raises(AccountError, match="The user no-such-user"):
        account("no-such-user", None)
    with pytest.raises(AccountError, match="The group no-such-group"):
        account(None, "no-such-group")


def test_writing_a_secret(tmp_path):
    secret = secret_files.Secret(str(tmp_path / "d" / "s"), b"x", Account(os.geteuid(), os.getegid()))
    with pytest.raises(secret_files.SecretError, match="set parents_mode"):
        secret_files.put(secret)
    assert secret_files.put(secret._replace(parents_mode=0o750)).changed is True
    assert secret_files.put(secret).changed is False
    assert os.stat(tmp_path / "d").st_mode & 0o777 == 0o750
    with pytest.raises(secret_files.SecretError, match="is a directory"):
        secret_files.put(secret._replace(path=str(tmp_path)))
