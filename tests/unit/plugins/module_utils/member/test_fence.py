# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fence file, which prevents systemd from starting a node during a handover."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import fence
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import fence_path


@pytest.fixture
def left_behind(tmp_path, commands) -> Path:
    """A fence left by an earlier handover; systemd reports no running handover."""
    path = Path(fence_path("chain", str(tmp_path)))
    path.parent.mkdir()
    path.touch()
    commands.answer(["systemctl", "show"], "ActiveState=inactive\n")
    commands.answer(["nft"])
    return path


def test_the_fence_is_removed_even_if_the_work_fails(tmp_path) -> None:
    path = fence_path("chain", str(tmp_path))

    def work_that_fails() -> None:
        with fence.hold("chain", str(tmp_path)):
            assert os.stat(path).st_mode & 0o777 == 0o600
            assert os.stat(os.path.dirname(path)).st_mode & 0o777 == 0o700
            raise KeyError

    with pytest.raises(KeyError):
        work_that_fails()
    assert not os.path.exists(path)


def test_a_stale_fence_is_removed_after_the_mode_is_synced_to_disk(
    tmp_path, commands, left_behind, monkeypatch
) -> None:
    synced = []
    monkeypatch.setattr(files, "fsync_dir", lambda directory: synced.append((directory, left_behind.exists())))
    assert fence.lift("chain", str(tmp_path / "etc"), str(tmp_path), run=commands) == [f"remove {left_behind}"]
    assert synced == [(str(tmp_path / "etc" / "chain"), True)]
    assert not left_behind.exists()
    assert commands.starting_with("nft"), "clients have access again"
    assert fence.lift("chain", str(tmp_path / "etc"), str(tmp_path), run=commands) == []


@pytest.mark.parametrize("state", ["active", "activating", "deactivating"])
def test_the_fence_of_a_running_handover_is_kept(tmp_path, commands, left_behind, state: str) -> None:
    commands.answer(["systemctl", "show"], f"ActiveState={state}\n")
    with pytest.raises(fence.FenceError, match=r"during a handover\. Run the playbook again when"):
        fence.lift("chain", str(tmp_path / "etc"), str(tmp_path), run=commands)
    assert left_behind.exists() and not commands.starting_with("nft")
