# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Without a proxy, a transaction that is sent to any member's execution client reaches the leader.

The operator's client admits no peers at first, and the joiners inherit that.
"""

from __future__ import annotations

import re

from lab import execution, machine
from lab.shell import wait_for
from lab.testkit import power
from lab.testkit.clients import Client, cut_power

HOSTS = 3
EXECUTION = "geth on node-1"
SETTINGS = {"evnode_execution_service": execution.UNIT} if execution.needs_proxy() else {}
UNIT_FILE = f"/etc/systemd/system/{execution.UNIT}.service"


def set_operators_flags(lab, flags):
    edit = f"sed -i 's#--nat none.*--ipcdisable#--nat none {flags} --ipcdisable#' {UNIT_FILE}; systemctl daemon-reload"
    restart = f"systemctl stop {lab.layout.unit}; systemctl restart {execution.UNIT}"
    machine.execute(lab.hosts[0], ["sh", "-euc", f"{edit}; {restart}"])
    execution.wait_until_ready(lab.hosts[0])
    machine.execute(lab.hosts[0], ["systemctl", "start", lab.layout.unit])


def wait_for_peers(lab, expected):
    def differs():
        counts = [int(execution.call_rpc(host, "net_peerCount"), 16) for host in lab.hosts]
        return None if counts == expected else str(counts)

    wait_for(f"{expected} peers", differs, timeout=120, interval=0.5)


def test_the_printed_flags_make_the_operators_client_a_peer(lab, controller):
    set_operators_flags(lab, "--maxpeers 0 --port 0")
    show_unit = ["systemctl", "show", "--property=MainPID,ExecStart,DropInPaths", execution.UNIT]
    before = re.sub("start_time.*", "", machine.execute(lab.hosts[0], show_unit).stdout)
    outcome = controller.run("migrate")
    assert outcome.code == 0, outcome.errors()
    assert re.sub("start_time.*", "", machine.execute(lab.hosts[0], show_unit).stdout) == before
    assert "[execution-not-peered]" in outcome.text and "Clients must follow the leader" in outcome.text
    wait_for_peers(lab, [0, 1, 1])
    (flags,) = set(re.findall(r"On node-1, set (.*?) in geth.service", outcome.text))
    assert flags.endswith(f"--netrestrict={','.join(f'{host.address}/32' for host in lab.hosts)}")

    set_operators_flags(lab, flags)
    power.wait_for_leader(lab)
    outcome = controller.run("restart", "--tags", "restart")
    assert outcome.code == 0, outcome.errors()
    wait_for_peers(lab, [2, 2, 2])
    status = controller.run("status", "--tags", "status")
    assert "is not a peer" not in status.text and len(set(re.findall(r"enode://\w{128}", status.text))) == 3
    again = controller.run("again", "--tags", "clients")
    assert (again.code, again.count("changed")) == (0, 0), again.tail()


def test_transactions_sent_to_a_follower_survive_the_leader(lab, note):
    leader = power.wait_for_leader(lab)
    others = [host for host in lab.hosts if host != leader]
    with Client(lab, others[0]) as client:
        power.wait_for_leader(lab)
        with cut_power(lab, leader):
            power.wait_for_leader(lab, others)
    count = client.count()
    note(f"power loss: {count}")
    assert (count.errors, count.lost, count.twice) == ([], [], [])
