# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An execution client that is installed with an account of its own under a real systemd, and removed again."""

from __future__ import annotations

import base64
import hashlib
import json
import os

from tests.unit.plugins.module_utils.private_systemd import PrivateSystemd
from tests.unit.plugins.module_utils.zipapp import pack_any

DATA = "/srv/execution/data"
# What the collection needs of geth. It begins another chain where its database is missing.
PROGRAM = """\
#!/usr/bin/python3
import http.server, json, os, sys
data = sys.argv[sys.argv.index("--datadir") + 1] if "--datadir" in sys.argv else ""
if "init" in sys.argv:
    os.makedirs(f"{data}/geth/chaindata")
    open(f"{data}/geth/chaindata/genesis", "w").write("0xaa")
if "--http" not in sys.argv:
    sys.exit()
class Rpc(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        method = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["method"]
        block = {"number": "0x0", "hash": open(f"{data}/geth/chaindata/genesis").read()}
        answers = {"eth_getBlockByNumber": block, "eth_chainId": "0x7"}
        body = json.dumps({"result": answers.get(method, [])}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
http.server.HTTPServer(("127.0.0.1", 8545), Rpc).serve_forever()
"""
RUN = """\
import json, sys
sys.path.insert(0, "/collection")
from evnode_ha._execution_client import install as client
from evnode_ha._execution_client.source import File, Source
source, target = json.loads(sys.argv[2])
source = Source(**{**source, "files": [File(*file) for file in source["files"]]})
target = client.Target(**target)
if sys.argv[1] == "remove":
    print(client.remove(target))
else:
    print(client.prepare(source, target) + client.install(source, target))
"""


def test_a_client_gets_an_account_and_a_unit_and_loses_them_again(private_systemd: PrivateSystemd) -> None:
    machine = private_systemd
    files = {f"{DATA}/genesis.json": b"{}", "/etc/ethereum/jwt.hex": b"5c" * 32}
    source = {
        "unit": "geth",
        "ports": [8545],
        "jwt": "",
        "program": "/opt/geth",
        "program_sha256": hashlib.sha256(PROGRAM.encode()).hexdigest(),
        "user": "execution",
        "group": "execution",
        "home": "/srv/execution",
        "directories": [DATA, "/srv/execution"],
        "arguments": ["--datadir", DATA, "--http"],
        "environment": ["A=b"],
        "files": [
            [path, hashlib.sha256(content).hexdigest(), base64.b64encode(content).decode()]
            for path, content in files.items()
        ],
        "jwt_file": "/etc/ethereum/jwt.hex",
        "genesis_file": f"{DATA}/genesis.json",
        "bytes": 0,
        "address": "10.0.0.1",
        "genesis_hash": "aa",
        "chain_id": 7,
    }
    url = "http://127.0.0.1:8545"
    target = {"unit": "chain", "user": "chain", "group": "chain", "home": "/home/chain", "address": "10.0.0.2"}
    target.update(jwt_file="/home/chain/jwt", eth_url=url, engine_url=url)
    machine.write({"/opt/geth": PROGRAM, "/run.py": RUN, "/etc/group": "root:x:0:\nchain:x:23456:\n"})
    os.chmod(machine.root / "opt" / "geth", 0o755)
    (machine.root / "collection").write_bytes(pack_any("_execution_client.install"))
    machine.boot()

    def run(action: str) -> str:
        return machine.run("/usr/bin/python3", "/run.py", action, json.dumps([source, target]))

    told = run("install")
    assert "create user execution" in told and "start geth.service" in told, told
    assert machine.show("geth.service", "ActiveState") == "active"
    assert machine.show("geth.service", "User") == "execution"
    assert run("install").strip() == "[]"
    told = run("remove")
    assert "remove user execution" in told, told
    assert not (machine.root / "srv" / "execution").exists()
    assert "execution" not in (machine.root / "etc" / "passwd").read_text()
    assert machine.show("geth.service", "LoadState") == "not-found"
