# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members and joiners poll their DA node, and a single sequencer never does."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import sources
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.changes import config_states
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.member_files import redacted
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.original import Original, without_generated
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.vault import Hider
from tests.unit.plugins.action.simulated_cluster import ARGUMENTS, Cluster

POLLING = b"http://evnode-poll@da:7980"


def migrated(arguments: t.Sequence[str] = ARGUMENTS, **settings: object) -> Cluster:
    cluster = Cluster(arguments)
    cluster.can_poll_da = True
    cluster.set(**settings)
    return cluster.migrate()


def polling(cluster: Cluster) -> list[str]:
    return [name for name, host in cluster.hosts.items() if b"evnode-poll" in host.running.yaml]


def test_members_poll_without_a_reported_change_and_the_single_sequencer_does_not() -> None:
    cluster = migrated([*ARGUMENTS, "--evnode.da.address=http://da:7980"])
    for host in cluster.hosts.values():
        assert POLLING in host.running.yaml and POLLING in host.snapshot("follower").yaml
        assert not any("da.address" in argument for argument in host.running.arguments), "a flag would win"
    assert cluster.plan().startswith("The configuration of m1, m2, m3 matches the inventory.")
    assert sources.desired_settings(cluster.inventory(), "m2")["da.address"] == POLLING.decode()
    assert "WARNING" not in cluster.rollback()
    assert polling(cluster) == ["m2", "m3"]


def test_status_sees_no_change_without_discovery() -> None:
    cluster = migrated()
    cluster.read()
    del cluster.shared["discovery_chain"]
    assert [state["changes"] for state in config_states(cluster.inventory()).values()] == [[]] * 3


def test_a_former_joiner_does_not_poll_as_the_single_sequencer() -> None:
    cluster = migrated()
    cluster.replace("m1")
    assert polling(cluster) == ["m1", "m2", "m3"]
    cluster.rollback()
    assert polling(cluster) == ["m1", "m3"]


def test_a_restore_from_a_members_files_does_not_poll() -> None:
    running = migrated().hosts["m2"].running
    original = without_generated(Original("m2", "10.0.0.2", running.yaml, running.arguments, (), {}), (), ())
    assert b"address: http://da:7980" in original.yaml.replace(b'"', b"")


@pytest.mark.parametrize(
    ("arguments", "settings"),
    [
        ([], {"evnode_da_polling": False}),
        (["--evnode.da.forced_inclusion_namespace=forced"], {}),
        (["--evnode.da.address=wss://da/key"], {}),
        ([], {"evnode_config_overrides": {"da.address": "https://user:password@da"}}),
    ],
)
def test_the_address_stays(arguments: list[str], settings: dict[str, object]) -> None:
    assert polling(migrated([*ARGUMENTS, *arguments], **settings)) == []


def test_an_existing_cluster_starts_to_poll_with_restart_only_and_can_stop_again() -> None:
    cluster = Cluster().migrate()
    assert polling(cluster) == [], "its binary cannot poll"
    cluster.can_poll_da = True
    shown = cluster.apply()
    assert polling(cluster) == [] and "is not on yet for m1, m2, m3" in shown and "changes" not in shown
    cluster.tags = ["restart"]
    assert "m1, m2, m3: DA polling: off -> on" in cluster.apply(restarts_leader=True)
    assert polling(cluster) == ["m1", "m2", "m3"]
    cluster.tags = []
    assert cluster.plan() == "The configuration of m1, m2, m3 matches the inventory."
    cluster.set(evnode_da_polling=False)
    assert "DA polling: on -> off" in cluster.apply(restarts_leader=True)
    assert polling(cluster) == []


def test_a_vaulted_address_stays_masked_in_a_diff() -> None:
    text = "da:\n  address: https://evnode-poll@da.example/the-key\n"
    assert "the-key" not in redacted(text, Hider(["https://da.example/the-key"]))
