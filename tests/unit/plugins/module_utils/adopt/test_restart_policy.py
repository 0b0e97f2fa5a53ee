# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container that has moved into a unit does not start at boot, and gets its restart policy back on undo."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import client, install, old_process
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.record import AdoptError, OldProcess, ProcessId
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from tests.unit.plugins.conftest import Commands

OLD = OldProcess(
    ProcessId(1 << 30, 1), (), "beef", "container reth", "reth", "", (), "always", "", (), (), "", 0, 0, (), "podman"
)
PODMAN_4 = "Options:\n      --cpus float   Number of CPUs\n"
PODMAN_5 = f"{PODMAN_4}      --restart string   Restart policy\n"


def podman(commands: Commands, usage: str, policy: str = "no") -> None:
    commands.answer(["podman", "update"])
    commands.answer(["podman", "update", "--help"], usage)
    commands.answer(["podman", "inspect"], f"{policy}\n")


def updates(commands: Commands) -> list[str]:
    return [argv[2] for argv in commands.starting_with("podman", "update") if argv[-1] == "beef"]


@pytest.mark.parametrize("policy", ["always", "unless-stopped"])
def test_podman_5_clears_and_restores_the_policy(commands: Commands, policy: str) -> None:
    podman(commands, PODMAN_5)
    old = dataclasses.replace(OLD, restart_policy=policy)
    old_process.disable_restart(old, run=commands)
    old_process.restore_restart_policy(old, run=commands)
    assert updates(commands) == ["--restart=no", f"--restart={policy}"]


def test_a_policy_that_was_never_cleared_is_not_restored(commands: Commands) -> None:
    """If the update itself made the move fail, a second one would keep the rollback from finishing."""
    podman(commands, PODMAN_5, "always")
    old_process.restore_restart_policy(OLD, run=commands)
    assert updates(commands) == []


def test_podman_4_is_not_asked_to_change_the_policy(commands: Commands) -> None:
    podman(commands, PODMAN_4)
    old_process.disable_restart(OLD, run=commands)
    old_process.restore_restart_policy(OLD, run=commands)
    assert updates(commands) == []


@pytest.mark.parametrize(
    ("usage", "volume", "home", "policies", "refused"),
    [
        pytest.param(PODMAN_4, "/srv/reth", "/srv/reth", ["always"], "reth", id="the data stays on its disk"),
        pytest.param(PODMAN_4, "/srv", "/var/lib/data", ["always"], "reth", id="the rest of the volume stays"),
        pytest.param(PODMAN_4, "/srv/reth", "/srv/reth", ["no", "always"], "shim", id="a proxy starts the client"),
        pytest.param(PODMAN_4, "/srv/reth", "/var/lib/data", ["always", "always"], None, id="the volume is gone"),
        pytest.param(PODMAN_4, "/srv/reth", "/srv/reth", ["unless-stopped"], None, id="not started at boot"),
        pytest.param(PODMAN_5, "/srv/reth", "/srv/reth", ["always"], None, id="the policy can be changed"),
    ],
)
def test_a_container_that_would_start_at_boot_is_refused(
    commands: Commands,
    monkeypatch: pytest.MonkeyPatch,
    usage: str,
    volume: str,
    home: str,
    policies: list[str],
    refused: str | None,
) -> None:
    podman(commands, usage)
    container = origin.Container("beef", "podman", None, mounts=(origin.Mount(volume, "/data", None, True),))
    process = origin.Process(9, 1, 0, "root", "reth", ())
    running = origin.Origin(process, origin.CONTAINER, "", "/", None, None, None, None, None, None, None, (), container)

    def check(moving: install.ProcessPlan, *_folder: object, **_run: object) -> tuple[origin.Origin, OldProcess]:
        return running, dataclasses.replace(OLD, name=f"container {moving.unit}", restart_policy=policies[moving.pid])

    class CheckedError(Exception):
        """The checks of the restart policies have passed."""

    def stop(*_arguments: object) -> t.NoReturn:
        raise CheckedError

    monkeypatch.setattr(install, "check", check)
    monkeypatch.setattr(install, "verify_exclusive_use", stop)
    helper = install.ProcessPlan("shim", 1, 1, "", "", "", (), "", "", {}, "", {}, "", "")
    plan = client.ClientPlan(
        "reth", 0, 1, "", "", "", (), "/srv/reth", home, {}, "", {}, "", "", "", [helper] * (len(policies) - 1)
    )
    message = f"^podman-restart.service would start container {refused} .* --restart=unless-stopped"
    with pytest.raises(AdoptError, match=message) if refused else pytest.raises(CheckedError):
        client.check(plan, "", run=commands)
