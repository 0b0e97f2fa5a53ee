#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: handover
short_description: Hand over block production from a single sequencer to a cluster, or back
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - Must run on all members at the same time, in one task. On each host, it starts a systemd unit that performs the
    handover independently of the controller and resumes it after a reboot. The task waits for that unit and returns its
    receipt.
  - The coordinator is the member that is the single sequencer before or after the handover. Once all members have the
    same last block, the coordinator commits with one atomic rename. After any failure before the commit, the chain
    continues in its previous mode. After the commit, it only continues in the new mode.
  - See C(docs/design/handover.md) in the collection for the states and messages of the protocol.
notes:
  - A committed handover does not prove that a quorum has the next block. Check RV(receipt) for that.
  - If called again with the same O(run), the module finds the existing handover or its receipt, and does not start a
    new one.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
attributes:
  check_mode:
    support: none
options:
  to:
    description: Whether the cluster or the single sequencer produces blocks after the handover.
    type: str
    choices: [cluster, single]
    required: true
  run:
    description: ID of this run. Must be unique for each attempt.
    type: str
    required: true
  key:
    description: One-time key for this run. Must be the same on all members and have at least 32 random characters.
    type: str
    required: true
  member:
    description: Name of this host. Must be one of O(members).
    type: str
    required: true
  members:
    description:
      - The participating members. Each has C(name), C(node_id) (its Raft ID), C(address), C(raft_address) and
        C(sequencer) (whether it is the single sequencer before or after the handover).
    type: list
    elements: dict
    required: true
  port:
    description: TCP port on which the coordinator listens. Must not be in use by a cluster of this chain.
    type: int
    required: true
  away:
    description: If O(to=single), the number of cluster members that do not participate. Must be less than a quorum.
    type: int
    default: 0
  trust:
    description:
      - If O(to=single), whether to treat the coordinator's block store as authoritative. Any later blocks that only
        other members have are lost.
    type: bool
    default: false
  planned:
    description:
      - If O(to=single), whether to abort if the coordinator's execution client has a block above the last one that
        cannot be removed. Otherwise the handover continues, and the single sequencer produces no blocks.
    type: bool
    default: false
  client_unit:
    description: The systemd unit of the execution client. By default, the one that serves the node's Engine API.
    type: str
    default: ""
  floor:
    description: Height of the highest block known to exist. No member resumes block production below it.
    type: int
    default: 0
  raft_dir:
    description: Raft directory of this member.
    type: path
    required: true
  cluster:
    description: Number of the cluster. It is incremented for each new cluster of this chain.
    type: int
    required: true
  intake_ports:
    description:
      - TCP ports for client traffic. They are closed before the block producer is stopped, and reopened when block
        production resumes.
    type: list
    elements: int
    default: []
  health:
    description: Timeout in seconds for the first block after the handover to reach this member's block store.
    type: float
    required: true
  require_commit:
    description: Whether the task fails if the handover was aborted, or this host has not learned its outcome.
    type: bool
    default: true
"""

EXAMPLES = r"""
# Tasks for all hosts of evnode_members, with become, after the stages prepare, config and clients.
- name: Read the chain's state into discovery_chain, and generate discovery_handover_key
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.discovery

- name: Acquire the run lock
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.lock

- name: Write the Raft membership, and install the guard, the Raft firewall and the sequencer's drop-in
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.raft_bootstrap
    tasks_from: prepare

- name: Stop the sequencer, and start all members together
  evnode.sequencer_ha.handover:
    to: cluster
    run: "{{ discovery_chain.run }}"
    key: "{{ discovery_handover_key }}"
    member: "{{ inventory_hostname }}"
    members: "{{ discovery_chain.cluster.members }}"
    port: "{{ discovery_chain.cluster.handover_port }}"
    cluster: "{{ discovery_chain.cluster.number }}"
    raft_dir: "{{ discovery_chain.cluster.raft_dir }}"
    profile: "{{ discovery_chain.sequencer }}"
    health: 60
  register: cutover
  ignore_errors: true # a quorum suffices
  ignore_unreachable: true

- name: Release the run lock
  ansible.builtin.import_role:
    name: evnode.sequencer_ha.lock
    tasks_from: release
  ignore_unreachable: true

- name: Check that the sequencer's host has committed the handover
  ansible.builtin.assert:
    that: receipt.outcome | default('unknown') == 'committed'
    fail_msg: "The handover was not committed: {{ receipt.reason | default('there is no receipt') }}"
  vars:
    receipt: "{{ hostvars[groups['evnode_sequencer'][0]].cutover.receipt | default({}) }}"
  run_once: true

- name: Check that a quorum has the cluster's first block
  ansible.builtin.assert:
    that: healthy | length > groups['evnode_members'] | length // 2
    fail_msg: "Only {{ healthy | length }} members have the first block. Run the rollback playbook."
  vars:
    healthy: >-
      {{ groups['evnode_members'] | map('extract', hostvars) | selectattr('cutover.receipt.healthy', 'defined')
         | map(attribute='cutover.receipt') | selectattr('outcome', 'eq', 'committed') | selectattr('healthy') | list }}
  run_once: true

# Then run the stages verify and finalize.
"""

RETURN = r"""
receipt:
  description:
    - The result of the handover on this host.
    - C(outcome) is V(committed), V(aborted), or V(waiting) if this host has not learned the outcome yet. C(reason)
      explains the outcome, and is empty on success.
    - C(n) and C(hash) are the height and hash of the last block before the handover, and C(hash_next) is the hash of
      the next block. C(height) is the first height above C(n) that was observed on this host. C(block_time_ns) contains
      the timestamps of the blocks around the handover.
    - C(healthy) is whether this host has the next block and that block builds on block C(n). If not, C(problem)
      describes what was found. C(leader) is whether this host was the leader at that time.
    - C(abandoned_block) has the C(height) of a block that had to be removed from the execution client, and the
      C(error) if that failed. If there were several blocks, C(last_height) is the highest. With O(trust), C(saved) of
      their transactions are first written to the file C(saved_to), and C(save_error) is why some were not.
    - C(parts) contains the duration of each phase in seconds. C(started_at) is the start time of the node's process, as
      a Unix timestamp.
  returned: once the handover has started
  type: dict
"""

import contextlib
import ipaddress
import re
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._drain.drain import with_proxy_ports
from ..module_utils._execution_client.reth_unit import read_reth
from ..module_utils._facts.node_files import fingerprints
from ..module_utils._handover import launch
from ..module_utils._handover.settings import Settings
from ..module_utils._member.member import profile_of
from ..module_utils._member.store import member_path, sibling_path
from ..module_utils._node.client_flags import REBUILD_BLOCK_FLAG
from ..module_utils._node.host_address import is_wildcard, wildcard_for
from ..module_utils._proxy.client_peers import read_peers
from ..module_utils._proxy.client_proxy import has_local_filters
from ..module_utils._system.errors import HaError
from ..module_utils._system.host_port import join_address, split_address

SPEC: dict[str, dict[str, t.Any]] = {
    "to": {"type": "str", "choices": ["cluster", "single"], "required": True},
    "run": {"type": "str", "required": True},
    "key": {"type": "str", "required": True, "no_log": True},
    "member": {"type": "str", "required": True},
    "members": {"type": "list", "elements": "dict", "required": True},
    "port": {"type": "int", "required": True},
    "away": {"type": "int", "default": 0},
    "trust": {"type": "bool", "default": False},
    "planned": {"type": "bool", "default": False},
    "client_unit": {"type": "str", "default": ""},
    "floor": {"type": "int", "default": 0},
    "require_commit": {"type": "bool", "default": True},
    "profile": {"type": "dict", "required": True},
    "raft_dir": {"type": "path", "required": True},
    "cluster": {"type": "int", "required": True},
    "intake_ports": {"type": "list", "elements": "int", "default": []},
    "health": {"type": "float", "required": True},
}


def build_settings(params: dict[str, t.Any]) -> Settings:
    """Convert the module's options to the settings of the handover. Raises HaError if they contradict each other."""
    node: dict[str, t.Any] = {**profile_of(params["member"], params.pop("profile"), params["members"])}
    settings = {name: value for name, value in params.items() if name != "key"}
    members = {member["name"]: member for member in params["members"]}
    sequencer_ids = [member["node_id"] for member in params["members"] if member["sequencer"]]
    if params["member"] not in members or len(sequencer_ids) != 1:
        raise HaError(
            f"The members must include {params['member']} and exactly one sequencer, but they are {', '.join(members)}"
        )
    if len(params["key"]) < 32:
        raise HaError("The one-time key is too short: it must have at least 32 characters")
    # A slow chain takes longer for the drain and the last block, and a lazy chain may have no transactions for that.
    idle = max(0.0, node["longest_interval_s"] - node["block_time_s"])
    settings["limits"] = {"freeze": 28 + 5 * node["block_time_s"] + node["scrape_interval_s"] + idle}
    settings.update(lazy=idle > 0, intake_required=bool(settings["intake_ports"]))
    ports = settings["intake_ports"] or node["client_ports"]
    settings["intake_ports"] = with_proxy_ports(node["unit"], ports, stops_client=False)
    if params["to"] == "single":
        # Every node restarts before members agree, so allow the time that a node may take to become healthy.
        settings["limits"]["agree"] = params["health"]
        settings["holds_filter_polls"] = has_local_filters(node["unit"])
    of_sequencer = next(member["address"] for member in params["members"] if member["sequencer"])
    settings.update(
        member=members[params["member"]]["node_id"],
        coordinator=sequencer_ids[0],
        members={member["node_id"]: member["address"] for member in members.values()},
        raft_address=members[params["member"]]["raft_address"],
        unit=node["unit"],
        rpc_address=node["rpc_address"],
        store_paths=[node["db_path"], member_path(node["db_path"]), sibling_path(node["db_path"])],
        listen=listen_addresses(node, of_sequencer=of_sequencer, of_member=members[params["member"]]["address"]),
        execution_rpc=(node["execution"] or {}).get("eth_url") or "",
        scrape_interval=node["scrape_interval_s"],
        block_time=node["block_time_s"],
        fingerprints=fingerprints(
            node["binary"], node["home"], node["signer"]["path"], node["user"], node["group"], node["unit"]
        ),
    )
    settings["is_planned"] = params.get("planned", False)
    if node["execution"]:
        peers = read_peers(node["unit"])
        reth = read_reth(params["client_unit"] or (peers.client_unit if peers else ""), node["execution"]["engine_url"])
        if reth:
            settings.update(reth_unit=reth["unit"], reth_builds_on_ancestor=REBUILD_BLOCK_FLAG in reth["flags"])
    return Settings.load(settings)


def listen_addresses(node: dict[str, t.Any], *, of_sequencer: str, of_member: str) -> list[str]:
    """Return the ``host:port`` at which this member's node listens for RPC, and for P2P over TCP.

    ``node`` is the sequencer's profile. The address of the sequencer's host in it is replaced with the member's own.
    """
    rpc, p2p = (str(node["effective"][key]["value"]) for key in ("rpc.address", "p2p.listen_address"))
    host, port = split_address(rpc)
    endpoints = [({"": "0.0.0.0", "localhost": "127.0.0.1"}.get(host, host), port)]
    if tcp := re.match(r"/\w+/([^/]+)/tcp/(\d+)", p2p):
        endpoints.append((wildcard_for(of_member) if is_wildcard(tcp[1]) else tcp[1], tcp[2]))
    addresses = []
    for host, port in endpoints:
        with contextlib.suppress(ValueError):  # a host name, which only the node resolves
            ipaddress.ip_address(host)
            host = of_member if host == of_sequencer else host
            addresses.append(join_address(host, port))
    return addresses


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC)
    try:
        settings = build_settings(dict(module.params))
        started = launch.start(settings, module.params["key"])
        receipt = launch.follow(settings)
        if module.params["require_commit"] and receipt["outcome"] != "committed":
            found = "was aborted" if receipt["outcome"] == "aborted" else "has no outcome on this host yet"
            module.fail_json(msg=f"The handover {found}: {receipt['reason']}", changed=started, receipt=receipt)
        module.exit_json(changed=started, receipt=receipt)
    except HaError as exc:
        module.fail_json(msg=exc.message)


if __name__ == "__main__":
    main()
