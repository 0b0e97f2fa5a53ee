# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tasks use only keys and state names that Python returns. With any other, a condition is false without an error."""

from __future__ import annotations

import collections
import functools
import re
import typing as t
from collections.abc import Iterator

import jinja2
import pytest
import yaml
from jinja2 import nodes

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.flags import HIDDEN
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.clients import ClientHost
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.config import OnDisk
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.host_facts import HostFacts, PortProbe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.load_balancer import BalancerHost
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.mode import Mode
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Halt, Maintenance, Status
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.run_values import VALUES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._operations.rollback import Cause
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.actions import ACTIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import STAGES
from tests.unit.released.test_released import documentation

from .expression_types import Checker, Items, Kinds, resolve
from .runs import CHECKOUT

PREFIX = "evnode.sequencer_ha."
CONDITIONS = ("when", "that", "until", "changed_when", "failed_when")
ANSIBLE_KEYS = {"changed": [], "failed": [], "skipped": [], "unreachable": [], "msg": [str]}
# What the documentation of a module's result leaves untyped or out.
MODULE_TYPES = {
    "adopt": {"unit_text": str},
    "client_path": {"host": ClientHost},
    "host_info": {"host": HostFacts},
    "load_balancer_info": {"host": BalancerHost},
    "member_config": {"modes": list[Mode]},
    "node_status_info": {"status": Status, "earlier": Status},
    "restore": {"mode": Mode},
    "rtt_info": {"ports": list[PortProbe]},
    "sequencer_info": {"sequencer": Profile, "config": OnDisk, "halt": Halt, "maintenance": Maintenance},
}
# ev-node's name for a type of signer, and the mask of a secret in a URL.
ACCEPTED = {f"free text is compared with {text}" for text in ("file", HIDDEN)}
JINJA = jinja2.Environment()


def parse(text: str) -> nodes.Template:
    return JINJA.parse(text.replace("\\", "\\\\"))  # as in Ansible, a backslash is literal


@functools.cache
def read_files() -> dict[str, t.Any]:
    paths = [path for directory in ("roles", "playbooks") for path in (CHECKOUT / directory).rglob("*.yml")]
    return {
        str(path.relative_to(CHECKOUT)): yaml.safe_load(path.read_text())
        for path in paths
        if path.parent.name != "meta"
    }


def find_mappings(data: t.Any) -> Iterator[dict[str, t.Any]]:
    if isinstance(data, dict):
        yield data
        data = list(data.values())
    for child in data if isinstance(data, list) else ():
        yield from find_mappings(child)


def find_templates(data: t.Any) -> Iterator[tuple[str, nodes.Template]]:
    for key, value in (item for mapping in find_mappings(data) for item in mapping.items()):
        for text in value if isinstance(value, list) else [value]:
            if isinstance(text, str) and (key in CONDITIONS or "{" in text):
                yield key, parse(f"{{{{ {text} }}}}" if key in CONDITIONS else text)


@functools.cache
def find_host_names() -> set[str]:
    """Return the strings, keyword arguments and fields of the code that builds module results."""
    paths = [
        path for name in ("modules", "module_utils", "action") for path in CHECKOUT.glob(f"plugins/{name}/**/*.py")
    ]
    code = re.sub(r'(?s)""".*?"""', "", "".join(path.read_text() for path in paths))
    return set(re.findall(r'\b(\w+)["=:]', code))


@functools.cache
def module_result(module: str) -> dict[str, Kinds]:
    result = {}
    for key, spec in (documentation(module, "RETURN") or {}).items():
        is_text, has_texts = spec["type"] == "str", spec.get("elements") == "str"
        result[key] = [Items([str])] if has_texts else [str] * is_text
    result.update({key: resolve(kind) for key, kind in MODULE_TYPES.get(module, {}).items()})
    # The documentation may have missed a rename.
    return {key: kinds for key, kinds in result.items() if key in find_host_names()}


def return_type(function: t.Any) -> Kinds:
    return resolve(t.get_type_hints(function).get("return", object))


def registered_type(task: dict[str, t.Any]) -> Kinds:
    modules = [key.removeprefix(PREFIX) for key in task if key.startswith(PREFIX)]
    if not modules:
        return []
    if modules == ["decide"]:
        kinds = return_type(DECISIONS[task[f"{PREFIX}decide"]["about"]].function)
        assert all(isinstance(kind, dict) for kind in kinds), f"{task['register']} needs a TypedDict"
    else:
        kinds = [module_result(modules[0])]
    if "loop" in task:
        kinds = [{"results": [Items([*kinds, ANSIBLE_KEYS, {"item": []}])]}]
    return [*kinds, ANSIBLE_KEYS]


@pytest.fixture(scope="module")
def checker() -> Checker:
    variables, aliases = collections.defaultdict(list), collections.defaultdict(list)
    definitions = [data for path, data in read_files().items() if "/vars/" in path]
    for task in find_mappings(read_files()):
        definitions += [task.get("vars"), task.get("ansible.builtin.set_fact")]
        if "register" in task:
            variables[task["register"]] += registered_type(task)
    for name, template in find_templates(definitions):
        match template.body:
            case [nodes.Output(nodes=[expression])]:
                aliases[name].append(expression)
    # These two are plain strings in Python, and are compared with constants there.
    variables["discovery_self"].append({"sequencer": [{"mode": resolve(Mode)}]})
    variables["discovery_request"].append({"tags": resolve(list[t.Literal[(*ACTIONS, *STAGES, "all")]])})
    variables["rollback_cause"] += resolve(Cause)
    return Checker(variables, aliases, {name: return_type(function) for name, function in VALUES.items()})


def test_tasks_use_only_existing_keys_and_names(checker: Checker) -> None:
    problems = [
        f"{path}: {key}: {problem}"
        for path, data in read_files().items()
        for key, template in find_templates(data)
        for problem in checker.find_problems(template)
        if problem not in ACCEPTED
    ]
    assert not problems, "\n".join(problems)


def test_no_condition_can_be_none(checker: Checker) -> None:
    assert checker.may_be_none(parse("{{ lead_asked.status.leader and true }}").body[0].nodes[0])
    paths = [
        path
        for path, data in read_files().items()
        for key, template in find_templates(data)
        if key in CONDITIONS and checker.may_be_none(template.body[0].nodes[0])
    ]
    assert paths == []


def test_every_caller_tells_the_role_rollback_its_cause() -> None:
    causes = {
        (called.get("tasks_from", "main.yml"), task.get("vars", {}).get("rollback_cause"))
        for task in find_mappings(read_files())
        for called in (task.get("ansible.builtin.import_role"), task.get("ansible.builtin.include_role"))
        if called and called["name"] == f"{PREFIX}rollback"
    }
    assert causes == {
        ("check.yml", "requested"),
        ("main.yml", "requested"),
        ("report.yml", None),
        ("after_cutover.yml", "failed_cutover"),
        ("membership_change.yml", "membership_change"),
        ("dismiss.yml", None),
    }


def test_tasks_request_only_existing_states_of_modules() -> None:
    requested = collections.defaultdict(set)
    for key, options in (item for task in find_mappings(read_files()) for item in task.items()):
        if key.startswith(PREFIX) and "state" in (options or {}) and "{{" not in options["state"]:
            requested[key.removeprefix(PREFIX)].add(options["state"])
    assert "member" in requested
    for module, states in requested.items():
        assert states <= set(documentation(module, "DOCUMENTATION")["options"]["state"]["choices"]), module


@pytest.mark.parametrize(
    "expression",
    [
        "(discovery_chain | default({})).typo | default([])",
        "evnode_me['typo']",
        "hostvars[name].discovery_self.sequencer.typo",
        "node_config_checked.states[name].typo",
        "node_config_checked.states | dict2items | selectattr('value.typo')",
        "evnode_cluster.members | map(attribute='typo')",
        "hosts | map('extract', hostvars, ['provision_account', 'typo'])",
        "hosts | map('extract', hostvars) | rejectattr('rollback_left.typo', 'defined')",
        "rollback_fenced.results | rejectattr('typo', 'defined')",
        "discovery_chain.state in ['single', 'typo']",
        "discovery_chain.seed == 'typo'",
        "rollback_cause != 'typo'",
        "rollback_outcome.verdict != 'typo'",
        "discovery_self.sequencer.mode | default('') == 'typo'",
        "raft_ports_probed.ports | rejectattr('state', 'eq', 'typo')",
        "'typo' in evnode_client_parts",
        "'typo' in evnode_run_tags",
        "node_config_checked.states[name].changes | select('match', 'typo')",
        "'typo' in rollback_outcome.sentence",
        "rollback_left.msg is search('typo')",
    ],
)
def test_a_wrong_key_or_name_and_a_branch_on_prose_are_found(checker: Checker, expression: str) -> None:
    (problem,) = checker.find_problems(parse(f"{{{{ {expression} }}}}"))
    assert problem.endswith(" typo")
