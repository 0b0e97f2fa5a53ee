#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_status_info
short_description: Query a node for its height, block hash, role and peers
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Queries the node that runs in a systemd unit on this host, and its execution client. Their addresses are detected
    automatically.
  - The module does not fail if the node does not respond. Values that could not be read are V(null), and C(reasons) in
    RV(status) explains why. A cluster member does not respond at all until it knows a leader.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
  - evnode.sequencer_ha._attributes.node
options:
  heights:
    description: Heights of the blocks whose headers and hashes are returned.
    type: list
    elements: int
    default: []
  newest:
    description:
      - Number of latest blocks whose headers and hashes are also returned, along with those of the blocks around the
        last handover.
    type: int
    default: 0
  compare:
    description:
      - Maximum number of latest blocks whose hash is compared with the parent hash in the next block. The comparison
        stops after five seconds. Blocks that the member's watch service has already compared are skipped.
    type: int
    default: 0
  ask_raft:
    description: Whether to query the node's Raft role. This query makes a node without Raft log a stack trace.
    type: bool
    default: true
  block_source:
    description:
      - Whether to return C(status.block_source), which is read from the journal of O(unit). It is V(p2p), V(da) or
        V(raft) for the source of the latest block, V(p2p_failed) if the node gave up on its peers at startup, and
        V(null) if the log does not show it.
    type: bool
    default: false
  protections:
    description:
      - Whether to check the Raft firewall, the block store symlink and the cleanup of dead connections on a cluster
        member.
    type: bool
    default: false
  da:
    description: Whether to read the node's DA heights, and to test a cluster member's access to its DA node.
    type: bool
    default: false
  health:
    description:
      - Whether to also read the configuration of O(unit), which the health of the chain depends on.
      - O(grow_by) is then ignored. The module waits for one block, and only if the newest one is overdue.
    type: bool
    default: false
  reach:
    description:
      - Whether to test the other members' ports, this member's proxy and application, and whether the member would
        start again, as O(health) does.
    type: bool
    default: false
  client_unit:
    description: With O(health), the execution client's unit without C(.service), to check it for a pending restart.
    type: str
  details:
    description: With O(health), whether to also read the version of the running binary.
    type: bool
    default: false
  overrides:
    description: With O(health), see O(evnode.sequencer_ha.sequencer_info#module:overrides).
    type: dict
    default: {}
  store_timeout:
    description:
      - If set, the Raft log of the member in O(unit) is read first. The module then waits up to this many seconds for
        the node to store the highest block of that log.
    type: float
  grow_by:
    description:
      - Number of new blocks to wait for before RV(status) is read, counted from the height at the first poll. A node
        that does not respond is treated as being at height 0.
    type: int
    default: 0
  endpoints:
    description: Services that the node needs at startup. Each has C(name), C(address) and C(port).
    type: list
    elements: dict
    default: []
  grow_timeout:
    description: Timeout in seconds for O(grow_by). When it expires, RV(status) contains the last status that was read.
    type: float
    default: 60.0
  config:
    description:
      - Whether to also return the member's configuration on disk, in an internal format. It contains secrets, so the
        task needs C(no_log). Needs O(health).
    type: bool
    default: false
  setting_types:
    description: With O(config), whether to also list the settings in the C(--help) output of the binary.
    type: bool
    default: false
  proxy_ports:
    description:
      - With O(config), whether a member without a client proxy also returns the ports that one could intercept, in an
        internal format. This sends an C(OPTIONS) request to the node's application.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Query the node
  evnode.sequencer_ha.node_status_info:
    unit: ev-node
    newest: 5
  register: member_status

- name: Wait for two new blocks
  evnode.sequencer_ha.node_status_info:
    unit: ev-node
    grow_by: 2
    grow_timeout: 30
  register: member_grown
"""

RETURN = r"""
hanging:
  description:
    - A message that names the O(endpoints) that accept connections but do not respond to requests. Empty if there are
      none.
  returned: always
  type: str
earlier:
  description: The status at the first poll, in the format of RV(status).
  returned: always
  type: dict
receipt:
  description: The result of the last handover on this host, as returned by M(evnode.sequencer_ha.handover).
  returned: always
  type: dict
status:
  description:
    - The status of the node. Values that could not be read are V(null), and C(reasons) has the reason for each, keyed
      by the name of the value.
    - The chain is described by C(chain_id), C(height) and C(head_hash) of the last block in the node's block store,
      C(next_proposer) (the address of the key that may sign the next block) and the data availability C(namespaces).
      C(headers) has C(hash), C(parent), C(time_ns) and C(header_digest) for each requested block.
    - If O(compare) is set, C(history) has the C(lowest) and C(highest) height that was compared, and C(forks) lists the
      blocks that the next block does not build on. Each has C(height), C(block_hash) and C(parent_hash) (the hash that
      the next block refers to instead). C(pruned_height) is the last block that the node has pruned.
    - The node is described by C(peer_id), C(p2p_address) (a P2P listen address), C(p2p_head) (C(height) and C(hash) of
      the latest header that it serves to peers), C(raft) (whether it runs in Raft mode), C(leader), C(node_id) and
      C(raft_index) (the last index in its Raft log). A member can have all blocks and still be missing log entries.
    - The host is described by C(mode) (see RV(evnode.sequencer_ha.sequencer_info#module:sequencer.mode)),
      C(unit_active), C(unit_since_s) (seconds in that state) and C(read_at) (the time of the query, as a Unix
      timestamp).
    - On a cluster member, C(crashes) is the number of crashes in a row if the node is in a crash loop, and otherwise
      V(0). C(stored_height) is C(height), or the last one that the guard has seen if the node does not respond.
      C(logged_height) is the highest block in the Raft log and its snapshots. It is read with O(store_timeout), and
      with O(health=true) if the node has no recent block. If one of these files is unreadable, C(min_logged_height) has
      the highest block in the others instead.
    - C(strays) lists node processes that do not belong to O(unit). Each has C(pid), C(program), C(started_by), C(home),
      C(chain_id), C(aggregator) (whether it produces blocks), C(runs_as) (V(unit), V(container) or V(process)), C(user)
      and C(may_sign) (whether that user can access the signer). The first three that may produce blocks also have
      C(origin), which describes how they were started with C(kind), C(process), C(ancestors), C(unit), C(container) and
      other keys.
    - If O(da=true), C(da) has the keys of RV(evnode.sequencer_ha.da_info#module:progress), and on a cluster member
      C(access), see RV(evnode.sequencer_ha.da_info#module:access).
    - If O(protections=true), C(missing_protections) lists the protections that are not in effect. Each has
      C(protection) (V(raft-firewall), V(raft-accounts), V(store-link), V(dead-connections), V(guard),
      V(guard-raft-log), V(guard-margin), V(store-flush), V(drain), V(records), V(service-duties)
      or V(watch)), C(reason), C(remedy) and C(command), the playbook that the remedy asks to run, or V(null).
    - If O(details=true), C(services) has the version of each of the collection's services that runs on a member.
    - If O(health=true), C(profile) is the same as RV(evnode.sequencer_ha.sequencer_info#module:sequencer). If
      O(details=true), C(version) is the ev-node version, or the start of the binary's checksum if it reports none.
    - C(execution) has C(height) and C(hash) of the execution client's latest block, C(hashes) for the requested
      heights, and C(syncing) (whether the client is syncing from its peers instead of being driven by the node).
    - C(reach) has the C(failed) connections to other members, and the C(silent_ports) of this member's application.
      C(links) has C(rtt_ms) and C(drops_large_packets) for the path to each other member.
    - With O(health) or O(reach), C(next_start) has the C(problems) for which a running member would not start again,
      and its C(disabled) units. C(flush_s) is the duration of the node's flushes if they are slow.
  returned: always
  type: dict
"""

import time

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._facts.clock import is_clock_synchronized
from ..module_utils._facts.config import try_read
from ..module_utils._facts.installed import read_installed_settings
from ..module_utils._facts.port import find_unresponsive
from ..module_utils._facts.proxy_ports import list_proxy_ports
from ..module_utils._facts.status import StatusQuery, wait_for_blocks
from ..module_utils._member.receipt import read_receipt
from ..module_utils._node.block_log import block_source
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import STATE_DIR
from ..module_utils._system.trusted_path import join
from ..module_utils._types.mode import Mode
from ..module_utils._upgrade.formats import refuse_newer


def main() -> None:
    began = time.time()
    module = AnsibleModule(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "client_unit": {"type": "str"},
            "heights": {"type": "list", "elements": "int", "default": []},
            "newest": {"type": "int", "default": 0},
            "compare": {"type": "int", "default": 0},
            "ask_raft": {"type": "bool", "default": True},
            "protections": {"type": "bool", "default": False},
            "block_source": {"type": "bool", "default": False},
            "da": {"type": "bool", "default": False},
            "health": {"type": "bool", "default": False},
            "reach": {"type": "bool", "default": False},
            "details": {"type": "bool", "default": False},
            "overrides": {"type": "dict", "default": {}},
            "endpoints": {"type": "list", "elements": "dict", "default": []},
            "store_timeout": {"type": "float"},
            "grow_by": {"type": "int", "default": 0},
            "grow_timeout": {"type": "float", "default": 60.0},
            "config": {"type": "bool", "default": False},
            "setting_types": {"type": "bool", "default": False},
            "proxy_ports": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    unit, heights, newest = (module.params[name] for name in ("unit", "heights", "newest"))
    try:
        refuse_newer(unit)
        receipt = read_receipt(join(STATE_DIR, unit))
        last = receipt.get("n")
        handover_heights = [last, last + 1] if last and newest and not module.params["health"] else []
        query = StatusQuery(
            unit=unit,
            heights=[*heights, *handover_heights],
            newest=newest,
            compare=module.params["compare"],
            ask_raft=module.params["ask_raft"],
            protections=module.params["protections"],
            da=module.params["da"],
            health=module.params["health"],
            reach=module.params["reach"],
            details=module.params["details"],
            store_timeout=module.params["store_timeout"],
            client_unit=module.params["client_unit"],
            overrides=module.params["overrides"],
        )
        unresponsive = find_unresponsive(module.params["endpoints"])
        earlier, status = wait_for_blocks(query, module.params["grow_by"], module.params["grow_timeout"])
        if status.get("client_software"):
            # Only a health check needs these imports, which take a sixth of a plain call.
            from ..module_utils._execution_client.software import add_loaded_software

            add_loaded_software(unit, status)
        if module.params["block_source"]:
            status["block_source"] = block_source(unit)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    reads_config = module.params["config"] and query.health and status["mode"] == Mode.RAFT
    config = try_read(unit, setting_types=module.params["setting_types"]) if reads_config else {}
    if reads_config:
        config["installed"] = installed = read_installed_settings(unit)
        if module.params["proxy_ports"] and not installed["client_proxy"] and status["height"] is not None:
            config["proxy_ports"] = list_proxy_ports(unit, status["p2p_address"])
    if (query.health or query.reach) and status["mode"] == Mode.RAFT:
        status["clock"] = {"synchronized": is_clock_synchronized(), "began": began, "ended": time.time()}
    module.exit_json(
        changed=False, status=status, earlier=earlier, receipt=receipt, hanging=unresponsive or "", **config
    )


if __name__ == "__main__":
    main()
