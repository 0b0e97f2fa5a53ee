# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The probes of kernel features, and the package for a missing tool."""

from __future__ import annotations

import errno
import os
import socket
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import kernel
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import tools
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import ProcessError, Result

as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can close sockets")


@as_root
def test_an_ss_that_succeeds_without_closing_anything_is_detected() -> None:
    assert kernel.can_destroy_sockets(lambda _argv, **_options: Result(0, "", "")) is False


@as_root
def test_without_ss_the_feature_is_unknown() -> None:
    def run(_argv, **_options):
        raise ProcessError("not found")

    assert kernel.can_destroy_sockets(run) is None


@as_root
def test_the_probe_closes_no_other_connection() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()) as client:
        if not kernel.can_destroy_sockets():
            pytest.skip("not applicable: ss --kill does not work on this machine")
        assert client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0


@pytest.mark.parametrize(("error", "expected"), [(None, True), (errno.EINVAL, False), (errno.EIO, None)])
def test_the_exchange_probe_leaves_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: int | None, expected: bool | None
) -> None:
    def fail(*_paths: str) -> None:
        raise OSError(error, "failed")

    if error:
        monkeypatch.setattr(kernel, "exchange", fail)
    (tmp_path / ".evnode-ha-probe-1").symlink_to(os.devnull)  # left by a killed probe
    os.utime(tmp_path, ns=(5, 7))
    assert kernel.can_exchange(str(tmp_path)) is expected
    assert (os.listdir(tmp_path), tmp_path.stat().st_mtime_ns) == ([], 7)


@pytest.mark.parametrize(
    ("os_release", "command"),
    [
        ("ID=ubuntu\nID_LIKE=debian\n", "apt install iproute2"),
        ('ID="rocky"\nID_LIKE="rhel centos fedora"\n', "dnf install iproute"),
        ("ID=arch\n", "apt install iproute2 (Debian, Ubuntu) or dnf install iproute (RHEL)"),
    ],
)
def test_the_install_command_fits_the_distribution(tmp_path: Path, os_release: str, command: str) -> None:
    (tmp_path / "os-release").write_text(os_release)
    assert tools.install_command(["ip", "ss"], tools.distribution_family(str(tmp_path / "os-release"))) == command
