# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what a member tells load balancers, Prometheus and the other members about itself."""

from __future__ import annotations

import re
import typing as t

import requests

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import HEALTH_PATH
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit.clients import client_port

_WATCH_PORT = 9310


class Signals(t.NamedTuple):
    """Whether `/evnode-proxy-health`, `evnode_ha_proxy_serving` and `/in-sync` report that all is well."""

    is_healthy: bool
    is_serving: bool
    is_in_sync: bool


GREEN = Signals(is_healthy=True, is_serving=True, is_in_sync=True)
RED = Signals(is_healthy=False, is_serving=False, is_in_sync=False)


def _get(host: Host, port: int, path: str) -> requests.Response:
    with requests.Session() as session:
        session.trust_env = False
        return session.get(f"http://{host.address}:{port}{path}", timeout=30)


def is_healthy(lab: Settings, host: Host) -> bool:
    return _get(host, client_port(lab), HEALTH_PATH).ok


def read_signals(lab: Settings, host: Host) -> Signals:
    serving = re.search(r"^evnode_ha_proxy_serving\S* 1$", _get(host, _WATCH_PORT, "/metrics").text, re.MULTILINE)
    return Signals(is_healthy(lab, host), bool(serving), _get(host, _WATCH_PORT, "/in-sync").ok)


def wait_until_unhealthy(lab: Settings, host: Host) -> None:
    wait_for(f"a failed health path on {host.name}", lambda: "200" if is_healthy(lab, host) else None, timeout=180)


def wait_for_signals(lab: Settings, wanted: t.Mapping[Host, Signals] | None = None) -> None:
    """Wait until these hosts have the wanted signals, and all others are green."""

    def find_difference() -> str | None:
        found = {host: read_signals(lab, host) for host in lab.hosts}
        wrong = {host.name: each for host, each in found.items() if each != (wanted or {}).get(host, GREEN)}
        return str(wrong) if wrong else None

    wait_for("the signals of the members", find_difference, timeout=180, interval=2)
