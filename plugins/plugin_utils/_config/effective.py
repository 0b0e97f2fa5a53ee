# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Effective settings of a node: an explicit flag wins over the file, the file over the default."""

from __future__ import annotations

import hashlib
import re
import typing as t
from collections.abc import Mapping

# Absolute, or pylint does not recognize its subclasses as exceptions.
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

from ...module_utils._node.flags import BOOLEAN_FLAGS, LIST_FLAGS
from ...module_utils._system.host_port import split_address

# ev-node's defaults of the settings that this collection reads.
DEFAULTS: dict[str, object] = {
    "da.address": "",
    "da.block_time": "6s",
    # Without a namespace ev-node generates a new one at every start, so there is no default.
    "da.namespace": None,
    "db_path": "data",
    "node.aggregator": False,
    "node.based_sequencer": False,
    "node.block_time": "1s",
    "node.catchup_timeout": "0s",
    "node.lazy_block_interval": "60s",
    "node.lazy_mode": False,
    "node.light": False,
    "node.promotable": False,
    "node.scrape_interval": "1s",
    "p2p.listen_address": "/ip4/0.0.0.0/tcp/7676",
    "p2p.peers": "",
    "raft.enable": False,
    "raft.raft_addr": "",
    "rpc.address": "127.0.0.1:7331",
    "signer.signer_path": "config",
    "signer.signer_type": "file",
}

_INTEGERS = frozenset(
    {
        "da.batch_min_items", "da.max_submit_attempts", "da.mempool_ttl", "da.start_height",
        "instrumentation.max_open_connections", "node.max_pending_headers_and_data",
        "node.readiness_max_blocks_behind", "node.readiness_window_seconds", "pruning.pruning_keep_recent",
        "raft.snap_count", "raft.snapshot_threshold", "raft.trailing_logs", "signer.kms.aws.max_retries",
        "signer.kms.gcp.max_retries",
    }
)  # fmt: skip
_FLOATS = frozenset({"da.batch_size_threshold", "instrumentation.tracing_sample_rate"})

# Characters of an address. A line break must not get into files that root reads.
_ADDRESS = re.compile(r"[A-Za-z0-9_.:/%\[\]-]+")
_UNITS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "μs": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0}
_DURATION_PART = re.compile(r"([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h)")
_TRUE = frozenset({"1", "t", "T", "true", "TRUE", "True"})
_FALSE = frozenset({"0", "f", "F", "false", "FALSE", "False"})


class SettingError(HaError):
    """A setting has a value that the node would reject."""

    def __init__(self, problem: str, remedy: str = "correct it") -> None:
        super().__init__(f"{problem}; {remedy}")
        self.problem = problem


class Setting(t.NamedTuple):
    """A value and where it comes from: ``flag``, ``yaml`` or ``default``."""

    value: object
    origin: str


def effective(flags: Mapping[str, str], file: Mapping[str, object]) -> dict[str, Setting]:
    """Return every setting by dotted key; ``file`` is the flattened evnode.yaml."""
    settings = {key: Setting(value, "default") for key, value in DEFAULTS.items()}
    for key, value in file.items():
        # A key without a value counts as missing.
        if value is not None:
            settings[key] = Setting(value, "yaml")
    for key, text in file_settings(flags).items():
        settings[key] = Setting(text, "flag")
    return settings


def file_settings(flags: Mapping[str, str]) -> dict[str, object]:
    """Return flags as settings of evnode.yaml, each with the type of its key.

    The passphrase file and the cache switch exist as flags only, and are left out.
    """
    return {
        key: typed(key, text) for key, text in flags.items() if key not in ("signer.passphrase_file", "clear_cache")
    }


def typed(key: str, text: str) -> object:
    """Convert the text of a flag to the type of its key. Raises SettingError for text that the node rejects."""
    if key in BOOLEAN_FLAGS:
        return boolean(text, key)
    try:
        if key in _INTEGERS:
            return int(text, 0)
        if key in _FLOATS:
            return float(text)
    except ValueError as exc:
        raise SettingError(f"{key} must be a number, not {text!r}", "correct the flag in the unit") from exc
    if key in LIST_FLAGS:
        return [item.strip() for item in text.split(",") if item.strip()]
    return text


def boolean(value: object, key: str) -> bool:
    """Parse a boolean as the node does. Raises SettingError for any other text."""
    if isinstance(value, bool):
        return value
    text = str(value)
    if text in _TRUE:
        return True
    if text in _FALSE or text == "":
        return False
    raise SettingError(f"{key} must be true or false, not {text!r}")


def is_on(settings: Mapping[str, Setting], key: str) -> bool:
    return boolean(settings[key].value, key) if key in settings else False


def seconds(value: object, key: str) -> float:
    """Return a duration (``92ms``, ``1.5s``, ``2m30s``) in seconds; SettingError for anything else."""
    if isinstance(value, bool) or value is None:
        raise SettingError(f"{key} must be a duration such as 500ms or 2s, not {value!r}")
    if isinstance(value, (int, float)):
        # A bare number counts nanoseconds.
        return float(value) * 1e-9
    text = str(value).strip()
    sign = -1.0 if text.startswith("-") else 1.0
    body = text.lstrip("+-")
    if body == "0":
        return 0.0
    parts = list(_DURATION_PART.finditer(body))
    if not parts or "".join(part.group(0) for part in parts) != body:
        raise SettingError(f"{key} must be a duration such as 500ms or 2s, not {text!r}")
    return sign * sum(float(part.group(1)) * _UNITS[part.group(2)] for part in parts)


def text_of(value: object) -> str:
    """Return a value as the node turns it into text (a whole number without a fraction)."""
    if isinstance(value, bool):
        return "1" if value else "0"
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    if isinstance(value, list):
        return ",".join(text_of(item) for item in value)
    return "" if value is None else str(value)


def namespace_hex(name: str) -> str:
    """Return the DA namespace that a configured name stands for: version 0, zeros, ten bytes of its SHA-256."""
    return "00" * 19 + hashlib.sha256(name.encode()).hexdigest()[:20]


def port_of(address: str, key: str) -> int:
    """Return the port of ``host:port`` or of a TCP/UDP multiaddr; SettingError if there is none."""
    if not _ADDRESS.fullmatch(address):
        raise SettingError(f"{key} is not a valid address: {address!r}")
    if address.startswith("/"):
        parts = address.split("/")
        for at, part in enumerate(parts[:-1]):
            if part in ("tcp", "udp") and parts[at + 1].isdigit():
                return int(parts[at + 1])
    else:
        port = split_address(address)[1]
        if port.isdigit() and ":" in address:
            return int(port)
    raise SettingError(f"{key} has no valid port: {address!r}")


def on_loopback(address: str) -> str:
    """Return the address at which a host reaches its own listener: loopback if it listens on a wildcard address."""
    host, port = split_address(address)
    if host in ("", "0.0.0.0", "localhost"):
        return f"127.0.0.1:{port}"
    if host == "::":
        return f"[::1]:{port}"
    return address


def raft_members(settings: Mapping[str, object], max_members: int | None = None) -> dict[str, str]:
    """Return the Raft address of each member by node id, beginning with the node that has these settings."""
    own = f"{settings.get('raft.node_id', '')}@{settings.get('raft.raft_addr', '')}"
    members = [peer.strip().partition("@") for peer in (own, *str(settings.get("raft.peers", "")).split(","))]
    return {node_id: address for node_id, _at, address in members[:max_members] if node_id and address}
