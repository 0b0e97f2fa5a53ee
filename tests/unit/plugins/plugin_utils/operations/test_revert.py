# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which member proves new settings, and which members get their previous ones back."""

from __future__ import annotations

import pytest

from tests.unit.plugins.plugin_utils.operations.test_restart import Restart, decide


def change(*changed, size=3, **options):
    restart = Restart(size, **options)
    states = {name: {"changes": ["log.level: info -> x"] if name in changed else []} for name in restart.hosts}
    restart.variables["node_config_checked"] = {"states": states}
    return restart, restart.order(**dict.fromkeys(changed, "log.level changed"))


@pytest.mark.parametrize(
    ("changed", "options", "canary"),
    [
        (["node-1", "node-2", "node-3"], {}, "node-2"),
        (["node-1", "node-2", "node-3"], {"evnode_program": "/new"}, "node-3"),
        (["node-1"], {}, "node-2"),
        (["node-2", "node-3"], {}, None),
    ],
)
def test_a_follower_leads_with_new_settings_before_the_leader_gets_them(changed, options, canary):
    _restart, plan = change(*changed, **options)
    assert (plan["canary"], plan["written_first"]) == (canary, [])


def test_the_broken_member_is_reverted_first_and_an_untouched_one_not_at_all():
    restart, _plan = change("node-1", "node-2", "node-3")
    for name in ("node-2", "node-3"):
        restart.hosts[name]["node_config_written"] = {"modes": ["raft"]}
    restart.hosts["node-3"]["restart_joined"] = {"failed": True, "msg": "node-3 exits"}
    revert = decide("plan_revert", restart.hosts, **restart.variables)
    assert revert["order"] == ["node-3", "node-2"]

    restart.hosts["node-3"]["restart_restored"] = {"failed": True, "msg": "it still exits"}
    assert decide("report_revert", restart.hosts, restart_revert=revert, **restart.variables)["msg"].splitlines() == [
        "node-3 exits.",
        "Check these changes in the inventory: log.level: info -> x.",
        "node-3 has its previous settings again, but that did not help: it still exits.",
        "node-2 has its previous settings from its next start on; other members were not in sync.",
    ]
