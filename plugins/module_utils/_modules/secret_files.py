# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module secret_files, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import base64
import functools
import os
import typing as t

from .._member.secret_files import (
    LARGEST,
    Change,
    Secret,
    decode,
    octal,
    put,
    take_away,
    take_away_unfinished,
)
from .._member.store import provide
from .._system import selinux
from .._system.as_account import (
    account,
    as_account,
    read_file,
    rights_for,
    with_account,
)
from .._system.errors import HaError
from .._system.service_account import service_account
from .._system.trusted_path import TrustedPath
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "paths": {"type": "list", "elements": "path", "default": []},
            "files": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "path": {"type": "path", "required": True},
                    "content": {"type": "str", "required": True, "no_log": True},
                    "present": {"type": "bool", "default": True},
                    "signs": {"type": "bool", "default": True},
                    "if_held": {"type": "str", "choices": ["replace", "keep_closed", "keep"], "default": "replace"},
                    "mode": {"type": "str", "default": "0600"},
                    "owner": {"type": "str"},
                    "group": {"type": "str"},
                    "parents_mode": {"type": "str"},
                    "environment_file": {"type": "bool", "default": False},
                    "keep_time": {"type": "bool", "default": False},
                },
            },
            "store": {"type": "path"},
            "user": {"type": "str"},
            "group": {"type": "str"},
            "unit": {"type": "str", "default": ""},
            "state": {"type": "str", "choices": ["read", "present", "absent"], "default": "present"},
        },
        required_together=[("user", "group")],
        supports_check_mode=True,
    )
    check = module.check_mode
    if module.params["state"] == "read":
        module.exit_json(changed=False, files=_read(module))
    adding = module.params["state"] == "present"
    requested = [file for file in module.params["files"] if file["present"]]
    files, diffs = [], []
    try:
        # In check mode an earlier task of the same run may be the one that creates the account.
        service = service_account(module.params, may_be_missing=check)
        secrets = [_secret(request, check=check) for request in requested]
        if module.params["store"] and not check:
            provide(module.params["store"], service)
        for request, secret_at in zip(requested, secrets):
            path = request["path"]
            rights = rights_for(path, service)
            owned = secret_at if rights.uid == os.geteuid() else functools.partial(secret_at, owner=rights)
            work = put if adding else take_away if request["signs"] else take_away_unfinished
            done = Change(*with_account(rights, path, functools.partial(_apply, work, owned, check)))
            if adding and request["environment_file"] and selinux.is_enabled():
                relabel = functools.partial(selinux.ensure_label, path, selinux.READ, check=check)
                if as_account(rights, relabel):
                    done = Change(True, done.before, f"{done.after}, SELinux type {selinux.READ.new_type}")
            files.append({"path": path, "changed": done.changed})
            if done.changed:
                headers = {"before_header": path, "after_header": path}
                diffs.append({**headers, "before": f"{done.before}\n", "after": f"{done.after}\n"})
    except HaError as exc:
        module.fail_json(msg=exc.message)
    module.exit_json(changed=any(file["changed"] for file in files), files=files, diff=diffs)


def _read(module: Call) -> list[dict[str, t.Any]]:
    """Return the contents of the files, or fail with the reason for each that cannot be read."""
    files: list[dict[str, t.Any]] = []
    unread = []
    if not module.no_log:
        module.fail_json(msg="This task returns secrets, so it requires no_log: true. Add that to the task.")
    try:
        service = service_account(module.params)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    for path in module.params["paths"]:
        try:
            content = read_file(rights_for(path, service), path, most=LARGEST)
        except HaError as exc:
            unread.append(exc.message)
            continue
        text = base64.b64encode(content or b"").decode()
        files.append({"path": path, "present": content is not None, "content": text})
    if unread:
        module.fail_json(msg=". ".join(unread))
    return files


def _apply(work: t.Callable[..., Change], secret_at: t.Callable[..., Secret], check: bool, path: TrustedPath) -> Change:
    return work(secret_at(path), check=check)


def _secret(request: dict[str, t.Any], *, check: bool) -> t.Callable[..., Secret]:
    """Validate a request, and return its ``Secret`` as a function of the path."""
    return functools.partial(
        Secret,
        content=decode(request["content"]),
        owner=account(request["owner"], request["group"], may_be_missing=check),
        mode=octal(request["mode"]),
        parents_mode=None if request["parents_mode"] is None else octal(request["parents_mode"]),
        if_held=request["if_held"],
        keep_time=request["keep_time"],
    )
