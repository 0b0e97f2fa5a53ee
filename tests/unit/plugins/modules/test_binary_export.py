# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An export holds only what the service account can read, or what root alone controls."""

from __future__ import annotations

import hashlib
import os
import pwd
import shutil
import tarfile
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import binary_export as exporting
from ansible_collections.evnode.sequencer_ha.plugins.modules import binary_export
from tests.unit.plugins.conftest import CHAIN_USER

READER_UID = 61234
BINARY = {"sha256": hashlib.sha256(b"content").hexdigest(), "unit": "", "user": CHAIN_USER, "group": CHAIN_USER}


@pytest.fixture
def export(run_module, public_dir, monkeypatch):
    """Run the module, and check that a failure leaves no file."""
    exports = public_dir / "exports"
    exports.mkdir()
    monkeypatch.setattr(exporting, "EXPORT_DIR", str(exports))

    def call(path, **arguments):
        result = run_module(binary_export, {"unit": "chain", "path": str(path), "reader_uid": READER_UID, **arguments})
        assert [str(file) for file in exports.iterdir()] == ([result["export"]] if "export" in result else [])
        return result

    return call


def test_only_the_ssh_user_can_read_an_export(export, public_dir):
    (public_dir / "node").write_text("content")
    result = export(public_dir / "node", binary=BINARY)
    copy = Path(result["export"])
    assert (copy.read_text(), copy.stat().st_uid, copy.stat().st_mode & 0o777) == ("content", READER_UID, 0o600)
    assert result["libraries"] is None
    (public_dir / "evnode-libs").mkdir()
    assert export(public_dir / "node", binary=BINARY)["libraries"] == f"{public_dir}/evnode-libs"
    assert "failed" not in export("", state="absent")


def test_binary_is_read_with_the_rights_of_its_account(export, public_dir):
    (public_dir / "private").write_text("content")
    (public_dir / "private").chmod(0o600)
    (public_dir / "node").symlink_to("private")
    assert "Permission denied" in export(public_dir / "node", binary=BINARY)["msg"]


def test_directory_in_place_of_a_binary_is_refused(export, public_dir):
    assert "not a regular file" in export(public_dir, binary=BINARY)["msg"]


def test_path_with_a_parent_reference_is_refused(export, public_dir):
    (public_dir / "node").write_text("content")
    assert "without '..'" in export(f"{public_dir}/exports/../node", binary=BINARY)["msg"]


def test_directory_is_archived_without_following_links(export, public_dir):
    (public_dir / "libs").mkdir()
    (public_dir / "libs/libc.so").write_text("content")
    (public_dir / "libs/link").symlink_to("/etc")
    with tarfile.open(export(public_dir / "libs")["export"]) as archive:
        kinds = {os.path.normpath(member.name): member.type for member in archive}
    assert kinds == {".": tarfile.DIRTYPE, "libc.so": tarfile.REGTYPE, "link": tarfile.SYMTYPE}


@pytest.mark.parametrize("owned", ["bin", "private", "private/below"])
def test_directory_that_the_account_can_redirect_or_change_is_refused(export, public_dir, owned):
    (public_dir / "private/below").mkdir(parents=True)
    (public_dir / "bin").mkdir()
    (public_dir / "bin/evnode-libs").symlink_to(public_dir / "private")
    shutil.chown(public_dir / owned, CHAIN_USER)
    assert f"{public_dir / owned} belongs to" in export(public_dir / "bin/evnode-libs")["msg"]


@pytest.fixture
def install(run_module, public_dir, monkeypatch):
    """Upload a file and run the module; the upload never stays."""
    monkeypatch.setattr(exporting, "_UPLOAD_DIR", str(public_dir))
    (public_dir / "bin").mkdir()

    def call(content="content", **arguments):
        upload = Path(exporting.upload_path("chain"))
        upload.write_text(content)
        upload.chmod(0o600)
        options = {"state": "installed", "unit": "chain", "path": f"{public_dir}/bin/node", "sha256": BINARY["sha256"]}
        result = run_module(binary_export, {**options, **arguments})
        assert not upload.exists()
        return result

    return call


def test_upload_is_renamed_only_after_its_checksum_is_verified(install, public_dir):
    node = public_dir / "bin" / "node"
    assert "was changed on its way" in install("other", binary=BINARY)["msg"]
    assert not node.exists()
    assert install(binary=BINARY)["changed"]
    assert (node.read_text(), node.stat().st_uid, node.stat().st_mode & 0o777) == ("content", 0, 0o755)


def test_root_installs_nothing_in_a_directory_of_the_account(install, public_dir):
    shutil.chown(public_dir / "bin", CHAIN_USER)
    assert "Refusing to use" in install()["msg"]
    assert install(binary=BINARY)["changed"]
    assert (public_dir / "bin" / "node").stat().st_uid == pwd.getpwnam(CHAIN_USER).pw_uid
