# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which unit runs each member's execution client, and whether new members can copy a client's data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...module_utils._types.found_client import FoundClient
from ...module_utils._types.mode import Mode
from .._run.client_unit import explain_unknown_unit, read_search
from .._run.run import Run


def list_client_units(run: Run) -> dict[str, str]:
    """Return the units that were found. evnode_execution_service overrides them."""
    return {name: client["unit"] for name, client in _find_clients(run).items()}


def find_copy_problem(run: Run, source: str, targets: Sequence[str]) -> str:
    """Return why the data of the source's client cannot be copied to the targets; empty if it can.

    Preflight checks a unit that the inventory names, and refuses the run instead.
    """
    if run.settings.get("evnode_execution_service"):
        return ""
    clients = _find_clients(run)
    # A host that could not be read is reported as such.
    for name in (source, *(target for target in targets if target in run.profiles)):
        if name not in clients:
            return f"its unit was not found on {name} ({explain_unknown_unit(run, name)})"
        if problem := clients[name]["copy_problem"]:
            return f"on {name}, {problem}"
        # An interrupted copy leaves the client of a new member stopped, and it is then known only by the source's name.
        if _describe(clients[name]) != _describe(clients[source]):
            return f"{source} runs {_describe(clients[source])}, but {name} runs {_describe(clients[name])}"
    return ""


def _describe(client: FoundClient) -> str:
    return f"{client['kind']} as {client['unit']}.service"


def _find_clients(run: Run) -> Mapping[str, FoundClient]:
    searches = {name: search for name in run.names if (search := read_search(run, name))}
    clients = {name: search["found"] for name, search in searches.items() if search["found"]}
    model = clients.get(run.sequencer)
    if not model:
        return clients
    for name, profile in run.profiles.items():
        if name in clients or name not in searches or profile["mode"] in (Mode.RAFT, Mode.LOST):
            continue
        # A new member gets the sequencer's ports. If nothing listens there, it also gets the sequencer's client.
        if client := searches[name]["listeners"].get(str(model["engine_port"]), model):
            clients[name] = client
    return clients
