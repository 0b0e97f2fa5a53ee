# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the data on joiners, and of nodes that run outside of the members' units."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils._types.host_facts import HostFacts
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from ...module_utils._types.strays import StrayReport
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._health.strays import check_second_nodes
from .evidence import Evidence
from .execution import JWT_DIFFERS, check_execution_clients

OLD_MEMBER = declare_rule(
    "old-member",
    WARN,
    why="The host was a member of a cluster that no longer exists, and was offline when that cluster was dissolved.",
    evidence="the mode of the host.",
    message="This host is still configured as a member of a cluster that no longer exists",
    remedy="no action is needed. The sync stage reconfigures it as a follower",
)
UNIT_NAME_TAKEN = declare_rule(
    "unit-name-taken",
    BLOCK,
    why="A new member's unit gets the same name as the sequencer's, and this host already has a unit with that name.",
    evidence="the units known to systemd.",
    remedy="remove that unit if it is not needed, or use a different host",
)
HALF_COPIED = declare_rule(
    "half-copied",
    BLOCK,
    why="A copy to this host was interrupted. An incomplete block store may open normally although blocks are missing.",
    evidence="the marker file that exists while a copy is in progress.",
    message="An interrupted copy left incomplete data in {found}",
    remedy="run again with evnode_seed: copy, or empty the affected directories and remove the marker file .copying "
    "that the check result shows",
)


def check_joiners(evidence: Evidence) -> Iterator[Finding]:
    """Check that a joiner is empty, or holds only what an earlier run of this collection left there."""
    if evidence.complete:
        return
    profile, origin = evidence.sequencer, evidence.sequencer_host
    unit = profile["unit"] if profile else None
    for name in evidence.joiners:
        host = evidence.answering.get(name)
        if host is None:
            continue
        mode = host["mode"]
        foreign = mode in (None, Mode.UNMANAGED)
        if mode == Mode.RAFT and (evidence.migrated or evidence.options["state"] == "unknown"):
            continue  # a member that stays, or one of a cluster whose state could not be read
        if mode == Mode.RAFT:
            yield OLD_MEMBER(name, "a host that is not a member", "a member of a former cluster")
        if foreign and host["unit_exists"]:
            state = "running" if host["unit_active"] else "stopped"
            message = f"This host already has a {state} {unit}.service. The new member needs that name"
            yield UNIT_NAME_TAKEN(name, "no unit with the sequencer's name", f"a {state} unit", message=message)
        if host["half_copies"] and evidence.options["seed"] == "follow":
            copy_mark = f"/var/lib/evnode-ha/{unit}/.copying"
            remedy = f"run again with evnode_seed: copy, or empty these directories and remove {copy_mark}"
            yield HALF_COPIED(name, "no interrupted copy", ", ".join(host["half_copies"]), remedy)
        yield from _check_home(name, host, profile, foreign=foreign, copies=bool(evidence.seed_source))
        yield _check_binary(name, host, profile)
        if origin:
            yield from _check_environment_files(name, host, origin)


SEQUENCER_PRUNED = declare_rule(
    "sequencer-pruned",
    BLOCK,
    why="A new member without blocks cannot sync from a peer that has pruned the first block. It would follow only "
    "through the DA layer, and be too late for the cutover.",
    evidence="the last pruned height that the sequencer reports.",
    message="The sequencer has pruned {found}, so new members cannot fetch the chain from it",
    remedy="set evnode_seed: copy. In a running cluster, also set evnode_seed_from to a follower",
)
CLIENT_HISTORY_PRUNED = declare_rule(
    "client-history-pruned",
    BLOCK,
    why="A new execution client executes all blocks from the block store, which is impossible after they were pruned.",
    evidence="the last pruned height that the sequencer reports, and the execution client's unit on each host.",
    message="The sequencer has pruned {found}",
    remedy="run the same client in a unit of the same name on every host, with all its data in --datadir. If that unit "
    "exists but was not found, set evnode_execution_service",
)


def check_pruned_history(evidence: Evidence) -> Iterator[Finding]:
    """Check that the new members do not need blocks that the sequencer has pruned."""
    profile = evidence.sequencer
    pruned_height = profile["node"]["pruned_height"] if profile else None
    if not profile or not pruned_height or evidence.complete:
        return
    # For a joiner that has blocks, the sync stage checks that it can continue from them.
    hosts = [evidence.answering.get(name) for name in evidence.options["joining"]]
    if all(host is None or host["home_has_blocks"] for host in hosts):
        return
    sequencer, found = next(iter(evidence.sequencers), "all"), f"its blocks up to {pruned_height}"
    if not evidence.seed_source:
        yield SEQUENCER_PRUNED(sequencer, "all blocks, or evnode_seed: copy", found)
    elif profile["execution"] and not evidence.options["execution_service"]:
        problem = evidence.options["client_copy_problem"]
        found += f", so new members need a copy of its execution client's data, but {problem}"
        yield CLIENT_HISTORY_PRUNED(sequencer, "all blocks, or a client whose data can be copied", found)


DIRECTORY_REFUSED = declare_rule(
    "directory-refused",
    BLOCK,
    why="The service account must own the node's home with all its contents, the block store and the Raft directory. "
    "The collection changes the owner of an existing root-owned directory only if it is empty and is not a system "
    "directory. On the sequencer, the service account or root must be able to replace `evnode.yaml`.",
    evidence="owners, modes and symlinks of these directories and their parents.",
    message="A directory cannot be used for the node: {found}",
    remedy="change the directory's owner to the service account, move the directory away, or configure a different one",
)
FILE_REFUSED = declare_rule(
    "file-refused",
    BLOCK,
    why="The collection does not replace a key file that belongs to another account. It installs the binary only if "
    "all parent directories are writable by root alone, because another account could otherwise replace the binary.",
    evidence="owners and modes of these files and their parent directories on each new member.",
    message="A file cannot be installed on this host: {found}",
    remedy="move the existing file away or change its owner to the service account, and make the binary's parent "
    "directories writable by root only",
)


def check_paths(evidence: Evidence) -> Iterator[Finding]:
    """Check that the node's directories and files can be created on a new member, as the provision stage does."""
    for name, host in evidence.answering.items():
        for refusal in host.get("refused_directories") or []:
            yield DIRECTORY_REFUSED(name, refusal["expected"], refusal["found"], refusal["remedy"])
        for refusal in host.get("refused_files") or []:
            if not _is_about_another_jwt_secret(evidence, name, refusal["path"]):
                yield FILE_REFUSED(name, refusal["expected"], refusal["found"], refusal["remedy"])


def _is_about_another_jwt_secret(evidence: Evidence, name: str, path: str | None) -> bool:
    """Return whether a refusal concerns a file that ``jwt-differs`` already tells the operator to replace."""
    jwt_file = evidence.sequencer["jwt_file"] if evidence.sequencer else None
    return (
        path is not None
        and path == jwt_file
        and any((result.id, result.member) == (JWT_DIFFERS.id, name) for result in check_execution_clients(evidence))
    )


def check_stray_nodes(evidence: Evidence) -> Iterator[Finding]:
    """Check that no node outside of the members' units can produce blocks during the handover."""
    chain_id = evidence.chain_id or ""
    hosts: dict[str, StrayReport] = {
        name: {"strays": host["strays"] or [], "chain_id": chain_id} for name, host in evidence.answering.items()
    }
    remedy = "stop that process and disable whatever starts it, or it can cause a split brain"
    if evidence.problem_ids & {"rpc-silent", "chain-stalled"}:
        remedy = "find out which of the two nodes produces the chain's blocks before you stop either"
    yield from check_second_nodes(hosts, "node of this chain", remedy)


OTHER_CHAIN = declare_rule(
    "other-chain",
    BLOCK,
    why="The node's home directory contains a different chain.",
    evidence="the checksum of the genesis file in the home.",
    remedy="move the node's home directory away on this host",
)
UNKNOWN_CHAIN = declare_rule(
    "unknown-chain",
    BLOCK,
    why="The node's home directory contains blocks but no genesis file, so their chain is unknown.",
    evidence="the contents of the home.",
    remedy="move the node's home directory away on this host",
)
HOME_IN_USE = declare_rule(
    "home-in-use",
    WARN,
    why="The node's home directory already contains blocks of this chain. They are kept, and the new member syncs "
    "from there, unless the block store is copied.",
    evidence="the contents of the home.",
    remedy="no action is needed. To sync this host from scratch instead, move the directory away",
)
HOME = declare_rule("home", OK, why="The new member's home directory contains no other chain.")


def _check_home(
    name: str, host: HostFacts, profile: Profile | None, *, foreign: bool, copies: bool
) -> Iterator[Finding]:
    genesis, sequencer_genesis = host["home_genesis_sha256"], profile["genesis_sha256"] if profile else None
    home = (profile["home"] if profile else None) or "the home"
    if genesis and sequencer_genesis and genesis != sequencer_genesis:
        other_genesis = f"a different genesis (chain {host['home_chain_id'] or 'unknown'})"
        message = f"{home} belongs to another chain: it has {other_genesis}"
        remedy = f"move {home} away on this host"
        yield OTHER_CHAIN(name, f"no other chain in {home}", other_genesis, remedy, message=message)
    elif host["home_has_blocks"] and not genesis:
        remedy = f"move {home} away on this host"
        message = f"{home} contains blocks but no genesis file, so it is unknown which chain they belong to"
        yield UNKNOWN_CHAIN(name, f"no other chain in {home}", "blocks without a genesis", remedy, message=message)
    elif host["home_has_blocks"] and foreign:
        outcome = "The copy replaces them" if copies else "They are kept, and the sync continues from there"
        message = f"{home} already contains blocks of this chain. {outcome}"
        yield HOME_IN_USE(name, f"an empty {home}", "blocks of this chain", message=message)
    else:
        yield HOME(name, f"no other chain in {home}", "none")


BINARY_DIFFERS = declare_rule(
    "binary-differs",
    BLOCK,
    why="All members must run the same version, because the formats of state, headers and Raft messages change "
    "between versions.",
    evidence="the checksum of the binary.",
    remedy="remove the binary on this host. The provision stage then copies the sequencer's binary",
)
BINARY = declare_rule("binary", OK, why="The new member has the sequencer's binary, or none yet.")


def _check_binary(name: str, host: HostFacts, profile: Profile | None) -> Finding:
    checksum, sequencer_checksum = host["binary_sha256"], profile["binary_sha256"] if profile else None
    binary = (profile["binary"] if profile else None) or "the binary"
    if checksum and sequencer_checksum and checksum != sequencer_checksum:
        remedy = f"remove {binary} on this host. The provision stage then copies the sequencer's binary"
        expected = f"{binary} with checksum {str(sequencer_checksum)[:12]} or none"
        message = f"{binary} differs from the sequencer's binary (SHA-256 {checksum:.12}, not {sequencer_checksum:.12})"
        return BINARY_DIFFERS(name, expected, str(checksum)[:12], remedy, message=message)
    return BINARY(name, f"the sequencer's {binary} or none", "equal" if checksum else "none yet")


ENVIRONMENT_FILE_DIFFERS = declare_rule(
    "environment-file-differs",
    BLOCK,
    why="New members get the sequencer's environment files. An existing file with other contents, such as "
    "`/etc/environment`, is never overwritten.",
    evidence="the contents of each `EnvironmentFile=` of the sequencer's unit, on both hosts.",
    remedy="make the file identical on both hosts, or give the sequencer's unit its own environment file",
)


def _check_environment_files(name: str, host: HostFacts, origin: HostFacts) -> Iterator[Finding]:
    member_marks = host["environment_files"]
    for path, sequencer_mark in origin["environment_files"].items():
        if member_marks.get(path) and member_marks[path] != sequencer_mark:
            expected = f"the sequencer's {path}, or none" if sequencer_mark else f"no {path}, as on the sequencer"
            difference = "differs from the sequencer's" if sequencer_mark else "exists here, but not on the sequencer"
            message = f"The environment file {path} {difference}"
            yield ENVIRONMENT_FILE_DIFFERS(name, expected, "different contents", message=message)


RAFT_DIR_EMPTY = declare_rule("raft-dir-empty", OK, why="The Raft directory is empty.")
RAFT_DIR_SEALED = declare_rule(
    "raft-dir-sealed", OK, why="The Raft directory contains only what this collection wrote."
)
RAFT_DIR_NOT_EMPTY = declare_rule(
    "raft-dir-not-empty",
    BLOCK,
    why="With Raft state from another cluster, a member either cannot start or helps to elect a leader with an "
    "outdated block store.",
    evidence="the contents of the directory, and the collection's record of what it wrote there.",
    remedy="find out which cluster the data belongs to. If none uses it, move the Raft directory away and run "
    "preflight again",
)


def check_raft_dirs(evidence: Evidence) -> Iterator[Finding]:
    """Check that no member holds the Raft log of another cluster."""
    if evidence.complete:
        return
    for name, host in evidence.answering.items():
        if evidence.options["state"] == "replace" and name not in evidence.options["joining"]:
            continue  # already a member of this cluster, whose Raft log it holds
        entries = host["raft_dir_entries"] or []
        raft_dir = str(evidence.options["raft_dir"] or "the Raft directory")
        if not entries:
            yield RAFT_DIR_EMPTY(name, f"an empty {raft_dir}", "empty or absent")
        elif host["sealed"]:
            yield RAFT_DIR_SEALED(name, f"an empty {raft_dir}, or one that this collection sealed", "sealed")
        else:
            remedy = (
                f"find out which cluster the data belongs to. If none uses it, move {raft_dir} away on this host "
                "and run preflight again"
            )
            entry_names = ", ".join(str(entry) for entry in entries[:4])
            message = f"Unexpected Raft data in {raft_dir}: {entry_names}"
            yield RAFT_DIR_NOT_EMPTY(name, f"an empty {raft_dir}", entry_names, remedy, message=message)
