# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module secret_rotation, whose documentation is in ``plugins/modules``."""

from __future__ import annotations

import hashlib
import hmac
import typing as t

from .._member import file_pair
from .._member.member import Client, Member, profile_of
from .._member.secret_files import decode
from .._operations import rotate_jwt, rotate_passphrase
from .._system.as_account import read_file
from .._system.errors import HaError
from .._system.service_account import service_account
from .call import Call


def main() -> None:
    module = Call(
        argument_spec={
            "state": {"type": "str", "choices": ["read", "present"], "default": "present"},
            "secret": {"type": "str", "choices": ["passphrase", "jwt"], "no_log": False},
            "src": {"type": "str"},
            "client": {"type": "dict", "options": {name: {"type": "str", "required": True} for name in Client._fields}},
            "intake_ports": {"type": "list", "elements": "int", "default": []},
            "timeout": {"type": "float", "default": 60.0},
            "run_key": {"type": "str", "no_log": True},
            "member": {"type": "dict", "default": {}},
            "content": {"type": "str", "no_log": True},
            "signing_key": {"type": "str", "default": "", "no_log": True},
        },
        required_if=[("state", "present", ("secret", "src", "content")), ("state", "read", ("run_key",))],
        supports_check_mode=True,
    )
    params, given = module.params, module.params["member"]
    member = Member(
        profile_of(given["name"], given["profile"], given["cluster"]["members"]),
        given["cluster"],
        given["name"],
        given["run"],
        client=Client(**params["client"]) if params["client"] else None,
        intake_ports=params["intake_ports"],
        timeout=params["timeout"],
    )
    try:
        if params["state"] == "read":
            module.exit_json(changed=False, **_read(member, params["run_key"].encode()))
        content = decode(params["content"])
        if params["secret"] == "jwt":
            changes = rotate_jwt.rotate(member, content, check=module.check_mode)
        else:
            changes = rotate_passphrase.rotate(member, decode(params["signing_key"]), content, check=module.check_mode)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=bool(changes), changes=changes)


def _read(member: Member, run_key: bytes) -> dict[str, t.Any]:
    """Return keyed checksums, which can be compared within this run and reveal nothing about a weak secret."""
    profile, account = member.profile, service_account(member.profile)
    has_key = (profile.get("signer") or {}).get("type") == "file" and bool(profile.get("passphrase_file"))
    passphrase = read_file(account, profile["passphrase_file"]) if has_key else None
    jwt = read_file(account, profile["jwt_file"]) if profile.get("jwt_file") else None
    secrets = {"passphrase": (passphrase or b"").strip(), "jwt": rotate_jwt.normalize(jwt or b"")}
    return {
        "checksums": {name: hmac.new(run_key, value, hashlib.sha256).hexdigest() for name, value in secrets.items()},
        "interrupted": has_key and file_pair.is_interrupted(rotate_passphrase.pair_paths(member), account),
    }
