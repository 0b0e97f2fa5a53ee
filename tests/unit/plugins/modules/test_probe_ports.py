# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only probe_ports starts and stops preflight's listener."""

from __future__ import annotations

import os
import socket
import typing as t
from collections.abc import Iterator
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import port
from ansible_collections.evnode.sequencer_ha.plugins.modules import host_info, probe_ports


@pytest.fixture
def used_port() -> Iterator[int]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener.getsockname()[1]


@pytest.mark.parametrize("is_probe", [True, False])
def test_host_info_neither_stops_nor_reports_an_earlier_listener(
    run_module: t.Any, used_port: int, is_probe: bool
) -> None:
    pid, stop = os.getpid() if is_probe else 0, mock.Mock()
    with mock.patch.multiple(port, find_main_pid=mock.Mock(return_value=pid), stop_and_reset=stop):
        host = run_module(host_info, {"ports": [used_port]})["host"]
    stop.assert_not_called()
    assert host["listening"] == {str(used_port): not is_probe}
    assert bool(host["listeners"]) is not is_probe


@pytest.mark.parametrize(
    ("state", "check", "steps"),
    [
        ("present", False, ["close", "listen"]),
        ("absent", False, ["close"]),
        ("present", True, []),
        ("absent", True, []),
    ],
)
def test_free_ports_are_opened_and_closed_except_in_check_mode(
    run_module: t.Any, used_port: int, state: str, check: bool, steps: list[str]
) -> None:
    unit = mock.Mock()
    with mock.patch.multiple(probe_ports, close=unit.close, listen=unit.listen):
        result = run_module(
            probe_ports, {"state": state, "address": "127.0.0.1", "ports": [1, used_port, 1]}, check=check
        )
    assert [name for name, _arguments, _options in unit.mock_calls] == steps
    assert result["opened"] == ([1] if "listen" in steps else [])
