# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether SSH checks a host's key, as the real ssh answers it. No connection is opened."""

from __future__ import annotations

import re
from types import SimpleNamespace

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run import host_keys
from lab.settings import CHECKOUT

ANSIBLE, SSH = "set ansible_host_key_checking: true", "remove StrictHostKeyChecking="


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.delenv("ANSIBLE_HOST_KEY_CHECKING", raising=False)
    config = tmp_path / "config"
    config.write_text(
        "Host 127.0.0.2\n StrictHostKeyChecking no\nMatch user lax\n StrictHostKeyChecking accept-new\n",
        encoding="utf-8",
    )
    return {"inventory_hostname": "node-2", "ansible_host": "127.0.0.1", "ansible_ssh_args": f"-F {config}"}


@pytest.mark.parametrize(
    ("variables", "remedy"),
    [
        ({}, ""),
        ({"ansible_ssh_common_args": "-o StrictHostKeyChecking=yes"}, ""),
        ({"ansible_host_key_checking": False}, ANSIBLE),
        ({"ansible_host_key_checking": "no", "ansible_ssh_common_args": "-o StrictHostKeyChecking=yes"}, ANSIBLE),
        ({"ansible_ssh_common_args": "-o 'StrictHostKeyChecking off'"}, f"{SSH}no"),
        ({"ansible_ssh_extra_args": "-oStrictHostKeyChecking=accept-new"}, f"{SSH}accept-new"),
        ({"ansible_host": "127.0.0.2"}, f"{SSH}no"),
        ({"ansible_host": "127.0.0.2", "ansible_ssh_common_args": "-o StrictHostKeyChecking=yes"}, ""),
        ({"ansible_user": "lax"}, f"{SSH}accept-new"),
        ({"ansible_host_key_checking": False, "ansible_connection": "local"}, ""),
    ],
)
def test_every_way_to_turn_the_check_off_has_its_remedy(host, variables, remedy):
    found = host_keys.find_remedy({**host, **variables})
    assert found.startswith(remedy) and bool(found) == bool(remedy)


def test_the_variables_in_the_manual_turn_the_check_on_in_awx(host, monkeypatch):
    monkeypatch.setenv("ANSIBLE_HOST_KEY_CHECKING", "False")
    assert host_keys.find_remedy(host).startswith(ANSIBLE)
    page = (CHECKOUT / "awx" / "README.md").read_text(encoding="utf-8")
    shown = yaml.safe_load(re.search(r"### Host keys.*?```yaml(.*?)```", page, re.S)[1])
    assert host_keys.find_remedy({**host, **shown}) == ""


def test_arguments_that_ssh_rejects_are_refused_and_not_quoted(host):
    with pytest.raises(HaError, match=r"Cannot tell whether SSH checks the host key of 127\.0\.0\.1") as error:
        host_keys.find_remedy({**host, "ansible_ssh_common_args": "-o NoSuchOption=hunter2"})
    assert "hunter2" not in error.value.message


def test_only_unverified_hosts_are_named_and_the_risk_can_be_accepted(host):
    hosts = {"node-2": host, "node-3": {**host, "ansible_host_key_checking": False}}
    run = SimpleNamespace(settings={}, host_variables=hosts.get, chain={"joining": list(hosts)})
    with pytest.raises(HaError, match="host key of node-3, so"):
        host_keys.require_verified_joiners(run)
    run.settings["evnode_accept_unverified_hosts"] = True
    host_keys.require_verified_joiners(run)
