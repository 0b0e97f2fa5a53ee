# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gather the facts of a host that a migration depends on. Nothing is changed."""

from __future__ import annotations

import contextlib
import hashlib
import hmac
import ipaddress
import json
import os
import platform
import secrets
import socket
import types
import typing as t
from collections.abc import Mapping, Sequence

from .._member import new_member
from .._member.incomplete_copy import list_directories
from .._member.mode import MODES
from .._member.node_memory import read_available_memory
from .._member.seal import record_path, sealed_state
from .._member.store import locate
from .._member.unit_needs import UnitNeeds, read_unit_needs
from .._node.databases import list_databases
from .._node.execution import read_facts
from .._node.peer_id import peer_id_in
from .._node.rpc import bare_hex
from .._system import as_account, disk, open_files, tools
from .._system.errors import HaError
from .._system.files import find_sha256, read_bytes, read_link, sha256_file
from .._system.json_text import parse_json
from .._system.paths import CONFIG_DIR, STATE_DIR, handover_unit, is_managed_unit
from .._system.process import Runner
from .._system.process import run as _run
from .._system.procfs import PROC, listening_sockets, status
from .._system.selinux import missing_rules
from .._system.service_account import service_account
from .._system.systemd import show, systemd_version
from .._system.trusted_path import TrustedPath, from_unit, join
from . import client_unit as _client_unit
from . import kernel, secret_storage, strays
from .clock import is_clock_synchronized
from .port_owners import find_listeners
from .store_layout import find_reason_for_link
from .wrapper import node_process

_HOME = (
    "home_chain_id", "home_genesis_sha256", "home_has_blocks", "store_bytes", "store_databases", "checkpoint_bytes",
    "peer_id",
)  # fmt: skip
# Files modified within this many seconds are assumed to change constantly, and are copied while the node is stopped.
_CHANGING_S = 60
_UNITS = "/etc/systemd/system"
# Debian and Ubuntu create this file when an upgrade needs a reboot (update-notifier-common).
_REBOOT_REQUIRED = "/run/reboot-required"
# Every host with apt has this timer, but it upgrades nothing without unattended-upgrades. That package's own service
# only delays a shutdown during an upgrade.
_APT_TIMER = "apt-daily-upgrade.timer"
# The units on Debian and Ubuntu, Fedora and RHEL, and openSUSE.
_AUTO_UPGRADE_UNITS = (
    _APT_TIMER,
    "dnf-automatic.timer",
    "dnf-automatic-install.timer",
    "dnf5-automatic.timer",
    "transactional-update.timer",
)


class HostQuery(t.NamedTuple):
    """The parts of the host to inspect. A part whose field is None is skipped."""

    address: str | None = None
    unit: str | None = None
    home: str | None = None
    db_path: str | None = None
    raft_dir: str | None = None
    binary: str | None = None
    user: str | None = None
    group: str | None = None
    config_dir: TrustedPath = CONFIG_DIR
    state_dir: TrustedPath = STATE_DIR
    ports: Sequence[int] = ()
    execution_rpc: str | None = None
    client_unit: str | None = None
    jwt_file: str | None = None
    environment_files: Sequence[str] = ()
    run_key: str | None = None
    role: str | None = None
    """``sequencer`` or ``joiner`` if the host is to become a member; then ``node`` is the profile."""
    node: Mapping[str, t.Any] = types.MappingProxyType({})


def collect(request: HostQuery, *, run: Runner = _run, proc: TrustedPath = PROC) -> dict[str, t.Any]:
    """Return the facts of this host; a fact that cannot be read is None."""
    identity = {"unit": request.unit, "user": request.user, "group": request.group}
    account = service_account(identity, may_be_missing=True, run=run)

    errors: list[HaError] = []

    def inspect(directory: str | None, action: t.Callable[[TrustedPath], t.Any]) -> t.Any:
        try:
            return (
                as_account.with_account(as_account.rights_in(directory, account), directory, action)
                if directory
                else None
            )
        except HaError as exc:
            errors.append(exc)
            return None

    # A missing tool is reported once, by its own check. The facts that depend on it are unknown.
    installed = {tool: tools.find(tool) for tool in tools.PACKAGES}
    addresses = local_addresses(run)
    sockets = listening_sockets(proc)
    listening = {str(port): port in sockets for port in request.ports}
    host: dict[str, t.Any] = {
        "addresses": addresses,
        "has_address": has_address(request.address, addresses) if request.address and addresses else None,
        "python": platform.python_version(),
        "root": os.geteuid() == 0,
        "systemd_version": systemd_version(run),
        "listening": listening,
        "listeners": find_listeners({port: sockets[port] for port in request.ports if port in sockets}, proc),
        **_read_disks(request, run, has_findmnt=bool(installed["findmnt"])),
        "reboot_pending": os.path.exists(_REBOOT_REQUIRED),
        "clock": {"synchronized": is_clock_synchronized()},
        "architecture": platform.machine(),
        "sync_ms": inspect(request.raft_dir, disk.slowest_sync_ms),
        "selinux": is_selinux_enforcing(),
        "selinux_missing_rules": missing_rules(request.binary, request.node.get("member_environment_files") or ()),
        "upgrades": find_auto_upgrades(run),
        "tools": installed,
        "distribution_family": tools.distribution_family(),
        "kernel": {
            "rename_exchange": inspect(request.db_path and _existing_parent(request.db_path), kernel.can_exchange),
        },
        "store_link_reason": _find_link_reason(request, account, run),
        "hostname": socket.gethostname(),
    }
    host.update(_read_unit(request, run))
    host["memory"] = read_memory(proc, host["unit_pid"])
    host.update(
        inspect(request.home, lambda home: _read_home(home, request.db_path and locate(request.db_path)))
        or dict.fromkeys(_HOME)
    )
    host["binary_sha256"] = as_account.with_rights_for(request.binary, account, find_sha256) if request.binary else None
    host["raft_dir_entries"] = inspect(request.raft_dir, _list_directory)
    if request.role:
        host.update(_find_refusals(request, account, host["binary_sha256"]))
    if errors and not host.get("refused_directories"):  # the refusals already give the reason
        raise errors[0]
    if request.node.get("home") and installed["findmnt"]:
        host["secret_storage"] = secret_storage.read(request.node, run=run)
    host.update(_read_node_state(request, account, host["unit_pid"], run, proc))
    host["mode"] = _read_mode(request, host["unit_ours"])
    host["execution"] = read_facts(request.execution_rpc) if request.execution_rpc else None
    host["client"] = _read_client(request) if request.client_unit else None
    return {**host, **_digest_secrets(request, account)}


def _read_disks(request: HostQuery, run: Runner, *, has_findmnt: bool) -> dict[str, t.Any]:
    on_disk = [path for path in (request.db_path, request.raft_dir) if path and has_findmnt]
    return {
        "free_bytes": disk.free_bytes(request.db_path) if request.db_path else None,
        "raft_free_bytes": (
            disk.free_bytes_if_separate(request.raft_dir, request.db_path)
            if request.raft_dir and request.db_path
            else None
        ),
        "fstypes": {path: disk.file_system_type(path, run) for path in on_disk},
        "free_inodes": disk.free_inodes(request.db_path) if request.db_path else None,
        "read_only": [path for path in _paths_to_write(request) if disk.is_mounted_with(path, os.ST_RDONLY)],
        "no_exec": disk.is_mounted_with(request.binary, os.ST_NOEXEC) if request.binary else None,
    }


def _find_refusals(request: HostQuery, account: as_account.Account, binary_sha256: str | None) -> dict[str, t.Any]:
    """Return the directories and files that a later stage would refuse to write."""
    node, raft_dir = request.node, str(request.raft_dir)
    has_binary = binary_sha256 is not None and binary_sha256 == node.get("binary_sha256")
    if request.role == "joiner":
        directories = new_member.directory_refusals(node, raft_dir, account)
        files = new_member.file_refusals(node, account, has_binary=has_binary)
    else:
        directories, files = new_member.sequencer_refusals(node, raft_dir, account), []
    return {
        "refused_directories": [refusal._asdict() for refusal in directories],
        "refused_files": [refusal._asdict() for refusal in files],
    }


def _read_node_state(
    request: HostQuery, account: as_account.Account, pid: int | None, run: Runner, proc: TrustedPath
) -> dict[str, t.Any]:
    """Return what earlier runs have left on this host, and which nodes run on it."""
    state: dict[str, t.Any] = {"sealed": _is_sealed(request), "half_copies": [], "strays": None, "store_open": None}
    if request.unit:
        state["half_copies"] = sorted(list_directories(join(request.state_dir, request.unit)))
        is_file = not (request.node.get("signer") or {}).get("kms")
        state["strays"] = strays.find(request.unit, run=run, proc=proc, signer_is_file=is_file, reader=account)
    if request.db_path and pid:
        state["store_open"] = bool(open_files.find_holders([locate(request.db_path)], pids=[pid]))
    return state


def _find_link_reason(request: HostQuery, account: as_account.Account, run: Runner) -> str | None:
    if not (request.role and request.unit and request.db_path):
        return None
    try:
        unit = read_unit_needs(f"{request.unit}.service", run) if request.role == "sequencer" else UnitNeeds()
        return find_reason_for_link(request.db_path, unit, account)
    except (HaError, OSError):
        return None


def _digest_secrets(request: HostQuery, account: as_account.Account) -> dict[str, t.Any]:
    """Hosts compare secrets by an HMAC: without the run's key, a weak secret cannot be guessed from it."""
    key = (request.run_key or secrets.token_hex()).encode()

    def digest(path: str, read: t.Callable[[TrustedPath], bytes | None]) -> str | None:
        content = as_account.with_rights_for(path, account, read)
        return None if content is None else _hmac(key, content)

    return {
        "jwt_mark": digest(request.jwt_file, _read_jwt) if request.jwt_file else None,
        "environment_files": {path: digest(path, read_bytes) for path in request.environment_files},
    }


def _existing_parent(path: str) -> str:
    """Return the nearest existing ancestor directory of ``path``."""
    parent = os.path.dirname(os.path.abspath(path))
    return parent if os.path.isdir(parent) else _existing_parent(parent)


def _stdout_of(run: Runner, *argv: str) -> str:
    """Return the output of a command; empty if it cannot be run."""
    with contextlib.suppress(HaError):
        return run(argv).stdout
    return ""


def local_addresses(run: Runner = _run) -> list[str]:
    """Return the addresses of this host's interfaces, loopback included."""
    links = json.loads(_stdout_of(run, "ip", "-json", "address") or "[]")
    return [str(address["local"]) for link in links for address in link["addr_info"]]


def has_address(address: str, addresses: Sequence[str]) -> bool | None:
    """Return whether this host has the address; None if it is not an IP address."""
    try:
        return str(ipaddress.ip_address(address)) in addresses
    except ValueError:
        return None


def _paths_to_write(request: HostQuery) -> list[str]:
    """Return the paths that a migration writes on this host. An existing binary is not rewritten."""
    paths = [request.home, request.db_path, request.raft_dir, request.config_dir, request.state_dir, _UNITS]
    if request.binary and not os.path.exists(request.binary):
        paths.append(request.binary)
    return [path for path in paths if path]


def read_memory(proc: TrustedPath = PROC, node_pid: int | None = None) -> dict[str, int | None]:
    """Return total and available memory, how much of it is swapped out, and how much the node uses, in bytes."""
    fields = dict(line.partition(":")[::2] for line in _read_lines(f"{proc}/meminfo"))
    fields["RssAnon"] = status(node_pid, proc).get("RssAnon", "") if node_pid else ""
    values = {name: int(text.split()[0]) * 1024 for name, text in fields.items() if text.endswith(" kB")}
    swap, unused = values.get("SwapTotal"), values.get("SwapFree")
    return {
        "total": values.get("MemTotal"),
        "available": read_available_memory(proc),
        "swapped": None if swap is None or unused is None else swap - unused,
        # Excludes mapped files, which the kernel can evict.
        "node": values.get("RssAnon"),
    }


def is_selinux_enforcing(path: str = "/sys/fs/selinux/enforce") -> bool | None:
    """Return whether SELinux is enforcing; None if the host has no SELinux."""
    return {"0": False, "1": True}.get("".join(_read_lines(path)).strip())


def find_auto_upgrades(run: Runner = _run) -> list[str]:
    """Return the active units that upgrade packages automatically."""
    states = _stdout_of(run, "systemctl", "is-active", *_AUTO_UPGRADE_UNITS).split()
    active = [unit for unit, state in zip(_AUTO_UPGRADE_UNITS, states) if state == "active"]
    return [unit for unit in active if unit != _APT_TIMER or tools.find("unattended-upgrade")]


def _read_unit(request: HostQuery, run: Runner) -> dict[str, t.Any]:
    names = ("unit_exists", "unit_ours", "unit_active", "unit_pid", "handover_pid")
    facts: dict[str, t.Any] = dict.fromkeys(names)
    if not request.unit:
        return facts
    name = request.unit if request.unit.endswith(".service") else f"{request.unit}.service"
    try:
        properties = show(name, ["LoadState", "ActiveState", "MainPID", "FragmentPath"], run=run)
        handover = show(handover_unit(name.removesuffix(".service")), ["MainPID"], run=run)
    except HaError:
        return facts
    facts["unit_exists"] = properties.get("LoadState") not in (None, "not-found")
    facts["unit_active"] = properties.get("ActiveState") in ("active", "activating", "reloading")
    main_pid = int(properties.get("MainPID") or 0)
    facts["unit_pid"] = (node_process(main_pid) or main_pid) if main_pid else None
    facts["handover_pid"] = int(handover.get("MainPID") or 0) or None
    facts["unit_ours"] = bool(properties.get("FragmentPath")) and is_managed_unit(from_unit(properties["FragmentPath"]))
    return facts


def _read_home(home: TrustedPath, db_path: str | None) -> dict[str, t.Any]:
    facts: dict[str, t.Any] = dict.fromkeys(_HOME)
    genesis = join(home, "config", "genesis.json")
    with contextlib.suppress(HaError):  # an invalid key is reported by the steps that need it
        facts["peer_id"] = peer_id_in(join(home, "config", "node_key.json"))
    content = read_bytes(genesis)
    if content is not None:
        facts["home_genesis_sha256"] = sha256_file(genesis)
        with contextlib.suppress(ValueError, AttributeError):
            facts["home_chain_id"] = parse_json(content).get("chain_id")
    if db_path:
        facts["store_bytes"] = disk.allocated_bytes(db_path)
        with contextlib.suppress(OSError):
            facts["store_databases"] = list_databases(db_path)
        facts["home_has_blocks"] = facts["store_bytes"] is not None
        facts["checkpoint_bytes"] = disk.checkpoint_bytes(db_path)
        facts["changing_bytes"] = disk.checkpoint_bytes(db_path, _CHANGING_S)
    return facts


def _list_directory(directory: str) -> list[str] | None:
    """Return the names in a directory, or None if it does not exist."""
    try:
        return sorted(os.listdir(directory))
    except FileNotFoundError:
        return None
    except OSError as exc:
        raise HaError(f"{directory} cannot be listed: {exc.strerror}; run this with become") from exc


def _read_mode(request: HostQuery, unit_ours: bool | None) -> str | None:
    if not request.unit:
        return None
    directory = join(request.config_dir, request.unit)
    target = read_link(os.path.join(directory, "current"))
    if target in MODES:
        return target
    # An interrupted run may have left a unit without a configuration.
    return "absent" if unit_ours or os.path.isdir(directory) else "unmanaged"


def _read_client(request: HostQuery) -> dict[str, t.Any]:
    """Return the facts of the execution client that a copy needs, or the ``reason`` why they are unknown.

    ``free_bytes`` is the free space in its data directory. ``half_copied`` means that an earlier copy to it was
    interrupted, which is why it is not running.
    """
    try:
        client = _client_unit.read(str(request.client_unit))
        is_incomplete = client.root in list_directories(join(request.state_dir, str(request.unit)))
    except HaError as exc:
        return {"reason": exc.message}
    account = service_account(client._asdict(), may_be_missing=True)
    sizes = as_account.as_account(
        account,
        lambda: {
            "checkpoint_bytes": disk.checkpoint_bytes(client.root),
            "changing_bytes": disk.checkpoint_bytes(client.root, _CHANGING_S),
        },
    )
    free = disk.free_bytes(client.root)
    return {**client._asdict(), **sizes, "free_bytes": free, "half_copied": is_incomplete, "reason": None}


def _read_jwt(path: TrustedPath) -> bytes | None:
    """Return a hex secret without ``0x`` and newline, so that the same secret compares equal on all hosts."""
    content = read_bytes(path)
    return None if content is None else (bare_hex(content.decode("ascii", "replace").strip()) or "").encode()


def _hmac(key: bytes, content: bytes) -> str:
    return hmac.new(key, content, hashlib.sha256).hexdigest()[:16]


def _read_lines(path: str) -> list[str]:
    try:
        with open(path, encoding="utf-8", errors="replace") as handle:
            return handle.read().splitlines()
    except OSError:
        return []


def _is_sealed(request: HostQuery) -> bool | None:
    """Return whether the Raft directory is unchanged since sealing; None if it was never sealed."""
    if not request.unit or not request.raft_dir or not os.path.exists(record_path(request.state_dir, request.unit)):
        return None
    return sealed_state(request.state_dir, request.unit, request.raft_dir).ok
