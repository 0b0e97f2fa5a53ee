# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether ``docker compose up`` would still start containers that have moved into units."""

from __future__ import annotations

import os
import typing as t

from .._system.errors import HaError, printable
from .._system.json_text import parse_json

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._system.process import Runner
    from .record import Adoption

_LABEL = "com.docker.compose"
_COMMANDS = (("docker", "compose"), ("docker-compose",))
_TIMEOUT_S = 20.0
DEFAULT_NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
"""The files that Compose looks for without ``--file``, in its order of preference."""


def find_problem(adoption: Adoption, *, run: Runner) -> str:
    """Return why ``docker compose up`` would fail with the current Compose files, or an empty string."""
    if not adoption.compose or adoption.old.engine != "docker":
        return ""
    moved_too = adoption.client.components if adoption.client else ()
    containers = [old.container for old in (adoption.old, *(component.old for component in moved_too))]
    result = run(["docker", "inspect", "--type=container", *containers])
    labels = [entry["Config"].get("Labels") or {} for entry in parse_json(result.stdout.encode() or b"[]")]
    moved = {str(label[f"{_LABEL}.service"]) for label in labels if f"{_LABEL}.service" in label}
    if not moved:
        return ""
    project = next(label for label in labels if f"{_LABEL}.service" in label)
    directory = str(project.get(f"{_LABEL}.project.working_dir") or "/")
    options = _project_options(directory, project)
    compose = next((command for command in _COMMANDS if _is_compose_v2(command, run)), None)
    if compose is None:
        return ""
    result = run(["env", f"--chdir={directory}", *compose, *options, "config", "--services"], timeout=_TIMEOUT_S)
    enabled = sorted(moved & {*result.stdout.split()})
    if result.rc != 0:
        return printable(result.stderr.strip())
    return f"it would start {', '.join(enabled)}" if enabled else ""


def absolute_files(directory: str, files: Sequence[str]) -> list[str]:
    """Return the files of a project with absolute paths.

    Compose 1 records them relative to the directory in which it was run. ``directory`` is that of the first file.
    """
    typed = os.path.dirname(files[0]) if files else ""
    base = directory.removesuffix(f"/{typed}") or "/"
    return [os.path.normpath(os.path.join(base, file)) for file in files]


def is_default(directory: str, files: Sequence[str]) -> bool:
    """Return whether a project has a single file of a default name; Compose then also reads its override file."""
    return len(files) == 1 and files[0] in (os.path.join(directory, name) for name in DEFAULT_NAMES)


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
