# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether ``docker compose up`` starts the sequencer's containers: not after a move, but after its undo."""

from __future__ import annotations

import os
import typing as t
from collections.abc import Mapping, Sequence

from .._system.errors import HaError, printable
from .._system.json_text import parse_json
from .record import RETURNED

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .record import Adoption

_LABEL = "com.docker.compose"
_COMMANDS = (("docker", "compose"), ("docker-compose",))
_TIMEOUT_S = 20.0
DEFAULT_NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
"""The files that Compose looks for without ``--file``, in its order of preference."""


def find_problem(adoption: Adoption, *, run: Runner) -> str:
    """Return what is wrong with ``docker compose up`` and the current Compose files, or an empty string."""
    if not adoption.compose or adoption.old.engine != "docker":
        return ""
    moved_too = adoption.client.components if adoption.client else ()
    containers = [old.container for old in (adoption.old, *(component.old for component in moved_too))]
    result = run(["docker", "inspect", "--type=container", *containers])
    projects: dict[tuple[str, ...], set[str]] = {}
    for entry in parse_json(result.stdout.encode() or b"[]"):
        labels = entry["Config"].get("Labels") or {}
        if service := labels.get(f"{_LABEL}.service"):
            directory = str(labels.get(f"{_LABEL}.project.working_dir") or "/")
            projects.setdefault((directory, *_project_options(directory, labels)), set()).add(str(service))
    compose = next((command for command in _COMMANDS if _is_compose_v2(command, run)), None) if projects else None
    if compose is None:
        return ""
    for (directory, *options), moved in projects.items():
        result = run(["env", f"--chdir={directory}", *compose, *options, "config", "--services"], timeout=_TIMEOUT_S)
        if result.rc != 0:
            return printable(result.stderr.strip())
        enabled = moved & {*result.stdout.split()}
        if adoption.phase == RETURNED and enabled != moved:
            return f"it would not start {', '.join(sorted(moved - enabled))}"
        if adoption.phase != RETURNED and enabled:
            return f"it would start {', '.join(sorted(enabled))}"
    return ""


def list_undo_lines(adoption: Adoption) -> Sequence[str]:
    """Return what has to be removed from the Compose files after an undo."""
    if adoption.compose_undo or not adoption.compose:
        return adoption.compose_undo
    sentence = (
        "If you have added these lines to your Compose files, remove them, and run 'docker compose up --detach' in "
        "those projects:"
    )
    return (sentence, *adoption.compose[1:])


def absolute_files(directory: str, files: Sequence[str]) -> list[str]:
    """Return the files of a project with absolute paths.

    Compose 1 records them relative to the directory in which it was run. ``directory`` is that of the first file.
    """
    typed = os.path.dirname(files[0]) if files else ""
    base = directory.removesuffix(f"/{typed}") or "/"
    return [os.path.normpath(os.path.join(base, file)) for file in files]


def override_path(file: str) -> str:
    """Return the file that Compose reads after one of a default name."""
    name, suffix = os.path.splitext(file)
    return f"{name}.override{suffix}"


def is_default(directory: str, files: Sequence[str]) -> bool:
    """Return whether Compose finds the files of a project by itself: one of a default name, and its override file."""
    defaults = [os.path.join(directory, name) for name in DEFAULT_NAMES]
    return bool(files) and files[0] in defaults and list(files[1:]) in ([], [override_path(files[0])])


def _project_options(directory: str, labels: Mapping[str, str]) -> list[str]:
    """Return the options with which Compose reads the same project as when it created a container."""

    def label_values(name: str) -> list[str]:
        return [*filter(None, (labels.get(f"{_LABEL}.project.{name}") or "").split(","))]

    files = absolute_files(directory, label_values("config_files"))
    options = [f"--env-file={file}" for file in label_values("environment_file")]
    preferred = next(filter(os.path.exists, (os.path.join(directory, name) for name in DEFAULT_NAMES)), None)
    if not files or (is_default(directory, files) and preferred in (None, files[0])):
        return options
    return [*options, f"--project-directory={directory}", *(f"--file={file}" for file in files)]


def _is_compose_v2(command: Sequence[str], run: Runner) -> bool:
    """Return whether this is Compose 2 or later. Compose 1 also lists services that it does not start."""
    try:
        result = run([*command, "version", "--short"], timeout=_TIMEOUT_S)
    except HaError:
        return False
    return result.rc == 0 and not result.stdout.lstrip("v").startswith("1.")
