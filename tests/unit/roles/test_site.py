# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The site playbook shows its roles, runs them in that order, and stops all members after a failure."""

from __future__ import annotations

import graphlib
import re
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from tests.unit import playbook
from tests.unit.plugins.typed_facts import complete

from .runs import CHECKOUT, synced_members
from .stub_modules import StubbedRun, read_calls, run_with_stubs

MAIN_ROLES = ["provision", "secrets", "data_sync", "node_config", "raft_bootstrap"]
STAGES = CHECKOUT / "playbooks" / "parts" / "stages.yml"
FAILED = {"failed": True, "msg": "read-only file system"}
UNREACHABLE = {"unreachable": True, "msg": "no route to host"}


def find_roles(text: str) -> list[str]:
    """Return the roles that a file imports or includes."""
    return re.findall(r"(?:name: evnode\.sequencer_ha\.|stage_role: )(\w+)", text)


def test_list_tasks_shows_the_tasks_of_the_main_roles_in_order(tmp_path: Path) -> None:
    (tmp_path / "hosts").write_text("")
    shown = playbook.run(tmp_path, str(CHECKOUT / "migrate.yml"), "--list-tasks").stdout
    roles = dict.fromkeys(re.findall(r"evnode\.sequencer_ha\.(\w+) : ", shown))
    assert [name for name in roles if name in MAIN_ROLES] == MAIN_ROLES


def test_the_site_playbook_lists_the_roles_in_the_order_of_their_plays() -> None:
    listed = re.findall(r"(?m)^#   (\w+)  ", (CHECKOUT / "playbooks" / "migrate.yml").read_text())
    assert [name for name in listed if name in MAIN_ROLES] == MAIN_ROLES
    plays = re.sub(r"import_playbook: (\S+)", lambda found: (STAGES.parent / found[1]).read_text(), STAGES.read_text())
    remaining = iter(find_roles(plays))
    assert [name for name in listed if name not in remaining] == []


def test_the_role_graph_has_no_cycle() -> None:
    graph = {
        role.name: {name for path in role.glob("tasks/*.yml") for name in find_roles(path.read_text())}
        for role in (CHECKOUT / "roles").iterdir()
    }
    assert "rollback" in graph["raft_bootstrap"]
    graphlib.TopologicalSorter(graph).prepare()


def test_every_included_task_file_exists() -> None:
    """Ansible looks for an included file only when a run gets there, which may be during an outage."""
    files = []
    for path in (*CHECKOUT.glob("roles/*/tasks/*.yml"), *CHECKOUT.glob("playbooks/*/*.yml")):
        text = path.read_text()
        files += [path.parent / name for name in re.findall(r"_tasks:\n +file: (\S+)", text)]
        entry = r"(?:name: evnode\.sequencer_ha\.|stage_role: )(\w+)\n(?: +(?:tasks_from|stage_tasks): (\w+))?"
        files += [CHECKOUT / f"roles/{role}/tasks/{name or 'main'}.yml" for role, name in re.findall(entry, text)]
    assert len(files) > 200
    assert [path for path in files if not path.is_file()] == []


def migrate(
    directory: Path, failures: dict[str, Any], tags: str, code: int | tuple[int, ...], **chain_changes: Any
) -> StubbedRun:
    """Run the plays of the main roles. ``failures``: the first joiner's result, by module or state."""
    hosts, answers = synced_members(
        leader="node-1",
        discovery_self={"sequencer": complete(Profile, {"mode": "absent"})},
        discovery_handover_key="key",
        lock_taken={},
        preflight_result={},
        preflight_da={},
        evnode_client_proxy=False,
        evnode_close_raft_ports=False,
    )
    chain = hosts["node-1"]["discovery_chain"]
    chain.update(state="single", joining=["node-2", "node-3"], seed="follow", removals=None)
    chain.update(chain_changes)
    chain["sequencer"] = complete(Profile, {"unit": "chain", "provisioned": False, "signer": {"type": "file"}})
    chain["cluster"].update(handover_port=5002, raft_dir="/raft", number=1)
    modules = {path.stem: {} for path in (CHECKOUT / "plugins" / "modules").glob("[a-z]*.py")}
    answers = modules | answers | {
        "member": {"has_program": True},
        "secret_files": {"files": []},
        "member_config": {"modes": ["raft"]},
        "decide": {"about": "", "verdict": "healthy", "summary": "", "stragglers": [], "lines": [], "state": "healthy"},
    }  # fmt: skip
    for key, result in failures.items():
        if key.startswith("state="):
            answers["member"][key] = {"has_program": True, chain["joining"][0]: result}
        else:
            answers[key][chain["joining"][0]] = result
    run_with_stubs(directory, [], hosts, answers)
    arguments = ("--tags", tags, "--skip-tags", "clients")
    done = playbook.run(directory, str(STAGES), *arguments, ANSIBLE_COLLECTIONS_PATH=str(directory / "collections"))
    assert done.returncode in (code if isinstance(code, tuple) else (code,)), done.stdout + done.stderr
    return StubbedRun(done.stdout, read_calls(directory))


def test_the_stages_reach_the_handover_and_keep_the_run_lock(tmp_path: Path) -> None:
    run = migrate(tmp_path, {}, "provision,secrets,sync,config,cutover", code=0)
    on_joiner = [call for call in run.calls if call.host == "node-2" and call.module != "decide"]
    assert [call.arguments.get("state", call.module) for call in on_joiner] == [
        *("prepared", "installed"),
        "present",
        *("rtt_info", "member_config", "following", "follow_progress"),
        *("rtt_info", "member_config"),
        *("sealed", "guarded", "handover"),
    ]
    assert {call.arguments["to"] for call in run.calls if call.module == "handover"} == {"cluster"}


@pytest.mark.parametrize(
    ("tags", "failures"),
    [
        ("provision,cutover", {"state=prepared": FAILED}),
        ("secrets,cutover", {"secret_files": FAILED}),
        ("sync,cutover", {"follow_progress": UNREACHABLE}),
        ("config,cutover", {"member_config": UNREACHABLE}),
        ("cutover", {"state=sealed": UNREACHABLE}),
    ],
    ids=MAIN_ROLES,
)
def test_a_failure_on_one_member_stops_all(tmp_path: Path, tags: str, failures: dict[str, Any]) -> None:
    run = migrate(tmp_path, failures, tags, code=(2, 4))
    assert not run.of("member_services", "guarded")
    assert {"node-1", "node-3"} <= {call.host for call in run.of("run_lock", "absent")}
    assert run.shown.count("The run stopped at this stage") == 1


def test_a_failure_on_a_replacement_stops_the_members_that_skip_its_stage(tmp_path: Path) -> None:
    """Ansible evaluates a task with run_once on the play's first host, which is node-2."""
    run = migrate(tmp_path, {"member_config": FAILED}, "config", code=2, state="replace", joining=["node-3"])
    assert run.shown.count("The run stopped at this stage") == 1
