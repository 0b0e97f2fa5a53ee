# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings are read back from the record that the installation writes."""

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import installed
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.installed import read_installed_settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import da_monitor_service, watch_service


@pytest.fixture
def read(host, monkeypatch):
    monkeypatch.setattr(client_proxy, "PROXY_DIR", str(host.directory))
    return lambda: read_installed_settings("chain", str(host.directory), host.member.config_dir)


@pytest.mark.parametrize(("self_repair", "port"), [(False, 0), (False, 9310), (True, 9320)])
def test_current_units(host, read, monkeypatch, self_repair, port):
    monkeypatch.setattr(watch_service, "wait_for_http", lambda *_arguments: None)
    monkeypatch.setattr(da_monitor_service, "list_start_files", lambda _member: {"home": ("/it's 100% $é", 4)})
    host.member = host.member._replace(self_repair=self_repair, watch_port=port, intake_ports=[80])
    host.install()
    assert (
        read().items()
        >= {"client_proxy": False, "local_filters": False, "self_repair": self_repair, "watch_port": port}.items()
    )
    assert (read()["has_services"], read()["repair_intake_ports"]) == (True, [80] if self_repair else [])


def test_a_deleted_unit_has_no_setting_and_a_masked_one_cannot_get_any(host, read, monkeypatch):
    monkeypatch.setattr(watch_service, "wait_for_http", lambda *_arguments: None)
    host.member = host.member._replace(watch_port=9310)
    host.install()
    for kind in ("watch", "da"):
        host.path(kind).unlink()
    host.path("da").symlink_to("/dev/null")
    assert (
        read().items() >= {"client_proxy": False, "local_filters": False, "self_repair": None, "watch_port": 0}.items()
    )
    assert not read()["has_services"]


@pytest.mark.parametrize(
    ("has_rules", "problem", "found"), [(True, "no nft", True), (False, None, False), (False, "no nft", None)]
)
def test_the_firewall_is_off_only_if_it_could_be_on(host, read, monkeypatch, has_rules, problem, found):
    monkeypatch.setattr(installed, "raft_rules_path", lambda _unit: host.directory / ("." if has_rules else "absent"))
    monkeypatch.setattr(installed, "nft_problem", lambda: problem)
    assert read()["raft_firewall"] is found
