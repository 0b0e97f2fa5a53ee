# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard's real unit: it can kill a privileged node, and systemd's watchdog restarts it."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import guard_service, install
from tests.unit.plugins.module_utils.private_systemd import CHAIN
from tests.unit.plugins.module_utils.raft_log import block, entry, log_of

if t.TYPE_CHECKING:
    from pathlib import Path

    from tests.unit.plugins.module_utils.private_systemd import PrivateSystemd

GUARD = "evnode-guard-chain.service"
# Hangs in its shutdown on SIGUSR1: the RPC port closes, and the Raft port stays open.
NODE = """\
import os, signal, socket, time
raft, rpc = (socket.create_server(("127.0.0.1", port)) for port in (5001, 7331))
signal.signal(signal.SIGUSR1, lambda *_: rpc.close())
print(os.getpid(), flush=True)
time.sleep(600)
"""
# Runs the guard's zipapp with shorter timeouts.
PYTHON = """\
#!/usr/bin/python3 -I
import sys
sys.path.insert(0, sys.argv[2])
from evnode_ha._guard import daemon as guard, hung_shutdown
hung_shutdown.POLL_INTERVAL_S, hung_shutdown.SHUTDOWN_TIMEOUT_S = 0.1, 0.4
guard.main(sys.argv[3:])
"""
START = "/usr/bin/python3 start"  # the script is /start, so that this looks like the command line of a node
AMBIENT = "User=chain\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n"


class Host:
    """A container with a node's unit, and the guard as the collection installs it for ``user``."""

    def __init__(self, machine: PrivateSystemd, settings: str, user: str) -> None:
        self.machine = machine
        members = [{"name": "node-1", "node_id": "1", "raft_address": "127.0.0.1:5001"}]
        profile = {"unit": "chain", "rpc_address": "127.0.0.1:7331", "block_time_s": 1.0, "user": user, "group": user}
        profile["db_path"] = "/home/chain/data"
        member = Member(profile, {"members": members, "raft_dir": "/home/chain/raft"}, "node-1")
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(install, "find_python", lambda: "/python")
            patch.setattr(install, "locate_service", lambda _kind, _member: install.Service("/guard.pyz", GUARD))
            spec = guard_service.build_spec(member)
        logged = "[Unit]\nDefaultDependencies=no\n[Service]\nStandardOutput=append:/{}.log\n"
        machine.write(
            {
                "/start": NODE,
                "/python": PYTHON,
                "/etc/systemd/system/chain.service": logged.format("node") + settings,
                f"/etc/systemd/system/{GUARD}": spec.unit_text,
                f"/etc/systemd/system/{GUARD}.d/test.conf": logged.format("guard"),
            }
        )
        (machine.root / "python").chmod(0o755)
        (machine.root / "guard.pyz").write_bytes(spec.binary)
        raft = machine.root / "home/chain/raft"
        raft.mkdir(mode=0o700)
        (raft / "raft-log.db").write_bytes(log_of([entry(0, block(205), term=1)]))
        os.chown(raft, CHAIN, CHAIN)
        (machine.root / "home/chain/data.member").mkdir()

    def start_units(self) -> None:
        self.machine.boot()
        assert self.machine.run("systemctl", "start", "chain.service") == ""
        self.machine.wait(lambda: self.log("node").endswith("\n"), "the node listens")
        assert self.machine.run("systemctl", "start", GUARD) == ""

    def start(self) -> str:
        """Boot, start the node and the guard, and return the node's PID."""
        self.start_units()
        self.machine.wait(lambda: self.log("guard").endswith("\n"), "the guard has logged something")
        return self.log("node").strip()

    def log(self, name: str) -> str:
        path = self.machine.root / f"{name}.log"
        text = path.read_text() if path.exists() else ""
        return re.sub(r"Starting the guard service.*\n", "", text)

    def assert_guarded(self, pid: str) -> None:
        assert self.log("guard") == f"Guarding the node's process {pid}.\n"
        assert self.machine.run("cat", "/run/evnode-guard-chain/logged_height") == "205"
        self.machine.run("/bin/sh", "-c", f"kill -USR1 {pid}")
        self.machine.wait(lambda: self.log("guard").count("\n") > 1, "the guard has acted")
        assert "ALERT" not in self.log("guard")
        self.machine.wait(lambda: self.machine.show("chain.service", "ActiveState") == "failed", "the node has exited")
        # The wrapper's exit status if its child was killed.
        assert self.machine.show("chain.service", "ExecMainStatus") in ("9", "137")


@pytest.mark.parametrize(
    ("settings", "user"),
    [
        pytest.param(f"ExecStart={START}\n", "root", id="root"),
        pytest.param(f"{AMBIENT}ExecStart={START}\n", "chain", id="ambient capabilities"),
        pytest.param(f"ExecStart=/bin/sh -c 'sleep 600 & {START}; exit' start\n", "root", id="root below a wrapper"),
    ],
)
def test_the_guard_kills_a_privileged_node(private_systemd: PrivateSystemd, settings: str, user: str) -> None:
    host = Host(private_systemd, settings, user)
    host.assert_guarded(host.start())
    status = private_systemd.run("cat", f"/proc/{private_systemd.show(GUARD, 'MainPID')}/status")
    dac_read_search = 1 << 2
    assert f"CapPrm:\t{dac_read_search if user == 'root' else 0:016x}\n" in status


@pytest.mark.skipif(not shutil.which("setcap"), reason="needs setcap")
def test_the_guard_kills_a_node_with_file_capabilities(private_systemd: PrivateSystemd) -> None:
    host = Host(private_systemd, "User=chain\nExecStart=/node start\n", "chain")
    binary: Path = private_systemd.root / "node"
    shutil.copy("/usr/bin/python3", binary)
    subprocess.run(["setcap", "cap_net_bind_service=ep", binary], check=True)
    pid = host.start()
    assert f"CapPrm:\t{1 << 10:016x}\n" in private_systemd.run("cat", f"/proc/{pid}/status")
    host.assert_guarded(pid)


def test_the_guard_alerts_if_the_node_runs_as_another_user(private_systemd: PrivateSystemd) -> None:
    host = Host(private_systemd, f"ExecStart={START}\n", "chain")
    host.start()
    assert host.log("guard").startswith("ALERT: Cannot find or signal the process that listens on Raft port 5001")
    assert "cannot_kill" in private_systemd.run("ls", "/run/evnode-guard-chain")


def test_a_port_test_before_the_cutover_raises_no_alert(private_systemd: PrivateSystemd) -> None:
    """Preflight listens on the Raft port as root, and an interrupted migration has left the guard running."""
    machine, heartbeats = private_systemd, set()
    host = Host(machine, f"ExecStart={START}\n", "chain")
    (machine.root / "home/chain/raft/raft-log.db").write_bytes(log_of([entry(5, term=1)]))
    host.start_units()

    def has_polled() -> bool:
        heartbeats.add(machine.run("stat", "--format=%y", "/run/evnode-guard-chain"))
        return len(heartbeats) > 8

    machine.wait(has_polled, "the guard has checked the port several times")
    assert "cannot_kill" not in machine.run("ls", "/run/evnode-guard-chain")


def test_a_hung_guard_is_restarted_with_its_record_and_without_the_node(private_systemd: PrivateSystemd) -> None:
    machine, record = private_systemd, "/run/evnode-guard-chain/ended.json"
    host = Host(machine, f"User=chain\nExecStart={START}\n", "chain")
    node_pid = host.start()
    assert re.fullmatch(r"version=[\d.]+\+[0-9a-f]{8}", machine.show(GUARD, "StatusText"))
    machine.run("sh", "-c", f"echo kept >{record}; chown chain: {record}")
    # As in an upgrade.
    machine.write({f"/etc/systemd/system/{GUARD}.d/short.conf": "[Service]\nWatchdogSec=2\n"})
    restart = f"systemctl daemon-reload && systemctl restart {GUARD}; systemctl kill --signal=STOP {GUARD}"
    machine.run("sh", "-c", restart)
    machine.wait(lambda: machine.show(GUARD, "NRestarts") != "0", "the watchdog has restarted the guard")
    assert machine.run("cat", record) == "kept\n"
    assert machine.show("chain.service", "MainPID") == node_pid
