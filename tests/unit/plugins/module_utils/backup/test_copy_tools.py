# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup can be restored after a round trip through the usual copy tools. A tool that is missing is skipped."""

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import manifest, restore, verify
from tests.unit.plugins.module_utils.backup.test_create import HOLE, contents, store_at

# Each runs in the backup, and fetches it into ../fetched.
ROUND_TRIPS = {
    "tar": "tar czf ../stored . && tar xf ../stored -C ../fetched",
    "tar --sparse": "tar cSf ../stored . && tar xf ../stored -C ../fetched",
    "unzip": "zip -qr ../stored.zip . && unzip -q ../stored.zip -d ../fetched",
    "rsync -a": "rsync -a ./ ../fetched",
    "rsync -r": "rsync -r ./ ../fetched",
    "rclone": "rclone copy . ../stored && rclone copy ../stored ../fetched",
    "restic": "restic init && restic backup . && restic restore latest --target ../fetched",
    "cp --link": "cp -al . ../fetched",
    "cp without write permission": "cp -a . ../fetched && chmod -R a-w ../fetched/*/*/*.*",
}


@pytest.mark.parametrize("tool", ROUND_TRIPS)
def test_a_backup_survives_a_round_trip(tmp_path: Path, tool: str) -> None:
    if not shutil.which(tool.split()[0]):
        pytest.skip(f"{tool} is not installed")
    backup, restored = tmp_path / "backup", tmp_path / "restored"
    fetched: t.Any = str(tmp_path / "fetched")
    for directory in (backup, fetched):
        os.mkdir(directory, 0o700)
    (backup / "store/db/no files").mkdir(parents=True)
    for name, text in {"1.sst": "blocks", "1.vlog": "values", ".hidden": "a", "empty": "", "a b": "c"}.items():
        (backup / "store/db" / name).write_text(text)
    os.truncate(backup / "store/db/1.vlog", HOLE)
    manifest.write_manifest(t.cast("t.Any", str(backup)), {})
    printed = manifest.checksum(t.cast("t.Any", str(backup)), manifest.CHECKSUMS)
    (tmp_path / "password").write_text("test")
    restic = {"RESTIC_REPOSITORY": "../stored", "RESTIC_PASSWORD_FILE": "../password"}
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), **restic}
    subprocess.run(["sh", "-c", ROUND_TRIPS[tool]], cwd=backup, env=environment, check=True, timeout=300)

    assert verify.read_contents(verify.open_backup(fetched)).id == printed
    verify.verify_data(fetched, 6)
    restore._copy_store(t.cast("t.Any", f"{fetched}/store"), store_at(restored), 600)
    assert contents(restored) == contents(backup / "store")
    assert (restored / "db/1.vlog").stat().st_mode & 0o600 == 0o600
