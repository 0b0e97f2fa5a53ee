# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No task passes a path from a host to one of Ansible's own modules, which would follow the service account's links."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import yaml

CHECKOUT = Path(__file__).parents[3]
# Modules that open no path on a host.
_HARMLESS = {
    "add_host", "assert", "async_status", "debug", "fail", "group_by", "import_playbook", "import_role",
    "import_tasks", "include_role", "include_tasks", "include_vars", "meta", "pause", "ping", "reboot", "set_fact",
    "set_stats", "setup", "systemd", "systemd_service", "validate_argument_spec", "wait_for_connection",
}  # fmt: skip
_MODULE = re.compile(r"(?!evnode\.sequencer_ha\.)\w+\.\w+\.(\w+)|(action|local_action)")
# The variables that the other modules may use. ansible-lint requires the full name of a module.
_ALLOWED = {
    # From the inventory.
    "evnode_unit", "evnode_program", "evnode_execution_program", "restart_client_program.file",
    # Below a directory that only root can write.
    "restart_copy", "evnode_client_upload",
    # Names of packages, from tables of the collection.
    "packages_wanted",
    # A checksum.
    "restart_sha256", "evnode_program_sha256", "restart_client_program.sha256",
}  # fmt: skip


def disallowed_expressions(node: t.Any) -> t.Iterator[str]:
    """Yield ``module: expression`` for each template in the arguments of a module that can open a path."""
    for child in node.values() if isinstance(node, dict) else node if isinstance(node, list) else ():
        yield from disallowed_expressions(child)
    for key, arguments in node.items() if isinstance(node, dict) else ():
        module = _MODULE.fullmatch(str(key))
        if module and module[1] not in _HARMLESS:
            for expression in re.findall(r"\{[{%](.*?)[}%]\}", str([arguments, node.get("args")])):
                if expression.removesuffix("| dirname ").strip() not in _ALLOWED:
                    yield f"{key}: {expression.strip()}"


def test_no_task_uses_a_discovered_path() -> None:
    paths = [path for directory in ("roles", "playbooks") for path in (CHECKOUT / directory).rglob("*.yml")]
    assert len(paths) > 10
    found = [
        f"{path.relative_to(CHECKOUT)}: {use}"
        for path in paths
        for use in disallowed_expressions(yaml.load(path.read_text(encoding="utf-8"), yaml.BaseLoader))
    ]
    assert found == []


def test_a_discovered_path_is_found_in_a_nested_task() -> None:
    tasks = [{"block": [{"ansible.builtin.stat": {"path": "{{ evnode_node.binary | dirname }}/evnode-libs"}}]}]
    assert list(disallowed_expressions(tasks)) == ["ansible.builtin.stat: evnode_node.binary | dirname"]
