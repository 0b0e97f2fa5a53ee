# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspect the chain in the members' block stores, and which host produced each block."""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any

from lab import chain, machine
from lab.errors import LabError
from lab.rpc import Block, RpcError
from lab.settings import Host, Settings
from lab.shell import wait_for

PROGRESS_BLOCKS = 2
"""Blocks that prove progress: the second one builds on a block of the new producer."""
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")


def height(lab: Settings, host: Host) -> int | None:
    """Return the height of a host's block store, or None if its node does not respond."""
    rpc = chain.node(lab, host)
    try:
        return rpc.height()
    except RpcError:
        return None
    finally:
        rpc.close()


def wait_for_height(lab: Settings, wanted: int, hosts: Iterable[Host] | None = None, *, timeout: float = 60.0) -> None:
    """Wait until these hosts (default: all) have a block. On timeout, raise LabError with each host's height."""

    def missing() -> str | None:
        heights = {host.name: height(lab, host) for host in (lab.hosts if hosts is None else hosts)}
        low = {name: found for name, found in heights.items() if found is None or found < wanted}
        return f"heights {heights}" if low else None

    wait_for(f"block {wanted}", missing, timeout=timeout, interval=0.2)


def blocks(lab: Settings, host: Host, first: int, last: int) -> list[Block]:
    """Return the blocks `first` to `last` from a host's own store. Raise RpcError if one is missing."""
    rpc = chain.node(lab, host)
    try:
        return [rpc.block(number) for number in range(first, last + 1)]
    finally:
        rpc.close()


def parent_hash(block: Block) -> str:
    """Return the hash of the parent block in hex, as the journals record it."""
    return base64.b64decode(block.last_header_hash).hex()


def disagreements(lab: Settings, first: int, last: int, hosts: Sequence[Host] | None = None) -> list[str]:
    """Describe the blocks that differ between these hosts (default: all), or that are not newer than their parent.

    The header contains the parent's hash, so one differing block also changes every later one.
    """
    problems = []
    selected = list(lab.hosts if hosts is None else hosts)
    chains = {host.name: blocks(lab, host, first, last) for host in selected}
    reference = chains[selected[0].name]
    for earlier, later in pairwise(reference):
        if later.time_ns <= earlier.time_ns:
            problems.append(f"block {later.height} is not younger than {earlier.height}")
    for name, found in chains.items():
        for ours, theirs in zip(reference, found, strict=True):
            if ours.header != theirs.header or ours.transactions != theirs.transactions:
                problems.append(f"{name} has another block {theirs.height} than {selected[0].name}")
    return problems


def gaps_s(found: Sequence[Block]) -> list[float]:
    """Return the seconds between consecutive blocks, according to their header timestamps."""
    return [(later.time_ns - earlier.time_ns) / 1e9 for earlier, later in pairwise(found)]


def max_block_gap_s(lab: Settings, host: Host, first: int) -> float:
    """Return the longest gap between consecutive blocks in a host's store, from block `first` to its head."""
    return max(gaps_s(blocks(lab, host, first, height(lab, host) or 0)))


def count_stops(lab: Settings, host: Host, between: tuple[Block, Block] | None = None) -> int:
    """Count the clean shutdowns of a host's node, in total or between the timestamps of two blocks."""
    command = ["journalctl", "--no-pager", "--output=cat", f"--unit={lab.layout.unit}.service"]
    if between is not None:
        since, until = (f"@{block.time_ns / 1e9:.6f}" for block in between)
        command += [f"--since={since}", f"--until={until}"]
    return machine.execute(host, command).stdout.count("full node halted successfully")


def journal_file(lab: Settings, host: Host) -> Path:
    """Return the path of the collection's journal on a host, as seen from the lab machine until the next reboot."""
    return machine.root(host) / f"var/lib/evnode-ha/{lab.layout.unit}/journal.jsonl"


def journal(lab: Settings, host: Host, *, run: str | None = None) -> list[dict[str, Any]]:
    """Return the entries of the collection's journal on a host, in order. `run` selects a single run."""
    try:
        text = journal_file(lab, host).read_text(encoding="utf-8")
    except FileNotFoundError:
        return []
    entries = [json.loads(line) for line in text.splitlines(keepends=True) if line.endswith("\n")]
    return [entry for entry in entries if run is None or entry["run"] == run]


def events(lab: Settings, host: Host, *, run: str | None = None) -> list[str]:
    """Return the event names in a host's journal, in order."""
    return [str(entry["event"]) for entry in journal(lab, host, run=run)]


def receipt(lab: Settings, host: Host) -> dict[str, Any]:
    """Return the receipt of the last handover on a host, or an empty dict if there was none."""
    path = machine.root(host) / f"var/lib/evnode-ha/{lab.layout.unit}/handover-receipt.json"
    try:
        data: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
    except FileNotFoundError:
        return {}
    return data


def parse_produced_heights(log: str) -> list[int]:
    """Return the heights of the blocks that a node's log reports as produced, in order and including repeats."""
    lines = (line for line in _COLOUR.sub("", log).splitlines() if "produced block" in line)
    return [int(match[1]) for line in lines if (match := re.search(r'"?height"?[=:]"?(\d+)', line))]


def produced(lab: Settings, host: Host) -> list[int]:
    """Return the heights of all blocks that the host's node produced, according to its log."""
    unit = f"{lab.layout.unit}.service"
    done = machine.execute(
        host,
        ["journalctl", "--no-pager", "--quiet", "--all", "--output=cat", f"--unit={unit}", "--grep=produced block"],
        check=False,
    )
    return parse_produced_heights(done.stdout)


def find_duplicate_heights(heights_by_host: Mapping[str, Sequence[int]]) -> list[str]:
    """Describe the heights that were produced more than once, by two hosts or by the same one."""
    producers: dict[int, list[str]] = {}
    for name, heights in heights_by_host.items():
        for number in heights:
            producers.setdefault(number, []).append(name)
    if not producers:
        return ["no host's log names a block that it made, so a second writer would not be seen"]
    duplicates = {number: names for number, names in sorted(producers.items()) if len(names) > 1}
    return [f"block {number} was produced by {' and '.join(names)}" for number, names in duplicates.items()]


def find_double_signing(lab: Settings) -> list[str]:
    """Describe up to five heights that were signed more than once, according to the nodes' logs."""
    return find_duplicate_heights({host.name: produced(lab, host) for host in lab.hosts})[:5]


def find_blocked_intake(lab: Settings) -> list[str]:
    """Describe the hosts on which a handover has closed a client port that was not reopened."""
    tables = {host.name: machine.execute(host, ["nft", "list", "tables"]).stdout for host in lab.hosts}
    return [f"{name} still keeps clients out" for name, output in tables.items() if "evnode_ha" in output]


def handover_unit(lab: Settings) -> str:
    """Return the name of the handover unit, which is the same on every host."""
    return f"evnode-handover-{lab.layout.unit}.service"


def handovers(lab: Settings) -> list[str]:
    """Describe the hosts that still have a handover unit, on disk or running."""
    unit = handover_unit(lab)
    found = []
    for host in lab.hosts:
        has_unit_file = (machine.root(host) / "etc/systemd/system" / unit).exists()
        state = machine.execute(host, ["systemctl", "is-active", unit], check=False).stdout.strip()
        if has_unit_file or state not in ("inactive", "failed"):
            found.append(f"{host.name} has {unit}, {state}")
    return found


def _wait_for_handovers(lab: Settings) -> list[str]:
    """Wait as long as a handover keeps trying to reach its peers, and return the `handovers` that remain."""
    with contextlib.suppress(LabError):
        wait_for("the end of all handovers", lambda: "; ".join(handovers(lab)) or None, timeout=40, interval=0.5)
    return handovers(lab)


def leaders(lab: Settings) -> list[str]:
    """Return the names of the hosts whose node reports that it is the Raft leader."""
    found = []
    for host in lab.hosts:
        rpc = chain.node(lab, host)
        if rpc.is_leader():
            found.append(host.name)
        rpc.close()
    return found


def mode(lab: Settings, host: Host) -> str | None:
    """Return the mode that a host's `current` symlink points to, or None if there is no symlink."""
    link = machine.root(host) / f"etc/evnode-ha/{lab.layout.unit}/current"
    return os.path.basename(os.readlink(link)) if link.is_symlink() else None


def cluster_problems(lab: Settings, n: int, digest: str, members: Sequence[Host] = (), since: int = 1) -> list[str]:
    """Check that the members (default: all) are one healthy cluster that continues from block `n`. Return problems.

    `since`: the first block that is compared.
    """
    members = members or lab.hosts
    wait_for_height(lab, n + PROGRESS_BLOCKS, members)
    tip = min(found for host in members if (found := height(lab, host)) is not None)
    problems = (
        disagreements(lab, since, tip, members)
        + find_double_signing(lab)
        + find_blocked_intake(lab)
        + _wait_for_handovers(lab)
    )
    for host in members:
        (first,) = blocks(lab, host, n + 1, n + 1)
        if parent_hash(first) != digest:
            problems.append(f"{host.name}: block {n + 1} stands on {parent_hash(first)}, block {n} was {digest}")
        if mode(lab, host) != "raft":
            problems.append(f"{host.name} is in mode {mode(lab, host)}")
        if machine.execute(host, ["systemctl", "is-enabled", f"{lab.layout.unit}.service"], check=False).returncode:
            problems.append(f"{host.name} would not start its node after a reboot")
    try:
        wait_for("one leader", lambda: _describe_election(lab), timeout=60, interval=0.3)
    except LabError as error:
        problems.append(str(error))
    return problems


def _describe_election(lab: Settings) -> str | None:
    leading = leaders(lab)
    return None if len(leading) == 1 else f"leaders: {leading}"


def single_problems(
    lab: Settings, before: Sequence[Block], *, cluster: bool = False, own_unit: bool = True
) -> list[str]:
    """Check that node-1 is the single sequencer again, and produces blocks on top of `before`. Return the problems.

    `cluster`: other hosts may have produced some of these blocks.
    `own_unit`: the operator had a unit there, unlike on a host that a restore has set up.
    """
    host, *others = lab.hosts
    wait_for_height(lab, before[-1].height + PROGRESS_BLOCKS, [host])
    tip = height(lab, host) or 0
    problems = (
        disagreements(lab, before[0].height, tip, [host])
        + find_double_signing(lab)
        + find_blocked_intake(lab)
        + _wait_for_handovers(lab)
    )
    for old, new in zip(before, blocks(lab, host, before[0].height, before[-1].height), strict=True):
        if old != new:
            problems.append(f"block {old.height} is not what it was")
    if leading := leaders(lab):
        problems.append(f"leaders: {leading}")
    unit = lab.layout.unit
    output = machine.execute(host, ["systemctl", "cat", f"{unit}.service"]).stdout
    if own_unit and "evnode-ha" in output:
        problems.append("node-1's unit is not the operator's own")
    if mode(lab, host) not in (None, "single"):
        problems.append(f"node-1 is in mode {mode(lab, host)}")
    for other in others:
        if mode(lab, other) == "raft":
            problems.append(f"{other.name} is in mode raft")
        if not cluster and produced(lab, other):
            problems.append(f"{other.name} has made blocks")
    for member in lab.hosts:
        if (machine.root(member) / f"run/evnode-ha/{unit}/frozen").exists():
            problems.append(f"{member.name} is frozen")
    return problems
