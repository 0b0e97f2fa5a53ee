# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect a node that its unit starts through a script or a supervisor.

The command line then comes from the node's process. The service account could have started that process with any
arguments, so a path or binary is trusted only if root wrote it: in the unit, or in a script that the unit runs and only
root can change. The account can also choose the working directory, so a relative path is never trusted.
"""

from __future__ import annotations

import contextlib
import os
import re
import secrets
import typing as t
from collections.abc import Mapping, Sequence

from .._node import flags
from .._system import trust
from .._system.as_account import Account, with_rights_for
from .._system.errors import HaError, printable
from .._system.files import open_regular, read_link
from .._system.procfs import (
    EXACT,
    PROC,
    children_of,
    credentials,
    executable,
    read_argv,
    read_entry,
    read_environment,
    walk_process_tree,
)
from .._system.trusted_path import TrustedPath
from .._system.unit_file import VARIABLE_NAME
from .origin import ENGINE_CLIENTS, read_cgroup

_SEARCH_PATH = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin")
_MAX_SCRIPT_BYTES = 64 << 10
_MAX_COMMAND_LINE_BYTES = 2 << 20
_ASSIGNMENT = re.compile(
    r"""^[ \t]*(?:export[ \t]+|readonly[ \t]+)?([A-Za-z_]\w*)=(?:"([^"\n]*)"|'([^'\n]*)'|([^\s;&|]*))""", re.MULTILINE
)
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?-([^{}]*))?\})")
_QUOTE, _WORD = re.compile(r"""["'\\]"""), re.compile(r"[^\s`;|&()<>]+")
# Variables in a script may refer to others, this many levels deep.
_MAX_EXPANSION_DEPTH = 4
_IGNORED_VARIABLES = re.compile(
    "|".join(
        (
            # Set by systemd, to describe the unit.
            r"INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_\w+|(?:MANAGER|MAIN)PID(?:FDID)?|NOTIFY_SOCKET|WATCHDOG_\w+",
            r"LISTEN_\w+|DEBUG_INVOCATION|FDSTORE|(?:MEMORY|CPU|IO)_PRESSURE_\w+",
            r"(?:RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|(?:ENCRYPTED_)?CREDENTIALS)_DIRECTORY",
            # Set by a login or by User=. The member's unit sets its own.
            r"HOME|USER|LOGNAME|SHELL|MAIL|LANG|LC_\w+|XDG_\w+|DBUS_\w+|SSH_\w+|SUDO_\w+",
            # Shell state.
            r"_|PWD|OLDPWD|SHLVL|PS1",
            # Settings for interactive tools and terminal multiplexers.
            r"TERM|TERM_\w+|TERMCAP|COLORTERM|LS_COLORS|EDITOR|PAGER|LESSOPEN|LESSCLOSE|DISPLAY|TMUX|TMUX_PANE|STY|WINDOW",
            # Set by a container engine.
            r"container|HOSTNAME",
            # For cosmovisor, which starts the node.
            r"DAEMON_\w+",
            # These select binaries and load code, and the unit's commands that run as root would get them too.
            r"PATH|LD_\w+|GCONV_PATH",
        )
    )
)


ConfiguredBinary = t.NewType("ConfiguredBinary", str)
"""The path of a binary as root wrote it. New members get the binary at this path, so a process must not choose it."""


class Node(t.NamedTuple):
    """The node below a unit's main process. ``binary`` is None if root did not specify the running binary.

    ``variables`` are those that the node has and its unit does not set; they may be secrets. ``problem`` is the reason
    why the node cannot be started without the wrapper, with its remedy, or None.
    """

    pid: int
    binary: ConfiguredBinary | None
    arguments: list[str]
    arguments_by_root: list[str]
    working_directory: str
    directory_by_root: bool
    variables: dict[str, str]
    problem: tuple[str, str] | None


def node_process(main_pid: int, proc: TrustedPath = PROC) -> int | None:
    """Return the PID of a unit's node: its main process or a descendant. None unless there is exactly one.

    A supervisor may have the same arguments as its node, so the innermost process is used.
    """
    children = children_of(proc)
    starting = [pid for pid in walk_process_tree(main_pid, children) if _starts_node(pid, proc)]
    innermost = [pid for pid in starting if len({*walk_process_tree(pid, children)} & {*starting}) == 1]
    return innermost[0] if len(innermost) == 1 else None


def read(
    pid: int,
    main_pid: int,
    written: Sequence[str],
    environment: Mapping[str, str],
    environment_by_root: Mapping[str, str],
    account: Account,
    *,
    proc: TrustedPath = PROC,
) -> Node:
    """Describe the node that runs below a unit's command.

    ``written``: the words of that command which root wrote. ``environment``: the variables that the unit sets;
    ``environment_by_root`` has another value for each that the account can set.
    """
    arguments = read_argv(pid, proc, errors=EXACT, max_bytes=_MAX_COMMAND_LINE_BYTES)[1:]
    running, owner = executable(pid, proc).reported_path, credentials(pid, proc)
    words_by_root = _words_by_root(written, environment_by_root, account)
    # The script of a unit without User= may switch to another account.
    is_root = account.uid == 0 and owner is not None and owner.uid == 0
    candidates = [*([running] if is_root else []), *words_by_root, _cosmovisor_binary(environment_by_root)]
    return Node(
        pid=pid,
        binary=_configured_binary(candidates, running, account),
        arguments=arguments,
        arguments_by_root=arguments if is_root else _arguments_by_root(arguments, words_by_root),
        working_directory=read_link(f"{proc}/{pid}/cwd") or "/",
        directory_by_root=is_root,
        variables={name: value for name, value in node_variables(pid, proc).items() if environment.get(name) != value},
        problem=_direct_start_problem(pid, main_pid, proc),
    )


def node_variables(pid: int, proc: TrustedPath = PROC) -> dict[str, str]:
    """Return the environment variables of a process that may affect a node."""
    try:
        pairs = read_environment(pid, proc, errors=EXACT)
    except HaError:
        return {}  # the process has exited
    return {
        name: value for name, value in pairs if VARIABLE_NAME.match(name) and not _IGNORED_VARIABLES.fullmatch(name)
    }


def _starts_node(pid: int, proc: TrustedPath) -> bool:
    arguments = read_argv(pid, proc, max_bytes=_MAX_COMMAND_LINE_BYTES) or [""]
    if os.path.basename(arguments[0]) in ENGINE_CLIENTS or read_cgroup(pid, proc).container_id:
        return False
    try:
        return flags.parse(arguments[1:]).subcommand in flags.SUBCOMMANDS
    except HaError:
        return False


def _words_by_root(written: Sequence[str], variables: Mapping[str, str], account: Account) -> list[str]:
    """Return the words of the unit's command and of its root-owned scripts, with variables expanded."""
    texts = list(written)
    for word in written:
        if os.path.isabs(word) and trust.exposure(word, account) is None:
            texts.append(with_rights_for(word, account, _read_script))
    text = "\n".join(texts).replace("\\\n", " ")
    assigned = {name: double or single or plain for name, double, single, plain in _ASSIGNMENT.findall(text)}
    values = {**variables, **assigned}

    def value(match: re.Match[str]) -> str:
        return str(values.get(match[1] or match[2], match[3] or match[0]))

    for _level in range(_MAX_EXPANSION_DEPTH):
        text = _VARIABLE.sub(value, text)
    return _WORD.findall(_QUOTE.sub("", text))


def _read_script(path: TrustedPath) -> str:
    try:
        with open_regular(path) as handle:
            content = handle.read(_MAX_SCRIPT_BYTES)
    except (OSError, HaError):
        return ""
    return content.decode("utf-8", "replace") if content.startswith(b"#!") else ""


def is_script(path: str, account: Account) -> bool:
    """Return whether an executable starts with a shebang."""
    return with_rights_for(path, account, lambda trusted_path: _read_script(trusted_path) != "")


def _arguments_by_root(arguments: Sequence[str], words_by_root: Sequence[str]) -> list[str]:
    """Replace each argument that root did not write with random text. A value must follow the same flag."""
    unknown = secrets.token_hex()
    pairs_by_root = set(zip(words_by_root, words_by_root[1:]))
    by_root = []
    for previous, word in zip(["", *arguments], arguments):
        is_value = previous.startswith("-") and "=" not in previous and not word.startswith("-")
        if is_value:
            by_root.append(word if (previous, word) in pairs_by_root else unknown)
        elif word in words_by_root:
            by_root.append(word)
        elif word.startswith("-") and "=" in word:
            flag, _value = word.split("=", 1)
            by_root.append(f"{flag}={unknown}")
        else:
            by_root.append(unknown)
    return by_root


def _configured_binary(words_by_root: Sequence[str], running: str, account: Account) -> ConfiguredBinary | None:
    """Return the path that root wrote for the running binary. ``running`` only selects one of root's words."""
    for word in words_by_root:
        for directory in [""] if os.path.isabs(word) else _SEARCH_PATH:
            path = os.path.normpath(os.path.join(directory, word))
            with contextlib.suppress(OSError, ValueError):
                if os.path.samefile(path, running):
                    # The target of a link that the account can change would be the account's choice.
                    is_exposed = trust.exposure(path, account, content=False)
                    return ConfiguredBinary(path if is_exposed else os.path.realpath(path))
    return None


def _cosmovisor_binary(variables: Mapping[str, str]) -> str:
    """Return the path of the binary that cosmovisor starts, from DAEMON_HOME and DAEMON_NAME."""
    home, name = variables.get("DAEMON_HOME"), variables.get("DAEMON_NAME")
    return f"{home}/cosmovisor/current/bin/{name}" if home and name else ""


def _direct_start_problem(pid: int, main_pid: int, proc: TrustedPath) -> tuple[str, str] | None:
    """Return why the node cannot be started without its wrapper, and the remedy, or None if it can."""
    children = children_of(proc)
    other_processes = [
        other for other in walk_process_tree(main_pid, children) if pid not in walk_process_tree(other, children)
    ]
    names = ", ".join(sorted({printable(read_entry(other, "comm", proc), 40) for other in other_processes}))
    if any((read_link(f"{proc}/{pid}/fd/{stream}") or "").startswith("pipe:") for stream in (1, 2)):
        return (
            f"writes its log into a pipe{f' to {names}' if names else ''}, which breaks during shutdown before the "
            "node has flushed its block store",
            "remove the pipe from the script, set the log destination with StandardOutput= in the unit, and restart "
            "the sequencer",
        )
    roots = [
        (read_link(f"{proc}/{process}/ns/mnt"), read_link(f"{proc}/{process}/root")) for process in (pid, main_pid)
    ]
    if roots[0] != roots[1]:
        return (
            "runs the node in a separate mount namespace or root directory",
            "start the node with the file system of the host, and restart the sequencer",
        )
    if other_processes:
        return f"also runs {names}", f"move {names} to a separate unit, and restart the sequencer"
    return None
