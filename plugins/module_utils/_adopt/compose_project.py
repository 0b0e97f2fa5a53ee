# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a Compose project, and decide whether root may change and apply it."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pwd
import re
import typing as t
from collections.abc import Collection, Iterator, Sequence

from .._facts.origin import Container, with_inspect_output
from .._system import files, trust
from .._system.errors import HaError, printable
from .._system.tools import SEARCH_PATH
from .._system.trusted_path import TrustedPath
from .compose import DEFAULT_NAMES, absolute_files, is_default, override_path
from .compose_block import read_block
from .network import all_containers
from .record import AdoptError

if t.TYPE_CHECKING:
    from .._system.process import Result, Runner
    from .._types.compose import Project, ProjectState

_OLDEST_COMPOSE = (2, 21)  # it merges the YAML documents of one file
_SOCKET = "/run/docker.sock"
_TIMEOUT_S = 60.0
_MAX_PARALLEL = 4


def read_projects(names: Collection[str], *, run: Runner) -> dict[str, ProjectState]:
    """Return those of these projects that have a container."""
    entries = all_containers(run) if names else ()
    containers = [with_inspect_output(Container(entry["Id"], "docker", None), entry) for entry in entries]
    # The others are from 'docker compose run'.
    services = [
        container
        for container, entry in zip(containers, entries)
        if container.compose_service and entry["Config"]["Labels"].get("com.docker.compose.oneoff") != "True"
    ]
    projects = {
        name: own for name in sorted(names) if (own := [each for each in services if each.compose_project == name])
    }
    problem = _find_version_problem(run) if projects else None
    # Each takes Compose about a second.
    with concurrent.futures.ThreadPoolExecutor(_MAX_PARALLEL) as pool:
        states = pool.map(lambda own: _read_project(own, containers, problem, run), projects.values())
        return dict(zip(projects, states))


def _read_project(
    own: Sequence[Container], containers: Sequence[Container], problem: str | None, run: Runner
) -> ProjectState:
    running = [each for each in own if each.main_pid]
    # A container keeps the labels from its creation, and Docker lists the newest one first.
    project = _describe((running or own)[0])
    by_service = {str(each.compose_service): each for each in running}
    state: ProjectState = {
        "project": project,
        "block": "",
        "problem": problem,
        "outdated": [],
        "containers": {service: t.cast("t.Any", dataclasses.asdict(each)) for service, each in by_service.items()},
    }
    if problem:
        return state
    try:
        require_own_files(project, containers)
        state["block"] = read_own_block(project, project["path"])
        state["outdated"] = _list_outdated(project, running, run)
    except HaError as exc:
        state["problem"] = exc.message
    return state


def _describe(container: Container) -> Project:
    directory = container.compose_directory or "/"
    paths = absolute_files(directory, container.compose_files) or [os.path.join(directory, DEFAULT_NAMES[0])]
    path = override_path(paths[0]) if is_default(directory, paths) else paths[-1]
    return {
        "name": str(container.compose_project),
        "directory": directory,
        "files": [each for each in paths if each != path],
        "path": path,
        "env_files": list(container.compose_env_files),
        "login_uid": int(os.environ.get("SUDO_UID") or 0),
    }


def variables_path(project: Project) -> str:
    """Return the last file from which Compose reads a project's variables."""
    return project["env_files"][-1] if project["env_files"] else os.path.join(project["directory"], ".env")


def _find_version_problem(run: Runner) -> str | None:
    result = run(["docker", "compose", "version", "--short"])
    found = re.match(r"v?(\d+)\.(\d+)", result.stdout)  # some builds have no number
    if result.rc != 0 or (found and (int(found[1]), int(found[2])) < _OLDEST_COMPOSE):
        return "root has no 'docker compose' of version 2.21 or later"
    return None


def require_own_files(project: Project, containers: Sequence[Container] = ()) -> None:
    """Raise AdoptError if anyone can change a project's files who could not become root anyway.

    Compose starts what these files describe with root's privileges.
    """
    paths = [*project["files"], project["path"], *project["env_files"], variables_path(project)]
    equals_root = {project["login_uid"], *_list_docker_users()}
    for path in (project["directory"], *paths):
        if not os.path.isabs(path):
            raise AdoptError(f"Compose has recorded the relative path {printable(path)}")
        if exposed := trust.exposure(path, None, equals_root=equals_root):
            raise AdoptError(
                f"{exposed.reason}, so that account could have Compose run anything as root ({exposed.remedy})"
            )
    for container in containers:
        if path := next(_list_writable(container, paths), ""):
            raise AdoptError(f"container {container.name} can write {path}, and so have Compose run anything as root")


def _list_docker_users() -> list[int]:
    with contextlib.suppress(OSError):
        if group := os.stat(_SOCKET).st_gid:
            return [each.pw_uid for each in pwd.getpwall() if group in os.getgrouplist(each.pw_name, each.pw_gid)]
    return []


def _list_writable(container: Container, paths: Sequence[str]) -> Iterator[str]:
    if any(os.path.realpath(mount.source) == _SOCKET for mount in container.mounts):
        return
    sources = [os.path.realpath(mount.source).rstrip("/") for mount in container.mounts if mount.writable]
    for path in paths:
        if any(f"{os.path.realpath(path)}/".startswith(f"{source}/") for source in sources):
            yield path


def load_text(project: Project, path: str) -> str | None:
    """Return one of a project's files with one character for each byte, None if it does not exist."""
    require_own_files(project)
    content = files.read_bytes(TrustedPath(path))
    return None if content is None else content.decode("latin-1")


def read_own_block(project: Project, path: str) -> str:
    text = load_text(project, path)
    try:
        return read_block(text).encode("latin-1").decode("utf-8", "replace")
    except HaError as exc:
        raise AdoptError(f"{path} was edited: {exc.message}") from exc


def store_text(project: Project, path: str, text: str | None) -> None:
    """Write what ``load_text`` returns. A new file belongs to the owner of the project's first file.

    An existing file is written in place, so that it keeps its owner, ACL, label and links. The caller has recorded its
    content, and writes it again after a crash.
    """
    if load_text(project, path) == text:
        return
    if text is None:
        files.remove_files([TrustedPath(path)])
        return
    model, is_new = os.stat([*project["files"], project["path"]][0]), not os.path.exists(path)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600), "wb") as file:
        if is_new:
            os.fchown(file.fileno(), model.st_uid, model.st_gid)
            os.fchmod(file.fileno(), model.st_mode & (0o600 if path == variables_path(project) else 0o664))
        file.write(text.encode("latin-1"))
        file.truncate()
        file.flush()
        os.fsync(file.fileno())
    files.fsync_dir(TrustedPath(os.path.dirname(path)))


def run_compose(
    project: Project, arguments: Sequence[str], run: Runner, timeout: float = _TIMEOUT_S, *, override: str | None = None
) -> Result:
    """Run Compose as the operator would in the project's directory. Raises AdoptError with its last line."""
    require_own_files(project)
    paths = [*project["files"], *filter(os.path.exists, [project["path"]]), *(["-"] if override else [])]
    options = [f"--project-name={project['name']}", f"--project-directory={project['directory']}", "--ansi=never"]
    options += [*(f"--file={path}" for path in paths), *(f"--env-file={path}" for path in project["env_files"])]
    # The same in a module and in a unit, because variables of the environment override those in .env.
    environment = ["-", "HOME=/root", f"PWD={project['directory']}", f"PATH={SEARCH_PATH}"]
    command = ["env", f"--chdir={project['directory']}", *environment, "docker", "compose", *options, *arguments]
    result = run(command, timeout=timeout, stdin=override)
    if result.rc != 0:
        # An error about a .env file quotes a line of it.
        reason = re.sub(r"(failed to read \S+ line \d+):.*", r"\1", result.stderr.strip().rpartition("\n")[2])
        raise AdoptError(f"Docker Compose failed in {project['directory']}: {printable(reason, 400).rstrip('.')}")
    return result


def list_up_arguments(services: Collection[str], *options: str) -> Sequence[str]:
    """Return the command that applies the files to these services.

    With ``--no-deps``, Compose 2.26 would label the containers so that the next plain ``up`` recreates them.
    """
    return ("up", "--no-build", "--pull=never", *options, "--", *sorted(services))


def _list_outdated(project: Project, running: Sequence[Container], run: Runner) -> list[str]:
    """Return the services whose containers differ from their files, as after an edit or with a variable of a shell."""
    services = {str(each.compose_service) for each in running}
    if not services:
        return []
    enabled = services & {*run_compose(project, ("config", "--services"), run).stdout.split()}
    current = _list_current(project, enabled, run)
    if enabled != services:
        others = (
            services & {*run_compose(project, ("--profile=*", "config", "--services"), run).stdout.split()} - enabled
        )
        # After an undo, the moved services run in containers from before they had a profile.
        without_profiles = "".join(f"  {json.dumps(service)}: {{profiles: !reset []}}\n" for service in sorted(others))
        current |= _list_current(project, others, run)
        current |= _list_current(project, others, run, f"services:\n{without_profiles}")
    return sorted({str(each.compose_service) for each in running if each.name not in current})


def _list_current(project: Project, services: Collection[str], run: Runner, override: str | None = None) -> set[str]:
    """Return the containers that Compose would leave running."""
    if not services:
        return set()
    result = run_compose(project, list_up_arguments(services, "--dry-run", "--no-start"), run, override=override)
    return {*re.findall(r"Container (\S+) +Running", result.stdout + result.stderr)}
