# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Boot a member without part of its state, while it is the only one that could know the newest blocks.

One follower is cut off and lags. The leader and the other follower lose power, and only that follower comes back.
"""

from __future__ import annotations

import contextlib
import time
from typing import NamedTuple

from lab import execution, fleet, machine, network
from lab.errors import LabError
from lab.execution.traffic import Sender
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, operator, partial_faults, power
from lab.testkit.clients import Client
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller

RAFT, STORE, EXECUTION = "Raft directory", "block store", "execution data"
REFUSAL = "Not starting the node, because it has"
_LAG_BLOCKS = 8
_TRANSACTIONS_PER_S = 5
_OBSERVATION_S = 40
"""Long enough for several elections, and for a restart after the guard has killed a leader."""
_RECOVERY_TIMEOUT_S = 600


class Loss(NamedTuple):
    part: str
    is_older_copy: bool

    def __str__(self) -> str:
        return f"{self.part} {'is an older copy' if self.is_older_copy else 'is empty'}"


class Outage(NamedTuple):
    """`leader` is off. `served`: its last block. `lagging` was cut off at the height `cut_at`."""

    leader: Host
    victim: Host
    lagging: Host
    served: int
    cut_at: int


def find_directory(lab: Settings, part: str) -> str:
    client = f"{execution.HOME}/{'data' if execution.IS_RETH else 'geth'}"
    return {RAFT: f"{lab.layout.home}/raft", STORE: f"{lab.layout.home}/data/cluster", EXECUTION: client}[part]


def boot_without(lab: Settings, ledger: Ledger, loss: Loss) -> Outage:
    """Inject the fault, and observe. The victim's real directory stays beside the new one, with the suffix `.real`."""
    leader, directory = power.wait_for_leader(lab), find_directory(lab, loss.part)
    lagging, victim = (host for host in lab.hosts if host != leader)
    units = " ".join([lab.layout.unit, *([execution.UNIT] if loss.part == EXECUTION else [])])
    if loss.is_older_copy:
        _run(victim, f"systemctl stop {units}; cp -a $1 $1.other; systemctl start {units}", directory)
        if power.wait_for_leader(lab) != leader:
            _run(victim, "rm -r $1.other", directory)
            return boot_without(lab, ledger, loss)
    else:
        _run(victim, "mkdir $1.other; chown --reference=$1 $1.other; chmod --reference=$1 $1.other", directory)
    # Otherwise the lagging member syncs from the DA layer.
    with partial_faults.cut_off_da_node(lab, [lagging]):
        network.partition(lab, lagging, [])
        first = history.height(lab, leader) or 0
        with Sender(leader) if execution.is_enabled() else Client(lab, leader, _TRANSACTIONS_PER_S):
            history.wait_for_height(lab, first + _LAG_BLOCKS, [leader, victim], timeout=120)
        ledger.read_stores([leader], first)
        machine.power_cut(leader)
        swap = "rm -rf $1.real; mv $1 $1.real; mv $1.other $1; sync --file-system /"
        _run(victim, f"systemctl kill --signal=KILL {units} || true; systemctl stop {units}; {swap}", directory)
        machine.power_cut(victim)
        fleet.power_on(lab, [victim])
        network.heal(lab, lagging)
        outage = Outage(leader, victim, lagging, max(ledger.published), first)
        _observe(lab, ledger, outage)
    return outage


def _run(host: Host, script: str, argument: str) -> None:
    machine.execute(host, ["sh", "-ec", script, "sh", argument], timeout=300)


def count_refusals(lab: Settings, host: Host) -> int:
    """Return how often the start check has refused the node since the host's boot."""
    command = ["journalctl", "--boot", "--output=cat", f"--unit={lab.layout.unit}"]
    return machine.execute(host, command).stdout.count(REFUSAL)


def _observe(lab: Settings, ledger: Ledger, outage: Outage) -> None:
    """Collect the blocks of the two running hosts, until the victim has been refused twice or the time is up."""
    deadline = time.monotonic() + _OBSERVATION_S
    while time.monotonic() < deadline and count_refusals(lab, outage.victim) < 2:
        ledger.read_stores([outage.victim, outage.lagging], outage.served - 2 * _LAG_BLOCKS)
        time.sleep(1)


def recover(lab: Settings, controller: Controller, outage: Outage) -> str:
    """Boot the old leader, follow what `status` prints for the victim, and return what that took."""
    fleet.power_on(lab, [outage.leader])
    # A victim that has replayed its blocks may be the leader.
    wanted = outage.served + history.PROGRESS_BLOCKS
    history.wait_for_height(lab, wanted, [outage.leader, outage.lagging], timeout=_RECOVERY_TIMEOUT_S)
    followed: list[str] = []

    def find_problem() -> str | None:
        status = controller.run_status()
        reasons = [each for each in status.health["reasons"] if each["severity"] != "notice"]
        for reason in reasons:
            is_final = reason["id"] in ("state-lost", "cannot-start", "crash-loop", "abandoned-block")
            if is_final and reason["member"] == outage.victim.name and reason["id"] not in followed:
                with contextlib.suppress(IndexError):  # such as the advice to start the execution client
                    arguments = operator.parse_commands(reason["remedy"])[-1]
                    if (outcome := controller.run("remedy", *arguments)).code != 0:
                        return outcome.errors()
                    followed.append(reason["id"])
        return str(status.health["summary"]) if reasons else None

    wait_for("a healthy cluster", find_problem, timeout=_RECOVERY_TIMEOUT_S)
    return f"the remedy of {' and '.join(followed)}" if followed else "no operator"


class Result(NamedTuple):
    loss: Loss
    recovery: str
    problems: list[str]

    def __str__(self) -> str:
        return f"{self.loss}, recovery with {self.recovery}: {'; '.join(self.problems) or 'ok'}"


def lose_state(lab: Settings, controller: Controller, ledger: Ledger, loss: Loss) -> Result:
    """Inject the fault, and check that no height gets a second block, and that the cluster becomes healthy again."""
    outage = boot_without(lab, ledger, loss)
    if problems := ledger.find_second_blocks(outage.served - 2 * _LAG_BLOCKS):
        return Result(loss, "nothing", problems)
    try:
        recovery = recover(lab, controller, outage)
    except LabError as error:
        return Result(loss, "nothing", [str(error)])
    return Result(loss, recovery, ledger.find_second_blocks(outage.served - 2 * _LAG_BLOCKS))
