# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rotation of the passphrase and of the JWT secret on one member."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import pause
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client, Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import rotate_jwt, rotate_passphrase
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.secret_origin import (
    refuse_secret_in_environment,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import SYSTEM_CLOCK
from tests.unit.plugins.conftest import GROUP, USER

ME = Account(os.geteuid(), os.getegid(), (os.getegid(),))
OLD_JWT, NEW_JWT = b"0x" + b"AB" * 32 + b"\n", b"cd" * 32


def signer(public: str, salt: str) -> bytes:
    return f'{{"pub_key": "{public * 42}A=", "salt": "{salt}"}}'.encode()


class Host:
    """Answers systemctl and findmnt, and records starts and stops with the JWT secret of that moment."""

    def __init__(self, jwt: Path | None = None, *, file_system: str = "ext4", pid: int = 0) -> None:
        self.jwt, self.file_system, self.pid = jwt, file_system, pid
        self.active = {"chain.service", "geth.service"}
        self.events: list[tuple[str, str, bytes]] = []

    def __call__(self, argv: t.Sequence[str], **_options: object) -> Result:
        if argv[0] == "findmnt":
            return Result(0, self.file_system, "")
        unit = next((word for word in argv if word in ("chain.service", "geth.service")), "")
        if argv[1] == "show":
            return Result(0, f"ActiveState={'active' if unit in self.active else 'inactive'}\nMainPID={self.pid}\n", "")
        if argv[0] == "systemctl" and argv[1] in ("start", "stop") and unit and self.jwt:
            (self.active.add if argv[1] == "start" else self.active.discard)(unit)
            self.events.append((argv[1], unit, self.jwt.read_bytes()))
        return Result(0, "", "")


@pytest.fixture
def member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Member:
    monkeypatch.setattr(rotate_passphrase, "verify_passphrase", lambda _signer: "")
    (tmp_path / "signer.json").write_bytes(signer("A", "old"))
    (tmp_path / "passphrase").write_bytes(b"old")
    profile = {"unit": "chain", "user": USER, "group": GROUP, "binary": "/bin/true"}
    paths = {"signer": {"path": str(tmp_path / "signer.json")}, "passphrase_file": str(tmp_path / "passphrase")}
    return Member({**profile, **paths}, {}, "node-1", config_dir=t.cast("t.Any", str(tmp_path / "etc")))


def test_the_passphrase_is_rotated_once_and_not_in_check_mode(member: Member, tmp_path: Path) -> None:
    for check, changes, passphrase in ((True, 2, b"old"), (False, 2, b"new"), (False, 0, b"new")):
        assert len(rotate_passphrase.rotate(member, signer("A", "new"), b"new", check=check, run=Host())) == changes
        assert (tmp_path / "passphrase").read_bytes() == passphrase


@pytest.mark.parametrize(
    ("public", "file_system", "error"), [("B", "ext4", "not the sequencer's signing key"), ("A", "tmpfs", "in memory")]
)
def test_refused_rotations_change_nothing(
    member: Member, tmp_path: Path, public: str, file_system: str, error: str
) -> None:
    with pytest.raises(HaError, match=error):
        rotate_passphrase.rotate(member, signer(public, "new"), b"new", run=Host(file_system=file_system))
    assert (tmp_path / "signer.json").read_bytes() == signer("A", "old")


def test_a_joiner_without_keys_gets_none(member: Member, tmp_path: Path) -> None:
    for path in tmp_path.iterdir():
        path.unlink()
    assert rotate_passphrase.rotate(member, signer("A", "new"), b"new", run=Host()) == []
    assert list(tmp_path.iterdir()) == []


def test_a_secret_in_the_environment_is_refused_by_the_name_of_its_variable() -> None:
    variables = Path("/proc/self/environ").read_bytes().split(b"\0")
    secret = next(variable[5:] for variable in variables if variable.startswith(b"PATH="))
    refuse_secret_in_environment("chain.service", b"unrelated", "passphrase", run=Host(pid=os.getpid()))
    with pytest.raises(HaError, match="old passphrase in the variable PATH") as caught:
        refuse_secret_in_environment("chain.service", secret + b"\n", "passphrase", run=Host(pid=os.getpid()))
    assert secret.decode() not in caught.value.message


@pytest.fixture
def jwt(tmp_path: Path) -> Path:
    path = tmp_path / "jwt.hex"
    path.write_bytes(OLD_JWT)
    path.chmod(0o640)
    return path


def test_a_file_that_node_and_client_share_is_written_once(jwt: Path) -> None:
    link, copy = jwt.with_name("link"), jwt.with_name("copy")
    link.symlink_to(jwt.name)
    copy.write_bytes(OLD_JWT)
    for node_path, expected in ((jwt, [jwt]), (link, [jwt]), (copy, [copy, jwt])):
        files = rotate_jwt.inspect_files([(str(node_path), ME), (str(jwt), ME)])
        assert [Path(file.path) for file in files] == expected
    with pytest.raises(rotate_jwt.JwtError, match="is a symbolic link"):
        rotate_jwt.inspect_files([(str(link), ME), (str(copy), ME)])


@pytest.mark.parametrize("content", [b"root:x:0:0::/root:/bin/sh\n", b"ab" * 16 + b"\n"])
def test_a_file_without_a_jwt_secret_is_not_replaced(jwt: Path, content: bytes) -> None:
    """A container or a process may have chosen the client's path, and root would overwrite the file."""
    other = jwt.with_name("other")
    other.write_bytes(content)
    with pytest.raises(rotate_jwt.JwtError, match="other does not contain a JWT secret"):
        rotate_jwt.inspect_files([(str(jwt), ME), (str(other), ME)])


@pytest.mark.parametrize("rejection", [None, "answered 401"])
def test_the_secret_changes_only_while_both_are_stopped(
    member: Member, jwt: Path, monkeypatch: pytest.MonkeyPatch, rejection: str | None
) -> None:
    host, client = Host(jwt), Client("geth", "")
    monkeypatch.setattr(pause, "start_client", lambda *_args, **_kwargs: host(["systemctl", "start", client.service]))
    monkeypatch.setattr(rotate_jwt, "_find_rejection", lambda *_args: rejection)
    monkeypatch.setattr(rotate_jwt, "_ENGINE_TIMEOUT_S", 0)
    files = rotate_jwt.inspect_files([(str(jwt), ME)])
    if rejection:
        with pytest.raises(rotate_jwt.JwtError, match=r"401.*restarted with the previous secret"):
            rotate_jwt.restart_with(member, client, files, NEW_JWT, host, SYSTEM_CLOCK)
    else:
        rotate_jwt.restart_with(member, client, files, NEW_JWT, host, SYSTEM_CLOCK)
    final = OLD_JWT if rejection else NEW_JWT
    assert host.events[:3] == [
        ("stop", "chain.service", OLD_JWT),
        ("stop", "geth.service", OLD_JWT),
        ("start", "geth.service", NEW_JWT),
    ]
    assert host.events[-2:] == [("start", "geth.service", final), ("start", "chain.service", final)]
    assert jwt.stat().st_mode & 0o777 == 0o640
