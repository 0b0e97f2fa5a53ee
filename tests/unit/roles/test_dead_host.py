# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`status` and `repair` connect to a dead host once, because each attempt takes the whole SSH timeout.

A rollback tries again: it starts a signer, and must see a member that has returned.
"""

from __future__ import annotations

import json

import pytest

from tests.unit import playbook

TIMED_OUT = "ssh: connect to host port 22: Connection timed out"
NAMES = ["node-1", "node-2", "node-3"]


@pytest.mark.parametrize("name", ["status", "repair"])
def test_a_dead_host_gets_one_attempt_and_its_error_is_shown(tmp_path, name):
    hosts = {}
    for number, host in enumerate(NAMES, start=1):
        ssh = tmp_path / f"ssh-{host}"
        # Ansible first asks the executable whether it knows ControlPersist.
        ssh.write_text(
            f'#!/bin/sh\ncase "$*" in *127.0.0.*) echo {host} >>{tmp_path}/attempts;; esac\n'
            f"echo '{TIMED_OUT}' >&2\nexit 255\n"
        )
        ssh.chmod(0o755)
        hosts[host] = {"ansible_host": f"127.0.0.{number}", "ansible_ssh_executable": str(ssh)}
    groups = {
        "evnode_sequencer": {"hosts": {"node-1": hosts.pop("node-1")}},
        "evnode_joiners": {"hosts": hosts},
    }
    (tmp_path / "hosts").write_text(json.dumps({"all": {"children": {"evnode_members": {"children": groups}}}}))
    done = playbook.run(tmp_path, f"evnode.sequencer_ha.{name}")
    assert done.returncode and TIMED_OUT in " ".join(done.stdout.split()), done.stdout + done.stderr
    assert sorted((tmp_path / "attempts").read_text().split()) == NAMES
