# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The shell scripts that host code writes into units and files pass shellcheck."""

from __future__ import annotations

import shutil
import subprocess
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import nftables_service, proxy_units
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import launch
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import (
    crash_loop,
    pause,
    start_check,
    unit_text,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import drill, raft_accounts, raft_firewall
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import drain_service, gone_peer_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._store_copy import checkpoint, transfer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import NOBODY

STORE = mock.Mock(unit="chain", path="/srv/a b", kept=["LOCK"], account=NOBODY)
HANDOVER = mock.Mock(
    current="/etc/a/current",
    fence="/run/a/frozen",
    service="chain.service",
    unit="chain",
    reth_unit="reth",
    client_stopped="/var/lib/a/client-stopped",
)
SCRIPTS = {
    "crash loop delay": lambda: crash_loop._DELAY_SCRIPT,
    "start check": lambda: start_check._SCRIPT,
    "first leader delay": lambda: unit_text._DELAY_SCRIPT,
    "wait for the guard": lambda: unit_text._WAIT_FOR_GUARD_SCRIPT,
    "nftables reload": lambda: nftables_service._SCRIPT,
    "proxy rules": lambda: proxy_units._RESTORE_SCRIPT,
    "Raft firewall": lambda: raft_firewall._RESTORE_SCRIPT,
    "Raft accounts": lambda: raft_accounts._RESTORE_SCRIPT,
    "gone peers": lambda: gone_peer_service._SCRIPT,
    "drain": lambda: drain_service._STOP_SCRIPT,
    "lift a drain": lambda: drain_service._START_SCRIPT,
    "drill recovery": lambda: drill.recovery_script("chain"),
    "resume": lambda: pause._resume_command("chain", Client("reth", ""))[-1],
    "handover exit": lambda: launch.restore_script(HANDOVER),
    "checkpoint exit": lambda: checkpoint._render_exit_script([STORE]),
    "send a store": lambda: transfer.render_send_script(STORE),
}
ACCEPTED = {
    "proxy rules": ["--exclude=SC2166"],  # test -a, whose operands cannot look like operators here
    "checkpoint exit": ["--exclude=SC2016"],  # an inner shell expands $0
}


@pytest.mark.skipif(not shutil.which("shellcheck"), reason="shellcheck is not installed")
@pytest.mark.parametrize("name", SCRIPTS)
def test_shellcheck_finds_nothing(name: str) -> None:
    argv = ["shellcheck", "--norc", "--shell=sh", "--format=gcc", *ACCEPTED.get(name, []), "-"]
    done = subprocess.run(argv, input=SCRIPTS[name](), capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
