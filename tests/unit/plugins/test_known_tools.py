# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight knows every external tool that the code runs on a host.

If this fails, add the tool to ``_system/tools.py``, and to the need in ``_preflight/tools.py`` that it belongs to.
"""

from __future__ import annotations

import ast
import re
import typing as t
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.tools import PACKAGES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight import tools

ROOT = Path(__file__).parents[3]
# Used only if the sequencer uses them already (container engines), or checked with their credentials (KMS clients).
# The operator's firewall is only asked for its state, and only if it is installed.
# A load balancer, which is no member, asks its own package manager.
CHECKED_ELSEWHERE = {"dpkg-query", "rpm", "docker", "podman", "aws", "gcloud", "ufw", "firewall-cmd"}
SHELL_BUILTINS = {
    "case", "cd", "command", "done", "echo", "esac", "exit", "export", "false", "fi", "for", "printf", "read", "set",
    "shift", "test", "then", "trap", "true", "umask", "exec", "while", "until", "do", "if", "elif", "in", "return",
}  # fmt: skip

# Functions that put a binary of their own before the argument list: the node, its execution client, a container engine.
_TAKES_SUBCOMMAND = {"_run_binary", "_run_client", "_run_engine"}
_NAME = r"(?:/[\w/]*bin/)?([a-z][a-z0-9-]*)"
_RUNNER = re.compile(r"_?run|run_bounded|Popen|Command|_run_or_raise")
_LOOKS_LIKE_SHELL = re.compile(
    r"\|\||&&|\$\(|; (?:do|then|exec)\b|2>|^[a-z-]+ (?:-\S+ )*-- |\A[a-z-]+ -\w \S+ -", re.MULTILINE
)
_COMMAND_START = r"(?:^|[;|]|&&|\$\(|\{ |\) |='(?=\w+ -)|-c ')"
_COMMAND = re.compile(
    rf"{_COMMAND_START}\s*(?:(?:if|then|elif|else|do|while|until|exec|!|set --) +)*{_NAME}(?=\s|;|$)", re.MULTILINE
)


def in_shell(script: str) -> set[str]:
    script = re.sub(r"""echo (?:"[^"]*"|'[^']*')""", "echo", script)
    functions = set(re.findall(r"(\w+)\(\) \{", script))
    return set(_COMMAND.findall(script)) - SHELL_BUILTINS - functions


def _text(node: ast.AST) -> str | None:
    if isinstance(node, ast.JoinedStr):
        return "".join(_text(part) or "X" for part in node.values)
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else None


def in_python(source: str) -> set[str]:
    """Find the tools in argument lists, in lookups by ``which``, and in shell scripts."""
    nodes = list(ast.walk(ast.parse(source)))
    ignored = [node.value for node in nodes if isinstance(node, ast.Expr)]  # docstrings
    ignored += [part for node in nodes if isinstance(node, ast.JoinedStr) for part in node.values]
    first_words: list[ast.AST] = []
    found: set[str] = set()
    for node in nodes:
        if isinstance(node, ast.Call) and node.args:
            function, argument = getattr(node.func, "id", getattr(node.func, "attr", "")), node.args[0]
            if _RUNNER.fullmatch(function) and isinstance(argument, (ast.List, ast.Tuple)):
                first_words += argument.elts[:1]
            ignored += node.args if function in _TAKES_SUBCOMMAND else []
            first_words += {"which": node.args[:1], "_stdout_of": node.args[1:2]}.get(function, [])
        elif isinstance(node, ast.Assign):
            name = getattr(node.targets[0], "id", "")
            first_words += getattr(node.value, "elts", [])[:1] if name == "argv" else []
            ignored += [node.value] if name == "query" else []
        elif node in ignored:
            continue
        elif isinstance(node, ast.List) and any((_text(word) or "").startswith("-") for word in node.elts[1:]):
            first_words.append(node.elts[0])
        elif _LOOKS_LIKE_SHELL.search(text := _text(node) or ""):
            found |= in_shell(text)
    return found | {match[1] for word in first_words if (match := re.fullmatch(_NAME, _text(word) or ""))}


def in_tasks(tasks: t.Any) -> Iterator[str]:
    if isinstance(tasks, list):
        for task in tasks:
            yield from in_tasks(task)
    elif isinstance(tasks, dict) and tasks.get("delegate_to") != "localhost":
        for key, value in tasks.items():
            if re.fullmatch(r"ansible\.builtin\.(raw|shell|command)", str(key)):
                script = value.get("cmd") or " ".join(value["argv"]) if isinstance(value, dict) else value
                yield from in_shell(re.sub(r"\{\{.*?\}\}|\{%.*?%\}", "X", script, flags=re.DOTALL))
            else:
                yield from in_tasks(value)


@pytest.mark.parametrize(
    "source",
    [
        'run(["rsync", source, target])',
        'argv = ["/usr/bin/rsync", source]',
        'later(unit, 5, ["rsync", "--archive"])',
        'shutil.which("rsync")',
        'script = "if test -d a; then count=0; fi; if test -d b; then rsync b; fi"',
        'script = f"test -d {path} || exec rsync {path}"',
        "script = 'size=$(rsync x); echo \"done; really\"'",
    ],
)
def test_the_scan_finds_a_tool_in_python(source: str) -> None:
    assert in_python(source) == {"rsync"}


def test_the_scan_finds_a_tool_in_a_task() -> None:
    assert list(in_tasks([{"block": [{"ansible.builtin.raw": "cd {{ a | quote }} && rsync x"}]}])) == ["rsync"]


def test_preflight_knows_every_tool() -> None:
    used = {path: in_python(path.read_text()) for path in (ROOT / "plugins" / "module_utils").rglob("*.py")}
    for path in (path for directory in ("roles", "playbooks") for path in (ROOT / directory).rglob("*.yml")):
        used[path] = set(in_tasks(yaml.safe_load(path.read_text())))
    known = {*PACKAGES, *CHECKED_ELSEWHERE}
    assert {str(path.relative_to(ROOT)): names - known for path, names in used.items() if names - known} == {}
    assert {"busctl", "prlimit", "setpriv", "ss", "ssh", "tar", "xargs"} <= set().union(*used.values())


def test_every_known_tool_is_needed_for_something() -> None:
    needs = [value for value in vars(tools).values() if isinstance(value, tools.Need)]
    assert {tool for need in needs for tool in need.tools} == set(PACKAGES) - {"haproxy"}  # which the run installs
