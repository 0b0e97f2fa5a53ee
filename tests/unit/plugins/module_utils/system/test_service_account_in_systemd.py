# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection uses the same groups that a real systemd gives a unit."""

from __future__ import annotations

from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd
from tests.unit.plugins.module_utils.zipapp import pack_any

GROUPS = "root:x:0:\nmessagebus:x:81:\njwt:x:30001:\nlog:x:30002:chain\nda:x:30003:\n"
ASK = """\
import sys
sys.path.insert(0, "/collection")
from evnode_ha._system.service_account import service_account
rights = service_account({"unit": "chain", "user": "chain", "group": "jwt"})
print(rights.uid, rights.gid, *sorted({rights.gid, *rights.groups}))
"""
UNIT = """\
[Service]
Type=oneshot
User=chain
Group=jwt
ExecStart=/bin/sh -c 'echo $(id -u) $(id -g) $(id -G | tr " " "\\\\n" | sort -n) >/home/chain/told'
"""


def test_the_credentials_match_the_units(private_systemd: PrivateSystemd) -> None:
    machine = private_systemd
    machine.write(
        {
            "/etc/group": f"{GROUPS}chain:x:{CHAIN}:\n",
            "/etc/systemd/system/chain.service": UNIT,
            "/etc/systemd/system/chain.service.d/shared.conf": "[Service]\nSupplementaryGroups=30003 messagebus\n",
            "/ask.py": ASK,
        }
    )
    (machine.root / "collection").write_bytes(pack_any("_system.service_account"))
    machine.boot()
    machine.run("systemctl", "start", "chain.service")
    output = (machine.root / "home/chain/told").read_text().split()
    assert output == f"{CHAIN} 30001 81 30001 30002 30003".split()
    assert machine.run("/usr/bin/python3", "-I", "/ask.py").split() == output
