# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each member keeps facts of its own, through a first stage that decides for all of them."""

from __future__ import annotations

import socket
from pathlib import Path

from .runs import play


def test_every_member_keeps_facts_of_its_own_and_settings_may_be_made_of_them(tmp_path: Path) -> None:
    """With ansible-core 2.21 a task that ran once for all can make their facts one and the same dictionary.

    Nobody has gathered the facts that the settings are made of.
    """
    names = ("node-1", "node-2", "node-3")
    own = {
        "evnode_service": "no-such-unit",
        "evnode_node_id": "{{ ansible_facts['hostname'] }}-{{ inventory_hostname }}",
    }
    node_ids = [f"{socket.gethostname().partition('.')[0]}-{name}" for name in names]
    conditions = [
        "ansible_facts['found_on'] == inventory_hostname",
        # And what was decided once is known on all.
        "discovery_chain.run == hostvars['node-1'].discovery_chain.run",
        f"discovery_chain.cluster.members | map(attribute='node_id') | sort == {node_ids}",
    ]
    tasks = [
        {"ansible.builtin.set_fact": {"found_on": "{{ inventory_hostname }}", "cacheable": True}},
        {"ansible.builtin.assert": {"that": conditions}},
    ]
    play(tmp_path, tasks, dict.fromkeys(names, own), begin=True)


def test_a_template_with_something_undefined_is_named_with_its_setting(tmp_path: Path) -> None:
    hosts: dict[str, dict[str, str]] = {name: {} for name in ("node-1", "node-2", "node-3")}
    hosts["node-2"]["evnode_address"] = "{{ private_address }}"
    shown = " ".join(play(tmp_path, [], hosts, code=2, begin=True).split())
    assert "node-2: The template in evnode_address uses an undefined variable" in shown
