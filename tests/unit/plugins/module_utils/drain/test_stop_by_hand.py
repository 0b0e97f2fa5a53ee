# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The drain service's decisions that depend on the proxy, or on a shutdown."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._drain import drain, drain_mark, stop_by_hand
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result

CONFIG = stop_by_hand.DrainConfig({"unit": "chain", "rpc_address": "127.0.0.1:1"}, [], "reth.service", "reopen")


@pytest.mark.parametrize(
    ("system", "client_job", "is_closed"), [("running", "", False), ("running", "7", True), ("stopping", "", True)]
)
def test_a_peered_client_is_drained_only_if_it_stops_too(monkeypatch, tmp_path, system, client_job, is_closed):
    def run(argv, **_options):
        if argv[0] == "systemd-run" and system == "stopping":
            return Result(1, "", "Transaction is destructive")
        return Result(0, system if "is-system-running" in argv else f"Job={client_job}", "")

    monkeypatch.setattr(drain_mark, "runtime_directory", lambda _kind, _unit: str(tmp_path))
    monkeypatch.setattr(drain, "read_proxy", lambda _unit: mock.Mock(is_peered=True, ports=[8545]))
    monkeypatch.setattr(drain, "is_pool_shared", lambda _unit: True)
    monkeypatch.setattr(drain, "close_client_ports", close := mock.Mock())
    monkeypatch.setattr(drain, "wait_for_inclusion", mock.Mock())
    stop_by_hand.drain_leader(CONFIG, mock.Mock(), run, mock.Mock())
    assert [call.args[1] for call in close.call_args_list] == ([[8545]] if is_closed else [])
    assert drain_mark.is_drained("chain") is is_closed
