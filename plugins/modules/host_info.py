#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_info
short_description: Gather the host facts that a migration depends on
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Returns facts about a current or future member, including its addresses, systemd, the chain in the node's home
    directory, the contents of the Raft directory, ports, the firewall, free disk space and the clock.
  - The controller records its own time before and after the call, so C(clock) in RV(host) gives bounds for the clock
    offset between the host and the controller.
  - Some tests create temporary symlinks and a network namespace, which are removed before the module returns.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
options:
  address:
    description: The address that this member will use. The module checks whether it is assigned to this host.
    type: str
  unit:
    description: Name of the node's systemd unit, without the C(.service) suffix.
    type: str
  profile:
    description:
      - The sequencer's profile, as returned in RV(evnode.sequencer_ha.sequencer_info#module:sequencer). It determines
        which paths are inspected. Its user does not have to exist yet. Empty if the sequencer could not be read.
    type: dict
    default: {}
  raft_dir:
    description: The member's Raft directory.
    type: path
  role:
    description:
      - The role that the host will have in the cluster. If set, the facts include the paths that the node cannot use on
        this host.
    type: str
    choices: [sequencer, joiner]
  ports:
    description: TCP ports to inspect.
    type: list
    elements: int
    default: []
  copy_ports:
    description:
      - TCP ports from which new members will copy this host's block store.
    type: list
    elements: int
    default: []
  client_unit:
    description: The systemd unit of the execution client if its data will be copied, otherwise empty.
    type: str
  execution_service:
    description: The execution client's unit, if the inventory names it. By default, it is found by its port.
    type: str
    default: ""
  signer:
    description:
      - Whether to verify that the passphrase decrypts the signing key, and that this is the proposer's key. The node
        itself only compares the key when it becomes the leader. Nothing is signed.
    type: bool
    default: false
  test_binary:
    description:
      - Whether to test the node's binary in a sandbox, unless this host has already run it in a cluster.
    type: bool
    default: false
  arguments:
    description:
      - The sequencer's command line, as returned in C(material.arguments) by M(evnode.sequencer_ha.sequencer_info).
        Required if the URL of the execution client contains a password, because that is masked in O(profile).
    type: str
  run_key:
    description:
      - Random key for the fingerprints by which secrets are compared between hosts. Must be the same for all hosts that
        are compared. Without the key, a secret cannot be guessed from its fingerprint.
    type: str
"""

EXAMPLES = r"""
- name: Gather host facts
  evnode.sequencer_ha.host_info:
    address: 10.0.0.2
    unit: ev-node
    profile: "{{ sequencer }}"
    raft_dir: /var/lib/ev-node/raft
    ports: [5001, 7676]
  register: member_host
"""

RETURN = r"""
host:
  description: The facts used by the preflight checks. A fact that was not requested or could not be read is V(null).
  returned: success
  type: dict
"""

import base64
import contextlib
import json
import platform
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._binary_test.binary_test import start_test
from ..module_utils._execution_client.reth_unit import read_reth
from ..module_utils._facts.host import HostQuery, collect
from ..module_utils._facts.kernel import can_destroy_sockets
from ..module_utils._facts.port import find_probe_ports
from ..module_utils._member.binary_history import read_recorded
from ..module_utils._node.flags import execution_url
from ..module_utils._node.kms import Key, check_access
from ..module_utils._node.rpc import NodeClient, RpcError
from ..module_utils._node.signer import try_signer
from ..module_utils._system.errors import HaError, python_problem
from ..module_utils._system.host_firewall import find_firewall
from ..module_utils._system.paths import STATE_DIR
from ..module_utils._system.systemd import isolated_network
from ..module_utils._system.trusted_path import join


def _build_query(params: dict[str, t.Any]) -> HostQuery:
    node = params["profile"]
    profile_values = {name: node.get(name) for name in ("home", "db_path", "binary", "user", "group", "jwt_file")}
    client = (node.get("execution") or {}).get("eth_url")
    if params["arguments"]:
        client = execution_url(json.loads(base64.b64decode(params["arguments"])))
    # Members keep the other files in a directory that only the collection writes to.
    shared = set(node.get("environment_files") or []) & set(node.get("member_environment_files") or [])
    files = sorted(path.removeprefix("-") for path in shared)
    param_values = {name: params[name] for name in ("address", "unit", "raft_dir", "ports", "client_unit", "run_key")}
    role = params["role"] if node.get("home") else None
    values = {**param_values, **profile_values, "execution_rpc": client, "environment_files": files}
    # None of these values sets one of the trusted paths.
    return HostQuery(**values, role=role, node=node)  # type: ignore[unchecked-path]


def _isolation_problem() -> str:
    """Return why this host cannot create the isolated network namespace that sealing needs; empty if it can."""
    try:
        with isolated_network("192.0.2.1"):
            return ""
    except HaError as exc:
        return exc.message


def _inspect(params: dict[str, t.Any]) -> dict[str, t.Any]:
    host, node = collect(_build_query(params)), params["profile"]
    # The listener of an interrupted preflight is no conflict.
    for port in host["listening"].keys() & set(map(str, find_probe_ports())):
        host["listening"][port] = False
        host["listeners"].pop(port, None)
    host["kernel"]["socket_destroy"] = can_destroy_sockets()
    host["firewall"] = find_firewall()
    if params["role"] and host["tools"]["ip"]:
        host["isolation_problem"] = _isolation_problem()
    if params["role"] == "sequencer" and node.get("rpc_address"):
        with contextlib.suppress(RpcError):  # a preflight check reports a node that does not respond
            host["running_peer_id"] = NodeClient(node["rpc_address"]).net_info()["id"]
    if params["signer"]:
        host.update(try_signer(node))
    if (node.get("signer") or {}).get("kms"):
        host["kms"] = check_access(Key(**node["signer"]["kms"]), node["user"])
    if engine_url := (node.get("execution") or {}).get("engine_url"):
        host["reth"] = read_reth(params["execution_service"], engine_url)
    host["copy_ports"] = params["copy_ports"]
    return host


def _needs_binary_test(params: dict[str, t.Any]) -> bool:
    node = params["profile"]
    if not params["test_binary"] or not node.get("binary_sha256"):
        return False
    # A seal records the binary too, but only a former member has run it in a cluster.
    return not node.get("cluster") or node["binary_sha256"] not in read_recorded(join(STATE_DIR, node["unit"]))


def _inspect_with_binary(params: dict[str, t.Any]) -> dict[str, t.Any]:
    with start_test(params["profile"], params["address"], params["raft_dir"]) as wait_for_report:
        host = _inspect(params)
        waiting_since = time.monotonic()
        host["binary_test"] = wait_for_report()
    host["binary_test_wait_s"] = time.monotonic() - waiting_since
    return host


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str"},
            "unit": {"type": "str"},
            "profile": {"type": "dict", "default": {}},
            "raft_dir": {"type": "path"},
            "role": {"type": "str", "choices": ["sequencer", "joiner"]},
            "ports": {"type": "list", "elements": "int", "default": []},
            "copy_ports": {"type": "list", "elements": "int", "default": []},
            "client_unit": {"type": "str"},
            "execution_service": {"type": "str", "default": ""},
            "signer": {"type": "bool", "default": False},
            "test_binary": {"type": "bool", "default": False},
            "arguments": {"type": "str", "no_log": True},
            "run_key": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    if problem := python_problem():
        module.fail_json(msg=problem, old_python=platform.python_version())
    began = time.time()
    try:
        host = _inspect_with_binary(module.params) if _needs_binary_test(module.params) else _inspect(module.params)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    # Together with the controller's timestamps, these bound the clock skew however long the module took.
    host["clock"].update(began=began, ended=time.time())
    module.exit_json(changed=False, host=host)


if __name__ == "__main__":
    main()
