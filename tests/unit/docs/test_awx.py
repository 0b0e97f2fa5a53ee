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
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import ACTIONS, STAGES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.rules import RULES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import PASSED_ON, convert_setting, specs
from lab.errors import LabError
from lab.testkit.awx import OBJECTS, TEMPLATES, WORKFLOW, accept_answers, read_survey

CHECKOUT = Path(__file__).parents[3]
README = (CHECKOUT / "awx" / "README.md").read_text(encoding="utf-8")
LAUNCHABLE = {**TEMPLATES, WORKFLOW["name"]: WORKFLOW}
PLAYBOOKS = {path.stem for path in (CHECKOUT / "playbooks").glob("*.yml")}
OPERATOR_ROLES = dict(re.findall(r'^\| (?:Workflow )?"(evnode: [^"]+)" \|[^|]+\| (\w+) \|', README, re.MULTILINE))
ADMINISTRATOR_TASKS = set(
    re.findall(r"`(\w+)`", README.partition("### Tasks for administrators")[2].partition("\n#")[0])
)
# They skip the approval, install a binary, or override a check that prevents a fork.
PRIVILEGED = {
    "evnode_allow_unguarded", "evnode_approved_plan", "evnode_execution_program", "evnode_program",
    "evnode_resume_accept_lag", "evnode_resume_destroyed", "evnode_rollback_trust", "evnode_take_over",
}  # fmt: skip
# The inputs of the tasks for administrators.
WITHOUT_SURVEY = re.compile(r"evnode_(restore_\w+|new_\w+_file|uninstall)")
SHELL_COMMAND = re.compile(r"(sudo|systemctl|journalctl|ss|ip|nft|cat|ls|rm|mv|cp|kill|curl|df|docker) ")
IMAGE_PYTHON = {"fedora:42": "3.13"}


def test_every_template_refers_to_existing_objects() -> None:
    defaults = yaml.safe_load((CHECKOUT / "roles" / "evnode" / "defaults" / "main.yml").read_text(encoding="utf-8"))
    projects = {project["name"] for project in OBJECTS["controller_projects"]}
    images = {image["name"] for image in OBJECTS["controller_execution_environments"]}
    for template in TEMPLATES.values():
        assert (CHECKOUT / template["playbook"]).exists()
        assert template["project"] in projects and template["execution_environment"] in images
        assert {tag for tag in template.get("job_tags", "").split(",") if tag} <= {*STAGES, *ACTIONS, *PLAYBOOKS}
        assert {*read_survey(template), *template.get("extra_vars", {})} <= defaults.keys()


def test_workflow_requires_approval_between_plan_and_migration() -> None:
    nodes = {node["identifier"]: node for node in WORKFLOW["simplified_workflow_nodes"]}
    assert nodes["plan"]["success_nodes"] == ["approve"] and nodes["approve"]["success_nodes"] == ["migrate"]
    assert "approval_node" in nodes["approve"]
    assert {nodes[name]["unified_job_template"] for name in ("plan", "migrate")} <= TEMPLATES.keys()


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
            assert values <= set(setting.get("choices", (False, True)))
        elif question["type"] == "integer":
            assert (question["min"], question["max"]) == RULES[variable].limits
        else:
            assert question["type"] == "text" and question.get("min", 0) == int(question["required"])
            # The API and older versions of the UI pass an empty answer on.
            assert convert_setting(variable, "") == setting["default"]
            assert convert_setting(variable, "a,b") == {"str": "a,b", "list": ["a", "b"]}[setting["type"]]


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
        harmless = {"ask_verbosity_on_launch", "ask_job_type_on_launch"}
        return bool(prompts - harmless or PRIVILEGED & read_survey(template).keys())

    expected = {name: "Read" if is_privileged(template) else "Execute" for name, template in LAUNCHABLE.items()}
    assert expected == OPERATOR_ROLES


def test_operators_need_an_approval_to_replace_a_host_or_to_repair_with_other_settings() -> None:
    assert [name for name, each in LAUNCHABLE.items() if "evnode_wiped" in read_survey(each)] == [WORKFLOW["name"]]
    assert accept_answers(TEMPLATES["evnode: repair"], {}) == {"evnode_approved_plan": "none"}


def test_the_code_knows_every_template_and_its_survey() -> None:
    known = {template.name: (template.tags, set(template.survey)) for template in awx_templates.TEMPLATES}
    assert known == {name: (each.get("job_tags", ""), set(read_survey(each))) for name, each in LAUNCHABLE.items()}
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
    return any(find_template(template.tags.split(","), asked) for template in awx_templates.TEMPLATES)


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
    assert dependencies["python"] == "../requirements.txt"
    lines = (CHECKOUT / "requirements.txt").read_text(encoding="utf-8").splitlines()
    pins = [Requirement(line) for line in lines if line and not line.startswith("#")]
    (core,) = (pin for pin in pins if pin.name == "ansible-core" and pin.marker.evaluate({"python_version": python}))
    assert dependencies["ansible_core"]["package_pip"] == f"ansible-core{core.specifier}"
