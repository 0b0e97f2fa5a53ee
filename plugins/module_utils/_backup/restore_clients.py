# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse clients while a restored node is a full node. It would accept their transactions, and lose them."""

from __future__ import annotations

import contextlib
import typing as t

from .._clients.closed_ports import close_ports
from .._clients.execution_unit import read_execution_unit
from .._facts.wrapper import node_process
from .._node import flags
from .._system import nftables, systemd, tools
from .._system.errors import HaError
from .._system.procfs import listening_sockets, listening_sockets_of
from .restore_plan import Plan

_EXTRA_S = 120


@contextlib.contextmanager
def refuse_clients(plan: Plan) -> t.Iterator[None]:
    """Start the node and its execution client in this context. Their client ports stay closed after it."""
    if plan.node_ports is None or not tools.find("nft"):  # a missing tool must not prolong the outage
        yield
        return
    execution = flags.execution_client(plan.node["application_flags"])
    member = plan.member._replace(profile={**plan.member.profile, "execution": execution})
    if plan.execution_client:
        ports = []
        with contextlib.suppress(HaError):  # the proxy would not be set up for such a client either
            ports = sorted(read_execution_unit(member, plan.execution_client.unit).rpc_ports)
        if ports:
            close_ports(member, ports, closes_local=False, check=False)
        yield
    else:
        # A backup does not say where the application listens.
        with _refuse_new_ports(plan):
            yield
            pid = systemd.read_main_pid(member.service)
            ports = sorted({sock.port for sock in listening_sockets_of(node_process(pid) or pid)} - {*plan.node_ports})
            if ports:
                close_ports(member, ports, closes_local=True, check=False)


@contextlib.contextmanager
def _refuse_new_ports(plan: Plan) -> t.Iterator[None]:
    """Refuse connections to any port that is not open yet, except the node's own. The rule expires by itself."""
    table = nftables.table_name("evnode_restore_", plan.member.unit)
    known = ", ".join(str(int(port)) for port in {*listening_sockets(), *(plan.node_ports or ())})
    armed = f"type fib_addrtype; flags timeout; elements = {{ local timeout {int(plan.timeout) + _EXTRA_S}s }};"
    rule = f"tcp dport != {{ {known} }} {nftables.HANDSHAKE} fib daddr type @armed reject with tcp reset"
    nftables.load_rules(
        f"{nftables.table_script(table)}add set inet {table} armed {{ {armed} }}\n"
        + nftables.chain_script(table, "input", [rule])
    )
    try:
        yield
    finally:
        nftables.delete_table(table)
