# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse the command line of an execution client, geth or reth."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Iterable

JWT_FLAG = "authrpc.jwtsecret"
CHAIN_FLAGS = ("chain", "override.genesis")
"""With these, reth and geth read the chain's rules from a file at each start. Otherwise geth has them in its data."""
COPIED_FLAGS = (JWT_FLAG, *CHAIN_FLAGS)
"""Flags that name files which new members also get. The value of ``--chain`` may be a network name instead."""
SECRET_FILE_FLAGS = (JWT_FLAG, "nodekey", "p2p-secret-key", "password")
REBUILD_BLOCK_FLAG = "engine.always-process-payload-attributes-on-canonical-head"
"""Without it, reth 1.8 and 2.2 build no block on an ancestor of the head, and 2.5 rejects an outdated head."""
UNWIND_FLAG = "engine.allow-unwind-canonical-header"
"""With it, reth discards its newest blocks when it is sent an outdated head, which ev-node does at times."""
PERSISTENCE_FLAGS = ("engine.persistence-threshold", "engine.memory-block-buffer-target")
"""How many blocks reth collects before it writes them, and how many it leaves unwritten even then.

In reth 2.5 the defaults are 7, and 5 or the first value if that is lower. It refuses a second value above the first.
"""
IDLE_FLAG = "debug.startup-sync-state-idle"
"""Without it, reth neither offers its pool to a new peer nor takes a peer's, until its first block after a start.

Neither side repeats that offer, so the transactions stay where they are, and block all later ones of their accounts.
"""
LIGHT_CHAIN = "light:"
"""ev-reth's prefix for a chain file without the initial state."""
_NETWORK_OR_JSON = re.compile(r"[\w-]*\Z|\s*\{")


class Listener(t.NamedTuple):
    """The address flag, the port flag and the default port of a service."""

    address: str
    port: str
    default: int

    def port_in(self, flags: t.Mapping[str, str]) -> int:
        text = flags.get(self.port, "")
        return int(text) if text.isdigit() else self.default


LISTENERS = (
    Listener("http.addr", "http.port", 8545),
    Listener("ws.addr", "ws.port", 8546),
    Listener("authrpc.addr", "authrpc.port", 8551),
    Listener("metrics.addr", "metrics.port", 6060),
    Listener("pprof.addr", "pprof.port", 6060),
)
PEERS_PORT = Listener("", "port", 30303)
"""The client's P2P port. geth has no flag for the address."""


class Flag(t.NamedTuple):
    """A flag without its dashes. Positional arguments have an empty name."""

    name: str
    value: str | None
    arguments: list[str]

    @property
    def is_light_chain(self) -> bool:
        return self.name == "chain" and (self.value or "").startswith(LIGHT_CHAIN)

    @property
    def names_copied_file(self) -> bool:
        """Whether the value is the path of a file that new members get.

        ``adopt`` and the migration must agree on this: any path that ``adopt`` leaves in the unit was chosen by the
        container.
        """
        if self.name == "chain":  # may also be a network name, or the genesis itself
            return not _NETWORK_OR_JSON.match(self.value or "")
        return self.name in COPIED_FLAGS and bool(self.value)


def parse_flags(arguments: Iterable[str]) -> list[Flag]:
    """Split a command line into flags; a word after a flag without ``=`` is taken as its value."""
    flags: list[Flag] = []
    for word in arguments:
        if word.startswith("-"):
            name, equals, value = word.lstrip("-").partition("=")
            flags.append(Flag(name, value if equals else None, [word]))
        elif flags and flags[-1].name and flags[-1].value is None:
            flags[-1] = flags[-1]._replace(value=word, arguments=[*flags[-1].arguments, word])
        else:
            flags.append(Flag("", word, [word]))
    return flags


def find_chain_flag(arguments: Iterable[str]) -> Flag | None:
    """Return the flag that names the chain file. None if there is none, or if it names a network or has the JSON."""
    flags = [flag for flag in parse_flags(arguments) if flag.name in CHAIN_FLAGS]
    return flags[-1] if flags and flags[-1].names_copied_file and "{" not in str(flags[-1].value) else None
