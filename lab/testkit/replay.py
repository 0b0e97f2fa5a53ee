# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replay a trace of ``lab.model.recovery`` on real hosts, and compare them with the simulated ones after each step."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from functools import partial
from typing import Any

from lab import fleet, machine
from lab.model.recovery.controller import Command
from lab.model.recovery.explore import Budget, follow_trace
from lab.model.recovery.playbooks import read_health, run
from lab.model.recovery.properties import commands_of
from lab.model.recovery.world import OFF, World, create_cluster, settle
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, host_faults, operator, power
from lab.testkit.playbook import Controller

_SETTLE_S = 180


def replay(lab: Settings, controller: Controller, trace: Sequence[str]) -> None:
    """Start from a healthy cluster. Raise an error at the first step after which the hosts differ from the model."""
    world = settle(create_cluster(len(lab.hosts), power.wait_for_leader(lab).name))
    for label in trace:
        after = follow_trace(world, [label], Budget())
        if command := next((each for each in commands_of(world) if str(each) == label), None):
            _run_command(controller, world, command)
        else:
            _apply(lab, controller, label)
        world = after
        # A real node catches up before it can be observed.
        if not any(host.lags and host.responds for host in world.hosts):
            wait_for(label, partial(_compare, lab, controller, world), timeout=_SETTLE_S)


def _to_arguments(command: str) -> list[str]:
    playbook, *options = shlex.split(command)
    return options if playbook == "migrate" else ["--tags", playbook, *options]


def _run_command(controller: Controller, world: World, command: Command) -> None:
    outcome, error = operator.run(controller, command.playbook, *_to_arguments(str(command))), run(world, command).error
    if error is None:
        assert outcome.code == 0, outcome.tail()
        return
    # The first sentences have the cause. Later ones have the lab's paths, addresses and heights.
    cause = re.split(r"[:(]| Nothing was changed| run ansible-playbook", error)[0]
    assert outcome.code != 0 and cause in outcome.text, f"{error}\n{outcome.tail()}"


def _apply(lab: Settings, controller: Controller, label: str) -> None:
    host = next(host for host in lab.hosts if host.name in label.rpartition("interrupted")[2])
    event = label.rpartition(", interrupted ")[2].replace(host.name, "HOST")
    if event == "after it has restarted HOST to catch up":
        _interrupt_catch_up(lab, controller, host, label.partition(", ")[0])
    elif event == "the node of HOST stops":
        machine.execute(host, ["systemctl", "stop", lab.layout.unit])
    elif event == "HOST is lost":
        machine.power_cut(host)
    elif event in ("HOST returns", "HOST returns with another address"):
        fleet.power_on(lab, [host])
        if event != "HOST returns":
            host_faults.change_address(lab, host, controller)
    elif event in ("HOST stops answering SSH", "HOST answers SSH again"):
        host_faults.filter_packets(host, incoming=host_faults.NO_SSH if "stops" in event else "")
    else:
        assert event == "HOST catches up", f"the lab has no equivalent of: {label}"


def _interrupt_catch_up(lab: Settings, controller: Controller, host: Host, command: str) -> None:
    def find_delay() -> str | None:
        is_restarted = history.mode(lab, host) == "follower" and machine.pids(host, f"{lab.layout.unit}.service")
        return None if is_restarted else "it is still a member"

    with controller.start("interrupted", _to_arguments(command)):
        wait_for(f"{host.name} as a full node", find_delay, timeout=600, interval=0.05)


def _summarize(health: Any) -> tuple[str, list[tuple[str, str]]]:
    """The model has no DA node and no client proxy, and its leader may be another one."""
    reasons = [each for each in health["reasons"] if each["severity"] != "notice" or each["id"] == "old-member"]
    return health["state"], sorted((each["id"], each["member"] or "") for each in reasons)


def _compare(lab: Settings, controller: Controller, world: World) -> str | None:
    for host, simulated in zip(lab.hosts, world.hosts, strict=True):
        if simulated.link != OFF and (mode := history.mode(lab, host) or "unmanaged") != simulated.mode:
            return f"{host.name} is in mode {mode}, and {simulated.mode} in the model"
    real, expected = _summarize(controller.run_status().health), _summarize(read_health(world))
    return None if real == expected else f"status reports {real}, and {expected} in the model"
