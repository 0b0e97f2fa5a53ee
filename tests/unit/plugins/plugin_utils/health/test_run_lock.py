# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.controller import identity

from .test_health import closing, cluster, findings

REPAIRS = {"evnode_self_repair": True}
HOLDER = {
    "run": "r1", "user": "bert", "host": "desk", "controller": "elsewhere", "is_active": True, "age_s": 5,
    "expires_in_s": 595,
}  # fmt: skip


def exited_controller() -> str:
    host, boot, pid, started, namespace = identity(os.getpid()).split()
    return f"{host} {boot} {pid} {int(started) - 1} {namespace}"


@pytest.mark.parametrize(
    ("holder", "finding", "text"),
    [
        ({}, "run-active", "Run r1 of bert on desk is active, and renewed its lock 5 s ago."),
        ({"controller": exited_controller()}, "stale-run-lock", "for another 10 min"),
        ({"is_active": False, "expires_in_s": 0}, "stale-run-lock", "no longer suspends self-repair"),
        ({"is_active": False, "age_s": None, "expires_in_s": None}, "stale-run-lock", "until the next run"),
    ],
)
def test_status_reports_another_run_and_for_how_long_self_repair_waits(
    holder: dict[str, Any], finding: str, text: str
) -> None:
    result = closing(cluster(lock_holder={**HOLDER, **holder}), settings=REPAIRS)
    assert findings(result) == [(finding, None)]
    assert text in str(result)


def test_a_job_names_the_template_after_a_cancelled_job(monkeypatch):
    monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "")
    result = closing(cluster(lock_holder={**HOLDER, "is_active": False}), settings=REPAIRS)
    assert 'the template "evnode: repair"' in result["health"]["reasons"][0]["remedy"]


def test_a_stale_lock_matters_only_with_self_repair_and_the_own_one_never() -> None:
    stale = cluster(lock_holder={**HOLDER, "is_active": False})
    assert findings(closing(stale, settings={"evnode_self_repair": False})) == []
    assert findings(closing(cluster(lock_holder={**HOLDER, "controller": identity(os.getppid())}))) == []


def test_a_change_counts_as_unfinished_once_its_run_is_gone() -> None:
    changes = {"jwt": "r1"}
    assert findings(closing(cluster(lock_holder=HOLDER, unfinished_changes=changes))) == [("run-active", None)]
    result = closing(cluster(unfinished_changes=changes), settings=REPAIRS)
    assert "rotation of the JWT secret that run r1 began is unfinished, so self-repair is suspended" in str(result)
