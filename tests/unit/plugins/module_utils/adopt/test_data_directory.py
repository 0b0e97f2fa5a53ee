# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only a directory that the old process could read and change is given to the account of a new unit."""

from __future__ import annotations

import dataclasses
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.data_directory import require_own_data
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.record import AdoptError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from tests.unit.plugins.conftest import CHAIN_USER
from tests.unit.plugins.module_utils.started_process import start_process


def in_container(pid: int, *mounts: origin.Mount) -> origin.Origin:
    found = origin.Origin(
        origin.Process(pid, 1, 0, "", "reth", ("reth",)), origin.CONTAINER, "/usr/bin/reth", "/",
        None, None, None, None, None, None, None, (), None,
    )  # fmt: skip
    return dataclasses.replace(found, container=origin.Container("beef", "docker", None, name="reth", mounts=mounts))


@pytest.fixture
def data(public_dir: Path) -> Path:
    (public_dir / "data" / "db").mkdir(parents=True)
    (public_dir / "data" / "db" / "1.sst").touch()
    for path in (public_dir / "data", *(public_dir / "data").rglob("*")):
        shutil.chown(path, CHAIN_USER)
    return public_dir / "data"


@pytest.fixture
def client(data: Path) -> Iterator[origin.Origin]:
    """An unprivileged process with a writable mount of ``data``."""
    with start_process(["sleep", "600"], user=CHAIN_USER, group=CHAIN_USER, extra_groups=[]) as process:
        yield in_container(process.pid, origin.Mount(str(data), "/data", None, writable=True))
        process.kill()


def test_own_files_and_readable_files_of_root_are_accepted(data: Path, client: origin.Origin) -> None:
    (data / "genesis.json").touch(0o644)
    os.chown(data, 0, 0)
    data.chmod(0o777)
    assert require_own_data(client, str(data)) == str(data)


@pytest.mark.parametrize(("name", "mode"), [(".", 0o755), (".", 0o1777), ("db", 0o755), ("db/1.sst", 0o600)])
def test_an_entry_of_root_that_the_process_cannot_use_is_refused(
    data: Path, client: origin.Origin, name: str, mode: int
) -> None:
    os.chown(data / name, 0, 0)
    (data / name).chmod(mode)
    with pytest.raises(AdoptError, match=f"{data / name} is owned by user root"):
        require_own_data(client, str(data))


def test_a_read_only_mount_is_refused_even_for_a_container_of_root(data: Path) -> None:
    writable = origin.Mount(str(data), "/data", None, writable=True)
    below = origin.Mount(str(data / "db"), "/data/db", None, writable=False)
    elsewhere = origin.Mount(str(data / "db"), "/backup", None, writable=False)
    assert require_own_data(in_container(os.getpid(), writable, elsewhere), str(data))
    for path, mounts in (
        (data, [dataclasses.replace(writable, writable=False)]),
        (data, [writable, below]),
        (data / "db", [writable, below]),
    ):
        with pytest.raises(AdoptError, match="mounted read-only"):
            require_own_data(in_container(os.getpid(), *mounts), str(path))


def test_a_system_directory_is_refused() -> None:
    with pytest.raises(AdoptError, match="system directory"):
        require_own_data(in_container(os.getpid(), origin.Mount("/etc", "/data", None, writable=True)), "/etc")
