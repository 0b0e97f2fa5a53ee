# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sync of a new member fails for a follower that could not take part in a cutover."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.action import follow_progress
from tests.unit.plugins.action.test_follow_progress import Bench

if t.TYPE_CHECKING:
    from collections.abc import Callable


def sync(
    monkeypatch: pytest.MonkeyPatch, status: Callable[[int, dict[str, t.Any]], dict[str, t.Any]], **args: t.Any
) -> tuple[dict[str, t.Any], Bench]:
    """Run the action against a follower whose status depends on the number of the poll and on its arguments."""
    bench = Bench(monkeypatch, [])
    bench.action._display.warning = bench.lines.append

    def answer(**call: t.Any) -> dict[str, t.Any]:
        bench.asked.append(call["module_args"])
        return {"status": status(len(bench.asked), call["module_args"])}

    monkeypatch.setattr(bench.action, "_execute_module", answer)
    return bench.run(**{"new_member": True, "timeout": 600, **args}), bench


@pytest.mark.parametrize("source", ["p2p", None])
def test_a_healthy_follower_is_polled_once(monkeypatch: pytest.MonkeyPatch, source: str | None) -> None:
    result, bench = sync(monkeypatch, lambda _poll, _args: {"height": 100, "block_source": source})
    assert "failed" not in result and result["unlinked_blocks"] == {}
    assert len(bench.asked) == 1


@pytest.mark.parametrize(("source", "height"), [("da", 100), ("p2p_failed", 100), ("p2p_failed", -1000)])
def test_a_follower_of_the_da_layer_fails(monkeypatch: pytest.MonkeyPatch, source: str, height: int) -> None:
    result, _bench = sync(
        monkeypatch, lambda poll, _args: {"height": 1000 + height + poll, "block_source": source}, target_height=1100
    )
    assert "node-3 receives blocks only from the DA layer" in result["msg"]
    assert "systemctl stop ev-node.service" in result["msg"] and "evnode_seed=copy" in result["msg"]


def test_a_fork_is_reported_as_the_cause_of_following_the_da_layer(monkeypatch: pytest.MonkeyPatch) -> None:
    forked = {"block_source": "da", "history": {"forks": [{"height": 40}]}}
    result, _bench = sync(monkeypatch, lambda poll, _args: {"height": 100 + poll, **forked})
    assert "node-3 holds a different history: its block 40" in result["msg"]


def test_catching_up_from_the_da_layer_is_no_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(follow_progress, "_MAX_INTERVAL", 2.0)  # this node advances with each poll
    result, _bench = sync(
        monkeypatch, lambda poll, _args: {"height": poll, "block_source": "da" if poll < 110 else "p2p"}
    )
    assert "failed" not in result and result["height"] == 110


def test_an_idle_chain_gets_a_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    result, bench = sync(monkeypatch, lambda _poll, _args: {"height": 100, "block_source": "da"})
    assert "failed" not in result
    assert "too idle to check" in bench.lines[-1]


@pytest.mark.parametrize(("missing", "passes"), [([100], True), (None, False)])
def test_a_pruned_target_block_is_not_waited_for(monkeypatch: pytest.MonkeyPatch, missing, passes: bool) -> None:
    result, _bench = sync(
        monkeypatch, lambda poll, _args: {"height": 300 + poll, "missing_blocks": missing}, target_hash="h100"
    )
    assert ("failed" not in result) is passes


def test_a_fork_below_the_first_synced_block_is_returned(monkeypatch: pytest.MonkeyPatch) -> None:
    def status(poll: int, args: dict[str, t.Any]) -> dict[str, t.Any]:
        height = [40, 40, 60, 80, 100, 100][poll - 1]
        history = {"forks": [{"height": 40}]} if args.get("compare") and height > 40 else None
        return {
            "height": height,
            "history": history,
            "headers": {str(h): {"header_digest": "own"} for h in args["heights"]},
        }

    result, bench = sync(monkeypatch, status)
    assert result["unlinked_blocks"] == {"40": "own"}
    assert [bool(args.get("compare")) for args in bench.asked] == [True, True, True, False, False, False]
