# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an uninstall refuses on the sequencer's host."""

from __future__ import annotations

import os
import pwd
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._operations import uninstall
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result


@pytest.fixture
def member(tmp_path, monkeypatch):
    monkeypatch.setattr(uninstall, "run", lambda _argv: Result(0, "[Service]\nExecStart=/bin/chain\n", ""))
    (tmp_path / "etc" / "chain").mkdir(parents=True)
    (tmp_path / "volume").mkdir()
    profile = {
        "unit": "chain", "user": pwd.getpwuid(os.geteuid()).pw_name, "group": None,
        "db_path": str(tmp_path / "data"), "yaml_path": str(tmp_path / "evnode.yaml"),
    }  # fmt: skip
    return Member(profile, {}, "node-1", config_dir=str(tmp_path / "etc"), state_dir=str(tmp_path / "state"))


@pytest.mark.parametrize("name", ["data", "evnode.yaml"])
def test_only_a_link_through_the_collections_files_is_refused(member, tmp_path, name):
    (tmp_path / name).symlink_to("volume")
    uninstall.require_own_start(member)
    (tmp_path / name).unlink()
    (tmp_path / "etc" / "chain" / "store").symlink_to(tmp_path / "volume")
    (tmp_path / "between").symlink_to("etc/chain/store")
    (tmp_path / name).symlink_to("between")
    with pytest.raises(HaError, match=f"{name} is a link to .*/etc/chain/store, which would be removed"):
        uninstall.require_own_start(member)


def test_a_unit_that_reads_the_collections_files_is_refused(member, monkeypatch):
    text = f"EnvironmentFile={member.config_dir}/chain/environment.env\n"
    monkeypatch.setattr(uninstall, "run", lambda _argv: Result(0, text, ""))
    with pytest.raises(HaError, match="or one of its drop-ins uses"):
        uninstall.require_own_start(member)


def test_an_adopted_sequencer_is_refused_until_that_is_undone(member, monkeypatch):
    record = mock.Mock(phase="adopted")
    monkeypatch.setattr(uninstall.adoption, "load", {f"{member.state}/adoption": record}.get)
    with pytest.raises(HaError, match="the adopt playbook has written chain"):
        uninstall.require_own_start(member)
    record.phase = "returned"
    uninstall.require_own_start(member)
