# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the paths that a node needs on a new member: directories, keys and binary.

Preflight runs these checks before anything is changed, and the steps that create the member repeat them.
"""

from __future__ import annotations

import contextlib
import os
import stat
import time
import typing as t
from collections.abc import Mapping

from .._system import tree
from .._system.as_account import Account, Refusal, as_account, dir_refusal, named, rights_for
from .._system.trust import exposure
from .._system.trusted_path import is_within
from .store import locate

# Time limit for scanning a home, whose block store may have many files. A wrong owner usually affects whole
# directories, so it is found early.
_SCAN_TIMEOUT_S = 3.0
_MAX_EXAMPLES = 4


def directories(node: Mapping[str, t.Any], raft_dir: str) -> dict[str, int]:
    """Return the directories of a node with their modes, its home first."""
    home = str(node["home"])
    return {home: 0o750, f"{home}/config": 0o750, locate(str(node["db_path"])): 0o750, raft_dir: 0o700}


def directory_refusals(node: Mapping[str, t.Any], raft_dir: str, account: Account) -> list[Refusal]:
    """Return a refusal for each directory that a node of this account cannot use on this host."""
    home, *other_directories = directories(node, raft_dir)
    home_refusal = dir_refusal(account, home) or _foreign_files_refusal(home, account)
    # A refusal of the home covers the directories in it.
    checked = [
        path for path in other_directories if not (home_refusal and is_within(path, home)) or os.path.islink(path)
    ]
    return [refusal for refusal in (home_refusal, *(dir_refusal(account, path) for path in checked)) if refusal]


def file_refusals(node: Mapping[str, t.Any], account: Account, *, has_binary: bool) -> list[Refusal]:
    """Return a refusal for each key file outside the home, and for the binary, that cannot be installed."""
    secrets = {(node.get("signer") or {}).get("path"): False, node.get("passphrase_file"): False}
    secrets[node.get("jwt_file")] = True
    refused = [
        _secret_refusal(path, account, is_shared=is_shared)
        for path, is_shared in secrets.items()
        if path and not is_within(path, str(node["home"]))
    ]
    if not has_binary:
        refused.append(binary_refusal(str(node["binary"])))
    return [refusal for refusal in refused if refusal]


def sequencer_refusals(node: Mapping[str, t.Any], raft_dir: str, account: Account) -> list[Refusal]:
    """Return why the sequencer cannot become a member, which needs a Raft directory and a new evnode.yaml."""
    yaml = str(node["yaml_path"])
    directory = os.path.dirname(yaml)
    # ``unit.install`` replaces the file with a symlink, using these privileges.
    is_writable = as_account(rights_for(yaml, account), lambda: os.access(directory, os.W_OK | os.X_OK))
    refused = None
    if os.path.isdir(directory) and not is_writable:
        remedy = f"chown {directory} to the service account; the node can keep running"
        refused = Refusal(
            f"that {named(account)} can replace {yaml}",
            f"{named(account)} cannot write to {directory} to replace {yaml}",
            remedy,
        )
    return [refusal for refusal in (refused, dir_refusal(account, raft_dir)) if refusal]


def binary_refusal(binary: str) -> Refusal | None:
    """Return a refusal if another account could replace a binary that root installs at this path."""
    directory = os.path.dirname(binary)
    weakness = exposure(directory, None)
    if weakness is None:
        return None
    remedy = f"copy the sequencer's binary to {binary} on this host yourself"
    if os.lstat(weakness.exposed_path).st_uid == 0:  # do not suggest giving a login user's home to root
        remedy = f"run {weakness.remedy}, or {remedy}"
    return Refusal(
        f"that only root can install a binary in {directory}",
        f"an account other than root could replace a binary in {directory}, because {weakness.reason}",
        remedy,
    )


def _foreign_files_refusal(home: str, account: Account) -> Refusal | None:
    """Return a refusal if the home has files of other accounts, which would make the node or a later step fail."""

    def scan() -> list[t.Any]:
        end, count, examples = time.monotonic() + _SCAN_TIMEOUT_S, 0, []
        # A directory that the account cannot read belongs to another account, and has already been counted.
        with contextlib.suppress(PermissionError, FileNotFoundError):
            path = os.path.realpath(home)
            for entry in tree.walk(path):
                owner = entry.status.st_uid
                # The home itself may be an empty directory owned by root, such as a mount point.
                if owner != account.uid and entry.path != path:
                    count += 1
                    shown = f"{os.path.relpath(entry.path, path)} owned by user {owner}"
                    examples += [shown] if count <= _MAX_EXAMPLES else []
                if time.monotonic() > end:
                    break
        return [count, examples]

    count, examples = as_account(account, scan)
    if not count:
        return None
    return Refusal(
        f"everything in {home} to belong to {named(account)}",
        f"{home} contains files that do not belong to {named(account)}: "
        + ", ".join(examples)
        + (f" and {count - _MAX_EXAMPLES} more" if count > _MAX_EXAMPLES else ""),
        f"run chown -R to give {home} to the service account, or move it away",
    )


def _secret_refusal(path: str, account: Account, *, is_shared: bool) -> Refusal | None:
    """Return a refusal if another account's file is at the path of a secret.

    A shared secret may belong to another account if the service account can read it and it grants no access to others.
    """
    if not os.path.lexists(path):
        return None
    status = os.lstat(path)
    mode = stat.S_IMODE(status.st_mode)
    if status.st_uid == account.uid or (
        is_shared and not mode & stat.S_IRWXO and as_account(account, lambda: os.access(path, os.R_OK))
    ):
        return None
    remedy = "find out what uses the file, then move it away or chown it to the service account"
    if is_shared:
        remedy = "make it readable for the service account's group, and remove access for others (chmod o=)"
    return Refusal(
        f"nothing at {path}, or a file owned by {named(account)}",
        f"{path} already exists, and is owned by user {status.st_uid} (mode {mode:04o}) instead of {named(account)}",
        remedy,
        path=path,
    )
