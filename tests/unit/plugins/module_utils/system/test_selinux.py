# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""SELinux labels, with the extended attribute kept in a dictionary so that the tests run on any kernel."""

from __future__ import annotations

import errno
import hashlib
import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.binary_upgrade import Upgrade
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import selinux
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

ME = Account(os.geteuid(), os.getegid())


def label(file_type: str) -> str:
    return f"system_u:object_r:{file_type}:s0:c1,c2"


@pytest.fixture
def labelled(tmp_path, monkeypatch):
    """Enable SELinux, with user_home_t as the type of new files; return a function that creates a labelled file."""
    labels: dict[int, bytes] = {}
    (tmp_path / "enforce").write_text("1")
    monkeypatch.setattr(selinux, "ENFORCE_FILE", str(tmp_path / "enforce"))
    inherited = label("user_home_t").encode() + b"\0"
    monkeypatch.setattr(os, "getxattr", lambda path, _name: labels.get(os.stat(path).st_ino, inherited))
    monkeypatch.setattr(os, "setxattr", lambda path, _name, value: labels.update({os.stat(path).st_ino: value}))

    def create(name: str, file_type: str, mode: int = 0o755) -> str:
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(name)
        path.chmod(mode)
        labels[path.stat().st_ino] = label(file_type).encode() + b"\0"
        return str(path)

    return create


def fail_with(number: int):
    def fail(*_arguments):
        raise OSError(number, os.strerror(number))

    return fail


@pytest.mark.parametrize(
    ("use", "before", "after"),
    [
        *((selinux.EXECUTE, before, "bin_t") for before in ("user_home_t", "var_lib_t", "default_t", "bin_t")),
        (selinux.EXECUTE, "evnode_exec_t", "evnode_exec_t"),
        (selinux.READ, "default_t", "etc_t"),
        (selinux.READ, "var_lib_t", "var_lib_t"),
    ],
)
def test_only_a_type_that_systemd_cannot_use_is_changed(labelled, use, before, after):
    path = labelled("file", before)
    assert selinux.ensure_label(path, use, check=True) is (before != after)
    assert selinux.label_of(path) == label(before)
    assert selinux.ensure_label(path, use) is (before != after)
    assert selinux.label_of(path) == label(after)
    assert not selinux.ensure_label(path, use)


def test_nothing_is_labelled_without_selinux(labelled, tmp_path):
    path = labelled("node", "default_t")
    (tmp_path / "enforce").unlink()
    assert selinux.label_binary(path, ME) == []
    assert selinux.label_of(path) == label("default_t")


def test_labelling_a_directory_skips_links_and_data_files(labelled, tmp_path):
    paths = [labelled("libs/ld.so", "default_t"), labelled("libs/data", "default_t", 0o644), labelled("out", "tmp_t")]
    (tmp_path / "libs/link").symlink_to(paths[2])
    assert selinux.label_binaries(str(tmp_path / "libs"))
    assert [selinux.label_of(path) for path in paths] == [label("bin_t"), label("default_t"), label("tmp_t")]


def test_refused_label_is_an_error_unless_the_file_system_has_no_labels(labelled, monkeypatch):
    path = labelled("node", "nfs_t")
    monkeypatch.setattr(os, "setxattr", fail_with(errno.EOPNOTSUPP))
    assert selinux.label_binary(path, ME) == []
    monkeypatch.setattr(os, "setxattr", fail_with(errno.EACCES))
    with pytest.raises(selinux.LabelError, match="Permission denied"):
        selinux.label_binary(path, ME)


@pytest.mark.parametrize("can_link", [True, False])
def test_upgrade_and_its_rollback_keep_the_label(labelled, monkeypatch, can_link):
    path, source = labelled("node", "evnode_exec_t"), labelled("new", "var_lib_t")
    if not can_link:
        monkeypatch.setattr(os, "link", fail_with(errno.EPERM))
    upgrade = Upgrade(path, ME, source, hashlib.sha256(b"new").hexdigest())
    upgrade.write_staged()
    upgrade.swap()
    assert selinux.label_of(path) == label("evnode_exec_t")
    upgrade.undo()
    assert selinux.label_of(path) == label("evnode_exec_t")


@pytest.mark.usefixtures("labelled")
def test_files_that_restorecon_would_break_are_listed(monkeypatch):
    defaults = {"/data/node": "default_t", "/data/node.env": "default_t", "/etc/node.env": "etc_t", "/opt/n": "usr_t"}
    monkeypatch.setattr(selinux, "default_label", lambda path: label(defaults[path]))
    assert selinux.missing_rules("/opt/n", ["/etc/node.env"]) == []
    assert selinux.missing_rules("/data/node", ["-/data/node.env"]) == [
        {"path": "/data/node", "default_type": "default_t", "needed_type": "bin_t"},
        {"path": "/data/node.env", "default_type": "default_t", "needed_type": "etc_t"},
    ]
