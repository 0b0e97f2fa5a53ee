# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that every member could publish to the DA layer as the leader, and read it back as a follower."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils._node import da_client
from ...module_utils._types.da import DaAccess, DaProgress
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._findings.typed_command import typed_command
from .._health.da_access import DA_ACCESS, MANUAL, access_problem, unchecked
from .._health.da_request_size import check_request_size
from .evidence import DA, Evidence

_FROZEN = "would never advance, so it could not prune blocks"

DA_NETWORK_DIFFERS = declare_rule(
    "da-network-differs",
    BLOCK,
    WARN,
    why="A member whose DA node belongs to another network would publish where no full node reads.",
    evidence="the chain ID in the latest header of each member's DA node.",
    remedy="start this member's DA node with the same --p2p.network as the sequencer's, or correct da.address",
)
DA_START_HEIGHT = declare_rule(
    "da-start-height",
    BLOCK,
    WARN,
    OK,
    why="A follower reads the DA layer from `da.start_height`, or else from `da_start_height` in the genesis, and "
    "retries a height that it cannot get forever. Its DA-included height, on which pruning depends, then "
    "never advances. Celestia refuses height 0, and its nodes keep about seven days by default.",
    evidence="`header.GetByHeight` from each member.",
    remedy=f"set da.start_height as printed, or use a DA node that keeps all heights. See {MANUAL}#retention",
)
DA_START_LATE = declare_rule(
    "da-start-late",
    WARN,
    why="The DA-included height advances one block at a time, so a member that skips DA heights with blocks that it "
    "has not seen included stays behind for good.",
    evidence="the start height, compared with the DA height of the chain's first block, or with a copied block "
    "store, of the latest included one.",
    remedy=f"set da.start_height as printed, or use a DA node that keeps all heights. See {MANUAL}#retention",
)
DA_NO_WEBSOCKET = declare_rule(
    "da-no-websocket",
    WARN,
    why="A follower that does not poll its DA node subscribes to it over WebSocket. Before version 1.1.4, ev-node has "
    "no working fallback.",
    evidence="a WebSocket handshake from each member that will not poll.",
    message="The DA node at {found} refuses WebSocket connections. As a follower, this member's DA-included height "
    "may never advance",
    remedy="allow WebSocket upgrades in the proxy in front of the DA node",
)


def check_da(evidence: Evidence) -> Iterator[Finding]:
    """Check the DA node of each member, with that member's address and token."""
    for name, da_result in evidence.da.items():
        # Other checks report a host that was not read, and a DA node that refuses connections or hangs.
        if name not in evidence.answering or _connection_state(evidence, name) not in (None, "open"):
            continue
        if "access" in da_result:
            yield from _check_member(evidence, name, da_result["access"])
            if finding := check_request_size(name, da_result, is_migrated=evidence.migrated):
                yield finding
        elif da_result.get("msg"):
            yield unchecked(name, da_result["msg"])


def _check_member(evidence: Evidence, name: str, access: DaAccess) -> Iterator[Finding]:
    reference = _access(evidence, next(iter(evidence.sequencers), ""))
    # A problem of an existing member must not prevent the repair of a cluster.
    severity = WARN if evidence.migrated and not _is_joining(evidence, name) else BLOCK
    if reference and access["result"] == reference["result"] == da_client.UNREACHABLE:
        severity = WARN  # the node may use a proxy or a certificate authority that the probe does not
    network, expected = access.get("network"), reference.get("network") if reference else None
    if network and expected and network != expected:
        message = f"The DA node at {access['node']} is on the network {network}, but the sequencer's is on {expected}"
        yield DA_NETWORK_DIFFERS(name, expected, network, severity=severity, message=message)
        return
    if problem := access_problem(name, access, severity):
        yield problem
    elif _has_no_accounts(access) and reference and _has_no_accounts(reference):
        pass  # the chain does not use Celestia, so there are no funds to test
    elif reason := _unchecked_reason(access, reference):
        yield unchecked(name, reason)
    else:
        yield DA_ACCESS(name, "write permission and funds", f"{access.get('payer')} has {access.get('balance')} utia")
    if access.get("websocket") is False:
        yield DA_NO_WEBSOCKET(name, "a WebSocket connection", access["node"])
    # A member that has a DA-included height continues from there, unless da.start_height overrides that.
    resumes = evidence.migrated and _has_included_blocks(evidence, name) and not _is_pinned(evidence, access)
    if "start_served" in access and not resumes:
        yield _check_start_height(evidence, name, access, severity)


def _has_no_accounts(access: DaAccess) -> bool:
    """Return whether a working DA node is of another kind, like local-da. Celestia's headers name their network."""
    return access["result"] == da_client.UNCHECKED and access.get("network") == "" and "account" not in access


def _unchecked_reason(access: DaAccess, reference: DaAccess | None) -> str | None:
    node = f"the DA node at {access['node']}"
    if access["result"] == da_client.UNCHECKED:
        return f"{node} {'gave no result' if 'account' in access else 'is not a Celestia node'} ({access['reason']})"
    if "start_error" in access and "start_served" not in access:
        return f"{node} returned an error for DA height {access['start_height']} ({access['start_error']})"
    # No call lists a node's keys. Those of the sequencer's DA node are in use.
    foreign = [signer for signer in access.get("signers", []) if signer != access.get("account")]
    if foreign and access.get("account") != (reference.get("account") if reference else None):
        return f"it is unknown whether {node} has the keys for {', '.join(foreign)}"
    return None


def _check_start_height(evidence: Evidence, name: str, access: DaAccess, severity: str) -> Finding:
    start, needed = access["start_height"], _needed_da_height(evidence, name)
    expected = f"a DA node that serves DA height {start}"
    if not access["start_served"]:
        message = (
            f"The DA node at {access['node']} does not serve DA height {start}, at which followers start reading "
            f"({access.get('start_error')}). This member's DA-included height {_FROZEN}"
        )
        remedy = _start_height_remedy(evidence, name)
        return DA_START_HEIGHT(
            name, expected, access.get("start_error", ""), remedy, severity=severity, message=message
        )
    if needed is not None and start > needed:
        message = (
            f"This member would read the DA layer from DA height {start}, but it needs the blocks from DA height "
            f"{needed} on. Its DA-included height {_FROZEN}"
        )
        remedy = _start_height_remedy(evidence, name)
        return DA_START_LATE(name, f"DA height {needed} or lower", str(start), remedy, message=message)
    return DA_START_HEIGHT(name, expected, "served", severity=OK)


def _needed_da_height(evidence: Evidence, name: str) -> int | None:
    """Return the DA height from which a member has to read, so that its DA-included height advances."""
    if own := _included_da_height(evidence, name):
        return own
    if evidence.seed_source and _is_joining(evidence, name):
        return _included_da_height(evidence, evidence.seed_source)
    return _first_da_height(evidence)


def _start_height_remedy(evidence: Evidence, name: str) -> str:
    """Return one remedy for all new members and the sequencer, because they share the setting."""
    oldest = max(access.get("tail", 1) if (access := _access(evidence, member)) else 1 for member in evidence.da)
    first = _first_da_height(evidence)
    source = evidence.seed_source or next(iter(evidence.sequencers), "")
    latest = _included_da_height(evidence, source)
    see = f"See {MANUAL}#retention"
    if evidence.migrated and _has_included_blocks(evidence, name):
        return (
            f"remove da.start_height from this member's evnode_config_overrides, and run {typed_command('restart')} "
            f"afterwards. {see}"
        )
    if first and first >= oldest:
        return f"set da.start_height: {first} in evnode_config_overrides, the DA height of the first block. {see}"
    if latest and latest >= oldest:
        seed = "" if evidence.seed_source else ", and set evnode_seed: copy"
        return (
            f"set da.start_height: {latest} in evnode_config_overrides{seed}, to continue from the DA-included height "
            f"of {source}. Or use a DA node that keeps all heights. {see}"
        )
    return (
        "use a DA node that serves the DA height of the chain's first block, and set da.start_height in "
        f"evnode_config_overrides to that height. {see}"
    )


def _first_da_height(evidence: Evidence) -> int | None:
    heights = [progress["first_da_height"] for name in evidence.da if (progress := _progress(evidence, name))]
    return min(filter(None, heights), default=None)


def _is_pinned(evidence: Evidence, access: DaAccess) -> bool:
    return access.get("start_height") != (evidence.sequencer["da_start_height"] if evidence.sequencer else None)


def _is_joining(evidence: Evidence, name: str) -> bool:
    return name in (evidence.options["joining"])


def _connection_state(evidence: Evidence, name: str) -> str | None:
    if evidence.has_da_proxy(name):
        return None
    return next((answer["state"] for answer in evidence.ports.get(name) or [] if answer["peer"] == DA), None)


def _access(evidence: Evidence, name: str) -> DaAccess | None:
    return evidence.da.get(name, {}).get("access")


def _progress(evidence: Evidence, name: str) -> DaProgress | None:
    return evidence.da.get(name, {}).get("progress")


def _has_included_blocks(evidence: Evidence, name: str) -> bool:
    progress = _progress(evidence, name)
    return bool(progress and progress["included"])


def _included_da_height(evidence: Evidence, name: str) -> int | None:
    progress = _progress(evidence, name)
    return progress["included_da_height"] if progress else None
