# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name the AWX template that runs a command. A unit test compares this with awx/controller.yml."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Mapping, Sequence


class Template(t.NamedTuple):
    """``playbook``: empty for the migration. ``survey``: the variables that it asks for."""

    name: str
    playbook: str
    survey: tuple[str, ...] = ()
    kind: str = "template"

    def __str__(self) -> str:
        return f'the {self.kind} "{self.name}"'


_COPY = ("evnode_seed", "evnode_seed_from", "evnode_copy_accept_downtime")
_NODE = ("evnode_program", "evnode_program_sha256")
_BINARIES = (*_NODE, "evnode_execution_program", "evnode_execution_program_sha256")
_RISKS = ("evnode_accept_forced_inclusion", "evnode_accept_unverified_hosts")
TEMPLATES = (
    Template("evnode: plan, approve, migrate", "", ("evnode_wiped", *_COPY, "evnode_rpc_port"), kind="workflow"),
    Template("evnode: status", "status", ("evnode_fail_on_degraded",)),
    Template("evnode: verify", "verify"),
    Template("evnode: plan", "plan"),
    Template("evnode: repair", "repair"),
    Template("evnode: lead", "lead", ("evnode_successor",)),
    Template("evnode: restart", "restart", ("evnode_restart", "evnode_reboot", "evnode_repair_da")),
    Template("evnode: check, approve, upgrade", "restart", _BINARIES, kind="workflow"),
    Template("evnode: maintenance", "maintenance", ("evnode_maintenance",)),
    Template("evnode: halt", "halt", ("evnode_halt",)),
    Template("evnode: resume", "resume", ("evnode_maintenance", "evnode_halt")),
    Template("evnode: rebuild", "rebuild", ("evnode_rebuild", *_COPY)),
    Template("evnode: backup", "backup", ("evnode_copy_accept_downtime",)),
    Template(
        "evnode: back to the single sequencer",
        "rollback",
        ("evnode_rollback_to", "evnode_rollback_lost", "evnode_repair_da"),
    ),
    Template("evnode: migrate", "", ("evnode_approved_plan", "evnode_rpc_port", "evnode_edit_compose", *_RISKS)),
    Template("evnode: upgrade", "restart", (*_BINARIES, "evnode_execution_chain_file", "evnode_allow_unguarded")),
    Template(
        "evnode: resume after an upgrade",
        "resume",
        ("evnode_halt", *_NODE, "evnode_allow_unguarded", "evnode_resume_accept_lag", "evnode_resume_destroyed"),
    ),
    Template("evnode: forced rollback", "rollback", ("evnode_rollback_trust", "evnode_rollback_lost")),
    Template("evnode: backup with secrets", "backup", ("evnode_backup_secrets",)),
    Template("evnode: adopt", "adopt", ("evnode_adopt_undo", "evnode_edit_compose")),
    Template("evnode: drill", "drill"),
    Template("evnode: remove", "remove", ("evnode_uninstall",)),
    Template("evnode: take over the run lock", "repair", ("evnode_take_over",)),
)
"""The first match is named, so those for operators come before those for administrators."""

# Earlier jobs of a workflow overwrite evnode_leader.
_SURVEY_NAMES = {"evnode_leader": "evnode_successor"}
_FOR_ADMINISTRATORS = "ask an AWX administrator"


def find_template(tags: Collection[str], variables: Collection[str]) -> Template | None:
    """Return the template that runs these tags, and whose survey asks for all these variables."""
    wanted = "plan" if tags and set(tags) <= {"preflight", "plan"} else ",".join(tags)
    return next((each for each in TEMPLATES if each.playbook == wanted and _asks_for(each, variables)), None)


def describe_launch(tags: Sequence[str], variables: Mapping[str, str]) -> str:
    """Return what to launch instead of a command, as the object of "run"."""
    template = find_template(tags, variables)
    if not template:
        with_variables = f" and {_list_answers(variables)}" if variables else ""
        return f"{describe_job(tags)}{with_variables} (no template: {_FOR_ADMINISTRATORS})"
    if not variables:
        return str(template)
    return f"{template} (survey: {_list_answers(variables)})"


def describe_job(tags: Sequence[str]) -> str:
    return f"a job with the job tags {','.join(tags)}" if tags else "a job without job tags"


def describe_answers(own_tags: Collection[str], variables: Mapping[str, str]) -> str:
    """Return where to enter variables that a message asks to add to the current job, which has ``own_tags``."""
    template = find_template(own_tags, variables)
    if not template and find_template(own_tags, ()) == find_template(["plan"], ()):
        template = find_template((), variables)  # the plan job gets its variables from the workflow
    asking = [each for each in TEMPLATES if _asks_for(each, variables)]
    if not template and len(asking) == 1:
        template = asking[0]
    place = f"in the survey of {template}" if template else f"in no survey: {_FOR_ADMINISTRATORS}"
    return f"{_list_answers(variables)} ({place})"


def _asks_for(template: Template, variables: Collection[str]) -> bool:
    return all(_SURVEY_NAMES.get(name, name) in template.survey for name in variables)


def _list_answers(variables: Mapping[str, str]) -> str:
    return " and ".join(f"{_SURVEY_NAMES.get(name, name)}={value}" for name, value in variables.items())
