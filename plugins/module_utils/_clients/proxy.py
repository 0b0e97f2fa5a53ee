# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect a host for the client proxy, and start, enable or remove the proxy.

A rule that leads to a broken proxy cuts off every client. So all members ``start`` their proxies, which proves that
each reaches all the others, before any of them is enabled.
"""

from __future__ import annotations

import json
import os
import re
import signal
import typing as t

from .._facts.client_path import are_rules_loaded, find_closed_ports, query_proxy
from .._facts.protections import nft_problem
from .._facts.wrapper import node_process
from .._member.client_proxy import PROXY_DIR, Proxy, proxy_directory, proxy_table, read_proxy, record_path
from .._member.member import Member
from .._system import files, systemd, tools
from .._system.errors import HaError, printable
from .._system.nftables import delete_table, load_rules
from .._system.process import run
from .._system.procfs import LISTEN, children_of, listening_sockets_of, tcp_sockets
from .._system.service_names import PROXY, PROXY_RULES, WATCH, service_name, service_unit
from .._system.trusted_path import TrustedPath, join
from .._system.wait import wait_until
from .._types.clients import ClientPort, ProxyHost, ProxySpec
from . import listeners, proxy_files
from .execution_unit import ExecutionUnit

_REACH_TIMEOUT_S = 15.0
_OLDEST_HAPROXY = (2, 2)


def inspect_host(member: Member, client: ExecutionUnit | None, reserved: t.Sequence[int]) -> ProxyHost:
    """``reserved``: the ports of ev-node itself, which get no test request."""
    installed = read_proxy(member.unit)
    intercepted = installed.ports if installed else []
    return {
        "ports": _list_client_ports(member, client, reserved, intercepted),
        "intercepted": intercepted,
        "problem": _find_host_problem(member, installed),
        "has_haproxy": tools.find("haproxy") is not None,
    }


def _list_client_ports(
    member: Member, client: ExecutionUnit | None, reserved: t.Sequence[int], intercepted: t.Sequence[int]
) -> list[ClientPort] | None:
    if member.profile["execution"]:
        pid = client.pid if client else 0
    else:
        pid = systemd.read_main_pid(member.service)
        pid = (node_process(pid) or pid) if pid else 0
    sockets, address = listening_sockets_of(pid) if pid else [], member.me["address"]
    ports: list[ClientPort] = []
    for port in sorted({sock.port for sock in sockets} - set(reserved)):
        if client and port not in client.rpc_ports:
            continue
        problem = listeners.find_address_problem(port, sockets, address)
        # A node that is too busy to respond must not lose its proxy.
        if not problem and not client and port not in intercepted:
            problem = listeners.find_protocol_problem(address, port)
        ports.append({"port": port, "problem": problem})
    return ports if sockets else None


def _find_host_problem(member: Member, installed: Proxy | None) -> str | None:
    if problem := nft_problem():
        return f"{problem.reason}. To fix it, {problem.remedy}"
    watch, watch_port = service_unit(WATCH, member.unit), int(member.watch_port or 0)
    watch_state = systemd.show(watch, ["UnitFileState", "ActiveState"])
    if watch_state.get("UnitFileState") in ("disabled", "masked"):
        return f"it needs {watch}, which is turned off. Run 'systemctl enable --now {watch}'"
    port = installed.port if installed else watch_port + 1
    for service, address, number in (
        (watch, member.me["address"], watch_port),
        (service_unit(PROXY, member.unit), "127.0.0.1", port),
    ):
        if _is_taken(address, number) and systemd.active_state(service) != "active":
            return f"another process listens on port {number}. Choose an evnode_watch_port that is free, like the next"
    sample = Proxy([("0.0.0.0", port)], port, watch_port, {}, "", has_execution_client=False)
    script = proxy_files.render_rules(member.unit, sample)
    drain_rule = f"add rule inet {proxy_table(member.unit)} clients socket transparent 1 accept\n"
    if (result := run(["nft", "--check", "-f", "-"], stdin=script + drain_rule)).rc != 0:
        error = printable(result.stderr.strip().partition("\n")[0])
        return f"nft rejects its rules ({error}). Boot a kernel with nft_tproxy, nft_socket and nft_fib_inet"
    if tools.find("haproxy") and _read_version() < _OLDEST_HAPROXY:
        return "its HAProxy is too old. Install version 2.2 or later"
    return None


def _is_taken(address: str, port: int) -> bool:
    sockets = (sock for sock in tcp_sockets() if sock.state == LISTEN and sock.port == port)
    return any(sock.ip.is_unspecified or str(sock.ip) == address for sock in sockets)


def _read_version() -> tuple[int, ...]:
    found = re.search(r"version (\d+(?:\.\d+)+)", run(["haproxy", "-v"]).stdout)
    return tuple(map(int, found[1].split("."))) if found else ()


def _describe(member: Member, spec: ProxySpec) -> Proxy:
    """Return the proxy for this host. While nothing listens on a port, its recorded addresses stay."""
    installed = read_proxy(member.unit)
    recorded = installed.listeners if installed else ()
    intercepted = [
        (address, port)
        for port in spec["ports"]
        for address in listeners.list_addresses(port) or [address for address, known in recorded if known == port]
    ]
    return Proxy(
        intercepted,
        # A new port would refuse clients between the reload and the new rules.
        installed.port if installed else spec["watch_port"] + 1,
        spec["watch_port"],
        dict(sorted(spec["members"].items())),
        member.me["address"],
        has_execution_client=bool(member.profile["execution"]),
        is_peered=spec["is_peered"],
    )


def _find_changed(texts: t.Mapping[TrustedPath, str]) -> dict[TrustedPath, bytes]:
    return {path: text.encode() for path, text in texts.items() if files.needs_write(path, text.encode(), mode=0o644)}


def _is_running(unit: str) -> bool:
    return systemd.show(unit, ["ActiveState", "UnitFileState"]) == {"ActiveState": "active", "UnitFileState": "enabled"}


def start(member: Member, spec: ProxySpec, running: t.Sequence[str], *, check: bool) -> list[str]:
    """Start or reload HAProxy, and raise HaError unless it reaches the ``running`` members. Return the changes."""
    proxy, unit, service = _describe(member, spec), member.unit, service_unit(PROXY, member.unit)
    if not proxy.listeners:
        return []  # a new member gets its proxy after the sync
    haproxy, pending = tools.find("haproxy"), join(proxy_directory(unit), "reload-pending")
    if not haproxy:
        if check:
            return [f"start {service}"]
        command = tools.install_command(["haproxy"], tools.distribution_family())
        raise HaError(
            f"The client proxy needs HAProxy, which could not be installed. Run '{command}' on this host, or set "
            "evnode_client_proxy: false."
        )
    changed = _find_changed(
        {
            proxy_files.server_state_path(unit): proxy_files.render_server_state(proxy),
            proxy_files.config_path(unit): proxy_files.render_config(unit, proxy, _read_version()),
            join(member.unit_dir, service): proxy_files.render_proxy_unit(unit, haproxy),
        }
    )
    is_due = bool(changed) or os.path.exists(pending) or not _is_running(service)
    changes = [*(f"write {path}" for path in changed), f"start or reload {service}"] if is_due else []
    if check:
        return changes
    if changed:
        # Before the reload, because the running proxy may have clients.
        _require_reached(member, lambda: find_closed_ports(proxy.members, [*proxy.ports, proxy.watch_port]), running)
        files.make_dirs(proxy_directory(unit), mode=0o755)
        for path, data in {pending: b"", **changed}.items():
            files.write_atomic(path, data, mode=0o644)
    if is_due:
        _load_config(unit, service)
        files.remove_files([pending])
    _require_reached(member, lambda: _find_unreached(unit, proxy), running)
    return changes


def _load_config(unit: str, service: str) -> None:
    if (result := run(["haproxy", "-c", "-f", proxy_files.config_path(unit)])).rc != 0:
        raise HaError(f"HAProxy rejects {proxy_files.config_path(unit)}: {printable(result.stderr, 600)}")
    systemd.enable(service)
    master = systemd.read_main_pid(service)
    if not master:
        try:
            systemd.start(service)
        except systemd.UnitError as exc:
            raise HaError(f"{service} does not start: {systemd.last_exit_summary(service)}") from exc
        return
    old_workers = set(children_of().get(master, ()))
    os.kill(master, signal.SIGUSR2)
    # An old worker runs no health checks, so it must be gone before the leader changes.
    if not wait_until(
        lambda: children_of().get(master, ()),
        old_workers.isdisjoint,
        timeout=3 * proxy_files.STOP_TIMEOUT_S,
        interval=0.2,
    ).ok:
        raise HaError(f"{service} did not reload its configuration: {systemd.log_summary(service)}")


def _find_unreached(unit: str, proxy: Proxy) -> t.Mapping[str, t.Sequence[int]]:
    status = query_proxy(unit, proxy)
    if status["error"]:
        raise HaError(f"{status['error']}. Last log lines: {systemd.log_summary(service_unit(PROXY, unit))}")
    return status["unreached"]


def _require_reached(
    member: Member, find_unreached: t.Callable[[], t.Mapping[str, t.Sequence[int]]], running: t.Sequence[str]
) -> None:
    def describe() -> list[str]:
        unreached = find_unreached()
        return [f"port {port} of {name}" for name in running for port in unreached[name]]

    waited = wait_until(describe, lambda ports: not ports, timeout=_REACH_TIMEOUT_S, interval=0.2)
    if not waited.ok:
        raise HaError(
            f"The client proxy on {member.name} cannot reach TCP {', '.join(waited.last)}, so no further port was "
            "intercepted. Open these ports between the members in all firewalls. With SELinux, also run "
            "'setsebool -P haproxy_connect_any on'."
        )


def _rule_units(unit: str) -> tuple[str, str]:
    return service_unit(PROXY_RULES, unit), f"{service_name(PROXY_RULES, unit)}.timer"


def enable(member: Member, spec: ProxySpec, *, check: bool) -> list[str]:
    """Hand the client ports to the started proxy, also after a reboot or a flush of the rules. Return the changes."""
    proxy, unit = _describe(member, spec), member.unit
    if not proxy.listeners or not (check or _is_running(service_unit(PROXY, unit))):
        return []
    (service, timer), rules = _rule_units(unit), proxy_files.render_rules(unit, proxy)
    changed = _find_changed(
        {
            # First, so that no rule is ever loaded without it: drains and the watch service depend on it.
            record_path(unit): json.dumps(proxy._asdict()),
            proxy_files.rules_path(unit): rules,
            join(member.unit_dir, service): proxy_files.render_rules_unit(unit),
            join(member.unit_dir, timer): proxy_files.render_rules_timer(unit),
        }
    )
    if not changed and _is_running(timer) and are_rules_loaded(unit):
        return []
    if not check:
        systemd.stop(timer)  # so that the next run finishes the job if this one dies
        for path, data in changed.items():
            files.write_atomic(path, data, mode=0o644)
        load_rules(rules)
        systemd.enable(service, timer)
        systemd.start(timer)
    return [*(f"write {path}" for path in changed), f"intercept TCP port {', '.join(map(str, proxy.ports))}"]


def remove(member: Member, *, check: bool) -> list[str]:
    """Remove the rules first, so that no client is refused. The package stays. Return the changes."""
    unit, directory = member.unit, proxy_directory(member.unit)
    if not os.path.isdir(directory):
        return []
    if not check:
        _remove_units(member, _rule_units(unit))
        delete_table(proxy_table(unit))
        _remove_units(member, [service_unit(PROXY, unit)])
        systemd.daemon_reload()
        files.remove_tree(directory)
        files.remove_empty_dir(PROXY_DIR)
    return [f"remove {service_unit(PROXY, unit)}, its rules and {directory}"]


def _remove_units(member: Member, names: t.Sequence[str]) -> None:
    systemd.disable(*(name for name in names if os.path.exists(join(member.unit_dir, name))))
    files.remove_files(join(member.unit_dir, name) for name in names)
