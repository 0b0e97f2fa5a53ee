# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The watch service's unit, and the wait for its HTTP port."""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import watch_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import SYSTEM_CLOCK
from tests.unit.plugins.conftest import FakeClock, Server
from tests.unit.plugins.module_utils.services.fake_host import FakeHost


def use_free_port(host: FakeHost) -> int:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = int(free.getsockname()[1])
    host.member = host.member._replace(watch_port=port)
    return port


def update_profile(host: FakeHost, **fields: t.Any) -> None:
    host.member = host.member._replace(profile={**host.member.profile, **fields})


def test_without_a_port_the_service_still_monitors_the_cluster(host: FakeHost) -> None:
    update_profile(host, execution={"eth_url": "http://h/it's%20here"})
    host.install()
    config = host.read_config("watch")
    assert (config["port"], config["cluster"]["node_id"]) == (0, "2-2")
    # The next member comes first, so that leadership rotates.
    assert config["cluster"]["others"] == ["127.0.0.3:1", "127.0.0.1:1"]
    assert config["raft_logs"] == {"cluster": 2, "members": {f"{n}-2": f"127.0.0.{n}:1" for n in (1, 2, 3)}}
    assert "StateDirectory=evnode-watch-chain\n" in host.path("watch").read_text()


def test_the_service_survives_an_upgrade_of_the_operating_system(
    host: FakeHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Ansible may run modules with python3.11, which an upgrade replaces with python3.13."""
    monkeypatch.setattr(sys, "executable", os.path.realpath("/usr/bin/python3"))
    host.install()
    assert "ExecStart=/usr/bin/python3 " in host.path("watch").read_text()


def test_with_forced_inclusion_only_the_guard_triggers_elections(host: FakeHost) -> None:
    update_profile(host, effective={"da.forced_inclusion_namespace": {"value": "forced"}})
    host.install()
    assert host.read_config("watch")["cluster"] is None
    assert host.path("guard").name in host.running


@pytest.mark.parametrize(("longest_interval_s", "is_lazy"), [(1.0, False), (60.0, True)])
def test_the_service_knows_whether_the_chain_is_lazy(host: FakeHost, longest_interval_s: float, is_lazy: bool) -> None:
    update_profile(host, longest_interval_s=longest_interval_s)
    host.install()
    assert host.read_config("watch")["is_lazy"] is is_lazy
    assert host.read_config("watch")["waits_for_block"] is not is_lazy


def test_the_zipapp_serves_http_with_one_malloc_arena(host: FakeHost, monkeypatch: pytest.MonkeyPatch) -> None:
    """glibc reserves 64 MiB of address space for each further arena."""
    monkeypatch.setattr(watch_service, "_START_TIMEOUT_S", 300)
    host.install()
    variables = dict(re.findall(r"^Environment=(\w+)=(.*)$", host.path("watch").read_text(), re.MULTILINE))
    config = {"listen": "127.0.0.1", "port": use_free_port(host), "rpc_address": ":1", "raft_address": ":1"}
    command = [sys.executable, "-I", host.path("watch", "pyz"), json.dumps(config)]
    with subprocess.Popen(command, env={**os.environ, **variables}) as process:
        try:
            watch_service.wait_for_http(host.member, host, SYSTEM_CLOCK)
            maps = Path(f"/proc/{process.pid}/maps").read_text(encoding="utf-8")
        finally:
            process.kill()
    reserved = [int(end, 16) - int(start, 16) for start, end in re.findall(r"^(\w+)-(\w+) ---p", maps, re.MULTILINE)]
    assert max(reserved) < 32 << 20


def test_a_service_that_does_not_respond_is_an_error_in_every_run(host: FakeHost, fake_clock: FakeClock) -> None:
    use_free_port(host)
    assert host.install(check=True, clock=fake_clock)
    for check in (False, False, True):
        with pytest.raises(HaError, match=r"service did not respond at http://127\.0\.0\.1:\d+/leader .*refused"):
            host.install(check=check, clock=fake_clock)


def test_a_port_that_is_in_use_is_reported(
    host: FakeHost, fake_clock: FakeClock, serve: t.Callable[[], Server]
) -> None:
    port = int(serve().address.rpartition(":")[2])  # it closes every connection
    with pytest.raises(HaError, match=f"port {port} is in use by another process"):
        watch_service.wait_for_http(host.member._replace(watch_port=port), host, fake_clock)


def test_the_service_has_a_dynamic_user_until_its_account_can_be_created(host, monkeypatch):
    def fail(*_arguments, check):
        raise HaError("useradd failed")

    with monkeypatch.context() as locked:
        locked.setattr(watch_service, "create_account", fail)
        host.install()
    assert b"\nUser=" not in host.path("watch").read_bytes() and "evnode-guard-chain.service" in host.running
    host.install()
    assert b"\nUser=evnode-watch-" in host.running["evnode-watch-chain.service"]
