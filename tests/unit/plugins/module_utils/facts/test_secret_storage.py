# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which secrets exist only at run time."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import secret_storage
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import disk


def test_secrets_in_memory_are_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(disk, "device_of", lambda path: path.startswith(f"{tmp_path}/memory"))
    monkeypatch.setattr(disk, "file_system_type", lambda _path, _run: "tmpfs")
    monkeypatch.setattr(secret_storage, "CREDENTIALS_DIR", f"{tmp_path}/credentials/")
    (tmp_path / "memory").touch()
    (tmp_path / "link").symlink_to("memory")
    key, link, jwt = (f"{tmp_path}/{name}" for name in ("signer.json", "link", "credentials/jwt"))
    node = {"home": str(tmp_path), "signer": {"path": key}, "passphrase_file": link, "jwt_file": jwt}
    assert secret_storage.read(node) == {
        key: {"kind": "disk", "present": False},
        link: {"kind": "memory", "present": True},
        jwt: {"kind": "credential", "present": False},
    }
