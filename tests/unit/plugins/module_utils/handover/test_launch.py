# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a handover is started, rediscovered and ended, and that it leaves nothing behind, not even in systemd."""

from __future__ import annotations

import dataclasses
import json
import os
import shlex
import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import launch, record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import Begin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.removal import remove_handover
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.settings import Settings, busy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.receipt import RECEIPT_RECORD
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from tests.unit.plugins.conftest import write_script
from tests.unit.plugins.module_utils.handover.fake_cluster import KEY, Chain, Node, member, mode_of


@pytest.fixture
def settings(tmp_path):
    return member(tmp_path)


@pytest.fixture
def node(settings):
    return Node(Chain(), settings)


def leave_receipt(settings, **fields):
    with open(RECEIPT_RECORD.path(settings.state), "w", encoding="utf-8") as receipt:
        json.dump({"run": settings.run, "outcome": "aborted", "final": True, **fields}, receipt)


def tools(directory, *, without=()):
    """Write fake tools that log their arguments. Those in ``without`` fail."""
    for name in ("systemctl", "journalctl", "sync", "nft"):
        write_script(directory / "bin" / name, f'echo {name} "$@" >> {directory}/said\nexit {int(name in without)}')
    return {"PATH": f"{directory}/bin:/usr/bin:/bin"}


# ---- starting ---------------------------------------------------------------------------------------------------


def test_the_key_is_in_no_argument_and_in_one_file_of_root(settings, node, tmp_path):
    assert launch.start(settings, KEY, run=node)
    assert not any(KEY in logged for logged in node.commands)
    found = [
        os.path.join(directory, name)
        for directory, _folders, names in os.walk(tmp_path)
        for name in names
        if KEY.encode() in (files.read_bytes(os.path.join(directory, name)) or b"")
    ]
    assert found == [os.path.join(settings.folder, "key")]
    assert os.stat(found[0]).st_mode & 0o777 == 0o600


def test_handover_starts_once_and_a_busy_one_of_another_run_is_left_alone(settings, node):
    assert launch.start(settings, KEY, run=node)
    assert not launch.start(settings, KEY, run=node), "it is under way"
    with pytest.raises(launch.LaunchError, match="the handover of run run-cluster is in progress on this host"):
        launch.start(dataclasses.replace(settings, run="run-2"), KEY, run=node)
    assert launch.under_way(settings.state).run == "run-cluster"
    launch.end(settings.state, run=node)
    leave_receipt(settings)
    assert not launch.start(settings, KEY, run=node), "it has ended"


@pytest.mark.parametrize("why", ["it-has-ended-here", "it-waits-for-ever"])
def test_stale_handover_of_another_run_is_removed(settings, node, why):
    launch.start(settings, KEY, run=node)
    if why == "it-has-ended-here":
        leave_receipt(settings)
    else:
        os.utime(os.path.join(settings.folder, "settings.json"), (0, 0))
    assert launch.start(dataclasses.replace(settings, run="run-2"), KEY, run=node)
    assert "systemctl stop -- evnode-handover-ev-node.service" in node.commands
    assert launch.under_way(settings.state).run == "run-2"


def test_leftovers_of_an_interrupted_cleanup_are_ignored(settings, node):
    os.makedirs(settings.folder)
    record.write(settings, record.PROMISED, 7)
    record.heard(settings, {"node-2"})
    assert launch.start(settings, KEY, run=node)
    assert record.begin(settings) == Begin() and record.heard(settings, set()) == set()


def test_handover_is_enabled_started_and_records_the_previous_mode(settings, node):
    launch.start(dataclasses.replace(settings, was=""), KEY, run=node)
    own = [command.split()[1] for command in node.commands if command.endswith(settings.own_unit)]
    assert own[-2:] == ["enable", "start"]
    assert launch.under_way(settings.state).was == "single"
    assert os.stat(settings.folder).st_mode & 0o777 == 0o700


def test_starting_a_handover_leaves_no_reload_pending(settings, node):
    """The handover refuses a unit with NeedDaemonReload=yes, so a pending reload would abort every cutover."""
    launch.start(settings, KEY, run=node)
    assert node.loaded["NeedDaemonReload"] == "no"


def test_check_mode_finds_a_handover_without_removing_it(settings, node):
    assert not launch.end(settings.state, run=node)
    launch.start(settings, KEY, run=node)
    assert launch.end(settings.state, check=True, run=node) and launch.under_way(settings.state)
    assert launch.end(settings.state, run=node) and not launch.under_way(settings.state)
    assert any(command.startswith("systemctl disable") for command in node.commands)


def test_failed_state_of_the_unit_is_reset(settings, node):
    failed = {settings.own_unit}

    def systemd(argv, **more):
        if argv[:2] == ["systemctl", "reset-failed"]:
            failed.discard(argv[-1])
        if argv[:2] == ["systemctl", "start"] and argv[-1] in failed:
            return Result(1, "", "Unit failed to load properly: Device or resource busy")
        return node(argv, **more)

    assert launch.start(settings, KEY, run=systemd)


def test_settings_load_from_their_file_even_of_another_version(settings):
    assert Settings.load(json.loads(json.dumps(settings.dump()))) == settings
    left = {**settings.dump(), "closed_ports": [7331, 7676]}
    del left["listen"]
    assert Settings.load(left) == dataclasses.replace(settings, listen=())


def test_packed_service_runs_from_one_file_and_leaves_only_a_receipt(tmp_path):
    """It is the only member, and systemd knows no node, so it aborts immediately."""
    settings = member(tmp_path, of=1, health=0)
    launch.start(settings, KEY, python=sys.executable, run=Node(Chain(), settings))
    unit = os.path.join(settings.units, settings.own_unit)
    [line] = [line for line in (files.read_bytes(unit) or b"").decode().splitlines() if line.startswith("ExecStart=")]
    command, environment = shlex.split(line.partition("=")[2]), tools(tmp_path)
    assert subprocess.run(command, env=environment, cwd="/", capture_output=True, check=True).stderr == b""
    found = launch.receipt(settings)
    assert (found["outcome"], found["final"]) == ("aborted", True)
    assert "systemd reports ev-node.service as unknown" in found["reason"]
    assert not os.path.exists(unit) and not os.path.exists(settings.folder)
    assert "systemctl start --no-block -- ev-node.service" in (tmp_path / "said").read_text()


# ---- what systemd does after the service has exited ------------------------------------------------------------


@pytest.mark.parametrize("disk", ["sound", "broken"])
def test_node_starts_after_the_service_exits_but_only_if_its_mode_is_durable(tmp_path, disk):
    settings = member(tmp_path, intake_ports=(9090,))
    files.make_dirs(os.path.dirname(settings.fence), mode=0o700, uid=os.geteuid(), gid=os.getegid())
    files.write_atomic(settings.fence, b"", mode=0o600)
    script = tmp_path / "restore.sh"
    script.write_text(launch.restore_script(settings))
    subprocess.run(["/bin/sh", script], env=tools(tmp_path, without=["sync"] if disk == "broken" else []), check=False)
    logged = (tmp_path / "said").read_text()
    assert logged.startswith(f"sync --data -- {os.path.dirname(settings.current)}\n"), "only this directory is flushed"
    starts = disk == "sound"
    assert ("systemctl start --no-block -- ev-node.service" in logged) is starts
    assert (f"nft delete table inet {settings.table}" in logged) is starts
    assert os.path.exists(settings.fence) is not starts


# ---- the receipt ------------------------------------------------------------------------------------------------


def test_the_receipt_is_returned_once_it_is_final(settings, node, fake_clock):
    node.log.append("no word of node-1")
    found = launch.follow(settings, clock=fake_clock, run=node)
    assert found["outcome"] == "waiting"
    assert "its mode is single" in found["reason"] and "no word of node-1" in found["reason"]
    leave_receipt(settings, reason="node-3: disk")
    waited = fake_clock.now
    assert launch.follow(settings, clock=fake_clock, run=node)["reason"] == "node-3: disk"
    assert fake_clock.now == waited


@pytest.mark.parametrize("written", [True, False])
def test_commit_is_reported_whatever_failed_afterwards(settings, node, fake_clock, written):
    """Its disk may have been full. A run that assumed an abort would continue as if the sequencer were producing."""
    if written:
        leave_receipt(settings, outcome="committed", n=21, final=False)
    files.switch_link(settings.current, "raft")
    found = launch.follow(settings, clock=fake_clock, run=node)
    assert (mode_of(settings), found["outcome"]) == ("raft", "committed")
    assert not found.get("healthy")


def test_unit_is_unloaded_before_its_directory_is_removed(tmp_path):
    settings = member(tmp_path)
    unit = tmp_path / "units" / settings.own_unit
    unit.write_text("[Unit]")
    os.makedirs(settings.folder)
    seen = []

    def run(argv, **_options):
        seen.append((argv[1], unit.exists(), os.path.exists(settings.folder)))
        return Result(0, "", "")

    remove_handover(settings, run=run)
    assert not os.path.exists(settings.folder)
    # Until then systemd may restart the service, which needs its directory.
    assert seen[-1] == ("daemon-reload", False, True)


@pytest.mark.parametrize(
    ("receipt", "is_busy"),
    [
        ({"run": "run-cluster"}, True),
        ({"run": "earlier", "final": True}, True),
        ({"run": "run-cluster", "final": True}, False),
    ],
)
def test_only_its_own_final_receipt_ends_a_handover(settings, node, receipt, is_busy):
    launch.start(settings, KEY, run=node)
    files.write_atomic(RECEIPT_RECORD.path(settings.state), json.dumps(receipt).encode(), mode=0o600)
    assert bool(busy(settings.state)) is is_busy
