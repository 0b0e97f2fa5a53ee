# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import shutil
import socket

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.nftables import (
    NftablesError,
    close_intake,
    intake_table,
    open_intake,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import run as run_command
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.systemd import isolated_network

TABLE = intake_table("ev-node")


def test_clients_are_rejected_but_loopback_is_not(commands):
    rules = []

    def run(argv, *, timeout=60, stdin=None):
        rules.append(stdin)
        return commands(argv)

    commands.answer(["nft"])
    close_intake([9090, 8545], TABLE, run=run)
    assert "tcp dport { 9090, 8545 } reject with tcp reset" in rules[-1]
    assert rules[-1].index("127.0.0.0/8 accept") < rules[-1].index("reject")
    assert 'iif "lo"' not in rules[-1]
    close_intake([8545], TABLE, client_url="http://user:pass@10.0.0.1:8545", run=run)
    assert rules[-1].index('iif "lo" accept') < rules[-1].index("reject")


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nft")
def test_a_node_reaches_its_client_at_the_private_address_of_its_host():
    with isolated_network("10.0.0.1"), socket.create_server(("10.0.0.1", 0)) as client:
        port = client.getsockname()[1]
        close_intake([port], TABLE)
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("10.0.0.1", port), 5)
        close_intake([port], TABLE, client_url=f"http://10.0.0.1:{port}")
        socket.create_connection(("10.0.0.1", port), 5).close()


def test_failure_to_close_or_open_ports_is_an_error_with_a_remedy(commands):
    commands.answer(["nft"], rc=1, stderr="no nft")
    with pytest.raises(NftablesError, match=r"nft could not close the ports 9090: no nft"):
        close_intake([9090], TABLE, run=commands)
    commands.answer(["nft"], rc=1, stderr="Error: Could not process rule: No such file or directory")
    open_intake(TABLE, run=commands)
    commands.answer(["nft", "delete", "table", "inet", TABLE], rc=1, stderr="Error: Operation not permitted")
    with pytest.raises(NftablesError, match=f"Operation not permitted; run nft delete table inet {TABLE}"):
        open_intake(TABLE, run=commands)


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nft")
def test_each_unit_has_its_own_table():
    units = ["evnode-testnet-a", "evnode-testnet-b", "evnode_testnet_a", f"{'long-' * 20}a", f"{'long-' * 20}b"]
    tables = [intake_table(unit) for unit in units]
    with isolated_network("127.0.0.2"):
        for table in tables:
            close_intake([9090], table)
        open_intake(tables[0])
        left = run_command(["nft", "list", "tables", "inet"]).stdout.split()
        open_intake(tables[0])
    assert left[2::3] == tables[1:]
