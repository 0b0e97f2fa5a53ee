# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a node does not depend on capabilities that new members will not have."""

from __future__ import annotations

import typing as t

from .._model.check_results import WARN, CheckResult, declare_rule

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .evidence import Evidence

_FIRST_UNPRIVILEGED_PORT = 1024

# A warning only, because net.ipv4.ip_unprivileged_port_start can allow such a port.
PRIVILEGED_PORT = declare_rule(
    "privileged-port",
    WARN,
    why="A node that does not run as root needs `CAP_NET_BIND_SERVICE` to listen on a port below 1024. The "
    "capabilities of the sequencer's unit or binary are not copied to new members, so their nodes would fail to "
    "start, before the cutover.",
    evidence="the unit's user, and the P2P, RPC and Raft ports.",
    message="The node does not run as root, and new members get no capability to listen on {found}",
    remedy="use ports from 1024 up, with a load balancer in front if clients need a lower one",
)


def check_privileged_ports(evidence: Evidence) -> Iterator[CheckResult]:
    """Report the ports of a member that its service account cannot bind without a capability."""
    if not evidence.sequencer or evidence.sequencer["user"] in ("", "root", "0"):
        return
    ports = {
        "P2P": evidence.node_port("p2p"),
        "RPC": evidence.node_port("rpc"),
        "Raft": evidence.options["raft_port"],
    }
    low = [
        f"{purpose} port {port}"
        for purpose, port in ports.items()
        if isinstance(port, int) and 0 < port < _FIRST_UNPRIVILEGED_PORT
    ]
    if low:
        yield PRIVILEGED_PORT("all", f"ports from {_FIRST_UNPRIVILEGED_PORT} up", " and ".join(low))
