# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How the sequencer's binary gets to a new member."""

from __future__ import annotations

import base64
import getpass
import grp
import hashlib
import json
import os
import re
from pathlib import Path

import pytest

from .runs import play, role

NOISY_SUDO = """\
#!/bin/sh
echo 'sudo: unable to resolve host node-1: Name or service not known'
while [ "$1" != /bin/sh ]; do shift; done
exec "$@"
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="the binary is read as the service account")
@pytest.mark.parametrize("failing", [None, "export", "install"])
def test_binary_is_copied_and_no_temporary_file_is_left(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failing: str | None
) -> None:
    """Files of a killed run are removed too, and a sudo that prints warnings does no harm."""
    unit = f"chain-{os.getpid()}"
    temporary, on_sequencer = tmp_path / "tmp", Path(f"/var/tmp/evnode-ha-{unit}.abcdef")
    old, in_use = temporary / "evnode-ha-program.old", temporary / "evnode-ha-program.young"
    for directory in (old, in_use):
        directory.mkdir(parents=True)
    os.utime(old, (0, 0))
    on_sequencer.touch()
    monkeypatch.setenv("TMPDIR", str(temporary))
    sudo = tmp_path / "sudo"
    sudo.write_text(NOISY_SUDO)
    sudo.chmod(0o755)
    monkeypatch.setenv("ANSIBLE_BECOME_ALLOW_SAME_USER", "true")
    source, dest = Path("/usr/bin/env"), tmp_path / ("missing/node" if failing == "install" else "node")
    sha256 = hashlib.sha256(b"" if failing == "export" else source.read_bytes()).hexdigest()
    copy = role(
        "provision",
        "program",
        provision_source=str(source),
        provision_dest=str(dest),
        provision_binary={"sha256": sha256, "unit": "", "user": "daemon", "group": "daemon"},
        provision_is_missing=True,
    )
    variables = {
        "discovery_chain": {"sequencer": {}, "joining": ["node-2"]},
        "evnode_service": unit,
        "ansible_become": True,
        "ansible_become_exe": str(sudo),
    }
    stage = {"block": [copy], "any_errors_fatal": True}
    shown = play(tmp_path, [stage], {"node-1": variables, "node-2": variables}, code=2 if failing else 0)
    if failing:
        assert {"export": "was replaced during this run", "install": "cannot be written"}[failing] in " ".join(
            shown.split()
        )
        assert not dest.exists()
    else:
        assert (dest.read_bytes(), dest.stat().st_mode & 0o777) == (source.read_bytes(), 0o755)
    assert os.listdir(temporary) == ["evnode-ha-program.young"]
    assert list(Path("/var").glob(f"*/evnode-ha-{unit}.*")) == []


def test_remove_is_refused_on_a_cluster(tmp_path: Path) -> None:
    chain = {"discovery_chain": {"state": "cluster"}}
    shown = play(tmp_path, [role("remove")], {"node-1": chain, "node-2": chain}, code=2)
    assert re.search("their keys. Run ansible-playbook .* --tags rollback first", " ".join(shown.split()))


def test_output_contains_no_secrets_of_the_execution_client(tmp_path: Path) -> None:
    """Its command line, its environment and its files are sent to the new member."""
    secrets = {"jwt": "5c" * 32, "flag": "s3cretflag", "variable": "s3cretvariable", "password": "s3cretpassword"}
    data = f"{tmp_path}/data"
    content = base64.b64encode(secrets["jwt"].encode()).decode()
    source = {
        "unit": "geth-of-a-test",
        "program": "/usr/bin/env",
        "program_sha256": hashlib.sha256(Path("/usr/bin/env").read_bytes()).hexdigest(),
        "user": getpass.getuser(),
        "group": grp.getgrgid(os.getgid()).gr_name,
        "home": "/",
        "directories": [data],
        "arguments": ["--datadir", data, "--of-a-fork", secrets["flag"]],
        "environment": [f"TOKEN={secrets['variable']}"],
        "files": [{"path": f"{data}/jwt", "sha256": "", "content": content}],
        "jwt_file": f"{data}/jwt",
        "genesis_file": "",
        "bytes": 0,
        "address": "10.0.0.1",
        "genesis_hash": "aa",
        "chain_id": 7,
        "ports": [],
        "jwt": "",
    }
    flags = ["--evm.eth-url", f"http://user:{secrets['password']}@127.0.0.1:9"]
    material = {"arguments": base64.b64encode(json.dumps(flags).encode()).decode()}
    node = {"unit": "chain", "user": source["user"], "group": source["group"], "home": f"{tmp_path}/home"}
    members = [{"name": name, "address": "10.0.0.1"} for name in ("node-1", "node-2")]
    known = {
        "discovery_chain": {"sequencer": node, "cluster": {"members": members}},
        "provision_client_source": {"source": source},
        "discovery_self": {"material": material},
        "provision_client": {"needed": True},
    }
    create = {"evnode.sequencer_ha.member_client": {"state": "prepared"}}
    hosts = {"node-1": known, "node-2": known}
    shown = play(tmp_path, [create], hosts, "--check", "--diff", "-vvvvv", "--limit", "node-2")
    assert f"create {data}" in shown
    encoded = [base64.b64encode(json.dumps(source).encode()).decode()[:200], content]
    assert [text for text in (*secrets.values(), *encoded) if text in shown] == []
