# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take the signing key from a host that is no longer a member."""

from __future__ import annotations

import functools
import os

from .._member.member import Member
from .._records import lock
from .._system.as_account import rights_for, with_account, with_rights_for
from .._system.errors import HaError
from .._system.files import find_temp_files, remove_files, sha256_file
from .._system.paths import lock_path
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath


def is_in_inventory(member: Member) -> bool:
    """Return whether this run has locked the host, which is then a member under another name or node ID."""
    return bool(lock.read(lock_path(member.unit, member.run_dir)).get("run") == member.run)


def require_same_chain(member: Member) -> None:
    """The address may belong to another host by now. It must not get the key to compare its own with."""
    path = str(member.profile["genesis_path"])
    if with_rights_for(path, service_account(member.profile), sha256_file) != member.profile["genesis_sha256"]:
        raise HaError(f"{path} belongs to another chain, so nothing was changed on this host")


def remove_signing_key(member: Member, *, check: bool) -> list[str]:
    """Remove the key and its passphrase, and return the changes."""
    profile, service = member.profile, service_account(member.profile)
    removed: list[str] = []
    for path in filter(None, ((profile["signer"] or {}).get("path"), profile["passphrase_file"])):
        rights = rights_for(path, service)
        # The service account may have chosen a path in the home, so its own rights must suffice.
        if path.startswith(f"{profile['home']}/"):
            rights = service
        removed += with_account(rights, path, functools.partial(_remove, check=check))
    return [f"remove {path}" for path in removed]


def _remove(path: TrustedPath, *, check: bool) -> list[str]:
    """Remove a file, and what interrupted writes have left of it."""
    if os.path.islink(path):
        raise HaError(f"{path} is a link, and the file that it points to may be in use elsewhere")
    found = [file for file in (path, *find_temp_files(path)) if os.path.lexists(file)]
    return list(found if check else remove_files(found))
