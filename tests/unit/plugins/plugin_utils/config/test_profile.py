# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import copy
import json
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.node import RaftState
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.readings import Probed, Raw
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import effective as _effective
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.member_files import RAFT_SETTINGS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.profile import ProfileBuilder
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.sequencer_problems import checked_profile
from tests.unit.plugins.typed_facts import complete

YAML = """\
node: {aggregator: true, block_time: 500ms}
da: {address: "http://da", namespace: lab, auth_token: hush}
signer: {signer_path: /srv/n/config}
rpc: {address: "0.0.0.0:7331"}
"""
ADDRESS = "QWRkcmVzcw=="


class Case:
    """A healthy sequencer, in which each test breaks one thing."""

    def __init__(self) -> None:
        self.overrides: dict[str, str] = {}
        self.arguments = [
            "start",
            "--home=/srv/n",
            "--evnode.signer.passphrase_file=/etc/pass",
            "--kv-endpoint=0.0.0.0:1",
        ]
        self.arguments_by_root: list[str] | None = None
        self.yaml = YAML
        self.raw: dict[str, t.Any] = {
            "unit": "chain",
            "properties": {
                "LoadState": "loaded",
                "ActiveState": "active",
                "UnitFileState": "enabled",
                "LimitNOFILE": 65536,
                "TimeoutStopUSec": 90_000_000,
                "NeedDaemonReload": False,
                "StandardOutput": "journal",
                "StandardError": "inherit",
            },
            "unit_settings": {
                "environment": ["A=1", "API_TOKEN=hush"],
                "environment_files": ["-/etc/default/chain"],
                "after": ["el.service"],
                "flags": [],
                "exec_start": ["/opt/node", *self.arguments],
                "commands": 1,
                "start_s": 0.0,
                "db_path": None,
                "db_path_by_root": None,
                "exposed_files": [],
                "exposed_root_commands": [],
                "exposed_unit_files": [],
            },
            "working_directory": "/var/lib",
            "account": {"user": "chain", "group": "chain", "uid": 5, "gid": 5, "groups": [5], "home": "/home/chain"},
            "process": {
                "pid": 7,
                "argv": ["/opt/node", *self.arguments],
                "exe": "/opt/node",
                "exe_deleted": False,
                "uid": 5,
                "user": "chain",
                "gid": 5,
                "db_path": None,
                "confined": None,
                "started": 1000.0,
            },
            "mode": "unmanaged",
            "managed": False,
            "provisioned": False,
            "runs_node": True,
            "wrapper": None,
            "cluster": 0,
            "handed_over": False,
            "member_links": [],
            "restart": "",
            "binary": "/opt/node",
            "home": "/srv/n",
            "home_error": None,
            "exposed_home": None,
            "can_follow": True,
            "files": {},
        }
        self.probed: dict[str, t.Any] = {
            "binary_sha256": "aa",
            "running_sha256": "aa",
            "binary_executable": True,
            "binary_settings": dict.fromkeys([*RAFT_SETTINGS, "raft.bootstrap"], "string"),
            "genesis": {"sha256": "bb", "chain_id": "c-1", "proposer_address": ADDRESS},
            "peer_id": "12D3KooW",
            "signer": {"present": True, "address": ADDRESS},
            "paths": {
                "passphrase_file": {"present": True, "readable": True, "open": False},
                "signer": {"present": True, "readable": True, "open": False},
            },
            "node": {
                "namespaces": {"header": "0x" + _effective.namespace_hex("lab"), "data": None},
                "next_proposer": None,
                "chain_id": "c-1",
                "height": 9,
                "age_s": 0.4,
                "interval_s": 0.51,
                "reason": None,
            },
        }
        self.yaml_facts: dict[str, t.Any] = {"present": True, "readable": True, "changed": 900.0}

    def reading(self) -> ProfileBuilder:
        path = "/srv/n/config/evnode.yaml"
        content = base64.b64encode(self.yaml.encode()).decode()
        source = {"path": path, "content_path": path, "content": content, **self.yaml_facts}
        raw = copy.deepcopy(self.raw)
        by_root = self.arguments if self.arguments_by_root is None else self.arguments_by_root
        words = {"arguments": self.arguments, "arguments_by_root": by_root}
        return ProfileBuilder(complete(Raw, {**raw, **words, "yaml": source}), self.overrides)

    def profile(self) -> dict[str, t.Any]:
        return checked_profile(self.reading(), complete(Probed, self.probed))

    def problems(self) -> dict[str, dict[str, str]]:
        return {problem["id"]: problem for problem in self.profile()["problems"]}


@pytest.fixture
def case() -> Case:
    return Case()


@pytest.mark.parametrize(
    ("flags", "kms"),
    [
        (
            ["kms.provider=aws", "kms.aws.key_id=alias/k", "kms.aws.region=eu-central-1"],
            {"provider": "aws", "key": "alias/k", "region": "eu-central-1", "profile": ""},
        ),
        (
            ["kms.provider=gcp", "kms.gcp.key_name=projects/p", "kms.gcp.credentials_file=/etc/gcp.json"],
            {"provider": "gcp", "key": "projects/p", "credentials_file": "/etc/gcp.json"},
        ),
        ([], {"provider": ""}),
    ],
)
def test_kms_key_is_read_from_the_nodes_settings(case: Case, flags: list[str], kms: dict[str, str]) -> None:
    case.arguments += [f"--evnode.signer.{flag}" for flag in ["signer_type=kms", *flags]]
    assert case.profile()["signer"]["kms"] == kms


def test_a_healthy_sequencer_has_no_problems(case: Case) -> None:
    assert case.problems() == {}


def test_member_reports_its_membership(case: Case) -> None:
    assert case.profile()["membership"] == {}
    peers = "b@10.0.0.2:5001, c@[fd00::3]:5001"
    text = f"raft: {{node_id: a, raft_addr: '10.0.0.1:5001', peers: '{peers}'}}\n"
    case.raw["raft_yaml"] = base64.b64encode(text.encode()).decode()
    assert case.profile()["membership"] == {"a": "10.0.0.1:5001", "b": "10.0.0.2:5001", "c": "[fd00::3]:5001"}


def test_a_member_that_has_lost_its_raft_state_is_finalized_again_and_keeps_a_restart_delay(case: Case) -> None:
    assert case.profile()["has_restart_delay"] is False
    case.raw["raft_yaml"] = base64.b64encode(b"raft: {enable: true}\n").decode()
    assert (case.profile()["final"], case.profile()["has_restart_delay"]) == (False, True)


@pytest.mark.parametrize("final", [False, True])
def test_a_rollback_can_tell_whether_finalize_has_run(case: Case, final: bool) -> None:
    case.raw["raft_state"] = RaftState(final, 60, False, 1)._asdict()
    assert case.profile()["final"] is final
    case.raw["can_follow"] = False
    assert case.profile()["final"] is False


@pytest.mark.parametrize("text", [b"raft: [", b"\xff", b"raft: {enable: true}\n"])
def test_unusable_raft_file_has_no_membership(case: Case, text: bytes) -> None:
    case.raw["raft_yaml"] = base64.b64encode(text).decode()
    assert case.profile()["membership"] == {}


@pytest.mark.parametrize(
    ("state", "restart", "expected"),
    [
        pytest.param("active", "", 175, id="runs-with-its-file"),
        pytest.param("active", "its file changed since the start", 2000, id="was-started-with-an-earlier-one"),
        pytest.param("failed", "the unit is failed", 175, id="does-not-run"),
    ],
)
def test_lease_of_a_running_node_is_never_underestimated(case: Case, state: str, restart: str, expected: float) -> None:
    text = b"raft: {heartbeat_timeout: 2s, leader_lease_timeout: 175ms}\n"
    case.raw.update(raft_yaml=base64.b64encode(text).decode(), restart=restart)
    case.raw["properties"]["ActiveState"] = state
    assert case.profile()["lease_ms"] == expected


def test_a_host_that_is_no_member_has_no_lease(case: Case) -> None:
    assert (case.profile()["lease_ms"], case.profile()["heartbeat_ms"]) == (0, 0)


def test_profile_has_the_discovered_facts(case: Case) -> None:
    profile = case.profile()
    assert profile["application_flags"] == ["--kv-endpoint=0.0.0.0:1"]
    assert profile["passphrase_file"] == "/etc/pass"
    assert profile["rpc_address"] == "127.0.0.1:7331"
    assert (profile["block_time_s"], profile["scrape_interval_s"]) == (0.5, 1.0)
    assert profile["db_path"] == "/srv/n/data"
    assert profile["ports"] == {"p2p": 7676, "rpc": 7331, "raft": None}
    assert profile["signer"] == {"type": "file", "path": "/srv/n/config/signer.json", "address": ADDRESS, "kms": None}
    assert profile["environment_files"] == ["-/etc/default/chain"]
    assert profile["timeout_stop_s"] == 90.0
    assert profile["effective"]["node.block_time"] == {"value": "500ms", "origin": "yaml"}


@pytest.mark.parametrize("uid", [0, 61001, None])
def test_the_binary_is_not_run_if_the_node_has_another_account_than_its_unit(case: Case, uid: int | None) -> None:
    assert case.reading().request()["settings"]
    case.raw["account"].update(user="chain", uid=61000)
    case.raw["process"]["uid"] = uid
    request = case.reading().request()
    assert (request["user"], request["settings"]) == ("chain", False)
    case.raw["process"] = None
    assert case.reading().request()["user"] == "chain"


def test_url_credentials_are_only_in_the_material(case: Case) -> None:
    url = "https://account:canary@10.0.0.9:26658/"
    case.yaml = case.yaml.replace("http://da", url)
    case.arguments += [f"--evnode.instrumentation.tracing_endpoint={url}", "--evm.eth-url", url]
    case.raw["unit_settings"]["environment"].append(f"DB_URL={url}")
    reading = case.reading()
    profile = checked_profile(reading, complete(Probed, case.probed))
    assert "canary" not in json.dumps(profile)
    material = reading.secret_config()
    assert f"DB_URL={url}" in material["environment"]
    assert url in base64.b64decode(material["base"]).decode()
    assert "secret-on-command-line" in {problem["id"] for problem in profile["problems"]}


def test_secrets_are_only_in_the_material(case: Case) -> None:
    case.arguments.append("--evnode.da.auth_token=hush")
    reading = case.reading()
    assert "hush" not in json.dumps(checked_profile(reading, complete(Probed, case.probed)))
    material = reading.secret_config()
    assert json.loads(base64.b64decode(material["arguments"])) == case.arguments
    assert base64.b64decode(material["base"]).decode() == YAML
    assert material["environment"] == ["A=1", "API_TOKEN=hush"]


def test_a_relative_signer_path_starts_at_the_working_directory(case: Case) -> None:
    case.yaml = YAML.replace("/srv/n/config}", "n/keys/signer.json}")
    case.raw["working_directory"] = "/srv"
    assert case.reading().request()["signer_file"] == "/srv/n/keys/signer.json"


@pytest.mark.parametrize("path", ["/etc/systemd/system/x.service.d", "../../etc", "/srv/n2"])
def test_a_path_that_only_the_account_chose_stays_in_its_home(case: Case, path: str) -> None:
    case.yaml = YAML.replace("/srv/n/config}", f"{path}}}\ndb_path: {path}")
    profile = case.profile()
    assert (profile["signer"]["path"], profile["db_path"]) == (None, "/srv/n/data")
    assert {problem["id"] for problem in profile["problems"]} >= {"path-outside-home"}
    case.overrides = {"signer_path": "/srv/keys"}
    assert case.profile()["signer"]["path"] == "/srv/keys/signer.json"
    case.overrides = {}
    case.yaml_facts["by_root"] = True
    assert case.profile()["signer"]["path"].endswith("/signer.json")
    assert "path-outside-home" not in case.problems()


def test_a_store_outside_the_home_is_confirmed_by_its_path(case: Case) -> None:
    case.yaml = YAML + "db_path: /data/chain\n"
    assert set(case.problems()) == {"path-outside-home"}
    assert "add db_path: /data/chain to evnode_overrides" in case.problems()["path-outside-home"]["remedy"]
    case.overrides = {"db_path": "/data/chain/"}
    assert case.problems() == {}
    assert case.profile()["db_path"] == "/data/chain"
    case.overrides = {"db_path": "/data"}
    assert set(case.problems()) == {"path-outside-home", "bad-setting"}


@pytest.mark.parametrize("path", ["/etc/x/*.env", "-/etc/chain[12]", "/etc/chain?", "default/chain"])
def test_environment_file_pattern_or_relative_path_is_a_problem(case: Case, path: str) -> None:
    case.raw["unit_settings"]["environment_files"] = [path]
    problems = case.problems()
    assert set(problems) == {"environment-file-pattern"}
    assert path.lstrip("-") in problems["environment-file-pattern"]["found"]


@pytest.mark.parametrize(
    ("prefix", "present", "expected_problems"),
    [("", False, {"environment-file-missing"}), ("-", False, set()), ("", True, set())],
)
def test_missing_environment_file(case: Case, prefix: str, present: bool, expected_problems: set[str]) -> None:
    case.raw["unit_settings"]["environment_files"] = [f"{prefix}/etc/default/chain"]
    assert case.reading().request()["paths"]["/etc/default/chain"] == "/etc/default/chain"
    case.probed["paths"]["/etc/default/chain"] = {"present": present, "readable": present, "open": False}
    assert set(case.problems()) == expected_problems


def test_overrides_win(case: Case) -> None:
    case.overrides = {"signer_path": "/k", "rpc_address": "127.0.0.1:9", "passphrase_file": "/p", "jwt_file": "/j"}
    request = case.reading().request()
    assert request["signer_file"] == "/k/signer.json"
    assert request["rpc_address"] == "127.0.0.1:9"
    assert (request["paths"]["passphrase_file"], request["paths"]["jwt_file"]) == ("/p", "/j")


@pytest.mark.parametrize(
    ("old", "new", "problem"),
    [
        ("namespace: lab, ", "", "namespace-missing"),
        ("namespace: lab", "namespace: other", "namespace-differs"),
        ("namespace: lab", "namespace: lab, namespace: lab", "yaml-broken"),
        ("block_time: 500ms", "block_time: 500ms, catchup_timeout: 3s", "catchup-timeout"),
        ("block_time: 500ms", "block_time: 500ms, promotable: true", "promotable"),
        ("block_time: 500ms", "block_time: 500ms, based_sequencer: true", "based-sequencer"),
        ("block_time: 500ms", "block_time: 500ms, light: true", "light-node"),
        ("block_time: 500ms", "block_time: 5m, lazy_mode: true", "lazy-interval"),
        ("block_time: 500ms", "block_time: 500", "bad_setting_absent"),
        ("block_time: 500ms", "block_time: fast", "bad-setting"),
        ("signer:", 'p2p: {listen_address: "/ip4/0.0.0.0/tcp/1\\nUser=root"}\nsigner:', "bad-setting"),
        ("aggregator: true", "aggregator: false", "not-aggregator"),
        ('address: "http://da", ', "", "da-address-missing"),
        ("signer:", "raft: {enable: true}\nsigner:", "raft-already-on"),
        ("signer:", 'p2p: {listen_address: "/ip4/127.0.0.1/tcp/1"}\nsigner:', "p2p-on-loopback"),
    ],
)
def test_problems_in_the_settings(case: Case, old: str, new: str, problem: str) -> None:
    assert old in YAML
    case.yaml = YAML.replace(old, new)
    if problem == "bad_setting_absent":
        # A bare number counts nanoseconds, and is a duration.
        assert case.profile()["block_time_s"] == pytest.approx(5e-7)
    else:
        assert problem in case.problems()


@pytest.mark.parametrize(
    ("where", "value", "problem"),
    [
        ("raw.properties.LoadState", "not-found", "unit-missing"),
        ("raw.process", None, "unit-inactive"),
        ("raw.member_links", ["/srv/node/data"], "restored-home"),
        ("raw.properties.NeedDaemonReload", True, "unit-not-loaded"),
        ("raw.unit_settings.flags", ["privileged"], "exec-prefix"),
        ("raw.unit_settings.commands", 2, "several-commands"),
        ("raw.unit_settings.exposed_unit_files", ["/home/chain/chain.service belongs to chain"], "unit-file-writable"),
        ("raw.properties.LimitNOFILE", 1024, "few-open-files"),
        ("raw.process.confined", "/usr/bin/node (enforce)", "confined"),
        ("raw.unit_settings.exec_start", ["/opt/node", "start"], "unit-changed"),
        ("raw.unit_settings.db_path", "/other", "unit-changed"),
        ("raw.process.uid", 0, "other-account"),
        ("raw.process.exe_deleted", True, "binary-replaced"),
        ("probed.running_sha256", "cc", "binary-replaced"),
        ("yaml_facts.changed", 2000.0, "yaml-newer"),
        ("yaml_facts.readable", False, "yaml-unreadable"),
        ("yaml_facts.present", False, "yaml-missing"),
        ("probed.genesis", None, "genesis-missing"),
        ("probed.peer_id", None, "node-key-missing"),
        ("probed.binary_sha256", None, "binary-missing"),
        ("probed.binary_executable", False, "binary-not-executable"),
        ("probed.paths.signer.open", True, "secret-file-open"),
        ("probed.signer.present", False, "signer-missing"),
        ("probed.signer.address", "b3RoZXI=", "signer-not-proposer"),
        ("probed.node.next_proposer", "b3RoZXI=", "signer-not-proposer"),
        ("probed.paths.passphrase_file.present", False, "passphrase-file-missing"),
        ("probed.paths.passphrase_file.readable", False, "passphrase-file-unreadable"),
    ],
)
def test_problems_on_the_host(case: Case, where: str, value: t.Any, problem: str) -> None:
    head, *path = where.split(".")
    parent = getattr(case, head)
    for key in path[:-1]:
        parent = parent[key]
    parent[path[-1]] = value
    found = case.problems()
    assert problem in found
    assert found[problem]["remedy"]


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (["start", "--home=/srv/n"], "passphrase-file-missing"),
        (["version"], "not-evnode"),
        (["start", "--evnode.p2p.peers=a", "--evnode.p2p.peers=b"], "duplicate-flag"),
        (["start", "--evnode.da.auth_token=hush"], "secret-on-command-line"),
        (["start", "--evnode.raft.enable=yes"], "bad-flag"),
    ],
)
def test_problems_on_the_command_line(case: Case, arguments: list[str], problem: str) -> None:
    case.arguments = arguments
    found = case.problems()
    assert problem in found
    assert "hush" not in json.dumps(found)


def test_file_within_the_clock_tolerance_is_not_newer_than_the_process(case: Case) -> None:
    case.yaml_facts["changed"] = 1001.0
    assert case.problems() == {}


@pytest.mark.parametrize("named", ["/usr/local/bin/start.sh", "/bin/sh", ""])
def test_other_binary_than_the_units_is_the_only_problem_reported(case: Case, named: str) -> None:
    case.raw["binary"] = named
    case.arguments = ["-c", "exec /opt/node start"]
    case.probed["binary_sha256"] = "cc"
    (problem,) = case.problems().values()
    assert problem["id"] == "other-program" and "the running binary is /opt/node" in problem["found"]


@pytest.mark.parametrize(
    ("facts", "log_level", "remedy"),
    [
        ({}, "info", None),
        ({"stays": True}, "info", None),
        ({"stays": True}, "warn", "add exec before the node's command in /opt/run.sh, and restart"),
        ({"binary_by_root": False}, "info", "if this path is correct, add binary: /opt/node"),
        ({"problem": ["also runs geth", "give geth a unit of its own"]}, "info", "give geth a unit of its own"),
    ],
)
def test_start_script_is_bypassed_if_that_is_safe(
    case: Case, facts: dict[str, t.Any], log_level: str, remedy: str | None
) -> None:
    case.yaml += f"log: {{level: {log_level}}}\n"
    wrapper = {
        "command": "/opt/run.sh",
        "stays": False,
        "directory_by_root": True,
        "binary_by_root": True,
        "problem": None,
    }
    case.raw["wrapper"] = {**wrapper, **facts}
    problems = case.problems()
    assert [problem["remedy"][: len(remedy or "")] for problem in problems.values()] == ([remedy] if remedy else [])


def test_the_operator_is_not_told_to_confirm_a_binary_whose_path_is_a_template(case: Case) -> None:
    case.raw["binary"] = "/home/chain/{{ 6 * 7 }}/node"
    case.raw["wrapper"] = {"command": "/opt/run.sh", "stays": False, "problem": None}
    case.raw["wrapper"].update(directory_by_root=True, binary_by_root=False)
    remedies = " ".join(problem["remedy"] for problem in case.problems().values())
    assert "move the binary" in remedies and "{{" not in remedies


def test_binary_chosen_by_the_account_is_accepted_once_the_operator_confirms_it(case: Case) -> None:
    case.raw["wrapper"] = {
        "command": "/opt/run.sh",
        "stays": False,
        "directory_by_root": True,
        "binary_by_root": False,
        "problem": None,
    }
    assert set(case.problems()) == {"started-by-script"}
    with pytest.raises(HaError, match=r"starts /opt/node, a path that .* may have chosen"):
        case.reading().secret_config()  # a run may skip preflight
    case.overrides["binary"] = "/opt/node"
    assert case.problems() == {}
    assert case.reading().secret_config()["arguments"]


def test_ev_abci_chain_is_the_only_problem_reported(case: Case) -> None:
    assert case.reading().request()["paths"]["cometbft_key"] == "/srv/n/config/priv_validator_key.json"
    case.probed["paths"]["cometbft_key"] = {"present": True, "readable": True, "open": False}
    assert case.problems() == {}  # a file of that name beside an ev-node signer
    case.probed.update(signer={"present": False, "address": None}, peer_id=None, binary_settings={})
    (problem,) = case.problems().values()
    assert problem["id"] == "ev-abci" and "a second node cannot use it" in problem["remedy"]


def test_binary_behind_a_symlink_is_the_same_binary(case: Case) -> None:
    case.raw["process"]["exe"] = "/opt/node-1.1.1"
    assert case.problems() == {}


def test_unreadable_environment_file_is_reported_instead_of_a_changed_unit(case: Case) -> None:
    exposed = {
        "path": "/srv/n/env",
        "exposed_path": "/srv/n",
        "reason": "/srv/n belongs to user chain",
        "remedy": "chown",
    }
    declared = case.raw["unit_settings"]
    declared.update(exec_start=["/opt/node", "start"], exposed_files=[{**exposed, "unread": "Permission denied"}])
    (problem,) = case.problems().values()
    assert problem["id"] == "environment-file-unread"
    assert "/srv/n belongs to user chain, so /srv/n/env is read as chain" in problem["found"]


@pytest.mark.parametrize(
    ("exposed_path", "remedy"), [("/srv/n/env", "run chown -h root /srv/n/env,"), ("/srv/n", "move /srv/n/env ")]
)
def test_file_that_lets_the_account_become_root_is_reported_with_the_command(
    case: Case, exposed_path: str, remedy: str
) -> None:
    exposed = {"path": "/srv/n/env", "exposed_path": exposed_path, "reason": f"{exposed_path} belongs to user chain"}
    exposed |= {"remedy": f"chown -h root {exposed_path}", "commands": ["ExecStartPre=/bin/a", "ExecStop=/bin/b"]}
    case.raw["unit_settings"]["exposed_root_commands"] = [exposed]
    (problem,) = case.problems().values()
    assert problem["id"] == "root-command-exposed"
    assert "ExecStartPre=/bin/a and ExecStop=/bin/b as root with the contents of /srv/n/env" in problem["found"]
    assert problem["remedy"].startswith(remedy)


def test_an_armed_unit_is_not_compared_with_the_original_command(case: Case) -> None:
    case.raw.update(managed=True, mode="raft")
    case.raw["process"]["argv"] = ["/opt/node", "start", "--evnode.raft.enable=true"]
    assert case.problems() == {}


def test_infinite_limits(case: Case) -> None:
    case.raw["properties"].update(TimeoutStopUSec=2**64 - 1, LimitNOFILE=2**64 - 1)
    profile = case.profile()
    assert (profile["timeout_stop_s"], profile["limit_nofile"], profile["problems"]) == (None, "infinity", [])


@pytest.mark.parametrize("mode", ["follower", "raft"])
def test_joiner_is_not_checked_as_a_sequencer(case: Case, mode: str) -> None:
    case.raw.update(managed=True, mode=mode)
    case.yaml = YAML.replace("aggregator: true", "aggregator: false" if mode == "follower" else "aggregator: true")
    case.yaml += f"raft: {{enable: {'true' if mode == 'raft' else 'false'}}}\n"
    if mode == "follower":
        case.arguments = ["start", "--home=/srv/n"]
    assert case.problems() == {}


def test_unresponsive_node_is_a_problem(case: Case) -> None:
    case.probed["node"] = {"height": None, "reason": "127.0.0.1:7331 gave no answer within 3 s"}
    (problem,) = case.problems().values()
    assert problem["id"] == "rpc-silent"
    assert "gave no answer within 3 s" in problem["found"]


@pytest.mark.parametrize(("age", "stalls"), [(9.9, False), (10.5, True), (None, True)])
def test_a_chain_without_new_blocks(case: Case, age: float | None, stalls: bool) -> None:
    case.probed["node"]["age_s"] = age
    assert set(case.problems()) == ({"chain-stalled"} if stalls else set())


def test_a_lazy_chain_may_be_silent_for_some_intervals(case: Case) -> None:
    case.yaml = case.yaml.replace("node: {", "node: {lazy_mode: true, lazy_block_interval: 60s, ", 1)
    assert case.reading().request()["stale_s"] == 300
    case.probed["node"].update(age_s=200.0, interval_s=60.0)
    assert case.problems() == {}


def test_a_chain_that_is_slower_than_its_block_time(case: Case) -> None:
    case.probed["node"]["interval_s"] = 0.8
    assert (
        case.problems()["block-time-missed"]["found"] == "Blocks are produced every 0.8 s, but the block time is 0.5 s"
    )


def test_binary_without_raft_settings(case: Case) -> None:
    case.probed["binary_settings"].pop("raft.snap_count")
    assert "does not list the Raft settings raft.snap_count" in case.problems()["binary-without-raft"]["found"]
    case.probed["binary_settings"] = None
    assert case.problems() == {}


def test_a_chain_without_an_execution_client(case: Case) -> None:
    assert case.profile()["execution"] is None


def test_the_execution_client_is_read_from_the_flags(case: Case) -> None:
    case.arguments += ["--evm.jwt-secret-file", "/etc/jwt", "--evm.engine-url=http://127.0.0.1:9551"]
    case.raw["process"]["argv"] = ["/opt/node", *case.arguments]
    case.raw["unit_settings"]["exec_start"] = ["/opt/node", *case.arguments]
    assert case.profile()["execution"] == {
        "eth_url": "http://localhost:8545",
        "engine_url": "http://127.0.0.1:9551",
        "genesis_hash": None,
        "fee_recipient": None,
    }


@pytest.mark.parametrize(
    ("flag", "ports"),
    [
        ("node.readiness_window_seconds=9", [9090]),
        ("node.lazy_mode=true", [9090]),
        ("node.block_time=6s", [9090]),
        ("instrumentation.prometheus_listen_addr=0.0.0.0:9090", [26660]),
    ],
    ids=["quick", "lazy", "slow", "metrics"],
)
def test_client_ports_are_the_open_ports_other_than_the_nodes_own(case: Case, flag: str, ports: list[int]) -> None:
    case.raw["process"]["open_ports"] = [7676, 9090, 26660]
    case.arguments.append(f"--evnode.{flag}")
    assert case.profile()["client_ports"] == ports


def test_flag_with_a_control_character_is_reported(case: Case) -> None:
    case.arguments.append("--motto=a\nb")
    assert "control character" in case.problems()["bad-flag"]["found"]


@pytest.mark.parametrize(
    ("output", "error", "flag", "is_logged"),
    [
        ("journal", "inherit", "log.level=info", True),
        ("journal", "inherit", "log.level=warn", False),
        ("append", "inherit", "log.level=info", False),
        ("journal", "file", "log.format=json", False),
    ],
)
def test_whether_the_journal_has_the_blocks(case: Case, output: str, error: str, flag: str, is_logged: bool) -> None:
    case.raw["properties"].update(StandardOutput=output, StandardError=error)
    case.arguments.append(f"--evnode.{flag}")
    assert case.profile()["logs_blocks"] is is_logged
