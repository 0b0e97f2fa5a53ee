# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the execution clients: one per node, all with the same genesis, at the height of their nodes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._member.member import rewrite_for_member
from ...module_utils._node.client_flags import PERSISTENCE_FLAGS, REBUILD_BLOCK_FLAG, UNWIND_FLAG
from ...module_utils._node.flags import execution_client
from ...module_utils._node.host_address import contains_address
from ...module_utils._node.rpc import bare_hex
from ...module_utils._types.host_facts import ClientAnswer, ClientSource, HostFacts, NewClient, RethUnit
from ...module_utils._types.profile import Profile
from .._findings.finding import ALL, BLOCK, OK, WARN, Finding, declare_rule
from .._health.in_sync import EXECUTION_BEHIND, EXECUTION_SILENT
from .._run.addresses import endpoint, is_loopback
from .client import Clients
from .evidence import Evidence, size

# In blocks: client and node are not read at the same moment.
_MAX_LAG = 1
# Free space that has to remain after a copy.
_SPARE_BYTES = 2**30
# No flag or call shows whether a release saves its pool.
_RESTART = "restart the client while its pool is empty, because some releases do not save it"
_PERSIST = " ".join(f"--{flag} 0" for flag in PERSISTENCE_FLAGS)


EXECUTION_SHARED = declare_rule(
    "execution-shared",
    BLOCK,
    why="Two nodes that share an execution client halt each other. Members get the sequencer's flags, with the "
    "sequencer's address replaced by their own. A client on any other host would therefore be shared by all members.",
    evidence="the client's URLs in the sequencer's flags.",
    remedy="run an execution client on the sequencer's own host, and one on every new member",
)


def check_execution_clients(evidence: Evidence) -> Iterator[Finding]:
    """Check that every node has an execution client of its own, with the genesis of the sequencer's."""
    profile = evidence.sequencer
    sequencer_client = profile["execution"] if profile else None
    if not profile or not sequencer_client or not evidence.sequencers:
        return
    source = evidence.sequencers[0]
    urls = {str(sequencer_client[key]) for key in ("eth_url", "engine_url")}
    own_address = next((member["address"] for member in evidence.members if member["name"] == source), "")
    shared = sorted(
        url for url in urls if not is_loopback(endpoint(url).hostname or "") and not contains_address(url, own_address)
    )
    if shared:
        expected = "a client on the sequencer's own host: members get the same URL, with their own address"
        listed = ", ".join(shared)
        message = f"The sequencer uses an execution client on another host ({listed}), which all members would share"
        yield EXECUTION_SHARED(source, expected, f"one at {listed}", message=message)
        return
    origin = evidence.sequencer_host
    expected_genesis = None
    if origin and origin["execution"] and origin["execution"]["height"] is not None:
        # A pruned client lacks block 0.
        expected_genesis = origin["execution"]["genesis_hash"] or bare_hex(sequencer_client["genesis_hash"])
    new_clients = evidence.options["clients"]
    is_copied = bool(evidence.options["execution_service"]) and not evidence.complete
    if is_copied:
        yield from _check_units(evidence, origin, new_clients)
    for name, host in evidence.answering.items():
        client = host["execution"]
        if client is None or client["height"] is None:
            if new_clients.source and name in new_clients.hosts:
                yield from _check_installation(name, new_clients.source, new_clients.hosts[name])
                continue
            if is_copied and (host["client"] or {}).get("half_copied"):
                # An interrupted run stopped this client. The next run completes the copy and starts it.
                continue
            url = rewrite_for_member(str(sequencer_client["eth_url"]), name, evidence.members)
            remedy = f"start an execution client with the chain's genesis on this host, listening at {url}"
            if new_clients.reason:
                remedy += f". This run cannot install it from {source}: {new_clients.reason}"
            reason = (client["reason"] if client else None) or "it was not queried"
            yield EXECUTION_SILENT(name, "an answer of its execution client", reason, remedy)
            continue
        yield from _check_client(evidence, profile, name, client, expected_genesis)
    yield from _check_flags(evidence, sequencer_client)
    yield from _check_jwt_secrets(evidence, profile["jwt_file"], new_clients)
    for name, host in evidence.answering.items():
        if reth := host.get("reth"):
            yield from _check_reth_flags(name, reth, evidence.severity_of_damage)
    yield from _warn_about_geth(evidence)


EXECUTION_GETH = declare_rule(
    "execution-geth",
    WARN,
    why="geth [fails the soak test](compatibility.md#tested-clients).",
    evidence="the client's response to `web3_clientVersion`.",
    remedy="use ev-reth, or expect stalls and restarts under load. See docs/reference/compatibility.md#tested-clients",
)


def _warn_about_geth(evidence: Evidence) -> Iterator[Finding]:
    clients = {name: client for name, host in evidence.answering.items() if (client := host["execution"])}
    names = [name for name, client in clients.items() if (client["version"] or "").startswith("Geth/")]
    if names:
        message = (
            f"The execution client on {', '.join(names)} is geth. It discards blocks when ev-node sends it an outdated "
            "head, and the node then stalls or exits"
        )
        yield EXECUTION_GETH(names[0] if len(names) == 1 else ALL, "ev-reth", "geth", message=message)


EXECUTION_ROLLBACK = declare_rule(
    "execution-rollback",
    BLOCK,
    WARN,
    why=f"ev-node at times sends its client an outdated head. Without `--{REBUILD_BLOCK_FLAG}`, reth 2.5 can answer "
    "`Too deep reorg`, and reth 1.8 and 2.2 cannot replace a former leader's uncommitted block. With "
    f"`--{UNWIND_FLAG}`, reth discards committed blocks, which can crash the node. It is a warning for an "
    "existing cluster, and for a reth that does not have the missing flag.",
    evidence="the command line in the unit of each host's reth, and the flags in its binary.",
    message="The execution client runs without {expected}, so it can reject its node's fork choice",
    remedy=f"add or remove that flag in the client's unit on every host that has one, and {_RESTART}",
)
EXECUTION_IN_MEMORY = declare_rule(
    "execution-in-memory",
    WARN,
    why="By default, reth keeps its newest blocks only in memory, and is behind its node after a crash.",
    evidence="the command line in the unit of each host's reth.",
    message="The execution client keeps its newest blocks only in memory ({found}). After a crash, it serves outdated "
    "nonces until it has caught up",
    remedy=f"set {_PERSIST} in the client's unit on every host that has one, and {_RESTART}",
)


def _check_reth_flags(name: str, reth: RethUnit, severity: str) -> Iterator[Finding]:
    """A joiner without a client gets the sequencer's flags, so the sequencer's result covers it."""
    flags, where = reth["flags"], f"the client's unit on every host that has one, and {_RESTART}"
    if REBUILD_BLOCK_FLAG not in flags:
        expected, remedy = f"--{REBUILD_BLOCK_FLAG}", f"add that flag to {where}"
        if reth["can_rebuild_block"]:
            yield EXECUTION_ROLLBACK(name, expected, "no such flag", remedy, severity=severity)
        else:
            remedy = f"upgrade the client to a version that has this flag. Then {remedy}"
            yield EXECUTION_ROLLBACK(name, expected, "a binary without that flag", remedy, severity=WARN)
    if UNWIND_FLAG in flags:
        message = f"The execution client runs with --{UNWIND_FLAG}, so it can discard committed blocks"
        remedy = f"remove that flag from {where}"
        expected = "a client that keeps its blocks"
        yield EXECUTION_ROLLBACK(name, expected, f"--{UNWIND_FLAG}", remedy, message=message, severity=severity)
    threshold, _buffer = PERSISTENCE_FLAGS
    delays = [f"--{flag} {flags[flag]}" for flag in PERSISTENCE_FLAGS if flags.get(flag, "0") != "0"]
    if delays or threshold not in flags:
        yield EXECUTION_IN_MEMORY(name, _PERSIST, " ".join(delays) or f"no --{threshold}")


EXECUTION_REFUSED = declare_rule(
    "execution-refused",
    BLOCK,
    why="The `provision` stage installs the sequencer's execution client on this host, and never overwrites existing "
    "files.",
    evidence="whether the client's binary, data directory, files or ports already exist or are in use on this host.",
    message="The execution client cannot be installed here: {found}",
    remedy="move the conflicting file or directory away, free the port, or install the execution client on this host "
    "manually",
)
EXECUTION_SPACE = declare_rule(
    "execution-space",
    BLOCK,
    why="The execution client's data is often larger than the block store.",
    evidence="the free space in the client's data directory. A new member whose client is installed or copied needs "
    "the size of the sequencer's client data plus 1 GiB. The source of a copy needs the size of a checkpoint plus 1 "
    "GiB.",
    message="Not enough disk space for the execution client. The run needs {expected}, but only {found} is available",
    remedy="free up disk space, or use a larger disk",
)
EXECUTION_NEW = declare_rule(
    "execution-new", OK, why="The host has no execution client, and the run can install the sequencer's."
)


def _check_installation(name: str, source: ClientSource, host: NewClient) -> Iterator[Finding]:
    """Report what prevents the provision stage from installing a client on this host."""
    for refusal in host["refused"]:
        yield EXECUTION_REFUSED(name, refusal["expected"], refusal["found"], refusal["remedy"])
    needed, free = int(source["bytes"]) + _SPARE_BYTES, host["free_bytes"]
    if free is not None and free < needed:
        yield EXECUTION_SPACE(name, f"{size(needed)} free at {source['directories'][0]}", size(free))
    elif not host["refused"]:
        yield EXECUTION_NEW(name, "an execution client, or room for it", f"room for {source['program']}")


EXECUTION_UNIT = declare_rule(
    "execution-unit",
    BLOCK,
    why="To copy an execution client's data, the collection must stop and start the client, and must know which "
    "files are specific to the host: locks, node keys and secrets.",
    evidence="the client's unit and command line on every member.",
    remedy="correct or remove evnode_execution_service, or set evnode_seed: follow to copy no data",
)
EXECUTION_KIND = declare_rule(
    "execution-kind",
    BLOCK,
    why="An execution client cannot read the data directory of a different client.",
    evidence="the binary in the client's unit.",
    message="This host runs {found}, which cannot read data copied from the sequencer's {expected}",
    remedy="install the same execution client on every member",
)


def _check_units(evidence: Evidence, origin: HostFacts | None, new_clients: Clients) -> Iterator[Finding]:
    """Check the clients whose data are copied: the same binary on all members, and enough free space."""
    source = (origin["client"] if origin else None) or {}
    for name, host in evidence.answering.items():
        client = host["client"] or {}
        if name in new_clients.hosts and client.get("reason"):
            continue  # the provision stage installs one before the copy
        # A joiner receives all data. The source of the copy only needs room for a temporary checkpoint.
        is_source = name in (evidence.seed_source, *evidence.sequencers)
        written = client.get("checkpoint_bytes") if is_source else source.get("bytes")
        needed = int(written or 0) + _SPARE_BYTES
        free = client.get("free_bytes")
        if not client or client.get("reason"):
            reason = str(client.get("reason") or "the unit was not inspected")
            service = evidence.options["execution_service"]
            expected = f"the unit {service}.service of a client whose data can be copied"
            message = f"The execution client's data cannot be copied using {service}.service: {reason}"
            yield EXECUTION_UNIT(name, expected, reason, message=message)
        elif source.get("kind") and client["kind"] != source["kind"]:
            yield EXECUTION_KIND(name, str(source["kind"]), str(client["kind"]))
        elif free is not None and free < needed:
            yield EXECUTION_SPACE(name, f"{size(needed)} free at {client['root']}", size(free))


EXECUTION_GENESIS = declare_rule(
    "execution-genesis",
    BLOCK,
    why="The execution client was initialized with the genesis of a different chain.",
    evidence="the hash of block 0, compared with that of the sequencer's client.",
    remedy="initialize this host's execution client with the sequencer's genesis file",
)
EXECUTION_AHEAD = declare_rule(
    "execution-ahead",
    BLOCK,
    why="A node rolls its execution client back to its own height without confirmation. The client may hold the only "
    "copy of those blocks.",
    evidence="the execution client of a new member has blocks, and its node has none.",
    message="The execution client is at height {found}, but the node has no blocks yet and would roll all of them back",
    remedy="move the client's data directory away, or empty it if you do not need these blocks",
)
EXECUTION_READY = declare_rule("execution-ready", OK, why="The execution client responds, and has the chain's genesis.")


def _check_client(
    evidence: Evidence, profile: Profile, name: str, client: ClientAnswer, expected_genesis: str | None
) -> Iterator[Finding]:
    genesis_hash = client["genesis_hash"]
    if expected_genesis and genesis_hash not in (None, expected_genesis):
        message = f"The execution client has genesis hash {genesis_hash}, but the sequencer's has {expected_genesis}"
        yield EXECUTION_GENESIS(name, f"a client of genesis {expected_genesis}", str(genesis_hash), message=message)
        return
    if evidence.complete:
        return
    height = client["height"] or 0
    if name in evidence.sequencers:
        node_height = profile["node"]["height"]
        if node_height is not None and height < int(node_height) - _MAX_LAG:
            remedy = "check the journals of the node and the execution client to see why blocks are not imported"
            message = f"The execution client is at height {height}, behind its node at {node_height}"
            expected = f"a client at {node_height}, like its node"
            yield EXECUTION_BEHIND(name, expected, str(height), remedy, message=message)
            return
    elif not evidence.answering[name]["home_has_blocks"] and height > 0:
        yield EXECUTION_AHEAD(name, "a client without blocks, like its node", str(height))
        return
    yield EXECUTION_READY(name, "a client of the chain's genesis", client["version"] or "unknown version")


EXECUTION_FLAGS = declare_rule(
    "execution-flags",
    BLOCK,
    why="A member with a different genesis hash or fee recipient computes a different state from the same block. "
    "With a different URL, its node would use an execution client that was not checked.",
    evidence="the member's `evnode_application_flags`, compared with the flags of the running sequencer.",
    message="The execution client settings in evnode_application_flags differ from the sequencer's. This member has "
    "{found}, but needs {expected}",
    remedy="use the sequencer's values in evnode_application_flags. Different values can fork the chain",
)


def _check_flags(evidence: Evidence, sequencer_client: Mapping[str, str | None]) -> Iterator[Finding]:
    """Check that ``evnode_application_flags`` of a member configure the execution client as on the sequencer."""
    for name, flags in evidence.options["application_flags"].items():
        if not flags or name in evidence.sequencers:
            continue
        member_client = execution_client([str(flag) for flag in flags]) or {}
        expected_client = {
            key: rewrite_for_member(str(value), name, evidence.members) for key, value in sequencer_client.items()
        }
        differing = {
            key: value
            for key, value in expected_client.items()
            if str(member_client.get(key)).lower() != str(value).lower()
        }
        if differing:
            expected = ", ".join(f"{key} {value}" for key, value in sorted(differing.items()))
            member_values = ", ".join(f"{key} {member_client.get(key)}" for key in sorted(differing))
            yield EXECUTION_FLAGS(name, expected, member_values)


JWT_DIFFERS = declare_rule(
    "jwt-differs",
    BLOCK,
    why="A new member gets the sequencer's JWT secret, and an execution client that was started with a different "
    "secret rejects it.",
    evidence="the response of the client's Engine API to a JWT created on the sequencer's host, and a keyed checksum "
    "of the secret file on both hosts.",
    message="The execution client rejects the sequencer's JWT secret: {found}",
    remedy="configure this host's execution client with the sequencer's JWT secret and restart it, or remove the "
    "secret file if it is unused",
)


def _check_jwt_secrets(evidence: Evidence, jwt_file: str | None, clients: Clients) -> Iterator[Finding]:
    """Check that no member holds another JWT secret. The secrets stay on the hosts."""
    for name, client in clients.unusable.items():
        for refusal in client["refused"]:
            issue = JWT_DIFFERS if refusal["is_unauthorized"] else EXECUTION_SILENT
            yield issue(name, refusal["expected"], refusal["found"], refusal["remedy"])
    sequencer_mark = evidence.sequencer_host["jwt_mark"] if evidence.sequencer_host else None
    for name, host in evidence.answering.items():
        if name in clients.unusable:
            continue
        member_mark = host["jwt_mark"]
        if sequencer_mark and member_mark and member_mark != sequencer_mark:
            remedy = (
                "configure this host's execution client with the sequencer's secret and restart it, or remove "
                f"{jwt_file} if it is unused"
            )
            expected = f"the sequencer's secret in {jwt_file}, or none yet"
            message = f"The JWT secret in {jwt_file} differs from the sequencer's, and would be overwritten"
            yield JWT_DIFFERS(name, expected, "a different secret", remedy, message=message)
