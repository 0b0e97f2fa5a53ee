# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.modules import host_info, secret_files
from tests.unit.plugins.conftest import CHAIN_USER, GROUP, USER, write_script

CANARY = "canary-5f0c2b"
CONTENT = base64.b64encode(CANARY.encode()).decode()


def file_arguments(path, content=CONTENT, **more):
    """Return the arguments of secret_files for one file."""
    return {"files": [{"path": str(path), "content": content, **more}]}


def test_reading_needs_no_log(run_module, tmp_path):
    path = tmp_path / "secret"
    path.write_text(CANARY)
    refused = run_module(secret_files, {"state": "read", "paths": [str(path)]})
    assert refused["failed"] is True
    assert "no_log: true" in refused["msg"]
    assert CANARY not in str(refused)
    assert CONTENT not in str(refused)
    found = run_module(secret_files, {"state": "read", "paths": [str(path)]}, no_log=True)
    assert found["files"] == [{"path": str(path), "present": True, "content": CONTENT}]
    assert found["changed"] is False


def test_reading_a_missing_or_oversized_file(run_module, tmp_path):
    none, path, directory = tmp_path / "none", tmp_path / "big", tmp_path / "folder"
    absent = run_module(secret_files, {"state": "read", "paths": [str(none)]}, no_log=True)
    assert absent["files"] == [{"path": str(none), "present": False, "content": ""}]
    path.write_bytes(bytes(secret_files.MAX_FILE_BYTES + 1))
    directory.mkdir()
    paths = [str(none), str(path), str(directory)]
    refused = run_module(secret_files, {"state": "read", "paths": paths}, no_log=True)
    assert (
        f"the limit of {secret_files.MAX_FILE_BYTES} bytes" in refused["msg"]
        and "is not a regular file" in refused["msg"]
    )
    assert "files" not in refused


def test_write_supports_check_mode_and_is_idempotent(run_module, tmp_path):
    path, second = tmp_path / "d" / "secret", tmp_path / "second"
    arguments = file_arguments(path, mode="0640", parents_mode="0700")
    arguments["files"].append({"path": str(second), "content": CONTENT})
    predicted = run_module(secret_files, arguments, check=True)
    assert predicted["changed"] is True
    assert not path.parent.exists() and not second.exists()
    done = run_module(secret_files, arguments)
    assert done["changed"] is True
    assert predicted["diff"] == done["diff"], "check mode shows what will happen"
    assert [diff["after_header"] for diff in done["diff"]] == [str(path), str(second)]
    assert (path.read_text(), os.stat(path).st_mode & 0o777) == (CANARY, 0o640)
    again = run_module(secret_files, arguments)
    assert (again["changed"], again["diff"]) == (False, [])
    arguments["files"][0]["content"] = base64.b64encode(b"new").decode()
    other = run_module(secret_files, arguments, check=True)
    assert other["changed"] is True
    assert [(file["path"], file["changed"]) for file in other["files"]] == [(str(path), True), (str(second), False)]
    assert path.read_text() == CANARY


def test_result_contains_neither_the_secret_nor_its_checksum(run_module, tmp_path):
    path, weak = tmp_path / "secret", b"dragon77"
    shown = str(run_module(secret_files, file_arguments(path, base64.b64encode(weak).decode())))
    assert path.read_bytes() == weak and hashlib.sha256(weak).hexdigest()[:8] not in shown
    for arguments in (file_arguments(path), file_arguments(path, mode="bad"), file_arguments(path, f"%{CONTENT}")):
        result = run_module(secret_files, arguments)
        assert CANARY not in str(result) and CONTENT not in str(result)


@pytest.mark.parametrize(
    "invalid",
    [{"content": "%"}, {"parents_mode": "9"}]
    + [{"mode": mode} for mode in ("bad", "rw", "9", "-1", "77777", "4755", "0622")],
)
def test_nothing_is_written_if_one_file_has_invalid_options(run_module, tmp_path, invalid):
    arguments = file_arguments(tmp_path / "first")
    arguments["files"] += file_arguments(tmp_path / "second", **invalid)["files"]
    refused = run_module(secret_files, arguments)
    assert refused["failed"] is True and ("octal mode" in refused["msg"] or "content" in invalid)
    assert list(tmp_path.iterdir()) == []


def test_in_check_mode_the_owner_may_be_missing(run_module, tmp_path):
    arguments = file_arguments(tmp_path / "secret", owner="no-such-user")
    assert run_module(secret_files, arguments, check=True)["changed"] is True
    assert "The user no-such-user does not exist" in run_module(secret_files, arguments)["msg"]


def test_file_is_removed_only_if_its_content_matches(run_module, tmp_path):
    path = tmp_path / "secret"
    arguments = {**file_arguments(path), "state": "absent"}
    assert run_module(secret_files, arguments)["changed"] is False
    path.write_text("the key of another chain")
    for check in (True, False):
        refused = run_module(secret_files, arguments, check=check)
        assert "was not removed, because it differs" in refused["msg"]
    assert path.read_text() == "the key of another chain"
    path.write_text(CANARY)
    predicted = run_module(secret_files, arguments, check=True)
    assert (predicted["changed"], path.exists()) == (True, True)
    done = run_module(secret_files, arguments)
    assert (done["changed"], path.exists(), done["diff"]) == (True, False, predicted["diff"])
    assert CANARY not in str(done) and CONTENT not in str(done)


@pytest.mark.parametrize("signs", [True, False])
def test_temporary_file_of_a_killed_write_is_removed(run_module, tmp_path, signs):
    path = tmp_path / "signer.json"
    temporary_file = tmp_path / ".signer.json.4711.new"
    arguments = {**file_arguments(path, signs=signs), "state": "absent"}
    temporary_file.write_text(CANARY[:5])
    predicted_result = run_module(secret_files, arguments, check=True)
    assert (predicted_result["changed"], temporary_file.exists()) == (True, True)
    assert run_module(secret_files, arguments)["changed"] is True
    assert run_module(secret_files, arguments)["changed"] is False
    # It is also removed if the file itself is unchanged, or has other content.
    for state, content in (("present", CANARY), ("absent", "of another chain")):
        path.write_text(content)
        path.chmod(0o600)
        temporary_file.write_text(CANARY[:5])
        run_module(secret_files, {**arguments, "state": state})
        assert [entry.name for entry in tmp_path.iterdir() if entry.name.startswith(".signer")] == []


def test_symlink_is_not_removed(run_module, tmp_path):
    (tmp_path / "real").write_text(CANARY)
    (tmp_path / "secret").symlink_to("real")
    assert (
        "was not removed" in run_module(secret_files, {**file_arguments(tmp_path / "secret"), "state": "absent"})["msg"]
    )
    assert (tmp_path / "secret").is_symlink()


def test_file_shared_with_another_service_is_kept(run_module, tmp_path):
    path, link = tmp_path / "real", tmp_path / "jwt"
    path.write_text(CANARY)
    path.chmod(0o640)
    link.symlink_to("real")
    arguments = file_arguments(link, if_held="keep_closed")
    assert run_module(secret_files, arguments)["changed"] is False
    assert link.is_symlink()
    assert run_module(secret_files, file_arguments(link, if_held="replace"), check=True)["changed"] is True
    path.chmod(0o644)
    assert run_module(secret_files, arguments, check=True)["changed"] is True, "everybody could read it"
    path.write_text("another")
    path.chmod(0o640)
    assert run_module(secret_files, arguments)["changed"] is True
    assert (link.is_symlink(), link.read_text()) == (False, CANARY)


@pytest.mark.parametrize(("if_held", "changed"), [("keep_closed", True), ("keep", False)])
def test_world_readable_file_is_kept_only_if_allowed(run_module, tmp_path, if_held, changed):
    path = tmp_path / "environment"
    path.write_text(CANARY)
    path.chmod(0o644)
    arguments = file_arguments(path, if_held=if_held)
    assert run_module(secret_files, arguments)["changed"] is changed
    assert os.stat(path).st_mode & 0o777 == (0o600 if changed else 0o644)
    path.write_text("another")
    assert run_module(secret_files, arguments)["changed"] is True
    assert path.read_text() == CANARY


def test_keep_time_changes_a_file_without_requiring_a_restart(run_module, tmp_path):
    """Whether a node needs a restart is derived from the modification times of its files."""
    path = tmp_path / "evnode.yaml"
    for keep_time, changed in ((True, False), (False, True)):
        path.write_text("another")
        os.utime(path, (1000, 1000))
        assert run_module(secret_files, file_arguments(path, keep_time=keep_time))["changed"] is True
        assert path.read_text() == CANARY
        assert (path.stat().st_mtime != 1000) is changed


@pytest.mark.parametrize(("group", "stays"), [("nogroup", True), ("root", False)])
def test_file_is_kept_only_if_the_owner_can_read_it(run_module, public_dir, group, stays):
    """The directory is world-searchable, so the file's permissions decide, as the kernel checks them for that user."""
    path = public_dir / "jwt"
    path.write_text(CANARY)
    path.chmod(0o640)
    shutil.chown(path, "root", group)
    arguments = file_arguments(path, if_held="keep_closed", owner="nobody", group="nogroup")
    result = run_module(secret_files, arguments, check=True)
    assert (
        (result["changed"] is False) if stays else ("is a file owned by user 0, not a file owned by" in result["msg"])
    )


def test_directory_of_the_service_account_is_accessed_with_its_rights(run_module, public_dir):
    home = public_dir / "home"
    home.mkdir()
    shutil.chown(home, "nobody", "nogroup")
    account = {"user": "nobody", "group": "nogroup"}
    arguments = {
        **file_arguments(home / "d" / "environment", owner="root", group="root", parents_mode="0750"),
        **account,
    }
    assert run_module(secret_files, arguments)["changed"] is True
    assert ((home / "d").owner(), (home / "d/environment").owner()) == ("nobody", "nobody")
    assert run_module(secret_files, arguments)["changed"] is False
    (public_dir / "secret").write_text(CANARY)
    (public_dir / "secret").chmod(0o600)
    (home / "link").symlink_to(public_dir / "secret")
    refused = run_module(secret_files, {"state": "read", "paths": [str(home / "link")], **account}, no_log=True)
    assert refused["msg"].endswith("link cannot be read: Permission denied")


@pytest.mark.parametrize("opens", [True, False])
def test_passphrase_is_verified_by_running_the_binary(run_module, tmp_path, opens):
    """A fake binary prints a key, as the real one does. The key must not appear in the result."""
    prints = f"echo {CANARY}\necho {CANARY} >&2\ntest -r $4/config/signer.json || exit 9\nexit {int(not opens)}"
    signer, passphrase = tmp_path / "signer.json", tmp_path / "passphrase"
    signer.write_text(json.dumps({"pub_key": base64.b64encode(bytes(32)).decode()}))
    passphrase.write_text("words\n")
    node = {"binary": str(write_script(tmp_path / "node", prints)), "user": USER, "proposer_address": None}
    node.update(signer={"path": str(signer)}, passphrase_file=str(passphrase), unit="chain", group=GROUP)
    result = run_module(host_info, {"profile": node, "signer": True})
    assert CANARY not in str(result)
    if opens:
        assert result["host"]["signer_problem"] is None
        assert result["host"]["signer_address"] == "Zmh6rfhivXdsj8GLjp+OIAiXFIVu4jOzkCpZHQ1fKSU="
    else:
        assert "does not decrypt" in result["host"]["signer_problem"]
    assert signer.exists()


def test_file_of_root_on_a_joiner_keeps_its_owner(public_dir, run_module):
    profile = public_dir / "profile"
    profile.write_text(CANARY)
    profile.chmod(0o644)
    for content in (CONTENT, base64.b64encode(b"another").decode()):
        result = run_module(secret_files, file_arguments(profile, content, owner=CHAIN_USER, group=CHAIN_USER))
        assert (os.stat(profile).st_uid, profile.read_text()) == (0, CANARY)
        assert str(profile) in result["msg"] and "is a file owned by user 0" in result["msg"]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_writes_only_at_the_listed_paths(run_module, public_dir, monkeypatch):
    monkeypatch.setenv("PLACE", str(public_dir))
    arguments = {**file_arguments("$PLACE/secret"), "user": CHAIN_USER, "group": CHAIN_USER}
    assert run_module(secret_files, {**arguments, "root_paths": ["$PLACE/secret"]})["failed"]
    assert not (public_dir / "secret").exists()
    assert run_module(secret_files, {**arguments, "root_paths": [f"{public_dir}/secret"]})["changed"]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_reads_and_removes_only_at_the_listed_paths(run_module, public_dir):
    path, confined = public_dir / "secret", {"user": CHAIN_USER, "group": CHAIN_USER, "root_paths": []}
    write, read = {**confined, **file_arguments(path)}, {**confined, "state": "read", "paths": [str(path)]}
    # As on a host that has not been provisioned.
    assert run_module(secret_files, write, check=True)["changed"]
    assert run_module(secret_files, {**write, "state": "absent"})["changed"] is False
    path.write_text(CANARY)
    path.chmod(0o600)
    assert "Refusing to change" in run_module(secret_files, {**write, "state": "absent"})["msg"]
    assert "Permission denied" in run_module(secret_files, read, no_log=True)["msg"]
    assert run_module(secret_files, {**read, "root_paths": [str(path)]}, no_log=True)["files"][0]["content"] == CONTENT
