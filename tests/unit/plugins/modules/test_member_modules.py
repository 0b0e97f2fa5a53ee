# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The member module, run as Ansible runs it: arguments in, one JSON object out."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import subprocess
import sys
import typing as t
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.modules import (
    member,
    member_files,
    member_removal,
    member_services,
    member_unit,
)
from tests.unit.playbook import CHECKOUT
from tests.unit.plugins.conftest import CHAIN_USER, GROUP, UNIT, USER, received, write_script

# No other test and no real node has this unit, so the module finds none of their files or firewall tables.
NAME = "module-test"
# Every directory in which the module writes files.
DIRECTORIES = {
    "_system.paths": {
        "CONFIG_DIR": "etc",
        "STATE_DIR": "state",
        "UNITS": "units",
        "MOUNTS_UNITS": "mounts/units",
        "PROXY_DIR": "proxy",
        "LIBRARY_DIR": "lib",
        "RUNTIME_DIR": "run",
    },
    "_member.raft_record": {"STATE_DIRECTORIES": "services"},
    "_services.needrestart": {"DIRECTORY": "needrestart"},
}


def run(arguments: dict[str, t.Any], tools: Path, *, check: bool = False) -> dict[str, t.Any]:
    """Run the module of a state in its own interpreter, with ``tools`` first in PATH and its files beside it."""
    payload = {"ANSIBLE_MODULE_ARGS": {**arguments, "_ansible_check_mode": check, "_ansible_diff": True}}
    redirections = "".join(
        f"importlib.import_module('ansible_collections.evnode.sequencer_ha.plugins.module_utils.{module}')"
        f".{constant} = {str(tools.parent / name)!r}\n"
        for module, constants in DIRECTORIES.items()
        for constant, name in constants.items()
    )
    (name,) = (
        each.__name__ for each in (member_removal, member_services, member_unit) if arguments["state"] in each.STATES
    )
    code = (
        f"import importlib, sys\n{redirections}"
        "from ansible.module_utils import basic\n"
        f"from {name} import main\n"
        # What ansible.module_utils.testing does, which ansible-core 2.16 does not have.
        "basic._ANSIBLE_ARGS, basic._ANSIBLE_PROFILE = sys.stdin.buffer.read(), 'legacy'\n"
        "main()\n"
    )
    done = subprocess.run(
        [sys.executable, "-c", code],
        input=json.dumps(payload),
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
        env={**os.environ, "PATH": f"{tools}:{os.environ['PATH']}", "PYTHONPATH": str(CHECKOUT / "collections")},
    )
    assert done.stdout, done.stderr
    return received(done.stdout)


@pytest.fixture
def tools(tmp_path: Path) -> Path:
    """A fake systemctl that logs its arguments, and responds as for a stopped unit."""
    state = "echo ActiveState=inactive && echo NeedDaemonReload=no && echo LoadState=not-found"
    write_script(tmp_path / "bin" / "systemctl", f'echo "$*" >> {tmp_path}/asked\n[ "$1" = show ] && {state}\nexit 0')
    predicted = {name: {"data": value} for name, value in {**UNIT, "LoadState": "not-found"}.items()}
    return write_script(tmp_path / "bin" / "busctl", f"cat <<'END'\n{json.dumps({'data': [predicted]})}\nEND").parent


def systemctl_calls(tmp_path: Path) -> list[str]:
    """Return the systemctl calls, without read-only queries."""
    path = tmp_path / "asked"
    lines = path.read_text().splitlines() if path.exists() else []
    return [line for line in lines if not line.startswith(("show", "--version"))]


@pytest.fixture
def profile(tmp_path: Path) -> dict[str, t.Any]:
    (tmp_path / "home" / "config").mkdir(parents=True)
    (tmp_path / "units").mkdir()
    key = {"priv_key": base64.b64encode(bytes(64)).decode(), "pub_key": base64.b64encode(bytes(32)).decode()}
    write_key = f"mkdir $3/config && cat > $3/config/node_key.json <<'END'\n{json.dumps(key)}\nEND"
    binary = write_script(tmp_path / "node", write_key)
    return {
        "unit": NAME, "binary": str(binary), "binary_sha256": hashlib.sha256(binary.read_bytes()).hexdigest(),
        "home": str(tmp_path / "home"), "user": USER, "group": GROUP, "environment": [], "timeout_stop_s": 90,
        "yaml_path": str(tmp_path / "home" / "config" / "evnode.yaml"), "db_path": str(tmp_path / "home" / "data"),
    }  # fmt: skip


def step(state: str, profile: dict[str, t.Any], tools: Path, *, check: bool = False, **more: t.Any) -> dict[str, t.Any]:
    """Run this state."""
    cluster = {"number": 1, "port": 5001, "raft_dir": str(tools.parent / "raft"), "members": []}
    given = {"state": state, "profile": profile, "cluster": cluster, "name": "node-2", "run": "r", **more}
    return run(given, tools, check=check)


def test_a_full_node_is_started_once(tmp_path: Path, tools: Path, profile: dict[str, t.Any]) -> None:
    directory = tmp_path / "etc" / NAME / "follower"
    directory.mkdir(parents=True)
    for name in ("args.env", "evnode.yaml"):
        (directory / name).write_text("")
    predicted = step("following", profile, tools, check=True)
    assert predicted["changes"] == [
        "switch the mode from absent to follower",
        f"start {NAME}.service: the unit is inactive",
    ]
    assert not os.path.lexists(tmp_path / "etc" / NAME / "current")
    assert step("following", profile, tools)["changes"] == predicted["changes"]
    assert os.readlink(tmp_path / "etc" / NAME / "current") == "follower"
    assert systemctl_calls(tmp_path) == [f"restart -- {NAME}.service"]


@pytest.mark.skipif(os.geteuid() != 0, reason="files get the owners of a member")
def test_impossible_step_fails_with_one_message(tools: Path, profile: dict[str, t.Any]) -> None:
    result = step("following", profile, tools)
    assert result["failed"] is True
    assert "Run the config stage first" in result["msg"]
    replaced = step("installed", {**profile, "binary_sha256": "other"}, tools)["msg"]
    assert "was replaced during this run: its SHA-256 is" in replaced, "no node key is made with another program"
    del profile["yaml_path"]
    assert "The profile has no yaml_path" in step("installed", profile, tools)["msg"]


@pytest.mark.skipif(os.geteuid() != 0, reason="files get the owners of a member")
def test_unit_is_installed_once_and_disabled_before_removal(
    tmp_path: Path, tools: Path, profile: dict[str, t.Any]
) -> None:
    profile["environment"] = ["API_TOKEN=<hidden>"]
    secret = {"environment": ["API_TOKEN=hushhush"]}
    predicted = step("installed", profile, tools, check=True, **secret)
    assert predicted["changed"] is True and predicted["peer_id"] is None
    assert systemctl_calls(tmp_path) == []
    first = step("installed", profile, tools, **secret)
    assert (first["changes"], first["diff"]) == (predicted["changes"], predicted["diff"])
    assert first["peer_id"].startswith("12D3Koo")
    assert "hushhush" not in json.dumps([predicted, first])
    again = step("installed", profile, tools, **secret)
    assert (again["changed"], again["peer_id"]) == (False, first["peer_id"])
    assert systemctl_calls(tmp_path) == ["daemon-reload"]
    assert step("absent", profile, tools)["changed"] is True
    assert not (tmp_path / "units" / f"{NAME}.service").exists()
    assert systemctl_calls(tmp_path)[1:] == [f"disable --quiet -- {NAME}.service", "daemon-reload"]
    assert step("absent", profile, tools)["changed"] is False


def test_one_call_brings_all_services_up_to_date(tools: Path, profile: dict[str, t.Any]) -> None:
    node = {**profile, "execution": None, "block_time_s": 1.0, "rpc_address": "127.0.0.1:1"}
    me = {"name": "node-2", "node_id": "node-2", "address": "10.0.0.2", "raft_address": "10.0.0.2:5001"}
    cluster = {"number": 1, "port": 5001, "raft_dir": str(tools.parent / "raft"), "members": [me]}
    changes = step("services_installed", node, tools, check=True, cluster=cluster, watch_port=0)["changes"]
    added = [change.rpartition("/")[2].split("-")[:2][-1] for change in changes]
    services = [kind for kind in ("watch", "gone", "guard", "drain", "repair", "da") for _file in range(2)]
    assert added == ["mounts.conf", *services, "services.json"]


def test_mode_link_of_the_sequencer_is_removed_with_its_drop_in(
    tmp_path: Path, tools: Path, profile: dict[str, t.Any]
) -> None:
    link = tmp_path / "etc" / NAME / "current"
    (link.parent / "single").mkdir(parents=True, exist_ok=True)
    link.symlink_to("single")
    assert step("unmanaged", profile, tools, role="sequencer", check=True)["changed"] is True
    assert link.is_symlink()
    assert step("unmanaged", profile, tools, role="sequencer")["changed"] is True
    assert not link.is_symlink()
    assert step("unmanaged", profile, tools, role="sequencer")["changed"] is False


def test_check_mode_reports_leftovers_of_an_old_cluster(tmp_path: Path, tools: Path, profile: dict[str, t.Any]) -> None:
    (tmp_path / "raft").mkdir()
    assert step("cleaned_up", profile, tools, check=True)["changed"] is False
    (tmp_path / "raft" / "raft-log.db").write_text("x")
    assert step("cleaned_up", profile, tools, check=True)["changes"] == [f"empty {tmp_path}/raft"]
    assert (tmp_path / "raft" / "raft-log.db").exists()


@pytest.mark.parametrize(
    ("keep_staged", "was_member", "is_removed"), [(True, False, False), (True, True, True), (False, False, True)]
)
def test_recorded_configuration_is_kept_only_for_a_migration_in_preparation(
    tmp_path: Path, tools: Path, profile: dict[str, t.Any], keep_staged: bool, was_member: bool, is_removed: bool
) -> None:
    record = tmp_path / "state" / NAME / "applied-config.json"
    record.parent.mkdir(parents=True, exist_ok=True)
    record.write_text("{}")
    (tmp_path / "raft").mkdir()
    if was_member:
        (tmp_path / "raft" / "raft-log.db").write_text("x")
    changes = step("cleaned_up", profile, tools, keep_staged=keep_staged, check=True)["changes"]
    assert (f"remove {record}" in changes) is is_removed


def test_symlinked_home_does_not_change_the_owner_of_its_target(
    public_dir: Path, as_chain: Callable[..., None], run_module: Callable[..., dict[str, t.Any]]
) -> None:
    victim = public_dir / "cloudinit" / "config"
    victim.mkdir(parents=True)
    account_home = public_dir / "home"
    account_home.mkdir()
    shutil.chown(account_home, CHAIN_USER, CHAIN_USER)
    as_chain(["ln", "-s", victim.parent, account_home / ".evm"])
    home = str(account_home / ".evm")
    node = {"unit": "x", "user": CHAIN_USER, "group": CHAIN_USER, "binary": "/usr/bin/env", "home": home}
    node.update(db_path=f"{home}/data", yaml_path=f"{home}/config/evnode.yaml")
    given = {"profile": {**node, "binary_sha256": "any"}, "cluster": {"raft_dir": f"{home}/raft"}}
    result = run_module(member_unit, {**given, "state": "prepared", "name": "node-2", "run": "r"})
    assert os.stat(victim).st_uid == 0
    assert result["failed"] is True and str(account_home) in result["msg"]


@pytest.mark.parametrize(
    ("module", "state", "missing"),
    [
        (member_files, "config_checked", "files"),
        (member_services, "inspected", "files, run_key"),
        (member, "fault_injected", "fault"),
    ],
)
def test_a_state_is_refused_without_its_options(
    run_module: Callable[..., dict[str, t.Any]], module: t.Any, state: str, missing: str
) -> None:
    result = run_module(module, {"state": state, "profile": {}, "cluster": {}, "name": "node-2", "run": "r"})
    assert result["failed"] and result["msg"].endswith(f"missing: {missing}")
