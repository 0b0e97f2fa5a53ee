# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The stage verify: collect the readings, run the checks, and summarize them."""

from __future__ import annotations

import typing as t
from collections import Counter
from collections.abc import Mapping, Sequence

from ...module_utils._node.quorum import quorum
from ...module_utils._types.status import LastBlock, Receipt, Status
from .._findings.finding import CheckTable, Finding, format_table, is_blocked, sort_by_severity
from .._run.chain import Statistics, StatusRow
from .._run.maintenance import in_maintenance
from .._run.module_results import NodeStatusInfo
from .._run.registered import Result, Variable
from .._run.results import only_readable
from .._run.run import Run
from .._run.running_nodes import block_time_of, block_times
from .da import check_da_health, node_settings, repairs_frozen_heights
from .forks import advise_on_fork, read_histories
from .in_sync import MEMBER_SILENT
from .table import full_node_peers, member_rows
from .verify import Chain, check_stalled_leader, describe_production, verify


class VerifyResult(CheckTable):
    """``peers``: value of ``p2p.peers`` for other full nodes. ``blocks``: time of each block that was read, in ns."""

    passed: bool
    producing: str
    members: t.Sequence[StatusRow]
    peers: str
    blocks: t.Mapping[str, int]
    stats: Statistics


def without_members_down(run: Run, results: Sequence[Finding]) -> list[Finding]:
    """Leave out that members do not respond if a rolling restart has worked without them, or in maintenance."""
    left_out = run.results.parts(Result.RESTART_SCOPE, lambda each: each["down"])
    down = {name for names in left_out.values() for name in names}
    down |= {*in_maintenance(run), *(run.chain.get("down") or ())}
    return [result for result in results if result.id != MEMBER_SILENT.id or result.member not in down]


def last_block_of(receipts: Mapping[str, Receipt | None], sequencer: str) -> LastBlock:
    """Return height (``n``) and hash of the last block before the latest handover, empty if they are unknown.

    They are in the sequencer's receipt. If it lacks them (full disk, lost host), the receipts of the members that
    committed in the same run are used, provided that these agree.
    """
    sequencer_receipt = receipts.get(sequencer) or {}
    if sequencer_receipt.get("n") is not None:
        return {"n": sequencer_receipt["n"], "hash": sequencer_receipt.get("hash") or ""}
    committed = [receipt for receipt in receipts.values() if receipt and receipt.get("outcome") == "committed"]
    # Members that missed a handover are a minority. The IDs of runs are times, from the clocks of any controllers.
    runs = Counter(str(receipt.get("run")) for receipt in sorted(committed, key=lambda each: -(each.get("n") or 0)))
    run = sequencer_receipt.get("run") or max(runs, key=runs.__getitem__, default="")
    last_blocks = {(receipt.get("n"), receipt.get("hash")) for receipt in committed if receipt.get("run") == run}
    if len(last_blocks) != 1:
        return {}
    height, block_hash = last_blocks.pop()
    return {"n": height, "hash": block_hash} if height is not None and block_hash else {}


def heights_to_compare(statuses: Mapping[str, Status], last_block: LastBlock, count: int = 5) -> list[int]:
    """Return the heights at which members are compared: N, N+1 and the last ``count`` that every member has."""
    member_heights = [status["height"] for status in statuses.values() if status["height"] is not None]
    if not member_heights:
        return []
    common_height = min(member_heights)
    heights = set(range(max(1, common_height - count + 1), common_height + 1))
    if last_block.get("n") is not None:
        heights.update(height for height in (last_block["n"], last_block["n"] + 1) if height <= common_height)
    return sorted(heights)


def verify_cluster(run: Run) -> VerifyResult:
    """Return the ``verdicts`` on the cluster, their ``table``, whether it ``passed``, and who is ``producing``."""
    results = run.results.status_results(Result.VERIFICATION_STATUS)
    statuses, earlier = only_readable(results), run.results.earlier_statuses(Result.VERIFICATION_STATUS)
    last_block = recorded_last_block(run, Result.VERIFICATION_STATUS)
    histories = read_histories(run, statuses)
    chain = Chain(
        statuses=results,
        last_height=last_block.get("n"),
        last_hash=last_block.get("hash"),
        window=heights_to_compare(statuses, last_block),
        quorum=quorum(len(run.names)),
        block_time_s=block_time_of(run.find_sequencer_profile()),
        histories=histories,
        fork_remedy=advise_on_fork(run, histories.fork, statuses).text if histories.fork else "",
    )
    check_results = sort_by_severity([*verify(chain), *check_stalled_leader(chain, earlier, _longest_interval_s(run))])
    da_settings = node_settings(run, run.find_sequencer_profile())
    da_results = check_da_health(statuses, da_settings, repairs_itself=repairs_frozen_heights(run, da_settings))
    check_results = sort_by_severity([*without_members_down(run, check_results), *da_results])
    members = member_rows(results)
    producer_sentence = describe_production(chain, earlier)
    return {
        "verdicts": [check_result.as_dict() for check_result in check_results],
        "passed": not is_blocked(check_results),
        "table": format_table(check_results),
        "producing": producer_sentence,
        "members": members,
        "peers": full_node_peers(statuses, run.addresses),
        "blocks": block_times(statuses),
        "stats": _cluster_stats(run, members, producer_sentence),
    }


def _cluster_stats(run: Run, members: Sequence[StatusRow], sentence: str) -> Statistics:
    downtime = (run.values.get("cutover") or {}).get("short")
    return {
        "evnode_leader": next((row["member"] for row in members if row["role"] == "leader"), None),
        "evnode_summary": f"{sentence} {downtime}" if downtime else sentence,
    }


def _longest_interval_s(run: Run) -> float:
    """Return the maximum time between two blocks of a healthy chain."""
    profile = run.find_sequencer_profile()
    return float((profile["longest_interval_s"] if profile else None) or 1.0)


def recorded_last_block(run: Run, status: Variable[NodeStatusInfo]) -> LastBlock:
    """Return height and hash of the last block before the latest handover to a cluster, if a member recorded them."""
    return last_block_of(run.results.receipts(status), run.sequencer)
