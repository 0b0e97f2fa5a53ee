# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a throwaway node without a network, with a temporary home, block store and signer.

It needs neither the member's block store nor the chain's key. It also reveals whether the application keeps its own
data in the node's home, regardless of where the block store is.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import typing as t

from .._node.raft_probe import find_member
from .._records.store import Record
from .._system import as_account
from .._system import files as _files
from .._system.as_user import run_as, temporary_home
from .._system.errors import HaError
from .._system.process import capped_output_file, new_pid_namespace, read_capped_output, terminate_group
from .._system.systemd import error_summary, isolated_network
from .._system.trusted_path import TrustedPath, join
from .._system.unit_file import read_arguments_file
from .._system.wait import wait_until

if t.TYPE_CHECKING:
    from .member import Member

_TIMEOUT_S = 60.0
"""The node usually needs one second."""
_STORE, _RAFT, _PASSPHRASE, _CONFIG = "store", "raft", "passphrase", "config"


class IsolatedNodeError(HaError):
    """The isolated node failed to run."""


class _Application(t.NamedTuple):
    """The result of the last isolated run."""

    binary_sha256: str | None = None
    in_home: t.Sequence[str] = ()


_APPLICATION = Record("application.json", _Application)


def data_in_home(member: Member, account: as_account.Account) -> list[str]:
    """Return the entries that the binary creates in its home besides the block store, as seen in an isolated run."""
    if recorded_binary(member.state) != member.profile.get("binary_sha256"):
        write_membership(member, account)
    return recorded_data_in_home(member.state)


def recorded_data_in_home(state_dir: TrustedPath) -> list[str]:
    """Return the last result of ``data_in_home`` for the member with this state directory, without running a node."""
    return list((_APPLICATION.read(state_dir) or _Application()).in_home)


def recorded_binary(state_dir: TrustedPath) -> str | None:
    """Return the checksum of the binary with which the member was last sealed or inspected."""
    return (_APPLICATION.find(state_dir) or _Application()).binary_sha256


def _record_home_entries(member: Member, names: list[str]) -> None:
    in_home = sorted(set(names) - {_STORE, _RAFT, _PASSPHRASE, _CONFIG})
    _APPLICATION.write(member.state, _Application(member.profile.get("binary_sha256"), in_home))


def write_membership(member: Member, account: as_account.Account, raft_dir: str = "") -> None:
    """Run the node in mode raft until its Raft log has its first entry, which is the membership.

    Without ``raft_dir`` the log is in the temporary home too, and the run only serves to see what the binary creates
    there.
    """
    mode = join(member.config_dir, member.unit, "raft")
    saved_arguments = _files.read_bytes(join(mode, "args.env"))
    if saved_arguments is None:
        raise IsolatedNodeError(
            f"The configuration for Raft mode is missing from the directory {mode}. Run the config stage first"
        )
    node = member.profile
    variables = {name: value for name, _equals, value in (item.partition("=") for item in member.environment)}
    arguments = read_arguments_file(saved_arguments.decode("utf-8", "surrogateescape"))
    with contextlib.ExitStack() as stack:
        home = stack.enter_context(temporary_home(node["user"]))
        log = stack.enter_context(capped_output_file())
        stack.enter_context(isolated_network(member.me["address"]))
        overrides = [
            *_make_home(member, account, home, os.path.join(mode, "evnode.yaml")),
            f"--evnode.raft.raft_dir={raft_dir or os.path.join(home, _RAFT)}",
        ]
        working_directory = node["working_directory"] or home
        # The shell stays as PID 1, which ignores SIGTERM. The node handles that signal only once it is running.
        with new_pid_namespace():
            # pylint: disable-next=ansible-bad-function
            process = subprocess.Popen(
                ["/bin/sh", "-c", 'cd "$0"; "$@"; exit', working_directory, node["binary"], *arguments, *overrides],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                user=account.uid,
                group=account.gid,
                extra_groups=account.groups,
                start_new_session=True,
                env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": home, **variables},
            )
        try:
            waited = wait_until(
                lambda: (_has_membership(member), process.poll() is not None), any, timeout=_TIMEOUT_S, interval=0.02
            )
        finally:
            terminate_group(process, _TIMEOUT_S)
        _record_home_entries(member, as_account.as_account(account, lambda: os.listdir(home)))
        log_excerpt = error_summary(read_capped_output(log).decode("utf-8", "replace").splitlines())
    if not waited.last[0]:
        raise IsolatedNodeError(
            f"{node['binary']} had not written the membership into its Raft log after {waited.elapsed:.1f} s (timeout: "
            f"{_TIMEOUT_S:g} s): {log_excerpt}"
        )


def _make_home(member: Member, account: as_account.Account, home: str, settings: str) -> list[str]:
    """Create a temporary home with new keys. Return the flags that make the node use it instead of the member's."""
    config = os.path.join(home, _CONFIG)
    write_passphrase(account, home)
    binary = member.profile["binary"]
    result = run_as([binary, "init", *init_flags(home)], member.profile["user"], home=home)
    if result.rc != 0:
        raise IsolatedNodeError(f"{binary} init failed: {error_summary(result.stderr.splitlines())}")
    as_account.with_account(account, config, lambda own: _files.switch_link(join(own, "evnode.yaml"), settings))
    return [*start_flags(home), "--evnode.da.address=http://127.0.0.1:1"]


def write_passphrase(account: as_account.Account, home: str) -> None:
    as_account.write_file(account, os.path.join(home, _PASSPHRASE), b"of a signer that is thrown away", mode=0o600)


def init_flags(home: str) -> list[str]:
    passphrase = os.path.join(home, _PASSPHRASE)
    return [f"--home={home}", f"--evnode.signer.passphrase_file={passphrase}", "--evnode.node.aggregator=true"]


def start_flags(home: str) -> list[str]:
    """Return the flags that confine a node to a temporary home."""
    return [
        *init_flags(home),
        f"--evnode.db_path={os.path.join(home, _STORE)}",
        "--evnode.signer.signer_type=file",
        f"--evnode.signer.signer_path={os.path.join(home, _CONFIG)}",
        "--evnode.log.format=json",
    ]


def _has_membership(member: Member) -> bool:
    found = find_member(member.me["raft_address"], timeout=0.5)
    return found is not None and found.last_index > 0
