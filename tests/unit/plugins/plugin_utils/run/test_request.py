# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which runs are refused before any host is contacted, and which stages the others request."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import request as _request
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit import playbook
from tests.unit.playbook import CHECKOUT

NAMES = ["node-1", "node-2", "node-3"]


def requested(*tags: str, skip: t.Sequence[str] = (), **settings: t.Any) -> set[str]:
    """Return the tags that a run with these tags requests, if all members have these settings."""
    variables = {
        "ansible_run_tags": list(tags) or ["all"],
        "ansible_skip_tags": list(skip),
        "groups": {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1], "evnode_joiners": NAMES[1:]},
        "hostvars": dict.fromkeys(NAMES, settings),
    }
    return set(_request.request(Run(variables, ["always"]))["tags"])


@pytest.mark.parametrize(
    ("tags", "skip", "message"),
    [
        (["rolback"], [], "There is no tag rolback. Did you mean rollback?"),
        (["all"], ["cutovr", "verify"], "There is no tag cutovr. Did you mean cutover?"),
        (["Status"], [], "Did you mean status?"),
        (["frobnicate"], [], "There is no tag frobnicate. Valid tags: adopt, backup, clients, config, cutover"),
        (["rollback", "remove"], [], "The tags remove and rollback cannot be combined"),
    ],
)
def test_unknown_tags_and_two_actions_are_refused(tags: list[str], skip: list[str], message: str) -> None:
    with pytest.raises(HaError, match=message):
        requested(*tags, skip=skip)


def test_the_tags_that_molecule_skips_are_accepted() -> None:
    assert requested(skip=["molecule-notest", "notest", "molecule-idempotence-notest"]) == {"all"}


def test_untested_ansible_blocks_migration_but_not_other_actions(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_request, "ANSIBLE", "2.14.18")
    for tags in ([], ["plan"], ["cutover"]):
        with pytest.raises(HaError, match=r"with ansible-core >=2\.22\.0, but this is 2\.14\.18"):
            requested(*tags)
    for tag in ("status", "rollback", "restart"):
        assert requested(tag) == {tag}
    monkeypatch.setattr(_request.C, "COLLECTIONS_ON_ANSIBLE_VERSION_MISMATCH", "ignore")
    assert requested() == {"all"}


@pytest.mark.parametrize("name", ["", "node-4", "Node-2"])
def test_a_leader_that_is_no_member_is_refused(name: str) -> None:
    assert requested("lead", evnode_leader="node-2") == {"lead"}
    with pytest.raises(HaError, match=f"one of node-1, node-2, node-3, but it is {name!r}. .* Nothing was changed"):
        requested("lead", evnode_leader=name)
    # Other runs ignore it, because an AWX job sets it to the current leader.
    assert requested("restart", evnode_leader=name) == {"restart"}


@pytest.mark.parametrize(
    ("tag", "settings", "error"),
    [
        ("restart", {"evnode_restart": "node-2,node-9"}, "evnode_restart contains 'node-9'"),
        ("restart", {"evnode_restart": True}, "evnode_restart contains 'True'"),
        ("rebuild", {}, "evnode_rebuild must name the member"),
        ("rebuild", {"evnode_rebuild": "all"}, "evnode_rebuild must name the member"),
    ],
)
def test_only_members_are_restarted_or_rebuilt(tag: str, settings: dict[str, t.Any], error: str) -> None:
    assert requested(tag, evnode_restart="all", evnode_rebuild="node-2") == {tag}
    with pytest.raises(HaError, match=error):
        requested(tag, **settings)


@pytest.mark.parametrize("tag", ["all", "plan", "repair", "remove"])
@pytest.mark.parametrize(
    ("setting", "value", "action"),
    [
        ("evnode_restart", "all", "restart"),
        ("evnode_program", "/new/evnode", "restart"),
        ("evnode_reboot", "true", "restart"),
        ("evnode_adopt_undo", "true", "adopt"),
        ("evnode_leader", "node-2", "lead"),
        ("evnode_rollback_trust", "node-2", "rollback"),
        ("evnode_restore_from", "/backup", "restore"),
    ],
)
def test_the_setting_of_an_action_is_not_ignored_by_another_run(monkeypatch, tag, setting, value, action):
    assert tag in requested(tag, **{setting: value}), "the inventory may have it"
    monkeypatch.setattr(_request, "load_extra_vars", lambda _loader: {setting: value})
    with pytest.raises(HaError, match=f"{setting} has no effect in this run.* --tags {action}$"):
        requested(tag, **{setting: value})


def test_what_an_awx_workflow_passes_on_requests_nothing(monkeypatch):
    given = {"evnode_leader": "node-2", "evnode_summary": "text", "evnode_reboot": "false", "evnode_program": ""}
    monkeypatch.setattr(_request, "load_extra_vars", lambda _loader: given)
    assert requested(**given) == {"all"}


@pytest.mark.parametrize("setting", ["evnode_program", "evnode_execution_program"])
def test_a_workflow_upgrades_only_to_a_checksum(setting):
    def request(job, **settings):
        groups = {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1], "evnode_joiners": NAMES[1:]}
        variables = {"ansible_run_tags": ["restart"], "groups": groups, "hostvars": dict.fromkeys(NAMES, settings)}
        return _request.request(Run({**variables, **job}, ["always"]))["tags"]

    workflow, file = {"awx_workflow_job_id": 7}, {setting: "/runner/project/binary"}
    with pytest.raises(HaError, match=f"In a workflow, {setting} needs {setting}_sha256"):
        request(workflow, **file)
    assert request(workflow, **file, **{f"{setting}_sha256": "a" * 64}) == request({}, **file) == ["restart"]


def test_every_setting_that_is_documented_for_one_action_is_tied_to_it():
    for setting, spec in _request.specs().items():
        if named := re.match(r"With C\((\w+)\)", "".join(spec["description"])):
            assert named[1] in _request.RULES[setting].actions, setting


@pytest.mark.parametrize("tag", ["all", "prepare", "cutover", "restart", "backup", "remove"])
def test_an_unknown_setting_in_the_inventory_stops_a_run_that_changes_something(tag):
    with pytest.raises(HaError, match=r"inventory: evnode_self_repiar \(did you mean evnode_self_repair\?\)"):
        requested(tag, evnode_self_repiar=False)


@pytest.mark.parametrize("tag", ["status", "plan", "verify", "repair", "rollback"])
def test_it_stops_no_run_that_reads_or_ends_an_outage(tag):
    assert tag in requested(tag, evnode_self_repiar=False)


def test_leader_passed_on_by_an_earlier_job_is_not_a_request() -> None:
    """In AWX, the artifacts of an earlier job override the variables of a later one."""
    handed_on = {"evnode_leader": "node-2", "evnode_summary": "node-2 makes the blocks."}
    with pytest.raises(HaError, match=r"evnode_successor must name the new leader, one of .*, but it is ''"):
        requested("lead", **handed_on)
    assert requested("lead", **handed_on, evnode_successor="node-3") == {"lead"}


def test_stages_combine_and_prepare_never_touches_block_production() -> None:
    assert requested() == {"all"}
    assert requested("preflight", "plan") == {"preflight", "plan"}
    assert requested("rollback") == {"rollback"}
    prepares = requested("prepare")
    assert {"provision", "secrets", "sync"} < prepares and not prepares & {"config", "cutover", "finalize", "all"}


OTHERS = """
- name: Update the machines
  hosts: localhost
  gather_facts: false
  tags: [updates]
  tasks:
    - {name: Reboot, ansible.builtin.debug: {msg: rebooted}, tags: [restarts]}
- name: Migrate
  ansible.builtin.import_playbook: evnode.sequencer_ha.migrate
  tags: [chain]
"""


@pytest.mark.parametrize(
    ("arguments", "shown"),
    [
        # Similar to a tag of the collection, but only the other playbook has it.
        (["restarts"], "rebooted\n✓ T  Check the inventory\nDone"),
        (["rolback"], "There is no tag rolback. Did you mean rollback? Nothing was changed.\nFAILED"),
        (["chain", "--skip-tags", "preflight"], "✗ T  Discover the chain's state\nSome members could not be queried"),
    ],
)
def test_importing_playbook_may_have_its_own_tags(tmp_path: Path, arguments: list[str], shown: str) -> None:
    (tmp_path / "site.yml").write_text(OTHERS)
    (tmp_path / "hosts").write_text(
        "[evnode_sequencer]\nnode-1\n[evnode_joiners]\nnode-[2:3]\n[evnode_members:children]\nevnode_sequencer\n"
        "evnode_joiners\n[evnode_members:vars]\nansible_host=127.0.0.1\nansible_port=1\n"
    )
    done = playbook.run(tmp_path, "site.yml", "--tags", *arguments)
    assert shown in re.sub(r"\n +", "\n", re.sub(r"( \d\d:\d\d:\d\d)? +\d+ s", " T", done.stdout)), (
        done.stdout + done.stderr
    )


@pytest.mark.parametrize("setting", ["evnode_seed_from", "evnode_wiped"])
def test_setting_that_names_no_member_fails_immediately(setting: str) -> None:
    assert requested(**{setting: "node-2"}) == {"all"}
    with pytest.raises(
        HaError, match=f"{setting} is .*, which is not a member. Set it to one of node-1, node-2, node-3"
    ):
        requested(**{setting: "node2"})
    # Left over in the inventory from a machine that is gone.
    assert requested("status", **{setting: "node-4"}) == {"status"}


@pytest.mark.parametrize("action", _request.ACTIONS)
@pytest.mark.parametrize("stage", ["plan", "cutover", "prepare", "all"])
def test_an_action_takes_no_stage(action: str, stage: str) -> None:
    with pytest.raises(HaError, match=f"The tags {action} and {stage} cannot be combined"):
        requested(action, stage)


@pytest.mark.parametrize(
    ("name", "arguments", "shown"),
    [
        ("migrate.yml", ["--tags", "rollback,plan"], "--tags rollback --check"),
        ("migrate.yml", ["--tags", "rollback", "--skip-tags", "rollback"], "--skip-tags rollback cannot be used"),
        ("site.yml", ["--tags", "site,rollback"], "The tags rollback and site cannot be combined"),
    ],
)
def test_what_does_not_look_like_a_rollback_contacts_no_host(tmp_path, name, arguments, shown):
    (tmp_path / "hosts").write_text("[evnode_members]\nnode-1 ansible_host=127.0.0.1 ansible_port=1\n")
    (tmp_path / "site.yml").write_text(f"- import_playbook: {CHECKOUT / 'migrate.yml'}\n  tags: [site]\n")
    done = playbook.run(tmp_path, name if name == "site.yml" else str(CHECKOUT / name), *arguments)
    assert done.returncode and shown in " ".join(done.stdout.split()), done.stdout
    assert "could not be queried" not in done.stdout


def test_one_time_setting_in_the_inventory_is_reported() -> None:
    """Otherwise every rollback would trust one store, whatever the others have."""
    settings = {"evnode_rollback_trust": "node-1", "evnode_take_over": False, "evnode_watch_port": 9310}
    variables = {"groups": {"evnode_members": NAMES}, "hostvars": dict.fromkeys(NAMES, settings)}
    assert _request.request(Run(variables))["single_run_settings"] == ["evnode_rollback_trust"]


@pytest.mark.parametrize(
    ("given", "found"),
    [
        ("evnode_progam=/new/evnode", "-e: evnode_progam (did you mean evnode_program?)."),
        (
            "evnode_aproved_plan=x evnode_raft_port=5001",
            "-e: evnode_aproved_plan (did you mean evnode_approved_plan?).",
        ),
        ('{"evnode_raft_port": 5001, "evnode_summary": "of an earlier job", "rollup": "mine"}', ""),
    ],
)
def test_misspelt_extra_variable_stops_the_run(tmp_path: Path, given: str, found: str) -> None:
    (tmp_path / "hosts").write_text("[evnode_members]\nnode-1 ansible_host=127.0.0.1 ansible_port=1\n")
    done = playbook.run(tmp_path, str(CHECKOUT / "migrate.yml"), "--tags", "restart", "-e", given)
    shown = " ".join(done.stdout.split())
    refused = f"{found} Correct the name. Nothing was changed." if found else "Some members could not be queried"
    assert refused in shown, done.stdout


def list_tagged_plays(name: str) -> list[dict[str, t.Any]]:
    """Follow the imports that have no tags of their own."""
    plays = []
    for play in yaml.safe_load((CHECKOUT / "playbooks" / "parts" / name).read_text()):
        imported = None if "tags" in play else play.get("ansible.builtin.import_playbook")
        plays += list_tagged_plays(imported) if imported else [play]
    return plays


def test_repair_has_no_play_of_a_migration() -> None:
    migration, repair = ({play["name"] for play in list_tagged_plays(name)} for name in ("stages.yml", "repair.yml"))
    assert migration - repair == {
        *("Run preflight checks", "Run preflight checks for the plan", "Show the plan"),
        *("Install the node on the new members", "Copy the signing key to the new members"),
        *("Check that peer IDs are unique", "Sync chain data to the new members", "Write the cluster configuration"),
        *("Replace a lost member without downtime", "Cut over to the cluster"),
        *("Remove the admin API, and open the RPC port", "Give the full nodes all members as peers"),
    }


@pytest.mark.parametrize(("tags", "migrates"), [("site", True), ("site,repair", False), ("repair", False)])
def test_the_tag_of_an_importing_playbook_adds_no_stage_to_a_repair(tmp_path: Path, tags: str, migrates: bool) -> None:
    (tmp_path / "hosts").write_text("")
    (tmp_path / "site.yml").write_text(f"- import_playbook: {CHECKOUT / 'migrate.yml'}\n  tags: [site]\n")
    shown = playbook.run(tmp_path, "site.yml", "--tags", tags, "--list-tasks").stdout
    assert ("Cut over to the cluster" in shown, "Check the repair" in shown) == (migrates, not migrates)


def test_every_stage_of_the_migration_has_a_known_tag() -> None:
    plays = list_tagged_plays("stages.yml")
    tags = {play["name"]: set(play["tags"]) for play in plays}
    assert set().union(*tags.values()) == _request.STAGES | {"always", "prepare"}
    assert set().union(*(own for own in tags.values() if "prepare" in own)) == _request.PREPARE | {"prepare"}


def test_every_action_has_a_declared_tag_and_its_plays(tmp_path: Path) -> None:
    parts = CHECKOUT / "playbooks" / "parts"
    (tmp_path / "hosts").write_text("")
    shown = playbook.run(tmp_path, str(parts / "begin.yml"), "--list-tags").stdout
    assert f"TASK TAGS: [{', '.join(sorted(_request.ACTIONS))}]" in shown
    assert [action for action in _request.ACTIONS if not (parts / f"{action}.yml").exists()] == []


@pytest.mark.parametrize("name", sorted(set(_request.ACTIONS) | {"plan", "preflight", "verify"}))
def test_playbook_requests_the_same_as_its_tag(name: str) -> None:
    first, *others = yaml.safe_load((CHECKOUT / "playbooks" / f"{name}.yml").read_text())
    required = {"evnode_leader": "node-2", "evnode_rebuild": "node-2", "evnode_new_passphrase_file": __file__}
    required |= {"evnode_restore_from": "/backup", "evnode_program": __file__, "evnode_maintenance": "node-2"}
    settings = dict.fromkeys(NAMES, required)
    variables = {
        "groups": {"evnode_members": NAMES, "evnode_sequencer": NAMES[:1]},
        "hostvars": settings,
        "ansible_run_tags": ["all"],
        **first["vars"],
    }
    tags = ["plan", "preflight"] if name == "plan" else [name]
    assert _request.request(Run(variables))["tags"] == (["all", name] if name == "repair" else tags)
    assert [play["ansible.builtin.import_playbook"] for play in others] == [
        f"parts/{tag}.yml" for tag in [*sorted(tags)[::-1], *([] if name == "status" else ["health"])]
    ]


def test_the_plan_includes_preflight_unless_that_is_skipped() -> None:
    assert requested("plan") == {"plan", "preflight"}
    assert requested("plan", "preflight") == {"plan", "preflight"}
    assert requested("plan", skip=["preflight"]) == {"plan"}
    assert requested("plan", "provision") == {"plan", "provision"}


@pytest.mark.parametrize("unit", ["“ev-node”", "ev–node", "ev node"])  # noqa: RUF001 - as a word processor writes it
def test_invalid_unit_name_is_refused(unit: str) -> None:
    with pytest.raises(HaError, match=r"evnode_service is .* not a valid systemd unit name"):
        requested(evnode_service=unit)
    assert requested("status", evnode_service="ev-node@1.service") == {"status"}


@pytest.mark.parametrize(
    ("name", "value", "found"),
    [
        ("evnode_application_flags", "--name='x", "evnode_application_flags must be a list"),
        ("evnode_extra_peers", "[/a, ", "evnode_extra_peers must be a list"),
        ("evnode_intake_ports", "[80, 443]", "of type list"),
        ("evnode_health_timeout", None, "evnode_health_timeout is set but has no value"),
        ("evnode_raft_port", "5001/tcp", "of type int, but it is '5001/tcp'"),
        ("evnode_seed", "Copy", "follow or copy"),
    ],
)
def test_setting_of_a_wrong_type_is_reported_once_with_its_members(name: str, value: str | None, found: str) -> None:
    with pytest.raises(HaError, match=found) as caught:
        requested(**{name: value})
    assert caught.value.message.startswith("node-1, node-2, node-3: evnode_")
    assert caught.value.message.count(name) == 1


@pytest.mark.parametrize(
    ("tag", "given", "error"),
    [
        ("restart", {"evnode_execution_program": "", "evnode_program": ""}, "An upgrade needs a binary"),
        ("resume", {"evnode_execution_program": "/reth", "evnode_halt": "c"}, "has no effect in this run"),
        ("restart", {"evnode_execution_program": "", "evnode_program": "/evm"}, None),
        ("restart", {"evnode_execution_program": "/reth"}, None),
        ("restart", {"evnode_program": ""}, None),
    ],
)
def test_an_upgrade_without_a_binary_is_refused(monkeypatch, tag, given, error):
    monkeypatch.setattr(_request, "load_extra_vars", lambda _loader: given)
    if error:
        with pytest.raises(HaError, match=error):
            requested(tag, **given)
    else:
        assert requested(tag, **given) == {tag}
