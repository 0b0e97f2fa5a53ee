# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The canary of an upgrade, its completion, and the command that undoes it."""

from __future__ import annotations

import pytest

from tests.unit.plugins.plugin_utils.operations.test_restart import Restart, decide

LAST_GOOD = {"path": "/bin/evnode.before-0123456789ab", "sha256": "ab" * 32}
DUE = {"is_due": True, "is_kept": False, "last_good": LAST_GOOD, "can_poll": None}
UPGRADED = {**DUE, "is_due": False}
COMPLETE = {**UPGRADED, "last_good": None}
RETURNING = {**DUE, "is_kept": True}


def upgrade(*binaries, is_blind=False, file="", **settings):
    """Plan an upgrade of members with these binaries. The first one leads."""
    restart = Restart(3, evnode_program="/new", **settings)
    for host, found in zip(restart.hosts.values(), binaries, strict=True):
        host["restart_compared"] = {"binaries": found, "is_guard_blind": is_blind}
        host["restart_binary_history"] = {"has_run": found["is_kept"]}
    restart.variables["restart_file"] = {"stat": {"path": file}}
    plan = restart.variables["restart_upgrade"] = decide("plan_upgrade", restart.hosts, **restart.variables)
    return restart, {**plan, **restart.order(**dict.fromkeys(plan["due"], "a new binary is staged"))}


@pytest.mark.parametrize(
    ("binaries", "options", "canary", "completes"),
    [
        ([DUE, DUE, DUE], {}, "node-3", True),
        ([DUE, DUE, DUE], {"is_blind": True}, "node-3", True),
        ([DUE, DUE, DUE], {"evnode_restart": ["node-1"]}, None, False),
        ([DUE, DUE, DUE], {"evnode_restart": ["node-2"]}, None, False),
        ([DUE, DUE, UPGRADED], {"evnode_restart": ["node-1"]}, "node-3", False),
        ([DUE, UPGRADED, UPGRADED], {"evnode_restart": ["node-1"]}, "node-2", True),
        ([RETURNING, RETURNING, COMPLETE], {}, "node-2", True),
        ([RETURNING, RETURNING, COMPLETE], {"is_blind": True}, None, True),
        ([COMPLETE, COMPLETE, COMPLETE], {}, None, False),
    ],
)
def test_canary_and_completion(binaries, options, canary, completes):
    _restart, plan = upgrade(*binaries, **options)
    assert (plan["canary"], plan["completes"]) == (canary, completes)


@pytest.mark.parametrize(
    ("content", "can_poll"), [("starting poll loop", True), ("da.(*Subscriber).pollLoop", True), ("1.1.1", False)]
)
def test_polling_is_read_from_the_new_binary(tmp_path, content, can_poll):
    (tmp_path / "new").write_text(content)
    assert upgrade(DUE, DUE, DUE, file=str(tmp_path / "new"))[1]["can_poll"] is can_poll
    assert upgrade(DUE, {**DUE, "can_poll": can_poll}, DUE)[1]["can_poll"] is can_poll


def test_a_failed_canary_prints_the_undo_command_and_blames_no_setting():
    restart, _plan = upgrade(DUE, UPGRADED, DUE)
    restart.variables["node_config_checked"] = {"states": {"node-3": {"changes": ["DA polling: on -> off"]}}}
    restart.order()
    restart.hosts["node-3"]["restart_joined"] = {"restart_reason": "a new binary is staged"}
    restart.hosts["node-1"]["restart_guarded"] = {"failed": True, "msg": "It cannot read the log"}
    revert = decide("plan_revert", restart.hosts, **restart.variables)
    error, undo = decide("report_revert", restart.hosts, restart_revert=revert, **restart.variables)["msg"].splitlines()
    assert error == "It cannot read the log."
    assert undo.startswith("The new binary is installed on node-2, node-3.")
    assert f"evnode_program=file://{LAST_GOOD['path']} -e evnode_program_sha256={LAST_GOOD['sha256']}" in undo


def test_the_undo_command_leaves_out_a_path_with_a_template():
    found = {**UPGRADED, "last_good": {**LAST_GOOD, "path": "/home/chain/{{ 6 * 7 }}/evnode.before"}}
    restart, _plan = upgrade(DUE, found, DUE)
    restart.order()
    restart.hosts["node-1"]["restart_guarded"] = {"failed": True, "msg": "It cannot read the log"}
    revert = decide("plan_revert", restart.hosts, **restart.variables)
    message = decide("report_revert", restart.hosts, restart_revert=revert, **restart.variables)["msg"]
    assert message.endswith(f"evnode_program=FILE -e evnode_program_sha256={LAST_GOOD['sha256']}")
    assert "{{" not in message
