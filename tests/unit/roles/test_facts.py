# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each member keeps its own facts, even after a first stage that decides for all of them."""

from __future__ import annotations

import os
import socket
from pathlib import Path

import pytest

from .runs import play


@pytest.mark.skipif(os.geteuid() != 0, reason="discovery becomes root")
def test_every_member_keeps_its_own_facts_and_settings_may_use_them(tmp_path: Path) -> None:
    """With ansible-core 2.21, a run_once task can make all hosts share one dictionary of facts.

    The facts that the settings use have not been gathered beforehand.
    """
    names = ("node-1", "node-2", "node-3")
    own = {
        "evnode_service": "no-such-unit",
        "evnode_node_id": "{{ ansible_facts['hostname'] }}-{{ inventory_hostname }}",
    }
    node_ids = [f"{socket.gethostname().partition('.')[0]}-{name}" for name in names]
    conditions = [
        "ansible_facts['found_on'] == inventory_hostname",
        # The result of the run_once decision is available on every host.
        "discovery_chain.run == hostvars['node-1'].discovery_chain.run",
        f"discovery_chain.cluster.members | map(attribute='node_id') | sort == {node_ids}",
    ]
    tasks = [
        {"ansible.builtin.set_fact": {"found_on": "{{ inventory_hostname }}", "cacheable": True}},
        {"ansible.builtin.assert": {"that": conditions}},
    ]
    play(tmp_path, tasks, dict.fromkeys(names, own), begin=True)


def test_undefined_variable_in_a_template_is_reported_with_its_setting(tmp_path: Path) -> None:
    hosts: dict[str, dict[str, str]] = {name: {} for name in ("node-1", "node-2", "node-3")}
    hosts["node-2"]["evnode_address"] = "{{ private_address }}"
    shown = " ".join(play(tmp_path, [], hosts, code=2, begin=True).split())
    assert "node-2: The template in evnode_address uses an undefined variable" in shown
