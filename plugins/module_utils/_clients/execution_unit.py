# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the network settings of a member's execution client from its unit."""

from __future__ import annotations

import os
import re
import typing as t

from .._execution_client.source import SETTINGS, read_environment_file
from .._facts import client_unit, unit_command
from .._facts.find_client import find_client
from .._member.member import Member
from .._node.client_flags import LISTENERS, Listener, parse_flags
from .._node.enode import derive_id
from .._proxy.client_peers import FLAGS_VARIABLE, is_managed_client
from .._system.as_account import Account, read_file
from .._system.errors import HaError

_KEYS = {
    "geth": ("nodekeyhex", "nodekey", "geth/nodekey"),
    "reth": ("p2p-secret-key-hex", "p2p-secret-key", "discovery-secret"),
}
"""The flag with the node key, the flag with its file, and the default file in the data directory."""
_TRUSTED_ONLY = re.compile(rb"^\s*(?:connect_)?trusted_nodes_only\s*=\s*true", re.MULTILINE)


class ExecutionUnit(t.NamedTuple):
    """``flags``: the last value of each, without those for its peers. ``is_managed``: installed or adopted by a run."""

    unit: str
    kind: str
    flags: t.Mapping[str, str]
    data_dir: str
    working_directory: str
    account: Account
    pid: int
    is_managed: bool
    binary: str = ""
    arguments: t.Sequence[str] = ()

    def port_of(self, listener: Listener) -> int:
        return listener.port_in(self.flags)

    @property
    def rpc_ports(self) -> set[int]:
        """The ports for JSON-RPC over HTTP and WebSockets, and never that of the Engine API."""
        http, websockets, engine, *_others = map(self.port_of, LISTENERS)
        return {http, websockets} - {engine}

    def read_id(self) -> str:
        key_flag, file_flag, default = _KEYS[self.kind]
        return derive_id(self.flags.get(key_flag) or self._read(file_flag, default).decode("ascii", "replace"))

    def is_trusted_only(self) -> bool:
        if self.kind != "reth":
            return False
        return "trusted-only" in self.flags or bool(_TRUSTED_ONLY.search(self._read("config", SETTINGS)))

    def _read(self, flag: str, default: str) -> bytes:
        path = os.path.join(self.working_directory, self.flags.get(flag) or os.path.join(self.data_dir, default))
        return read_file(self.account, path) or b""


def read_execution_unit(member: Member, known_unit: str) -> ExecutionUnit:
    """Return the member's client. Raise HaError, with a reason that ends a sentence, if no unit runs one.

    ``known_unit`` is empty if the caller has no result of discovery for this host.
    """
    unit = known_unit or find_client(member.unit, member.execution_url("eth_url"), member.execution_url("engine_url"))
    raw, _root = client_unit.read_unit(unit)
    kind, data_dir = client_unit.kind_of(raw["binary"]), client_unit.data_dir(raw["arguments_by_root"])
    if not kind or not data_dir:
        raise HaError(f"{unit}.service does not run geth or reth with --datadir; check evnode_execution_service")
    account, is_managed = unit_command.rights_of(raw["account"]), is_managed_client(unit, member.unit_dir)
    # Such a file overrides the drop-in with the peers, and its variables may come from a container.
    for path in (name.removeprefix("-") for name in raw["unit_settings"]["environment_files"]):
        if is_managed and FLAGS_VARIABLE in read_environment_file(path, account):
            raise HaError(f"{path} sets {FLAGS_VARIABLE}, which is reserved for the collection; remove that line")
    return ExecutionUnit(
        unit,
        kind.word,
        {flag.name: flag.value or "" for flag in parse_flags(raw["arguments_by_root"])},
        os.path.join(raw["working_directory"], data_dir),
        raw["working_directory"],
        account,
        raw["process"]["pid"] if raw["process"] else 0,
        is_managed=is_managed,
        binary=str(raw["binary"]),
        arguments=raw["arguments_by_root"],
    )
