# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write or remove a member's keys and configuration files, each with the rights that its directory calls for."""

from __future__ import annotations

import functools
import os
import typing as t

from .._member.secret_files import Change, Secret, SecretError, decode, parse_mode, put, remove, remove_leftovers
from .._member.store import ensure_member_path
from .._system import selinux
from .._system.as_account import account, as_account, rights_for, with_account
from .._system.paths import CONFIG_DIR
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath

_FILE_DEFAULTS = {"present": True, "signs": True, "if_held": "replace", "environment_file": False, "keep_time": False}


def apply_files(
    params: t.Mapping[str, t.Any], *, adding: bool, check: bool
) -> tuple[list[dict[str, t.Any]], list[dict[str, str]]]:
    """Return whether each file has changed, and the diffs. ``params``: the options of the module secret_files."""
    requested = [{**_FILE_DEFAULTS, **file} for file in params["files"] if file.get("present", True)]
    files, diffs = [], []
    # In check mode an earlier task of the same run may be the one that creates the account.
    service = service_account(params, may_be_missing=check)
    secrets = [_build_secret(request, check=check) for request in requested]
    if params["store"] and not check:
        ensure_member_path(params["store"], service)
    for request, secret_at in zip(requested, secrets):
        path = request["path"]
        rights = rights_for(path, service)
        if rights.uid != service.uid and not is_root_path(path, params.get("root_paths")):
            # The account's home may not exist: in check mode, or on a host that was never provisioned.
            if os.path.lexists(path) or (adding and not check):
                raise SecretError(
                    f"Refusing to change {path} as root, because neither the unit nor the inventory names it. If it is "
                    "in the node's home, give that directory to the service account. Otherwise, if this path is "
                    "correct, add it to evnode_overrides"
                )
            if not adding:
                files.append({"path": path, "changed": False})
                continue
        owned = secret_at if rights.uid == os.geteuid() else functools.partial(secret_at, owner=rights)
        action = put if adding else remove if request["signs"] else remove_leftovers
        change = Change(*with_account(rights, path, functools.partial(_apply, action, owned, check)))
        if adding and request["environment_file"] and selinux.is_enabled():
            relabel = functools.partial(selinux.ensure_label, path, selinux.READ, check=check)
            if as_account(rights, relabel):
                change = Change(True, change.before, f"{change.after}, SELinux type {selinux.READ.new_type}")
        files.append({"path": path, "changed": change.changed})
        if change.changed:
            headers = {"before_header": path, "after_header": path}
            diffs.append({**headers, "before": f"{change.before}\n", "after": f"{change.after}\n"})
    return files, diffs


def is_root_path(path: str, root_paths: t.Sequence[str] | None) -> bool:
    """Return whether root may read or change a file. Without ``root_paths``, the task vouches for every path."""
    return root_paths is None or path in root_paths or os.path.normpath(path).startswith(f"{CONFIG_DIR}/")


def _apply(
    action: t.Callable[..., Change], secret_at: t.Callable[..., Secret], check: bool, path: TrustedPath
) -> Change:
    return action(secret_at(path), check=check)


def _build_secret(request: dict[str, t.Any], *, check: bool) -> t.Callable[..., Secret]:
    """Validate a request, and return its ``Secret`` as a function of the path."""
    return functools.partial(
        Secret,
        content=decode(request["content"]),
        owner=account(request["owner"], request["group"], may_be_missing=check),
        mode=parse_mode(request["mode"]),
        parents_mode=None if request["parents_mode"] is None else parse_mode(request["parents_mode"]),
        if_held=request["if_held"],
        keep_time=request["keep_time"],
    )
