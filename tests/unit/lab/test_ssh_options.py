# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The SSH options that Ansible uses with the checkout's ansible.cfg, in the lab and outside it."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from lab import fleet
from lab.settings import CHECKOUT, from_environment


@pytest.mark.parametrize(("is_lab", "compression"), [(False, "yes"), (True, "no")])
def test_only_the_lab_turns_compression_off(tmp_path: Path, is_lab: bool, compression: str) -> None:
    lab_inventory = fleet.inventory(from_environment({}, tmp_path))
    variables = lab_inventory["all"]["children"]["evnode_members"]["vars"] if is_lab else {}
    ssh = tmp_path / "ssh"  # writes the effective options, and connects to nothing
    ssh.write_text(f'#!/bin/sh\nssh -G -F /dev/null "$@" >{tmp_path}/options\n')
    ssh.chmod(0o755)
    host = {**variables, "ansible_ssh_executable": str(ssh), "ansible_control_path_dir": str(tmp_path)}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": {"127.0.0.1": host}}}))

    subprocess.run(
        [sys.executable, "-m", "ansible", "adhoc", "all", "-i", tmp_path / "hosts.yml", "-m", "raw", "-a", "true"],
        env={**os.environ, "ANSIBLE_CONFIG": str(CHECKOUT / "ansible.cfg")},
        stdin=subprocess.DEVNULL,
        check=True,
    )

    options = (tmp_path / "options").read_text().splitlines()
    assert {f"compression {compression}", "controlpersist 60", "serveraliveinterval 5"} <= set(options)
