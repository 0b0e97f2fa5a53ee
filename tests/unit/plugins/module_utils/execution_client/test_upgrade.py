# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which file an upgrade of the execution client replaces, and in what sandbox the new one is tested."""

from __future__ import annotations

import os
import pwd

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client import upgrade
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import client_sandbox
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client, Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import Result

CLIENT = Client("reth", "127.0.0.1:8545")
ELF = b"\x7fELF"


@pytest.fixture
def unit(monkeypatch):
    properties = {
        "LoadState": "loaded", "User": pwd.getpwuid(os.geteuid()).pw_name, "Group": "", "Environment": [],
        "EnvironmentFiles": [], "ExecMainStartTimestamp": 0, "DynamicUser": False, "SupplementaryGroups": [],
    }  # fmt: skip
    monkeypatch.setattr(upgrade.systemd, "all_properties", lambda *_unit, run: properties)

    def start(binary, root=""):
        properties.update(ExecStart=[[binary, [binary, "node", "--datadir", "/data"], False]], RootDirectory=str(root))

    return start


def test_the_binary_of_an_image_is_below_its_root_directory(unit, tmp_path):
    (tmp_path / "ev-reth").write_bytes(ELF)
    unit("/ev-reth", tmp_path)
    assert upgrade.read_command(CLIENT).path == str(tmp_path / "ev-reth")


@pytest.mark.parametrize(("name", "content"), [("start-reth.sh", b"#!/bin/sh"), ("setpriv", ELF), ("reth", None)])
def test_a_script_or_a_launcher_is_never_replaced(unit, tmp_path, name, content):
    if content:
        (tmp_path / name).write_bytes(content)
    unit(str(tmp_path / name))
    with pytest.raises(upgrade.UnknownBinaryError, match="not the binary of reth or geth itself"):
        upgrade.read_command(CLIENT)


def test_a_link_in_an_image_does_not_lead_to_a_file_of_the_host(unit, tmp_path):
    (tmp_path / "root").mkdir()
    (tmp_path / "host-reth").write_bytes(ELF)
    (tmp_path / "root" / "reth").symlink_to(tmp_path / "host-reth")
    unit("/reth", tmp_path / "root")
    with pytest.raises(upgrade.UnknownBinaryError):
        upgrade.read_command(CLIENT)


def test_the_test_cannot_touch_the_running_client(unit, tmp_path, monkeypatch):
    (tmp_path / "reth").write_bytes(ELF)
    unit(str(tmp_path / "reth"))
    source = "[Service]\nRuntimeDirectory=reth\nBindPaths=/data\nReadWritePaths=/data\nExecStartPre=/bin/prune\nNice=3"
    texts = []

    def run_once(_service, text, _run):
        texts.append(text)
        return client_sandbox.Outcome(has_failed=True, last_output="error: unexpected argument")

    monkeypatch.setattr(client_sandbox, "run_once", run_once)
    with pytest.raises(HaError, match="would not start again: error: unexpected argument"):
        upgrade.require_working_flags(
            Member({"unit": "chain"}, {}, "node-1", client=CLIENT),
            lambda argv, **_options: Result(0, source if argv[1] == "cat" else "", ""),
        )
    lines = texts[0].replace('"', "").splitlines()
    assert {"Nice=3", "BindReadOnlyPaths=/data", "ReadOnlyPaths=-/data", "PrivateNetwork=yes"} <= set(lines)
    assert f"ExecStart={tmp_path}/reth node --datadir /data --help" in lines
    assert not [line for line in lines if line.startswith(("Runtime", "BindPaths", "ReadWrite", "ExecStartPre"))]
