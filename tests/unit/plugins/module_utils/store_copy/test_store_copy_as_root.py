# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sshd that serves a store gets what it needs to run as root only if the node itself runs as root."""

from __future__ import annotations

import os
import pwd
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import transfer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd

if t.TYPE_CHECKING:
    from pathlib import Path


class LaunchedError(Exception):
    """Carries the transient unit instead of starting it."""


@pytest.mark.skipif(os.geteuid() != 0, reason="the host key is given to root")
@pytest.mark.parametrize(
    ("user", "key_mode", "users"), [("root", 0o600, [transfer.LOGIN, "sshd"]), ("daemon", 0o640, [transfer.LOGIN])]
)
def test_sshd_can_separate_privileges_only_as_root(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, user: str, key_mode: int, users: list[str]
) -> None:
    def launch(unit: systemd.TransientUnit, **_options: object) -> None:
        raise LaunchedError(unit)

    getpwnam = pwd.getpwnam
    monkeypatch.setattr(pwd, "getpwnam", lambda name: getpwnam("nobody" if name == "sshd" else name))
    monkeypatch.setattr("shutil.which", lambda name, **_options: f"/usr/sbin/{name}")
    monkeypatch.setattr(systemd, "launch", launch)
    monkeypatch.setattr(transfer, "RUN_DIR", str(tmp_path))
    directory = transfer.Directory("chain", str(tmp_path / "data"), user, user)
    with pytest.raises(LaunchedError) as launched:
        transfer.serve(directory, [], "127.0.0.1", 2222, 60, str(tmp_path / "state"))
    capabilities = launched.value.args[0].properties["CapabilityBoundingSet"].split()
    assert {"CAP_SETUID", "CAP_SETGID", "CAP_SYS_CHROOT"} <= set(capabilities) if user == "root" else not capabilities
    files = tmp_path / "evnode-share-chain"
    assert (files / "host_key").stat().st_mode & 0o777 == key_mode
    assert [line.partition(":")[0] for line in (files / "passwd").read_text().splitlines()] == users
