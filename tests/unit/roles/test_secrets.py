# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which files a member gets from the sequencer, and how."""

from __future__ import annotations

import base64
import os
import stat
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.secret_files import root_paths, secret_files

from .runs import play, role


def file_result(path: Path, content: str | None) -> dict[str, Any]:
    """Return one file as secret_files returns it."""
    text = base64.b64encode((content or "").encode()).decode()
    return {"path": str(path), "present": content is not None, "content": text}


@pytest.mark.skipif(os.geteuid() != 0, reason="files get the owners of a member")
def test_only_files_of_the_sequencer_are_written_and_root_owns_environment_files(tmp_path: Path) -> None:
    passphrase, fresh, equal, gone, own = (tmp_path / name for name in ("pass", "d/fresh", "equal", "gone", "own"))
    equal.write_text("A=1\n")
    equal.chmod(0o644)
    own.write_text("MINE=1\n")
    profile = {
        "user": "nobody",
        "group": "nogroup",
        "passphrase_file": str(passphrase),
        "member_environment_files": [str(path) for path in (fresh, equal, gone, own)],
    }
    profile["environment_files"] = profile["member_environment_files"]
    contents = [
        file_result(passphrase, "words"),
        file_result(fresh, "TOKEN=1\n"),
        file_result(equal, "A=1\n"),
        file_result(gone, None),
        file_result(own, None),
    ]
    known = {
        "discovery_chain": {
            "secrets": secret_files(profile),
            "secret_root_paths": root_paths(profile),
            "sequencer": profile,
        },
        "secrets_read": {"files": contents},
    }
    play(tmp_path, [role("secrets", "write")], {"node-1": known})
    assert (passphrase.owner(), stat.S_IMODE(passphrase.stat().st_mode)) == ("nobody", 0o600)
    assert (fresh.read_text(), fresh.owner(), fresh.group()) == ("TOKEN=1\n", "root", "root")
    assert [stat.S_IMODE(path.stat().st_mode) for path in (fresh, fresh.parent, equal)] == [0o600, 0o755, 0o644]
    assert not gone.exists()
    assert own.read_text() == "MINE=1\n"
    play(tmp_path, [role("secrets", "write", secrets_state="absent")], {"node-1": known})
    # Files that are not needed for signing blocks stay.
    assert (passphrase.exists(), fresh.exists(), equal.exists()) == (False, True, True)
