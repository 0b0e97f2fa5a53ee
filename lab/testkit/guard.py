# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Situations that need the guard, built from the stand-in node."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

import yaml

from lab import chain, machine
from lab.settings import Host, Settings
from lab.testkit import history, power

_MAX_STORE_BYTES = 1 << 24  # a store that was not closed is a sparse file of 2 GiB
_HOLD = "/run/lab-hold"
STOP_IS_HELD = "/run/lab-held"
"""The file that a host has once `hold_stop` has caught a stop."""


def add_drop_in(lab: Settings, host: Host, setting: str) -> None:
    directory = machine.root(host) / f"run/systemd/system/{lab.layout.unit}.service.d"
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "zzz-lab.conf").write_text(f"[Service]\n{setting}\n", encoding="utf-8")
    machine.execute(host, ["systemctl", "daemon-reload"])


@contextlib.contextmanager
def hold_stop(lab: Settings, host: Host, caller: str) -> Iterator[None]:
    """Block a stop of the node while the unit `caller` runs, so that a fault cannot come too late for that step.

    The node exits, but its stop job finishes only after `release_stop` or this context.
    """
    wait = f"touch {STOP_IS_HELD}; while test -e {_HOLD}; do sleep 0.1; done"
    script = f"if systemctl is-active {caller} | grep -q ^activ; then {wait}; fi"
    machine.execute(host, ["touch", _HOLD])
    add_drop_in(lab, host, f"ExecStopPost=+/bin/sh -c '{script}'")
    try:
        yield
    finally:
        release_stop(host)
        add_drop_in(lab, host, "")


def release_stop(host: Host) -> None:
    machine.execute(host, ["rm", "--force", _HOLD, STOP_IS_HELD])


def find_in_home(lab: Settings, host: Host, pattern: str) -> Path:
    (path,) = (machine.root(host) / lab.layout.home.lstrip("/")).rglob(pattern)
    return path


def build_binary_with_renamed_log(lab: Settings, host: Host, path: Path) -> None:
    """Write a binary that calls its Raft log differently, and let the host's unit convert the log before each start."""
    path.write_bytes(chain.binary(lab).read_bytes().replace(b"raft-log.db", b"raft-new.db"))
    raft_dir = Path("/") / find_in_home(lab, host, "raft-log.db").parent.relative_to(machine.root(host))
    add_drop_in(lab, host, f"ExecStartPre=/bin/cp {raft_dir}/raft-log.db {raft_dir}/raft-new.db")


def _truncate_store(lab: Settings, host: Host, height: int) -> None:
    """Remove all that was written to a stopped node's block store after the block at `height`."""
    with find_in_home(lab, host, "standin/000001.vlog").open("r+b") as store:
        text = store.read(_MAX_STORE_BYTES).decode()
        decoder, end = json.JSONDecoder(), 0
        batch: dict[str, object] = {}
        while f"block/{height}" not in batch:
            batch, end = decoder.raw_decode(text, end)
        store.truncate(len(text[:end].encode()))


def raft_config(lab: Settings, host: Host) -> Path:
    return machine.root(host) / f"etc/evnode-ha/{lab.layout.unit}/raft/evnode.yaml"


def read_warnings(lab: Settings, host: Host) -> str:
    """Return the interventions and errors that a host's guard has logged."""
    command = ["journalctl", "--output=cat", "--priority=warning", f"--unit=evnode-guard-{lab.layout.unit}.service"]
    return machine.execute(host, command).stdout


def slow_down(lab: Settings, host: Host, block_time_s: int | None) -> None:
    """Give the node, but not its guard, a long block time, and Raft timeouts that a busy machine does not exceed."""
    path = raft_config(lab, host)
    config = yaml.safe_load(path.read_text(encoding="utf-8"))
    if block_time_s:
        config["node"]["block_time"] = f"{block_time_s}s"
    config["raft"].update(dict.fromkeys(("heartbeat_timeout", "election_timeout", "leader_lease_timeout"), "5s"))
    path.write_text(yaml.safe_dump(config), encoding="utf-8")


def elect_leader_that_lacks_blocks(lab: Settings, *, block_time_s: int) -> tuple[Host, int]:
    """Restart two of three members so that the only possible leader lacks blocks that are in its Raft log.

    Return that member, and the height that it will sign again `block_time_s` after its election. A node that is elected
    right after its start continues from its block store. Its unit does not restart it, and no watch service runs.
    """
    unit = f"{lab.layout.unit}.service"
    for host in lab.hosts:
        machine.execute(host, ["systemctl", "stop", f"evnode-watch-{unit}"])
    leader = power.wait_for_leader(lab)
    voter, absent = (host for host in lab.hosts if host != leader)
    height = max(history.height(lab, host) or 0 for host in lab.hosts) + 1
    history.wait_for_height(lab, height, timeout=120)
    # The voter's Raft log ends up shorter, so it cannot win.
    machine.execute(voter, ["systemctl", "stop", unit])
    history.wait_for_height(lab, (history.height(lab, leader) or height) + 3, [leader], timeout=120)
    for host in (absent, leader):
        machine.execute(host, ["systemctl", "stop", unit])
    _truncate_store(lab, leader, height - 1)
    add_drop_in(lab, leader, "Restart=no")
    for host in (voter, leader):
        slow_down(lab, host, block_time_s)
        machine.execute(host, ["systemctl", "start", unit])
    return leader, height
