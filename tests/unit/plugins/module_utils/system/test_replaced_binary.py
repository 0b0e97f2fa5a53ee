# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every way to stage a release beside a running process counts as a replaced binary."""

from __future__ import annotations

import shutil
import subprocess

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import is_replaced


@pytest.mark.parametrize("started_as", ["v1", "link"])
@pytest.mark.parametrize("script", ["mv $0 old; cp v2 $0", "ln -sf v2 $0", "mv v2 $0", "mv $0 old"])
def test_a_staged_release_is_detected(tmp_path, started_as, script):
    for name in ("v1", "v2"):
        shutil.copy("/bin/sh", tmp_path / name)
    (tmp_path / "link").symlink_to("v1")
    argv = [tmp_path / started_as, "-c", "echo; read line"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert not is_replaced(process.pid)
        subprocess.run(["sh", "-ec", script, started_as], cwd=tmp_path, check=True, timeout=60)
        assert is_replaced(process.pid)
