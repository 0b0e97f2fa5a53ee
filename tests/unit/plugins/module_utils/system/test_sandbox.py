# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import os
import socket
import subprocess
import time
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import sandbox
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY, Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import SANDBOX_BINARY

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
ROOT = Account(0, 0)
BOX = sandbox.Sandbox(ROOT, "/bin/sh", ROOT, "/bin/sh", "127.0.0.2")


def run(work, timeout=120, **options):
    with sandbox.start(BOX._replace(**options), work, timeout=timeout) as wait:
        return wait()


def shell(script):
    return lambda: subprocess.run([SANDBOX_BINARY, "-c", script], capture_output=True, check=True).stdout.decode()


def test_only_the_home_is_writable_and_the_host_keeps_no_mount():
    mounts = [line.split() for line in run(shell("echo > /tmp/file && cat /proc/self/mounts")).splitlines()]
    writable = [mount[1] for mount in mounts if mount[3].startswith("rw") and not mount[1].startswith("/dev/")]
    assert writable == [sandbox.HOME]
    assert sandbox.HOME not in Path("/proc/self/mounts").read_text()


def test_data_and_hidden_paths_are_invisible(tmp_path):
    def look():
        return [tmp_path.exists(), os.listdir("/usr/share"), os.path.getsize("/etc/passwd")]

    assert run(look, hidden=["/usr/share", "/etc/passwd", "/missing"]) == [False, [], 0]


@pytest.mark.parametrize("account", [ROOT, NOBODY])
def test_the_binary_runs_as_the_account_without_capabilities(account):
    output = run(shell("id -u; grep CapEff /proc/self/status"), account=account)
    assert output.split() == [str(account.uid), "CapEff:", "0" * 16]


def test_no_socket_of_the_host_is_reachable():
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = server.getsockname()
        assert run(lambda: socket.socket().connect_ex(address)) == errno.ECONNREFUSED
    with pytest.raises(sandbox.SandboxError, match="Address family not supported"):
        run(lambda: socket.socket(socket.AF_UNIX).fileno())


def test_the_source_is_read_with_the_readers_privileges(tmp_path):
    (tmp_path / "private").touch(mode=0o600)
    with pytest.raises(sandbox.SandboxError, match="Permission denied"):
        run(list, source=str(tmp_path / "private"), reader=NOBODY)


def test_work_that_hangs_is_an_error():
    with pytest.raises(sandbox.SandboxError, match="did not finish within"):
        run(lambda: time.sleep(600), timeout=0.1)


def test_nothing_runs_without_the_isolation(monkeypatch):
    monkeypatch.setattr(sandbox, "_CLONE_NEWNS", -1)
    with pytest.raises(sandbox.SandboxError, match="this host cannot isolate it: unshare"):
        run(list)
