# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compose is asked whether it would still start what has moved into units."""

from __future__ import annotations

import json
import types
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import compose
from tests.unit.plugins.conftest import Commands


def old(container: str) -> types.SimpleNamespace:
    return types.SimpleNamespace(old=types.SimpleNamespace(container=container, engine="docker"))


@pytest.fixture
def adoption(commands: Commands) -> types.SimpleNamespace:
    """A node and its client of one project."""
    labels = [
        {
            "com.docker.compose.service": service,
            "com.docker.compose.project.working_dir": "/srv/chain",
            "com.docker.compose.project.config_files": "/srv/chain/compose.yaml",
        }
        for service in ("sequencer", "reth")
    ]
    commands.answer(["docker", "inspect"], json.dumps([{"Config": {"Labels": each}} for each in labels]))
    commands.answer(["docker", "compose", "version"], "2.39.4\n")
    return types.SimpleNamespace(
        **vars(old("c0ffee")),
        client=types.SimpleNamespace(components=(old("beef"),)),
        compose=("add this:",),
        phase="adopted",
    )


@pytest.mark.parametrize(
    ("output", "code", "expected"),
    [
        ("reth\nexplorer\n", 0, "it would start reth"),
        ("explorer\n", 0, ""),
        ("", 15, 'service "explorer" depends on undefined service "reth"'),
    ],
)
def test_the_result_comes_from_compose_config(
    adoption: types.SimpleNamespace, commands: Commands, output: str, code: int, expected: str
) -> None:
    commands.answer(["env"], output, rc=code, stderr=expected if code else "")
    assert compose.find_problem(adoption, run=commands) == expected  # type: ignore[arg-type]
    assert commands.starting_with("env")[0][1:] == ["--chdir=/srv/chain", "docker", "compose", "config", "--services"]


@pytest.mark.parametrize(
    ("output", "expected"), [("reth\nsequencer\n", ""), ("reth\n", "it would not start sequencer")]
)
def test_after_an_undo_compose_has_to_start_them_again(
    adoption: types.SimpleNamespace, commands: Commands, output: str, expected: str
) -> None:
    adoption.phase = "returned"
    commands.answer(["env"], output)
    assert compose.find_problem(adoption, run=commands) == expected  # type: ignore[arg-type]


def options_for(adoption: types.SimpleNamespace, commands: Commands, **project: str) -> list[str]:
    """Return the options with which Compose is run for a project that has these labels."""
    labels = {f"com.docker.compose.project.{name}": value for name, value in project.items()}
    labels["com.docker.compose.service"] = "sequencer"
    commands.answer(["docker", "inspect"], json.dumps([{"Config": {"Labels": labels}}]))
    commands.answer(["env"])
    compose.find_problem(adoption, run=commands)  # type: ignore[arg-type]
    return commands.starting_with("env")[-1][4:-2]


@pytest.mark.parametrize(
    ("label", "files"),
    [
        ("/srv/chain/sequencer.yml", ["/srv/chain/sequencer.yml"]),
        ("/etc/chain/compose.yaml", ["/etc/chain/compose.yaml"]),
        ("/srv/chain/compose.yaml,/srv/chain/prod.yaml", ["/srv/chain/compose.yaml", "/srv/chain/prod.yaml"]),
        # Compose 1 records the paths as they were typed, here in /srv/chain and in /srv.
        ("sequencer.yml", ["/srv/chain/sequencer.yml"]),
        ("chain/sequencer.yml,prod.yml", ["/srv/chain/sequencer.yml", "/srv/prod.yml"]),
    ],
)
def test_files_that_compose_does_not_find_by_itself_are_passed(
    adoption: types.SimpleNamespace, commands: Commands, label: str, files: list[str]
) -> None:
    options = options_for(adoption, commands, working_dir="/srv/chain", config_files=label)
    assert options == ["--project-directory=/srv/chain", *(f"--file={file}" for file in files)]


def test_a_default_file_is_passed_if_compose_would_prefer_another(
    adoption: types.SimpleNamespace, commands: Commands, tmp_path: Path
) -> None:
    project = {"working_dir": str(tmp_path), "config_files": str(tmp_path / "docker-compose.yml")}
    (tmp_path / "docker-compose.yml").touch()
    assert options_for(adoption, commands, **project) == []
    (tmp_path / "compose.yaml").touch()
    assert f"--file={tmp_path}/docker-compose.yml" in options_for(adoption, commands, **project)


def test_environment_files_of_the_project_are_passed(adoption: types.SimpleNamespace, commands: Commands) -> None:
    options = options_for(
        adoption, commands, working_dir="/srv", config_files="/srv/compose.yaml", environment_file="/a.env,/b.env"
    )
    assert options == ["--env-file=/a.env", "--env-file=/b.env"]


def test_compose_1_is_not_queried(adoption: types.SimpleNamespace, commands: Commands) -> None:
    commands.answer(["docker", "compose", "version"], rc=1)
    commands.answer(["docker-compose", "version"], "1.29.2\n")
    assert compose.find_problem(adoption, run=commands) == ""  # type: ignore[arg-type]
    assert commands.starting_with("env") == []
