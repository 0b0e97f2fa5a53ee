# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The guard's unit, and its zipapp."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._guard.config import GuardConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.guard_state import read_status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import wait_until
from tests.unit.plugins.module_utils.services.fake_host import FakeHost


def test_the_guard_runs_as_the_nodes_account(host: FakeHost) -> None:
    host.install()
    lines = set(host.path("guard").read_text().splitlines())
    assert {"User=evnode", "Group=chains", "RuntimeDirectory=evnode-guard-chain"} <= lines
    config = GuardConfig(**host.read_config("guard"))
    assert (config.node_id, config.others) == ("2-2", ["127.0.0.1:1", "127.0.0.3:1"])
    assert config.raft_log == f"{host.member.raft_dir}/raft-log.db"


def test_only_the_guard_starts_before_the_node(host: FakeHost) -> None:
    host.install()
    ordered = {path.name for path in host.directory.glob("*.service") if "\nBefore=chain.service\n" in path.read_text()}
    assert ordered == {"evnode-guard-chain.service"}


def test_the_guard_knows_the_block_store_and_the_mode(host: FakeHost) -> None:
    host.install()
    config = GuardConfig(**host.read_config("guard"))
    assert (config.store, config.mode_link) == ("/home/chain/data.member", f"{host.member.config_dir}/chain/current")


def test_the_zipapp_reports_its_version_under_a_unit_of_0b49b61(host: FakeHost) -> None:
    """That unit has no ``service`` field and no notification socket."""
    host.install()
    directory = str(host.directory)
    config = {
        "node_id": "2-2", "raft_log": f"{directory}/no log", "rpc_address": "127.0.0.1:1",
        "raft_address": "127.0.0.1:1", "others": [], "block_time_s": 1.0, "directory": directory,
    }  # fmt: skip
    argv = [sys.executable, "-I", str(host.path("guard", "pyz")), json.dumps(config)]
    with subprocess.Popen(argv, env={"JOURNAL_STREAM": "1:1"}, stderr=subprocess.PIPE, text=True) as process:
        try:
            first_line = t.cast(t.IO[str], process.stderr).readline()
            status = wait_until(lambda: read_status(directory), bool, timeout=120, interval=0.05).last
        finally:
            process.kill()
    assert re.fullmatch(r"\d+\.\d+\.\d+\+[0-9a-f]{8}", status.version)
    assert first_line == f"<6>Starting the guard service, version {status.version}.\n"
