# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a host reports about the next start of its running member."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import subprocess
import time

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import changed_files, discovery, next_start
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import start_files
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.raft_store import LOG
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import tools
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_user import AsUserError, Outcome
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import DROP_IN, MODE_FILES
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.start import StartCheck
from tests.unit.plugins.conftest import CHAIN_USER, USER, systemd_reply, write_process

PUBLIC_KEY = b"k" * 32
PROPOSER = base64.b64encode(hashlib.sha256(PUBLIC_KEY).digest()).decode()
GUARD = "evnode-guard-chain.service"


def encode(data):
    return base64.b64encode(data).decode()


def signer_file(public_key):
    return json.dumps({"pub_key": encode(public_key)})


class Host:
    """A running member with an execution client. Its files are older than its node."""

    def __init__(self, root, user=USER):
        self.root, self.commands, self.outcome, self.services = root, [], Outcome(0, "", ""), {}
        texts = {
            "home/config/genesis.json": '{"chain_id": "c"}',
            "home/config/node_key.json": json.dumps(
                {"priv_key": encode(PUBLIC_KEY * 2), "pub_key": encode(PUBLIC_KEY)}
            ),
            "home/config/signer.json": signer_file(PUBLIC_KEY),
            "jwt": "ab" * 32,
        }
        empty = ["home/config/evnode.yaml", "home/data.store/x", f"raft/{LOG}", "passphrase", "env", "chain.json"]
        empty += ["chain.service", f"chain.service.d/{DROP_IN}", *(f"etc/chain/raft/{name}" for name in MODE_FILES)]
        for name in [*texts, *empty, "node", "reth", "prepare", "check.pyz"]:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(texts.get(name, "x"))
            (root / name).chmod(0o755)
        self.argv = [
            f"{root}/node", "start", "--home", f"{root}/home", f"--evnode.db_path={root}/home/data.store",
            f"--evnode.raft.raft_dir={root}/raft", f"--evnode.signer.signer_path={root}/home/config",
            f"--evnode.signer.passphrase_file={root}/passphrase", "--evm.jwt-secret-file=jwt",
        ]  # fmt: skip
        common = {"User": user, "FragmentPath": f"{root}/chain.service"}
        self.node = {
            **common, "MainPID": 77, "ExecMainStartTimestamp": (time.time() + 600) * 1e6, "WorkingDirectory": str(root),
            "ExecStart": [[self.argv[0], self.argv]],
            "ExecStartPre": [[f"{root}/prepare", ["prepare", f"{root}/check.pyz"], False]],
            "EnvironmentFiles": [[f"{root}/env", False], [f"{root}/optional", True]],
        }  # fmt: skip
        self.client = {**common, "ExecStart": [[f"{root}/reth", ["reth", "node", f"--chain={root}/chain.json"]]]}
        self.exe = write_process(root / "proc", 77, self.argv[0]) / "exe"

    def change_after_start(self):
        self.node["ExecMainStartTimestamp"] = 0

    def run(self, argv, **_options):
        if argv[0] == "busctl":
            return systemd_reply(argv, self.client if "reth" in argv[4] else self.node)
        states = [self.services.get(name, {"LoadState": "not-found"}) for name in argv[argv.index("--") + 1 :]]
        return Result(0, "\n".join("".join(f"{key}={each[key]}\n" for key in each) for each in states), "")

    def run_as(self, argv, *_user, **_options):
        self.commands.append(argv[1])
        if isinstance(self.outcome, Exception):
            raise self.outcome
        return self.outcome

    def add_service(self, name, **state):
        running = {"LoadState": "loaded", "ActiveState": "active", "UnitFileState": "enabled"}
        self.services[name] = {**running, "FragmentPath": self.node["FragmentPath"], **state}

    def check(self):
        host = discovery.Host(self.run, self.run_as, str(self.root / "proc"), str(self.root))
        check = next_start.check_next_start("chain", "c", PROPOSER, "reth", host=host, config_dir=f"{self.root}/etc")
        assert check.keys() == StartCheck.__annotations__.keys()
        return check

    def find(self):
        """Return the only problem."""
        (problem,) = self.check()["problems"]
        return problem


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


def test_an_unchanged_host_has_no_problem_and_runs_no_binary(host):
    check = host.check()
    assert (check["problems"], check["disabled"], host.commands) == ([], [], [])
    assert check["genesis_sha256"] == hashlib.sha256(b'{"chain_id": "c"}').hexdigest()


@pytest.mark.parametrize(
    ("name", "subject", "remedy"),
    [
        ("node", "binary", "Copy that file"),
        ("home/config/signer.json", "node", "Copy that file"),
        ("passphrase", "node", "Copy that file"),
        ("jwt", "jwt", "Copy that file"),
        ("home/config/genesis.json", "node", "Copy that file"),
        ("env", "node", "Copy that file"),
        ("home/config/node_key.json", "node", "backup of this host"),
        ("home/data.store", "node", "rebuild"),
        ("raft", "node", "#raft-state-lost"),
        ("home/config/evnode.yaml", "node", "repair"),
        (f"chain.service.d/{DROP_IN}", "node", "repair"),
        ("etc/chain/raft/args.env", "node", "repair"),
        ("prepare", "node", "Install it again"),
        ("check.pyz", "node", "repair"),
        ("reth", "client", "Copy that file"),
        ("chain.json", "client", "Copy that file"),
    ],
)
def test_a_deleted_file_is_named_with_its_remedy(host, name, subject, remedy):
    path = host.root / name
    shutil.rmtree(path) if path.is_dir() else path.unlink()
    problem = host.find()
    assert (problem["subject"], str(path) in problem["found"], remedy in problem["remedy"]) == (subject, True, True)


@pytest.mark.parametrize(("name", "count"), [("log", 0), ("log (deleted)", 1), ("snapshots/1/state.bin (deleted)", 0)])
def test_raft_state_that_was_deleted_under_the_node(host, name, count):
    (host.exe.parent / "fd/5").symlink_to(host.root / "raft" / name)
    assert ["#raft-state-lost" in problem["remedy"] for problem in host.check()["problems"]] == [True] * count


@pytest.mark.parametrize("name", ["node", "passphrase", "home/data.store"])
def test_the_printed_command_makes_a_file_usable_again(public_dir, name):
    host = Host(public_dir, CHAIN_USER)
    subprocess.run(["chown", "-R", CHAIN_USER, public_dir / "raft", public_dir / "home"], check=True)
    os.chown(public_dir / name, 0, 0)
    (public_dir / name).chmod(0)
    subprocess.run(["sh", "-ec", host.find()["remedy"].partition("on that host: ")[2]], check=True)
    assert host.check()["problems"] == []


def test_root_is_not_told_to_hand_over_the_target_of_a_link(host, monkeypatch):
    genesis = host.root / "home/config/genesis.json"
    genesis.unlink()
    genesis.symlink_to(host.root / "env")
    monkeypatch.setattr(start_files.os, "access", lambda path, _right, **_options: path != str(genesis))
    remedy = host.find()["remedy"]
    assert str(host.root / "env") in remedy and "chown" not in remedy


def test_a_kms_signer_needs_no_key_file_in_spite_of_a_leftover_flag(host):
    host.argv.remove(f"--evnode.signer.passphrase_file={host.root}/passphrase")
    (host.root / "home/config/signer.json").unlink()
    assert host.check()["problems"] == []


def test_an_environment_file_may_be_a_pattern(host):
    host.client["EnvironmentFiles"] = [[f"{host.root}/en*", False]]
    assert host.check()["problems"] == []


@pytest.mark.parametrize(("name", "remedy"), [("node", "without noexec"), ("raft", "remount it read-write")])
def test_a_mount_option_is_not_blamed_on_permissions(host, monkeypatch, name, remedy):
    monkeypatch.setattr(start_files.os, "access", lambda path, _right, **_options: path != f"{host.root}/{name}")
    monkeypatch.setattr(start_files, "is_mounted_with", lambda _path, _flag: True)
    assert remedy in host.find()["remedy"]


@pytest.mark.parametrize(
    ("name", "text", "found"),
    [
        ("signer.json", signer_file(b"o" * 32), "is not the signing key of this chain"),
        ("signer.json", "", "is not the signing key of this chain"),
        ("genesis.json", '{"chain_id": "other"}', "is not the genesis of this chain"),
        ("genesis.json", "{", "is not the genesis of this chain"),
        ("node_key.json", "{}", "does not contain a node key"),
    ],
)
def test_a_replaced_file(host, name, text, found):
    (host.root / "home/config" / name).write_text(text)
    assert found in host.find()["found"]


@pytest.mark.parametrize(
    ("outcome", "count"), [(Outcome(0, "", ""), 0), (Outcome(1, "", ""), 1), (AsUserError("timed out"), 0)]
)
def test_a_passphrase_that_is_newer_than_the_node_is_tried(host, monkeypatch, outcome, count):
    monkeypatch.setattr(changed_files, "_is_rejected", lambda _url, _path: False)
    host.change_after_start()
    host.outcome = outcome
    assert (len(host.check()["problems"]), host.commands) == (count, ["keys"])


@pytest.mark.parametrize(
    ("outcome", "count"),
    [(Outcome(0, "      --evnode.raft.enable   on\n", ""), 0), (Outcome(0, "", ""), 1), (Outcome(139, "", ""), 1)],
)
def test_a_replaced_binary_has_to_run_and_have_raft(host, outcome, count):
    host.exe.unlink()
    host.exe.symlink_to(f"{host.argv[0]} (deleted)")
    host.outcome = outcome
    assert [problem["subject"] for problem in host.check()["problems"]] == ["binary"] * count


@pytest.mark.parametrize(
    ("secret", "code", "count"), [("ab" * 32, 401, 1), ("ab" * 32, 200, 0), ("ab" * 32, 503, 0), ("no hex", 200, 1)]
)
def test_a_jwt_secret_that_is_newer_than_the_node_is_tried(host, serve, secret, code, count):
    server = serve(f"HTTP/1.1 {code} X\r\nContent-Length: 2\r\n\r\n{{}}".encode())
    host.argv.append(f"--evm.engine-url=http://{server.address}")
    (host.root / "jwt").write_text(f"{secret}\n")
    assert (host.check()["problems"], server.requests) == ([], [])
    host.change_after_start()
    check = host.check()
    assert [problem["subject"] for problem in check["problems"]] == ["jwt"] * count
    assert secret not in json.dumps(check)


@pytest.mark.parametrize(
    ("change", "found"),
    [
        ({"LoadState": "masked", "ExecStart": []}, "chain.service is masked"),
        ({"LoadState": "not-found", "ExecStart": []}, "unit file of chain.service is missing"),
        ({"FragmentPath": "/nowhere"}, "unit file of chain.service is missing"),
        ({"User": "no-such-account"}, "the account no-such-account"),
    ],
)
def test_a_unit_that_systemd_would_not_start(host, change, found):
    host.node.update(change)
    assert found in host.find()["found"]


@pytest.mark.parametrize("state", ["disabled", "enabled-runtime", "masked"])
def test_units_that_are_not_enabled(host, state):
    host.node["UnitFileState"] = host.client["UnitFileState"] = state
    host.add_service(GUARD, UnitFileState=state)
    host.add_service("evnode-raft-port-chain.service", UnitFileState=state, ActiveState="inactive")
    disabled = host.check()["disabled"]
    assert [each["subject"] for each in disabled] == ["node", "client", "service", "service"]
    assert {each["is_masked"] for each in disabled} == {state == "masked"}


def test_a_service_that_is_turned_off_and_a_client_that_another_unit_starts_are_left_alone(host):
    host.add_service("evnode-watch-chain.service", UnitFileState="disabled", ActiveState="inactive")
    host.client.update(UnitFileState="disabled", RequiredBy=["chain.service"])
    assert host.check()["disabled"] == []


@pytest.mark.parametrize(
    ("state", "found"),
    [
        ({"ExecStart": "{ path=/no/python3 ; argv[]=/no/python3 -I ; }"}, "/no/python3, which"),
        ({"ExecStart": "{ path=/bin/sh ; argv[]=/bin/sh -I /no/guard.pyz {} ; }"}, "/no/guard.pyz, which"),
        ({"FragmentPath": "/nowhere"}, "the unit file"),
        ({"User": "no-such-account"}, "the account"),
    ],
)
def test_a_running_service_that_would_not_start_again(host, state, found):
    host.add_service(GUARD, **state)
    assert (host.find()["subject"], found in host.find()["found"]) == ("service", True)


def test_a_full_disk_and_a_missing_tool(host, monkeypatch):
    monkeypatch.setattr(next_start.disks, "find_start_problem", lambda *_arguments: "only 0 MiB free")
    monkeypatch.setattr(tools, "find", lambda tool: None if tool == "ip" else tool)
    check = host.check()
    assert (host.find()["subject"], check["missing_tools"]) == ("disk", ["ip"])
    assert "iproute" in check["install_command"]
