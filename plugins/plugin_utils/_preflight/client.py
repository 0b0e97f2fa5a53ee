# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The execution clients that new hosts get from the collection, for preflight and for the plan."""

from __future__ import annotations

import typing as t
from types import MappingProxyType

from ...module_utils._types.host_facts import ClientSource, NewClient
from .._run.registered import Result
from .._run.run import Run


class Clients(t.NamedTuple):
    """``source`` is the sequencer's client without secrets, or ``reason`` says why it cannot be installed elsewhere.

    ``hosts`` has what ``member_client`` found on each member that gets a client, ``unusable`` on those whose own client
    refuses the node.
    """

    source: ClientSource | None
    reason: str
    hosts: t.Mapping[str, NewClient]
    unusable: t.Mapping[str, NewClient] = MappingProxyType({})

    @property
    def step(self) -> str:
        """What will be installed, as a step of the plan; empty if nothing is."""
        source = self.source
        if not source or not self.hosts:
            return ""
        return (
            f"Install the sequencer's execution client on {', '.join(self.hosts)}: {source['program']} as "
            f"{source['unit']}.service, with account {source['user']}, data directory {source['directories'][0]} "
            f"and files {', '.join(source['files'])}."
        )


def clients(run: Run) -> Clients:
    """Return the clients that the provision stage installs, as the tasks of this run have read them."""
    result = run.results.get(Result.PROVISION_CLIENT_SOURCE, run.sequencer) or {}
    source = result.get("source")
    # A task that was skipped or has failed returns no ``needed``.
    results = {
        name: client
        for name, client in run.results.by_member(Result.PROVISION_CLIENT, run.chain["joining"]).items()
        if client and "needed" in client
    }
    # Variables, contents of files and the command line may hold secrets.
    public: ClientSource | None = None
    if source:
        public = {
            "unit": source["unit"],
            "program": source["program"],
            "user": source["user"],
            "directories": source["directories"],
            "files": [file["path"] for file in source["files"]],
            "bytes": source["bytes"],
        }
    return Clients(
        source=public,
        reason=str(result.get("reason") or ""),
        hosts={name: client for name, client in results.items() if source and client["needed"]},
        unusable={name: client for name, client in results.items() if not client["needed"] and client["refused"]},
    )
