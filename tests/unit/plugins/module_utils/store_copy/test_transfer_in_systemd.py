# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A real sshd serves a store under a real systemd, whatever the host's shadow file says about the account."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import packed, tools
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd

COPY = """\
import os, pwd, sys
sys.path.insert(0, "/collection")
from evnode_ha._store_copy import transfer
user, address = sys.argv[1], "127.0.0.1"
os.mkdir("/run/sshd")
for path in ("/srv/source", "/srv/source/000001.sst", "/srv/target"):
    os.chown(path, pwd.getpwnam(user).pw_uid, -1)
readers = [(transfer.make_key("/root/key"), address)]
source = transfer.serve(transfer.Directory("a", "/srv/source", user, user), readers, address, 0, 600, "/var/lib/a")
transfer.copy(transfer.Directory("b", "/srv/target", user, user), source, address, "/root/key", "/var/lib/b", 600)
"""


@pytest.mark.skipif(not (tools.find("sshd") and tools.find("ssh")), reason="needs OpenSSH")
@pytest.mark.parametrize(
    ("user", "shadow"),
    [("root", "*:19000::::::"), ("root", "!*:19000::::::"), ("root", "*:19000:::::1:"), ("chain", "!:19000::::::")],
    ids=["root without a password", "locked root", "expired root", "locked account that can read the file"],
)
def test_the_accounts_password_does_not_matter(private_systemd: PrivateSystemd, user: str, shadow: str) -> None:
    root = private_systemd.root
    private_systemd.write(
        {
            "/etc/passwd": (root / "etc/passwd").read_text() + "sshd:x:74:74::/:/bin/false\n",
            "/etc/shadow": f"{user}:{shadow}\n",
            "/etc/systemd/system/sysinit.target": "[Unit]\nDefaultDependencies=no\n",
            "/srv/source/000001.sst": "blocks",
            "/copy_store.py": COPY,
        }
    )
    os.chown(root / "etc/shadow", 0, CHAIN)
    (root / "srv/target").mkdir()
    shutil.copytree(Path(packed.__file__).parents[1], root / "collection/evnode_ha")
    private_systemd.boot()
    assert private_systemd.run("/usr/bin/python3", "/copy_store.py", user) == ""
    assert (root / "srv/target/000001.sst").read_text() == "blocks"
