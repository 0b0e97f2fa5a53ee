# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whatever reopens the client ports removes the mark, because `status` sends no request to a drained member."""

from __future__ import annotations

import subprocess
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import drain, drain_mark
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import fence
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy


@pytest.fixture(autouse=True)
def mark(tmp_path, monkeypatch):
    monkeypatch.setattr(client_proxy, "RUN_DIR", str(tmp_path))
    drain_mark.set_drained("chain", is_on=True)
    assert drain_mark.is_drained("chain")


def test_a_run_that_lifts_a_stale_fence(tmp_path, commands):
    (tmp_path / "chain").mkdir()
    commands.answer(["systemctl", "show"], "ActiveState=inactive\n")
    commands.answer(["nft"])
    with fence.hold("chain", str(tmp_path)):
        fence.lift("chain", str(tmp_path), str(tmp_path), run=commands)
    assert not drain_mark.is_drained("chain")


def test_the_timer_of_a_drain_whose_process_has_died(tmp_path, monkeypatch):
    run_after = mock.Mock(side_effect=SystemExit)
    monkeypatch.setattr(drain.systemd, "run_after", run_after)
    with pytest.raises(SystemExit):
        drain.begin_drain(drain.Drain("chain", [9090], "", "", 0, 0))
    (tmp_path / "nft").symlink_to("/bin/echo")
    output = subprocess.check_output(run_after.call_args.args[2], env={"PATH": f"{tmp_path}:/bin"}, text=True)
    assert output == f"delete table inet {drain_mark.intake_table('chain')}\n"
    assert not drain_mark.is_drained("chain")


@pytest.mark.parametrize("has_filters", [True, False])
def test_a_stop_with_open_ports_is_marked_early_enough_for_local_filters(monkeypatch, has_filters):
    drain_mark.set_drained("chain", is_on=False)
    monkeypatch.setattr(drain, "has_local_filters", lambda _unit: has_filters)
    waits = []
    clock = mock.Mock(sleep=lambda seconds: waits.append((seconds, drain_mark.is_drained("chain"))))
    with pytest.raises(SystemExit), drain.drain_clients(drain.Drain("chain", [], "", "", 0, 0), clock=clock):
        raise SystemExit
    assert waits == ([(drain_mark.NOTICE_S, True)] if has_filters else [])
    assert not drain_mark.is_drained("chain")
