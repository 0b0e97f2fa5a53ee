# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the binary of a member's execution client, and test a new binary, chain file or flags beside the running one."""

from __future__ import annotations

import contextlib
import os
import secrets
import typing as t

from .._facts import unit_command
from .._facts.client_unit import data_dir, kind_of
from .._member import binary_upgrade, client_sandbox
from .._member.member import Client, Member
from .._node.client_apis import list_unusual_api_flags
from .._node.client_flags import find_chain_flag, parse_flags
from .._system import systemd
from .._system.as_account import Account
from .._system.errors import HaError
from .._system.files import remove_files, sha256_file
from .._system.process import Runner
from .._system.process import run as _run
from .._system.service_names import CLIENT_TEST
from .._system.trusted_path import TrustedPath, join
from .._system.unit_writer import Words
from .._types.upgrade import ClientBinaries
from .source import is_elf, with_client_rights_for

MANUAL = "docs/operate/upgrade.md#upgrade-the-execution-clients"
# systemd would delete the running client's runtime directory when the test ends.
_NOT_IN_TEST = ("RuntimeDirectory", "ReadWritePaths", "ReadWriteDirectories")
# reth checks the names of its APIs only after it has parsed its flags. With these flags, it fails at the next step.
_EXIT_AFTER_API_CHECK = ("--datadir", "/dev/null/none", "--log.file.max-files", "0")
_API_ERROR = "Invalid RPC module"


class UnknownBinaryError(HaError):
    """The unit does not start geth or reth directly."""


class ClientCommand(t.NamedTuple):
    """The command of a client's unit as systemd has loaded it. ``root``: its ``RootDirectory=``, or empty."""

    client: Client
    root: str
    binary: str
    arguments: t.Sequence[str]
    account: t.Mapping[str, t.Any]
    started_at: float
    arguments_by_root: t.Sequence[str] = ()

    @property
    def path(self) -> str:
        """The path of the binary on the host."""
        return self.root + self.binary

    @property
    def rights(self) -> Account:
        return unit_command.rights_of(self.account)


def staged_path(member: Member) -> TrustedPath:
    """Return where a run uploads the new binary. The roles use the same path."""
    return join(member.state, "client-program")


def read_command(client: Client, run: Runner = _run) -> ClientCommand:
    """Read the unit, and never the process, whose account could name any file. Raises UnknownBinaryError."""
    properties = systemd.all_properties(client.service, run=run)
    if properties["LoadState"] != "loaded":
        raise UnknownBinaryError(f"there is no unit {client.service}. Correct evnode_execution_service")
    account = unit_command.read_account(properties)
    words = unit_command.read_command(properties, account)
    binary, *arguments = words["argv"] or [""]
    root = str(properties.get("RootDirectory") or "").rstrip("/")
    started_at = properties["ExecMainStartTimestamp"] / 1e6
    path = binary if root else unit_command.which(binary)
    command = ClientCommand(client, root, path, arguments, account, started_at, words["argv_by_root"][1:])
    # On the host, an absolute link in an image leads to a file of the host.
    is_inside = os.path.realpath(command.path).startswith(f"{os.path.realpath(root) if root else ''}/")
    is_known = kind_of(binary) and is_inside and os.path.isfile(command.path)
    if not is_known or not with_client_rights_for(command.path, command.rights, is_elf):
        raise UnknownBinaryError(
            f"{client.service} starts {command.path}, which is not the binary of reth or geth itself. Put the client's "
            f"command line into ExecStart=, or install the binary by hand. See {MANUAL}"
        )
    return command


def _require_command(member: Member, run: Runner = _run) -> ClientCommand:
    if not member.client:
        raise UnknownBinaryError("the unit of its execution client is unknown. Set evnode_execution_service")
    return read_command(member.client, run)


def plan_upgrade(member: Member, sha256: str, run: Runner = _run) -> binary_upgrade.Upgrade | None:
    """Return the upgrade of the client that is due or unfinished, if this run has a binary for it."""
    if not sha256:
        return None
    command = _require_command(member, run)
    return binary_upgrade.plan_replacement(command.path, command.rights, staged_path(member), sha256)


def read_binaries(member: Member, sha256: str) -> ClientBinaries:
    command = _require_command(member)
    return {
        **binary_upgrade.compare_binary(command.path, command.rights, sha256),
        "installed": {
            "path": command.path,
            "sha256": with_client_rights_for(command.path, command.rights, sha256_file),
            "unit": command.client.unit,
            "user": command.account["user"],
            "group": command.account["group"] or command.account["user"],
        },
    }


def require_working_binary(
    member: Member, upgrade: binary_upgrade.Upgrade, run: Runner = _run, *, chain: binary_upgrade.Upgrade | None = None
) -> None:
    """Test the new binary with the unit's flags and a new ``chain`` file. If it fails, remove it and raise HaError."""
    refusal = f"The new binary of the execution client does not start on {member.name}"
    if not upgrade.is_kept and not is_elf(staged_path(member)):
        remove_files([staged_path(member)])
        raise HaError(f"{refusal}: it is not an executable. If it is an archive, unpack it")
    with upgrade.staged() as path, _with_chain_file(_require_command(member, run), chain) as command:
        if error := _test(member, command, path.removeprefix(command.root and os.path.realpath(command.root)), run):
            libraries = f", and with the libraries in {command.root}" if command.root else ""
            raise HaError(f"{refusal}: {error}. It has to run with the flags of {command.client.service}{libraries}")


def require_working_flags(member: Member, run: Runner = _run, *, chain: binary_upgrade.Upgrade | None = None) -> None:
    """Raise HaError if the installed binary refuses the unit's flags or a new ``chain`` file. Skips a script."""
    try:
        installed = _require_command(member, run)
    except UnknownBinaryError:
        return
    with _with_chain_file(installed, chain) as command:
        if error := _test(member, command, command.binary, run):
            culprit = f"the chain file or {command.client.service}" if chain else command.client.service
            raise HaError(f"The execution client of {member.name} would not start again: {error}. Correct {culprit}")


@contextlib.contextmanager
def _with_chain_file(command: ClientCommand, chain: binary_upgrade.Upgrade | None) -> t.Iterator[ClientCommand]:
    """Yield the command with a temporary copy of the new chain file, beside the installed one."""
    old = find_chain_flag(command.arguments)
    if not chain or not old:
        yield command
        return
    with chain.staged() as path:
        new = [f"--{old.name}", f"{old.value}{path.removeprefix(chain.path)}" if command.root else path]
        flags = parse_flags(command.arguments)
        yield command._replace(arguments=[word for flag in flags for word in (new if flag == old else flag.arguments)])


def _test(member: Member, command: ClientCommand, binary: str, run: Runner) -> str | None:
    """Return why the command fails. With --help at its end, a client parses all flags and opens no database.

    reth also parses its chain file.
    """
    if error := _run_test(member, command, [binary, *command.arguments, "--help"], run):
        return error
    apis = [word for flag in list_unusual_api_flags(command.arguments) for word in flag.arguments]
    if not apis or "node" not in command.arguments:
        return None
    error = _run_test(member, command, [binary, "node", *apis, *_EXIT_AFTER_API_CHECK], run)
    return error if error and _API_ERROR in error else None


def _run_test(member: Member, command: ClientCommand, argv: t.Sequence[str], run: Runner) -> str | None:
    """Return the error of ``argv`` in the client's sandbox. The data is read-only, and there is no network."""
    settings = [
        ("BindReadOnlyPaths" if name == "BindPaths" else name, value)
        for name, value in client_sandbox.read_settings(command.client, run)
        if not name.startswith(_NOT_IN_TEST)
    ]
    settings += [("PrivateNetwork", "yes"), ("StandardOutput", "null"), ("StandardError", "journal")]
    chain = find_chain_flag(command.arguments)  # ev-reth writes a light file beside it
    for directory in (data_dir(command.arguments), os.path.dirname(str(chain.value)) if chain else None):
        if directory and os.path.isabs(directory) and not command.root:
            settings.append(("ReadOnlyPaths", Words([f"-{directory}"])))
    description = [("Description", f"Test the command of {command.client.service}")]
    text = client_sandbox.render_unit(description, settings, argv)
    # A new name each time, so that the journal has no errors of an earlier test.
    service = client_sandbox.name_unit(f"{CLIENT_TEST}-{secrets.token_hex(4)}", member.unit, command.client)
    outcome = client_sandbox.run_once(service, text, run)
    return outcome.last_output.rstrip(".") if outcome.has_failed else None


def describe_unused_binary(client: Client, run: Runner = _run) -> str | None:
    """Return a warning if a binary was installed at the path that the unit shows, but outside its root directory."""
    try:
        command = read_command(client, run)
    except UnknownBinaryError:
        return None
    if not command.root or not os.path.isfile(command.binary) or os.stat(command.binary).st_ctime < command.started_at:
        return None
    return (
        f"{command.binary} has no effect: {client.service} runs {command.path}. To upgrade the client, set "
        f"evnode_execution_program. See {MANUAL}"
    )
