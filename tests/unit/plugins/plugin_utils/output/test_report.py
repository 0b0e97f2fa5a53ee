# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML report of a run: what it shows for each outcome, and that host data cannot inject markup."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible import context

from ansible_collections.evnode.sequencer_ha.plugins.callback.report import CallbackModule
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import (
    Commands,
    Decisions,
    page,
    report,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import Stages
from tests.unit.plugins.typed_facts import complete

CHAIN = {"run": "R", "sequencer": {"chain_id": "c-1"}, "before": [{"member": "node-1", "role": "single sequencer"}]}
SECOND = 10**9
HANDOVER = {
    "verdict": "healthy",
    "summary": "It went on.",
    "height": 10,
    "hash": "aa",
    "pause_s": 2.0,
    "receipt": {
        "hash_next": "bb",
        "parts": {"stop_s": 0.1},
        "block_time_ns": {"9": 9 * SECOND, "10": 10 * SECOND, "11": 12 * SECOND},
    },
}


def stages(*failures: str) -> Stages:
    """Return a run with one stage."""
    run = Stages(iter(range(100)).__next__)
    run.play("Hand over")
    run.all[0].ran = True
    for message in failures:
        run.all[0].failed[message] = ["node-1"]
    run.end()
    return run


@pytest.mark.parametrize(
    ("decisions", "failures", "headline"),
    [
        ({"cutover": HANDOVER}, [], "The chain runs as a cluster"),
        ({"cutover": HANDOVER}, ["node-3 lags"], "The chain runs as a cluster, but the run did not complete"),
        ({"rollback_outcome": HANDOVER}, [], "The chain runs as a single sequencer"),
        ({"cutover": {**HANDOVER, "verdict": "aborted", "pause_s": None}}, ["called off"], "The run failed"),
        (
            {"cutover": {**HANDOVER, "verdict": "unhealthy"}, "rollback_outcome": HANDOVER},
            ["too late"],
            "The chain runs as a single",
        ),
        (
            {"plan": {"steps": ["1. Stop."], "text": ["  1. Stop."], "fingerprint": "f"}},
            [],
            "Nothing was changed",
        ),
    ],
    ids=["a cluster", "a member is left", "back", "called off", "taken back", "a plan"],
)
def test_headline_states_how_the_chain_runs(decisions: t.Any, failures: list[str], headline: str) -> None:
    data = report(complete(Decisions, {"chain": CHAIN, **decisions}), stages(*failures), "now")
    assert data["headline"].startswith(headline)
    shown = page(data)
    assert data["headline"] in shown
    assert all(message in shown for message in failures)


@pytest.mark.parametrize(
    ("check", "headline"), [(False, "The members were updated"), (True, "Check mode: nothing was changed")]
)
def test_the_headline_claims_no_change_in_check_mode(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, check: bool, headline: str
) -> None:
    monkeypatch.setattr(context, "CLIARGS", {"check": check})
    callback = CallbackModule()
    monkeypatch.setattr(callback, "get_option", lambda _name: str(tmp_path))
    callback._stages, callback._decisions = stages(), complete(Decisions, {"chain": CHAIN})
    callback._stages.all[0].changed.append("node-1")
    callback.v2_playbook_on_stats(None)
    assert json.loads((tmp_path / "R.json").read_text())["headline"] == headline


@pytest.mark.parametrize(
    ("cutover", "order"),
    [(10, ["cluster", "single sequencer"]), (12, ["single sequencer", "cluster"])],
    ids=["taken back", "other members"],
)
def test_handovers_are_in_the_order_in_which_they_happened(cutover: int, order: list[str]) -> None:
    decisions: t.Any = {"chain": CHAIN, "cutover": {**HANDOVER, "height": cutover}, "rollback_outcome": HANDOVER}
    decisions["verify"] = {"blocks": {"99": 99 * SECOND}}
    handovers = report(complete(Decisions, decisions), stages(), "now")["handovers"]
    assert [handover["to"] for handover in handovers] == order
    assert ["99" in handover["blocks"] for handover in handovers] == [False, True], "they were read after the last one"


def test_a_removed_block_is_reported() -> None:
    sentence, run = "Removed the abandoned block 70 from the execution client of node-1.", Stages()
    task = SimpleNamespace(action="evnode.sequencer_ha.member")
    run.play("Restart the members")
    run.ok(SimpleNamespace(host=SimpleNamespace(get_name=lambda: "node-1"), task=task, result={"repairs": [sentence]}))
    data = report(complete(Decisions, {"chain": CHAIN}), run, "now")
    assert data["repairs"] == [sentence] and sentence in page(data)
    assert 'id="repairs"' not in page(report(complete(Decisions, {"chain": CHAIN}), stages(), "now"))


@pytest.mark.parametrize(
    ("wait_s", "is_held", "clients"),
    [
        (5.12, True, " The proxy held requests for 5.1 s."),
        (6, False, " Clients were refused for 6.0 s."),
        (0, True, ""),
    ],
)
def test_a_leadership_transfer_is_reported(wait_s: float, is_held: bool, clients: str) -> None:
    run, task = Stages(), SimpleNamespace(action="evnode.sequencer_ha.member")
    result = {"transfer": {"downtime_s": 2.004, "client_wait_s": wait_s, "is_held": is_held}}
    run.play("Transfer leadership")
    run.ok(SimpleNamespace(host=SimpleNamespace(get_name=lambda: "node-1"), task=task, result=result))
    assert run.all[-1].messages == [f"node-1 transferred leadership. Downtime: 2.0 s.{clients}"]


def test_downtime_is_drawn_between_its_blocks() -> None:
    shown = page(report(complete(Decisions, {"chain": CHAIN, "cutover": HANDOVER}), stages(), "now"))
    # The last two of the three seconds shown. The line is slightly narrower than the page.
    assert 'class="gap" style="left: 33.67%; width: 65.33%"' in shown


@pytest.mark.parametrize(("downtime", "expected"), [(5.504, [0.45, 0.6, 0.17, 4.28]), (1.0, [0.45, 0.55, 0, 0])])
def test_the_breakdown_adds_up_to_the_downtime(downtime: float, expected: list[float]) -> None:
    parts = {"wait_block_s": 1.0, "stop_s": 0.4476, "agree_s": 0.5974, "commit_s": 0.1669, "first_block_s": 4.6}
    cutover = {**HANDOVER, "pause_s": downtime, "receipt": {**HANDOVER["receipt"], "parts": parts}}
    data = report(complete(Decisions, {"chain": CHAIN, "cutover": cutover}), stages(), "now")
    assert list(data["handovers"][0]["downtime_parts"].values()) == expected
    assert f"first block {expected[-1]:.2f} s" in page(data)
    assert data["handovers"][0]["parts"]["waited for a block"] == 1.0, "a released key of the JSON report"


def test_initial_state_is_not_shown_as_the_final_state() -> None:
    failed = page(report(complete(Decisions, {"chain": CHAIN}), stages("node-3 is off"), "now"))
    assert "At the end" not in failed and "single sequencer" in failed
    status = {"members": [{"member": "node-1", "role": "leader", "height": 7, "behind": 0}]}
    assert "At the end" in page(
        report(complete(Decisions, {"chain": CHAIN, "verify": {**status, "table": ""}}), stages(), "now")
    )


def test_commands_are_those_of_this_run() -> None:
    commands = Commands(
        own="ansible-playbook x.yml -i prod --tags cutover", status="ansible-playbook x.yml -i prod -t status"
    )
    shown = page(report(complete(Decisions, {"chain": CHAIN}), stages(), "now", commands))
    assert commands.own in shown and commands.status in shown


def test_host_output_is_escaped() -> None:
    shown = page(
        report(complete(Decisions, {"chain": CHAIN, "cutover": HANDOVER}), stages("<script>alert(1)</script>"), "now")
    )
    assert "<script" not in shown and "&lt;script&gt;" in shown


def test_no_field_of_a_host_adds_markup_or_control_characters() -> None:
    text = '"><script>alert(1)</script>\n\x1b\\'
    chain = {"run": text, "sequencer": {"chain_id": text, "binary": text}, "before": [{"member": text, "role": text}]}
    decisions: t.Any = {
        "chain": chain,
        "cutover": {**HANDOVER, "verdict": "unhealthy", "summary": text, "hash": text},
        "plan": {"steps": [text], "text": [text], "fingerprint": text},
    }
    shown = page(report(complete(Decisions, decisions), stages(text), "now"))
    assert "&lt;script&gt;" in shown
    assert "<script" not in shown and "\x1b" not in shown


def test_invalid_utf8_does_not_break_the_report() -> None:
    name = b"chain-\xe9\x1b[2J".decode("utf-8", "surrogateescape") + "\u202e"
    data = report(
        complete(Decisions, {"chain": {**CHAIN, "sequencer": {"chain_id": name}}}), stages(f"{name} failed"), "now"
    )
    assert data["chain"] == r"chain-\xe9\x1b[2J\u202e"
    assert rb"chain-\xe9\x1b[2J\u202e failed" in page(data).encode()
    assert json.loads(json.dumps(data, ensure_ascii=False).encode()) == data


def test_task_with_skipped_prerequisites_explains_how_to_select_stages() -> None:
    run = Stages(iter(range(100)).__next__)
    run.play("Let the new machines fetch the chain")
    message = "Error while evaluating conditional: 'discovery_chain' is undefined"
    host, task = SimpleNamespace(get_name=lambda: "node-1"), SimpleNamespace(run_once=False, vars={})
    run.failed(SimpleNamespace(host=host, task=task, result={"msg": message}), ignored=False)
    (shown,) = run.all[0].failures
    assert shown.startswith("node-1: This task needs the results of earlier tasks") and "of --start-at-task" in shown
