# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The next run removes the labs and processes of a killed one, and never those of a running one."""

from __future__ import annotations

import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import claims, fleet, processes
from lab.errors import LabError
from lab.settings import CHECKOUT, from_environment
from lab.shell import wait_for

OWNER = """
import pathlib, subprocess, sys
from lab import claims, settings
claims.DIRECTORY = pathlib.Path(sys.argv[1])
lab = settings.from_environment({"LAB_NAME": "old", "LAB_INDEX": "4"}, claims.DIRECTORY)
claims.claim(lab)
worker = subprocess.Popen(["sh", "-c", "setsid sleep 600 & echo $!; wait"], stdout=subprocess.PIPE)
claims.add_worker(lab, worker.pid)
print(int(worker.stdout.readline()), flush=True)
sys.stdin.read()
"""


def test_a_lab_is_removed_once_its_run_is_dead(tmp_path, monkeypatch):
    removed = []
    monkeypatch.setattr(claims, "DIRECTORY", tmp_path)
    monkeypatch.setattr(fleet, "down", removed.append)
    old, new = (from_environment({"LAB_NAME": name, "LAB_INDEX": "4"}, tmp_path) for name in ("old", "new"))
    argv = [sys.executable, "-c", OWNER, tmp_path]
    with subprocess.Popen(argv, cwd=CHECKOUT, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as owner:
        playbook = int(owner.stdout.readline())
        with pytest.raises(LabError, match=f"process {owner.pid} is running tests"), fleet.temporary(old):
            pass
        assert not removed and processes.start_time(playbook)
        owner.kill()
    with fleet.temporary(new):
        assert removed == [old]
    assert removed == [old, new] and not list(tmp_path.iterdir())
    wait_for("the playbook's exit", lambda: processes.start_time(playbook) and "running", timeout=60)


def test_two_threads_do_not_remove_a_lab_at_once(tmp_path, monkeypatch):
    events = []

    def destroy(_lab):
        events.append("begin")
        time.sleep(0.2)
        events.append("end")

    monkeypatch.setattr(fleet.network, "destroy", destroy)
    monkeypatch.setattr(fleet.machine, "power_cut", lambda _host: None)
    lab = from_environment({"LAB_NAME": "unused", "LAB_INDEX": "4"}, tmp_path)
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(fleet.down, [lab, lab]))
    assert events == ["begin", "end", "begin", "end"]
