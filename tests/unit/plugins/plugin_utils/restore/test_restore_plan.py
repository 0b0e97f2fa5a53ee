# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore takes nothing unchecked from a manifest, and produces blocks only at a confirmed height."""

from __future__ import annotations

import base64
import hashlib
import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import restore_checks
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.manifest import BackupError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore import gate
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.inputs import require_inputs
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.plan import Restore, build_restore
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.source import (
    confirmed_overrides,
    from_backup,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import request
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.settings import Settings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.vault import Hider
from tests.unit.plugins.plugin_utils.config.test_signer_file import PUBLIC_KEY, key_file

HOME = "/home/chain/.node"
ADDRESS = base64.b64encode(hashlib.sha256(bytes(32)).digest()).decode()
GENESIS = json.dumps({"chain_id": "test", "proposer_address": ADDRESS}).encode()
YAML = b"""\
db_path: /home/chain/.node/data.store
da: {address: "http://127.0.0.1:7980", namespace: test, auth_token: "<hidden>"}
p2p: {peers: "/ip4/127.0.0.12/tcp/7676/p2p/member,/ip4/127.0.0.20/tcp/7676/p2p/full"}
raft: {enable: true, node_id: c-2, raft_addr: "127.0.0.13:5002", peers: "b-2@127.0.0.12:5002"}
rpc: {address: "127.0.0.13:7331"}
"""
NODE = {
    "user": "chain", "group": "chain", "home": HOME, "db_path": f"{HOME}/data", "binary": "/usr/local/bin/node",
    "binary_sha256": hashlib.sha256(b"binary").hexdigest(), "genesis_sha256": hashlib.sha256(GENESIS).hexdigest(),
    "signer": {"type": "file", "path": f"{HOME}/config/signer.json"}, "passphrase_file": f"{HOME}/passphrase",
    "jwt_file": None, "working_directory": "/", "environment": [], "environment_files": [], "after": [],
    "member_environment_files": [], "limit_nofile": "65536", "timeout_stop_s": 90.0, "longest_interval_s": 1.0,
}  # fmt: skip
MANIFEST = {
    "format": 1, "chain_id": "test", "height": 8, "hash": "ab" * 32, "next_proposer": None, "cluster": 2,
    "unit": "ev-node", "execution_client": None, "required_secrets": ["passphrase", "signer.json"], "file_count": 4,
    "command_line": ["/usr/local/bin/node", "start", "--evnode.raft.enable=true", "--listen", "127.0.0.13:9090"],
}  # fmt: skip


def inventory_of(surveys: t.Any = None, **settings: object) -> Run:
    hosts = {
        name: {"evnode_address": "127.0.0.11", "restore_survey": survey, **settings}
        for name, survey in (surveys or {"a": {}}).items()
    }
    return Run({"groups": {"evnode_members": list(hosts), "evnode_sequencer": ["a"]}, "hostvars": hosts})


def signer_file(public_key: bytes) -> str:
    return json.dumps({"pub_key": base64.b64encode(public_key).decode()})


@pytest.fixture
def build(tmp_path: Path) -> t.Callable[..., Restore]:
    for name, text in {"node": "binary", "passphrase": "secret", "signer.json": signer_file(bytes(32))}.items():
        (tmp_path / name).write_text(text)

    def run(node: t.Any = None, manifest: t.Any = None, secrets: t.Any = None, **settings: t.Any) -> Restore:
        content = json.dumps({**MANIFEST, "node": {**NODE, **(node or {})}, **(manifest or {})}).encode()
        files = {"manifest.json": content, "config/genesis.json": GENESIS, "config/evnode.yaml": YAML}
        files.update({f"secrets/{name}": data for name, data in (secrets or {}).items()})
        defaults = {
            "evnode_program": str(tmp_path / "node"),
            "evnode_restore_secrets": str(tmp_path),
            "evnode_restore_sha256": "none",
            "evnode_config_overrides": {"da.auth_token": "token", "raft.trailing_logs": 5},
        }
        source = from_backup("id", files, "ev-node", confirmed_overrides(inventory_of(**settings)))
        restore = build_restore(inventory_of(**{**defaults, **settings}), source)
        require_inputs(source, restore.missing)
        return restore

    return run


def contents(restore: Restore) -> dict[str, str]:
    return {str(file["path"]): base64.b64decode(str(file["content"])).decode() for file in restore.files}


def test_the_configuration_is_the_members_without_its_cluster(build: t.Callable[..., Restore]) -> None:
    restore = build()
    files = contents(restore)
    follower, single = (files[f"/etc/evnode-ha/ev-node/{mode}/args.env"] for mode in ("follower", "single"))
    assert "aggregator=false" in follower and "passphrase" not in follower
    assert "aggregator=true" in single and "raft.enable=false" in single and "--listen 127.0.0.11:9090" in single
    yaml = files["/etc/evnode-ha/ev-node/single/evnode.yaml"]
    assert "auth_token: token" in yaml and "p2p/full" in yaml
    assert "127.0.0.12" not in yaml and "127.0.0.13" not in yaml and "trailing_logs" not in yaml
    assert restore.plan.raft_dir == f"{HOME}/raft-3"
    assert restore.plan.old_members == {"c-2": "127.0.0.13:5002", "b-2": "127.0.0.12:5002"}


def test_the_restored_sequencer_does_not_poll(build: t.Callable[..., Restore]) -> None:
    restore = build(secrets={"evnode.yaml": b"da: {namespace: n, address: 'http://evnode-poll@127.0.0.1:7980'}"})
    assert "http://127.0.0.1:7980" in contents(restore)["/etc/evnode-ha/ev-node/single/evnode.yaml"]


def test_environment_files_are_written_only_to_the_collections_directory(
    build: t.Callable[..., Restore], tmp_path: Path
) -> None:
    (tmp_path / "etc-cron.d-job").write_text("A=1")
    restore = build(dict.fromkeys(("environment_files", "member_environment_files"), ("-/etc/cron.d/job",)))
    moved = "/etc/evnode-ha/ev-node/environment/etc-cron.d-job"
    assert contents(restore)[moved] == "A=1" and "/etc/cron.d/job" not in contents(restore)
    assert restore.plan.node["member_environment_files"] == [f"-{moved}"]


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ({"manifest": {"format": 2}}, "later version"),
        ({"manifest": {"node": []}}, "node.user .* invalid"),
        ({"manifest": {"height": "8"}}, "height .* invalid"),
        ({"manifest": {"unit": "other"}}, "Correct evnode_service"),
        ({"manifest": {"required_secrets": ["../key"]}}, "required_secrets .* invalid"),
        ({"manifest": {"command_line": ["node", "start", "--api-key=<hidden>"]}}, "evnode_application_flags"),
        ({"node": {"home": "/$HOME/sub"}}, "node.home .* invalid"),
        ({"node": {"jwt_file": HOME + "/{{ 1 }}"}}, "node.jwt_file .* invalid"),
        ({"node": {"binary": f"{HOME}/data/node"}}, "would overwrite the binary"),
        ({"node": {"binary": f"{HOME}/data.store/node"}}, "would overwrite the binary"),
        ({"node": {"binary": f"{HOME}/node", "jwt_file": f"{HOME}/evnode-libs/a.so"}}, "would overwrite the binary"),
        (
            {
                "node": {"signer": {"type": "kms", "path": None}},
                "manifest": {"required_secrets": []},
                "evnode_restore_sha256": "id",
            },
            "sets signer_path to",
        ),
        ({"manifest": {"command_line": ["node", "start", "--evm.jwt-secret-file=/etc/a"]}}, "sets jwt_file to /etc/a"),
        ({"evnode_restore_sha256": "0" * 64}, "but evnode_restore_sha256 is"),
        ({"evnode_restore_sha256": ""}, "the checksum that the backup run printed, in evnode_restore_sha256"),
        ({"evnode_program": "", "evnode_restore_sha256": "id"}, "the node binary in evnode_program"),
        ({"node": {"user": "-o"}}, "node.user .* invalid"),
        ({"node": {"db_path": f"{HOME}/../../other"}}, "node.db_path .* invalid"),
        ({"node": {"home": "relative"}}, "node.home .* invalid"),
        ({"node": {"genesis_sha256": "0" * 64}}, "not the genesis of its blocks"),
        ({"node": {"passphrase_file": "/etc/profile.d/a.sh"}}, "evnode_overrides: passphrase_file: /etc/profile.d"),
        ({"node": {"binary": "/etc/cron.daily/node"}}, "evnode_overrides: binary: "),
        ({"node": {"user": "other"}}, "evnode_overrides: home: "),
        ({"node": {"binary_sha256": "0" * 64}}, "not the binary that wrote the backup"),
        ({"evnode_program_sha256": "0" * 64}, "but evnode_program_sha256 is"),
        ({"evnode_overrides": {"home": "/srv/node"}}, "keeps the accounts and paths"),
        ({"evnode_restore_secrets": ""}, "evnode_restore_secrets, with passphrase; signer.json"),
        ({"evnode_config_overrides": {}}, "da.auth_token in evnode_config_overrides"),
    ],
)
def test_bad_input_is_refused(build: t.Callable[..., Restore], case: dict[str, t.Any], message: str) -> None:
    with pytest.raises(BackupError, match=message):
        build(**case)


def test_the_operator_can_confirm_a_path_and_another_binary(build: t.Callable[..., Restore]) -> None:
    path = {"passphrase_file": "/etc/node/passphrase"}
    restore = build(
        {**path, "binary_sha256": "0" * 64}, evnode_overrides=path, evnode_program_sha256=NODE["binary_sha256"]
    )
    assert contents(restore)["/etc/node/passphrase"] == "secret"
    assert restore.plan.node["binary_sha256"] == NODE["binary_sha256"]


def test_the_key_of_another_chain_is_refused(build: t.Callable[..., Restore], tmp_path: Path) -> None:
    (tmp_path / "signer.json").write_text(signer_file(b"k" * 32))
    with pytest.raises(BackupError, match="of another chain"):
        build()
    rotated = base64.b64encode(hashlib.sha256(b"k" * 32).digest()).decode()
    assert build(manifest={"next_proposer": rotated}).signer_address == rotated


BLANK = {"mode": "absent", "producers": []}


@pytest.mark.parametrize(
    ("survey", "message"),
    [
        (BLANK, None),
        ({"unreachable": True}, None),
        ({**BLANK, "mode": "follower"}, None),
        ({**BLANK, "mode": "raft"}, "b still belongs to the cluster"),
        ({**BLANK, "mode": "lost"}, "b still belongs to the cluster"),
        ({**BLANK, "mode": "single"}, "b has a node that can produce blocks"),
        ({**BLANK, "mode": "unmanaged"}, "b has a node that can produce blocks"),
        ({**BLANK, "producers": ["process 7"]}, "process 7"),
        ({"failed": True, "msg": "no sudo"}, "Cannot tell whether b runs a node"),
    ],
)
def test_another_node_prevents_a_restore(survey: t.Any, message: str | None) -> None:
    inventory = inventory_of({"a": BLANK, "b": survey})
    if message is None:
        gate.refuse_other_nodes(inventory)
    else:
        with pytest.raises(BackupError, match=message):
            gate.refuse_other_nodes(inventory)


SCAN = {"next_height": 51, "highest_block": 20, "head": 50, "error": None, "unreadable_blobs": 0, "found_at": 40}
IGNORED = {"evnode_restore_accept_fork": ["header_99_at_7"]}
BOTH = {"evnode_restore_accept_fork": ["da", "full_nodes"]}


def full_nodes(*heights: int | None) -> dict[str, object]:
    return {"full_nodes": [{"address": "full:7331", "height": height, "error": None} for height in heights]}


@pytest.mark.parametrize(
    ("found", "settings", "message"),
    [
        ({}, {}, None),
        (full_nodes(None, 19), {}, None),
        ({}, {"evnode_restore_height": 0}, "^Confirmation required.* -e evnode_restore_height=20 "),
        ({}, {"evnode_restore_height": 19}, "at height 20, not at 19"),
        ({}, {"evnode_restore_old_hosts_destroyed": False}, "Confirmation required"),
        (full_nodes(20, 21), BOTH, "full:7331 is at height 21"),
        ({"next_proposer": "other"}, BOTH, "needs the proposer"),
        (full_nodes(None), {"evnode_restore_accept_fork": ["da"]}, "accept_fork=full_nodes"),
        ({"da": {**SCAN, "highest_block": 21}}, {"evnode_restore_accept_fork": ["full_nodes"]}, "block 21.*fork=da"),
        ({"da": {**SCAN, "next_height": 50}}, {}, "accept_fork=da"),
        ({"da": {**SCAN, "highest_block": 21}}, {}, "block 21 at DA height 40.*fork=header_21_at_40 "),
        ({"da": {**SCAN, "highest_block": 21}}, IGNORED, "fork=header_99_at_7,header_21_at_40 "),
        ({"da": {**SCAN, "highest_block": 21}}, {"evnode_restore_accept_fork": ["da"]}, None),
        ({"da": {**SCAN, "error": "refused"}}, IGNORED, "was not read"),
        (full_nodes(), IGNORED, "fork=header_99_at_7,full_nodes"),
        ({}, IGNORED, None),
        ({"da": {**SCAN, "head": None, "error": "refused"}, **full_nodes()}, {}, "accept_fork=da,full_nodes"),
        ({"da": {**SCAN, "head": None, "error": "refused"}, **full_nodes()}, BOTH, None),
        (full_nodes(), {**BOTH, "evnode_restore_height": 0}, "Confirmation required"),
    ],
)
def test_block_production_needs_evidence_and_confirmation(found: t.Any, settings: t.Any, message: str | None) -> None:
    sync: t.Any = {"height": 20, "hash": None, "next_proposer": ADDRESS, "da": SCAN, **full_nodes(20), **found}
    inventory = inventory_of(**{"evnode_restore_height": 20, "evnode_restore_old_hosts_destroyed": True, **settings})
    if message is None:
        gate.require_confirmation(inventory, sync, ADDRESS)
    else:
        with pytest.raises(BackupError, match=message):
            gate.require_confirmation(inventory, sync, ADDRESS)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"evnode_restore_from": "backup"}, "the absolute path of the backup"),
        ({"evnode_program": "node"}, "the node binary"),
        ({"evnode_program": "http://127.0.0.1/node"}, "a URL with evnode_program_sha256"),
        ({"evnode_restore_secrets": __file__}, "a directory on the controller"),
        ({"evnode_restore_full_nodes": ["http://127.0.0.1:7331"]}, "RPC addresses such as"),
    ],
)
def test_an_incomplete_request_contacts_no_host(settings: dict[str, object], message: str) -> None:
    host = {"evnode_restore_from": "/backup", "evnode_program": __file__, **settings}
    groups = {"evnode_members": ["a"], "evnode_sequencer": ["a"]}
    with pytest.raises(HaError, match=message):
        request(Run({"groups": groups, "hostvars": {"a": host}, "ansible_run_tags": ["restore"]}))


def test_a_vaulted_setting_stays_off_the_command_line(
    build: t.Callable[..., Restore], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Settings, "hide", Hider(["canary"]))
    manifest = {"command_line": ["node", "start", "--evnode.da.address=<hidden>"]}
    overrides = {"da.auth_token": "token", "da.address": "http://127.0.0.1:7980/canary"}
    files = contents(build(manifest=manifest, evnode_config_overrides=overrides))
    assert {Path(path).name for path, text in files.items() if "canary" in text} == {"evnode.yaml", "node.json"}


@pytest.mark.parametrize("name", ["variables.env", "etc-node"])
def test_variables_that_load_code_need_the_operator(build: t.Callable[..., Restore], tmp_path: Path, name: str) -> None:
    node = dict.fromkeys(("environment_files", "member_environment_files"), ("-/etc/node",))
    secrets = {name: b"A=1\nLD_PRELOAD=/opt/a.so\n"}
    with pytest.raises(BackupError, match=f"{name} in the backup sets LD_PRELOAD"):
        build(node, secrets=secrets)
    build(node, secrets=secrets, evnode_restore_sha256="ID")
    (tmp_path / name).write_bytes(secrets[name])
    build(node, secrets=secrets)


@pytest.mark.parametrize("path", [f"{HOME}/jwt", "jwt"])
def test_the_jwt_secret_of_the_manifest_is_accepted(build: t.Callable[..., Restore], path: str) -> None:
    node = {"jwt_file": f"{HOME}/jwt", "working_directory": HOME}
    manifest = {"command_line": ["node", "start", "--evm.jwt-secret-file", path]}
    assert build(node, manifest, {"jwt": b"00"}).root_paths == []


def test_root_writes_only_at_confirmed_paths(build: t.Callable[..., Restore]) -> None:
    node = {"passphrase_file": "/etc/n/pass", "signer": {"type": "file", "path": "/etc/n/signer.json"}}
    restore = build(node, evnode_overrides={"passphrase_file": "/etc/n//pass", "signer_path": "/etc/n/"})
    assert sorted(restore.root_paths) == ["/etc/n/pass", "/etc/n/signer.json"]


@pytest.mark.parametrize("empty", ["", None])
def test_an_empty_override_confirms_nothing(build: t.Callable[..., Restore], empty: str | None) -> None:
    assert build(evnode_overrides={"user": empty}).plan.confirmed == []


def test_the_key_is_opened_before_anything_changes(build: t.Callable[..., Restore], tmp_path: Path) -> None:
    (tmp_path / "signer.json").unlink()
    manifest = {"next_proposer": base64.b64encode(hashlib.sha256(PUBLIC_KEY).digest()).decode()}
    secrets = {"signer.json": key_file(), "passphrase": b"old\n"}
    with pytest.raises(BackupError, match=r"from evnode_restore_secrets does not decrypt signer.json from the backup"):
        build(manifest=manifest, secrets=secrets)
    build(manifest=manifest, secrets=secrets, evnode_restore_secrets="")


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ({"secrets": {"variables.env": b"SHELLOPTS=xtrace\nPS4='$(id)'\n"}}, "sets SHELLOPTS"),
        ({"secrets": {"variables.env": b"AWS_CONFIG_FILE=data/aws\n"}}, "sets AWS_CONFIG_FILE"),
        ({"manifest": {"command_line": ["node", "start", "--evnode.signer.signer_type=kms"]}}, "another signer"),
        ({"manifest": {"command_line": ["node", "keys", "--a=b", "export"]}}, "does not start a node"),
        ({"node": {"db_path": f"{HOME}/.aws"}}, "evnode_overrides: db_path: "),
        ({"node": {"jwt_file": f"{HOME}/.ssh/authorized_keys"}, "secrets": {"jwt": b"k"}}, "overrides: jwt_file: "),
    ],
)
def test_a_backup_chooses_no_command_for_the_account_with_the_key(
    build: t.Callable[..., Restore], case: dict[str, t.Any], message: str
) -> None:
    with pytest.raises(BackupError, match=message):
        build(**case)


def test_a_variable_cannot_move_the_store(build: t.Callable[..., Restore]) -> None:
    files = contents(build(secrets={"variables.env": b"DB_PATH=/etc/other\n"}))
    assert all(f"--evnode.db_path={HOME}/data" in text for path, text in files.items() if path.endswith("args.env"))


def test_a_path_that_ansible_would_expand_is_refused_with_its_reason(build: t.Callable[..., Restore]) -> None:
    with pytest.raises(BackupError, match=r"node.passphrase_file .* contains '\$'"):
        build({"passphrase_file": f"{HOME}/pa$$"})


def test_the_da_layer_is_read_through_the_nodes_proxy(build: t.Callable[..., Restore]) -> None:
    node = dict.fromkeys(("environment_files", "member_environment_files"), ("/etc/node",))
    overrides = {"da.auth_token": "token", "da.address": "https://da.invalid"}
    restore = build(node, secrets={"etc-node": b"HTTPS_PROXY=127.0.0.1:3128\n"}, evnode_config_overrides=overrides)
    assert restore.plan.da["proxy"] == "http://127.0.0.1:3128"


KMS = {
    "node": {"signer": {"type": "kms", "path": None}, "passphrase_file": None},
    "manifest": {"required_secrets": [], "command_line": ["node", "start", "--evnode.signer.signer_type=kms"]},
    "evnode_restore_secrets": "",
}


@pytest.mark.parametrize(
    "text", [f"HOME={HOME}/data", "HOME=/home/chain\n HOME = data", "A=1\rHOME=data", 'HOME="/home/chain\n/data"']
)
def test_home_cannot_lead_a_kms_client_into_the_restored_data(build: t.Callable[..., Restore], text: str) -> None:
    secrets = {"variables.env": text.encode()}
    with pytest.raises(BackupError, match="sets HOME"):
        build(**KMS, secrets=secrets)
    build(**KMS, secrets=secrets, evnode_restore_sha256="id")
    build(secrets=secrets)


def test_the_usual_variables_of_a_kms_signer_are_accepted(build: t.Callable[..., Restore]) -> None:
    build(**KMS, secrets={"variables.env": b'HOME="/home/chain"\nAWS_REGION=eu\nDAEMON_HOME=/a\nDIR=$HOME/a\n'})


def test_a_backup_cannot_replace_the_operators_key_with_a_kms(build: t.Callable[..., Restore], tmp_path: Path) -> None:
    case = {**KMS, "evnode_restore_secrets": str(tmp_path)}
    with pytest.raises(BackupError, match="uses no key file"):
        build(**case)
    build(**case, evnode_restore_sha256="id")


@pytest.mark.parametrize("path", ["/signer.json", "-/passphrase", f"{HOME}/passphrase"])
def test_a_key_is_not_loaded_as_an_environment_file(build: t.Callable[..., Restore], path: str) -> None:
    with pytest.raises(BackupError, match="as an environment file"):
        build(dict.fromkeys(("environment_files", "member_environment_files"), (path,)))


def test_a_group_with_privileges_needs_the_operator(build: t.Callable[..., Restore]) -> None:
    group = {"group": "docker"}
    with pytest.raises(BackupError, match="add group: docker to evnode_overrides"):
        build(group)
    build(group, evnode_overrides=group)
    build(group, evnode_restore_sha256="id")


def test_the_binary_hides_no_command_of_the_host(
    build: t.Callable[..., Restore], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "tar").write_text("binary")
    monkeypatch.setattr(restore_checks.systemd, "show", lambda *_arguments: {"LoadState": "not-found"})
    monkeypatch.setattr(restore_checks, "_entries", lambda *_arguments: [])
    binary = {"binary": "/usr/local/bin/tar"}
    with pytest.raises(BackupError, match="add binary: /usr/local/bin/tar to evnode_overrides"):
        restore_checks._require_blank_host(build(binary).plan)
    for restore in (
        build(binary, evnode_program=str(tmp_path / "tar")),
        build({"binary": "/usr/local/bin/chain-node"}),
        build({"binary": f"{HOME}/tar"}),
        build(binary, evnode_overrides=binary),
        build(binary, evnode_restore_sha256="id"),
    ):
        assert restore_checks._find_hidden_command(restore.plan) is None


@pytest.mark.parametrize("key", sorted(NODE))
def test_no_value_of_a_manifest_has_a_line_break(build: t.Callable[..., Restore], key: str) -> None:
    text = "/opt/a\nUser=root"
    with pytest.raises(BackupError, match=r"is missing or invalid|not the genesis"):
        build({key: [text] if isinstance(NODE[key], list) else text})


@pytest.mark.parametrize("value", [b"[" * 900_000, b"1" * 100_000, b"[" + b"0," * 2_000_000 + b"0]"], ids=len)
def test_an_oversized_manifest_is_refused(value: bytes) -> None:
    with pytest.raises(BackupError, match="is damaged"):
        from_backup("id", {"manifest.json": b'{"format": 1, "a": %s}' % value}, "ev-node", {})


def test_no_block_is_produced_unasked_below_the_last_block_of_a_halt() -> None:
    sync: t.Any = {"height": 20, "hash": None, "next_proposer": ADDRESS, "da": SCAN, **full_nodes(20)}
    confirmed: t.Any = {"evnode_restore_height": 20, "evnode_restore_old_hosts_destroyed": True}
    gate.require_confirmation(inventory_of(**confirmed), sync, ADDRESS, 20)
    gate.require_confirmation(inventory_of(**confirmed, evnode_restore_accept_fork=["halt"]), sync, ADDRESS, 21)
    with pytest.raises(BackupError, match=r"halted after block 21.*accept_fork=halt"):
        gate.require_confirmation(inventory_of(**confirmed, **BOTH), sync, ADDRESS, 21)


def test_the_host_and_the_summary_get_the_ignored_headers(build: t.Callable[..., Restore]) -> None:
    assert build(evnode_restore_accept_fork="da,header_99_at_7").plan.ignored_headers == [(99, 7)]
    sync: t.Any = {"height": 20, "hash": None, "da": SCAN, **full_nodes(20)}
    assert "header of block 99 at DA height 7" in " ".join(gate.describe_sync(inventory_of(**IGNORED), sync))


@pytest.mark.parametrize("value", ["all", "header_99", "header_99_at_7x", "header_-1_at_7", "header_\u00b2_at_7"])
def test_an_unknown_override_is_refused(build: t.Callable[..., Restore], value: str) -> None:
    with pytest.raises(BackupError, match="evnode_restore_accept_fork contains"):
        build(evnode_restore_accept_fork=["da", value])
