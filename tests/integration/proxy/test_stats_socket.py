# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A local account can read the statistics, and nothing else."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd
from tests.integration.proxy.released import ask, make_released_world
from tests.integration.proxy.test_checks import read
from tests.integration.proxy.world import OWN_PORT, post, render_config


def test_another_account_can_only_read_the_statistics(make_world):
    world = make_world(listen="loopback")
    world.elect("c")
    path = proxy_key.key_path("a")
    for command in (f"show map {path}", f"clear map {path}", "show acl", f"add acl #0 {world.client_address}"):
        assert ask("a", command).startswith("HTTP/1.1 400")
    form = f"s={world.c.address}&action=maint&b=leader"
    assert "st=DENY" in ask("a", f"POST / HTTP/1.0\r\nContent-Length: {len(form) + 1}\r\n\r\n{form}")
    for target in ("/", "/;csv"):
        page = ask("a", f"GET {target} HTTP/1.0\r\n\r")
        assert "leader-relay" in page and proxy_key.read_key("a") not in page
    assert post(world.a.connect("127.0.0.1")) == 202


def test_a_reload_closes_the_cli_and_drops_its_changes(make_world, monkeypatch):
    world = make_released_world(make_world)
    host = world.c
    status, is_serving = read(host)
    assert (status["has_open_cli"], status["leaders"], is_serving) == (True, ["c"], True)
    ask("c", f"clear map {proxy_key.key_path('c')}")
    for line in ask("c", "show acl").splitlines():
        if "'src'" in line:
            ask("c", f"add acl #{line.split()[0]} {world.client_address}")
    assert (post(host.connect("127.0.0.1")), post(world.connect(OWN_PORT, address=host.address))) == (403, 403)

    Path(client_proxy.config_path("c")).write_text(render_config("c", host.proxy, world.routes))
    monkeypatch.setattr(systemd, "read_main_pid", lambda _service: host.haproxy.pid)
    proxy.reload("c", host.proxy)
    world.elect("c")
    status, is_serving = read(host)
    assert (status["has_open_cli"], status["leaders"], is_serving) == (False, ["c"], True)
    assert ask("c", "show acl").startswith("HTTP/1.1 400")
    assert post(host.connect("127.0.0.1")) == 202
    with pytest.raises(ConnectionError):
        post(world.connect(OWN_PORT, address=host.address))


def test_the_statistics_are_read_if_the_cli_closes_between_two_attempts(make_world, monkeypatch):
    world = make_world()
    world.elect("c")
    attempts = iter([lambda _unit: None, proxy_probe._read_stats_page])
    monkeypatch.setattr(proxy_probe, "_read_stats_page", lambda unit: next(attempts)(unit))
    assert world.a.leaders() == ["c"]
