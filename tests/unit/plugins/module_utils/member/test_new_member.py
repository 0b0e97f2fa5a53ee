# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the paths for a node's directories, keys and binary on a host that will become a member."""

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.new_member import (
    binary_refusal,
    directory_refusals,
    file_refusals,
    sequencer_refusals,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import account
from tests.unit.plugins.conftest import CHAIN_USER

if t.TYPE_CHECKING:
    from pathlib import Path


class Host:
    """A host on which the chain's account has an empty home."""

    def __init__(self, public_dir: Path) -> None:
        self.home, self.keys = public_dir / "home", public_dir / "keys"
        for directory in (self.home, self.keys):
            directory.mkdir()
        shutil.chown(self.home, CHAIN_USER, CHAIN_USER)
        self.node = {
            "home": str(self.home),
            "db_path": str(self.home / "data"),
            "binary": str(public_dir / "bin" / "node"),
            "signer": {"path": str(self.home / "config" / "signer.json")},
            "passphrase_file": str(self.keys / "passphrase"),
            "jwt_file": str(self.keys / "jwt"),
        }

    def refused(self) -> list[str]:
        who = account(CHAIN_USER, CHAIN_USER)
        directories = directory_refusals(self.node, f"{self.home}/raft", who)
        return [str(refusal) for refusal in (*directories, *file_refusals(self.node, who, has_binary=False))]


@pytest.fixture
def host(public_dir: Path) -> Host:
    return Host(public_dir)


def test_an_empty_host_is_accepted(host: Host) -> None:
    assert host.refused() == []


def test_an_empty_root_owned_mount_point_is_accepted_as_the_home(host: Host) -> None:
    shutil.chown(host.home, "root", "root")
    assert host.refused() == []


def test_all_wrong_owners_in_the_home_are_reported_at_once(host: Host) -> None:
    for name in ("config/genesis.json", "config/node_key.json", "data/000001.vlog", "data/MANIFEST"):
        (host.home / name).parent.mkdir(exist_ok=True)
        (host.home / name).touch()
    os.chown(host.home / "data", 61002, 61002)
    (refused,) = host.refused()
    assert refused.startswith(
        f"{host.home} contains files that do not belong to user {CHAIN_USER}: config owned by user 0, "
        "config/genesis.json owned by user 0, config/node_key.json owned by user 0, "
        "data owned by user 61002 and 2 more; run chown -R to give"
    )
    subprocess.run(["chown", "-R", f"{CHAIN_USER}:", str(host.home)], check=True)
    assert host.refused() == []


def test_a_dangling_link_in_the_home_is_reported(host: Host) -> None:
    (host.home / "data").symlink_to("/nowhere")
    os.chown(host.home / "data", *os.stat(host.home)[4:6], follow_symlinks=False)
    assert host.refused() == [
        f"{host.home}/data is a link to /nowhere, which does not exist; create the link's target, or remove the link"
    ]


def test_a_key_with_another_owner_is_reported_but_the_client_may_own_the_jwt_secret(host: Host) -> None:
    for name in ("passphrase", "jwt"):
        (host.keys / name).touch()
        (host.keys / name).chmod(0o640)
        shutil.chown(host.keys / name, "root", CHAIN_USER)
    (refused,) = host.refused()
    assert "passphrase already exists, and is owned by user" in refused and f"instead of user {CHAIN_USER}" in refused
    (host.keys / "jwt").chmod(0o644)
    assert ["chmod o=" in refused for refused in host.refused()] == [False, True]


def test_the_sequencers_evnode_yaml_is_in_a_directory_that_the_account_cannot_change(host: Host) -> None:
    (host.home / "config").mkdir()
    host.node["yaml_path"] = str(host.home / "config" / "evnode.yaml")
    who, raft_dir = account(CHAIN_USER, CHAIN_USER), f"{host.home}/raft"
    (refused,) = sequencer_refusals(host.node, raft_dir, who)
    assert refused.found == (
        f"user {CHAIN_USER} cannot write to {host.home}/config to replace {host.home}/config/evnode.yaml"
    )
    shutil.chown(host.home, "root", "root")  # now root can replace it safely
    assert sequencer_refusals(host.node, raft_dir, who) == []


@pytest.mark.parametrize(
    ("owner", "mode", "is_refused"), [(0, 0o755, False), (61002, 0o755, True), (0, 0o777, True), (0, 0o757, True)]
)
def test_a_binary_is_installed_only_where_root_alone_can_replace_it(
    public_dir: Path, owner: int, mode: int, is_refused: bool
) -> None:
    directory = public_dir / "opt"
    (directory / "bin").mkdir(parents=True)
    os.chown(directory, owner, 0)
    directory.chmod(mode)
    refused = binary_refusal(f"{directory}/bin/node")
    assert (refused is not None) == is_refused
    assert refused is None or str(directory) in refused.found
