# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A sequencer moves into a unit and back while the process that moves it is killed, or its host loses power."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import packed
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd

OLD, NEW = "/root/node", "/var/lib/chain/home"
OLD_DATA, NEW_DATA = "/root/client", "/var/lib/chain-client/data"
USER = 81
"""An account of the container that somebody works with in a terminal."""
# Produces a block every 30 ms, responds like a node, and locks its block store.
NODE = """\
import base64, fcntl, hashlib, http.server, json, os, signal, sys, threading, time, urllib.request
data = sys.argv[1] + "/data"
os.chdir(data)
if os.path.exists("/client.py"):
    urllib.request.urlopen("http://127.0.0.1:8645", b"{}", timeout=5)  # without its client it ends
lock = open("LOCK", "a")
fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
log = open("log", "a+")
log.seek(0)
blocks = log.read().splitlines()
def digest(height):
    return base64.b64encode(hashlib.sha256(blocks[height - 1].encode()).digest()).decode() if height else ""
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status, tip = 200, len(blocks)
        if self.path.endswith("GetState"):
            reply = {"state": {"lastBlockHeight": str(tip)}}
        elif self.path.endswith("GetP2PStoreInfo"):
            reply = {"stores": [{"label": "Header Store", "head": {"height": str(tip), "hash": digest(tip)}}]}
        else:
            height = int(request["height"]) or tip
            status, reply = 500, {"code": "internal", "message": "key not found"}
            if height <= tip:
                made = blocks[height - 1].split()[1]
                header = {"height": str(height), "time": made, "lastHeaderHash": digest(height - 1)}
                status, reply = 200, {"block": {"header": {"header": header}}}
        body = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
    def log_message(self, *_arguments):
        pass
http.server.ThreadingHTTPServer.allow_reuse_address = True
server = http.server.ThreadingHTTPServer(("127.0.0.1", 7331), Handler)
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
threading.Thread(target=server.serve_forever, daemon=True).start()
open("/pid", "w").write(str(os.getpid())) if "/root/" in sys.argv[1] else None
while not signal.sigtimedwait({signal.SIGTERM}, 0.03):
    line = f"{len(blocks) + 1} {time.time_ns()} {os.getuid()}"
    log.write(line + "\\n")
    log.flush()
    os.fsync(log.fileno())
    blocks.append(line)
"""
# Responds like an execution client, and locks its data directory.
CLIENT = """\
import fcntl, http.server, json, os, signal, sys, threading
os.chdir(sys.argv[1])
lock = open("LOCK", "a")
fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
open("account", "w").write(str(os.getuid()))
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        block = {"number": "0x1", "hash": "0x" + "1" * 64, "parentHash": "0x" + "0" * 64, "timestamp": "0x1"}
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "result": block}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
    def log_message(self, *_arguments):
        pass
http.server.ThreadingHTTPServer.allow_reuse_address = True
server = http.server.ThreadingHTTPServer(("127.0.0.1", 8545), Handler)
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
threading.Thread(target=server.serve_forever, daemon=True).start()
open("/client-pid", "w").write(str(os.getpid())) if "/root/" in sys.argv[1] else None
signal.sigwait({signal.SIGTERM})
"""
# A sidecar between the node and its client, in the client's network.
HELPER = """\
import http.server, os, signal, urllib.request
signal.signal(signal.SIGTERM, signal.SIG_IGN if os.getuid() == 0 else signal.SIG_DFL)  # as the first of a container
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        question = self.rfile.read(int(self.headers["Content-Length"]))
        body = urllib.request.urlopen("http://127.0.0.1:8545", question, timeout=5).read()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
    def log_message(self, *_arguments):
        pass
http.server.ThreadingHTTPServer.allow_reuse_address = True
server = http.server.ThreadingHTTPServer(("127.0.0.1", 8645), Handler)
open("/helper-pid", "w").write(str(os.getpid())) if os.getuid() == 0 else None
server.serve_forever()
"""
UNIT = f"""\
[Unit]
DefaultDependencies=no
ConditionPathIsDirectory={NEW}/data
[Service]
User=chain
ExecStart=/usr/bin/python3 /node.py {NEW}
Restart=always
RestartSec=100ms
[Install]
WantedBy=only.target
"""
HELPER_UNIT = """\
[Unit]
DefaultDependencies=no
PartOf=chain-client.service
After=chain-client.service
[Service]
User=chain
ExecStart=/usr/bin/python3 /helper.py
Restart=always
RestartSec=100ms
"""
CLIENT_UNIT = f"""\
[Unit]
DefaultDependencies=no
Wants=chain-client-helper.service
ConditionPathIsDirectory={NEW_DATA}
[Service]
User=chain
ExecStart=/usr/bin/python3 /client.py {NEW_DATA}
Restart=always
RestartSec=100ms
[Install]
WantedBy=only.target
"""
# What the move asks of a container engine, with a unit in place of each container. A script starts the node again.
ENGINE = """\
#!/bin/sh
for container; do :; done
if [ "$container" = client ] || [ "$container" = helper ]; then
    id=$container
else
    [ "$container" = sequencer ] || [ "$container" = "$(cat /id)" ] || exit 1
    container=container id=$(cat /id)
fi
case "$*" in
update*) echo "${2#--restart=}" > /policy-$container ;;
start*) systemctl start $container.service ;;
inspect*Pid*) systemctl show --property=MainPID --value $container.service ;;
inspect*)
    network='{"NetworkMode": "container:client"}'
    echo '[{"Id": "'$id'", "Mounts": [{"Source": "/root"}], "HostConfig": '"$network"'}]' ;;
esac
"""
ENGINE_UNIT = """\
[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'mount -t tmpfs tmpfs /usr/local/sbin; ln -s /docker /usr/local/sbin'
ExecStart=/bin/sh -c '[ ! -e /client.py ] || [ "$(cat /policy-client)" = no ] || systemctl start client helper'
ExecStart=/bin/sh -c '[ "$(cat /policy-container)" = no ] || systemctl start --no-block container.service'
"""
CONTAINER = f"""\
[Unit]
DefaultDependencies=no
JoinsNamespaceOf=client.service
[Service]
PrivateNetwork=yes
ExecStart=/bin/sh -c 'while sleep 0.05; do /usr/bin/python3 /node.py {OLD}; done'
"""
CLIENT_CONTAINER = f"""\
[Unit]
DefaultDependencies=no
JoinsNamespaceOf=container.service
[Service]
PrivateNetwork=yes
ExecStart=/usr/bin/python3 /client.py {OLD_DATA}
"""
HELPER_CONTAINER = """\
[Unit]
DefaultDependencies=no
JoinsNamespaceOf=client.service container.service
After=client.service
[Service]
PrivateNetwork=yes
ExecStart=/usr/bin/python3 /helper.py
"""
RUN = f"""\
import dataclasses, os, sys
sys.path.insert(0, "/collection")
from evnode_ha._adopt import move, record
from evnode_ha._system.procfs import stat_fields
directory = record.record_directory("/var/lib/evnode-ha", "chain")
sys.executable = "/python"
if sys.argv[1] == "adopt":
    def process(pid):
        return record.ProcessId(pid, int(stat_fields(f"/proc/{{pid}}/stat")[19]))
    node, container = process(int(open("/pid").read())), sys.argv[2]
    user = 0 if container else {USER}
    wrappers = (process(int(stat_fields(f"/proc/{{node.pid}}/stat")[1])),) if container else ()
    arguments = ("/usr/bin/python3", "/node.py", "{OLD}")
    old = record.OldProcess(
        node, wrappers, container, "the old one", "sequencer", "127.0.0.1:7331", (), "always",
        arguments[0], arguments, ("A=b",), "/", user, user, ())
    home = record.Home("{OLD}", "{NEW}", os.stat("{OLD}").st_ino, user, user)
    open("/etc/systemd/system/chain.service", "w").write(open("/unit").read())
    client = None
    if os.path.exists("/client.py"):
        open("/etc/systemd/system/chain-client.service", "w").write(open("/client-unit").read())
        old_client = dataclasses.replace(
            old, node=process(int(open("/client-pid").read())), wrappers=(), container="client", name="the client",
            container_name="client", rpc_address="127.0.0.1:8645")
        data = record.Home("{OLD_DATA}", "{NEW_DATA}", os.stat("{OLD_DATA}").st_ino, 0, 0)
        open("/etc/systemd/system/chain-client-helper.service", "w").write(open("/helper-unit").read())
        old_helper = dataclasses.replace(
            old_client, node=process(int(open("/helper-pid").read())), container="helper", name="the helper",
            container_name="helper")
        helpers = (record.OldHelper("chain-client-helper", old_helper, ()),)
        client = record.OldClient(
            "chain-client", old_client, data, {CHAIN}, {CHAIN}, "http://127.0.0.1:8645", (), helpers)
    os.system("systemctl daemon-reload")
    move.begin(directory, record.Adoption(
        "chain", "run", record.ADOPTING, old, home, "data", {CHAIN}, {CHAIN}, "127.0.0.1:7331",
        20, (), client=client))
else:
    move.begin(directory, dataclasses.replace(record.load(directory), phase=record.RETURNING, block=None, reason=""))
"""


class Sequencer:
    """A node on a host of its own, in a terminal or a container, and the unit that shall take over."""

    def __init__(self, machine: PrivateSystemd, container: str, *, has_client: bool) -> None:
        self.machine, self.container, self.has_client = machine, container, has_client
        machine.write(
            {
                "/node.py": NODE,
                "/unit": UNIT,
                "/docker": ENGINE,
                "/policy-container": "always\n",
                "/id": container,
                "/etc/systemd/system/docker.service": ENGINE_UNIT,
                "/etc/systemd/system/container.service": CONTAINER,
                "/run.py": RUN,
                f"{OLD}/data/log": "",
                "/pid": "",
            }
        )
        if has_client:
            machine.write(
                {
                    "/client.py": CLIENT,
                    "/client-unit": CLIENT_UNIT,
                    "/policy-client": "always\n",
                    "/etc/systemd/system/client.service": CLIENT_CONTAINER,
                    "/helper.py": HELPER,
                    "/helper-unit": HELPER_UNIT,
                    "/policy-helper": "always\n",
                    "/etc/systemd/system/helper.service": HELPER_CONTAINER,
                    f"{OLD_DATA}/LOCK": "",
                }
            )
            (machine.root / "var/lib/chain-client").mkdir()
        (machine.root / "pid").chmod(0o666)
        (machine.root / "collection").write_bytes(packed.pack("_adopt.move"))
        (machine.root / "docker").chmod(0o755)
        (machine.root / "var/lib/chain").mkdir()
        wants = machine.root / "etc/systemd/system/only.target.wants"
        wants.mkdir()
        if container:
            (wants / "docker.service").symlink_to("../docker.service")
        machine.boot()
        if not container:
            subprocess.run(["chown", "-R", f"{USER}:{USER}", machine.root / OLD.lstrip("/")], check=True)
            machine.run("systemd-run", "--unit=terminal", f"--uid={USER}", "/usr/bin/python3", "/node.py", OLD)
        self.produces()

    def move(self, way: str, step: int, *, boots: bool) -> bool:
        """Begin a move whose process ends before this step, and wait for the end; False if it has fewer steps."""
        self.machine.kill_before(step)
        assert self.machine.run("/usr/bin/python3", "/run.py", way, self.container) == ""
        mover = self.machine.root / "etc/systemd/system/evnode-adopt-chain.service"
        self.machine.wait(lambda: self.machine.was_killed or not mover.exists(), "the move has ended or was killed")
        if self.machine.was_killed and boots:
            self.machine.end()
            # The target of a server is not reached in this container.
            wants = self.machine.root / "etc/systemd/system/only.target.wants"
            wants.mkdir(exist_ok=True)
            (wants / mover.name).unlink(missing_ok=True)
            (wants / mover.name).symlink_to(f"../{mover.name}")
            self.machine.boot()
        self.machine.wait(lambda: not mover.exists(), "the move has ended")
        if self.container and self.in_unit:
            # As after "docker compose up --force-recreate".
            self.container = f"{self.container}0"
            (self.machine.root / "id").write_text(self.container)
        self.produces()
        return self.machine.was_killed

    def produces(self) -> None:
        """There is one block store, new blocks are produced, and no height was signed twice."""
        before = len(self.blocks())
        self.machine.wait(lambda: len(self.blocks()) > before + 2, "the node produces blocks")
        heights = [int(line.split()[0]) for line in self.blocks()]
        assert heights == list(range(1, len(heights) + 1))
        if self.has_client:
            data = [self.machine.root / path.lstrip("/") / "account" for path in (OLD_DATA, NEW_DATA)]
            accounts = [int(path.read_text()) for path in data if path.exists()]
            assert accounts == [CHAIN if self.in_unit else 0], "the client runs where its node does"
            policies = {path.read_text().strip() for path in self.machine.root.glob("policy-*")}
            assert policies == {"no" if self.in_unit else "always"}, "what the engine starts at boot"

    def blocks(self) -> list[str]:
        stores = [self.machine.root / path.lstrip("/") / "data" / "log" for path in (OLD, NEW)]
        return self._whole(next((store for store in stores if store.exists()), None))

    @staticmethod
    def _whole(store: Path | None) -> list[str]:
        text = store.read_text() if store else ""
        return text[: text.rfind("\n") + 1].splitlines()

    @property
    def in_unit(self) -> bool:
        return int(self.blocks()[-1].split()[2]) == CHAIN


@pytest.mark.parametrize(
    ("container", "has_client"),
    [("", False), ("c0ffee", False), ("c0ffee", True)],
    ids=["terminal", "container", "with its client and a helper"],
)
def test_either_the_old_process_or_the_unit_produces(
    private_systemd: PrivateSystemd, container: str, has_client: bool
) -> None:
    """Killed before every sixth step, and the power cut in the middle between them, on the way there and back.

    The steps for a container are others than those for a terminal.
    """
    sequencer = Sequencer(private_systemd, container, has_client=has_client)
    step = 1 + (container != "") + has_client
    while True:
        for way, is_unit in (("adopt", True), ("return", False)):
            if sequencer.in_unit == is_unit:
                continue  # the move there was taken back
            if not sequencer.move(way, step, boots=step % 2 == 0):
                assert sequencer.in_unit == is_unit
                assert step > 6, way
                return
        step += 3
