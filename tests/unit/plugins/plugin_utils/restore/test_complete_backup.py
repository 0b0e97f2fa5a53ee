# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the backup of an adopted EVM chain contains is what its restore gets, for each choice about the secrets."""

from __future__ import annotations

import base64
import hashlib
import json
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.vault import PromptVaultSecret, VaultSecret, VaultSecretsContext

from ansible_collections.evnode.sequencer_ha.plugins.action import restore as restore_action
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup.manifest import VAULT, BackupError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.source import File, Helper, Source
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.inputs import require_inputs
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.plan import Restore, build_restore, with_jwt
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.source import from_backup
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import backup_vault
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import request
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.action.test_backup_action import finish
from tests.unit.plugins.action.test_member_actions import make
from tests.unit.plugins.module_utils.backup.test_restore_in_systemd import pack
from tests.unit.plugins.plugin_utils.restore.test_restore_plan import (
    GENESIS,
    MANIFEST,
    NODE,
    contents,
    inventory_of,
    signer_file,
)

HOME, JWT = "/var/lib/ev-node/home", "SECRET-jwt"
PROFILE = {
    **NODE, "unit": "ev-node", "cluster": 1, "home": HOME, "db_path": f"{HOME}/data",
    "binary": "/usr/local/lib/ev-node/evm", "signer": {"type": "file", "path": f"{HOME}/config/signer.json"},
    "passphrase_file": f"{HOME}-files/passphrase", "jwt_file": f"{HOME}-files/jwt.hex",
    "genesis_path": f"{HOME}/config/genesis.json", "application_flags": [f"--evm.jwt-secret-file={HOME}-files/jwt.hex"],
    "environment_files": ["/etc/ev-node.env"], "member_environment_files": ["/etc/ev-node.env"],
}  # fmt: skip
FILES = {
    f"{HOME}/config/signer.json": signer_file(bytes(32)),
    f"{HOME}/config/genesis.json": GENESIS.decode(),
    f"{HOME}-files/passphrase": "SECRET-passphrase",
    f"{HOME}-files/jwt.hex": f"0x{JWT}\n",
    "/etc/ev-node.env": "# no variable\n",
    "/etc/evnode-ha/ev-node/raft/args.env": arguments_file(["start", *PROFILE["application_flags"]]),
    "/etc/evnode-ha/ev-node/raft/evnode.yaml": "da: {address: 'http://127.0.0.1:7980', namespace: n}",
}
SIDECAR = Helper(
    unit="proxy",
    text="[Service]\nEnvironment=A=SECRET-unit\nExecStart=/proxy --token ${HELPER1_KEY}\n",
    environment_file="/etc/proxy.env",
    environment=["HELPER1_KEY=SECRET-sidecar"],
    root="/usr/local/lib/proxy/root",
    tree="",
    ports=[],
)
CLIENT = Source(
    **{
        **dict.fromkeys(Source._fields, ""),
        "unit": "reth",
        "arguments": [
            *("node", "--authrpc.jwtsecret", "/jwt", "--trusted-peers=enode://ab@127.0.0.1:1"),
            *("--ethstats", "a:SECRET it's@127.0.0.1", "--builder.extradata=SECRET-client"),
        ],
        "environment": ["API_KEY=SECRET-client", "RUST_LOG=SECRET"],
        "files": [File("/jwt", "", "")],
        "helpers": [SIDECAR],
    }
)
BLANK_HOST: t.Any = {"missing": [], "installs_client": True, "client_problem": None}


def back_up(choice: object, conf: str = "SECRET-mounted", **software: object) -> tuple[dict[str, bytes], list[str]]:
    """Return the small files of a backup, and the run's summary."""
    saved = {
        "software": {
            "machine": "x86_64",
            "files": ["chain.json", "client", "node"],
            "client": CLIENT.as_json(),
            "mounted": {"proxy": ["/conf"]},
            "timestamp": 1000,
            "left_out": [],
            **software,
        },
        "jwt": base64.b64encode(JWT.encode()).decode(),
        "mounted": {"proxy": base64.b64encode(pack(conf=conf)).decode()},
    }
    manifest, files, result = finish(secrets=choice, profile=PROFILE, files=FILES, saved=saved)
    files["manifest.json"] = json.dumps({**MANIFEST, **manifest})
    return {name: text.encode() for name, text in files.items()}, result["summary"]


def restore(files: dict[str, bytes], host: t.Any = BLANK_HOST, **settings: object) -> Restore:
    source = from_backup("id", files, "ev-node", {})
    built = build_restore(inventory_of(**{"evnode_restore_sha256": "id", **settings}), source)
    require_inputs(source, built.missing, host)
    return built


def list_missing(files: dict[str, bytes], host: t.Any = BLANK_HOST, **settings: object) -> list[str]:
    with pytest.raises(BackupError, match="also needs") as error:
        restore(files, host, **settings)
    return error.value.message.splitlines()[1:]


@pytest.fixture(autouse=True)
def passwords(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, VaultSecret]]:
    context = VaultSecretsContext([("default", VaultSecret(b"right"))])
    monkeypatch.setattr(VaultSecretsContext, "_current", context)
    monkeypatch.delenv("ORIGINAL_STDOUT_CALLBACK", raising=False)
    return context.secrets


@pytest.fixture
def kept(tmp_path: Path) -> Path:
    """The files that the run lists, as an operator with a Windows editor has kept them."""
    files, summary = back_up(False)
    secrets = back_up(True)[0]
    for line in summary[5:]:
        name = line.split(":")[0].strip()
        content = secrets[f"secrets/{name}"]
        if name.endswith((".env", ".service", "flags")):
            content = b"\xef\xbb\xbf" + content.replace(b"\n", b"\r\n")
        (tmp_path / name).write_bytes(content)
    assert b"SECRET" not in b"".join(files.values())
    return tmp_path


def test_the_checksum_and_the_password_are_enough() -> None:
    files, summary = back_up("encrypted")
    assert b"SECRET" not in b"".join(files.values()) and summary[-1] == "A restore needs nothing else."
    built = restore(files)
    assert built.plan.software["client"] == CLIENT.as_json() and "node" in built.plan.saved_files
    assert contents(built)[f"{HOME}-files/passphrase"] == "SECRET-passphrase"
    assert set(built.root_paths) == {f"{HOME}-files/passphrase", f"{HOME}-files/jwt.hex"}


def test_standard_tools_unpack_the_secrets(tmp_path: Path) -> None:
    (tmp_path / VAULT).write_bytes(back_up("encrypted")[0][VAULT])
    (tmp_path / "password").write_text("right\n")
    vault = [str(Path(sys.executable).with_name("ansible-vault")), "decrypt", "--vault-password-file=password", VAULT]
    for command in (vault, ["tar", "-xf", VAULT]):
        subprocess.run(command, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    assert (tmp_path / "passphrase").read_text() == "SECRET-passphrase"


def test_the_listed_files_are_enough_and_each_is_needed(kept: Path) -> None:
    files = back_up(False)[0]
    built = restore(files, evnode_restore_secrets=str(kept))
    assert built.plan.software["client"] == CLIENT.as_json()
    assert built.missing.jwt and built.plan.software["jwt"] is None
    assert contents(with_jwt(built, b"new"))[f"{HOME}-files/jwt.hex"] == "new"
    for path in list(kept.iterdir()):
        moved = path.rename(kept / "moved")
        (line,) = list_missing(files, evnode_restore_secrets=str(kept))
        assert f"with {path.name} (" in line and "; " not in line
        moved.rename(path)


def test_the_jwt_secret_is_not_generated_if_anything_else_has_it(kept: Path) -> None:
    files, summary = back_up(False, conf=f"secret = {JWT}")
    assert f"  jwt: the JWT secret, {HOME}-files/jwt.hex" in summary
    assert "with jwt (" in list_missing(files, evnode_restore_secrets=str(kept))[0]
    own_client = {**BLANK_HOST, "installs_client": False}
    assert "with jwt (" in list_missing(back_up(False)[0], own_client, evnode_restore_secrets=str(kept))[0]


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("client-flags", b"--ethstats x\n", "lacks '--builder.extradata=<hidden>'"),
        ("client-flags", b"--ethstats 'x\n", "unclosed quote"),
        ("proxy-files.tar", b"text", "not an uncompressed tar archive"),
        ("proxy-files.tar", pack(other=""), "must contain exactly /conf"),
    ],
    ids=["flag", "quote", "archive", "file"],
)
def test_a_wrong_file_is_refused(kept: Path, name: str, content: bytes, message: str) -> None:
    (kept / name).write_bytes(content)
    with pytest.raises(BackupError, match=message):
        restore(back_up(False)[0], evnode_restore_secrets=str(kept))


def test_without_the_checksum_no_software_is_used(tmp_path: Path) -> None:
    (tmp_path / "evm").write_text("binary")
    built = restore(back_up("encrypted")[0], evnode_restore_sha256="none", evnode_program=str(tmp_path / "evm"))
    assert (built.plan.saved_files, built.plan.software["client"]) == ([], None)
    assert built.plan.software["timestamp"] == 1000  # the chain file is still compared
    assert f"{HOME}-files/passphrase" in built.root_paths


def test_all_missing_inputs_are_named_at_once(passwords: list[t.Any]) -> None:
    files = back_up("encrypted")[0]
    passwords.clear()
    host = {"missing": ["a confirmation"], "installs_client": False, "client_problem": "it is stopped"}
    binary, confirmation, password, client = list_missing(files, host, evnode_restore_sha256="none")
    assert "evnode_program, because the backup's is used only with the checksum" in binary
    assert "--vault-password-file" in password and "If it is lost: a directory" in password
    assert "a confirmation" in confirmation and "only with the checksum" in client
    passwords.append(("default", VaultSecret(b"wrong")))
    checksum, password = list_missing(files, evnode_restore_sha256="")
    assert "evnode_restore_sha256" in checksum and "none of this run's decrypts it" in password


def test_kept_files_replace_a_lost_password(passwords: list[t.Any], kept: Path) -> None:
    files = back_up("encrypted")[0]
    passwords.clear()
    assert restore(files, evnode_restore_secrets=str(kept)).plan.software["client"] == CLIENT.as_json()


def test_a_part_that_was_left_out_is_listed_and_asked_for() -> None:
    left_out = ["the node binary: it was replaced", "the execution client's binary and unit: it is a script"]
    files, summary = back_up("encrypted", files=["chain.json"], client=None, mounted={}, left_out=left_out)
    assert summary[-2:] == [f"  {line}" for line in left_out]
    binary, client = list_missing(files, {"missing": [], "installs_client": False, "client_problem": "none"})
    assert "(it was replaced)" in binary and "(it is a script)" in client


def test_another_binary_replaces_the_backups(tmp_path: Path) -> None:
    (tmp_path / "evm").write_text("later")
    later = {"evnode_program": str(tmp_path / "evm"), "evnode_program_sha256": hashlib.sha256(b"later").hexdigest()}
    assert "node" not in restore(back_up(True)[0], **later).plan.saved_files
    with pytest.raises(BackupError, match="The backup's binary has the SHA-256"):
        restore(back_up(True)[0], **{**later, "evnode_program": ""})


def test_a_changed_manifest_cannot_send_the_decrypted_key_to_a_kms() -> None:
    files = back_up("encrypted")[0]
    manifest = json.loads(files["manifest.json"])
    manifest["node"]["signer"] = {"type": "kms", "path": None}
    with pytest.raises(BackupError, match="uses no key file"):
        restore({**files, "manifest.json": json.dumps(manifest).encode()}, evnode_restore_sha256="none")


@pytest.mark.parametrize(
    "software", [[], {}, {"client": {"unit": "reth"}}, {"mounted": None}, {"files": "node"}], ids=str
)
def test_a_damaged_description_is_refused(software: t.Any) -> None:
    files = back_up(True)[0]
    manifest = json.loads(files["manifest.json"])
    manifest["software"] = software and {**manifest["software"], **software}
    with pytest.raises(BackupError, match="invalid"):
        restore({**files, "manifest.json": json.dumps(manifest).encode()})


def test_the_chain_file_of_the_inventory_is_passed_on_as_the_client_reads_it(tmp_path: Path) -> None:
    path = tmp_path / "genesis.json"
    path.write_bytes(b'\xef\xbb\xbf{"config": {}}')
    built = restore(back_up(True)[0], evnode_execution_chain_file=str(path))
    assert base64.b64decode(built.plan.software["chain_file"]) == b'{"config": {}}'
    path.write_text("{}")
    with pytest.raises(BackupError, match='has no "config" object'):
        restore(back_up(True)[0], evnode_execution_chain_file=str(path))


def request_backup(choice: object) -> Run:
    groups = {"evnode_members": ["a"], "evnode_sequencer": ["a"]}
    run = Run({"groups": groups, "hostvars": {"a": {"evnode_backup_secrets": choice}}, "ansible_run_tags": ["backup"]})
    request(run)
    return run


@pytest.mark.parametrize("choice", ["", None])
def test_an_undecided_inventory_fails_only_after_the_backup(choice: object) -> None:
    run = request_backup(choice)
    with pytest.raises(BackupError, match=r"was written, but .* evnode_backup_secrets: encrypted"):
        backup_vault.require_secrets_choice(run)
    backup_vault.require_secrets_choice(request_backup(False))


def test_a_backup_that_cannot_be_encrypted_safely_is_refused_first(
    passwords: list[t.Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(BackupError, match="must be encrypted, false or true") as error:
        request_backup("hunter2")
    assert "hunter2" not in error.value.message
    passwords.append(("other", VaultSecret(b"other")))
    with pytest.raises(BackupError, match="several Vault passwords"):
        request_backup("encrypted")
    passwords.append(("backup", VaultSecret(b"chosen")))
    assert backup_vault.select_password()[1].bytes == b"chosen"
    passwords.clear()
    with pytest.raises(BackupError, match="no Vault password"):
        request_backup("encrypted")
    passwords.append(("default", PromptVaultSecret(b"typed")))
    with pytest.raises(BackupError, match="typed password"):
        request_backup("encrypted")
    monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "default")  # as in AWX
    request_backup("encrypted")


def test_the_node_gets_the_jwt_secret_that_the_host_has_generated(kept: Path) -> None:
    files = {name: base64.b64encode(content).decode() for name, content in back_up(False)[0].items()}
    answers = {
        "read": {"backup_id": "id", "files": files},
        "inspected": BLANK_HOST,
        "checked": {"mode": "absent", "has_binary": False, "chain_file": "from the backup"},
        "generated": {"jwt": base64.b64encode(b"new").decode()},
    }
    written = {}

    def execute(_action: object, _name: str, arguments: dict[str, t.Any], _variables: object) -> dict[str, t.Any]:
        written.update({file["path"]: base64.b64decode(file["content"]) for file in arguments.get("files", ())})
        return {"changed": True, **answers.get(arguments.get("state"), {})}

    host = {
        "evnode_address": "127.0.0.11",
        "evnode_accept_unverified_hosts": True,
        "evnode_restore_sha256": "id",
        "evnode_restore_secrets": str(kept),
        "restore_survey": {"mode": "absent", "producers": []},
    }
    variables = {"groups": {"evnode_members": ["a"], "evnode_sequencer": ["a"]}, "hostvars": {"a": host}}
    checked, _following = (
        make(restore_action.ActionModule, {"state": state, "unit": "ev-node"}, execute).run(task_vars=variables)
        for state in ("checked", "following")
    )
    assert (
        not checked["needs_upload"] and "  Execution     from the backup, with a new JWT secret" in checked["summary"]
    )
    assert written[f"{HOME}-files/jwt.hex"] == b"new"
