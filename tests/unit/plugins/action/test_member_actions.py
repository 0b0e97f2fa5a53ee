# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action plugins, with a member whose files are a dictionary."""

from __future__ import annotations

import base64
import json
import types
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure

from ansible_collections.evnode.sequencer_ha.plugins.action import member_config, sequencer_info
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_file
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action import remote as _remote
from tests.unit.plugins.action.simulated_cluster import Host
from tests.unit.plugins.conftest import USER, systemd_reply

BASE = b"node: {block_time: 1s}\nda: {address: http://da, namespace: lab, auth_token: hush}\n"
MEMBERS = [{"name": f"m{n}", "node_id": f"node-{n}", "address": f"10.0.0.{n}", "sequencer": n == 1} for n in (1, 2, 3)]


class Member:
    """An in-memory secret_files, which records whether each call had no_log set."""

    def __init__(self) -> None:
        self.files: dict[str, tuple[bytes, str, str]] = {}
        self.hidden: list[bool] = []
        self.check = False

    def execute(
        self, action: t.Any, module_name: str, module_args: dict[str, t.Any], task_vars: t.Any
    ) -> dict[str, t.Any]:
        self.hidden.append(action._task.no_log is True and action._connection._play_context.no_log is True)
        if module_args.get("state") == "read":
            return {"files": [self._read(path) for path in module_args["paths"]]}
        assert module_name.endswith(".member_files")
        if "files" not in module_args:
            return {"config": Host(2, "follower").read_config()}
        request = json.loads(base64.b64decode(module_args["files"]))
        files = [{"path": file["path"], "changed": self._written(file)} for file in request["files"]]
        changed = any(file["changed"] for file in files)
        return {"changed": changed, "files": files, "invocation": {"module_args": module_args}}

    def _read(self, path: str) -> dict[str, t.Any]:
        found = self.files.get(path)
        text = base64.b64encode(found[0]).decode() if found else ""
        return {"path": path, "content": text, "present": found is not None}

    def _written(self, file: dict[str, str]) -> bool:
        wanted = (base64.b64decode(file["content"]), file["mode"], file["group"])
        changed = self.files.get(file["path"]) != wanted
        if not self.check:
            self.files[file["path"]] = wanted
        return changed


def make(
    action_class: t.Any, arguments: dict[str, t.Any], execute: t.Callable[..., dict[str, t.Any]], *, check: bool = False
) -> t.Any:
    context = types.SimpleNamespace(no_log=False, check_mode=check, diff=True)
    task = types.SimpleNamespace(
        args=arguments, no_log=False, diff=True, check_mode=check, async_val=0, action="x", delegate_to=None
    )
    connection = MagicMock(_play_context=context)
    action = action_class(task, connection, context, MagicMock(), MagicMock(), MagicMock())
    action._execute_module = lambda module_name, module_args, task_vars: execute(
        action, module_name, module_args, task_vars
    )
    return action


PROFILE = {
    "unit": "chain",
    "block_time_s": 1.0,
    "home": "/srv/n",
    "db_path": "/srv/n/data",
    "user": "chain",
    "group": "chaind",
    "passphrase_file": "/etc/pass",
    "signer": {"path": "/srv/n/config/signer.json"},
}
ARGUMENTS = {
    "cluster": {"members": MEMBERS, "port": 5001, "raft_dir": "/srv/raft"},
    "peer_ids": {f"m{n}": f"P{n}" for n in (1, 2, 3)},
    "round_trip_ms": 0.4,
    "stage": "first",
    "modes": ["follower", "raft"],
}


def variables(base: bytes = BASE, **settings: t.Any) -> dict[str, t.Any]:
    """Return the variables of a run: what it has read so far, and the inventory's settings."""
    arguments = base64.b64encode(b'["start"]').decode()
    material = {"base": base64.b64encode(base).decode(), "arguments": arguments}
    hosts = {name: dict(settings) for name in ("m1", "m2", "m3")}
    hosts["m1"]["discovery_self"] = {"material": material}
    groups = {"evnode_members": ["m1", "m2", "m3"], "evnode_sequencer": ["m1"]}
    chain = {"run": "r", "state": "single", "sequencer": PROFILE}
    return {"inventory_hostname": "m2", "hostvars": hosts, "groups": groups, "discovery_chain": chain}


def run(member: Member, **settings: t.Any) -> dict[str, t.Any]:
    action = make(member_config.ActionModule, ARGUMENTS, member.execute, check=member.check)
    return t.cast("dict[str, t.Any]", action.run(task_vars=variables(**settings)))


@pytest.fixture
def member() -> Member:
    return Member()


def test_files_are_written_with_mode_and_group(member: Member) -> None:
    assert run(member)["changed"] is True
    assert {path: (mode, group) for path, (_data, mode, group) in member.files.items()} == {
        "/etc/evnode-ha/chain/follower/args.env": ("0600", "root"),
        "/etc/evnode-ha/chain/follower/evnode.yaml": ("0640", "chaind"),
        "/etc/evnode-ha/chain/follower/node.json": ("0640", "chaind"),
        "/etc/evnode-ha/chain/follower/restart-delay": ("0644", "root"),
        "/etc/evnode-ha/chain/raft/args.env": ("0600", "root"),
        "/etc/evnode-ha/chain/raft/evnode.yaml": ("0640", "chaind"),
        "/etc/evnode-ha/chain/raft/raft-state.json": ("0644", "root"),
        "/etc/evnode-ha/chain/raft/node.json": ("0640", "chaind"),
        "/etc/evnode-ha/chain/raft/restart-delay": ("0644", "root"),
        "/srv/n/config/evnode.yaml.backup": ("0600", "chaind"),
        "/var/lib/evnode-ha/chain/applied-config.json": ("0600", "root"),
        "/var/lib/evnode-ha/chain/original-config.json": ("0600", "root"),
    }
    text = member.files["/etc/evnode-ha/chain/raft/args.env"][0].decode()
    assert "--evnode.raft.enable=true" in unit_file.read_arguments_file(text)


def test_check_mode_predicts_the_real_run_which_is_idempotent(member: Member) -> None:
    member.check = True
    predicted = run(member)
    assert member.files == {}
    member.check = False
    done = run(member)
    assert (predicted["files"], predicted["diff"]) == (done["files"], done["diff"])
    assert {diff["before"] for diff in predicted["diff"]} == {""}
    again = run(member)
    assert again["changed"] is False and "diff" not in again
    assert not any(item["changed"] for item in again["files"])


def test_timeouts_stay_long_until_the_node_with_a_long_lease_restarts(member: Member) -> None:
    def finalize(state: str, lease_ms: float, **options: bool) -> tuple[bool, bool]:
        given = variables()
        given["discovery_chain"]["state"] = state
        given["hostvars"]["m1"].setdefault("discovery_self", {}).update(
            {"sequencer": {"default_trailing_logs": 18000, "lease_ms": lease_ms}}
        )
        action = make(member_config.ActionModule, {**ARGUMENTS, "stage": "final", **options}, member.execute)
        result = action.run(task_vars=given)
        return result["changed"], result["long_timeouts"]

    assert finalize("single", 0) == (True, True), "the run that has made the cluster"
    assert finalize("cluster", 2000) == (False, True)
    assert finalize("cluster", 175) == (True, False)
    assert finalize("cluster", 2000) == (True, True)
    assert finalize("cluster", 2000, after_restart=True) == (True, False), "read before this run restarted the node"


def test_result_has_no_secret_and_calls_use_no_log(member: Member) -> None:
    run(member)
    member.files = {
        path: (b"da: {auth_token: older}\n", "0600", "root") for path in member.files if path.endswith("yaml")
    }
    action = make(member_config.ActionModule, ARGUMENTS, member.execute)
    result = action.run(task_vars=variables())
    assert "hush" in member.files["/etc/evnode-ha/chain/raft/evnode.yaml"][0].decode()
    for secret in ("hush", "older", base64.b64encode(BASE).decode()):
        assert secret not in json.dumps(result)
    assert "<hidden>" in json.dumps(result["diff"])
    assert member.hidden and all(member.hidden)
    assert (action._task.no_log, action._play_context.no_log) == (False, False), "hiding ends with the call"


def test_module_failure_shows_only_its_message() -> None:
    def fail(*_args: t.Any) -> dict[str, t.Any]:
        return {"failed": True, "msg": "disk full", "invocation": {"module_args": {"content": "hush"}}}

    with pytest.raises(AnsibleActionFail) as caught:
        make(member_config.ActionModule, ARGUMENTS, fail).run(task_vars=variables())
    assert "disk full" in str(caught.value)
    assert "hush" not in str(caught.value)


def test_invalid_setting_fails_with_a_message(member: Member) -> None:
    with pytest.raises(AnsibleActionFail, match=r"da\.namespace is not set"):
        run(member, evnode_config_overrides={"da.namespace": ""})
    assert member.files == {}


def test_sequencer_info_calls_the_module_twice_with_no_log(tmp_path: Path) -> None:
    hidden = []
    calls: list[dict[str, t.Any]] = []
    (tmp_path / "config").mkdir()
    (tmp_path / "config" / "evnode.yaml").write_bytes(BASE)
    command = ["/n", "start", f"--home={tmp_path}", "--evnode.node.aggregator"]
    unit = {"User": USER, "ExecStart": [[command[0], command, False]]}
    systemd = discovery.Host(run=lambda argv, **_options: systemd_reply(argv, unit), proc=str(tmp_path))
    raw = discovery.read("chain", "/none", {}, host=systemd)
    python = {"discovered_interpreter_python": "/usr/bin/python3.12"}

    def answer(action: t.Any, module_name: str, module_args: dict[str, t.Any], task_vars: t.Any) -> dict[str, t.Any]:
        hidden.append(action._connection._play_context.no_log)
        calls.append(module_args)
        return {"probed": {}} if "probe" in module_args else {"raw": raw, "ansible_facts": python}

    plain = make(sequencer_info.ActionModule, {"unit": "chain"}, answer).run(task_vars={})
    assert hidden == [True, True]
    assert calls[1]["probe"]["signer_file"] == "/config/signer.json"
    assert plain["sequencer"]["effective"]["da.namespace"]["value"] == "lab"
    assert "hush" not in json.dumps(plain)
    assert "material" not in plain
    assert plain["ansible_facts"] == python
    full = make(sequencer_info.ActionModule, {"unit": "chain", "material": True}, answer).run(task_vars={})
    assert base64.b64decode(full["material"]["base"]) == BASE


def test_host_without_the_unit_is_queried_once() -> None:
    systemd = discovery.Host(run=lambda argv, **_options: systemd_reply(argv, {"LoadState": "not-found"}))
    raw = discovery.read("chain", "/none", {}, host=systemd)
    asked: list[dict[str, t.Any]] = []

    def answer(_action: t.Any, _name: str, module_args: dict[str, t.Any], _task_vars: t.Any) -> dict[str, t.Any]:
        asked.append(module_args)
        return {"raw": raw}

    found = make(sequencer_info.ActionModule, {"unit": "chain"}, answer).run(task_vars={})["sequencer"]
    assert len(asked) == 1
    assert found["mode"] == "absent" and "unit-missing" in {problem["id"] for problem in found["problems"]}


def test_connection_error_is_reported_without_the_arguments():
    action = MagicMock()
    action._play_context.no_log = action._connection._play_context.no_log = action._task.no_log = False
    action._execute_module.side_effect = AnsibleConnectionFailure("<error censored due to no log>")
    asked = []

    def without_no_log(command, **_options):
        asked.append((command, action._task.no_log))
        raise AnsibleConnectionFailure("Connection timed out")

    action._low_level_execute_command = without_no_log
    with pytest.raises(AnsibleConnectionFailure, match="Connection timed out"):
        _remote.call(action, "sequencer_info", {"passphrase": "secret"}, {})
    assert asked == [("true", False)]
