#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: secret_rotation
short_description: Rotate or compare the signer's passphrase and the JWT secret of a member
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It needs the results of the roles C(discovery) and C(secrets).
  - For a new passphrase, the controller re-encrypts the sequencer's signing key in memory. The member's own node binary
    must decrypt the result. Key and passphrase are then replaced atomically, without a restart.
  - For a new JWT secret, the module stops the node and its execution client, writes the secret, starts both, and waits
    until the member is in sync. Run it on one member at a time.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
  - evnode.sequencer_ha._attributes.client
options:
  state:
    description: V(present) installs the secret from O(src). V(read) returns keyed checksums of the current secrets.
    type: str
    choices: [read, present]
    default: present
  secret:
    description: Which secret to rotate. Required if O(state=present). V(jwt) requires O(client).
    type: str
    choices: [passphrase, jwt]
  src:
    description: File on the controller that contains the new secret. It may be encrypted with Ansible Vault.
    type: str
  intake_ports:
    description: Client ports to drain before a leader is restarted.
    type: list
    elements: int
    default: []
  timeout:
    description: Seconds to wait for a restarted member to be in sync.
    type: float
    default: 60.0
  run_key:
    description: Key for RV(checksums). Required if O(state=read).
    type: str
  member:
    description: Set by the action plugin. Do not set it yourself.
    type: dict
    default: {}
  content:
    description: Set by the action plugin. Do not set it yourself.
    type: str
  signing_key:
    description: Set by the action plugin. Do not set it yourself.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Install the key with the new passphrase
  evnode.sequencer_ha.secret_rotation:
    secret: passphrase
    src: new-passphrase.vault
"""

RETURN = r"""
changes:
  description: What was changed, or would be in check mode.
  returned: if O(state=present)
  type: list
  elements: str
checksums:
  description: Keyed checksums of the secrets, under the keys C(passphrase) and C(jwt).
  returned: if O(state=read)
  type: dict
interrupted:
  description: Whether a rotation of the passphrase was interrupted on this member.
  returned: if O(state=read)
  type: bool
"""


from ansible.module_utils.basic import AnsibleModule

from ..module_utils._member.member import Client, Member, profile_of
from ..module_utils._member.secret_files import decode
from ..module_utils._operations import rotate_jwt, rotate_passphrase
from ..module_utils._operations.inspection import read_checksums
from ..module_utils._system.errors import HaError


def main() -> None:
    module = AnsibleModule(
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
    )
    try:
        if params["state"] == "read":
            module.exit_json(changed=False, **read_checksums(member, params["run_key"].encode()))
        content = decode(params["content"])
        if params["secret"] == "jwt":
            changes = rotate_jwt.rotate(member, content, timeout=params["timeout"], check=module.check_mode)
        else:
            changes = rotate_passphrase.rotate(member, decode(params["signing_key"]), content, check=module.check_mode)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=bool(changes), changes=changes)


if __name__ == "__main__":
    main()
