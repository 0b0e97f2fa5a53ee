#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member
short_description: Set up, start or remove a cluster member
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Each O(state) is one step, and repeating a completed step changes
    nothing.
  - In directories that are writable by the service account, the module operates with the permissions of that account.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.member
  - evnode.sequencer_ha._attributes.client
  - evnode.sequencer_ha._attributes.guard
attributes:
  diff_mode:
    support: full
options:
  state:
    description:
      - V(prepared) creates the node's service account, without login, and its directories. Existing accounts and
        directories are not modified, except that an empty directory owned by root is given to the service account. A
        directory owned by another user is an error.
      - V(installed) creates a node key and a systemd unit derived from the sequencer's. The unit cannot start until a
        mode is selected. On the sequencer, it only adds a drop-in through which a symlink selects the node's mode. The
        original unit is not modified, and a restart runs exactly the same command as before.
      - V(inspected) changes nothing. It returns what a run without tags would have to do on this member, the checksums
        of its secrets, and what M(evnode.sequencer_ha.member_firewall) reads.
      - V(following) runs the node as a full node.
      - V(sealed) writes the cluster membership to the Raft log. For this, a second node process runs in an isolated
        network namespace, without affecting the running node.
      - V(mode_restored) recreates a missing mode symlink. It does not start the node.
      - V(restart_checked) returns why V(joined) would restart the node. If that includes O(client), it reloads systemd
        and tests the client's command.
      - V(client_found) changes nothing. It returns the execution client's unit.
      - V(client_repaired) removes an abandoned block from the execution client, if the started node rejects one.
      - V(data_moved) stops the node, selects the mode of a full node, and moves the block store and the Raft directory
        aside. It refuses if this member is the leader.
      - V(joined) ensures that the node is a cluster member, is in sync and receives new blocks. The node is restarted
        if it is down or its running configuration is outdated, but not while another member is down or lagging.
      - V(services_installed) installs or upgrades the watch and guard services, and starts them unless they are
        disabled.
      - V(guarded) installs and starts only the guard and the watch service. They leave a node without Raft alone.
      - V(unguarded) removes the guard and the Raft firewall after an aborted cutover. Without O(watch_port), it also
        removes the watch service.
      - V(fault_injected) injects O(fault) for ten seconds if this member is the leader. The host ends the fault by
        itself, even if the controller is lost.
      - V(peers_connected) waits up to 90 s for the execution client's peers. It does not fail if they stay away.
      - V(leadership_transferred) transfers leadership to O(successor) if this member is the leader. This causes a
        downtime of two block times.
      - V(leading) changes nothing. It fails unless this member produces blocks as the leader.
      - V(da_caught_up) changes nothing. It waits for the DA-included height, and fails if that does not advance.
      - V(cleaned_up) removes everything that would act as, or appear to be, part of a former cluster. On the sequencer,
        it implies V(unmanaged). Use it only while the chain runs with a single sequencer.
      - V(unmanaged) restores the sequencer's unit to its state before V(installed).
      - V(absent) removes the unit, the configuration and everything that V(services_installed) installed.
      - V(uninstalled) removes the proxy, the services and the collection's accounts, and restarts no node. On the
        sequencer's host, it fails if the node needs any of them.
    type: str
    required: true
    choices: [prepared, installed, inspected, following, sealed, mode_restored, restart_checked, client_found,
      client_repaired, data_moved, joined, services_installed, guarded, unguarded, fault_injected, peers_connected,
      leadership_transferred, leading, da_caught_up, cleaned_up, unmanaged, absent, uninstalled]
  role:
    description: V(sequencer) if the host has the original sequencer unit, V(joiner) if the collection creates the unit.
    type: str
    choices: [sequencer, joiner]
    default: joiner
  environment:
    description:
      - All environment variables that the sequencer's unit sets, as C(NAME=value). They are stored in a file that only
        root can read.
    type: list
    elements: str
    default: []
  leader_too:
    description: Whether to restart the member even if it is the leader. This causes a downtime of two block times.
    type: bool
    default: false
  restart_reason:
    description: If not empty, O(state=joined) restarts the node even if nothing has changed, and records this reason.
    type: str
    default: ""
  members_down:
    description:
      - Names of members that need not be in sync before this one is restarted. The others must still form a quorum.
    type: list
    elements: str
    default: []
  program:
    description:
      - Path of a new node binary, in a directory that only root can modify. If the member runs a different binary, it
        is restarted with the new one, and this file is removed.
      - If the member does not get back in sync, the previous binary is restored and the task fails.
    type: path
  program_sha256:
    description: SHA-256 checksum of O(program). If empty, the member keeps its current binary.
    type: str
    default: ""
  client_sha256:
    description:
      - SHA-256 checksum of a new binary for O(client), which was uploaded as C(client-program) to the member's state
        directory. It is installed and reverted like O(program).
    type: str
    default: ""
    version_added: 1.5.0
  intake_ports:
    description:
      - TCP ports for client traffic. Before a leader is restarted or transfers leadership, they are closed until the
        transactions it has accepted are included in a block.
      - If the list is empty, the ports of the node's own process are used.
    type: list
    elements: int
    default: []
  timeout:
    description: Timeout in seconds for the member to get back in sync.
    type: float
    default: 60
  keep_staged:
    description:
      - With O(state=cleaned_up), keep the recorded configuration if the host has no remains of a cluster. The records
        then belong to the migration that is being prepared.
    type: bool
    default: false
  watch_port:
    description:
      - TCP port on which the watch service serves C(/leader), which returns HTTP 200 on the leader, and C(/metrics) for
        Prometheus. With V(0), the service does not listen on a port, and O(state=cleaned_up) removes it.
      - If this option is set, O(state=installed) also installs the watch service.
    type: int
  fault:
    description: The fault to inject into the leader. Required if O(state=fault_injected).
    type: str
    choices: [stopped, killed, frozen, cut off]
  successor:
    description: Name of the member in O(cluster) to transfer leadership to, before a leader stops.
    type: str
  files:
    description: The files to compare. Required if O(state=inspected). Set by the action plugin.
    type: str
  run_key:
    description: The key for the checksums. Required if O(state=inspected). Set by the action plugin.
    type: str
  self_repair:
    description: Whether the member repairs its DA problems itself. It needs O(watch_port). Set by the action plugin.
    type: bool
    default: false
  only_installed:
    description: With O(state=services_installed), update the services that the host has, and install no others.
    type: bool
    default: false
  keep_running_guard:
    description:
      - With O(state=services_installed) and a running guard, change nothing if a running service would be restarted,
        and return RV(is_outdated).
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Write the cluster membership to this member's Raft log
  evnode.sequencer_ha.member:
    state: sealed
    profile: "{{ discovery_chain.sequencer }}"
    cluster: "{{ discovery_chain.cluster }}"
    name: "{{ inventory_hostname }}"
    run: "{{ discovery_chain.run }}"
"""

RETURN = r"""
changes:
  description: The changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: str
restart_reason:
  description: Why the node was restarted, or needs a restart. Empty if it does not.
  returned: if O(state=joined) or O(state=restart_checked)
  type: str
repairs:
  description: A sentence for each abandoned block that was removed from the execution client. Each is also a warning.
  returned: if O(state=joined), O(state=client_repaired) or O(state=leadership_transferred) has removed a block
  type: list
  elements: str
transfer:
  description:
    - The cost of a leadership transfer, in seconds. C(downtime_s) is the longest time between two blocks.
      C(client_wait_s) is the time for which the proxy held the clients if C(is_held), and otherwise the time for which
      this member refused them. It is 0 if no port was drained.
    - V(null) if there was no transfer, in lazy mode, or if the blocks could not be read.
  returned: if O(state=joined) or O(state=leadership_transferred), except in check mode
  type: dict
client_unit:
  description: The execution client's unit, without the C(.service) suffix. V(null) if it was not found.
  returned: if O(state=client_found)
  type: str
reason:
  description: Why the execution client's unit was not found. Otherwise V(null).
  returned: if O(state=client_found)
  type: str
start_error:
  description: Why the node or its execution client would fail to start, if it needs a restart. Otherwise V(null).
  returned: if O(state=restart_checked)
  type: str
is_incomplete:
  description: Whether V(joined) would enable the unit or complete an interrupted upgrade.
  returned: if O(state=restart_checked)
  type: bool
is_outdated:
  description: Whether the services need an upgrade that O(keep_running_guard) has prevented.
  returned: if O(state=services_installed)
  type: bool
moved:
  description: The new path of each directory that was moved aside, keyed by its old path.
  returned: if O(state=data_moved)
  type: dict
is_empty:
  description: Whether the block store is empty or an incomplete copy.
  returned: if O(state=data_moved)
  type: bool
has_program:
  description: Whether the sequencer's binary is already installed on this host.
  returned: if O(state=prepared)
  type: bool
peer_id:
  description: Peer ID of the node key. V(null) in check mode if the key does not exist yet.
  returned: if O(state=installed)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._member.member import Client
from ..module_utils._operations.state_module import MEMBER_SPEC, run_state
from ..module_utils._operations.states import STATES


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **MEMBER_SPEC,
            "state": {"type": "str", "required": True, "choices": list(STATES)},
            "role": {"type": "str", "choices": ["sequencer", "joiner"], "default": "joiner"},
            "environment": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "allow_unguarded": {"type": "bool", "default": False},
            "has_run": {"type": "bool", "default": False},
            "leader_too": {"type": "bool", "default": False},
            "restart_reason": {"type": "str", "default": ""},
            "members_down": {"type": "list", "elements": "str", "default": []},
            "program": {"type": "path"},
            "program_sha256": {"type": "str", "default": ""},
            "client_sha256": {"type": "str", "default": ""},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "timeout": {"type": "float", "default": 60.0},
            "keep_staged": {"type": "bool", "default": False},
            "watch_port": {"type": "int"},
            "fault": {"type": "str", "choices": ["stopped", "killed", "frozen", "cut off"]},
            "successor": {"type": "str"},
            "files": {"type": "str", "no_log": True},
            "run_key": {"type": "str", "no_log": True},
            "keep_running_guard": {"type": "bool", "default": False},
            "only_installed": {"type": "bool", "default": False},
            "self_repair": {"type": "bool", "default": False},
        },
        # Not successor: a follower has no leadership to transfer, and is called without one.
        required_if=[
            ("state", "inspected", ["files", "run_key"]),
            ("state", "fault_injected", ["fault"]),
        ],
        supports_check_mode=True,
    )
    run_state(module, STATES)


if __name__ == "__main__":
    main()
