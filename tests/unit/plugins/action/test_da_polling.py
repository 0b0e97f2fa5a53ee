# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members and joiners poll their DA node, and a single sequencer never does."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import da_polling, sources
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.changes import config_states
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.member_files import redacted
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.original import Original, without_generated
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.snapshot import DA_POLLING
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._health.da_request_size import report_request_size
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.vault import Hider
from tests.unit.playbook import CHECKOUT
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
        (["--evnode.da.address=http://da/?a=b&token=key"], {"evnode_config_overrides": {"da.auth_token": ""}}),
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


def test_a_token_in_the_address_allows_polling_beside_an_auth_token() -> None:
    assert polling(migrated([*ARGUMENTS, "--evnode.da.address=http://da/?token=key"])) == ["m1", "m2", "m3"]


def test_a_token_address_that_is_already_polled_stays_so_until_it_changes(monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr(da_polling, "_has_token_in_query", lambda _address: False)
        cluster = migrated(evnode_config_overrides={"da.address": "http://da/?token=key", "da.auth_token": ""})
    cluster.apply(restarts_leader=True)
    assert polling(cluster) == ["m1", "m2", "m3"]
    cluster.set(evnode_config_overrides={"da.address": "http://other/?token=key", "da.auth_token": ""})
    cluster.apply(restarts_leader=True)
    assert polling(cluster) == []


class ProxiedCluster(Cluster):
    """A proxy answers the request size test with ``status``, in the runs that make that test."""

    def __init__(self, status: int | None) -> None:
        super().__init__()
        self.can_poll_da, self.status = True, status

    def read(self, state: str = "cluster") -> None:
        super().read(state)
        if state == "cluster" and not {"restart", "preflight"} & {*self.tags}:
            return
        variable = "verification_da_access" if "restart" in self.tags else "preflight_da"
        access = {"node": "da:7980", "large_request_status": self.status}
        for name, registered in self.registered.items():
            registered[variable] = {"access": access, "polling": sources.polling_state(self.inventory(), name)}

    def restart(self, status: int | None) -> str:
        self.tags, self.status = ["restart"], status
        shown = self.apply(restarts_leader=True)
        return "\n".join([*report_request_size(self.inventory())["lines"], shown])


@pytest.mark.parametrize("status", [413, 200])
@pytest.mark.parametrize("tags", [[], ["config"], ["finalize"], ["preflight", "finalize"], ["status"]])
def test_after_a_refused_request_no_run_but_restart_changes_anything(tags: list[str], status: int) -> None:
    cluster = ProxiedCluster(413)
    before = [dict(host.files) for host in cluster.migrate().hosts.values()]
    cluster.tags, cluster.status = tags, status
    assert cluster.apply().startswith("The configuration of m1, m2, m3 matches the inventory.")
    assert polling(cluster) == [] and [host.files for host in cluster.hosts.values()] == before


@pytest.mark.parametrize(
    ("status", "reason"), [(413, "client_max_body_size 16m;"), (502, "502"), (None, "no response")]
)
def test_restart_turns_polling_on_only_once_the_request_passes(status: int | None, reason: str) -> None:
    cluster = ProxiedCluster(413)
    cluster.migrate()
    shown = cluster.restart(status)
    assert polling(cluster) == [] and reason in shown and shown.count("DA polling") == 1
    shown = cluster.restart(200)
    assert polling(cluster) == ["m1", "m2", "m3"] and "off -> on" in shown and "WARNING" not in shown


def test_a_cluster_that_polls_keeps_polling_with_a_warning() -> None:
    cluster = ProxiedCluster(200)
    cluster.migrate()
    shown = cluster.restart(413)
    assert "m1, m2, m3: [da-request-size]" in shown and "stops publishing" in shown
    assert polling(cluster) == ["m1", "m2", "m3"]


@pytest.mark.parametrize(("first_status", "count"), [(200, 3), (413, 0)])
def test_a_membership_change_behind_a_limit_keeps_polling_as_it_is(first_status: int, count: int) -> None:
    cluster = ProxiedCluster(first_status)
    cluster.migrate()
    cluster.status = 413
    cluster.rollback("regroup")
    tests = {name: registered["preflight_da"] for name, registered in cluster.registered.items()}
    cluster.read("single")  # discovery runs again, and preflight does not
    for name, test in tests.items():
        cluster.registered[name]["preflight_da"] = test
    cluster.stage()
    cluster.cut_over()
    assert len(polling(cluster)) == count


def test_a_member_that_joins_later_does_not_poll_behind_a_limit() -> None:
    cluster = ProxiedCluster(413).migrate()
    cluster.replace("m2")
    cluster.hosts["m3"].start("follower")  # it has missed the cutover
    cluster.apply()
    assert polling(cluster) == [] and POLLING not in cluster.hosts["m3"].snapshot("raft").yaml


def test_the_label_of_the_change_is_the_term_of_the_manual() -> None:
    """The upgrade guide tells the operator to look for it in the output."""
    assert DA_POLLING in (CHECKOUT / "docs/operate/upgrade-collection.md").read_text()


def will_poll(cluster: Cluster, **options: bool) -> list[str]:
    run = cluster.inventory()
    return [name for name in run.names if sources.inputs_of(run, name, sources.original_of(run), **options).polls_da]


@pytest.mark.parametrize(
    ("can_poll", "planned", "reverted"),
    [(True, ["m2", "m3"], ["m2"]), (False, ["m1"], ["m1", "m3"])],
    ids=["upgrade", "downgrade"],
)
def test_polling_follows_the_binary_that_will_run(can_poll: bool, planned: list[str], reverted: list[str]) -> None:
    cluster = Cluster().migrate() if can_poll else migrated()
    cluster.tags = ["restart"]
    cluster.read()
    cluster.shared["restart_upgrade"] = {"due": ["m2", "m3"], "upgraded": [], "can_poll": can_poll}
    assert will_poll(cluster) == planned
    cluster.registered["m2"]["restart_joined"] = {"restart_reason": "a new binary is staged"}
    cluster.registered["m3"]["restart_joined"] = {"failed": True}
    assert will_poll(cluster, is_invalid=True) == reverted


def test_each_member_polls_only_if_its_own_binary_can() -> None:
    cluster = migrated()
    cluster.read()
    profile = {**cluster.shared["discovery_chain"]["sequencer"], "mode": "raft", "can_poll_da": False}
    cluster.registered["m2"]["discovery_self"]["sequencer"] = profile
    assert will_poll(cluster) == ["m1", "m3"]
