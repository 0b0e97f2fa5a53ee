# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restore of a member's home, from discovery over the plan to a producing node, under a real systemd."""

from __future__ import annotations

import base64
import json
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.plan import build_restore
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.source import read_home
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.module_utils.backup.test_restore_in_systemd import BLOCKS, HOME, NODE, PROFILE, boot
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd


def test_a_members_home_is_restored_in_place(private_systemd: PrivateSystemd, tmp_path: Path) -> None:
    machine, modes = private_systemd, "/etc/evnode-ha/chain/current"
    command = f"/opt/node start --home {HOME} --evnode.signer.passphrase_file={HOME}/passphrase --listen :9090"
    unit = f"[Service]\nUser=chain\nExecStart={command}\n"
    genesis = json.dumps({"chain_id": "test", "proposer_address": "rotated since"})
    files = {f"{HOME}/data.store/blocks": BLOCKS, f"{HOME}/config/genesis.json": genesis}
    boot(machine, {"/opt/node": NODE, "/etc/systemd/system/chain.service": unit, **files})
    links = f"ln -s {modes}/store data; ln -s {modes}/evnode.yaml config/evnode.yaml"
    machine.run("sh", "-c", f"chmod 755 /opt/node; cd {HOME}; {links}; chown -hR {CHAIN}:{CHAIN} .")

    raw = json.loads(machine.run("/usr/bin/python3", "/run.py", "discover"))
    assert raw["member_links"] == [f"{HOME}/data", f"{HOME}/config/evnode.yaml"]
    yaml = f"""\
db_path: {HOME}/data.store
da: {{address: "http://127.0.0.1:7980", namespace: test}}
raft: {{node_id: b-3, raft_dir: {HOME}/raft-3}}
signer: {{signer_path: {HOME}/config}}
"""
    key = json.dumps({"pub_key": base64.b64encode(bytes(32)).decode()})
    secrets = {"genesis.json": genesis.encode(), "signer.json": key.encode(), "passphrase": b"secret"}
    source = read_home(raw, yaml.encode(), {"home": HOME})._replace(files=secrets)
    (tmp_path / "node").write_text(NODE)
    host = {"evnode_address": "127.0.0.11", "evnode_program": str(tmp_path / "node")}
    inventory = Run({"groups": {"evnode_members": ["a"], "evnode_sequencer": ["a"]}, "hostvars": {"a": host}})
    plan = build_restore(inventory, source).plan
    assert (plan.raft_dir, plan.node["application_flags"]) == (f"{HOME}/raft-4", ["--listen", ":9090"])
    for name in ("user", "group", "binary", "binary_sha256", "db_path", "yaml_path", "rpc_address"):
        assert plan.node[name] == PROFILE[name]

    assert machine.run("/usr/bin/python3", "/run.py", "confirmed", limit=900) == "finished\n"
    assert (machine.root / "home/chain/signed").read_text() == "9\n"
