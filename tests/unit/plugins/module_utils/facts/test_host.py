# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ctypes
import hashlib
import json
import os
import shutil
import socket
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import host as _host
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import disk, procfs
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.files import sha256_file
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import MARK
from tests.unit.plugins.conftest import CHAIN_USER, Commands

ADDRESSES = [
    {"ifname": "lo", "addr_info": [{"family": "inet", "local": "127.0.0.1"}]},
    {"ifname": "eth0", "addr_info": [{"local": "10.0.0.2", "broadcast": "10.0.0.255"}, {"local": "fd00::2"}]},
]
TCP = """  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0200000A:1389 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0 0 10 0
   1: 0200000A:1DFC 0300000A:1389 01 00000000:00000000 00:00000000 00000000     0        0 4712 1 0 100 0 0 10 0
"""


@pytest.fixture
def proc(tmp_path: Path) -> str:
    directory = tmp_path / "proc"
    (directory / "net").mkdir(parents=True)
    (directory / "77" / "fd").mkdir(parents=True)
    (directory / "net" / "tcp").write_text(TCP)
    (directory / "meminfo").write_text(
        "MemTotal: 2048 kB\nMemAvailable: 1024 kB\nHugePages_Total:       0\nSwapTotal: 512 kB\nSwapFree: 500 kB\n"
    )
    (directory / "77" / "comm").write_text("other\n")
    (directory / "77" / "fd" / "3").symlink_to("socket:[4711]")
    return str(directory)


@pytest.mark.parametrize(
    ("address", "found"),
    [("10.0.0.2", True), ("fd00:0::2", True), ("10.0.0.3", False), ("10.0.0.255", False), ("node-2", None)],
)
def test_an_address_on_the_host(commands, address, found):
    commands.answer(["ip"], json.dumps(ADDRESSES))
    assert _host.has_address(address, _host.local_addresses(commands)) is found


def test_listening_processes(proc):
    sockets = procfs.listening_sockets(proc)
    assert sockets == {5001: {"4711"}}, "an established connection is no listener"
    assert _host.find_listeners(sockets, proc) == {"5001": "other[77]"}
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        assert _host.find_listeners({port: procfs.listening_sockets()[port]})[str(port)].endswith(f"[{os.getpid()}]")
    assert port not in procfs.listening_sockets()


def test_mount_options(tmp_path, monkeypatch, commands, proc):
    commands.answer(["systemctl", "show"], "LoadState=not-found\nActiveState=inactive\nMainPID=0\n")
    real, flags = os.statvfs, {tmp_path: 0}

    def statvfs(path: str) -> SimpleNamespace:
        real_one = real(path)
        return SimpleNamespace(
            f_flag=flags.get(Path(path), 0),
            **{name: getattr(real_one, name) for name in ("f_bavail", "f_frsize", "f_files", "f_favail")},
        )

    monkeypatch.setattr(disk.os, "statvfs", statvfs)
    host = collect_facts(tmp_path, commands, proc)
    assert (host["read_only"], host["no_exec"]) == ([], False)
    flags[tmp_path] = os.ST_RDONLY | os.ST_NOEXEC
    host = collect_facts(tmp_path, commands, proc)
    names = ("home", "home/data", "raft", "etc", "lib", "node")
    assert (sorted(host["read_only"]), host["no_exec"]) == (sorted(str(tmp_path / name) for name in names), True)
    (tmp_path / "node").write_bytes(b"elf")
    assert str(tmp_path / "node") not in collect_facts(tmp_path, commands, proc)["read_only"]


def test_memory_in_bytes(proc, tmp_path, commands):
    Path(proc, "77/status").write_text("Name:\tnode 5\nRssAnon:\t     300 kB\n")
    expected = {"total": 2048 * 1024, "available": 1024 * 1024, "swapped": 12 * 1024}
    assert _host.read_memory(proc) == {**expected, "node": None}
    assert _host.read_memory(proc, 77) == {**expected, "node": 300 * 1024}


def test_selinux(tmp_path):
    for text, enforcing in ((None, None), ("1", True), ("0", False)):
        if text:
            (tmp_path / "enforce").write_text(text)
        assert _host.is_selinux_enforcing(str(tmp_path / "enforce")) is enforcing


def test_automatic_upgrade_timers(commands, tmp_path, monkeypatch):
    monkeypatch.setattr(_host.tools, "SEARCH_PATH", str(tmp_path))
    commands.answer(["systemctl", "is-active"], "active\ninactive\ninactive\nactive\ninactive\n", rc=3)
    assert _host.find_auto_upgrades(commands) == ["dnf5-automatic.timer"]
    (tmp_path / "unattended-upgrade").touch(0o755)
    assert _host.find_auto_upgrades(commands) == ["apt-daily-upgrade.timer", "dnf5-automatic.timer"]


def test_systemd_version(commands):
    for output, version in (("systemd 252 (252.39-1~deb12u2)\n+PAM", 252), ("no", None)):
        commands.answer(["systemctl", "--version"], output)
        assert _host.systemd_version(commands) == version


def collect_facts(tmp_path: Path, commands: Commands, proc: str, **more: t.Any) -> dict[str, t.Any]:
    commands.answer(["systemctl", "--version"], "systemd 252\n")
    commands.answer(["systemctl", "is-active"], "inactive\n", rc=3)
    commands.answer(["ip"], json.dumps(ADDRESSES))
    commands.answer(["findmnt"], "ext4\n")
    paths = {"home": "home", "db_path": "home/data", "raft_dir": "raft", "binary": "node", "config_dir": "etc"}
    wanted: dict[str, t.Any] = {name: str(tmp_path / path) for name, path in paths.items()}
    wanted.update(address="10.0.0.2", unit="chain", state_dir=str(tmp_path / "lib"), ports=[5001, 7676])
    return _host.collect(_host.HostQuery(**{**wanted, **more}), run=commands, proc=proc)


def test_an_empty_host(tmp_path, commands, proc):
    commands.answer(["systemctl", "show"], "LoadState=not-found\nActiveState=inactive\nMainPID=0\n")
    host = collect_facts(tmp_path, commands, proc)
    assert (host["unit_exists"], host["unit_active"], host["unit_pid"]) == (False, False, None)
    assert (host["home_has_blocks"], host["home_chain_id"]) == (False, None)
    assert (host["raft_dir_entries"], host["sealed"], host["mode"]) == (None, None, "unmanaged")
    assert (host["binary_sha256"], host["peer_id"]) == (None, None)
    assert host["listening"] == {"5001": True, "7676": False}


def test_the_databases_of_a_store_are_its_subdirectories(tmp_path, commands, proc):
    commands.answer(["systemctl", "show"], "LoadState=not-found\nActiveState=inactive\nMainPID=0\n")
    assert collect_facts(tmp_path, commands, proc)["store_databases"] is None
    for name in ("testapp", "executor", "lost+found"):
        (tmp_path / "home" / "data" / name).mkdir(parents=True)
    (tmp_path / "home" / "data" / "cache.gob").touch()
    assert collect_facts(tmp_path, commands, proc)["store_databases"] == ["executor", "testapp"]


def test_a_member(tmp_path, commands, proc):
    commands.answer(
        ["systemctl", "show"], "LoadState=loaded\nActiveState=active\nUnitFileState=enabled\nMainPID=4711\n"
    )
    (tmp_path / "home" / "config").mkdir(parents=True)
    (tmp_path / "home" / "data").mkdir()
    (tmp_path / "home" / "data" / "1.sst").write_bytes(b"x" * 5000)
    (tmp_path / "home" / "config" / "genesis.json").write_text('{"chain_id": "c-1"}')
    (tmp_path / "node").write_bytes(b"elf")
    (tmp_path / "etc" / "chain").mkdir(parents=True)
    (tmp_path / "etc" / "chain" / "current").symlink_to("follower")
    raft = tmp_path / "raft"
    raft.mkdir()
    (raft / "raft-log.db").write_bytes(b"configuration")
    record = {"raft_dir": str(raft), "owner": [os.geteuid(), os.getegid(), []]}
    record["files"] = {"raft-log.db": sha256_file(str(raft / "raft-log.db"))}
    (tmp_path / "lib" / "chain").mkdir(parents=True)
    (tmp_path / "lib" / "chain" / "sealed.json").write_text(json.dumps(record))
    host = collect_facts(tmp_path, commands, proc)
    assert (host["unit_exists"], host["unit_active"], host["unit_pid"]) == (True, True, 4711)
    assert (host["home_chain_id"], host["home_has_blocks"], host["mode"]) == ("c-1", True, "follower")
    assert host["home_genesis_sha256"] == sha256_file(str(tmp_path / "home" / "config" / "genesis.json"))
    assert host["binary_sha256"] == sha256_file(str(tmp_path / "node"))
    assert (host["raft_dir_entries"], host["sealed"]) == (["raft-log.db"], True)
    (raft / "raft-log.db").write_bytes(b"configuration and more")
    assert collect_facts(tmp_path, commands, proc)["sealed"] is False


@pytest.mark.parametrize(
    ("text", "mode"),
    [(f"{MARK}: made from the unit of the sequencer.\n[Service]\n", "absent"), ("[Service]\n", "unmanaged")],
)
def test_a_unit_without_a_mode_is_ours_or_unmanaged(tmp_path, commands, proc, text, mode):
    """A run was interrupted after writing the unit: repeating the command must pass preflight."""
    unit = tmp_path / "chain.service"
    unit.write_text(text)
    commands.answer(["systemctl", "show"], f"LoadState=loaded\nActiveState=inactive\nFragmentPath={unit}\n")
    host = collect_facts(tmp_path, commands, proc)
    assert (host["unit_exists"], host["mode"]) == (True, mode)


def test_equal_secrets_have_equal_fingerprints_only_within_one_run(tmp_path, commands, proc):
    there, again, none = tmp_path / "chain.env", tmp_path / "other.env", tmp_path / "none.env"
    for path in (there, again):
        path.write_text("TOKEN=canary\n")
    jwts = {tmp_path / "plain": "ab" * 32, tmp_path / "written-otherwise": f"0x{'AB' * 32}\n"}
    for path, text in jwts.items():
        path.write_text(text)

    def marks(run_key: str | None, jwt: Path) -> tuple[object, ...]:
        files = [str(there), str(again), str(none)]
        host = collect_facts(
            tmp_path, commands, proc, unit=None, environment_files=files, jwt_file=str(jwt), run_key=run_key
        )
        return (*host["environment_files"].values(), host["jwt_mark"])

    first, second = (marks("of-this-run", jwt) for jwt in jwts)
    assert first == second
    assert first[0] == first[1] and first[2] is None
    for other in (marks("of-another-run", tmp_path / "plain"), marks(None, tmp_path / "plain")):
        assert not {mark for mark in first if mark} & set(other)


def test_a_host_without_systemd_still_reports_the_other_facts(tmp_path, commands, proc):
    commands.answer(["systemctl", "show"], rc=1, stderr="System has not been booted with systemd")
    host = collect_facts(tmp_path, commands, proc, home="", raft_dir="", binary="")
    assert (host["unit_exists"], host["raft_dir_entries"]) == (None, None)
    assert host["has_address"] is True


@pytest.mark.parametrize(("error_us", "synchronized"), [(500_000, True), (16_000_000, False), (None, None)])
def test_clock_synchronization(monkeypatch, error_us, synchronized):
    def adjtimex(timex: t.Any) -> int:
        assert timex[0] == 0, "any other value would set the clock"
        timex[3] = error_us or 0
        return 0 if error_us else -1

    monkeypatch.setattr(ctypes, "CDLL", lambda *_args, **_kwargs: SimpleNamespace(adjtimex=adjtimex))
    assert _host.is_clock_synchronized() is synchronized


def test_no_checksum_of_an_environment_file_is_reported(tmp_path: Path) -> None:
    path = str(tmp_path / "chain.env")
    Path(path).write_text("dragon77")
    shown = _host.collect(_host.HostQuery(environment_files=[path]))["environment_files"]
    assert shown[path] and hashlib.sha256(b"dragon77").hexdigest()[:8] not in str(shown)


def test_unreadable_files_in_the_home_are_reported_with_their_owners(commands, proc, public_dir):
    home, names = public_dir / "home", {"user": CHAIN_USER, "group": CHAIN_USER}
    (home / "config").mkdir(parents=True)
    (home / "config" / "genesis.json").touch(mode=0o600)
    shutil.chown(home, CHAIN_USER, CHAIN_USER)
    node = {**names, "home": str(home), "db_path": f"{home}/data", "binary": "/usr/bin/env"}
    more = {**names, "home": str(home), "raft_dir": f"{home}/raft", "unit": None}
    (refused,) = collect_facts(public_dir, commands, proc, **more, node=node, role="joiner")["refused_directories"]
    files = "config owned by user 0, config/genesis.json owned by user 0"
    assert refused["found"] == f"{home} contains files that do not belong to user {CHAIN_USER}: {files}"
    with pytest.raises(HaError, match=r"genesis\.json cannot be read: Permission denied"):
        collect_facts(public_dir, commands, proc, **more)
