#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: binary_export
short_description: Export a binary of the sequencer, and install it on a new member
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Copies a binary, or archives a directory, to a file in C(/var/tmp) that only root and the SSH user can read.
    The action plugin then fetches the file without C(become), which avoids loading it into memory.
  - A binary is read with the permissions of its service account. A directory is only accepted if no user other than
    root can modify it.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  check_mode:
    support: none
  idempotent:
    support: N/A
    details:
      - The export is temporary and is never reported as a change.
options:
  state:
    description:
      - V(present) downloads a new export, and removes earlier ones for O(unit). V(absent) removes the download.
      - V(installed) copies O(src) to C(/var/lib/evnode-ha-UNIT.upload), verifies it, and moves it to O(path).
    type: str
    choices: [present, installed, absent]
    default: present
  unit:
    description: Name of the node's systemd unit, without the C(.service) suffix. Used in the file name of the export.
    type: str
    required: true
  path:
    description: Path of the binary, directory or archive. Required unless O(state=absent).
    type: str
  sha256:
    description: The RV(sha256) of the export. Required if O(state=installed).
    type: str
  reader_uid:
    description: User ID of the SSH user, who will own the export. Set by the action plugin.
    type: int
  binary:
    description: Details of the binary at O(path). If omitted, O(path) must be a directory or its archive.
    type: dict
    suboptions:
      sha256:
        description: Expected SHA-256 checksum of the binary.
        type: str
        required: true
      unit:
        description: Name of the systemd unit that runs the binary, without the C(.service) suffix.
        type: str
        required: true
      user:
        description: The user of that unit.
        type: str
        required: true
      group:
        description: The group of that unit.
        type: str
        required: true
  src:
    description: The RV(download) on the controller. For the host, the action plugin replaces it with its upload.
    type: str
"""

EXAMPLES = r"""
- name: Export the libraries of the binary
  evnode.sequencer_ha.binary_export:
    unit: ev-node
    path: /usr/local/lib/ev-node/evnode-libs
  register: libraries
"""

RETURN = r"""
download:
  description: Path of the copy on the controller.
  returned: if O(state=present)
  type: str
export:
  description: Path of the temporary file.
  returned: if O(state=present)
  type: str
  sample: /var/tmp/evnode-ha-ev-node.k2j4x9ab
sha256:
  description: SHA-256 checksum of the temporary file.
  returned: if O(state=present)
  type: str
libraries:
  description: The directory of shared libraries next to the binary, or V(null) if there is none.
  returned: if O(binary) is set
  type: str
"""

import os

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._operations.binary_export import export_directory, export_file, install, receive, remove_exports
from ..module_utils._system import bundled_libraries
from ..module_utils._system.errors import HaError
from ..module_utils._system.service_account import service_account


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["present", "installed", "absent"], "default": "present"},
            "unit": {"type": "str", "required": True},
            "path": {"type": "str"},
            "sha256": {"type": "str"},
            "reader_uid": {"type": "int"},
            "binary": {
                "type": "dict",
                "options": {name: {"type": "str", "required": True} for name in ("sha256", "unit", "user", "group")},
            },
            "src": {"type": "str"},
        },
        required_if=[("state", "present", ["path", "reader_uid"]), ("state", "installed", ["path", "sha256"])],
    )
    params = module.params
    path, binary, unit, reader_uid = params["path"], params["binary"], params["unit"], params["reader_uid"]
    try:
        if params["state"] == "absent":
            remove_exports(unit)
            module.exit_json(changed=False)
        if params["state"] == "installed":
            if params["src"]:
                receive(params["src"], unit)
            install(path, service_account(binary) if binary else None, params["sha256"], unit=unit)
            module.exit_json(changed=True)
        if binary is None:
            module.exit_json(changed=False, **export_directory(path, unit=unit, reader_uid=reader_uid)._asdict())
        export = export_file(path, service_account(binary), binary["sha256"], unit=unit, reader_uid=reader_uid)
    except (HaError, OSError) as exc:
        module.fail_json(msg=str(exc))
    libraries = bundled_libraries.library_dir(path)
    module.exit_json(changed=False, libraries=libraries if os.path.lexists(libraries) else None, **export._asdict())


if __name__ == "__main__":
    main()
