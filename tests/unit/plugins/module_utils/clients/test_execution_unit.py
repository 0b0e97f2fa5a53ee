# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reading the unit of a member's execution client."""

import os
from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import execution_unit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import ADOPTED_CLIENT_MARK


def test_an_environment_file_cannot_choose_the_peer_flags(tmp_path, monkeypatch):
    path = tmp_path / "client.env"
    raw = {
        "binary": "/usr/bin/geth",
        "arguments_by_root": ["--datadir=/data"],
        "working_directory": "/",
        "account": None,
        "process": None,
        "unit_settings": {"environment_files": [f"-{tmp_path}/missing", str(path)]},
    }
    account = NOBODY._replace(uid=os.getuid(), gid=os.getgid())
    monkeypatch.setattr(execution_unit.client_unit, "read_unit", lambda _unit: (raw, ""))
    monkeypatch.setattr(execution_unit.unit_command, "rights_of", lambda _facts: account)
    member = SimpleNamespace(unit="chain", state_dir=str(tmp_path), unit_dir=str(tmp_path))
    (tmp_path / "client.service").write_text(ADOPTED_CLIENT_MARK)
    path.write_text("GOGC=50\n")
    assert execution_unit.read_execution_unit(member, "client").is_managed
    path.write_text('EVNODE_PEER_FLAGS="--datadir /etc"\n')
    with pytest.raises(HaError, match=r"client\.env sets EVNODE_PEER_FLAGS"):
        execution_unit.read_execution_unit(member, "client")
