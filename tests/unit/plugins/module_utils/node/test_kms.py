# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""KMS key access checks, with scripts standing in for the providers' tools."""

from __future__ import annotations

import os
import pwd
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import kms
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_user
from tests.unit.plugins.conftest import USER, write_script

AWS = kms.Key("aws", "alias/sequencer", region="eu-central-1", profile="chain")
GCP = kms.Key("gcp", "projects/p/cryptoKeyVersions/1", credentials_file="/etc/node/gcp.json")


def access(key, search_path):
    """Check access as the tests' service user. It cannot reach a temporary directory, so the current user runs it."""

    def run(argv, user, *, home, keep_output=True, timeout=60):
        return as_user.run_as(argv, USER, home=home, timeout=timeout)

    return kms.check_access(key, "daemon", run=run, search_path=search_path)


def write_tool(directory: Path, name: str, script: str) -> str:
    return str(write_script(directory / name, script).parent)


def test_the_public_key_is_read_with_the_nodes_own_settings(tmp_path):
    search_path = write_tool(tmp_path, "aws", f'echo "$*" > {tmp_path}/said')
    found = access(AWS, search_path=search_path)
    assert (found["readable"], found["reason"], found["user"]) == (True, None, "daemon")
    words = (tmp_path / "said").read_text()
    assert words.startswith(
        "kms get-public-key --key-id alias/sequencer --region eu-central-1 --profile chain --cli-connect-timeout"
    )
    assert found["command"] == f"aws {words.strip()}"


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second account")
def test_gcloud_gets_the_credentials_file_and_a_temporary_home(tmp_path):
    search_path = write_tool(
        tmp_path, "gcloud", f'echo "$CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE $HOME $*" > {tmp_path}/said'
    )
    assert access(GCP, search_path=search_path)["readable"] is True
    credentials, home, *words = (tmp_path / "said").read_text().split()
    assert credentials == "/etc/node/gcp.json"
    assert home != pwd.getpwnam(USER).pw_dir and not os.path.exists(home)
    assert words == ["kms", "keys", "versions", "get-public-key", "projects/p/cryptoKeyVersions/1", "--quiet"]


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        ("echo >&2; echo An error occurred >&2; echo AccessDeniedException >&2; exit 254", "AccessDeniedException"),
        ("exit 3", "exit code 3"),
    ],
)
def test_a_denial_is_reported_with_the_tools_last_line(tmp_path, script, reason):
    found = access(AWS, search_path=write_tool(tmp_path, "aws", script))
    assert (found["readable"], found["reason"]) == (False, reason)


def test_without_the_tool_or_with_an_unknown_provider_it_is_not_tried(tmp_path):
    found = access(AWS, search_path=str(tmp_path))
    assert (found["readable"], found["reason"]) == (None, "aws is not installed")
    assert found["command"].startswith("aws kms get-public-key --key-id alias/sequencer")
    found = access(kms.Key("vault", "k"), search_path=str(tmp_path))
    assert (found["readable"], found["reason"]) == (None, "no tool is known for 'vault'")


@pytest.mark.parametrize("user", ["no-such-account", "root"])
def test_the_user_nobody_is_used_if_the_account_is_missing_or_root(tmp_path, user):
    asked = []

    def run(argv, user, *, home, keep_output=True, timeout=60):
        asked.append(user)
        raise kms.AsUserError("it did not end within 15 s")

    found = kms.check_access(AWS, user, run=run, search_path=write_tool(tmp_path, "aws", "exit 0"))
    assert asked == ["nobody"]
    assert (found["user"], found["readable"], found["reason"]) == ("nobody", False, "it did not end within 15 s")


@pytest.mark.parametrize(
    "name",
    [
        "1234abcd-12ab-34cd-56ef-1234567890ab",
        "mrk-1234abcd12ab34cd56ef1234567890ab",
        "alias/chain/sequencer",
        "arn:aws:kms:us-east-2:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab",
        "arn:aws-us-gov:kms:us-gov-west-1:111122223333:alias/sequencer",
    ],
)
def test_every_key_id_format_is_accepted(tmp_path, name):
    assert access(kms.Key("aws", name), search_path=write_tool(tmp_path, "aws", "exit 0"))["readable"] is True


@pytest.mark.parametrize(
    ("provider", "name"),
    [
        ("aws", "file:///etc/shadow"),
        ("aws", "http://10.0.0.1/"),
        ("aws", ""),
        ("aws", "--cli-input-json"),
        ("gcp", "-h"),
    ],
)
def test_an_invalid_key_name_is_not_passed_to_the_tool(tmp_path, provider, name):
    found = access(kms.Key(provider, name), search_path=write_tool(tmp_path, "aws", f"touch {tmp_path}/ran"))
    assert found["readable"] is False and "correct signer.kms" in found["reason"] and not found["command"]
    assert not (tmp_path / "ran").exists()
