# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the README and of the installation page, typed into a shell that has none of the lab's variables."""

from __future__ import annotations

import shlex
import shutil
import subprocess

import pytest

from lab.settings import CHECKOUT
from lab.testkit import history, workstation
from lab.testkit.manual import read_blocks, use_lab_addresses

HOSTS = 3
INSTALLED = "docs/start/install.md#as-an-installed-collection"

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def clone(controller):
    """The tracked files of this checkout, with its uncommitted changes."""
    workstation.prepare(controller)
    directory = controller.tmp / "clone"
    names = subprocess.run(["git", "ls-files"], cwd=CHECKOUT, capture_output=True, text=True, timeout=60, check=True)
    for name in names.stdout.splitlines():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(CHECKOUT / name, directory / name, follow_symlinks=False)
    return directory


def type_commands(controller, name, directory, commands):
    shell = f"""
        unset "${{!ANSIBLE_@}}" "${{!EVNODE_@}}"
        export XDG_CONFIG_HOME=${{XDG_CONFIG_HOME:-~/.config}} HOME={shlex.quote(str(controller.tmp))}
        cd {shlex.quote(str(directory))}
    """
    outcome = controller.run_script(name, shell + commands)
    assert outcome.code == 0, outcome.tail()
    return outcome


def enter_hosts_and_unit(lab, inventory):
    hosts, settings = inventory / "hosts.yml", inventory / "group_vars" / "evnode_members.yml"
    hosts.write_text(use_lab_addresses(hosts.read_text(encoding="utf-8").partition("# Optional")[0], lab), "utf-8")
    unit = f"evnode_service: {lab.layout.unit}"
    settings.write_text(settings.read_text(encoding="utf-8").replace("evnode_service: ev-node", unit), "utf-8")


def run_playbooks(controller, name, directory, commands):
    """Require the stage output and a report, which only an ansible.cfg that was found can enable."""
    outcome = type_commands(controller, name, directory, f". .venv/bin/activate\n{commands}")
    assert "TASK [" not in outcome.text and "WARNING" not in outcome.text, outcome.tail()
    assert list((directory / "reports").glob("*.json"))


def test_the_readme_migrates_from_a_clone(lab, controller, clone):
    setup, playbooks = read_blocks("README.md")[0].text.split("# then enter your hosts and the unit\n")
    type_commands(controller, "setup", clone, setup)
    enter_hosts_and_unit(lab, clone / "inventory")
    run_playbooks(controller, "migrate", clone, playbooks)
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


def test_the_installed_collection_rolls_back(lab, controller, clone):
    directory = controller.tmp / "elsewhere"
    directory.mkdir()
    setup, config = read_blocks(INSTALLED)
    type_commands(controller, "install", directory, setup.text.replace("/path/to/clone", str(clone)))
    (directory / "ansible.cfg").write_text(config.text, encoding="utf-8")
    enter_hosts_and_unit(lab, directory / "inventory")
    blocks = history.blocks(lab, lab.hosts[0], 1, history.height(lab, lab.hosts[0]))
    run_playbooks(controller, "rollback", directory, "ansible-playbook evnode.sequencer_ha.rollback -i inventory")
    assert history.single_problems(lab, blocks, cluster=True) == []
