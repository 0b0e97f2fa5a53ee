# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup and a restore that are killed, or whose host loses power, before each of their steps, under a real systemd.

Without LAB_EXTENDED, only every 19th step is tried.
"""

from __future__ import annotations

import base64
import compileall
import hashlib
import io
import json
import os
import shutil
import tarfile
import typing as t
from pathlib import Path

from tests.unit.plugins.module_utils.execution_client.test_install_in_systemd import PROGRAM as CLIENT
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd

STRIDE = 1 if os.environ.get("LAB_EXTENDED") else 19
HOME, HASH = "/home/chain/node", "ab" * 32
# Its store is a file with a line per block. As a sequencer it signs one block, and logs that outside the store.
NODE = f"""\
#!/usr/bin/python3 -IS
import json, os, socket, sys
if sys.argv[1] == "init":
    os.mkdir(sys.argv[3] + "/config")
    with open(sys.argv[3] + "/config/node_key.json", "w") as key:
        json.dump({{"pub_key": "A" * 43 + "=", "priv_key": "A" * 86 + "=="}}, key)
if sys.argv[1] != "start":
    sys.exit(0)
role, store = sys.argv[2:4]
os.makedirs(store, exist_ok=True)
with open(store + "/blocks", "a+") as blocks:
    blocks.seek(0)
    height = len(blocks.readlines())
    if role == "sequencer":
        height += 1
        print(height, file=blocks, flush=True)
        with open("/home/chain/signed", "a") as signed:
            print(height, file=signed)
reply = json.dumps({{
    "state": {{"chainId": "test", "lastBlockHeight": height}},
    "block": {{"header": {{"header": {{"lastHeaderHash": "{base64.b64encode(bytes.fromhex(HASH)).decode()}"}}}}}},
    "is_leader": False,
}}).encode()
server = socket.create_server(("127.0.0.1", 7331))
while True:
    with server.accept()[0] as client:
        try:
            client.sendall(b"HTTP/1.0 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n%s" % (len(reply), reply))
            while client.recv(4096):
                pass
        except OSError:
            pass
"""
PROFILE = {
    "unit": "chain", "user": "chain", "group": "chain", "home": HOME, "db_path": f"{HOME}/data", "chain_id": "test",
    "binary": "/opt/node", "binary_sha256": hashlib.sha256(NODE.encode()).hexdigest(), "genesis_sha256": "",
    "yaml_path": f"{HOME}/config/evnode.yaml", "signer": {"path": None}, "rpc_address": "127.0.0.1:7331",
}  # fmt: skip
RUN = f"""\
import json, os, shutil, sys
sys.path.insert(0, "/collection")
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import create, restore, restore_checks, verify
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.restore_execution import add_client_unit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.restore_plan import Plan
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.store import ensure_member_path
node = {PROFILE!r}
if sys.argv[1] == "backup":
    job = create.Backup(node, None, "/backups", str(os.getpid()), 600)
    create.copy_live(job)
    create.add_checkpoint(job, create.checkpoint.StopPolicy(60))
    create.finish(job, {{}}, {{}})
elif sys.argv[1] == "discover":
    from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery
    print(json.dumps(discovery.read("chain", "/etc/evnode-ha", {{}})))
    sys.exit()
else:
    backup_id = verify.read_contents("/backup").id if os.path.isdir("/backup") else None
    plan = Plan(
        "/backup", backup_id, 2, 8, None, node, [], ["user", "group", "home"], 3,
        "{HOME}/raft-4",
        {{}}, None, None, {{}}, [], 120, 600,
    )
    if os.path.exists("/software.json"):
        url, software = "http://127.0.0.1:8545", json.load(open("/software.json"))
        node.update(jwt_file=None, application_flags=["--evm.eth-url", url, "--evm.engine-url", url])
        plan = plan._replace(file_count=9, client=("", url), software=software, address="127.0.0.11")
        assert restore_checks.inspect(plan) == {{"missing": [], "installs_client": True, "client_problem": None}}
        plan = add_client_unit(plan)
    checked = restore_checks.check(plan)
    if checked["mode"] != "single":
        if not checked["has_binary"] and not plan.software:
            shutil.copy("/upload", "/var/lib/evnode-ha-chain.upload")
        restore.install_data(plan)
        ensure_member_path(node["db_path"], restore.service_account(node))
        for mode, arguments in ("follower", "full {HOME}/data.member"), ("single", "sequencer {HOME}/data"):
            os.makedirs("/etc/evnode-ha/chain/" + mode, exist_ok=True)
            for name, text in ("evnode.yaml", ""), ("args.env", f'EVNODE_HA_ARGS="start {{arguments}}"'):
                with open(f"/etc/evnode-ha/chain/{{mode}}/{{name}}", "w") as file:
                    file.write(text)
        restore.start_full_node(plan)
    if sys.argv[1] == "confirmed":
        restore.start_sequencer(plan, 8)
print("finished")
"""
BLOCKS = "".join(f"{height}\n" for height in range(1, 9))


def boot(machine: PrivateSystemd, files: dict[str, str]) -> None:
    package = machine.root / "collection/ansible_collections/evnode/sequencer_ha/plugins/module_utils"
    shutil.copytree(Path(__file__).parents[5] / "plugins/module_utils", package)
    compileall.compile_dir(package, quiet=1)
    # The units start at boot, without the rest of a system.
    units = {
        "only.target.d/wants.conf": "[Unit]\nWants=multi-user.target\n",
        "multi-user.target": "[Unit]\nDefaultDependencies=no\n",
        "network-online.target": "[Unit]\nDefaultDependencies=no\n",
        "service.d/alone.conf": "[Unit]\nDefaultDependencies=no\n",
    }
    machine.write({"/run.py": RUN, **files, **{f"/etc/systemd/system/{name}": text for name, text in units.items()}})
    machine.boot()


def interruptions(machine: PrivateSystemd, command: str) -> t.Iterator[int]:
    """Kill the command before one step after the other. Every second time, the host loses power too."""
    for count, step in enumerate(range(1, 1000, STRIDE)):
        machine.kill_before(step)
        output = machine.run("/python", "-B", "/run.py", command, limit=900)
        if not machine.was_killed:
            assert output == "finished\n" and step > 10
            return
        if count % 2:
            machine.end()
            machine.boot()
        yield step


def test_an_interrupted_restore_finishes_and_signs_no_height_twice(private_systemd: PrivateSystemd) -> None:
    machine, signed = private_systemd, private_systemd.root / "home/chain/signed"
    backup = {"manifest.json": "{}", "store/blocks": BLOCKS}
    backup["SHA256SUMS"] = "".join(
        f"{hashlib.sha256(text.encode()).hexdigest()}  {name}\n" for name, text in backup.items()
    )
    (machine.root / "backup").mkdir(mode=0o700)
    boot(machine, {"/upload": NODE, **{f"/backup/{name}": text for name, text in backup.items()}})
    wipe = (
        "systemctl disable --now chain; rm -rf /home/chain/* /opt/node /etc/evnode-ha /var/lib/evnode-ha* "
        "/etc/systemd/system/chain.service*; systemctl daemon-reload"
    )
    assert machine.run("/usr/bin/python3", "/run.py", "unconfirmed", limit=900) == "finished\n"
    assert not signed.exists()
    machine.run("sh", "-c", wipe)
    for step in interruptions(machine, "confirmed"):
        assert machine.run("/usr/bin/python3", "/run.py", "confirmed", limit=900) == "finished\n", step
        assert signed.read_text().split() in (["9"], ["9", "10"]), step
        assert (machine.root / "var/lib/evnode-ha/chain/cluster").read_text() == "3\n"
        assert machine.show("chain.service", "UnitFileState") == "enabled"
        machine.run("sh", "-c", wipe)


def test_an_interrupted_backup_finishes_and_leaves_no_incomplete_one(private_systemd: PrivateSystemd) -> None:
    machine, backups = private_systemd, private_systemd.root / "backups"
    unit = f"[Service]\nUser=chain\nExecStart=/opt/node start full {HOME}/data\n[Install]\nWantedBy=multi-user.target\n"
    boot(machine, {"/opt/node": NODE, f"{HOME}/data/blocks": BLOCKS, "/etc/systemd/system/chain.service": unit})
    machine.run("sh", "-c", f"chmod 755 /opt/node; chown -R {CHAIN}:{CHAIN} {HOME}; systemctl enable --now chain")

    def wait_for_node() -> None:
        # A checkpoint whose caller was killed restarts the node by itself.
        machine.wait(
            lambda: not machine.run("systemctl", "list-units", "--quiet", "--state=running", "evnode-*"), "idle"
        )
        machine.wait(lambda: ":1CA3 00000000:0000 0A" in machine.run("cat", "/proc/net/tcp"), "the node listens")

    wait_for_node()
    for step in interruptions(machine, "backup"):
        wait_for_node()
        assert machine.run("/usr/bin/python3", "/run.py", "backup", limit=900) == "finished\n", step
        for backup in backups.iterdir():
            assert json.loads((backup / "manifest.json").read_text())["hash"] == HASH, step
            assert (backup / "store/blocks").read_text() == BLOCKS, step
            shutil.rmtree(backup)
        wait_for_node()


def pack(**files: str) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return content.getvalue()


def test_a_blank_host_gets_all_software_from_the_backup(private_systemd: PrivateSystemd) -> None:
    machine = private_systemd
    backup = {
        "manifest.json": b"{}",
        "store/blocks": BLOCKS.encode(),
        "client/chaindata/genesis": b"0xbb",
        "software/node": NODE.encode(),
        "software/node-libraries.tar": pack(libc="library"),
        "software/client": CLIENT.encode(),
        "software/chain.json": b'{"config": {}}',
        "software/opt-proxy.tar": pack(proxy="sidecar"),
    }
    sidecar, chain_file = "/opt/proxy", "/srv/geth/geth/chain.json"
    helper = {"unit": "proxy", "text": "[Service]\nExecStart=/bin/true\n", "root": sidecar, "tree": "", "ports": []}
    client = {
        "unit": "geth", "program": "/opt/geth", "program_sha256": hashlib.sha256(CLIENT.encode()).hexdigest(),
        "user": "execution", "group": "execution", "home": "/", "directories": ["/srv/geth"], "environment": [],
        "arguments": ["--datadir", "/srv/geth", "--http", "--override.genesis", chain_file],
        "files": [{"path": path, "sha256": "", "content": ""} for path in ("/srv/geth/jwt", chain_file)],
        "jwt_file": "/srv/geth/jwt", "genesis_file": "", "bytes": 0, "address": "127.0.0.13", "genesis_hash": "bb",
        "chain_id": 7, "ports": [8545], "jwt": "", "helpers": [{**helper, "environment_file": "", "environment": []}],
    }  # fmt: skip
    later = '{"config": {"osakaTime": 2000}}'
    software = {
        "machine": os.uname().machine,
        "files": [name.partition("/")[2] for name in backup if name.startswith("software/")],
        "client": client,
        "jwt": None,
        "mounted": {"proxy": base64.b64encode(pack(token="mounted")).decode()},
        "chain_file": base64.b64encode(later.encode()).decode(),
        "timestamp": 1000,
    }
    backup["client/chain.json"] = backup["software/chain.json"]
    sums = "".join(f"{hashlib.sha256(content).hexdigest()}  {name}\n" for name, content in backup.items())
    (machine.root / "backup").mkdir(mode=0o700)
    for name, content in backup.items():
        (machine.root / "backup" / name).parent.mkdir(parents=True, exist_ok=True)
        (machine.root / "backup" / name).write_bytes(content)
    boot(machine, {"/backup/SHA256SUMS": sums, "/software.json": json.dumps(software)})

    assert machine.run("/usr/bin/python3", "/run.py", "unconfirmed", limit=900) == "finished\n"
    jwt = (machine.root / "srv/geth/jwt").read_text()
    client_pid = machine.show("geth.service", "MainPID")
    assert machine.run("/usr/bin/python3", "/run.py", "confirmed", limit=900) == "finished\n"
    assert len(jwt) == 64 and machine.show("geth.service", "MainPID") == client_pid != "0"
    assert machine.show("geth.service", "UnitFileState") == "enabled"
    expected = {
        "home/chain/signed": "9\n",
        "srv/geth/jwt": jwt,
        "srv/geth/geth/chain.json": later,
        "opt/evnode-libs/libc": "library",
        "opt/proxy/proxy": "sidecar",
        "opt/proxy/token": "mounted",
    }
    assert {name: (machine.root / name).read_text() for name in expected} == expected
