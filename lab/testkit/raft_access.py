# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which accounts on the members can connect to the Raft ports of a chain's first cluster."""

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_probe import query_member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.service_names import watch_user
from lab import machine, network
from lab.settings import Settings

_COUNT_CONNECTIONS = """
import socket, sys
socket.setdefaulttimeout(3)
print(sum(socket.socket().connect_ex((host, int(sys.argv[1]))) == 0 for host in sys.argv[2:]))
"""


def read_term(lab: Settings) -> int:
    host = lab.hosts[0]
    with network.inside(host.netns_path):
        return query_member(f"{host.address}:{lab.layout.ports['raft']}", timeout=10).term


def find_problems(lab: Settings) -> list[str]:
    """Describe each account that is locked out, or that can connect although it must not."""
    addresses = [host.address for host in lab.hosts]
    command = ["python3", "-c", _COUNT_CONNECTIONS, str(lab.layout.ports["raft"]), *addresses]
    expected = {**dict.fromkeys(("root", lab.layout.user, watch_user(lab.layout.unit)), len(addresses)), "nobody": 0}
    problems = []
    for host in lab.hosts:
        for user, count in expected.items():
            found = int(machine.execute(host, ["runuser", "--user", user, "--", *command]).stdout)
            if found != count:
                problems.append(f"{user} on {host.name} reaches {found} Raft ports instead of {count}")
    return problems
