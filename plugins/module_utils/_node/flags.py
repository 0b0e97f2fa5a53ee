# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse a node's command line: subcommand, home, the node's own flags, the application's flags."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Iterable, Mapping, Sequence

from .._system.errors import HaError
from .._system.masking import HIDDEN, is_secret

PASSPHRASE_FLAG = "signer.passphrase_file"
JWT_FLAGS = ("evm.jwt-secret-file",)
SUBCOMMANDS = ("start", "node", "run")
_EVM_FLAGS = frozenset(
    f"--evm.{name}" for name in ("eth-url", "engine-url", "jwt-secret-file", "genesis-hash", "fee-recipient")
)

# Flags that need no value. Every other flag takes the next word as its value.
BOOLEAN_FLAGS = frozenset(
    {
        "clear_cache",
        "instrumentation.pprof",
        "instrumentation.prometheus",
        "instrumentation.tracing",
        "log.trace",
        "node.aggregator",
        "node.based_sequencer",
        "node.lazy_mode",
        "node.light",
        "node.promotable",
        "p2p.disable_connection_gater",
        "raft.bootstrap",
        "raft.enable",
        "rpc.enable_da_visualization",
    }
)

# Repeatable flags, whose values the node accumulates.
LIST_FLAGS = frozenset({"da.signing_addresses"})

_PREFIXES = ("evnode.", "rollkit.")
# The userinfo part of a URL: a user name, a password or a token.
_USERINFO = re.compile(r"(?<=://)[^/?#\s]+(?=@)")
_PATH = re.compile(r"((?:http|ws)s?://[^/?#\s]+/)[^?#\s]+", re.IGNORECASE)
_NOT_HOSTED = re.compile(r"\w+://([^/]*@)?(localhost|[\d.]+|\[[^/]+\])(:\d+)?/")
_SETTING = re.compile(r"^\s*--evnode\.([a-z0-9_.]+)(?: ([a-z0-9]+)(?=\s\s|$))?", re.MULTILINE)
_QUERY = re.compile(r"(?<=[?&])([^=?&#\s]+)=([^&#\s]+)")


class FlagError(HaError):
    """A command line could not be parsed."""


class CommandLine(t.NamedTuple):
    """A parsed command line.

    ``flags``: the node's own flags in order, by dotted key without prefix. The last value wins, except for list flags.
    ``application``: the words of all other flags, verbatim and in order. ``spellings``: how each node flag was written.
    ``duplicates``: the flags that were given twice with different values.
    """

    subcommand: str | None
    home: str | None
    flags: dict[str, str]
    application: list[str]
    spellings: dict[str, str]
    duplicates: list[str]
    positional: list[str]


def parse(arguments: Sequence[str]) -> CommandLine:
    subcommand: str | None = None
    home: str | None = None
    flags: dict[str, str] = {}
    spellings: dict[str, str] = {}
    application: list[str] = []
    duplicates: list[str] = []
    positional: list[str] = []
    at = 0
    while at < len(arguments):
        word = arguments[at]
        at += 1
        if word == "--":
            application.extend(arguments[at - 1 :])
            break
        if not word.startswith("--"):
            if word.startswith("-") and len(word) > 1:
                application.append(word)
            elif subcommand is None:
                subcommand = word
            else:
                positional.append(word)
            continue
        name, equals, value = word[2:].partition("=")
        key = node_flag_key(name)
        if key is None and name != "home":
            application.append(word)
            # Unknown flags keep the value that follows them, whatever it is.
            if not equals and at < len(arguments) and not arguments[at].startswith("-") and subcommand is not None:
                application.append(arguments[at])
                at += 1
            continue
        if not equals:
            if key in BOOLEAN_FLAGS:
                value = "true"
            elif at < len(arguments):
                value = arguments[at]
                at += 1
            else:
                raise FlagError(f"the command line ends with --{name}, which needs a value; correct the unit")
        if key is None:
            home = value
            continue
        if key in LIST_FLAGS and key in flags:
            value = f"{flags[key]},{value}"
        elif key in flags and flags[key] != value:
            duplicates.append(key)
        flags[key] = value
        spellings[key] = f"--{name}"
    return CommandLine(subcommand, home, flags, application, spellings, sorted(set(duplicates)), positional)


def parse_help(text: str) -> dict[str, str]:
    """Return the type of each node setting in the output of ``start --help``."""
    return {key: kind or "bool" for key, kind in _SETTING.findall(text)}


def node_flag_key(name: str) -> str | None:
    """Return the dotted key of an ev-node flag, or None for an application flag."""
    for prefix in _PREFIXES:
        if name.startswith(prefix):
            return name[len(prefix) :]
    return None


def application_value(application: Sequence[str], names: Iterable[str]) -> str | None:
    """Return the value of an application flag, the last one if it is repeated."""
    last_value: str | None = None
    flags = {f"--{name}" for name in names}
    for index, word in enumerate(application):
        name, equals, value = word.partition("=")
        if name in flags:
            last_value = value if equals else application[index + 1] if index + 1 < len(application) else None
    return last_value


def execution_url(flags: Sequence[str]) -> str | None:
    """Return the URL of the execution client that these flags configure, including its credentials."""
    if not any(word.partition("=")[0] in _EVM_FLAGS for word in flags):
        return None
    return application_value(flags, ["evm.eth-url"]) or "http://localhost:8545"


def execution_client(flags: Sequence[str]) -> dict[str, str | None] | None:
    """Return the execution client that these flags configure, with secrets masked; None if there is none."""
    if not any(word.partition("=")[0] in _EVM_FLAGS for word in flags):
        return None

    def value(name: str, default: str | None = None) -> str | None:
        return mask_client_url(application_value(flags, [f"evm.{name}"]) or "") or default

    return {
        "eth_url": value("eth-url", "http://localhost:8545"),
        "engine_url": value("engine-url", "http://localhost:8551"),
        "genesis_hash": value("genesis-hash"),
        "fee_recipient": value("fee-recipient"),
    }


def holds_secret(name: str, value: t.Any) -> bool:
    """Return whether a setting holds a secret, judging by its name or by credentials in a URL."""
    return is_secret(name) or _mask_urls(str(value)) != str(value)


def mask_client_url(url: str) -> str:
    """Keep the path at a numeric or local address: that client is no hosted one, and the services have to call it."""
    return _mask_credentials(url) if _NOT_HOSTED.match(url) else _mask_urls(url)


def _mask_urls(text: str) -> str:
    """Mask the credentials of each URL, and its path, where hosted nodes have their token."""
    return _PATH.sub(rf"\1{HIDDEN}", _mask_credentials(text))


def _mask_credentials(text: str) -> str:
    """Mask the credentials in each URL, and query parameters that are named like a secret."""
    queried = _QUERY.sub(lambda pair: f"{pair[1]}={HIDDEN}" if is_secret(pair[1]) else pair[0], text)
    return _USERINFO.sub(HIDDEN, queried)


def mask_secret(value: str) -> str:
    """Return the placeholder for a secret, or an empty string if there is no secret."""
    return HIDDEN if value else ""


def mask_setting(name: str, value: t.Any) -> t.Any:
    """Return a setting's value with secrets masked, including credentials in URLs."""
    if isinstance(value, dict):
        return {key: mask_setting(str(key), inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [mask_setting(name, inner) for inner in value]
    if is_secret(name):
        return value if value in (None, "") else mask_secret(str(value))
    return _mask_urls(value) if isinstance(value, str) else value


def mask_arguments(arguments: Sequence[str]) -> list[str]:
    masked_arguments: list[str] = []
    hide_next = False
    for word in arguments:
        if hide_next:
            masked_arguments.append(mask_secret(word))
            hide_next = False
            continue
        name, equals, value = word.partition("=")
        if word.startswith("--") and is_secret(name[2:]):
            masked_arguments.append(f"{name}={mask_secret(value)}" if equals else word)
            hide_next = not equals
        else:
            masked_arguments.append(mask_setting("", word))
    return masked_arguments


def secret_flags(arguments: Sequence[str]) -> list[str]:
    """Return the names of flags on this command line whose values are secrets."""
    names = set()
    for word, following in zip(arguments, [*arguments[1:], ""]):
        name, equals, value = word.partition("=")
        if word.startswith("--") and holds_secret(name[2:], value if equals else following):
            names.add(name)
    return sorted(names)


def mask_environment(assignments: Sequence[str]) -> list[str]:
    """Mask the values of all ``NAME=value`` assignments: a name does not reveal whether its value is secret."""
    pairs = [assignment.partition("=") for assignment in assignments]
    return [f"{name}{equals}{mask_secret(value)}" for name, equals, value in pairs]


def mask_settings(settings: Mapping[str, t.Any]) -> dict[str, t.Any]:
    return {key: mask_setting(key, value) for key, value in settings.items()}
