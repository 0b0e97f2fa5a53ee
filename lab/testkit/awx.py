# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Launch the templates of awx/controller.yml the way AWX does.

The rules for variables follow AWX 24.6: `models/mixins.py`, `models/workflow.py` and `utils/safe_yaml.py`.
"""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import ansible_runner
import yaml

from lab import fleet
from lab.errors import LabError
from lab.settings import CHECKOUT, Settings
from lab.testkit.playbook import TIMEOUT_S, Outcome

OBJECTS = yaml.safe_load((CHECKOUT / "awx" / "controller.yml").read_text(encoding="utf-8"))
TEMPLATES: dict[str, dict[str, Any]] = {template["name"]: template for template in OBJECTS["controller_templates"]}
WORKFLOW, UPGRADE_WORKFLOW = OBJECTS["controller_workflows"]


def read_survey(template: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """Return the questions of a template or workflow by variable."""
    if not template.get("survey_enabled"):
        return {}
    return {question["variable"]: question for question in template["survey_spec"]["spec"]}


def accept_answers(template: Mapping[str, Any], answers: Mapping[str, object]) -> dict[str, object]:
    """Return the variables that a launch with these answers gets. Raises LabError for one that AWX refuses or drops."""
    survey = read_survey(template)
    problems = [f"{name} is required" for name in survey if survey[name]["required"] and name not in answers]
    for name, answer in answers.items():
        if name in survey and not _is_valid(survey[name], answer):
            problems.append(f"{name} cannot be {answer!r}")
        elif name not in survey and not template.get("ask_variables_on_launch"):
            problems.append(f"{name} is not in the survey")
    if problems:
        raise LabError(f"{template['name']}: {', '.join(problems)}")
    defaults = {name: question["default"] for name, question in survey.items() if "default" in question}
    return {**template.get("extra_vars", {}), **defaults, **answers}


def _is_valid(question: Mapping[str, Any], answer: object) -> bool:
    if question["type"] == "multiplechoice":
        return answer in question["choices"]
    if question["type"] == "integer":
        return type(answer) is int and question["min"] <= answer <= question["max"]
    return isinstance(answer, str) and question.get("min", 0) <= len(answer) <= question.get("max", len(answer))


class _UnsafeDumper(yaml.SafeDumper):
    """AWX marks answers and artifacts, so that Ansible does not evaluate them as templates."""


_UnsafeDumper.add_representer(str, lambda dumper, text: dumper.represent_scalar("!unsafe", text))


class Awx:
    """One project and one inventory. `settings` are the variables of the members' group.

    As in a workflow, a job's artifacts become variables of all later jobs.
    """

    def __init__(self, lab: Settings, directory: Path, settings: Mapping[str, object]) -> None:
        self.directory, self.reports = directory, directory / "reports"
        self.inventory = directory / "inventory" / "hosts.yml"
        self.settings = dict(settings)
        self.artifacts: dict[str, Any] = {}
        self._lab, self._job_id = lab, 0
        self._workflow_answers: dict[str, object] = {}
        self.inventory.parent.mkdir(parents=True)
        (directory / "project").symlink_to(lab.checkout)

    @contextlib.contextmanager
    def edited_inventory(self, **settings: object) -> Iterator[None]:
        original, self.settings = self.settings, {**self.settings, **settings}
        try:
            yield
        finally:
            self.settings = original

    def plan(self, **answers: object) -> Outcome:
        """Launch the workflow, and run the job before its approval."""
        self._workflow_answers, self.artifacts = accept_answers(WORKFLOW, answers), {}
        return self._run_node("plan")

    def approve(self) -> Outcome:
        """Run the job after the approval."""
        return self._run_node("migrate")

    def launch(self, name: str, **answers: object) -> Outcome:
        """Launch a template on its own, and so without artifacts."""
        return self._run(TEMPLATES[name], accept_answers(TEMPLATES[name], answers))

    def launch_as_next_node(self, name: str, **answers: object) -> Outcome:
        """Launch a template as a further node of the workflow. Artifacts override the template's own variables."""
        template = TEMPLATES[name]
        return self._run(template, {**accept_answers(template, answers), **self.artifacts, **self._workflow_answers})

    def _run_node(self, identifier: str) -> Outcome:
        (node,) = (node for node in WORKFLOW["simplified_workflow_nodes"] if node["identifier"] == identifier)
        return self.launch_as_next_node(node["unified_job_template"])

    def _run(self, template: Mapping[str, Any], variables: Mapping[str, object]) -> Outcome:
        self._job_id += 1
        self._write_inputs({**variables, "awx_job_id": self._job_id, "awx_user_name": "operator"})
        tags, begin = template["job_tags"], time.monotonic()
        run = ansible_runner.run(
            private_data_dir=str(self.directory),
            ident=f"{self._job_id:02d}-{tags or Path(template['playbook']).stem}",
            playbook=template["playbook"],
            cmdline=f"--tags {tags}" if tags else "",
            forks=template["forks"],
            envvars=self._environment(),
            timeout=int(TIMEOUT_S),
            suppress_env_files=True,  # otherwise every later job gets the tags of the first
            quiet=True,
        )
        for event in run.events:
            if event["event"] == "playbook_on_stats":
                self.artifacts.update(event["event_data"]["artifact_data"])
        with run.stdout as output:
            return Outcome(run.rc, " ".join(output.read().split()), Path(output.name), time.monotonic() - begin, {})

    def _write_inputs(self, variables: Mapping[str, object]) -> None:
        """AWX builds the inventory again for each job."""
        inventory = fleet.inventory(self._lab)
        # ansible-runner turns the check off, as in AWX. The lab's inventory already names the file with the keys.
        settings = {"ansible_host_key_checking": True, **self.settings}
        inventory["all"]["children"]["evnode_members"]["vars"].update(settings)
        self.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
        path = self.directory / "env" / "extravars"
        path.parent.mkdir(exist_ok=True)
        path.write_text(yaml.dump(dict(variables), Dumper=_UnsafeDumper), encoding="utf-8")

    def _environment(self) -> dict[str, str]:
        environment = {
            "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
            # ansible-runner passes on the variables of this process, in which Molecule has set these.
            "ANSIBLE_CONFIG": str(self._lab.checkout / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(self._lab.checkout / "collections"),
            "ANSIBLE_FORCE_COLOR": "0",
            "ANSIBLE_NOCOLOR": "1",
            "EVNODE_REPORT_DIR": str(self.reports),
            # The execution environment sets this. AWX stores all events, and displays the output of this callback.
            "ORIGINAL_STDOUT_CALLBACK": "evnode.sequencer_ha.stages",
        }
        if os.environ.get("LAB_BYTECODE"):
            environment["ANSIBLE_CALLBACK_PLUGINS"] = str(CHECKOUT / "lab" / "callbacks")
            environment["LAB_MODULE_CACHE"] = str(CHECKOUT / "build" / "modules")
        return environment
