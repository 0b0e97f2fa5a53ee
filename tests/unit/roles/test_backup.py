# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With the real Ansible: a backup gets the run's Vault password, and an undecided inventory fails the run."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from .runs import CHECKOUT, synced_members
from .stub_modules import run_with_stubs

REQUEST = {"evnode.sequencer_ha.decide": {"about": "request"}, "run_once": True, "tags": ["backup"]}


@pytest.mark.parametrize("has_password", [True, False])
def test_encryption_needs_the_vault_password_of_the_run(tmp_path: Path, has_password: bool) -> None:
    hosts, answers = synced_members(leader="node-1")
    (tmp_path / "password").write_text("a password")
    options = ["--tags", "backup", "-e", "evnode_backup_secrets=encrypted"]
    options += [f"--vault-password-file={tmp_path}/password"] if has_password else []
    run = run_with_stubs(tmp_path, [REQUEST], hosts, answers, *options, code=0 if has_password else 2)
    assert ("has no Vault password" in run.shown) is not has_password


@pytest.mark.parametrize("choice", ["", "false"])
def test_an_undecided_run_shows_the_health_and_then_fails(tmp_path: Path, choice: str) -> None:
    hosts, answers = synced_members(leader="node-1")
    tasks = yaml.safe_load((CHECKOUT / "playbooks/parts/backup.yml").read_bytes())[-1]["tasks"]
    run = run_with_stubs(
        tmp_path, tasks, hosts, answers, "-e", f"evnode_backup_secrets={choice}", code=0 if choice else 2
    )
    assert [text in run.shown for text in ("Health: ", "The backup was written, but")] == [not choice] * 2
