# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a controller's directory look like an operator's clone, from which `ssh` and `scp` reach every host."""

from __future__ import annotations

import os
import shlex
import shutil

from lab.settings import LOGIN_USER
from lab.testkit.playbook import Controller

_SSH_CONFIG = """\
User {user}
IdentityFile {key}
IdentitiesOnly yes
UserKnownHostsFile {known_hosts}
StrictHostKeyChecking yes
"""


def prepare(controller: Controller) -> None:
    """Copy the files that the manual's commands name, and give the OpenSSH clients the lab's login.

    All runs then start in that directory, with the inventory that the reader creates.
    """
    lab, directory = controller.lab, controller.directory
    controller.cwd = directory
    controller.playbook = "evnode.sequencer_ha.migrate"
    controller.inventory = directory / "inventory"
    shutil.copy(lab.checkout / "requirements.txt", directory)
    for name in ("inventory.example", "monitoring"):
        shutil.copytree(lab.checkout / name, directory / name)
    config = directory / "ssh_config"
    config.write_text(_SSH_CONFIG.format(user=LOGIN_USER, key=lab.ssh_key, known_hosts=lab.known_hosts), "utf-8")
    # OpenSSH takes the home directory from the account, and has no variable for another configuration.
    wrappers = directory / "bin"
    wrappers.mkdir()
    for name in ("ssh", "scp", "sftp"):
        command = shlex.join([shutil.which(name) or name, "-F", str(config)])
        (wrappers / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n', encoding="utf-8")
        (wrappers / name).chmod(0o755)
    controller.environment["PATH"] = f"{wrappers}{os.pathsep}{controller.environment['PATH']}"
    # The lab closes the connections in this directory when it cuts a host's power.
    controller.environment["ANSIBLE_SSH_CONTROL_PATH_DIR"] = str(lab.run_dir / "cp")
