# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a restore may start, and whether the restored node may produce blocks."""

from __future__ import annotations

import re

from ...module_utils._backup.manifest import BackupError
from ...module_utils._types.backup import DaScan, Sync
from ...module_utils._types.mode import Mode
from .._run.registered import Result
from .._run.results import reason_of
from .._run.run import Run

_RISKS = ("da", "full_nodes", "halt")
_IGNORED_HEADER = re.compile(r"header_([0-9]{1,30})_at_([0-9]{1,30})")


def read_ignored_headers(run: Run) -> dict[str, tuple[int, int]]:
    """Return the block and the DA height of each header in ``evnode_restore_accept_fork``. Raises BackupError."""
    headers = {}
    for value in run.settings.get("evnode_restore_accept_fork"):
        if found := _IGNORED_HEADER.fullmatch(value):
            headers[value] = int(found[1]), int(found[2])
        elif value not in _RISKS:
            raise BackupError(
                f"evnode_restore_accept_fork contains {value!r}, but takes only {', '.join(_RISKS)} and "
                "header_<block>_at_<DA height>. Correct it, and run again"
            )
    return headers


def refuse_other_nodes(run: Run) -> None:
    """Raise BackupError if a reachable host produces blocks, could start to, or belongs to the cluster."""
    for name in run.names:
        host = run.results.get(Result.RESTORE_SURVEY, name) or {}
        is_target = name == run.sequencer
        if not is_target and host.get("unreachable"):
            continue
        if reason := reason_of(host):
            raise BackupError(f"Cannot tell whether {name} runs a node: {reason}. Fix this, and run again")
        if host["mode"] in (Mode.RAFT, Mode.LOST):
            raise BackupError(
                f"{name} still belongs to the cluster, and its blocks may be newer than the backup. Recover from it "
                "instead (docs/troubleshoot/outage.md#quorum-lost), or wipe that host"
            )
        # The host itself decides whether its unit is that of an interrupted restore.
        has_unit = not is_target and host["mode"] in (Mode.SINGLE, Mode.UNMANAGED)
        if producers := [*host["producers"], *(["the node's unit"] if has_unit else [])]:
            raise BackupError(
                f"{name} has a node that can produce blocks: {', '.join(producers)}. A second sequencer would "
                "double-sign. Stop that node and remove it, or keep it as the sequencer instead of restoring"
            )


def is_scanned(scan: DaScan) -> bool:
    return scan["error"] is None and scan["head"] is not None and scan["next_height"] > scan["head"]


def da_problem(sync: Sync) -> str | None:
    """Return why the node is not known to have every block that is on the DA layer."""
    scan = sync["da"]
    if scan["highest_block"] > sync["height"]:
        return (
            f"the DA layer has a header of block {scan['highest_block']} at DA height {scan['found_at']}, and the node "
            "has not reached that block"
        )
    if not is_scanned(scan):
        return f"the DA layer was not read from DA height {scan['next_height']} on: {scan['error'] or 'timeout'}"
    return None


def nodes_ahead(sync: Sync) -> list[str]:
    return [
        f"{node['address']} is at height {node['height']}"
        for node in sync["full_nodes"]
        if (node["height"] or 0) > sync["height"]
    ]


def _describe_scan(scan: DaScan) -> str:
    read = f"read up to its head, DA height {scan['head']}"
    if not scan["unreadable_blobs"]:
        return f"{read}, and has no later block"
    return (
        f"{read}. It has no readable later block, but {scan['unreadable_blobs']} unreadable blob(s): a stranger's, or "
        "blocks in a newer format. Check that evnode_program is the last binary that the chain ran"
    )


def describe_sync(run: Run, sync: Sync) -> list[str]:
    """Return what the operator needs to confirm the height."""
    full_nodes = [
        f"{node['address']} "
        + (f"agrees, at height {node['height']}" if node["height"] else f"FAILED: {node['error']}")
        for node in sync["full_nodes"]
    ]
    unreachable = list(run.results.parts(Result.RESTORE_SURVEY, lambda each: each["unreachable"]))
    ignored = read_ignored_headers(run).values()
    block_hash = f" (hash {sync['hash']})" if sync["hash"] else ""
    return [
        f"{run.sequencer} runs as a full node at height {sync['height']}{block_hash}.",
        f"  DA layer      {da_problem(sync) or _describe_scan(sync['da'])}",
        *(f"  Ignored       the header of block {block} at DA height {da_height}" for block, da_height in ignored),
        *(f"  Full node     {line}" for line in full_nodes or ["none in evnode_restore_full_nodes"]),
        *([f"  Unreachable   {', '.join(unreachable)}"] if unreachable else []),
    ]


def require_confirmation(run: Run, sync: Sync, signer_address: str | None, halt_height: int = 0) -> None:
    """Raise BackupError unless block production may start at this height."""
    height, accepted = sync["height"], run.settings.get("evnode_restore_accept_fork")
    waiting = f"{run.sequencer} keeps running as a full node, and produces no blocks."
    if ahead := nodes_ahead(sync):
        raise BackupError(
            f"The restored node is at height {height}, but the full node {', and '.join(ahead)}. Add that node's P2P "
            f"address to evnode_extra_peers, and run again. {waiting}"
        )
    if signer_address and sync["next_proposer"] not in (None, signer_address):
        raise BackupError(
            f"The next block needs the proposer {sync['next_proposer']!r}, but the signing key has the address "
            f"{signer_address}. Put the current key into evnode_restore_secrets. {waiting}"
        )
    risks, ignored = {}, list(read_ignored_headers(run))
    if problem := da_problem(sync):
        risks["da"] = f"The node may lack published blocks: {problem}. Check the DA node, and run again."
    if sync["da"]["highest_block"] > height:
        header = f"header_{sync['da']['highest_block']}_at_{sync['da']['found_at']}"
        risks["da"] += (
            " Anyone can publish a header, and its signature was not verified. If you have found that this one is "
            f"forged, add -e evnode_restore_accept_fork={','.join([*accepted, header])} to ignore only that header."
        )
    if not any(node["height"] for node in sync["full_nodes"]):
        risks["full_nodes"] = (
            "No full node confirmed the height, and full nodes can have blocks that were never published. Set "
            "evnode_restore_full_nodes to their RPC addresses, and run again. If none has survived, see "
            "docs/operate/backup.md#without-a-full-node."
        )
    if height < halt_height:
        risks["halt"] = (
            f"The chain was halted after block {halt_height}, which the node has not reached. Use the backup of a "
            "member that has this block, or add a full node that has it to evnode_extra_peers."
        )
    if unaccepted := [text for name, text in risks.items() if name not in accepted]:
        raise BackupError(
            f"{' '.join(unaccepted)} To risk signing heights above {height} a second time, which forks the chain, add "
            f"-e evnode_restore_accept_fork={','.join([*ignored, *risks])}. {waiting}"
        )
    confirmed = run.settings.get("evnode_restore_height")
    if confirmed != height or not run.settings.get("evnode_restore_old_hosts_destroyed"):
        mismatch = f"The node is at height {height}, not at {confirmed}. " if confirmed not in (0, height) else ""
        raise BackupError(
            f"{mismatch}Confirmation required. Check that {height} is the chain's last block, and that no old member "
            f"can ever start again. Then run the same command with -e evnode_restore_height={height} "
            f"-e evnode_restore_old_hosts_destroyed=true. {waiting}"
        )
