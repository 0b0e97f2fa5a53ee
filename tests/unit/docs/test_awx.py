# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The AWX objects agree with each other, with the messages of the code, and with the runbooks."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterator
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings import awx_templates
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.awx_templates import find_template
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import STAGES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.rules import RULES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import PASSED_ON, convert_setting, specs
from lab.errors import LabError
from lab.testkit.awx import OBJECTS, TEMPLATES, UPGRADE_WORKFLOW, WORKFLOW, accept_answers, read_survey

CHECKOUT = Path(__file__).parents[3]
README = (CHECKOUT / "awx" / "README.md").read_text(encoding="utf-8")
LAUNCHABLE = {**TEMPLATES, WORKFLOW["name"]: WORKFLOW, UPGRADE_WORKFLOW["name"]: UPGRADE_WORKFLOW}
PLAYBOOKS = {path.stem for path in (CHECKOUT / "playbooks").glob("*.yml")}
TABLE = re.findall(r'^\| (?:Workflow )?"(evnode: [^"]+)" \|[^|]+\| (\w+) \| ?(\w*) \|', README, re.MULTILINE)
OPERATOR_ROLES = {name: role for name, role, _approvers in TABLE}
ADMINISTRATOR_TASKS = set(
    re.findall(r"`(\w+)`", README.partition("### Tasks for administrators")[2].partition("\n#")[0])
)
# They skip the approval, install a binary, or override a check that prevents a fork.
PRIVILEGED = {
    "evnode_allow_unguarded", "evnode_approved_plan", "evnode_execution_program", "evnode_program",
    "evnode_resume_accept_lag", "evnode_resume_destroyed", "evnode_rollback_trust", "evnode_take_over",
    "evnode_accept_forced_inclusion", "evnode_accept_unverified_hosts", "evnode_execution_chain_file",
    "evnode_backup_secrets",
}  # fmt: skip
PRIVILEGED_PLAYBOOKS = {f"playbooks/{name}.yml" for name in ("adopt", "drill", "migrate", "remove")}
# The inputs of the tasks for administrators.
WITHOUT_SURVEY = re.compile(r"evnode_(restore_\w+|new_\w+_file)")
SHELL_COMMAND = re.compile(r"(sudo|systemctl|journalctl|ss|ip|nft|cat|ls|rm|mv|cp|kill|curl|df|docker) ")
IMAGE_PYTHON = {"fedora:45": "3.15"}


def test_every_template_refers_to_existing_objects() -> None:
    defaults = yaml.safe_load((CHECKOUT / "roles" / "evnode" / "defaults" / "main.yml").read_text(encoding="utf-8"))
    projects = {project["name"] for project in OBJECTS["controller_projects"]}
    images = {image["name"] for image in OBJECTS["controller_execution_environments"]}
    for template in TEMPLATES.values():
        assert (CHECKOUT / template["playbook"]).exists()
        assert template["project"] in projects and template["execution_environment"] in images
        assert {*read_survey(template), *template.get("extra_vars", {})} <= defaults.keys()


def test_no_template_becomes_a_migration_if_its_job_tag_is_cleared():
    migrations = {name for name, each in TEMPLATES.items() if each["playbook"].endswith("migrate.yml")}
    assert migrations == {"evnode: migrate", "evnode: take over the run lock"}
    assert [name for name, each in TEMPLATES.items() if each["job_tags"]] == ["evnode: take over the run lock"]


def test_every_template_that_changes_something_offers_a_preview():
    prompts = ("ask_job_type_on_launch", "ask_diff_mode_on_launch")
    without = {name for name, each in TEMPLATES.items() if not all(map(each.get, prompts))}
    assert without == {"evnode: status", "evnode: verify", "evnode: plan"}


@pytest.mark.parametrize("workflow", [WORKFLOW, UPGRADE_WORKFLOW], ids=["migration", "upgrade"])
def test_a_workflow_changes_nothing_before_its_approval(workflow):
    preview, approval, change = workflow["simplified_workflow_nodes"]
    assert preview["unified_job_template"] == "evnode: plan" or preview["job_type"] == "check"
    assert preview["success_nodes"] == [approval["identifier"]] and "approval_node" in approval
    assert approval["success_nodes"] == [change["identifier"]] and change["unified_job_template"] in TEMPLATES


def test_the_inventory_cannot_add_a_binary_to_an_approved_upgrade():
    assert accept_answers(UPGRADE_WORKFLOW, {}) == dict.fromkeys(read_survey(UPGRADE_WORKFLOW), "")


def test_the_teams_get_the_permissions_of_the_table():
    granted = {
        (grant["team"], name): {"approval": "Approve"}.get(grant["role"], grant["role"].title())
        for grant in OBJECTS["controller_roles"]
        for name in (*grant.get("workflows", ()), *grant.get("job_templates", ()))
    }
    listed = {("evnode operators", name): role for name, role in OPERATOR_ROLES.items()}
    assert granted == listed | {("evnode approvers", name): role for name, _operators, role in TABLE if role}
    assert ("evnode approvers", UPGRADE_WORKFLOW["name"]) not in granted


def test_the_schedules_are_disabled_and_give_valid_answers():
    answers = {
        each["unified_job_template"]: accept_answers(
            TEMPLATES[each["unified_job_template"]], each.get("extra_data", {})
        )
        for each in OBJECTS["controller_schedules"]
        if each["enabled"] is False
    }
    assert answers == {"evnode: status": {"evnode_fail_on_degraded": "true"}, "evnode: backup": {}}


def test_the_load_passes_on_every_key_of_every_object():
    load = (CHECKOUT / "awx" / "load.yml").read_text(encoding="utf-8")
    nodes = [node for each in OBJECTS["controller_workflows"] for node in each["simplified_workflow_nodes"]]
    keys = {key for objects in (*OBJECTS.values(), nodes) for each in objects for key in each}
    assert [name for name in (*OBJECTS, *keys) if not re.search(rf"[.' ]{name}\b(?!:)", load)] == []


def test_the_example_has_every_variable_of_the_site():
    texts = [(CHECKOUT / "awx" / name).read_text(encoding="utf-8") for name in ("load.yml", "controller.yml")]
    example = yaml.safe_load((CHECKOUT / "awx" / "site.example.yml").read_bytes())
    assert set(re.findall(r"\bawx_\w+", "".join(texts))) == example.keys()


def test_released_templates_keep_their_names_and_start_without_answers() -> None:
    """A schedule or a script of an earlier release gives none."""
    for name in ("plan", "migrate", "status", "backup", "back to the single sequencer", "plan, approve, migrate"):
        assert accept_answers(LAUNCHABLE[f"evnode: {name}"], {}) == {}


@pytest.mark.parametrize("name", [name for name, template in LAUNCHABLE.items() if "survey_spec" in template])
def test_every_answer_that_a_survey_allows_is_a_valid_setting(name: str) -> None:
    survey = LAUNCHABLE[name]["survey_spec"]
    assert survey["name"] and survey["description"] and len(read_survey(LAUNCHABLE[name])) == len(survey["spec"])
    for variable, question in read_survey(LAUNCHABLE[name]).items():
        setting = specs()[variable]
        assert question["question_name"].endswith(f"({variable})"), "AWX does not show the variable"
        assert "default" not in question, "it would override the inventory"
        assert variable not in {*PASSED_ON, "evnode_leader"}, "an artifact would override the answer"
        if question["type"] == "multiplechoice":
            assert all(isinstance(choice, str) for choice in question["choices"])
            values = {convert_setting(variable, choice) for choice in question["choices"]}
            documented = (
                re.findall(r"V\((\w+)\)", setting["description"]) if setting["type"] == "raw" else (False, True)
            )
            assert values <= set(setting.get("choices", documented))
        elif question["type"] == "integer":
            assert (question["min"], question["max"]) == RULES[variable].limits
        else:
            assert question["type"] == "text" and question.get("min", 0) == int(question["required"])
            # The API and older versions of the UI pass an empty answer on.
            assert convert_setting(variable, "") == setting["default"]
            assert convert_setting(variable, "a, b") == {"str": "a, b", "list": ["a", "b"]}[setting["type"]]


@pytest.mark.parametrize(
    ("name", "answers"),
    [
        ("evnode: lead", {}),
        ("evnode: lead", {"evnode_successor": ""}),
        ("evnode: restart", {"evnode_reboot": True}),
        ("evnode: restart", {"evnode_restart": ["node-1"]}),
        ("evnode: backup", {"evnode_copy_accept_downtime": "60"}),
        ("evnode: repair", {"evnode_approved_plan": ""}),
    ],
)
def test_a_scenario_cannot_pass_what_awx_would_not(name: str, answers: dict[str, object]) -> None:
    with pytest.raises(LabError):
        accept_answers(TEMPLATES[name], answers)


def test_permission_table_keeps_privileged_templates_from_operators() -> None:
    def is_privileged(template: dict[str, object]) -> bool:
        prompts = {key for key in template if key.startswith("ask_")}
        harmless = {"ask_verbosity_on_launch", "ask_job_type_on_launch", "ask_diff_mode_on_launch"}
        approved = {"evnode_program", "evnode_execution_program"} if template is UPGRADE_WORKFLOW else set()
        questions = (PRIVILEGED - approved) & read_survey(template).keys()
        return bool(prompts - harmless or questions or template.get("playbook") in PRIVILEGED_PLAYBOOKS)

    expected = {name: "Read" if is_privileged(template) else "Execute" for name, template in LAUNCHABLE.items()}
    assert expected == OPERATOR_ROLES


def test_operators_need_an_approval_to_replace_a_host_or_to_repair_with_other_settings() -> None:
    assert [name for name, each in LAUNCHABLE.items() if "evnode_wiped" in read_survey(each)] == [WORKFLOW["name"]]
    assert accept_answers(TEMPLATES["evnode: repair"], {}) == {"evnode_approved_plan": "none"}


def test_the_code_knows_every_template_and_its_survey() -> None:
    def find_playbook(template):
        if nodes := template.get("simplified_workflow_nodes"):
            template = TEMPLATES[nodes[-1]["unified_job_template"]]
        return template["job_tags"] or Path(template["playbook"]).stem

    known = {each.name: (each.playbook or "migrate", set(each.survey)) for each in awx_templates.TEMPLATES}
    assert known == {name: (find_playbook(each), set(read_survey(each))) for name, each in LAUNCHABLE.items()}
    roles = [OPERATOR_ROLES[template.name] for template in awx_templates.TEMPLATES]
    assert roles == sorted(roles, key="Read".__eq__), "a message names the first match"


def is_provided_for(tags: Collection[str], variables: Collection[str]) -> bool:
    """Return whether a command has a template, or is listed as a task for administrators."""
    if find_template(tags, variables):
        return True
    is_stage = bool(tags) and set(tags) <= STAGES and not variables
    return is_stage or bool(ADMINISTRATOR_TASKS.intersection(tags))


def has_survey(variables: Collection[str]) -> bool:
    """Return whether one template asks for all these variables, or they belong to a task for administrators."""
    asked = [name for name in variables if not WITHOUT_SURVEY.fullmatch(name)]
    return any(find_template([template.playbook], asked) for template in awx_templates.TEMPLATES)


def test_every_command_in_a_message_has_a_template_or_is_for_administrators() -> None:
    calls = [
        (path, node)
        for path in (CHECKOUT / "plugins").rglob("*.py")
        if path.name != "typed_command.py" and "_command(" in (source := path.read_text(encoding="utf-8"))
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Call) and getattr(node.func, "id", None) in ("typed_command", "playbook_command")
    ]
    assert len(calls) > 100
    missing = []
    for path, call in calls:
        variables = [keyword.arg for keyword in call.keywords if keyword.arg]
        if all(isinstance(argument, ast.Constant) for argument in call.args):
            tags = [tag for tag in map(ast.literal_eval, call.args) if tag != "migrate"]
            is_covered = is_provided_for(tags, variables)
        else:
            is_covered = has_survey(variables)
        if not is_covered:
            missing.append(f"{path.name}: {ast.unparse(call)}")
    assert missing == []


def test_every_action_and_option_has_a_template_or_is_for_administrators() -> None:
    """This covers the commands whose tag or variables are computed, and sentences such as "add -e NAME=VALUE"."""
    assert [name for name in sorted(PLAYBOOKS - {"migrate"}) if not is_provided_for([name], [])] == []
    settings = {name for name, rules in RULES.items() if rules.once}
    for path in (CHECKOUT / "plugins").rglob("*.py"):
        if path.name != "specs.py":  # it has an example in a comment
            settings.update(re.findall(r"-e (evnode_\w+)=", path.read_text(encoding="utf-8")))
    assert [name for name in sorted(settings) if not has_survey([name])] == []


def list_code(page: str) -> Iterator[tuple[str, bool]]:
    """Yield each piece of code in a page, and whether it is a line of a code block."""
    page = re.sub(r"```text\n.*?```", "", page, flags=re.DOTALL)  # samples of output
    fenced = re.compile(r"```\w*\n(.*?)```", re.DOTALL)
    for block in fenced.findall(page):
        yield from ((line.strip(), True) for line in block.replace("\\\n", " ").splitlines() if line.strip())
    prose = fenced.sub("", page)
    for block in re.findall(r"\n\n((?: {4}\S.*\n)+)", prose):
        yield from ((line.strip(), True) for line in block.splitlines())
    yield from ((" ".join(span.split()), False) for span in re.findall(r"`([^`]+)`", prose))


def list_commands_without_template(page: str) -> list[str]:
    missing = []
    for code, is_block in list_code(page):
        first = code.removeprefix("ansible-playbook evnode.sequencer_ha.").split()[0]
        variables = re.findall(r"-e '?(\w+)=", code)
        if first in PLAYBOOKS:
            tags = re.findall(r"--tags (\S+)", code) or [first]
            is_covered = is_provided_for([tag for tag in ",".join(tags).split(",") if tag != "migrate"], variables)
        elif first == "-e":
            is_covered = has_survey(variables)
        elif is_block or SHELL_COMMAND.match(code):
            is_covered = first in ADMINISTRATOR_TASKS
        else:
            continue
        if not is_covered:
            missing.append(code)
    return missing


@pytest.mark.parametrize("page", sorted((CHECKOUT / "docs" / "troubleshoot").glob("*.md")), ids=lambda page: page.name)
def test_every_command_in_a_runbook_has_a_template_or_is_for_administrators(page: Path) -> None:
    assert list_commands_without_template(page.read_text(encoding="utf-8")) == []


@pytest.mark.parametrize(
    "page",
    [
        "```console\nansible-playbook evnode.sequencer_ha.restart -i inventory \\\n  -e evnode_seed=copy\n```",
        "```console\nansible-playbook evnode.sequencer_ha.flush -i inventory\n```",
        "Run `rollback -e evnode_rollback_to=a -e evnode_rollback_trust=a`.",
        "Add `-e evnode_health_timeout=5`.",
        "Run `nft flush ruleset`.",
        "Run:\n\n    reboot\n",
    ],
)
def test_a_command_without_template_is_found(page: str) -> None:
    assert len(list_commands_without_template(page)) == 1


def test_execution_environment_uses_the_pinned_versions() -> None:
    definition = yaml.safe_load((CHECKOUT / "awx" / "execution-environment.yml").read_text(encoding="utf-8"))
    dependencies, python = definition["dependencies"], IMAGE_PYTHON[definition["images"]["base_image"]["name"]]
    assert dependencies["python"] == "../requirements.txt" and "galaxy" not in dependencies
    lines = (CHECKOUT / "requirements.txt").read_text(encoding="utf-8").splitlines()
    pins = [Requirement(line) for line in lines if line and not line.startswith("#")]
    (core,) = (pin for pin in pins if pin.name == "ansible-core")
    assert python == (CHECKOUT / ".python-version").read_text(encoding="utf-8").strip()
    assert dependencies["ansible_core"]["package_pip"] == f"ansible-core{core.specifier}"
