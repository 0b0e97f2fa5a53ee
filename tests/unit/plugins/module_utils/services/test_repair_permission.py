# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The repair unit gets the execution client's unit, and the capability to read its files."""

from __future__ import annotations

import json
import shlex

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._self_repair.config import MonitorConfig
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import da_monitor_service, watch_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_secrets
from tests.unit.plugins.module_utils.services.fake_host import FakeHost


def install(host: FakeHost, client: Client | None) -> tuple[str | None, bool]:
    """Return the client in the repair unit, and whether that unit can read the files of other accounts."""
    host.member = host.member._replace(self_repair=True, watch_port=9310, client=client)
    host.install()
    text = host.path("repair").read_text()
    repair = MonitorConfig(**json.loads(shlex.split(text.partition("ExecStart=")[2].splitlines()[0])[-2])).repair
    assert repair
    return repair.client_unit, "CAP_DAC_READ_SEARCH" in text


def test_the_capability_comes_and_goes_with_the_client(host: FakeHost, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watch_service, "wait_for_http", lambda *_arguments: None)
    monkeypatch.setattr(da_monitor_service, "list_start_files", lambda _member: {})
    assert install(host, None) == (None, False)
    assert install(host, Client("reth@main", "http://127.0.0.1:8545")) == ("reth@main", True)
    assert install(host, None) == (None, False)


def test_an_environment_file_in_the_clients_home_does_not_fail_the_repair(monkeypatch: pytest.MonkeyPatch) -> None:
    def switch_account(*_arguments: object) -> None:
        raise PermissionError(1, "the repair unit lacks CAP_SETUID")

    properties = {"Environment": "KEY=value", "EnvironmentFiles": "/home/reth/env (ignore_errors=no)"}
    monkeypatch.setattr(unit_secrets, "show", lambda *_arguments, run: properties)
    monkeypatch.setattr(unit_secrets, "with_rights_for", switch_account)
    assert unit_secrets.read_unit_secrets("reth.service", None) == ["value"]
