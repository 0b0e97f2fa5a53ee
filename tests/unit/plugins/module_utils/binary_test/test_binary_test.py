# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions of the binary test. lab/conformance/test_binary.py runs it with binaries."""

from __future__ import annotations

import re
import socket
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._binary_test import binary_checks
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._binary_test.binary_checks import record_check
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._binary_test.block_timer import (
    Delay,
    find_early_block,
    measure_delay,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._binary_test.sandboxed_node import UntestableError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import assumptions, raft_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.new_binary import evaluate_report
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import FakeClock

EARLY, WAITED, UNCLEAR = Delay(0, 0.1), Delay(0.9, 1.1), Delay(0, 3)


def make_report(**parts):
    return {"missing_settings": [], "passed": [], "failed": {}, "untested": [], **parts}


@pytest.mark.parametrize("wait_s", [0, 1])
@pytest.mark.parametrize("before_s", [0, 0.3, 1.4, 4])
@pytest.mark.parametrize("after_s", [0, 0.3, 1.4, 4])
def test_the_bounds_hold_however_slow_the_observer_is(wait_s, before_s, after_s):
    clock = FakeClock()
    opens_at = clock.monotonic() + 2

    def read_height():
        clock.sleep(before_s)
        now = clock.monotonic()
        clock.sleep(after_s)
        if now < opens_at:
            raise RpcError("refused", "")
        return int(now >= opens_at + wait_s)

    delay = measure_delay(read_height, clock.monotonic(), clock)
    assert delay.min_s <= wait_s <= delay.max_s
    assert before_s or after_s or delay.max_s - delay.min_s < 0.1


def decide(first, *others):
    return find_early_block(first, iter(others).__next__)


def test_only_three_early_blocks_of_three_are_a_failure():
    assert decide(WAITED) is decide(UNCLEAR, WAITED) is None
    assert decide(EARLY, EARLY, EARLY) and decide(EARLY, UNCLEAR, EARLY, EARLY)
    with pytest.raises(UntestableError, match="not in every run"):
        decide(EARLY, EARLY, WAITED)
    with pytest.raises(UntestableError, match="too busy"):
        decide(*[UNCLEAR] * 5)


def test_an_evm_binary_that_passes_its_checks_leaves_no_doubt(monkeypatch):
    node = mock.MagicMock(**{"list_settings.return_value": set(assumptions.RAFT_SETTINGS)})
    monkeypatch.setattr(binary_checks, "sandboxed_node", node)
    monkeypatch.setattr(binary_checks, "_wait_for", mock.Mock())
    monkeypatch.setattr(binary_checks, "_check_files", mock.Mock())
    assert assumptions.describe_doubts(binary_checks.run_checks(mock.Mock(has_execution_client=True))) is None
    node.run_node.side_effect = UntestableError("it exited")
    assert assumptions.describe_doubts(binary_checks.run_checks(mock.Mock(has_execution_client=True))) == "it exited"


def test_a_timeout_is_no_failure():
    report = make_report()
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        record_check(report, "role", NodeClient(address, timeout=0.01).raft_node, mock.Mock())
        record_check(report, "raft-port", lambda: raft_probe.query_member(address, timeout=0.01), mock.Mock())
    assert not report["failed"] and len(report["untested"]) == 2


def test_the_response_of_a_node_that_is_killed_is_no_failure():
    report, node = make_report(), mock.Mock(**{"require_running.side_effect": UntestableError("exited")})
    with pytest.raises(UntestableError):
        record_check(report, "role", lambda: "no role", node)
    assert not report["failed"]


def test_a_broken_guard_is_refused_unless_it_is_allowed():
    report = make_report(failed={"raft-log": "missing"})
    with pytest.raises(HaError, match=r"Raft log cannot be read \(missing\).*evnode_allow_unguarded=true"):
        evaluate_report(report, None, allow_unguarded=False)
    assert "Raft log cannot be read" in evaluate_report(report, None, allow_unguarded=True)


def test_a_missing_setting_is_always_refused():
    with pytest.raises(HaError, match=r"raft\.peers"):
        evaluate_report(make_report(missing_settings=["raft.peers"]), None, allow_unguarded=True)


def test_everything_else_is_one_warning():
    assert evaluate_report(make_report(), "v1.1.1", allow_unguarded=False) is None
    report = make_report(failed={"da-polling": "no loop"}, untested=["too busy"])
    assert re.search(
        r"no loop.*too busy.*v9\.0\.0, which is newer", evaluate_report(report, "v9.0.0", allow_unguarded=False)
    )


def test_the_manual_lists_every_check():
    manual = (Path(__file__).parents[5] / assumptions.MANUAL).read_text()
    rows = re.findall(r"^\| `([a-z-]+)` \|.*\| (Refused|Warning) \|$", manual, re.MULTILINE)
    expected = {name: each.is_needed_by_guard for name, each in assumptions.ASSUMPTIONS.items()}
    assert {name: result == "Refused" for name, result in rows} == expected
