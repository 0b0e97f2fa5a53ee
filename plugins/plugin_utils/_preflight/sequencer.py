# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the sequencer: its unit, signer and settings."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils._system.host_port import host_of
from ...module_utils._types.host_facts import KmsAccess
from ...module_utils._types.profile import Profile
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._run.addresses import is_loopback
from .._run.running_nodes import value
from .evidence import Evidence
from .sequencer_problems import findings_of

# Not reported for a cluster: it may have lost its quorum, or be half started, and the run is there to repair it.
_SINGLE_SEQUENCER_ONLY = frozenset(
    {"raft-already-on", "unit-inactive", "rpc-silent", "chain-stalled", "block-time-missed"}
)


_NOT_TESTED: KmsAccess = {"readable": None, "user": "", "command": "", "reason": None}


SEQUENCER_UNREAD = declare_rule(
    "sequencer-unread",
    BLOCK,
    why="Every member's configuration is derived from the running sequencer.",
    evidence="the error message of the task that inspects the sequencer's unit, process and files.",
    message="The sequencer's configuration could not be read: {found}",
    remedy="fix the reported error, then run preflight again",
)
SEQUENCER = declare_rule(
    "sequencer", OK, why="Nothing in the sequencer's unit, files or settings prevents a migration."
)


def check_sequencer(evidence: Evidence) -> Iterator[Finding]:
    """Check that the sequencer can be migrated."""
    name = evidence.sequencers[0] if evidence.sequencers else "the sequencer"
    profile = evidence.sequencer
    if not profile:
        # A host that was not read at all, or is missing in the inventory, has a result already.
        if name in evidence.answering:
            reason = str(evidence.options["unread"] or "nothing was read")
            yield SEQUENCER_UNREAD(name, "a readable sequencer", reason)
        return
    overrides = evidence.options["overrides"]
    problems = findings_of(profile, name)
    for problem in problems:
        if problem.id in _SINGLE_SEQUENCER_ONLY and evidence.migrated:
            continue
        if problem.id == "catchup-timeout" and str(overrides.get("node.catchup_timeout", "")) in ("0", "0s"):
            continue
        if problem.id == "da-address-missing" and overrides.get("da.address"):
            continue
        yield problem
    if not problems:
        wrapper, binary = profile["wrapper"], profile["binary"]
        without = f"; members start {binary} without {wrapper}" if wrapper else ""
        yield SEQUENCER(name, "a sequencer that can be migrated", f"it can{without}")
    if any(problem.id in ("other-program", "ev-abci") for problem in problems):
        return  # signer and settings are those of another kind of binary
    yield from _check_signer(evidence, profile, name)
    yield from _check_settings(evidence, profile, name)


SIGNER_IS_PROPOSER = declare_rule("signer-is-proposer", OK, why="The key is the one that signs the chain's blocks.")
SIGNER_LOCKED = declare_rule(
    "signer-locked",
    BLOCK,
    why="The signing key cannot be decrypted with the passphrase, so no member could start.",
    evidence="an attempt to open the key with the node's own binary, in a separate process.",
    message="The signing key could not be opened with its passphrase, so no member could start: {found}",
    remedy="correct passphrase_file or signer_path in evnode_overrides",
)
SIGNER_OPENS = declare_rule("signer-opens", OK, why="The passphrase opens the signing key.")


def _check_signer(evidence: Evidence, profile: Profile, name: str) -> Iterator[Finding]:
    signer = profile["signer"]
    proposer, address = profile["proposer_address"], signer["address"]
    if signer["type"] == "kms":
        yield from _check_kms(evidence)
    elif address and address == proposer:
        yield SIGNER_IS_PROPOSER(name, f"a signer of address {proposer}", "it is")
    host = evidence.answering.get(name)
    if host and host.get("signer_problem"):
        yield SIGNER_LOCKED(name, "a passphrase that opens the signer", str(host["signer_problem"]))
    elif host and host.get("signer_address"):
        yield SIGNER_OPENS(name, "a passphrase that opens the signer", "it does")


KMS_READ = declare_rule("kms-read", OK, why="This host can read the public key from the KMS.")
KMS_REFUSED = declare_rule(
    "kms-refused",
    BLOCK,
    WARN,
    why="A node cannot start without access to its key. This is only a warning if the same command does not succeed "
    "on the sequencer either, because the node may have credentials that the command lacks.",
    evidence="`aws kms get-public-key` or `gcloud kms keys versions get-public-key`, run as the service account, or "
    "as `nobody` if that account does not exist yet or is root. The permission to sign is not tested.",
    message="This host cannot read the chain's public key from the KMS: {found}",
    remedy="grant this host permission to read the public key and to sign before the migration",
)
SIGNER_IN_KMS = declare_rule(
    "signer-in-kms",
    WARN,
    why="The signing key is in a KMS, so each member needs its own access to it. That access could not be tested on "
    "this host.",
    evidence="`signer.signer_type`. The test needs `aws` or `gcloud` on the host, and supports no other provider.",
    message="The signing key is in a KMS, and this host's access to it was {found}",
    remedy="grant this host permission to read the public key and to sign, and test that manually",
)


def _check_kms(evidence: Evidence) -> Iterator[Finding]:
    # The node may have credentials that the tool lacks, from its unit for example. The tool then fails on the
    # sequencer's host too, and a failure on a member is only a warning.
    origin = evidence.sequencer_host
    tool_works = origin and "kms" in origin and origin["kms"]["readable"]
    expected = "permission to read the chain's public key from the KMS, and to sign"
    for name, host in evidence.answering.items():
        attempt = host.get("kms", _NOT_TESTED)
        attempted_command = f"as {attempt['user']}: {attempt['command']}"
        if attempt["readable"]:
            yield KMS_READ(name, expected, "the public key was read")
        elif attempt["readable"] is False:
            remedy = f"grant this host access to the key before the migration. The test ran {attempted_command}"
            yield KMS_REFUSED(name, expected, str(attempt["reason"]), remedy, severity=BLOCK if tool_works else WARN)
        else:
            remedy = f"grant this host access to the key, and test it manually {attempted_command}"
            failure = f"not tested: {attempt['reason'] or 'no answer'}"
            yield SIGNER_IN_KMS(name, expected, failure, remedy)


RAFT_PORT_CLASH = declare_rule(
    "raft-port-clash",
    BLOCK,
    why="The node cannot use one port for two purposes, and would exit at startup.",
    evidence="the sequencer's `p2p.listen_address` and `rpc.address`, compared with `evnode_raft_port` and the next "
    "port.",
    remedy="set evnode_raft_port so that it and the next port are unused",
)
NAMESPACE_UNKNOWN = declare_rule(
    "namespace-unknown",
    WARN,
    why="The running node did not report its DA namespaces, so they could not be compared with its settings.",
    evidence="the node's RPC.",
    message="The node did not report its DA namespaces, so they could not be checked",
    remedy="make sure that the node responds at its RPC address, then run preflight again",
)
BLANKS_IN_PEERS = declare_rule(
    "blanks-in-peers",
    WARN,
    why="The node silently ignores a peer whose address contains whitespace.",
    evidence="`p2p.peers`.",
    message="p2p.peers contains whitespace, and the node silently ignores such entries: {found}",
    remedy="remove the whitespace from p2p.peers",
)
PENDING_LIMIT = declare_rule(
    "pending-limit",
    WARN,
    why="A header is pending until it has been submitted to the DA layer. A leader with more pending headers than "
    "this limit produces no blocks, and a member that synced as a follower counts all of its headers as pending.",
    evidence="`node.max_pending_headers_and_data`.",
    message="node.max_pending_headers_and_data is {found}. A new leader with more pending headers (not yet submitted "
    "to the DA layer) than that produces no blocks",
    remedy="increase the limit, or set it to 0 (no limit) until the cluster has submitted all headers to the DA layer",
)
RPC_EXPOSED = declare_rule(
    "rpc-exposed",
    WARN,
    why="The node's RPC has no authentication.",
    evidence="`rpc.address`.",
    message="The node's RPC listens on {found} and has no authentication",
    remedy="bind rpc.address to loopback, or restrict the port in your firewall",
)


def _check_settings(evidence: Evidence, profile: Profile, name: str) -> Iterator[Finding]:
    ports, problem_ids = profile["ports"], evidence.problem_ids
    raft_ports = [evidence.options["raft_port"], evidence.options["handover_port"]]
    for owner in ("p2p", "rpc"):
        if ports.get(owner) is not None and ports[owner] in raft_ports:
            message = f"Port {ports[owner]} is needed for Raft, but it is already the node's {owner.upper()} port"
            yield RAFT_PORT_CLASH("all", f"two Raft ports beside the {owner} port", str(ports[owner]), message=message)
    namespaces = profile["namespaces"]
    answers = profile["node"]["height"] is not None
    if answers and not namespaces["header"] and "namespace-missing" not in problem_ids and not evidence.migrated:
        yield NAMESPACE_UNKNOWN(name, "the DA namespaces in use", "not reported")
    peers = str(value(profile, "p2p.peers") or "")
    if re.search(r"\s", peers):
        yield BLANKS_IN_PEERS(name, "p2p.peers without blanks", repr(peers))
    limit = str(value(profile, "node.max_pending_headers_and_data") or "0")
    if limit not in ("0", ""):
        yield PENDING_LIMIT(name, "no limit of pending headers", limit)
    yield from _check_forced_inclusion(evidence, profile, name)
    rpc = host_of(str(value(profile, "rpc.address") or ""))
    if rpc and not is_loopback(rpc):
        yield RPC_EXPOSED(name, "an RPC on loopback", rpc)


FORCED_INCLUSION = declare_rule(
    "forced-inclusion",
    BLOCK,
    WARN,
    why="A member that becomes the leader again first reads every DA height since it was last the leader, one per "
    "block time, and produces no blocks until it is done. After a day this takes hours. If the DA layer's block time "
    "is not longer than the chain's, it never finishes. The same applies to the original sequencer after a rollback. "
    "A full node that keeps the setting may reject the blocks of a cluster that does not have it. "
    "It is a warning for an existing cluster, and with `evnode_accept_forced_inclusion`.",
    evidence="`da.forced_inclusion_namespace`, `node.block_time` and `da.block_time`.",
    remedy="remove da.forced_inclusion_namespace from all nodes of the chain, including full nodes. Or accept this "
    "downtime after a failover or a rollback with evnode_accept_forced_inclusion: true in the inventory",
)


def _check_forced_inclusion(evidence: Evidence, profile: Profile, name: str) -> Iterator[Finding]:
    """Report that forced inclusion is on.

    A member that becomes leader again first reads every DA height since it last led, and produces no blocks until then.
    """
    key = "da.forced_inclusion_namespace"
    if not evidence.options["overrides"].get(key, value(profile, key)):
        return
    block_s = float(profile["block_time_s"] or 1.0)
    da_block_s = float(profile["da_block_time_s"] or 1.0)
    # It reads one DA height per block time, while DA adds new ones.
    hours = 24 * block_s / (da_block_s - block_s) if da_block_s > block_s else None
    delay = "never resumes block production" if hours is None else f"produces no blocks for {hours:.1f} hours"
    consequence = (
        f"{key} is set. A member that becomes the leader again after a day {delay} (block time {block_s:g} s, "
        f"DA block time {da_block_s:g} s)"
    )
    expected = "block production that continues after a failover"
    if evidence.accepts_forced_inclusion:
        remedy = "plan for this downtime after a failover or a rollback"
        yield FORCED_INCLUSION(name, expected, consequence, remedy, severity=WARN)
    else:
        yield FORCED_INCLUSION(name, expected, consequence, severity=evidence.severity_of_damage)
