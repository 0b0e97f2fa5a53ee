# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A removed member loses the signing key, and nothing else."""

from __future__ import annotations

import grp
import hashlib
import json
import os
import pwd

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import removal_states
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations.state_module import StateResult
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

ALL = ["genesis.json", "jwt", "passphrase", "signer.json"]


@pytest.fixture
def member(tmp_path, monkeypatch):
    monkeypatch.setattr(removal_states, "clean_up_after_cluster", lambda _member, _check, **_options: StateResult([]))
    home = tmp_path / "home"
    home.mkdir()
    for name in ALL:
        (home / name).write_text(name, encoding="ascii")
    profile = {
        "unit": "chain",
        "user": pwd.getpwuid(os.getuid()).pw_name,
        "group": grp.getgrgid(os.getgid()).gr_name,
        "home": str(home),
        "genesis_path": str(home / "genesis.json"),
        "genesis_sha256": hashlib.sha256(b"genesis.json").hexdigest(),
        "signer": {"path": str(home / "signer.json")},
        "passphrase_file": str(home / "passphrase"),
    }
    return Member(profile, {}, "node-1", run="this", run_dir=str(tmp_path / "run"))


def files_of(member):
    return sorted(os.listdir(member.profile["home"]))


def test_the_key_and_its_passphrase_are_removed_once(member):
    planned = removal_states.dismiss_member(member, True).changes
    assert len(planned) == 2 and files_of(member) == ALL
    assert removal_states.dismiss_member(member, False).changes == planned
    assert files_of(member) == ["genesis.json", "jwt"]
    assert removal_states.dismiss_member(member, False).changes == []


@pytest.mark.parametrize(("holder", "left"), [("this", ALL), ("an earlier one", ALL[:2])])
def test_a_host_that_is_still_in_the_inventory_keeps_the_key(member, tmp_path, holder, left):
    (tmp_path / "run" / "chain").mkdir(parents=True)
    (tmp_path / "run" / "chain" / "lock.json").write_text(json.dumps({"run": holder}), encoding="ascii")
    removal_states.dismiss_member(member, False)
    assert files_of(member) == left


def test_a_member_of_another_chain_is_not_changed(member, monkeypatch):
    monkeypatch.setattr(
        removal_states, "clean_up_after_cluster", lambda *_arguments, **_options: pytest.fail("its node was stopped")
    )
    member.profile["genesis_sha256"] = "0" * 64
    with pytest.raises(HaError, match="another chain"):
        removal_states.dismiss_member(member, False)
    assert files_of(member) == ALL


def test_a_link_does_not_count_as_a_removed_key(member, tmp_path):
    key = member.profile["signer"]["path"]
    os.rename(key, tmp_path / "elsewhere")
    os.symlink(tmp_path / "elsewhere", key)
    with pytest.raises(HaError, match="is a link"):
        removal_states.dismiss_member(member, False)


def test_a_signer_in_a_kms_has_no_files(member):
    member.profile.update(signer={"path": None}, passphrase_file=None)
    assert removal_states.dismiss_member(member, False).changes == []
