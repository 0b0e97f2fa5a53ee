# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Render the client proxy's files from the templates of the role ``clients``. Hosts have no Jinja."""

from __future__ import annotations

import functools
import typing as t
from collections.abc import Callable, Mapping
from pathlib import Path

from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup

from ...filter.haproxy_quote import haproxy_quote
from ...filter.nftables_quote import nftables_quote
from ...filter.systemd_quote import systemd_quote
from ...module_utils._clients.proxy_description import describe_proxy
from ...module_utils._clients.proxy_sockets import FIRST_DESCRIPTOR, intercept_address, list_sockets
from ...module_utils._node.quorum import quorum
from ...module_utils._proxy import client_proxy, proxy_key
from ...module_utils._proxy.client_proxy import Proxy, Routes
from ...module_utils._system.host_port import bracket_host, join_address
from ...module_utils._system.socket_priority import LIKE_A_CLIENT, LOCAL_SERVICE
from ...module_utils._types.clients import ProxyFiles

TEMPLATES = Path(__file__).parents[3] / "roles" / "clients" / "templates"
_STATES_WITH_FILES = ("inspected", "proxy_opened", "proxy_started")
_STATES_WITH_RULES = ("inspected", "proxy_opened", "proxy_switched")


def render_for_state(state: str, member: Mapping[str, t.Any], request: Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the texts that a state of the module client_path needs. The other arguments are its options."""
    profile, spec, host = member["profile"], request["proxy"], request["host"]
    if state == "read" and "proxy" in request["parts"]:
        return {"sample_rules": render_sample_rules(profile["unit"])}
    if state not in (*_STATES_WITH_FILES, *_STATES_WITH_RULES) or not spec or not host:
        return {}
    address = next(each["address"] for each in member["cluster"]["members"] if each["name"] == member["name"])
    proxy = describe_proxy(spec, host, address, has_execution_client=bool(profile["execution"]))
    if not proxy.listeners:
        return {}  # a new member gets its proxy after the sync
    texts: dict[str, t.Any] = {}
    if state in _STATES_WITH_FILES:
        texts["files"] = render_files(profile["unit"], proxy, Routes(spec["has_local_filters"], host["websocket_port"]))
    if state in _STATES_WITH_RULES:
        texts["rules"] = render_rules(profile["unit"], proxy)
    return texts


def render_files(unit: str, proxy: Proxy, routes: Routes) -> ProxyFiles:
    """Return the files for any HAProxy, because a run can install it after the last reading of a host."""
    config, values = _load(TEMPLATES, haproxy_quote), _list_config_values(unit, proxy, routes)
    units = _load(TEMPLATES, systemd_quote)
    return {
        "config": config.get_template("haproxy.cfg.j2").render(values, is_old_haproxy=False),
        "config_for_old_haproxy": config.get_template("haproxy.cfg.j2").render(values, is_old_haproxy=True),
        "server_state": config.get_template("all-down.state.j2").render(values),
        "socket": units.get_template("proxy.socket.j2").render(unit=unit, proxy=proxy, sockets=list_sockets(proxy)),
        "service": units.get_template("proxy.service.j2").render(
            unit=unit,
            socket_unit=client_proxy.socket_unit(unit),
            haproxy_placeholder=client_proxy.HAPROXY_PLACEHOLDER,
            config_path=client_proxy.config_path(unit),
            user=client_proxy.proxy_user(unit),
        ),
    }


def _list_config_values(unit: str, proxy: Proxy, routes: Routes) -> dict[str, t.Any]:
    addresses = list(proxy.members.values())
    http_port, websocket_port = routes.choose_ports(proxy.ports)
    digests: set[str | None] = set()
    for relay in proxy.relays.values():
        digests.update([relay["key_digest"], *relay.get("replacement_digests", ())])
    return {
        "proxy": proxy,
        "addresses": addresses,
        "quorum": quorum(len(addresses)),
        # The proxy reaches the other execution clients through their members' proxies.
        "direct_clients": addresses if proxy.is_peered else [proxy.address],
        "has_local_filters": routes.has_local_filters,
        "http_port": http_port,
        "websocket_port": websocket_port,
        "sockets": dict(enumerate(list_sockets(proxy), FIRST_DESCRIPTOR)),
        "relay_ports": {proxy.members[name]: relay["port"] for name, relay in proxy.relays.items()},
        "key_digests": sorted(filter(None, digests)),
        "key_path": proxy_key.key_path(unit),
        "server_state_path": client_proxy.server_state_path(unit),
        "stats_socket_path": client_proxy.stats_socket_path(unit),
        "gate_socket_path": str(Path(client_proxy.stats_socket_path(unit)).with_name("gate")),
    }


def render_rules(unit: str, proxy: Proxy) -> str:
    addresses = sorted(set(proxy.members.values()))
    template = _load(TEMPLATES, nftables_quote).get_template("rules.nft.j2")
    return template.render(
        proxy=proxy,
        table=client_proxy.proxy_table(unit),
        user=client_proxy.proxy_user(unit),
        members_by_family={
            "ip": [address for address in addresses if ":" not in address],
            "ip6": [address for address in addresses if ":" in address],
        },
        local_service=LOCAL_SERVICE,
        like_a_client=LIKE_A_CLIENT,
    )


def render_sample_rules(unit: str) -> str:
    """Return rules with which a host tests its kernel. They are never loaded."""
    return render_rules(unit, Proxy([("0.0.0.0", 1)], 1, 0, {}, "", has_execution_client=False))


@functools.cache
def _load(directory: Path, quote: Callable[[t.Any], str]) -> Environment:
    """Return templates in which the result of every expression passes through ``quote``."""

    def finalize(value: object) -> Markup:
        if isinstance(value, Markup):  # the output of a macro, whose values are already quoted
            return value.strip()
        return Markup(quote(value))

    templates = Environment(
        loader=FileSystemLoader(directory),
        autoescape=True,  # only so that macros return Markup
        finalize=finalize,
        undefined=StrictUndefined,
        trim_blocks=True,
        keep_trailing_newline=True,
    )
    templates.filters["bracket_host"] = bracket_host
    templates.globals.update(join_address=join_address, intercept_address=intercept_address)
    return templates
