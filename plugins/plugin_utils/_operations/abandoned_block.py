# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the abandoned blocks that a rollback has removed from execution clients, or has failed to remove."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils._types.status import AbandonedBlock, Receipt
from .._findings.typed_command import typed_command
from .._health.abandoned_block import describe_manual_repair
from .._health.in_sync import ABANDONED_BLOCK
from .._health.stranded_blocks import MANUAL as STRANDED_MANUAL


def describe_removals(receipts: Mapping[str, Receipt], sequencer: str) -> list[str]:
    """Return the sentences for a rollback after which the single sequencer produces blocks."""
    sentences = []
    for name, receipt in receipts.items():
        block = receipt.get("abandoned_block")
        if not block:
            continue
        # The sequencer builds on the last block, so the later ones are gone, whatever the command has reported.
        if not block["error"] or name == sequencer:
            sentences.append(f"Removed {_name_blocks(block)} from the execution client of {name}.")
        else:
            sentences.append(
                f"[{ABANDONED_BLOCK.id}] The execution client of {name} still has {_name_blocks(block)}, and "
                f"{block['error']}. That full node cannot sync. {describe_manual_repair(name, block['height'])}"
            )
        sentences += _describe_saved(block)
    return sentences


def _name_blocks(block: AbandonedBlock) -> str:
    if "last_height" in block:
        return f"blocks {block['height']} to {block['last_height']}"
    return f"the abandoned block {block['height']}"


def _describe_saved(block: AbandonedBlock) -> Iterator[str]:
    if "saved" in block:
        count = "1 transaction" if block["saved"] == 1 else f"{block['saved']} transactions"
        yield f"Saved {count} from there to {block['saved_to']} on that host."
    if "save_error" in block:
        yield f"Not all removed transactions could be saved: {block['save_error']}."


def _describe_committed_blocks(receipts: Mapping[str, Receipt]) -> str | None:
    for name, receipt in receipts.items():
        block = receipt.get("abandoned_block")
        if block and "last_height" in block and block["error"] and receipt.get("outcome") != "committed":
            return (
                f"Rollback aborted, and the members rejoined the cluster. The execution client of {name} has "
                f"{_name_blocks(block)}, which no member's block store has. All but the last one were committed, and "
                f"the single sequencer would sign their heights again. See {STRANDED_MANUAL}"
            )
    return None


def describe_failure(receipts: Mapping[str, Receipt], sequencer: str) -> str | None:
    """Return the closing message of a rollback that has failed because an execution client kept such blocks."""
    if refusal := _describe_committed_blocks(receipts):
        return refusal
    receipt = receipts.get(sequencer) or {}
    block = receipt.get("abandoned_block")
    if not block or not block["error"]:
        return None
    cause = (
        f"[{ABANDONED_BLOCK.id}] The execution client of {sequencer} still has {_name_blocks(block)}, and "
        f"{block['error']}."
    )
    if receipt.get("outcome") == "committed":
        cause = " ".join([cause, *_describe_saved(block)])
        return (
            f"The cluster has ended, but the single sequencer cannot produce blocks. {cause} "
            f"{describe_manual_repair(sequencer, block['height'])} Then run {typed_command('rollback')} again."
        )
    others = [name for name, each in receipts.items() if name != sequencer and each and "abandoned_block" not in each]
    target = others[0] if others else "MEMBER"
    rebuild = typed_command("rebuild", evnode_rebuild=sequencer, evnode_seed="copy")
    return (
        f"Rollback aborted, and the members rejoined the cluster. {cause} To roll back to {target} instead, run "
        f"{typed_command('rollback', evnode_rollback_to=target, evnode_rollback_lost=sequencer)} and then once more "
        f"without evnode_rollback_lost. To keep {sequencer} as the target, first run {rebuild}"
    )
