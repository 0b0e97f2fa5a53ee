# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module store_copy, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import typing as t

from .._member import half_copy, pause
from .._member.member import Client
from .._store_copy import checkpoint, transfer
from .._system import systemd
from .._system.errors import HaError
from .._system.paths import RUNTIME_DIR, STATE_DIR
from .._system.trusted_path import join
from .call import Call

# Eleven days. Sockets take little more than twice that.
_LONGEST_S = 10**6
# More than the checkpoint takes at most, for which the servers are there as well.
_CHECKPOINT_S = 7200


def _step(params: dict[str, t.Any]) -> dict[str, t.Any]:
    """Run the requested step, and return the values that other hosts need for theirs."""
    node, state, limit = params["profile"], params["state"], min(params["limit"] or _LONGEST_S, _LONGEST_S)
    unit = node["unit"]
    client = Client(**params["client"]) if params["client"] else None
    key, state_dir = join(RUNTIME_DIR, unit, "copy_key"), join(STATE_DIR, unit)
    if state == "key":
        return {"public_key": transfer.make_key(key)}
    if state in ("served", "closed"):
        half_copy.clean_up(state_dir, unit)
        if pause.is_paused(unit):
            pause.resume(unit, client=client)
        if state == "closed":
            return {}
    stores = transfer.directories(node, client.unit if client else "")
    if state == "served":
        readers = [(str(public), str(address)) for address, public in params["readers"].items()]
        address, ports = params["address"], [params["port"] and params["port"] + number for number in range(2)]
        # A joiner copies one store after the other, and all of them twice.
        lifetime = 2 * len(stores) * limit + _CHECKPOINT_S
        served = [
            transfer.serve(store, readers, address, port, lifetime, state_dir) for store, port in zip(stores, ports)
        ]
        return {"sources": {store.unit: source._asdict() for store, source in zip(stores, served)}}
    if state == "checkpoint":
        return {"seconds": checkpoint.take(stores, limit, client=client, folder=transfer.folder_of(unit))}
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
    module = Call(
        argument_spec={
            "state": {
                "type": "str",
                "required": True,
                "choices": ["key", "served", "copied", "checkpoint", "completed", "closed"],
            },
            "profile": {"type": "dict", "required": True},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "readers": {"type": "dict", "default": {}},
            "address": {"type": "str"},
            "port": {"type": "int", "default": 0},
            "sources": {"type": "dict", "default": {}},
            "limit": {"type": "int", "default": 0},
            "bandwidth": {"type": "int", "default": 0},
        },
    )
    try:
        module.exit_json(changed=True, **_step(module.params))
    except (HaError, OSError, ValueError) as exc:
        module.fail_json(msg=str(exc))
