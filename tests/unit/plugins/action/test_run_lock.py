# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import subprocess

from ansible_collections.evnode.sequencer_ha.plugins.action import run_lock as _controller
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.lock import is_local_controller


def test_controller_is_gone_only_after_its_process_exits():
    assert not _controller.gone(_controller.identity(os.getpid()))
    child = subprocess.Popen(["sleep", "60"])
    name = _controller.identity(child.pid)
    assert not _controller.gone(name)
    child.kill()
    child.wait()
    assert _controller.gone(name)


def test_other_controller_or_earlier_boot_is_not_considered_gone():
    host, boot, pid, started, namespace = _controller.identity(os.getpid()).split()
    assert _controller.gone(f"{host} {boot} {pid} {int(started) - 1} {namespace}")
    assert not _controller.gone(f"{host} {boot} 999999 1 pid:[1]")  # another container on this host
    assert not _controller.gone(f"elsewhere {boot} 999999 1 {namespace}")
    assert not _controller.gone(f"{host} another-boot 999999 1 {namespace}")
    assert not _controller.gone("")


def test_a_host_knows_whether_it_runs_the_controller(tmp_path):
    name = _controller.identity(os.getpid())
    assert is_local_controller(name)
    host, _boot, _pid, started, _namespace = name.split()
    assert not is_local_controller(f"{host} another-boot {os.getpid()} {started}")
    assert not is_local_controller("")
    # Process 7 of a container is process 4711 of its host.
    process, system = tmp_path / "4711", tmp_path / "sys" / "kernel" / "random"
    process.mkdir()
    system.mkdir(parents=True)
    (system / "boot_id").write_text("a-boot\n")
    (process / "status").write_text("Name:\tansible\nNSpid:\t4711\t7\nThreads:\t1\n")
    (process / "stat").write_text(f"4711 (ansible) S {'0 ' * 18}99 0")
    assert is_local_controller("ee a-boot 7 99", str(tmp_path))
    assert not is_local_controller("ee a-boot 4711 99", str(tmp_path))
    assert not is_local_controller("ee a-boot 7 98", str(tmp_path))
