# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The test of the signing key has the same result as the node's unit would have."""

from __future__ import annotations

import base64
import json

from tests.unit.plugins.module_utils.private_systemd import PrivateSystemd
from tests.unit.plugins.module_utils.zipapp import pack_any

ASK = """\
import sys
sys.path.insert(0, "/collection")
from evnode_ha._operations.signer_check import try_signer_in_unit
node = {"unit": sys.argv[1], "user": "chain", "group": "chain", "binary": "/node", "proposer_address": None}
node.update(signer={"path": "/home/chain/signer.json"}, passphrase_file=sys.argv[2])
print(try_signer_in_unit(node)["signer_problem"])
"""
NODE = '#!/bin/sh -e\necho the-private-key\ncat "$4/config/signer.json" >"$4/copy"\ngrep -q right "${5#*=}"\n'
PASSPHRASE = "/srv/the keys/passphrase"
OPENS = {
    "": True,
    "ProtectSystem=strict\nProtectHome=read-only\nPrivateTmp=yes\nRuntimeDirectory=%N\nReadWritePaths=/run/%N": True,
    'TemporaryFileSystem=/srv:ro\nBindReadOnlyPaths="/srv/the keys"': True,
    "StateDirectory=node\nStateDirectoryMode=0700": True,
    "InaccessiblePaths=/srv\nInaccessiblePaths=": True,
    "ProtectHome=yes": False,
    'InaccessiblePaths="/srv/the keys"': False,
    "TemporaryFileSystem=/srv": False,
    "NoExecPaths=/node": False,
}


def test_the_restrictions_of_the_unit_apply(private_systemd: PrivateSystemd) -> None:
    machine, signer = private_systemd, json.dumps({"pub_key": base64.b64encode(bytes(32)).decode()})
    machine.write({"/ask.py": ASK, "/node": NODE, "/home/chain/signer.json": signer, PASSPHRASE: "right", "/bad": "x"})
    for number, settings in enumerate(OPENS):
        unit = f"[Service]\nUser=chain\nExecStart=/node\n{settings}\n"
        machine.write({f"/etc/systemd/system/chain{number}.service": unit})
    (machine.root / "node").chmod(0o755)
    (machine.root / "collection").write_bytes(pack_any("_operations.signer_check"))
    machine.boot()

    def find_problem(unit: str, passphrase: str = PASSPHRASE) -> str:
        return machine.run("/usr/bin/python3", "-I", "/ask.py", unit, passphrase).strip()

    for number, (settings, opens) in enumerate(OPENS.items()):
        problem = find_problem(f"chain{number}")
        assert problem == "None" if opens else "not with the restrictions" in problem, (settings, problem)
    assert find_problem("missing") == "None"
    assert "does not decrypt" in find_problem("chain0", "/bad")
    assert "is a systemd credential" in find_problem("chain0", "/run/credentials/chain0.service/passphrase")
    assert (machine.root / "var/lib/node").stat().st_mode & 0o777 == 0o700
    assert "the-private-key" not in machine.run("journalctl", "--no-pager")
