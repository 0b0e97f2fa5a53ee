# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup describes its member, and contains secrets only on request."""

from __future__ import annotations

import base64
import json
import typing as t
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.action import backup
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file
from tests.unit.plugins.action.test_member_actions import make

PROFILE = {
    "unit": "chain",
    "user": "chain",
    "group": "chain",
    "binary": "/bin/node",
    "home": "/srv/n",
    "cluster": 2,
    "signer": {"path": "/srv/n/config/signer.json"},
    "passphrase_file": "/etc/pass",
    "genesis_path": "/srv/n/config/genesis.json",
    "application_flags": ["--api-token=<hidden>"],
    "environment": ["PASSWORD=<hidden>"],
}
FILES = {
    "/srv/n/config/signer.json": "SECRET-key",
    "/etc/pass": "SECRET-passphrase",
    "/srv/n/config/genesis.json": "{}",
    "/etc/evnode-ha/chain/raft/args.env": arguments_file(["start", "--api-token=SECRET-flag"]),
    "/etc/evnode-ha/chain/raft/evnode.yaml": "da: {auth_token: SECRET-token, address: 'http://a:SECRET-url@127.0.0.1'}",
}


NO_SOFTWARE = {"machine": "x86_64", "files": [], "client": None, "mounted": {}, "timestamp": 1000, "left_out": []}


def finish(
    *, secrets: object, profile: t.Any = PROFILE, files: t.Any = FILES, saved: t.Any = None
) -> tuple[dict[str, t.Any], dict[str, str], dict[str, t.Any]]:
    """Return the manifest and the files that the host gets, and the task's result."""
    sent: dict[str, t.Any] = {}

    def execute(_action: t.Any, name: str, arguments: dict[str, t.Any], _variables: t.Any) -> dict[str, t.Any]:
        if name.endswith(".sequencer_info"):
            return {"raw": {"unit_settings": {"environment": ["PASSWORD=SECRET-variable"]}}}
        if arguments["state"] == "read":
            contents = {path: base64.b64encode(files[path].encode()).decode() for path in arguments["paths"]}
            return {"files": [{"path": path, "present": True, "content": text} for path, text in contents.items()]}
        if arguments["state"] == "software":
            return saved or {"software": NO_SOFTWARE, "jwt": "", "mounted": {}}
        sent.update(arguments)
        return {"changed": True, "path": "/var/backups/one", "height": 8, "sha256": "abc", "invocation": arguments}

    host = {"discovery_self": {"sequencer": profile}, "evnode_backup_secrets": secrets, "evnode_address": "127.0.0.13"}
    variables = {
        "inventory_hostname": "m1",
        "groups": {"evnode_members": ["m1"], "evnode_sequencer": ["m1"]},
        "hostvars": {"m1": host},
        "discovery_chain": {"run": "1"},
    }
    result = make(backup.ActionModule, {"state": "finished"}, execute).run(task_vars=variables)
    return sent["manifest"], {name: base64.b64decode(text).decode() for name, text in sent["files"].items()}, result


@pytest.mark.parametrize("choice", [False, "no", ""])
def test_secrets_are_left_out_and_the_backup_lists_them(choice: object) -> None:
    manifest, files, result = finish(secrets=choice)
    assert "SECRET" not in json.dumps([manifest, files, result])
    assert set(files) == {"config/genesis.json", "config/evnode.yaml"}
    assert manifest["required_secrets"] == ["passphrase", "signer.json", "variables.env"]
    assert (manifest["cluster"], manifest["command_line"]) == (2, ["/bin/node", "start", "--api-token=<hidden>"])
    assert "evnode_restore_sha256=abc" in result["summary"][1]
    assert result["summary"][2:] == [
        "It contains the chain data and the configuration.",
        "It does NOT contain the signing key or other secrets.",
        "Keep these elsewhere, because a restore needs them:",
        "  signer.json: the signing key, /srv/n/config/signer.json",
        "  passphrase: its passphrase, /etc/pass",
        "  variables.env: the variables of chain.service: PASSWORD",
        "  the value of application flags in evnode_application_flags",
        "  the value of da.address in evnode_config_overrides",
        "  the value of da.auth_token in evnode_config_overrides",
    ]


def test_requested_secrets_are_in_their_own_directory_only() -> None:
    manifest, files, result = finish(secrets=True)
    others = {name: text for name, text in files.items() if not name.startswith("secrets/")}
    assert "SECRET" not in json.dumps([manifest, others, result]) and "files" not in result
    for secret in ("key", "passphrase", "flag", "token", "url", "variable"):
        assert f"SECRET-{secret}" in json.dumps(files)


def test_root_reads_no_secret_in_the_home() -> None:
    with mock.patch.object(backup, "call", wraps=backup.call) as call:
        finish(secrets=True)
    (request,) = [each.args[2] for each in call.call_args_list if each.args[1] == "secret_files"]
    assert "/srv/n/config/signer.json" in request["paths"]
    assert request["root_paths"] == ["/etc/pass"]


@pytest.mark.parametrize("value", ["https://da.invalid/v1/SECRET-path", "id:SECRET-variable"])
def test_url_paths_and_secret_variables_are_masked(monkeypatch: pytest.MonkeyPatch, value: str) -> None:
    directory = "/etc/evnode-ha/chain/raft"
    monkeypatch.setitem(FILES, f"{directory}/evnode.yaml", f"da: {{address: '{value}'}}")
    monkeypatch.setitem(FILES, f"{directory}/args.env", arguments_file(["start", f"--a={value}", "--b=http://b:1/"]))
    monkeypatch.setitem(PROFILE, "application_flags", ["--a", value])
    manifest, files, _result = finish(secrets=False)
    assert "SECRET" not in json.dumps([manifest, files]) and "--b=http://b:1/" in manifest["command_line"]


def test_the_user_name_for_polling_is_not_masked_like_a_secret(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(FILES, "/etc/evnode-ha/chain/raft/evnode.yaml", "da: {address: 'http://evnode-poll@da:1'}")
    _manifest, files, _result = finish(secrets=False)
    assert "http://da:1" in files["config/evnode.yaml"]
