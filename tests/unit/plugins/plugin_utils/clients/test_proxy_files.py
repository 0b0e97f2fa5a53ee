# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proxy's files are those in ``rendered/``, so that a commit shows what it changes on a host.

``RECORD=1 .venv/bin/pytest tests/unit/plugins/plugin_utils/clients/test_proxy_files.py`` writes them anew.
"""

from __future__ import annotations

import os
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy as host_proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy_rules
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import Proxy, Routes
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.clients import ProxyFiles
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import proxy_files

RENDERED = Path(__file__).parent / "rendered"
DESIGN_PAGE = Path(__file__).parents[5] / "ARCHITECTURE.md"
MEMBERS = {f"node-{number}": f"192.0.2.{number}" for number in (1, 2, 3)}
PLAIN = Proxy([("0.0.0.0", 9090)], 9311, 9310, MEMBERS, "192.0.2.1", has_execution_client=False, uid=990)
EVM = PLAIN._replace(listeners=[("0.0.0.0", 8545), ("0.0.0.0", 8546)], has_execution_client=True, is_peered=True)
# The third member is being removed, and the second replaces its key.
LOOPBACK = PLAIN._replace(
    listeners=[("::1", 8545)],
    members={f"node-{number}": f"2001:db8::{number}" for number in (1, 2, 3)},
    address="2001:db8::2",
    relays={
        "node-1": {"port": 9321, "key_digest": None},
        "node-2": {"port": 9311, "key_digest": "2" * 64, "replacement_digests": ["2" * 64, "1" * 64]},
    },
)
PROXIES = {
    "plain": PLAIN,
    "evm-loopback": EVM._replace(
        listeners=[("0.0.0.0", 8545), ("127.0.0.1", 8546)],
        relays={name: {"port": 9311, "key_digest": name[-1] * 64} for name in MEMBERS},
    ),
    "evm-filters": EVM,
    "plain-old-haproxy": LOOPBACK._replace(rpc_port=8000, rpc_addresses=["0.0.0.0", "::"]),
    "evm-unpeered": LOOPBACK._replace(
        has_execution_client=True, routes_local=True, node_uid=991, rpc_port=8000, rpc_addresses=["2001:db8::2"]
    ),
    "evm-loopback-filters": LOOPBACK._replace(has_execution_client=True, is_peered=True),
}


def render_files(kind: str) -> ProxyFiles:
    return proxy_files.render_files("ev-node", PROXIES[kind], Routes("filters" in kind))


def render(kind: str) -> str:
    files = render_files(kind)
    return files["config_for_old_haproxy"] if "old" in kind else files["config"]


@pytest.mark.parametrize("kind", PROXIES)
def test_the_rendered_files_are_the_recorded_ones(kind: str) -> None:
    files = render_files(kind)
    rules = proxy_files.render_rules("ev-node", PROXIES[kind]._replace(uid=None))
    texts = {
        f"{kind}.cfg": render(kind),
        f"{kind}.state": files["server_state"],
        f"{kind}.socket": files["socket"],
        f"{kind}.nft": proxy_rules.insert_uid(rules, "ev-node", 990),
        "proxy.service": files["service"].replace(client_proxy.HAPROXY_PLACEHOLDER, "/usr/sbin/haproxy"),
    }
    for name, text in texts.items():
        if os.environ.get("RECORD"):
            (RENDERED / name).write_text(text, encoding="utf-8")
        assert text == (RENDERED / name).read_text(encoding="utf-8"), f"if the change is intended, see {__file__}"


@pytest.mark.parametrize("kind", PROXIES)
def test_a_backend_in_the_state_file_declares_the_same_id(kind: str) -> None:
    """Without ``id``, HAProxy numbers a backend by its position."""
    declared = dict(re.findall(r"^backend (\S+)\n(?:    id (\d+)\n)?", render(kind), re.MULTILINE))
    rows = re.findall(r"^(\d+) (\S+) ", render_files(kind)["server_state"], re.MULTILINE)
    expected = {name: number for number, name in rows if name in declared}
    assert "leader" in expected and {name: declared[name] for name in expected} == expected


def test_the_design_page_describes_every_backend() -> None:
    section = DESIGN_PAGE.read_text(encoding="utf-8").partition("\n## Backends\n")[2].partition("\n## ")[0]
    described = re.findall(r"^\| `([a-z-]+?)(?:-PORT|-N)?` \|", section, re.MULTILINE)
    rendered = re.findall(r"^backend ([a-z-]+?)(?:-\d+)?$", "".join(map(render, PROXIES)), re.MULTILINE)
    assert sorted(described) == sorted(set(rendered))


@pytest.mark.parametrize(
    ("ports", "websocket_port", "expected"),
    [
        ([8545, 8546], 8546, (8545, 8546)),
        ([8546, 8547], 8546, (8547, 8546)),
        ([8547], 8546, (8547, 8547)),
        ([8545], 8545, (8545, 8545)),
        ([9090, 9091], None, (9090, 9091)),
    ],
)
def test_the_ports_behind_the_proxys_own(ports, websocket_port, expected):
    assert Routes(False, websocket_port).choose_ports(ports) == expected


def test_host_code_and_the_configuration_use_the_same_names() -> None:
    words = set(re.findall(r"[\w/-]+", render("evm-loopback-filters")))
    names = [value for name, value in vars(client_proxy).items() if name.endswith(("_ROUTE", "_HEADER"))]
    names += [client_proxy.HEALTH_PATH, client_proxy.PROBE_AGENT, client_proxy.outage_route(8545), proxy_key.MAP_ENTRY]
    assert set(names) - words == {client_proxy.HEAD_ROUTE}  # only watch services request it
    responses = {client_proxy.READY, client_proxy.NO_LEADER, client_proxy.NO_ANSWER, client_proxy.NOT_CURRENT}
    assert set(re.findall(r"string '(.+?)'", render("evm-filters"))) == responses


def test_the_limits_outside_the_configuration_fit_it() -> None:
    def find(pattern: str, text: str = render("plain")) -> int:
        return int(re.findall(pattern, text)[0])

    assert find(r"Hold a request for (\d+) s") <= host_proxy.HELD_TIMEOUT_S
    assert find(r"hard-stop-after (\d+)s") * 3 <= host_proxy.RELOAD_TIMEOUT_S
    max_connections = find(r"fe_conn gt (\d+)") * 5 // 4
    assert find(r"LimitNOFILE=(\d+)", render_files("plain")["service"]) == 2 * max_connections + 1000


def test_a_value_stays_text() -> None:
    files = proxy_files.render_files("a{{ 7 * 7 }}%n&", PLAIN, Routes(False))
    assert "server-state-file '/etc/evnode-proxy/a{{ 7 * 7 }}%n&/all-down.state'" in files["config"]
    assert "-f '/etc/evnode-proxy/a{{ 7 * 7 }}%%n&/haproxy.cfg'" in files["service"]
    assert "clients of a{{ 7 * 7 }}%%n& for" in files["socket"]
    in_macro = PLAIN._replace(members={"a": "192.0.2.1\n    stats"}, is_peered=True)
    with pytest.raises(HaError, match="control character"):
        proxy_files.render_rules("a", in_macro)
    with pytest.raises(HaError, match="control character"):
        proxy_files.render_files("a", in_macro, Routes(False))


@pytest.mark.parametrize(
    ("state", "addresses", "expected"),
    [
        ("read", [], {"sample_rules"}),
        ("inspected", ["0.0.0.0"], {"files", "rules"}),
        ("proxy_opened", ["0.0.0.0"], {"files", "rules"}),
        ("proxy_started", ["0.0.0.0"], {"files"}),
        ("proxy_switched", ["0.0.0.0"], {"rules"}),
        ("proxy_tested", ["0.0.0.0"], set()),
        ("proxy_opened", [], set()),
    ],
)
def test_a_state_gets_the_texts_that_it_needs(state: str, addresses: list[str], expected: set[str]) -> None:
    member = {
        "name": "node-1",
        "profile": {"unit": "ev-node", "execution": None},
        "cluster": {"members": [{"name": name, "address": address} for name, address in MEMBERS.items()]},
    }
    request: dict[str, t.Any] = {"parts": ["proxy"]}
    request["proxy"] = {
        "ports": [9090],
        "watch_port": 9310,
        "members": MEMBERS,
        "is_peered": False,
        "has_local_filters": False,
        "relays": {},
    }
    request["host"] = {
        "ports": [{"port": 9090, "addresses": addresses}],
        "recorded": {"listeners": [], "members": {}, "relays": {}},
        "local": {"can_route": False},
        "relay": {"port": 9311},
        "websocket_port": None,
    }
    texts = proxy_files.render_for_state(state, member, request)
    assert texts.keys() == expected
    if "files" in expected:
        assert texts["files"] == render_files("plain")
