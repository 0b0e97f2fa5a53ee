# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The drain service's real unit: which stops of a node it drains, and that the ports are reopened."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain.drain_mark import drain_table, mark_path
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import drain_service, install

if t.TYPE_CHECKING:
    from tests.unit.plugins.module_utils.private_systemd import PrivateSystemd

DRAIN, OWN_TABLE, RUN_TABLE = "evnode-drain-chain.service", drain_table("chain", by_hand=True), drain_table("chain")
MODE_LINK = "/etc/evnode-ha/chain/current"
# Each reading of its height finds a new block. At SIGTERM, it logs the closed ports and how many blocks were read.
NODE = f"""\
import http.server, json, os, signal, subprocess
class Handler(http.server.BaseHTTPRequestHandler):
    blocks = 0
    def do_GET(self):
        self.reply({{"is_leader": not os.path.exists("/follower")}})
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if os.path.exists("/crash"):
            os._exit(1)
        Handler.blocks += 1
        self.reply({{"state": {{"lastBlockHeight": str(Handler.blocks)}}}})
    def reply(self, value):
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + json.dumps(value).encode())
def stop(*_):
    rules = subprocess.run(["nft", "list", "table", "inet", "{OWN_TABLE}"], capture_output=True).stdout
    print("closed" if b"9090" in rules else "open", Handler.blocks, flush=True)
    os._exit(0)
signal.signal(signal.SIGTERM, stop)
server = http.server.HTTPServer(("127.0.0.1", 7331), Handler)
print("listening", flush=True)
server.serve_forever()
"""
DRAINED, NOT_DRAINED = "closed 3", "open 0"


class Host:
    def __init__(self, machine: PrivateSystemd) -> None:
        self.machine = machine
        profile = {"unit": "chain", "rpc_address": "127.0.0.1:7331", "block_time_s": 1.0, "client_ports": [9090]}
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(install, "find_python", lambda: "/usr/bin/python3")
            patch.setattr(install, "locate_service", lambda _kind, _member: install.Service("/drain.pyz", DRAIN))
            spec = drain_service.build_spec(Member(profile, {}, "node-1"))
        alone = "[Unit]\nDefaultDependencies=no\n"
        node = "ExecStart=/usr/bin/python3 /node.py\nRestart=always\nStandardOutput=append:/node.log\n"
        node += "KillMode=mixed\n"  # or the SIGTERM can also hit the nft that the node starts in its handler
        machine.write(
            {
                "/node.py": NODE,
                "/node.log": "",
                "/etc/evnode-ha/chain/raft/args.env": "",
                "/etc/systemd/system/chain.service": f"{alone}StartLimitIntervalSec=0\n[Service]\n{node}",
                f"/etc/systemd/system/{DRAIN}": spec.unit_text,
                "/etc/systemd/system/evnode-.service.d/test.conf": alone,
                # On a busy machine, a stop can take longer than the timer.
                "/etc/systemd/system/evnode-.timer.d/test.conf": f"{alone}[Timer]\nOnActiveSec=\nOnActiveSec=1h\n",
            }
        )
        (machine.root / "drain.pyz").write_bytes(spec.binary)
        machine.boot()
        self.sh(f"ln -s raft {MODE_LINK}; systemctl enable --quiet {DRAIN}; systemctl start chain")
        self.wait_for_start(1)

    def sh(self, script: str) -> str:
        output = self.machine.run("/bin/sh", "-c", f"set -e; {script}; echo succeeded")
        assert output.endswith("succeeded\n"), output
        return output.removesuffix("succeeded\n")

    def log(self) -> list[str]:
        return (self.machine.root / "node.log").read_text().splitlines()

    def wait_for_start(self, count: int) -> None:
        self.machine.wait(lambda: self.log().count("listening") == count, "the node listens")
        self.machine.wait(lambda: self.machine.show(DRAIN, "ActiveState") == "active", "the service is active")

    def restart(self, command: str = "systemctl restart chain") -> str:
        """Return the node's last line before its next start."""
        starts = self.log().count("listening")
        self.sh(command)
        self.wait_for_start(starts + 1)
        return self.log()[-2]

    def leftovers(self) -> str:
        return self.sh("nft list tables; ls /run/evnode-drain-chain; systemctl list-timers --no-legend 'evnode-*'")


@pytest.fixture
def host(private_systemd: PrivateSystemd) -> Host:
    return Host(private_systemd)


def test_a_leader_is_drained_after_every_kind_of_start_and_the_ports_are_reopened(host: Host) -> None:
    for command in ("systemctl restart chain", "systemctl stop chain; systemctl start chain"):
        assert (host.restart(command), host.leftovers()) == (DRAINED, "")
    assert host.restart("systemctl kill --signal=KILL chain") == "listening"
    assert host.restart() == DRAINED

    host.sh("systemctl stop chain")
    assert OWN_TABLE in host.leftovers() and "evnode-reopen-chain.timer" in host.leftovers()
    host.sh("systemctl start --wait evnode-reopen-chain.service; systemctl stop evnode-reopen-chain.timer")
    assert host.leftovers() == ""


def test_no_other_stop_is_drained(host: Host) -> None:
    fence, mark = "/run/evnode-ha/chain/frozen", mark_path("chain")
    # Each undo fails if the service has lifted a run's drain.
    for prepare, undo in {
        "touch /follower": "rm /follower",
        f"install -D /dev/null {fence}": f"rm {fence}",
        f"ln -sfn single {MODE_LINK}": f"ln -sfn raft {MODE_LINK}",
        f"nft add table inet {RUN_TABLE}": f"nft delete table inet {RUN_TABLE}",
        f"touch {mark}": f"rm {mark}",
        f"systemctl restart {DRAIN}; systemctl stop {DRAIN}": "true",
    }.items():
        host.sh(prepare)
        assert host.restart() == NOT_DRAINED, prepare
        host.sh(undo)
        assert host.leftovers() == "", prepare


def test_a_failed_drain_fails_no_stop(host: Host) -> None:
    host.restart("touch /crash; systemctl restart chain")
    assert host.leftovers() == ""
    assert host.restart("rm /drain.pyz; systemctl restart chain") == NOT_DRAINED
