# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect changes to Compose services, and format them as one block for each project."""

from __future__ import annotations

import os
import re
import shlex
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._adopt.compose import DEFAULT_NAMES, absolute_files, is_default, override_path
from ...module_utils._types.strays import Container

_MAX_INLINE_CHARACTERS = 70
_OPTIONAL = "{condition: service_started, required: false}"
_RUN_OPTIONS = {"ports": "--publish", "extra_hosts": "--add-host"}


class _Project(t.NamedTuple):
    """``path``: the file that Compose reads after all others of the project. ``command``: what applies a change."""

    path: str
    command: str


class ComposeChanges:
    """The projects are listed in the order of their first change."""

    def __init__(self) -> None:
        self._containers: dict[str, Container] = {}
        self._lists: dict[str, dict[str, list[str]]] = {}
        self._mappings: dict[str, dict[str, dict[str, str]]] = {}
        self._values: dict[str, dict[str, str]] = {}

    def __bool__(self) -> bool:
        return bool(self._containers)

    def add_items(self, container: Container, key: str, items: Sequence[str]) -> None:
        self._lists.setdefault(self._register(container), {}).setdefault(key, []).extend(items)

    def is_set(self, container: Container, key: str) -> bool:
        return key in self._lists.get(container["name"], {})

    def set_value(self, container: Container, key: str, value: str) -> None:
        self._values.setdefault(self._register(container), {})[key] = value

    def set_variable(self, container: Container, name: str, value: str) -> None:
        self._mappings.setdefault(self._register(container), {}).setdefault("environment", {})[name] = _quote(value)

    def add_optional_dependency(self, container: Container, service: str) -> None:
        self._mappings.setdefault(self._register(container), {}).setdefault("depends_on", {})[service] = _OPTIONAL

    def _register(self, container: Container) -> str:
        self._containers.setdefault(container["name"], container)
        return container["name"]

    def format(self, instruction: str) -> list[str]:
        """Return the blocks. ``instruction`` is the line before each, with ``{}`` in place of the file."""
        projects: dict[_Project, list[str]] = {}
        without_project = []
        for name, container in self._containers.items():
            if container.get("compose_service"):
                projects.setdefault(_find_project(container), []).extend(self._format_service(container))
            elif options := " ".join(self._list_run_options(name)):
                without_project.append(f"Recreate container {name} with these additional options: {options}")
        lines = []
        for project, services in projects.items():
            lines += [instruction.format(project.path), "services:", *services, "Then run:", project.command]
        return [*lines, *without_project]

    def _format_service(self, container: Container) -> Iterator[str]:
        name = container["name"]
        yield f"  {container['compose_service']}:"
        for key, items in self._lists.get(name, {}).items():
            inline = f"    {key}: [{', '.join(map(_quote, items))}]"
            if len(inline) <= _MAX_INLINE_CHARACTERS:
                yield inline
            else:
                yield f"    {key}:"
                yield from (line for item in items for line in _format_item(item))
        for key, value in self._values.get(name, {}).items():
            yield f"    {key}: {_quote(value)}"
        for key, entries in self._mappings.get(name, {}).items():
            yield f"    {key}:"
            yield from (f"      {entry}: {value}" for entry, value in entries.items())

    def _list_run_options(self, name: str) -> Iterator[str]:
        for key, items in self._lists.get(name, {}).items():
            yield from (f"{_RUN_OPTIONS[key]}={shlex.quote(item)}" for item in items)


def escape(text: str) -> str:
    """Keep Compose from substituting variables."""
    return text.replace("$", "$$")


def disable_moved(
    moved: Sequence[Container], dependents: Mapping[str, Sequence[str]], staying: Sequence[Container]
) -> ComposeChanges:
    """Return the changes without which ``docker compose up`` would fail at a container that cannot start.

    ``dependents``: by the name of a moved container, the services that depend on it. That is not always known, and an
    optional dependency is harmless, so the containers of its project in ``staying`` get one too.
    """
    changes = ComposeChanges()
    moved = [container for container in moved if container.get("compose_service")]
    for container in moved:
        changes.add_items(container, "profiles", ["moved"])
    for container in moved:
        project = _find_project(container)
        siblings = {each["compose_service"]: each for each in staying if _is_in(each, project)}
        moved_siblings = [each for each in moved if _is_in(each, project)]
        services = {*siblings, *(name for each in moved_siblings for name in dependents.get(each["name"], ()))}
        for service in sorted(services - {each["compose_service"] for each in moved_siblings}):
            elsewhere: Container = {**container, "name": f"{project.path} {service}", "compose_service": service}
            changes.add_optional_dependency(siblings.get(service, elsewhere), container["compose_service"])
    return changes


def _is_in(container: Container, project: _Project) -> bool:
    return bool(container.get("compose_service")) and _find_project(container) == project


def _format_item(item: str) -> list[str]:
    if "\n" in item:
        return ["      - |", *(f"        {line}" for line in item.splitlines())]
    return [f"      - {_quote(item)}"]


def _quote(text: str) -> str:
    """Single quotes need no escapes in the JSON of Ansible's default output."""
    return "'" + text.replace("'", "''") + "'"


def _find_project(container: Container) -> _Project:
    directory = container["compose_directory"] or ""
    files = absolute_files(directory, container["compose_files"]) or [os.path.join(directory, DEFAULT_NAMES[0])]
    options = [f"--env-file={file}" for file in container.get("compose_env_files") or ()]
    name = container.get("compose_project")
    if name and name != re.sub(r"[^a-z0-9_-]", "", os.path.basename(directory).lower()):
        options.append(f"--project-name={name}")
    if is_default(directory, files):
        path = override_path(files[0])
    else:
        path = files[-1]
        options += [f"--file={file}" for file in files]
        if os.path.dirname(files[0]) != directory:
            options.append("--project-directory=.")
    return _Project(path, f"cd {shlex.quote(directory)} && {shlex.join(['docker', 'compose', *options])} up --detach")
