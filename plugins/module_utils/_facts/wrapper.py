# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the node of a unit that starts a script or a supervisor instead of the node itself.

The node's own command line counts then. Its account could have given the process any arguments, so a path or program in
them is root's choice only if root wrote it: in the unit, or in a script that the unit names and only root can change.
The account can also choose the working directory, so a relative path is never root's choice.
"""

from __future__ import annotations

import contextlib
import os
import re
import secrets
import typing as t

from .._node import flags
from .._system import trust
from .._system.as_account import with_rights_for
from .._system.errors import HaError, printable
from .._system.files import open_plain, read_bytes, read_link
from .._system.procfs import PROC, below, children_of, credentials, executable
from .._system.trusted_path import TrustedPath, join
from .._system.unit_file import VARIABLE_NAME
from .origin import ENGINE_CLIENTS, read_cgroup

if t.TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from .._system.as_account import Account

_SEARCH_PATH = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin")
_LARGEST_SCRIPT = 64 << 10
_LARGEST_PROCESS_FILE = 2 << 20
_ASSIGNMENT = re.compile(
    r"""^[ \t]*(?:export[ \t]+|readonly[ \t]+)?([A-Za-z_]\w*)=(?:"([^"\n]*)"|'([^'\n]*)'|([^\s;&|]*))""", re.MULTILINE
)
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?-([^{}]*))?\})")
_QUOTE, _WORD = re.compile(r"""["'\\]"""), re.compile(r"[^\s`;|&()<>]+")
# Variables in a script may refer to others, this many levels deep.
_LEVELS = 4
_NOT_THE_NODES = re.compile(
    "|".join(
        (
            # systemd tells the process that it starts about its unit.
            r"INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_\w+|(?:MANAGER|MAIN)PID(?:FDID)?|NOTIFY_SOCKET|WATCHDOG_\w+",
            r"LISTEN_\w+|DEBUG_INVOCATION|FDSTORE|(?:MEMORY|CPU|IO)_PRESSURE_\w+",
            r"(?:RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|(?:ENCRYPTED_)?CREDENTIALS)_DIRECTORY",
            # A login, or a unit with User=, says who the user is and in which language. A unit sets its own.
            r"HOME|USER|LOGNAME|SHELL|MAIL|LANG|LC_\w+|XDG_\w+|DBUS_\w+|SSH_\w+|SUDO_\w+",
            # A shell keeps its state there.
            r"_|PWD|OLDPWD|SHLVL|PS1",
            # For programs that a person uses in a terminal, and from terminal multiplexers.
            r"TERM|TERM_\w+|TERMCAP|COLORTERM|LS_COLORS|EDITOR|PAGER|LESSOPEN|LESSCLOSE|DISPLAY|TMUX|TMUX_PANE|STY|WINDOW",
            # From a container engine, about the container.
            r"container|HOSTNAME",
            # For cosmovisor, which starts the node.
            r"DAEMON_\w+",
            # Commands of root in the unit would get them too: where programs are found, and code that these load.
            r"PATH|LD_\w+|GCONV_PATH",
        )
    )
)


ConfiguredBinary = t.NewType("ConfiguredBinary", str)
"""The path of a binary as root wrote it. New members get the binary at this path, so a process must not choose it."""


class Node(t.NamedTuple):
    """The node below a unit's main process. ``program`` is None if root has not named the binary that runs.

    ``variables`` are those that the node has and its unit does not set; they may be secrets. ``obstacle`` says why the
    node cannot be started without the wrapper, and what to do about that; None where it can.
    """

    pid: int
    program: ConfiguredBinary | None
    arguments: list[str]
    arguments_by_root: list[str]
    working_directory: str
    directory_by_root: bool
    variables: dict[str, str]
    obstacle: tuple[str, str] | None


def node_process(main_pid: int, proc: TrustedPath = PROC) -> int | None:
    """Return the process that runs the node of a unit: the main one, or one below it; None where there is no one node.

    A supervisor may have the same arguments as its node, so the innermost process counts.
    """
    children = children_of(proc)
    starting = [pid for pid in below(main_pid, children) if _starts_node(pid, proc)]
    innermost = [pid for pid in starting if len({*below(pid, children)} & {*starting}) == 1]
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
    base = join(proc, str(pid))
    arguments = _text(join(base, "cmdline")).rstrip("\0").split("\0")[1:]
    running, owner = executable(pid, proc).reported_path, credentials(pid, proc)
    words_by_root = _words(written, environment_by_root, account)
    # The script of a unit without User= may switch to another account.
    is_root = account.uid == 0 and owner is not None and owner.uid == 0
    candidates = [*([running] if is_root else []), *words_by_root, _of_cosmovisor(environment_by_root)]
    return Node(
        pid=pid,
        program=_configured_binary(candidates, running, account),
        arguments=arguments,
        arguments_by_root=arguments if is_root else _by_root(arguments, words_by_root),
        working_directory=read_link(f"{base}/cwd") or "/",
        directory_by_root=is_root,
        variables={name: value for name, value in node_variables(pid, proc).items() if environment.get(name) != value},
        obstacle=_obstacle(pid, main_pid, proc),
    )


def node_variables(pid: int, proc: TrustedPath = PROC) -> dict[str, str]:
    """Return the environment variables of a process that may mean something to a node."""
    pairs = (item.partition("=")[::2] for item in _text(join(proc, str(pid), "environ")).split("\0") if "=" in item)
    return {name: value for name, value in pairs if VARIABLE_NAME.match(name) and not _NOT_THE_NODES.fullmatch(name)}


def _text(path: TrustedPath) -> str:
    try:
        return (read_bytes(path, most=_LARGEST_PROCESS_FILE) or b"").decode("utf-8", "surrogateescape")
    except HaError:
        return ""  # the process has ended


def _starts_node(pid: int, proc: TrustedPath) -> bool:
    arguments = _text(join(proc, str(pid), "cmdline")).rstrip("\0").split("\0")
    if os.path.basename(arguments[0]) in ENGINE_CLIENTS or read_cgroup(join(proc, str(pid), "cgroup")).container_id:
        return False
    try:
        return flags.parse(arguments[1:]).subcommand in flags.SUBCOMMANDS
    except HaError:
        return False


def _words(written: Sequence[str], variables: Mapping[str, str], account: Account) -> list[str]:
    """Return the words that root wrote into the unit's command and the scripts that it names, variables replaced."""
    texts = list(written)
    for word in written:
        if os.path.isabs(word) and trust.exposure(word, account) is None:
            texts.append(with_rights_for(word, account, _script))
    text = "\n".join(texts).replace("\\\n", " ")
    assigned = {name: double or single or plain for name, double, single, plain in _ASSIGNMENT.findall(text)}
    values = {**variables, **assigned}

    def value(match: re.Match[str]) -> str:
        return str(values.get(match[1] or match[2], match[3] or match[0]))

    for _level in range(_LEVELS):
        text = _VARIABLE.sub(value, text)
    return _WORD.findall(_QUOTE.sub("", text))


def _script(path: TrustedPath) -> str:
    try:
        with open_plain(path) as handle:
            content = handle.read(_LARGEST_SCRIPT)
    except (OSError, HaError):
        return ""
    return content.decode("utf-8", "replace") if content.startswith(b"#!") else ""


def is_script(path: str, account: Account) -> bool:
    """Tell whether a program is run by an interpreter."""
    return with_rights_for(path, account, lambda own: _script(own) != "")


def _by_root(arguments: Sequence[str], words_by_root: Sequence[str]) -> list[str]:
    """Return the arguments with a random text for each that root did not write, and for values behind another flag."""
    unknown, single, pairs = secrets.token_hex(), {*words_by_root}, {*zip(words_by_root, words_by_root[1:])}
    by_root = []
    for previous, word in zip(["", *arguments], arguments):
        is_value = previous.startswith("-") and "=" not in previous and not word.startswith("-")
        name, equals, _value = word.partition("=")
        if (previous, word) in pairs if is_value else word in single:
            by_root.append(word)
        else:
            by_root.append(f"{name}={unknown}" if equals and word.startswith("-") else unknown)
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


def _of_cosmovisor(variables: Mapping[str, str]) -> str:
    """Return the program that cosmovisor starts, which it finds by two variables of its unit."""
    home, name = variables.get("DAEMON_HOME"), variables.get("DAEMON_NAME")
    return f"{home}/cosmovisor/current/bin/{name}" if home and name else ""


def _obstacle(pid: int, main_pid: int, proc: TrustedPath) -> tuple[str, str] | None:
    """Return what a unit that starts the node itself would lose, and the remedy."""
    children = children_of(proc)
    beside = [other for other in below(main_pid, children) if pid not in below(other, children)]
    names = ", ".join(sorted({printable(_text(join(proc, str(other), "comm")), 40) for other in beside}))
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
    if beside:
        return f"also runs {names}", f"move {names} to a separate unit, and restart the sequencer"
    return None
