# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The configuration of a cluster is the recorded original plus the inventory, and every difference is reported."""

from __future__ import annotations

import base64
import json
import random
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.action import member, member_config
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import node_yaml, sources
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.changes import config_states
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.original import Original
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.snapshot import is_generated
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.settings import Settings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.vault import Hider
from tests.unit.plugins.action.simulated_cluster import ARGUMENTS, CONFIG, RECORD, YAML, Cluster

# The files that each released commit builds from YAML and ARGUMENTS, with the settings of ``released``.
RELEASED = json.loads(Path(__file__).with_name("released_member_files.json").read_text())
TOKEN = {"da.auth_token": "token-new"}


@pytest.fixture
def cluster() -> Cluster:
    migrated = Cluster().migrate()
    migrated.apply(restarts_leader=True)
    return migrated


def edit(cluster: Cluster, name: str, old: bytes, new: bytes) -> None:
    host, path = cluster.hosts[name], f"{CONFIG}/raft/evnode.yaml"
    assert host.write(path, host.files[path].replace(old, new))


def test_every_member_records_the_same_original() -> None:
    cluster = Cluster()
    cluster.set(evnode_config_overrides=TOKEN)
    (record,) = {host.files[RECORD] for host in cluster.migrate().hosts.values()}
    original = Original.from_json(record.decode())
    assert (original.yaml, original.arguments, original.derived) == (YAML, ARGUMENTS, False)


def test_an_aborted_cutover_restarts_exactly_what_ran_before() -> None:
    cluster = Cluster()
    cluster.set(evnode_config_overrides=TOKEN, evnode_environment={"GOGC": 50})
    cluster.read("single")
    cluster.stage()
    single = cluster.hosts["m1"].snapshot("single")
    assert (single.yaml, single.arguments, "GOGC" in single.environment) == (YAML, ARGUMENTS, False)


def test_relative_paths_are_not_recorded_for_another_working_directory() -> None:
    cluster = Cluster()
    cluster.read("single")
    cluster.registered["m1"]["discovery_self"]["material"]["working_directory"] = "/srv/n"
    cluster.shared["discovery_chain"]["sequencer"]["working_directory"] = "/etc"
    with pytest.raises(HaError, match="working directory of the node on m1 has changed"):
        sources.running_sequencer(cluster.inventory())
    cluster.shared["discovery_chain"]["sequencer"]["working_directory"] = "/srv/n"
    assert sources.running_sequencer(cluster.inventory()).arguments == ARGUMENTS


def test_the_first_leaders_timeouts_need_no_restart_and_a_second_run_changes_nothing() -> None:
    cluster = Cluster().migrate()
    assert cluster.apply() == "The configuration of m1, m2, m3 matches the inventory."
    assert not any(variables["node_config_written"]["changed"] for variables in cluster.registered.values())
    state = config_states(cluster.inventory())["m1"]
    assert (
        state["restart_reason"].startswith("the collection has updated p2p.peers, raft.") and state["restart_optional"]
    )


def test_a_run_without_tags_reports_the_diff_the_restarts_and_the_pending_leader() -> None:
    cluster = Cluster().migrate()
    cluster.set(evnode_config_overrides={"log.level": "debug", **TOKEN}, evnode_environment={"API_URL": "hush"})
    assert cluster.apply().splitlines() == [
        "Configuration changes:",
        "  m1, m2, m3: da.auth_token: <hidden> -> <hidden>",
        "  m1, m2, m3: log.level: info -> debug",
        "  m1, m2, m3: variable API_URL: (not set) -> <hidden>",
        "This takes a restart of m1, m2, m3. repair and migrate restart only followers, without downtime. To "
        "restart the leader too, run: " + typed_command("restart"),
        "Restarted:",
        "  m2, m3: da.auth_token, log.level, variable API_URL changed",
        "Restart pending:",
        "  m1: da.auth_token, log.level, variable API_URL changed",
        "To complete the change with a rolling restart, run: " + typed_command("restart"),
    ]
    assert cluster.running("log.level") == ["info", "debug", "debug"]
    assert "Restart pending:\n  m1: da.auth_token" in cluster.plan()
    assert "Restart pending" not in cluster.apply(restarts_leader=True).partition("Restarted:")[2]
    assert cluster.running("variable API_URL") == ["hush"] * 3


def test_a_change_of_a_raft_setting_is_in_the_diff(cluster: Cluster) -> None:
    cluster.set(evnode_config_overrides={"raft.trailing_logs": 20000})
    assert "m1, m2, m3: raft.trailing_logs: (not set) -> 20000" in cluster.plan()


def test_a_new_token_reaches_every_member_and_mode(cluster: Cluster) -> None:
    for name in cluster.hosts:
        cluster.settings[name]["evnode_config_overrides"] = {"da.auth_token": f"token-{name}", "da.address": name}
    cluster.apply(restarts_leader=True)
    assert cluster.running("da.address") == ["m1", "m2", "m3"]
    for name, host in cluster.hosts.items():
        modes = [mode for mode in ("single", "follower", "raft") if host.texts(mode)]
        assert [host.snapshot(mode).values()["da.auth_token"] for mode in modes] == [f"token-{name}"] * len(modes)
        assert len(modes) == (3 if name == "m1" else 2)
        assert sources.desired_settings(cluster.inventory(), name)["da.auth_token"] == f"token-{name}"


def test_a_removed_override_is_restored_after_the_first_sequencer_was_replaced(cluster: Cluster) -> None:
    cluster.set(evnode_config_overrides={"log.level": "debug", "log.format": "json"})
    cluster.apply(restarts_leader=True)
    cluster.replace("m1")
    cluster.set(evnode_config_overrides={})
    assert "log.format: json -> (not set)" in cluster.apply(restarts_leader=True)
    assert (cluster.running("log.level"), cluster.running("log.format")) == (["info"] * 3, [None] * 3)


def test_another_host_in_evnode_sequencer_changes_no_file(cluster: Cluster) -> None:
    cluster.sequencer = "m3"
    cluster.apply()
    assert not any(variables["node_config_written"]["changed"] for variables in cluster.registered.values())


def test_the_first_sequencer_keeps_its_own_unit_when_another_host_is_in_evnode_sequencer(cluster: Cluster) -> None:
    cluster.sequencer = "m3"
    cluster.read()
    cluster.shared["discovery_chain"]["sequencer"]["environment"] = ["ONLY_ON_M3=<hidden>"]
    options = {}
    for name in cluster.hosts:
        cluster.shared["inventory_hostname"] = name
        options[name] = member._from_original(cluster.inventory(), name)
    assert [given.get("role") for given in options.values()] == ["sequencer", None, None]
    assert options["m2"]["profile"]["environment"] == options["m2"]["environment"] == []


@pytest.mark.parametrize(
    ("host", "settings", "message"),
    [
        (None, {"evnode_config_overrides": {"log.levle": "info"}}, "Did you mean log.level?"),
        (None, {"evnode_config_overrides": {"node.block_time": 2}}, "Add a unit: 2s"),
        (None, {"evnode_config_overrides": {"raft.heartbeat_timeout": "1ms"}}, "must be at least 5 ms"),
        (None, {"evnode_config_overrides": {"da.auth_token": ["hush"]}}, "Use a single string"),
        (None, {"evnode_environment": {"A=hush": "1"}}, "The variable A in evnode_environment has an invalid name"),
        (None, {"evnode_environment": {"A": "hush\nB=1"}}, "needs a value of one line"),
        (None, {"evnode_environment": {"DB_PATH": "/tmp"}}, "is managed by the collection"),
        ("m3", {"evnode_config_overrides": {"node.block_time": "2s", "da.auth_token": "hush"}}, "time must be the sa"),
    ],
)
def test_invalid_settings_fail_with_one_error(
    cluster: Cluster, host: str | None, settings: dict[str, t.Any], message: str
) -> None:
    for name in [host] if host else cluster.hosts:
        cluster.settings[name].update(settings)
    with pytest.raises(HaError) as caught:
        cluster.plan()
    error, last = caught.value.message.splitlines()
    assert message in error and "hush" not in error and last == "The configuration was not changed."


def test_invalid_settings_only_warn_when_members_start_or_roll_back(cluster: Cluster) -> None:
    cluster.set(evnode_config_overrides=TOKEN)
    cluster.apply(restarts_leader=True)
    cluster.set(evnode_config_overrides={"da.auth_tokn": "token-new"})
    assert "WARNING: The inventory's settings are invalid" in cluster.apply(strict=False)
    assert not any(variables["node_config_written"]["changed"] for variables in cluster.registered.values())
    assert "Did you mean da.auth_token?" in cluster.rollback()
    assert cluster.running("da.auth_token") == ["token-new"] * 3


def test_an_edit_to_evnode_yaml_is_drift_with_the_setting_that_keeps_it(cluster: Cluster) -> None:
    edit(cluster, "m2", b"attempts: 30", b"attempts: 55")
    shown = cluster.plan()
    assert "Configuration changes" not in shown
    assert f"m2: {CONFIG}/raft/evnode.yaml was edited (da.max_submit_attempts: 30 -> 55)" in shown
    assert "To keep it, set da.max_submit_attempts in evnode_config_overrides." in shown
    cluster.set(evnode_config_overrides={"da.max_submit_attempts": 55})
    assert "Drift" not in cluster.apply(restarts_leader=True)
    assert cluster.running("da.max_submit_attempts") == ["55"] * 3


def test_a_file_in_place_of_the_link_is_drift(cluster: Cluster) -> None:
    cluster.hosts["m3"].foreign_yaml = YAML.replace(b"info", b"warn")
    drift = [line for line in cluster.plan().splitlines() if line.startswith("  m3")]
    assert len(drift) == 2 and "no longer a link" in drift[0] and "(log.level: info -> warn)" in drift[1]


def test_edits_to_the_unit_are_drift_until_the_inventory_has_them(cluster: Cluster) -> None:
    host = cluster.hosts["m1"]
    host.unit_arguments, host.variables = [*ARGUMENTS, "--evnode.log.format=json"], {"GOMEMLIMIT": "hush"}
    shown = cluster.plan()
    assert "(log.format: (not set) -> json)" in shown and "set log.format in evnode_config_overrides" in shown
    assert "set GOMEMLIMIT in evnode_environment" in shown and "hush" not in shown and "restart" not in shown
    cluster.set(evnode_config_overrides={"log.format": "json"}, evnode_environment={"GOMEMLIMIT": "hush"})
    assert "Drift" not in cluster.plan()


def test_a_vaulted_value_stays_masked_after_it_has_left_the_inventory(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as vault:
        vault.setattr(Settings, "hide", Hider(["https://da/hush"]))
        cluster.set(evnode_config_overrides={"da.address": "https://da/hush"})
        cluster.apply(restarts_leader=True)
    cluster.set(evnode_config_overrides={})
    assert "da.address: <hidden> -> <hidden>" in cluster.plan()


def test_the_diff_masks_a_vaulted_value_that_is_replaced(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Settings, "hide", Hider(["https://da/hush-old"]))
    cluster.set(evnode_config_overrides={"da.address": "https://da/hush-old"})
    cluster.apply(restarts_leader=True)
    monkeypatch.setattr(Settings, "hide", Hider(["https://da/hush-new"]))
    cluster.set(evnode_config_overrides={"da.address": "https://da/hush-new"})
    before = cluster.hosts["m2"].read_config()["raft"]["yaml"]
    monkeypatch.setattr(
        member_config.ActionModule,
        "_before",
        lambda _self, paths, _vars: {path: before if path.endswith(".yaml") else "" for path in paths},
    )
    cluster.read()
    diff = json.dumps(cluster.write("m2", "final", ["raft"], diff=True)["diff"])
    assert "address" in diff
    assert "hush" not in diff


@pytest.mark.parametrize("old", [["--peer=https://a/hush-old"], ["--peer", "https://a/hush-old"]])
def test_the_diff_masks_vaulted_application_flags_that_are_replaced(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, old: list[str]
) -> None:
    monkeypatch.setattr(Settings, "hide", Hider(["https://a/hush-old"]))
    cluster.set(evnode_application_flags=[*old, "--limit=7"])
    cluster.apply(restarts_leader=True)
    monkeypatch.setattr(Settings, "hide", Hider([]))
    cluster.set(evnode_application_flags=["--limit=7"])
    before = base64.b64encode(cluster.hosts["m2"].files[f"{CONFIG}/raft/args.env"]).decode()
    monkeypatch.setattr(
        member_config.ActionModule,
        "_before",
        lambda _self, paths, _vars: {path: before if path.endswith(".env") else "" for path in paths},
    )
    cluster.read()
    shown = "".join(file["before"] for file in cluster.write("m2", "final", ["raft"], diff=True)["diff"])
    assert "--peer" in shown and "--limit=7" in shown
    assert "hush" not in shown


@pytest.mark.parametrize(
    ("secret", "settings"),
    [
        ("https://da/hush", {"evnode_config_overrides": {"da.address": "https://da/hush"}}),
        ("hush", {"evnode_config_overrides": {"da.address": "https://da/hush"}}),
        ("/dns/hush/tcp/1/p2p/X", {"evnode_config_overrides": {"p2p.peers": "/dns/hush/tcp/1/p2p/X"}}),
        ("/dns/hush/tcp/1/p2p/X", {"evnode_extra_peers": ["/dns/hush/tcp/1/p2p/X"]}),
    ],
    ids=["was a flag", "in a template", "generated setting", "extra peer"],
)
def test_a_vaulted_setting_is_on_no_command_line(
    monkeypatch: pytest.MonkeyPatch, secret: str, settings: dict[str, t.Any]
) -> None:
    monkeypatch.setattr(Settings, "hide", Hider([secret]))
    cluster = Cluster([*ARGUMENTS, "--evnode.da.address=http://old"])
    cluster.set(**settings)
    cluster.migrate().apply(restarts_leader=True)
    assert cluster.plan() == "The configuration of m1, m2, m3 matches the inventory."
    for host in cluster.hosts.values():
        assert secret in str(host.running.settings())
        assert "--evnode.da.mempool_ttl=5" in host.running.arguments
        assert not [path for path, content in host.files.items() if path.endswith(".env") and b"hush" in content]


def with_expanded_variable(variable: str, flag: str) -> Cluster:
    """Return a cluster whose first sequencer takes ``flag`` from a variable. ``{}`` in both is the secret."""
    cluster = Cluster([*ARGUMENTS, *flag.format("hush-old").split()])
    cluster.hosts["m1"].variables = {"VALUE": variable.format("hush-old")}
    cluster.migrate().apply(restarts_leader=True)
    return cluster


EXPANSIONS = pytest.mark.parametrize(
    ("variable", "flag"),
    [
        ("https://da/{}", "--evnode.da.address=https://da/{}"),
        ("{}", "--evnode.da.address https://da/{}"),
        ("--evnode.da.address=https://da/{} --evnode.log.trace", "--evnode.da.address=https://da/{}"),
        ("{}", "--upstream=https://app/{}"),
    ],
    ids=["whole value", "part of a value", "several flags", "application flag"],
)


@EXPANSIONS
@pytest.mark.parametrize("is_removed", [False, True], ids=["changed", "removed"])
def test_drift_masks_a_value_from_the_units_environment(variable: str, flag: str, is_removed: bool) -> None:
    cluster = with_expanded_variable(variable, flag)
    host = cluster.hosts["m1"]
    host.variables = {} if is_removed else {"VALUE": variable.format("hush-new")}
    host.unit_arguments = [*ARGUMENTS, *([] if is_removed else flag.format("hush-new").split())]
    shown = cluster.plan()
    assert "The command line in chain.service was edited" in shown
    assert "hush" not in shown


@EXPANSIONS
def test_changes_diffs_and_rollbacks_mask_a_value_from_the_units_environment(
    monkeypatch: pytest.MonkeyPatch, variable: str, flag: str
) -> None:
    cluster = with_expanded_variable(variable, flag)
    cluster.set(evnode_config_overrides={"da.address": "http://other"}, evnode_application_flags=["--limit=7"])
    files = dict(cluster.hosts["m2"].files)
    monkeypatch.setattr(
        member_config.ActionModule,
        "_before",
        lambda _self, paths, _vars: {path: base64.b64encode(files[path]).decode() for path in paths},
    )
    changes = cluster.plan()
    diff = json.dumps(cluster.write("m2", "final", ["raft"], diff=True)["diff"])
    cluster.apply(restarts_leader=True)
    rollback = cluster.rollback()
    assert "m1, m2, m3: da.address: " in changes and "--limit=7" in diff and "application flags: " in rollback
    assert "hush" not in changes + diff + rollback


def test_a_rollback_carries_the_token_into_the_operators_own_file(cluster: Cluster) -> None:
    cluster.set(evnode_config_overrides={**TOKEN, "raft.trailing_logs": 20000, "node.catchup_timeout": "0s"})
    cluster.apply(restarts_leader=True)
    assert cluster.rollback() == "The single sequencer on m1 keeps these overrides: da.auth_token."
    single = cluster.hosts["m1"].running
    assert (single.yaml, single.arguments) == (YAML.replace(b"token-old", b'"token-new"'), ARGUMENTS)


def test_a_rollback_without_overrides_restores_the_original_bytes(cluster: Cluster) -> None:
    assert cluster.rollback() == ""
    assert cluster.hosts["m1"].own_yaml == YAML


def test_a_rollback_lists_what_it_cannot_carry_over() -> None:
    cluster = Cluster([*ARGUMENTS, "--evnode.da.auth_token=flag-old"]).migrate()
    cluster.set(evnode_config_overrides=TOKEN, evnode_environment={"GOGC": 50}, evnode_application_flags=["--kv=1"])
    cluster.apply(restarts_leader=True)
    edit(cluster, "m1", b"attempts: 30", b"attempts: 55")
    cluster.read()
    assert sources.rollback_settings(cluster.inventory())["da.auth_token"] == "flag-old"
    heading, flags, token, attempts, variable = cluster.decide("check_rollback_config").splitlines()
    assert heading == "WARNING: These settings change when m1 becomes the single sequencer:"
    assert "application flags: --kv=1 -> --kv-endpoint 10.0.0.1:9090" in flags
    assert "da.auth_token: <hidden> -> <hidden>. The flag in chain.service overrides evnode.yaml" in token
    assert "da.max_submit_attempts: 55 -> 30. To keep it" in attempts
    assert "variable GOGC: <hidden> -> (not set). Add it to chain.service" in variable


@pytest.mark.parametrize(
    ("edited", "token"),
    [([], "token-new"), (["--evnode.da.auth_token=token-new"], "token-new"), (["--evnode.da.typo=1"], "flag-old")],
)
def test_a_rollback_starts_the_edited_unit_only_if_it_agrees_with_the_inventory(edited: list[str], token: str) -> None:
    cluster = Cluster([*ARGUMENTS, "--evnode.da.auth_token=flag-old"]).migrate()
    cluster.set(evnode_config_overrides=TOKEN)
    cluster.apply(restarts_leader=True)
    cluster.hosts["m1"].unit_arguments = [*ARGUMENTS, *edited]
    assert ("WARNING" in cluster.rollback()) == (token == "flag-old")
    assert cluster.running("da.auth_token")[0] == token


def test_a_membership_change_keeps_the_original_and_a_new_migration_records_it_anew(cluster: Cluster) -> None:
    cluster.set(evnode_config_overrides=TOKEN)
    cluster.change_members()
    assert cluster.running("da.auth_token") == ["token-new"] * 3
    assert Original.from_json(cluster.hosts["m2"].files[RECORD].decode()).yaml == YAML
    cluster.rollback()
    cluster.set(evnode_config_overrides={})
    assert cluster.migrate().running("da.auth_token") == ["token-new"] * 3


def test_a_damaged_record_is_repaired_from_another_member_and_refused_if_there_is_none(cluster: Cluster) -> None:
    intact = cluster.hosts["m1"].files[RECORD]
    cluster.hosts["m1"].files[RECORD] = intact[:40]
    cluster.apply()
    assert cluster.hosts["m1"].files[RECORD] == intact
    for host in cluster.hosts.values():
        host.files[RECORD] = intact[:40]
    with pytest.raises(HaError, match="on m1, m2, m3 is damaged"):
        cluster.plan()
    assert cluster.decide("check_rollback_config").startswith("WARNING: The rollback may revert settings")


def released(commit: str) -> Cluster:
    cluster = Cluster()
    cluster.set(evnode_config_overrides={"log.level": "debug"}, evnode_extra_peers=["/ip4/10.0.0.8/tcp/7676/p2p/EXTRA"])
    for name, host in cluster.hosts.items():
        for path, text in RELEASED[commit][name].items():
            # cc0d223 gave a joiner the application's address on the sequencer, which the operator had to correct.
            host.write(f"{CONFIG}/{path}", text.replace("10.0.0.1:9090", f"10.0.0.{host.number}:9090").encode())
        host.cluster, host.peer_id = 1, f"P{host.number}"
        host.start("raft")
    return cluster


def operator_values(cluster: Cluster) -> list[dict[str, str]]:
    """What each node runs with, apart from the settings that depend on the state of the cluster."""
    adapted = ("rpc.address", "p2p.peers")
    return [
        {key: value for key, value in host.running.values().items() if not is_generated(key) or key in adapted}
        for host in cluster.hosts.values()
    ]


@pytest.mark.parametrize("sequencer", ["m1", "m2"])
@pytest.mark.parametrize("commit", RELEASED)
def test_a_released_cluster_gets_its_original_from_the_first_sequencer(commit: str, sequencer: str) -> None:
    cluster = released(commit)
    cluster.sequencer, before = sequencer, operator_values(cluster)
    planned = cluster.plan()
    assert planned.startswith("The configuration of m1, m2, m3 matches the inventory.")
    assert "no record of the last configuration of m1, m2, m3" in planned and "restart" in planned
    shown = cluster.apply(restarts_leader=True)
    (record,) = {host.files[RECORD] for host in cluster.hosts.values()}
    assert Original.from_json(record.decode())[2:4] == (YAML, ARGUMENTS)
    assert operator_values(cluster) == before
    assert "Restarted" in shown and "db_path" in shown
    assert "no record" not in cluster.plan()


@pytest.mark.parametrize("commit", RELEASED)
def test_a_released_cluster_without_its_first_sequencer_derives_the_original(commit: str) -> None:
    cluster = released(commit)
    before = operator_values(cluster)
    shown = cluster.replace("m1")
    assert "derived from the member m2" in shown and "Removing log.level from the inventory" in shown
    assert "derived" not in cluster.apply(restarts_leader=True)
    for values in before:
        values["p2p.peers"] = values["p2p.peers"].replace("/P1,", f"/{cluster.hosts['m1'].peer_id},")
    assert operator_values(cluster) == before
    cluster.rollback()
    assert cluster.running("raft.enable") == ["false"] * 3 and cluster.running("db_path")[1] == "/srv/n/data"


@pytest.mark.parametrize("commit", RELEASED)
def test_a_released_cluster_rolls_back_with_its_settings_if_the_inventory_is_invalid(commit: str) -> None:
    cluster = released(commit)
    cluster.set(evnode_config_overrides={"log.levle": "debug"})
    cluster.rollback()
    assert cluster.running("log.level") == ["debug"] * 3


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (b"a:\n  b: x # note\n  c:\n", b'a:\n  b: "1" # note\n  c: [2]\n'),
        (b"A.B: x\na: {c: 'y'}\n", b'A.B: "1"\na: {c: [2]}\n'),
        (b"a:\n  b: x # note\n", b'a:\n  b: "1"\n  c:\n  - 2\n'),
        (b"", b'a:\n  b: "1"\n  c:\n  - 2\n'),
    ],
)
def test_an_edit_keeps_comments_if_the_file_has_every_key(before: bytes, after: bytes) -> None:
    assert node_yaml.edited(before, {"a.b": "1", "a.c": [2]}) == after


ORIGINAL_VALUES = {
    "da.address": "http://da:7980", "da.auth_token": "token-old", "da.max_submit_attempts": "30",
    "da.mempool_ttl": "5", "da.namespace": "lab", "log.level": "info", "node.block_time": "1s",
}  # fmt: skip


def change_inventory(cluster: Cluster, rng: random.Random) -> None:
    shared = {
        "da.max_submit_attempts": [7, 55],
        "da.mempool_ttl": [9],
        "log.format": ["json"],
        "node.block_time": ["2s"],
    }
    per_host = {"da.auth_token": ["a", "b"], "da.address": ["http://a", "http://b"], "log.level": ["debug"]}

    def some(choices: t.Mapping[str, t.Sequence[object]]) -> dict[str, object]:
        return {key: rng.choice(values) for key, values in choices.items() if rng.random() < 0.5}

    overrides = some(shared)
    for variables in cluster.settings.values():
        variables["evnode_config_overrides"] = {**overrides, **some(per_host)}
        variables["evnode_environment"] = some({"GOGC": [50, 200]})
        variables["evnode_application_flags"] = rng.choice([[], [], ["--kv-endpoint=0.0.0.0:1"]])


@pytest.mark.parametrize("seed", range(10))
def test_the_settings_depend_only_on_the_original_and_the_final_inventory(seed: int) -> None:
    rng, cluster = random.Random(seed), Cluster()
    change_inventory(cluster, rng)
    cluster.migrate()
    original, application = dict(ORIGINAL_VALUES), "--kv-endpoint {address}:9090"
    steps = rng.choices(["apply", "restart", "replace", "move", "regroup", "rollback"], [3, 3, 2, 2, 2, 1], k=7)
    for step in steps:
        if rng.random() < 0.7:
            change_inventory(cluster, rng)
        if step in ("apply", "restart"):
            cluster.apply(restarts_leader=step == "restart")
        elif step == "replace":
            cluster.replace(rng.choice(list(cluster.hosts)))
        elif step == "move":
            cluster.sequencer = rng.choice(list(cluster.hosts))
        elif step == "regroup":
            cluster.change_members()
        else:
            cluster.rollback()
            host, settings = cluster.hosts[cluster.sequencer], cluster.settings[cluster.sequencer]
            # The single sequencer keeps the overrides, except where a flag of the operator's own unit wins.
            original |= {key: str(value) for key, value in settings["evnode_config_overrides"].items()}
            if not host.provisioned:
                original["da.mempool_ttl"] = "5"
            elif settings["evnode_application_flags"]:
                application = settings["evnode_application_flags"][0]
            assert original.items() <= host.running.values().items(), steps
            cluster.migrate()
    cluster.apply(restarts_leader=True)
    for name, host in cluster.hosts.items():
        settings, address = cluster.settings[name], f"10.0.0.{host.number}"
        expected = {
            **original,
            **{key: str(value) for key, value in settings["evnode_config_overrides"].items()},
            **{f"variable {key}": str(value) for key, value in settings["evnode_environment"].items()},
            "application flags": " ".join(settings["evnode_application_flags"]) or application.format(address=address),
        }
        as_follower = host.snapshot("follower").values()
        assert as_follower.pop("node.catchup_timeout") == "0s"
        for values in (host.running.values(), as_follower):
            assert {key: value for key, value in values.items() if not is_generated(key)} == expected, steps
            assert values["rpc.address"] == f"{address}:7331"
            others = [
                f"/ip4/10.0.0.{o.number}/tcp/7676/p2p/{o.peer_id}" for o in cluster.hosts.values() if o is not host
            ]
            assert values["p2p.peers"].split(",") == [*others, "/ip4/10.0.0.9/tcp/7676/p2p/FULL"], steps
    assert cluster.plan() == "The configuration of m1, m2, m3 matches the inventory."


def test_the_home_has_a_current_copy_of_the_configuration_for_backups(cluster: Cluster) -> None:
    cluster.set(evnode_config_overrides=TOKEN)
    cluster.apply()
    for host in cluster.hosts.values():
        (copy,) = (content for path, content in host.files.items() if path.endswith("/config/evnode.yaml.backup"))
        assert b"token-new" in copy and copy == host.files[f"{CONFIG}/raft/evnode.yaml"]


def test_files_are_built_again_if_the_host_has_changed_since_discovery() -> None:
    cluster = Cluster().migrate()
    cluster.set(evnode_config_overrides={"log.level": "debug"})
    cluster.read()
    cluster.hosts["m3"].start("raft")
    for name, calls in (("m2", 1), ("m3", 2)):
        host = cluster.hosts[name]
        host.calls = 0
        assert cluster.write(name, "final", ["raft"])["restart_reason"] == "log.level changed"
        assert host.calls == calls
        assert json.loads(host.read_config()["applied"])["process"] == str(host.started)


def test_members_get_the_token_that_was_read_under_the_run_lock() -> None:
    cluster = Cluster()
    cluster.read("single")
    sequencer = cluster.hosts["m1"]
    sequencer.own_yaml = sequencer.own_yaml.replace(b"token-old", b"token-new")
    cluster.registered["m1"]["provision_material"] = {"material": sequencer.secret_config()}
    cluster.stage()
    assert cluster.hosts["m2"].snapshot("raft").values()["da.auth_token"] == "token-new"


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("da.data_namespace", "data "),
        ("rpc.address", "127.0.0.1:7339"),
        ("p2p.listen_address", "/ip4/0.0.0.0/tcp/7679"),
        ("raft.raft_dir", "/srv/n/other"),
    ],
)
def test_a_change_that_others_cannot_follow_is_refused(cluster: Cluster, key: str, value: str) -> None:
    cluster.set(evnode_config_overrides={key: value})
    with pytest.raises(HaError, match=f"The inventory changes (the port in )?{key}"):
        cluster.plan()


def test_a_short_retention_is_refused_unless_the_members_have_it(cluster: Cluster) -> None:
    short = {"pruning.pruning_mode": "all", "pruning.pruning_keep_recent": 100}
    cluster.set(evnode_config_overrides=short)
    with pytest.raises(HaError, match="pruning_keep_recent to at least"):
        cluster.plan()
    older = Cluster()
    older.set(evnode_config_overrides=short)
    older.migrate().set(evnode_config_overrides={**short, **TOKEN})
    assert "da.auth_token" in older.plan()


def test_such_a_value_passes_if_the_members_already_have_it() -> None:
    cluster = Cluster()
    cluster.set(evnode_config_overrides={"da.data_namespace": "other"})
    cluster.migrate().set(evnode_config_overrides={"da.data_namespace": "other", **TOKEN})
    assert "da.auth_token" in cluster.plan()
