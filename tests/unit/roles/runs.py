# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run tasks with the collection's roles on this machine, as if it were the members."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.chain import ChainFacts
from tests.unit import playbook
from tests.unit.playbook import CHECKOUT
from tests.unit.plugins.typed_facts import complete

LOCAL = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
# Loads the filters, tests and lookups in the main process, as a run's first play does. Else every worker loads them.
_MEMBERS = "{{ 'evnode_members' | trim if lookup('evnode.sequencer_ha.run_value', 'actions') is truthy }}"


def play(
    directory: Path,
    tasks: list[dict[str, Any]],
    hosts: dict[str, dict[str, Any]],
    *arguments: str,
    code: int | tuple[int, ...] = 0,
    begin: bool = False,
    collections: Path = CHECKOUT / "collections",
) -> str:
    """Run tasks on hosts with these variables, and return the output. The first host is the sequencer.

    ``begin``: start like a run of the collection, with its checks and the role discovery.
    """
    (first, own), *others = hosts.items()
    groups = {
        "evnode_sequencer": {"hosts": {first: {**LOCAL, **own}}},
        "evnode_joiners": {"hosts": {name: {**LOCAL, **variables} for name, variables in others}},
    }
    inventory = {"all": {"children": {"evnode_members": {"children": groups}}}}
    (directory / "hosts").write_text(yaml.safe_dump(inventory))
    plays: list[dict[str, Any]] = [{"hosts": _MEMBERS, "gather_facts": False, "tasks": tasks}]
    if begin:
        plays.insert(0, {"ansible.builtin.import_playbook": str(CHECKOUT / "playbooks" / "parts" / "begin.yml")})
    (directory / "play.yml").write_text(yaml.safe_dump(plays, sort_keys=False))
    output = {
        "ANSIBLE_COLLECTIONS_PATH": str(collections),
        "ANSIBLE_INJECT_INVOCATION": "true",
        "ANSIBLE_STDOUT_CALLBACK": "ansible.builtin.default",
    }
    done = playbook.run(directory, "play.yml", *arguments, **output)
    assert done.returncode in (code if isinstance(code, tuple) else (code,)), done.stdout + done.stderr
    return done.stdout


def role(name: str, tasks_from: str = "main", **variables: Any) -> dict[str, Any]:
    """Return a task that includes a role."""
    included = {"name": f"evnode.sequencer_ha.{name}", "tasks_from": tasks_from, "rolespec_validate": False}
    return {"include_role": included, "vars": variables}


def synced_members(*, leader: str, **settings: Any) -> tuple[dict[str, dict[str, Any]], dict[str, dict[str, Any]]]:
    """Return the variables of three cluster members that are in sync, and the module results for them."""
    names = ["node-1", "node-2", "node-3"]
    sequencer = {"unit": "chain", "provisioned": False, "client_ports": [9090]}
    cluster = {"members": [{"name": name} for name in names], "quorum": 2, "port": 5001}
    chain = complete(ChainFacts, {
        "state": "cluster", "sequencer": sequencer, "cluster": cluster, "joining": [], "endpoints": [], "run": "a-run",
        "execution_units": {}, "client_copy_problem": "",
        "execution_rpc": {}, "peer_ids": dict.fromkeys(names, "12D3"),
    })  # fmt: skip
    in_sync = {"raft": True, "raft_index": 13, "height": 4}
    readings = {
        name: {"status": {**in_sync, "leader": name == leader, "read_at": 9, "received_at": 9}, "hanging": ""}
        for name in names
    }
    return {name: {"discovery_chain": chain, **settings} for name in names}, {
        "node_status_info": readings,
        **{module: {"changed": True} for module in ("member", "member_binary", "member_files", "member_firewall")},
        "secret_rotation": {},
        "run_lock": {},
    }
