# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start, test, enable or remove the client proxy on a host.

A rule that leads to a broken proxy cuts off every client. So all members ``start`` their proxies and ``test`` that each
reaches all the others, before any of them is enabled.
"""

from __future__ import annotations

import os
import pwd
import signal
import time
import typing as t

from .._facts.client_path import are_rules_loaded, find_closed_ports, query_proxy
from .._member.member import Member
from .._proxy import client_proxy, proxy_key
from .._proxy.client_proxy import (
    PROXY_RECORD,
    ROUTES,
    Proxy,
    Routes,
    proxy_directory,
    proxy_table,
    proxy_user,
    read_proxy,
    record_path,
    socket_unit,
)
from .._proxy.proxy_probe import ProxyError, is_waiting_for_leader, probe_client_ports, read_leader_checks
from .._system import files, systemd, tools
from .._system.accounts import create_account
from .._system.errors import HaError, printable
from .._system.nftables import delete_table, load_rules
from .._system.paths import PROXY_DIR
from .._system.process import run
from .._system.procfs import children_of
from .._system.service_names import PROXY, PROXY_RULES, service_unit
from .._system.trusted_path import TrustedPath, join, parent
from .._system.unit_writer import Command
from .._system.wait import wait_until
from .._types.clients import ProxyFiles, ProxyHost, ProxySpec
from . import nftables_service, proxy_rules, proxy_units, rpc_probe
from .proxy_description import describe_proxy
from .proxy_host import HAS_KEEPALIVE_OPTIONS, exposes_key, read_haproxy_version

_REACH_TIMEOUT_S = 15.0
_IN_FLIGHT_S = 0.3
HELD_TIMEOUT_S = 28  # at least hold_s in haproxy.cfg.j2
RELOAD_TIMEOUT_S = 30  # well above its hard-stop-after


def describe(member: Member, spec: ProxySpec, host: ProxyHost) -> Proxy:
    """Return the proxy for this host."""
    proxy = describe_proxy(spec, host, member.me["address"], has_execution_client=bool(member.profile["execution"]))
    account = _find_account(member.unit)
    return proxy._replace(uid=account.pw_uid if account else 0)  # only in check mode


def _find_account(unit: str) -> pwd.struct_passwd | None:
    try:
        return pwd.getpwnam(proxy_user(unit))
    except KeyError:
        return None


def _ensure_account(unit: str, *, check: bool) -> list[str]:
    user = proxy_user(unit)
    return [f"create the account {user}"] if create_account(user, user, "/nonexistent", check=check) else []


def create_key(member: Member, *, check: bool) -> list[str]:
    """Create the proxy's key for the members' relays, and return the changes."""
    changes = _ensure_account(member.unit, check=check)
    if proxy_key.read_key(member.unit):
        return changes
    if not check:
        # HAProxy can restart, and load this key, before its configuration is replaced.
        is_exposed = exposes_key(member.unit)
        proxy_key.create_key(member.unit, pwd.getpwnam(proxy_user(member.unit)).pw_gid, is_exposed=is_exposed)
    return [*changes, f"write {proxy_key.key_path(member.unit)}"]


def find_changed(texts: t.Mapping[TrustedPath, str]) -> dict[TrustedPath, bytes]:
    return {path: text.encode() for path, text in texts.items() if files.needs_write(path, text.encode(), mode=0o644)}


def _is_running(unit: str) -> bool:
    return systemd.show(unit, ["ActiveState", "UnitFileState"]) == {"ActiveState": "active", "UnitFileState": "enabled"}


def start(
    member: Member, proxy: Proxy, routes: Routes, rendered: ProxyFiles, running: t.Sequence[str], *, check: bool
) -> list[str]:
    """Start, reload or restart HAProxy, and return the changes. ``running``: the members that it has to reach."""
    unit, service = member.unit, service_unit(PROXY, member.unit)
    haproxy = tools.find("haproxy")
    if not haproxy:
        if check:
            return [f"start {service}"]
        command = tools.install_command(["haproxy"], tools.distribution_family())
        raise HaError(
            f"The client proxy needs HAProxy. Run '{command}' on this host, or set evnode_client_proxy: false."
        )
    changes = _ensure_account(unit, check=check)
    config = rendered["config"]
    if read_haproxy_version() < HAS_KEEPALIVE_OPTIONS:
        config = rendered["config_for_old_haproxy"]
    service_text = rendered["service"].replace(client_proxy.HAPROXY_PLACEHOLDER, Command([haproxy]).render())
    socket_path, service_path = (join(member.unit_dir, name) for name in (socket_unit(unit), service))
    changed = find_changed(
        {
            client_proxy.server_state_path(unit): rendered["server_state"],
            client_proxy.config_path(unit): config,
            socket_path: rendered["socket"],
            service_path: service_text,
        }
    )
    # With these files, the next run finishes the job if this one dies.
    reload_due, restart_due = (join(proxy_directory(unit), f"{verb}-pending") for verb in ("reload", "restart"))
    is_running = _is_running(service) and _is_running(socket_unit(unit))
    needs_restart = not is_running or os.path.exists(restart_due) or bool(changed.keys() & {socket_path, service_path})
    if not (needs_restart or changed or os.path.exists(reload_due)):
        return [*changes, *ROUTES.write(proxy_directory(unit), routes, check=check)]
    changes += [*(f"write {path}" for path in changed), f"{'start' if needs_restart else 'reload'} {service}"]
    if check:
        return changes
    if changed and systemd.active_state(service) == "active":
        # Before the reload, because the running proxy may have clients. A new relay does not listen yet.
        ports = [*(port for port in proxy.ports if port not in proxy.loopback_ports), proxy.watch_port]
        _require_reached(member, lambda: find_closed_ports(proxy.members, dict.fromkeys(proxy.members, ports)), running)
    files.make_dirs(proxy_directory(unit), mode=0o755)
    check_config(unit, config)
    for path, data in {restart_due if needs_restart else reload_due: b"", **changed}.items():
        files.write_atomic(path, data, mode=0o644)
    ROUTES.write(proxy_directory(unit), routes)
    if needs_restart:
        _restart(unit, service)
    else:
        reload(unit, proxy)
    files.remove_files([reload_due, restart_due])
    return changes


def check_config(unit: str, config: str) -> None:
    """Raise HaError if HAProxy rejects a configuration. Addresses stand in for the sockets of systemd."""
    path = join(proxy_directory(unit), "check.cfg")
    files.write_atomic(path, config.replace("bind fd@", "bind 127.0.0.1:").encode(), mode=0o644)
    if (result := run(["haproxy", "-c", "-f", path])).rc != 0:
        errors = [line for line in result.stderr.splitlines() if not line.startswith(("[NOTICE]", "[WARNING]"))]
        reason = printable(" ".join(errors), 600)
        raise HaError(f"The client proxy was not changed, because HAProxy rejects {path}: {reason}")
    files.remove_files([path])


def _restart(unit: str, service: str) -> None:
    sockets = socket_unit(unit)
    systemd.enable(sockets, service)
    try:
        with proxy_rules.pause_new_connections(unit, read_proxy(unit)):
            systemd.stop(service, sockets)
            systemd.start(sockets)
        systemd.start(service)
    except systemd.UnitError as exc:
        failed = service if systemd.active_state(sockets) == "active" else sockets
        raise HaError(f"{failed} does not start: {systemd.last_exit_summary(failed)}") from exc


def reload(unit: str, proxy: Proxy) -> None:
    """Have HAProxy read its files again, and wait until its old workers have exited."""
    # An old worker would never learn of the next leader, and so fail the requests that it holds.
    wait_until(lambda: not is_waiting_for_leader(unit, proxy), bool, timeout=HELD_TIMEOUT_S, interval=0.2)
    service = service_unit(PROXY, unit)
    master = systemd.read_main_pid(service)
    if not master:  # it has just exited, and starts with the new configuration
        return
    old_workers = set(children_of().get(master, ()))
    os.kill(master, signal.SIGUSR2)
    # An old worker runs no health checks, so it must be gone before the leader changes.
    if not wait_until(
        lambda: children_of().get(master, ()),
        old_workers.isdisjoint,
        timeout=RELOAD_TIMEOUT_S,
        interval=0.2,
    ).ok:
        raise HaError(f"{service} did not reload its configuration: {systemd.log_summary(service)}")


def test(member: Member, proxy: Proxy, running: t.Sequence[str]) -> None:
    """Raise HaError unless the started proxy reaches the ``running`` members, and serves their JSON-RPC."""

    def find_unreached() -> t.Mapping[str, t.Sequence[int]]:
        status = query_proxy(member.unit, proxy)
        if status["error"]:
            log = systemd.log_summary(service_unit(PROXY, member.unit))
            raise HaError(f"The client proxy on {member.name} is not working: {status['error']}. Last log lines: {log}")
        return status["unreached"]

    if not proxy.listeners:
        return
    _require_reached(member, find_unreached, running)
    # A leader that is being removed does not admit the key of a new member.
    if proxy.has_execution_client and set(read_leader_checks(member.unit, proxy).leaders) & set(running):
        rpc_probe.require_served(member.name, proxy, client_proxy.read_routes(member.unit))


def _require_reached(
    member: Member, find_unreached: t.Callable[[], t.Mapping[str, t.Sequence[int]]], running: t.Sequence[str]
) -> None:
    def list_ports() -> list[str]:
        unreached = find_unreached()
        return [f"port {port} of {name}" for name in running for port in unreached[name]]

    waited = wait_until(list_ports, lambda ports: not ports, timeout=_REACH_TIMEOUT_S, interval=0.2)
    if not waited.ok:
        raise HaError(
            f"The client proxy on {member.name} cannot reach TCP {', '.join(waited.last)}, so no further port was "
            "intercepted. Open these ports between the members in all firewalls, without a limit on connections per "
            "source. With SELinux, also run 'setsebool -P haproxy_connect_any on'."
        )


def enable(member: Member, proxy: Proxy, rendered_rules: str, *, check: bool) -> list[str]:
    """Hand the client ports to the started proxy, also after a reboot or a flush of the rules. Return the changes."""
    unit = member.unit
    if not (check or _is_running(service_unit(PROXY, unit))):
        return []
    timer = proxy_units.rules_timer(unit)
    rules = proxy_rules.insert_uid(rendered_rules, unit, proxy.uid)
    drop_in = nftables_service.drop_in_path(member.unit_dir)
    texts = {
        # First, so that no rule is ever loaded without it: drains and the watch service depend on it.
        record_path(unit): PROXY_RECORD.encode(proxy).decode(),
        **proxy_units.render_rules_files(member, rules),
    }
    drop_in_text = nftables_service.read_drop_in()
    if drop_in_text and not proxy.is_peered:
        texts[drop_in] = drop_in_text
    changed, unfit = find_changed(texts), [drop_in] if os.path.exists(drop_in) and not drop_in_text else []
    if not changed and not unfit and _is_running(timer) and are_rules_loaded(unit):
        return []
    if not check:
        installed = read_proxy(unit)
        paused = installed if installed and proxy.routes_members != installed.routes_members else None
        install_rules(unit, rules, changed, obsolete=unfit, paused=paused)
        _require_intercepted(member, proxy)
    return [
        *(f"write {path}" for path in changed),
        *(f"remove {path}" for path in unfit),
        f"intercept TCP port {', '.join(map(str, proxy.ports))}",
    ]


def install_rules(
    unit: str,
    rules: str,
    changed: t.Mapping[TrustedPath, bytes],
    *,
    obsolete: t.Sequence[TrustedPath] = (),
    paused: Proxy | None = None,
) -> None:
    """Write the ``changed`` files, load the rules, and keep them loaded.

    ``paused``: a proxy whose rules let requests of the other members pass, which the new ones would reset.
    """
    timer = proxy_units.rules_timer(unit)
    systemd.stop(timer)  # so that the next run finishes the job if this one dies
    for path, data in changed.items():
        files.make_dirs(parent(path), mode=0o755)
        files.write_atomic(path, data, mode=0o644)
    files.remove_files(obsolete)
    with proxy_rules.pause_new_connections(unit, paused):
        time.sleep(_IN_FLIGHT_S if paused else 0)
        load_rules(rules)
    systemd.enable(service_unit(PROXY_RULES, unit), timer)
    systemd.start(timer)


def _require_intercepted(member: Member, proxy: Proxy) -> None:
    try:
        probe_client_ports(proxy, timeout=_REACH_TIMEOUT_S)
    except ProxyError as exc:
        raise HaError(
            f"The rules of the client proxy are loaded on {member.name}, but {exc.message}. Check this host's firewall "
            "and NAT rules for that port, or set evnode_client_proxy: false and run the same command again."
        ) from exc


def remove(member: Member, *, check: bool) -> list[str]:
    """Remove the rules first, so that no client is refused. The package and the account stay. Return the changes."""
    unit, directory = member.unit, proxy_directory(member.unit)
    if not os.path.isdir(directory):
        return []
    if not check:
        _remove_units(member, [proxy_units.rules_timer(unit), service_unit(PROXY_RULES, unit)])
        files.remove_files([proxy_rules.rules_path(unit)])  # or a reload of the firewall would load it
        delete_table(proxy_table(unit))
        _remove_units(member, [socket_unit(unit), service_unit(PROXY, unit)])
        if os.listdir(PROXY_DIR) == [unit]:
            files.remove_files([nftables_service.drop_in_path(member.unit_dir)])
            files.remove_empty_dir(parent(nftables_service.drop_in_path(member.unit_dir)))
        systemd.daemon_reload()
        files.remove_tree(directory)
        files.remove_empty_dir(PROXY_DIR)
    return [f"remove {service_unit(PROXY, unit)}, its rules and {directory}"]


def _remove_units(member: Member, names: t.Sequence[str]) -> None:
    systemd.disable(*(name for name in names if os.path.exists(join(member.unit_dir, name))))
    for name in names:
        systemd.reset_failed(name)  # one that was killed would leave systemd degraded
    files.remove_files(join(member.unit_dir, name) for name in names)
