#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member_client
short_description: Install the sequencer's execution client on a new member
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. It never modifies an execution client that it did not install.
  - Like the node's binary, the client's binary must be copied to the host between O(state=prepared) and
    O(state=installed).
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  diff_mode:
    support: none
    details:
      - The client's command line may contain secrets.
options:
  state:
    description:
      - V(read) changes nothing. On the sequencer, it returns RV(source). On other hosts, it returns whether they need a
        client. A client that is already running there must accept the sequencer's JWT secret.
      - V(prepared) creates the client's service account and directories, and records which of them did not exist
        before.
      - V(installed) runs the client in its own systemd unit, and ensures that it has the sequencer's genesis and chain
        ID and accepts the node's JWT secret.
      - V(absent) removes everything that was recorded as created by this module, including the client's data.
    type: str
    required: true
    choices: [read, prepared, installed, absent]
  client_unit:
    description:
      - Name of the systemd unit of the sequencer's execution client, without the C(.service) suffix. If empty, the
        module uses the unit that listens at the URL in the node's flags.
    type: str
    default: ""
  contents:
    description: Whether to include the contents of the client's files, including the JWT secret, in RV(source).
    type: bool
    default: false
  node:
    description: Facts about this host's node, and the URLs of its execution client.
    type: dict
    required: true
  source:
    description:
      - RV(source) as Base64-encoded JSON. It is encoded because its command line and environment variables may contain
        secrets.
    type: str
"""

EXAMPLES = r"""
- name: Install the execution client
  evnode.sequencer_ha.member_client:
    state: installed
"""

RETURN = r"""
source:
  description: Details of the sequencer's execution client, including secrets. Only register it with C(no_log).
  returned: if O(state=read) on the sequencer
  type: dict
reason:
  description: The reason why the sequencer's client cannot be installed on other hosts. Empty if it can.
  returned: if O(state=read) on the sequencer
  type: str
needed:
  description: Whether the collection provides the execution client on this host.
  returned: if O(state=read) on other hosts
  type: bool
copied:
  description:
    - The binaries to copy from the sequencer, and the directories to copy as archives, keyed by the path of the copy.
  returned: if O(state=read) on the sequencer
  type: dict
lacking:
  description: The keys of RV(copied) that do not exist on this host yet.
  returned: if O(state=read) on other hosts
  type: list
  elements: str
refused:
  description:
    - The reasons why the client cannot be installed on this host, or why the existing client cannot be used. Each has
      C(expected), C(found) and C(remedy).
  returned: if O(state=read) on other hosts
  type: list
  elements: dict
free_bytes:
  description: Free disk space for the client's data, in bytes.
  returned: if O(state=read) on other hosts
  type: int
changes:
  description: The changes that were made, or would be made in check mode.
  returned: unless O(state=read)
  type: list
  elements: str
"""

import base64
import json
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._execution_client import install
from ..module_utils._execution_client import source as client_source
from ..module_utils._system import disk
from ..module_utils._system.as_account import Refusal
from ..module_utils._system.errors import HaError
from ..module_utils._system.paths import STATE_DIR, UNITS


def _decode_source(text: str) -> client_source.Source:
    return client_source.from_json(json.loads(base64.b64decode(text)))


def _read_source(params: dict[str, t.Any], target: install.Target) -> dict[str, t.Any]:
    try:
        source = client_source.read(
            params["client_unit"], target.eth_url, target.engine_url, target.address, contents=params["contents"]
        )
    except HaError as exc:
        return {"source": None, "reason": exc.message}
    return {"source": source.as_json(), "copied": source.copied, "reason": ""}


def _inspect_target(source: client_source.Source, target: install.Target) -> dict[str, t.Any]:
    needed = install.is_needed(source, target)
    refused: list[Refusal | None] = []
    if needed:
        refused += install.refusals(source, target)
    elif source.jwt and install.is_responding(target):
        refused.append(install.jwt_refusal(source, target))
    elif install.is_responding(target):
        install.verify(source, target)
    return {
        "needed": needed,
        "lacking": install.missing_binaries(source) if needed else [],
        "refused": [refusal._asdict() for refusal in refused if refusal],
        "free_bytes": disk.free_bytes(source.directories[0]),
    }


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": ["read", "prepared", "installed", "absent"]},
            "client_unit": {"type": "str", "default": ""},
            "contents": {"type": "bool", "default": False},
            "node": {"type": "dict", "required": True},
            "source": {"type": "str", "no_log": True},
        },
        required_if=[("state", "prepared", ["source"]), ("state", "installed", ["source"])],
        supports_check_mode=True,
    )
    params, check = module.params, module.check_mode
    target = install.Target(**params["node"], state_dir=STATE_DIR, unit_dir=UNITS)
    try:
        if params["state"] == "read":
            client_state = (
                _inspect_target(_decode_source(params["source"]), target)
                if params["source"]
                else _read_source(params, target)
            )
            module.exit_json(changed=False, **client_state)
        if params["state"] == "absent":
            changes = install.remove(target, check=check)
        elif params["state"] == "prepared":
            changes = install.prepare(_decode_source(params["source"]), target, check=check)
        else:
            changes = install.install(_decode_source(params["source"]), target, check=check)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=bool(changes), changes=changes)


if __name__ == "__main__":
    main()
