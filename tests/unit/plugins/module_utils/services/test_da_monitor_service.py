# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every member has the DA monitor, and a unit that records its position as root."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.config import MonitorConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import member_services, watch_service
from tests.unit.plugins.module_utils.services.fake_host import FakeHost


@pytest.mark.parametrize("watch_port", [0, 9310])
def test_the_monitor_tests_the_access_only_for_metrics_and_is_removed_with_the_cluster(
    host: FakeHost, monkeypatch: pytest.MonkeyPatch, watch_port: int
) -> None:
    monkeypatch.setattr(watch_service, "wait_for_http", lambda *_arguments: None)
    host.member, unit = host.member._replace(watch_port=watch_port), host.path("da")

    assert f"write {unit}" in host.install()
    assert {"User=evnode", "Group=chains", "RuntimeDirectory=evnode-da-chain"} <= set(unit.read_text().splitlines())
    assert host.read_config("da")["has_metrics"] is bool(watch_port)
    assert host.install() == []

    assert f"remove {unit}" in member_services.remove(host.member, check=False, run=host)
    assert not [*host.directory.glob("evnode-da-*"), *host.directory.glob("evnode-repair-*")]


def test_the_repair_unit_can_write_only_the_directory_of_the_start_height(host: FakeHost) -> None:
    host.install()
    settings = {
        "CapabilityBoundingSet=",
        "ProtectSystem=strict",
        f"ReadWritePaths=-{host.member.config_dir}/chain/raft",
    }
    assert settings <= set(host.path("repair").read_text().splitlines())


@pytest.mark.parametrize(("is_on", "has_forced_inclusion"), [(True, False), (True, True), (False, False)])
def test_a_member_repairs_itself_only_on_request_and_without_forced_inclusion(
    host: FakeHost, monkeypatch: pytest.MonkeyPatch, is_on: bool, has_forced_inclusion: bool
) -> None:
    monkeypatch.setattr(watch_service, "wait_for_http", lambda *_arguments: None)
    profile = {**host.member.profile, "binary": "/bin/node", "home": "/h", "has_forced_inclusion": has_forced_inclusion}
    host.member = host.member._replace(profile=profile, watch_port=9310, self_repair=is_on)
    host.install()
    repair, repairs = MonitorConfig(**host.read_config("da")).repair, is_on and not has_forced_inclusion
    assert (repair and repair.turns) == ((1, 3, 10) if repairs else None)
    assert ("CAP_NET_ADMIN" in host.path("repair").read_text()) is repairs
