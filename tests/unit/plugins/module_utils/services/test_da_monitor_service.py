# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA monitor is installed on members that serve metrics, and on no others."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import member_services, watch_service
from tests.unit.plugins.module_utils.services.fake_host import FakeHost


@pytest.mark.parametrize("is_removed_by_port", [True, False], ids=["port 0", "rollback"])
def test_the_monitor_is_installed_and_removed_with_the_metrics(
    host: FakeHost, monkeypatch: pytest.MonkeyPatch, is_removed_by_port: bool
) -> None:
    monkeypatch.setattr(watch_service, "wait_for_http", lambda *_arguments: None)
    host.member, unit = host.member._replace(watch_port=9310), host.path("da")

    assert f"write {unit}" in host.install()
    assert {"User=evnode", "Group=chains", "RuntimeDirectory=evnode-da-chain"} <= set(unit.read_text().splitlines())
    assert host.install() == []

    step = member_services.install if is_removed_by_port else member_services.remove
    assert f"remove {unit}" in step(host.member._replace(watch_port=0), check=False, run=host)
    assert not list(host.directory.glob("evnode-da-*"))
