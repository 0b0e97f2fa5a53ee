# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settings from Ansible Vault, as the ansible-core under test passes them."""

from __future__ import annotations

import base64
import json
import os
import sys
import typing as t
from pathlib import Path

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.host_facts import HostFacts
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from tests.unit import playbook
from tests.unit.plugins.typed_facts import complete

NAMES = ["node-1", "node-2", "node-3"]
PROFILE = {
    "mode": "single", "home": "/srv/chain", "db_path": "/srv/chain/data", "user": "root", "group": "root",
    "unit": "chain", "cluster": 0, "membership": {}, "active_state": "active", "handed_over": False,
    "node": {"leads": None}, "binary": "/opt/node", "yaml_path": "/srv/chain/config/evnode.yaml",
}  # fmt: skip
MATERIAL = {
    "base": base64.b64encode(b"node: {block_time: 1s}\nda: {address: http://da, namespace: lab}\n").decode(),
    "arguments": base64.b64encode(b'["start"]').decode(),
}


class Vaulted(str):
    """A string that is encrypted in the inventory."""


class Dumper(yaml.SafeDumper):
    """Writes these strings as ``ansible-vault encrypt_string`` does."""


def encrypted(dumper: Dumper, text: Vaulted) -> yaml.Node:
    data = VaultLib().encrypt(str(text), VaultSecret(b"password")).decode()
    return dumper.represent_scalar("!vault", data, style="|")


Dumper.add_representer(Vaulted, encrypted)

SETTINGS: dict[str, t.Any] = {
    "vault_option": Vaulted("S3CR3T-by-name"),
    "evnode_service": Vaulted("S3CR3T-unit"),
    "evnode_overrides": {"home": Vaulted("/srv/S3CR3T")},
    "evnode_raft_port": Vaulted("5111"),
    "evnode_config_overrides": {
        "da.address": Vaulted("https://S3CR3T.example:7980/S3CR3T"),
        "da.submit_options": Vaulted('{"key": "S3CR3T"}\n'),
        "da.signing_addresses": "a{{ vault_option }}",
        "raft.raft_dir": Vaulted("/srv/S3CR3T/raft"),
        "raft.trailing_logs": Vaulted("21000"),
    },
    "evnode_application_flags": ["--fee", Vaulted("S3CR3T-fee"), "--note={{ vault_option }}"],
    "evnode_extra_peers": [Vaulted("/ip4/10.0.0.9/tcp/7676/p2p/S3CR3T")],
    "evnode_seed": Vaulted("follow"),
    "evnode_execution_service": Vaulted("S3CR3T-client"),
    "evnode_intake_ports": [Vaulted("8111")],
    "evnode_watch_port": Vaulted("9311"),
    "evnode_rollback_trust": "{{ vault_option }}",
    "evnode_wiped": Vaulted(""),
}


def play(directory: Path, tasks: list[dict[str, t.Any]], *arguments: str, **of_node_3: t.Any) -> str:
    """Run tasks on three members simulated on this machine, and return all output, including the reports."""
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    read = {
        "discovery_self": {"sequencer": complete(Profile, PROFILE), "material": MATERIAL},
        "preflight_host": {"host": complete(HostFacts, {})},
        "preflight_rtt": {"rtt": [], "ports": []},
    }
    hosts = {name: {"ansible_host": f"10.0.0.{name[-1]}"} for name in NAMES}
    hosts["node-3"].update(of_node_3)
    groups = {"evnode_sequencer": {"hosts": {NAMES[0]: hosts.pop(NAMES[0])}}, "evnode_joiners": {"hosts": hosts}}
    inventory = {"all": {"children": {"evnode_members": {"children": groups, "vars": {**local, **read, **SETTINGS}}}}}
    (directory / "hosts").write_text(yaml.dump(inventory, Dumper=Dumper))
    (directory / "play.yml").write_text(
        json.dumps([{"hosts": "evnode_members", "gather_facts": False, "tasks": tasks}])
    )
    (directory / "password").write_text("password")
    done = playbook.run(directory, "play.yml", *arguments, ANSIBLE_VAULT_PASSWORD_FILE="password")
    reports = "".join(path.read_text() for path in (directory / "reports").glob("*"))
    return done.stdout + done.stderr + reports


def decide(about: str, register: str = "discovery_chain") -> dict[str, t.Any]:
    return {"evnode.sequencer_ha.decide": {"about": about}, "run_once": True, "register": register}


@pytest.mark.skipif(os.geteuid() != 0, reason="files get the owners of a member")
def test_vaulted_settings_work_everywhere_and_are_never_shown(tmp_path: Path) -> None:
    member_config = {
        "cluster": "{{ discovery_chain.cluster }}",
        "peer_ids": {name: f"P{name[-1]}" for name in NAMES},
        "round_trip_ms": 0.4,
        "stage": "first",
        "modes": ["raft"],
    }
    arrived = [
        "discovery_chain.cluster.port == 5111",
        "discovery_chain.cluster.raft_dir == '/srv/S3' ~ 'CR3T/raft'",
        "discovery_chain.endpoints['node-1'][0].port == 7980",
    ]
    tasks = [
        decide("describe_chain"),
        {"ansible.builtin.assert": {"that": arrived, "quiet": True}},
        {"ansible.builtin.set_fact": {"preflight_host": {}, "preflight_rtt": {}}},
        decide("preflight", "discovery_preflight"),
        decide("plan_run", "discovery_plan"),
        {"ansible.builtin.debug": {"msg": ["{{ discovery_preflight.table }}", "{{ discovery_plan.text }}"]}},
        {"evnode.sequencer_ha.member_config": member_config},
    ]
    shown = play(tmp_path, tasks, "--check", "--diff")
    assert "Done after" in shown, shown
    for line in (
        "trailing_logs: <hidden>",
        "address: <hidden>",
        "signing_addresses: a<hidden>",
        "--note=<hidden>",
        "reach port <hidden>",
    ):
        assert line in shown.replace('"', "")
    assert "S3CR3T" not in shown


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ({"evnode_extra_peers": [Vaulted("S3CR3T-other")]}, 'evnode_extra_peers is ["<hidden>"] on node-3 and'),
        ({"evnode_watch_port": Vaulted("S3CR3T")}, "evnode_watch_port must be of type int, but it is '<hidden>'"),
    ],
    ids=["different", "of another type"],
)
def test_rejected_vaulted_value_is_not_in_the_message(tmp_path: Path, setting: dict[str, t.Any], message: str) -> None:
    shown = play(tmp_path, [decide("describe_chain")], "-vvv", **setting)
    assert message in " ".join(shown.replace("\\", "").split())
    assert "S3CR3T" not in shown
