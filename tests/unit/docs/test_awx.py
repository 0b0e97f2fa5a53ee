# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The AWX objects refer to each other, and to stages, settings and playbooks that exist."""

from __future__ import annotations

from pathlib import Path

import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import ACTIONS, STAGES

CHECKOUT = Path(__file__).parents[3]
OBJECTS = yaml.safe_load((CHECKOUT / "awx" / "controller.yml").read_text(encoding="utf-8"))
TEMPLATES = {template["name"]: template for template in OBJECTS["controller_templates"]}


def test_every_template_refers_to_existing_objects() -> None:
    defaults = yaml.safe_load((CHECKOUT / "roles" / "evnode" / "defaults" / "main.yml").read_text(encoding="utf-8"))
    projects = {project["name"] for project in OBJECTS["controller_projects"]}
    images = {image["name"] for image in OBJECTS["controller_execution_environments"]}
    for template in TEMPLATES.values():
        assert (CHECKOUT / template["playbook"]).exists()
        assert template["project"] in projects and template["execution_environment"] in images
        assert {tag for tag in template.get("job_tags", "").split(",") if tag} <= STAGES | set(ACTIONS)
        for question in template.get("survey_spec", {}).get("spec", []):
            assert question["variable"] in defaults


def test_workflow_requires_approval_between_plan_and_migration() -> None:
    (workflow,) = OBJECTS["controller_workflows"]
    nodes = {node["identifier"]: node for node in workflow["simplified_workflow_nodes"]}
    assert nodes["plan"]["success_nodes"] == ["approve"] and nodes["approve"]["success_nodes"] == ["migrate"]
    assert "approval_node" in nodes["approve"]
    assert {nodes[name]["unified_job_template"] for name in ("plan", "migrate")} <= TEMPLATES.keys()
