# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the binary of a member's execution client, and test a new binary or new flags beside the running client."""

from __future__ import annotations

import os
import secrets
import typing as t

from .._facts import discovery
from .._facts.client_unit import data_dir, kind_of
from .._member import binary_upgrade, client_sandbox
from .._member.client_peers import is_managed_client
from .._member.member import Client, Member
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

    @property
    def path(self) -> str:
        """The path of the binary on the host."""
        return self.root + self.binary

    @property
    def rights(self) -> Account:
        return discovery.rights_of(self.account)


def staged_path(member: Member) -> TrustedPath:
    """Return where a run uploads the new binary. The roles use the same path."""
    return join(member.state, "client-program")


def read_command(client: Client, run: Runner = _run) -> ClientCommand:
    """Read the unit, and never the process, whose account could name any file. Raises UnknownBinaryError."""
    properties = systemd.all_properties(client.service, run=run)
    if properties["LoadState"] != "loaded":
        raise UnknownBinaryError(f"there is no unit {client.service}. Correct evnode_execution_service")
    account = discovery.read_account(properties)
    binary, *arguments = discovery.read_command(properties, account)["argv"] or [""]
    root = str(properties.get("RootDirectory") or "").rstrip("/")
    started_at = properties["ExecMainStartTimestamp"] / 1e6
    command = ClientCommand(client, root, binary if root else discovery.which(binary), arguments, account, started_at)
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


def plan_upgrade(member: Member, run: Runner = _run) -> binary_upgrade.Upgrade | None:
    """Return the upgrade of the client that is due or unfinished, if this run has a binary for it."""
    if not member.client_sha256:
        return None
    command = _require_command(member, run)
    return binary_upgrade.plan_replacement(command.path, command.rights, staged_path(member), member.client_sha256)


def read_binaries(member: Member) -> ClientBinaries:
    command = _require_command(member)
    return {
        **binary_upgrade.compare_binary(command.path, command.rights, member.client_sha256),
        "installed": {
            "path": command.path,
            "sha256": with_client_rights_for(command.path, command.rights, sha256_file),
            "unit": command.client.unit,
            "user": command.account["user"],
            "group": command.account["group"] or command.account["user"],
        },
        "is_managed": is_managed_client(command.client.unit, member.unit_dir),
    }


def require_working_binary(member: Member, upgrade: binary_upgrade.Upgrade, run: Runner = _run) -> None:
    """Raise HaError unless the new binary runs, and accepts the unit's flags. A refused upload is removed."""
    refusal = f"The new binary of the execution client does not start on {member.name}"
    if not upgrade.is_kept and not is_elf(staged_path(member)):
        remove_files([staged_path(member)])
        raise HaError(f"{refusal}: it is not an executable. If it is an archive, unpack it")
    command = _require_command(member, run)
    with upgrade.staged() as path:
        if error := _test(member, command, path.removeprefix(command.root and os.path.realpath(command.root)), run):
            libraries = f", and with the libraries in {command.root}" if command.root else ""
            raise HaError(f"{refusal}: {error}. It has to run with the flags of {command.client.service}{libraries}")


def require_working_flags(member: Member, run: Runner = _run) -> None:
    """Raise HaError if the installed binary refuses the unit's flags. A start script cannot be tested."""
    try:
        command = _require_command(member, run)
    except UnknownBinaryError:
        return
    if error := _test(member, command, command.binary, run):
        raise HaError(
            f"The execution client of {member.name} would not start again: {error}. Correct {command.client.service}"
        )


def _test(member: Member, command: ClientCommand, binary: str, run: Runner) -> str | None:
    """Return why the command fails. With --help at its end, a client parses all flags and opens no database.

    The data is read-only and there is no network, in case a binary does more than that.
    """
    settings = [
        ("BindReadOnlyPaths" if name == "BindPaths" else name, value)
        for name, value in client_sandbox.read_settings(command.client, run)
        if not name.startswith(_NOT_IN_TEST)
    ]
    settings += [("PrivateNetwork", "yes"), ("StandardOutput", "null"), ("StandardError", "journal")]
    directory = data_dir(command.arguments)
    if directory and os.path.isabs(directory) and not command.root:
        settings.append(("ReadOnlyPaths", Words([f"-{directory}"])))
    description = [("Description", f"Test the command of {command.client.service}")]
    text = client_sandbox.render_unit(description, settings, [binary, *command.arguments, "--help"])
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
