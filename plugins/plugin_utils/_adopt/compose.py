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
from ...module_utils._types.compose import Services
from ...module_utils._types.strays import Container
from .compose_yaml import render

_RUN_OPTIONS = {"ports": "--publish", "extra_hosts": "--add-host"}


class _Project(t.NamedTuple):
    """``path``: the file that Compose reads after all others of the project. ``command``: what applies a change."""

    path: str
    command: str


class ComposeChanges:
    """Keys to set for containers. The projects are listed in the order of their first change."""

    def __init__(self) -> None:
        self._containers: dict[str, Container] = {}
        self._keys: dict[str, dict[str, t.Any]] = {}
        self.secrets: dict[str, str] = {}
        """The values of the variables that stand for secrets in these keys."""

    def __bool__(self) -> bool:
        return bool(self._containers)

    def add_items(self, container: Container, key: str, items: Sequence[str]) -> None:
        self._register(container).setdefault(key, []).extend(items)

    def keys_of(self, name: str) -> Mapping[str, t.Any]:
        """Return what is set for the container with this name."""
        return self._keys.get(name, {})

    def set_value(self, container: Container, key: str, value: str) -> None:
        self._register(container)[key] = value

    def set_variable(self, container: Container, name: str, value: str) -> None:
        self._register(container).setdefault("environment", {})[name] = value

    def add_optional_dependency(self, container: Container, service: str) -> None:
        dependency = {"condition": "service_started", "required": False}
        self._register(container).setdefault("depends_on", {})[service] = dependency

    def _register(self, container: Container) -> dict[str, t.Any]:
        self._containers.setdefault(container["name"], container)
        return self._keys.setdefault(container["name"], {})

    def list_outsiders(self) -> list[str]:
        """Return the containers that Docker Compose has not created."""
        return [name for name, container in self._containers.items() if not _has_docker_project(container)]

    def by_project(self) -> dict[str, Services]:
        """Return the changes by the name of their project, without those of outsiders."""
        projects: dict[str, dict[str, Mapping[str, t.Any]]] = {}
        for name, container in self._containers.items():
            if _has_docker_project(container):
                projects.setdefault(container["compose_project"], {})[container["compose_service"]] = self._keys[name]
        return dict(projects)

    def format(self, instruction: str) -> list[str]:
        """Return the blocks. ``instruction`` is the line before each, with ``{}`` in place of the file."""
        projects: dict[_Project, dict[str, Mapping[str, t.Any]]] = {}
        without_project = []
        for name, container in self._containers.items():
            if container.get("compose_service"):
                projects.setdefault(_find_project(container), {})[container["compose_service"]] = self._keys[name]
            elif options := " ".join(self._list_run_options(name)):
                without_project.append(f"Recreate container {name} with these additional options: {options}")
        lines = []
        for project, services in projects.items():
            block = render({"services": services}).splitlines()
            lines += [instruction.format(project.path), *block, "Then run:", project.command]
        return [*lines, *without_project]

    def _list_run_options(self, name: str) -> Iterator[str]:
        for key, option in _RUN_OPTIONS.items():
            yield from (f"{option}={shlex.quote(item)}" for item in self._keys[name].get(key, ()))


def _has_docker_project(container: Container) -> bool:
    return container["engine"] == "docker" and bool(container.get("compose_project") and container["compose_service"])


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
