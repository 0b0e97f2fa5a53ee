# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore finds the execution client, and still knows it after it has stopped it."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import restore_execution, restore_plan
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

URL = "http://127.0.0.1:8545"


def test_an_interrupted_restore_continues_with_a_stopped_client(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = {"unit": "chain", "application_flags": [f"--evm.eth-url={URL}"]}
    known = {"node": node, "client": ("", URL), "cluster": 1, "config_dir": str(tmp_path), "state_dir": str(tmp_path)}
    plan = restore_plan.Plan(**{**dict.fromkeys(restore_plan.Plan._fields), **known})
    stopped = HaError("it is stopped")
    monkeypatch.setattr(restore_execution, "find_client", mock.Mock(side_effect=[stopped, "reth", stopped]))
    with pytest.raises(HaError, match="not found on this host: it is stopped"):
        restore_execution.add_client_unit(plan)
    found = restore_execution.add_client_unit(plan)
    with restore_plan.locked(found) as record:
        restore_plan.write_record(found, record)
    assert restore_execution.add_client_unit(plan).client == found.client == ("reth", URL)
    named = plan._replace(client=("named", URL))
    assert restore_execution.add_client_unit(named) == named
