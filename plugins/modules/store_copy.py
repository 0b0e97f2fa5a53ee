#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: store_copy
short_description: Copy the sequencer's block store to new members
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - The block store is first copied while block production continues. The sequencer is then stopped briefly to create a
    local checkpoint of the changes since that copy. The checkpoint is copied after block production has resumed.
  - Files are transferred through a temporary SSH server that runs as the account that owns them. It only accepts
    one-time keys, each from the address of its host, and only allows reading the files.
  - Lock files, keys, secrets and other host-specific files are not copied or overwritten. Sparse files stay sparse.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.profile
  - evnode.sequencer_ha._attributes.client
attributes:
  check_mode:
    support: partial
    details:
      - Only O(state=estimated) and O(state=fits) run, which change nothing.
  idempotent:
    support: none
options:
  state:
    description:
      - On a new member, V(key) generates the one-time key, V(copied) copies the data to the same directories as on the
        sequencer, and V(completed) applies the checkpoint. No node can start on the data before that.
      - On the sequencer, V(served) starts the SSH servers, V(checkpoint) creates the checkpoint, and V(closed) stops
        the servers and removes the checkpoint. The host restarts the node by itself, even if the controller or the
        connection is lost.
      - V(estimated) fails if the checkpoint would exceed the stop limit or the free disk space of the source. V(fits)
        fails if a member has no room for O(client_bytes).
      - If the data of an execution client is copied too, the client is stopped and started together with its node.
    type: str
    required: true
    choices: [estimated, fits, key, served, copied, checkpoint, completed, closed]
  readers:
    description: The public one-time keys that may read the data, keyed by the IP address from which each may connect.
    type: dict
    default: {}
  address:
    description: IP address of this host, used as the listen address or the source address.
    type: str
  port:
    description:
      - TCP port for the node's block store. The next port is used for the execution client's data. V(0) selects unused
        ports.
    type: int
    default: 0
  sources:
    description: The value of RV(sources) that was returned on the sequencer.
    type: dict
    default: {}
  limit:
    description:
      - Timeout in seconds for each copy or, if O(state=checkpoint), the maximum time that the node stays stopped. V(0)
        selects the maximum of eleven days.
      - The servers stop automatically once all copies should have finished.
    type: int
    default: 0
  stop:
    description: How long the node may stay stopped, and whether that causes downtime. The role computes it.
    type: dict
  client_bytes:
    description: The value of RV(client_bytes) that was returned on the source.
    type: int
    default: 0
  bandwidth:
    description: Bandwidth limit in bytes per second. V(0) means no limit.
    type: int
    default: 0
  intake_ports:
    description: If set, O(state=checkpoint) drains these client ports first, or if it is empty, the node's own.
    type: list
    elements: int
"""

EXAMPLES = r"""
- name: Copy the checkpoint
  evnode.sequencer_ha.store_copy:
    state: completed
    profile: "{{ discovery_chain.sequencer }}"
    address: 10.0.0.2
    sources: "{{ hostvars['node-1'].share.sources }}"
"""

RETURN = r"""
estimate:
  description: The expected size and stop, as text.
  returned: if O(state=estimated), or if O(state=served) and O(stop) is set
  type: str
client_bytes:
  description: The size of the execution client's data.
  returned: if O(state=estimated)
  type: int
public_key:
  description: The public one-time key.
  returned: if O(state=key)
  type: str
sources:
  description: The C(address), C(port), C(user) and C(host_key) of the SSH server for each unit.
  returned: if O(state=served)
  type: dict
seconds:
  description: How long the sequencer was stopped, in seconds.
  returned: if O(state=checkpoint)
  type: float
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._drain.drain import plan_drain
from ..module_utils._facts.status import StatusQuery, find_addresses
from ..module_utils._member import incomplete_copy, pause
from ..module_utils._member.member import Client
from ..module_utils._store_copy import checkpoint, estimate, transfer
from ..module_utils._store_copy.archive import Directory
from ..module_utils._system import systemd
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import RUNTIME_DIR, STATE_DIR
from ..module_utils._system.trusted_path import join
from ..module_utils._types.copy_stop import StopPolicy

# Eleven days. Socket timeouts overflow at a little more than twice that.
_MAX_TIMEOUT_S = 10**6
# The servers also have to outlive the checkpoint.
_MIN_CHECKPOINT_S = 7200
_READ_ONLY = ("estimated", "fits")


def _serve(params: dict[str, t.Any], stores: list[Directory], limit: int) -> dict[str, t.Any]:
    result: dict[str, t.Any] = {}
    # A joiner copies one store after the other, and all of them twice.
    lifetime = 2 * len(stores) * limit + _MIN_CHECKPOINT_S
    if params["stop"]:
        stop = StopPolicy(**params["stop"])
        result["estimate"] = estimate.describe(estimate.check_source(stores, stop), stop)
        lifetime += checkpoint.max_duration_s(stop.limit)
    readers = [(str(public), str(address)) for address, public in params["readers"].items()]
    address, ports = params["address"], [params["port"] and params["port"] + number for number in range(2)]
    state_dir = join(STATE_DIR, stores[0].unit)
    served = [transfer.serve(store, readers, address, port, lifetime, state_dir) for store, port in zip(stores, ports)]
    return {**result, "sources": {store.unit: source._asdict() for store, source in zip(stores, served)}}


def _run_step(params: dict[str, t.Any]) -> dict[str, t.Any]:
    """Run the requested step, and return the values that other hosts need for theirs."""
    node, state, limit = params["profile"], params["state"], min(params["limit"] or _MAX_TIMEOUT_S, _MAX_TIMEOUT_S)
    unit = node["unit"]
    client = Client(**params["client"]) if params["client"] else None
    key, state_dir = join(RUNTIME_DIR, unit, "copy_key"), join(STATE_DIR, unit)
    if state == "key":
        return {"public_key": transfer.make_key(key)}
    if state in ("served", "closed"):
        incomplete_copy.clean_up(state_dir, unit)
        if pause.is_paused(unit):
            pause.resume(unit, client=client)
        if state == "closed":
            return {}
    stores = transfer.directories(node, client.unit if client else "")
    stop = StopPolicy(**params["stop"]) if params["stop"] else StopPolicy(limit)
    if state == "estimated":
        estimates = estimate.check_source(stores, stop)
        client_bytes = estimates[-1].total_bytes if client else 0
        return {"estimate": estimate.describe(estimates, stop), "client_bytes": client_bytes}
    if state == "fits":
        estimate.check_target(stores[-1], params["client_bytes"])
        return {}
    if state == "served":
        return _serve(params, stores, limit)
    if state == "checkpoint":
        drain = None
        if params["intake_ports"] is not None:
            # The profile has the sequencer's RPC address, and the source may be another member.
            rpc_address = find_addresses(StatusQuery(unit=unit)).rpc_address or node["rpc_address"]
            drain = plan_drain({**node, "rpc_address": rpc_address}, params["intake_ports"])
        return {
            "seconds": checkpoint.take(
                stores, stop, client=client, drain=drain, directory=transfer.server_directory(unit)
            )
        }
    if client:
        systemd.stop(client.service)
    is_last = state == "completed"
    for store in stores:
        source = transfer.Source(**params["sources"][store.unit])
        transfer.copy(
            store, source, params["address"], key, state_dir, limit, changed=is_last, bandwidth=params["bandwidth"]
        )
    if is_last:
        transfer.remove_key(key)
        if client:
            pause.start_client(client)
    return {}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": ["estimated", "fits", "key", "served", "copied", "checkpoint", "completed", "closed"],
            },
            "profile": {"type": "dict", "required": True},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "readers": {"type": "dict", "default": {}},
            "address": {"type": "str"},
            "port": {"type": "int", "default": 0},
            "sources": {"type": "dict", "default": {}},
            "limit": {"type": "int", "default": 0},
            "stop": {"type": "dict"},
            "client_bytes": {"type": "int", "default": 0},
            "bandwidth": {"type": "int", "default": 0},
            "intake_ports": {"type": "list", "elements": "int"},
        },
        supports_check_mode=True,
    )
    is_changing = module.params["state"] not in _READ_ONLY
    if module.check_mode and is_changing:
        module.exit_json(changed=False, msg="Check mode copies nothing.")
    try:
        module.exit_json(changed=is_changing, **_run_step(module.params))
    except (HaError, OSError, ValueError) as exc:
        module.fail_json(msg=str(exc))


if __name__ == "__main__":
    main()
