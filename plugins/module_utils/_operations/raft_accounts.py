# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restrict the members' Raft ports to root and the accounts of this host's node, guard and watch service.

The other members accept any connection from this host's address, so only this host can tell its accounts apart. The
rules have their own table, and the port stays closed to other hosts if they fail. They match only TCP handshakes, so
loading them breaks no connection and causes no election. For the same reason only a new connection can test them.
"""

from __future__ import annotations

import contextlib
import functools
import os
import socket
import typing as t
from collections.abc import Sequence

from .._facts.protections import RERUN, raft_accounts_table
from .._member.mode import link_path
from .._node.raft_probe import RaftProbeError, query_member
from .._system import files, systemd, unit_writer
from .._system.as_account import NOBODY, as_account, user_entry
from .._system.errors import HaError
from .._system.host_port import host_of, port_number
from .._system.nftables import address_sets, chain_script, delete_table, delete_table_command, load_rules, table_script
from .._system.paths import MARK, handover_directory
from .._system.process import run as _run
from .._system.service_names import GUARD, WATCH, service_unit, watch_user
from .._system.trust import user_name
from .._system.trusted_path import TrustedPath, join, parent
from .._system.unit_properties import show_each

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .raft_port import Peer, RaftPort, Rules

_UNDO_DELAY_S = 90
_QUERY_TIMEOUT_S = 3.0
_DYNAMIC_UIDS = range(61184, 65520)  # systemd.exec(5), DynamicUser=
# Restores the table. Removes it instead if the host is in no cluster and no handover, or if it would lock out a unit
# whose UID has changed. The allowed UIDs are a pattern, and the remaining arguments are the units.
_RESTORE_SCRIPT = (
    'table=$1 link=$2 rules=$3 handover=$4 uids=$5; shift 5; [ -e "$rules" ] || exit 0; '
    '{ [ "$(readlink "$link")" != raft ] && [ ! -d "$handover" ]; } || '
    'systemctl show --property=UID --value -- "$@" | grep -xE "[0-9]+" | grep -qvxE "$uids" && '
    '{ nft delete table inet "$table" 2>/dev/null; exit 0; }; '
    'nft list table inet "$table" 2>/dev/null | grep -q reject || exec nft -f "$rules"'
)


def find_allowed_uids(unit: str, *, run: Runner = _run) -> list[int]:
    """Return root's UID, and those with which the units run now or will start. Raise HaError if one is not fixed."""
    uids, services = {0}, _services(unit)
    for service, state in zip(services, show_each(services, ["User", "UID", "DynamicUser"], run=run)):
        try:
            own = {user_entry(state.get("User") or "0").pw_uid}
        except KeyError:
            raise _no_fixed_account(unit, service) from None
        if state.get("UID", "").isdigit():
            own.add(int(state["UID"]))
        if state.get("DynamicUser") == "yes" and any(uid in _DYNAMIC_UIDS for uid in own):
            raise _no_fixed_account(unit, service)
        uids |= own
    return sorted(uids)


def is_current(port: RaftPort, me: Peer, rules: Rules, *, run: Runner = _run) -> bool:
    """Return whether the installed rules are those for these members and for the units' accounts."""
    try:
        texts = _render_files(port, me, rules, find_allowed_uids(port.unit, run=run))
    except HaError:
        return False
    return not any(files.needs_write(path, text.encode(), mode=0o644) for path, text in texts.items())


def restrict(
    port: RaftPort, me: Peer, rules: Rules, *, check: bool = False, has_cluster: bool = True, run: Runner = _run
) -> tuple[list[str], str | None]:
    """Test and install the rules. Return the changes, and a warning if every local account can still connect."""
    if is_current(port, me, rules, run=run):
        return [], None
    changes = [f"restrict port {rules.port} to root and the accounts of the node and its services"]
    if check:
        return changes, None  # the watch service may get its account only in the real run
    removed: list[str] = []
    try:
        removed = remove(port, run=run)
        uids = find_allowed_uids(port.unit, run=run)
        _test_rules(port, me, rules, uids, has_cluster, run)
        _install(port, _render_files(port, me, rules, uids), run)
        systemd.stop(f"{_undo_unit(port)}.timer", run=run)
    except HaError as exc:
        with contextlib.suppress(HaError):
            remove(port, run=run)
            systemd.stop(f"{_undo_unit(port)}.timer", run=run)  # last, so that it retries if nft has failed
            if removed:
                systemd.daemon_reload(run=run)
        return removed, (
            f"Every account on {me.name} can reach the members' Raft port {rules.port}: {exc.message}. When that is "
            f"fixed, {RERUN}"
        )
    return changes, None


def remove(port: RaftPort, *, check: bool = False, run: Runner = _run) -> list[str]:
    """Remove the rules permanently, and return the changes."""
    directory = parent(_drop_in_path(port))
    existing = [path for path in (_rules_path(port), _drop_in_path(port)) if os.path.exists(path)]
    if not check:
        # The drop-in does nothing without the rules file, so the reload of systemd can be left to the caller.
        files.remove_files(existing)
        with contextlib.suppress(OSError):  # it is missing, or has a drop-in of the operator
            os.rmdir(directory)
        delete_table(raft_accounts_table(port.unit), run=run)
    return [f"remove {path}" for path in existing]


def is_installed(port: RaftPort) -> bool:
    return os.path.exists(_rules_path(port))


def _services(unit: str) -> list[str]:
    return [f"{unit}.service", service_unit(GUARD, unit), service_unit(WATCH, unit)]


def _no_fixed_account(unit: str, service: str) -> HaError:
    if service == service_unit(WATCH, unit):
        remedy = f"If it is missing, create it with 'useradd --system --user-group {watch_user(unit)}'"
    else:
        remedy = "Create the account in its User= with useradd"
    return HaError(f"{service} does not run as an account with a fixed UID. {remedy}")


def _test_rules(port: RaftPort, me: Peer, rules: Rules, uids: Sequence[int], has_cluster: bool, run: Runner) -> None:
    """Load the rules, and raise HaError if they block an account. A timer removes them unless it is stopped."""
    # Before the cutover, each host listens only during its own test, and does not respond.
    find_error = _find_query_error if has_cluster else _find_connect_error
    # A member that is down proves nothing. This node has to answer, because the rules also apply to its listener.
    if error := find_error([me.raft_address]):
        raise HaError(f"the rules cannot be tested, because {error}")
    others = [peer.raft_address for peer in rules.members if has_cluster and not find_error([peer.raft_address])]
    systemd.stop(f"{_undo_unit(port)}.timer", run=run)  # left by a killed run
    systemd.run_after(_undo_unit(port), _UNDO_DELAY_S, delete_table_command(raft_accounts_table(port.unit)), run=run)
    load_rules(_nft_script(port, me, rules, uids), run=run)
    query_all = functools.partial(find_error, [me.raft_address, *others])
    for uid in uids:
        if error := as_account(NOBODY._replace(uid=uid), query_all):
            raise HaError(f"the rules were removed again, because a test as {user_name(uid)} failed: {error}")


def _find_query_error(addresses: Sequence[str]) -> str | None:
    try:
        for address in addresses:
            query_member(address, timeout=_QUERY_TIMEOUT_S)
    except RaftProbeError as exc:
        return exc.message
    return None


def _find_connect_error(addresses: Sequence[str]) -> str | None:
    for address in addresses:
        try:
            socket.create_connection((host_of(address), port_number(address)), _QUERY_TIMEOUT_S).close()
        except OSError as exc:
            return f"no connection to {address} is possible: {exc}"
    return None


def _install(port: RaftPort, texts: t.Mapping[TrustedPath, str], run: Runner) -> None:
    drop_in, rules = _drop_in_path(port), _rules_path(port)
    files.make_dirs(parent(drop_in), mode=0o755)
    files.write_atomic(drop_in, texts[drop_in].encode(), mode=0o644)
    systemd.daemon_reload(run=run)
    # Last, so that the next run repeats an interrupted installation.
    files.write_atomic(rules, texts[rules].encode(), mode=0o644)


def _undo_unit(port: RaftPort) -> str:
    return f"evnode-raft-accounts-open-{port.unit}"


def _rules_path(port: RaftPort) -> TrustedPath:
    return join(port.config_dir, port.unit, "raft-accounts.nft")


def _drop_in_path(port: RaftPort) -> TrustedPath:
    return join(port.unit_dir, f"{port.name}.service.d", "accounts.conf")


def _nft_script(port: RaftPort, me: Peer, rules: Rules, uids: Sequence[int]) -> str:
    # Only handshakes, because the last packets of a closed socket have no owner. No TCP reset, because the guard takes
    # a refused connection as proof that the node has exited.
    connections = [
        f"{family} daddr {hosts} tcp dport {rules.port} tcp flags & (syn | ack) == syn "
        "reject with icmpx type admin-prohibited"
        for family, hosts in address_sets(peer.host for peer in (me, *rules.members))
    ]
    # While the node is stopped, another account could listen on its port.
    listeners = [
        f"{family} saddr {hosts} tcp sport {rules.port} tcp flags & (syn | ack) == syn | ack drop"
        for family, hosts in address_sets([me.host])
    ]
    # Masquerading would give a container this host's address. But this host may also be a router between members.
    routed = [f"{family} saddr {hosts} accept" for family, hosts in address_sets(rules.accepted)]
    table, allowed = raft_accounts_table(port.unit), f"meta skuid {{ {', '.join(map(str, uids))} }} accept"
    return (
        table_script(table)
        + chain_script(table, "output", [allowed, *connections, *listeners])
        + chain_script(table, "forward", [*routed, *connections])
    )


def _render_files(port: RaftPort, me: Peer, rules: Rules, uids: Sequence[int]) -> dict[TrustedPath, str]:
    """Return the rules, and a drop-in with which the service of the Raft firewall restores them, by path."""
    arguments = [raft_accounts_table(port.unit), link_path(port.config_dir, port.unit), _rules_path(port)]
    arguments.append(handover_directory(port.unit))
    command = ["/bin/sh", "-c", _RESTORE_SCRIPT, "sh", *arguments, "|".join(map(str, uids)), *_services(port.unit)]
    drop_in = unit_writer.unit({"Service": [("ExecStart", unit_writer.Command(command))]}, comments=[MARK])
    return {_drop_in_path(port): drop_in, _rules_path(port): _nft_script(port, me, rules, uids)}
