# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preparing a unit while the old process keeps running, and cleaning up after a refusal."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import pwd
import shutil
import signal
import socket
import subprocess
import sys
import time
import types
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import install, read, unit_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import prepare as adopt_prepare
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.record import AdoptError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import CHAIN_USER, Commands, FakeClock, RecordedNode
from tests.unit.plugins.module_utils.adopt.test_data_directory import in_container
from tests.unit.plugins.module_utils.adopt.test_move import EARLIER_RECORD
from tests.unit.plugins.module_utils.started_process import start_process


@pytest.fixture
def plan(
    public_dir: Path, recorded_node: Callable[[str], RecordedNode], monkeypatch: pytest.MonkeyPatch
) -> Iterator[adopt_prepare.Plan]:
    """The plan for a fake node: its block store is open, its RPC responds, and it reads a JWT secret."""
    home, node = public_dir / "old", recorded_node("single")
    (home / "data").mkdir(parents=True)
    for name in ("passphrase", "signer.json", "data/1.sst"):
        (home / name).write_text("s3cr3t")
    (public_dir / "jwt").write_text("s3cr3t")
    newest = NodeClient(node.address).block(0)["time_ns"] / 1e9
    monkeypatch.setattr(adopt_prepare, "time", types.SimpleNamespace(time=lambda: newest + 1))
    monkeypatch.setattr(install, "UNITS", str(public_dir))
    monkeypatch.setattr(install, "create_account", lambda *_arguments, **_options: {})
    monkeypatch.setattr(install, "install_binary", lambda *_arguments, **_options: None)
    arguments = ("tail", "--follow", str(home / "data" / "1.sst"))
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, cwd="/") as process:
        assert process.stdout and process.stdout.read(6) == b"s3cr3t"
        running = origin.Origin(
            origin.Process(process.pid, 1000, 0, "root", "evm", arguments), origin.PROCESS, "/usr/bin/tail", "/",
            str(home), str(home), None, None, None, None, None, (), None,
        )  # fmt: skip
        monkeypatch.setattr(install, "read_origin", lambda *_arguments, **_options: running)
        yield adopt_prepare.Plan(
            unit="chain", run="run", pid=process.pid, started=1000, user=CHAIN_USER, unit_text="",
            program="/usr/local/lib/chain/evm", root="", host_names=[], home_before=str(home),
            home=str(public_dir / "new" / "home"),
            store="data", signer_file=str(home / "signer.json"), passphrase_file=str(home / "passphrase"),
            files={str(public_dir / "jwt"): str(public_dir / "new" / "home-files" / "jwt")},
            environment_file=str(public_dir / "chain.env"), variables={"TOKEN": "s3cr3t"},
            rpc_address="127.0.0.1:1", old_rpc_address=node.address, targets=[], da_node=(),
            interval_s=60, patience_s=1, forwards={}, compose=[],
        )  # fmt: skip
        process.kill()


@pytest.fixture
def directory(public_dir: Path) -> str:
    """The directory of the record."""
    return str(public_dir / "state" / "adoption")


def prepare(plan: adopt_prepare.Plan, directory: str, commands: Commands) -> None:
    """As the module does it."""
    with unit_files.claim(directory, adopt_prepare.written_paths(plan)):
        adopt_prepare.prepare(plan, directory, run=commands)


def test_a_refusal_stops_no_node_and_leaves_no_copy_of_a_secret(
    plan: adopt_prepare.Plan, directory: str, commands: Commands
) -> None:
    with pytest.raises(AdoptError, match=r"Cannot query the RPC of the running node at 127\.0\.0\.1:1:"):
        prepare(dataclasses.replace(plan, old_rpc_address="127.0.0.1:1"), directory, commands)
    # Found after all copies were written.
    with pytest.raises(HaError, match="is not a valid signing key file"):
        prepare(plan, directory, commands)
    assert os.listdir(os.path.dirname(plan.home)) == []
    assert not os.path.exists(plan.environment_file)
    assert os.listdir(directory) == []


def test_a_node_that_podman_would_start_at_boot_is_refused(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its home is a part of a volume, so the container could still start, and would take the published ports."""
    running, old = install.check(plan, directory, run=commands)
    volume = origin.Mount(os.path.dirname(plan.home_before), "/data", None, True)
    running = dataclasses.replace(running, container=origin.Container("beef", "podman", None, mounts=(volume,)))
    old = dataclasses.replace(old, container="beef", engine="podman", restart_policy="always")
    monkeypatch.setattr(install, "check", lambda *_arguments, **_options: (running, old))
    commands.answer(["podman", "update", "--help"], rc=125)
    with pytest.raises(AdoptError, match=r"podman-restart\.service would start"):
        adopt_prepare.check(plan, directory, run=commands)


def test_a_check_changes_nothing(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, public_dir: Path
) -> None:
    before = sorted(public_dir.rglob("*"))
    adopt_prepare.check(plan, directory, run=commands)
    assert sorted(public_dir.rglob("*")) == before


def test_a_stalled_chain_is_not_moved(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock
) -> None:
    """It would produce no block in the unit either, and be rolled back after a long wait."""
    _origin, old = adopt_prepare.check(plan, directory, run=commands)
    with pytest.raises(AdoptError, match="Block production has stopped"):
        adopt_prepare._verify_block_production(old, 1, commands, fake_clock)
    monkeypatch.setattr(adopt_prepare, "time", time)
    with pytest.raises(AdoptError, match="Block production has stopped"):
        prepare(plan, directory, commands)


@pytest.mark.parametrize("path", ["new/home-files/jwt", "chain.env", "chain.service"])
def test_no_file_is_replaced_or_removed(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, public_dir: Path, path: str
) -> None:
    """The command line of the old process chooses names, and an operator those of units."""
    (public_dir / path).parent.mkdir(parents=True, exist_ok=True)
    (public_dir / path).write_text("the only copy")
    with pytest.raises(AdoptError, match=f"{public_dir / path} already exists"):
        prepare(plan, directory, commands)
    assert (public_dir / path).read_text() == "the only copy"


def test_secrets_of_a_run_that_was_killed_are_removed_by_the_next(directory: str, public_dir: Path) -> None:
    paths = [str(public_dir / "files" / "jwt"), str(public_dir / "files"), str(public_dir / "chain.env")]
    run = f"""
import os, signal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.unit_files import claim
with claim({directory!r}, {paths!r}):
    os.mkdir({paths[1]!r})
    # Killed while a file is written, beside its place.
    open(os.path.dirname({paths[0]!r}) + "/.jwt.7.new", "w").close()
    open(os.path.dirname({paths[2]!r}) + "/.chain.env.7.new", "w").close()
    os.kill(os.getpid(), signal.SIGKILL)
"""
    subprocess.run([sys.executable, "-c", run], env={"PYTHONPATH": ":".join(sys.path)}, check=False)
    assert (public_dir / "files").exists()
    # With a record that was saved since, they belong to the move.
    (Path(directory) / "record.json").write_text(json.dumps(EARLIER_RECORD))
    with pytest.raises(AdoptError, match="already exists"):
        unit_files.refuse_existing(directory, paths)
    (Path(directory) / "record.json").unlink()
    with unit_files.claim(directory, paths):
        assert [path.name for path in public_dir.iterdir()] == ["state"]
    assert os.listdir(directory) == []


@pytest.mark.parametrize("error", [KeyboardInterrupt, UnicodeError, AdoptError("refused")])
def test_secrets_are_removed_after_every_kind_of_failure(
    directory: str, public_dir: Path, error: BaseException | type[BaseException]
) -> None:
    def fail() -> None:
        with unit_files.claim(directory, [str(public_dir / "chain.env")]):
            (public_dir / "chain.env").write_text("s3cr3t")
            raise error

    with pytest.raises((KeyboardInterrupt, UnicodeError, AdoptError)):
        fail()
    assert not (public_dir / "chain.env").exists()


def test_a_variable_that_systemd_would_not_read_is_reported(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(install, "node_variables", lambda _pid: {"MONIKER": os.fsdecode(b"caf\xe9")})
    with pytest.raises(AdoptError, match="variable MONIKER of chain is not valid UTF-8"):
        prepare(plan, directory, commands)


def test_another_process_in_the_store_is_reported(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, public_dir: Path
) -> None:
    """It may be in a container with a directory above the home."""
    store = public_dir / "old" / "data" / "1.sst"
    with subprocess.Popen(["tail", "--follow", store], stdout=subprocess.PIPE) as other:
        assert other.stdout and other.stdout.read(1)
        with pytest.raises(AdoptError, match=f"also by process {other.pid},"):
            prepare(plan, directory, commands)
        other.kill()


def test_a_sidecar_is_installed_as_it_runs(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    running = install.read_origin(plan.pid)
    assert running
    shim = dataclasses.replace(running, container=origin.Container("f00d", "docker", None, name="shim"))
    monkeypatch.setattr(install, "read_origin", lambda *_arguments, **_options: shim)
    helper = dataclasses.replace(plan, home="", home_before="", files={})
    _origin, old = install.check(helper, directory, run=commands)
    assert (old.container, old.name) == ("f00d", "container shim")


def test_child_processes_may_use_the_data(public_dir: Path) -> None:
    (public_dir / "block").write_text("1\n")
    script = f"exec 3<{public_dir}/block; tail --follow {public_dir}/block; :"
    with subprocess.Popen(["sh", "-c", script], stdout=subprocess.PIPE, start_new_session=True) as process:
        assert process.stdout and process.stdout.readline()
        install.verify_exclusive_use(process.pid, str(public_dir), "the node")
        with (
            open(public_dir / "block", encoding="ascii") as block,
            start_process(["sleep", "9"], stdin=block) as other,
        ):
            with pytest.raises(AdoptError, match=f"only by the node but also by process {other.pid}, possibly"):
                install.verify_exclusive_use(process.pid, str(public_dir), "the node")
            other.kill()
        os.killpg(process.pid, signal.SIGKILL)


def test_a_sparse_binary_of_a_terabyte_is_not_copied(public_dir: Path) -> None:
    running = public_dir / "evm"
    running.touch()
    os.truncate(running, 1 << 40)
    with pytest.raises(AdoptError, match="The running binary has 1048576 MiB"):
        install.refuse_size(str(running), str(public_dir / "copy"))


def test_another_binary_at_the_units_path_is_not_replaced(
    plan: adopt_prepare.Plan, directory: str, public_dir: Path
) -> None:
    binary = public_dir / "program"
    shutil.copy("/usr/bin/tail", binary)
    install.check_binary(dataclasses.replace(plan, program=str(binary)), directory)
    binary.write_text("another")
    with pytest.raises(AdoptError, match="A different file already exists"):
        install.check_binary(dataclasses.replace(plan, program=str(binary)), directory)


def test_what_the_old_account_could_not_start_again_is_refused(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, public_dir: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its account or its working directory would prevent a rollback."""
    chain = pwd.getpwnam(CHAIN_USER)
    monkeypatch.setattr(install, "rights_of", lambda _pid: Account(chain.pw_uid, chain.pw_gid))
    with pytest.raises(AdoptError, match="is owned by user root, but the node runs as user daemon"):
        adopt_prepare.check(plan, directory, run=commands)
    public_dir.chmod(0o700)
    with pytest.raises(AdoptError, match=f"restart, because user {CHAIN_USER} cannot access {public_dir}. Grant"):
        adopt_prepare.check(plan, directory, run=commands)


def test_no_node_is_stopped_while_its_da_node_hangs(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(adopt_prepare, "_CONNECT_TIMEOUT_S", 0.2)
    message = r"The chain's DA node .* does not respond"
    with socket.create_server(("127.0.0.1", 0)) as mute, pytest.raises(AdoptError, match=message):
        adopt_prepare.check(dataclasses.replace(plan, da_node=mute.getsockname()), directory, run=commands)


def test_a_process_with_another_root_directory_reads_its_own_files(public_dir: Path) -> None:
    """Root of a container that no engine describes chooses the path, and has no right to the host's files."""
    inside = public_dir / "inside"
    inside.mkdir()
    (public_dir / "hosts").write_text("the host's")
    (inside / "link").symlink_to(public_dir / "hosts")
    (inside / "jwt").write_text("the container's")
    enter = f"import os, time; os.chroot({str(inside)!r}); print(flush=True); time.sleep(600)"
    with subprocess.Popen([sys.executable, "-c", enter], stdout=subprocess.PIPE) as process:
        assert process.stdout and process.stdout.readline()
        node = types.SimpleNamespace(container=None, process=types.SimpleNamespace(pid=process.pid))
        contents = [read.old_file(node, path) for path in ("/jwt", "/link", str(public_dir / "hosts"))]  # type: ignore[arg-type]
        process.kill()
    assert contents == [b"the container's", None, None]


def test_containers_that_share_the_home_are_neighbours(commands: Commands) -> None:
    """With the whole volume, or with a part of the home. Monitoring has everything mounted."""
    sources = {"itself": "/volumes/chain", "whole": "/volumes/chain", "part": "/volumes/chain/home/data",
               "other": "/volumes/chain/logs", "monitoring": "/"}  # fmt: skip
    described = [{"Id": name, "Name": f"/{name}", "Mounts": [{"Source": source}]} for name, source in sources.items()]
    commands.answer(["docker", "ps"], "\n".join(sources))
    commands.answer(["docker", "inspect"], json.dumps(described))
    mount = origin.Mount("/volumes/chain", "/data", None, writable=True)
    node = types.SimpleNamespace(
        container=types.SimpleNamespace(id="itself", engine="docker"),
        home_mount=mount,
        home_on_host="/volumes/chain/home",
    )
    assert read._neighbours(node, commands) == ["part", "whole"]  # type: ignore[arg-type]


def test_docker_is_not_queried_for_a_crio_container(commands: Commands, monkeypatch: pytest.MonkeyPatch) -> None:
    """The plan refuses it, with the reason. The host may have no Docker."""
    node = origin.Origin(
        process=origin.Process(7, 1000, 0, "root", "evm", ("evm", "start", "--home=/root/.evm")),
        kind=origin.CONTAINER,
        program="/usr/bin/evm",
        working_directory="/",
        home="/root/.evm",
        home_on_host=None,
        home_mount=None,
        unit=None,
        main_pid=None,
        terminal=None,
        manager=None,
        ancestors=(),
        container=origin.Container("c0ffee", "crio", None, name="sequencer", network_mode="bridge"),
    )
    monkeypatch.setattr(read.strays, "find", lambda *_arguments, **_options: [{"pid": 7, "aggregator": True}])
    monkeypatch.setattr(read._origin, "read", lambda *_arguments, **_options: node)
    commands.answer(["systemctl"], "LoadState=not-found\nActiveState=inactive\n")
    facts = read.read("chain", run=commands)
    assert facts["origin"]["container"]["engine"] == "crio"
    assert commands.starting_with("docker") == []


def test_db_path_of_the_old_process_is_not_written_to_a_file_of_root(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    running, _old = install.check(plan, directory, run=commands)
    monkeypatch.setattr(install, "node_variables", lambda _pid: {"DB_PATH": "/srv/chosen", "REGION": "eu"})
    assert sorted(install.assignments(running, plan, (), run=commands)) == ["REGION", "TOKEN"]


def test_a_home_that_is_mounted_read_only_is_refused(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    running, _old = install.check(plan, directory, run=commands)
    volume = origin.Mount(plan.home_before, "/data", None, writable=False)
    running = dataclasses.replace(running, container=origin.Container("beef", "docker", None, mounts=(volume,)))
    monkeypatch.setattr(install, "read_origin", lambda *_arguments, **_options: running)
    with pytest.raises(AdoptError, match="mounted read-only"):
        install.check(plan, directory, run=commands)


def test_a_variable_of_the_old_process_adds_no_flags_to_the_unit(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Client peering appends a variable to ExecStart=, and an environment file overrides its drop-in."""
    running, _old = install.check(plan, directory, run=commands)
    names = ("EVNODE_PEER_FLAGS", "EVNODE_PEER_VERSION", "EVNODE_HA_ARGS")
    monkeypatch.setattr(install, "node_variables", lambda _pid: dict.fromkeys(names, "--config=/srv/chosen"))
    assert sorted(install.assignments(running, plan, (), run=commands)) == ["TOKEN"]


@contextlib.contextmanager
def chrooted_process(root: Path, uid: int) -> Iterator[int]:
    """After the change of its UID, only root can open its /proc/PID/root, as with a binary that has capabilities."""
    code = f"import os, time; os.chroot({str(root)!r}); os.setuid({uid}); print(flush=True); time.sleep(600)"
    with subprocess.Popen([sys.executable, "-c", code], stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout and process.stdout.readline()
            yield process.pid
        finally:
            process.kill()


def test_docker_copies_no_file_that_the_process_cannot_read(public_dir: Path, commands: Commands) -> None:
    """A client can name the node's passphrase in a shared volume as its own JWT secret."""
    for name, mode in (("jwt", 0o644), ("passphrase", 0o600)):
        (public_dir / name).write_text(name)
        (public_dir / name).chmod(mode)
    commands.answer(["docker", "cp"], subprocess.check_output(["tar", "-cC", public_dir, "passphrase"], text=True))
    with chrooted_process(public_dir, pwd.getpwnam(CHAIN_USER).pw_uid) as pid:
        with pytest.raises(HaError, match="Permission denied"):
            read.old_file(in_container(pid), "/passphrase", run=commands)
        assert read.old_file(in_container(pid), "/jwt", run=commands) == b"jwt"
    assert read.old_file(in_container(os.getpid()), "/passphrase", run=commands) == b"passphrase"


def test_a_process_in_an_unknown_container_is_refused(
    plan: adopt_prepare.Plan, directory: str, commands: Commands, public_dir: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A rollback would run its command line on the host, as root."""
    running, _old = install.check(plan, directory, run=commands)
    with chrooted_process(public_dir, 0) as pid:
        running = dataclasses.replace(running, process=dataclasses.replace(running.process, pid=pid))
        monkeypatch.setattr(install, "read_origin", lambda *_arguments, **_options: running)
        with pytest.raises(AdoptError, match="has its own root directory"):
            install.check(dataclasses.replace(plan, pid=pid), directory, run=commands)
