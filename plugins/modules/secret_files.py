#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: secret_files
short_description: Read, write or remove small secret files
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Transfers secrets between hosts in memory only. Files larger than 4 MiB are rejected, because they cannot be the
    intended file. Reading requires C(no_log=true) on the task, because the result contains the secret.
  - Each file is written with an atomic rename. The temporary file is created with mode C(0600) and gets its final owner
    and mode before the rename, so other users can never read it.
  - A file is only removed if it has exactly the given content, so a different key is never deleted.
  - Diffs show modes and owners, but never content.
  - An existing file that belongs to a user other than the requested owner is never overwritten.
  - All of O(files) is validated before anything is written. If writing a file fails, the files before it remain
    written.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  diff_mode:
    support: full
options:
  paths:
    description: Absolute paths of the files to read. Symbolic links are followed.
    type: list
    elements: path
    default: []
  files:
    description: The files to write or remove, in order.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description:
          - Absolute path of the file. If it is a symbolic link that belongs to the owner, the link is replaced and not
            followed.
        type: path
        required: true
      content:
        description: The Base64-encoded content, as returned in RV(files).
        type: str
        required: true
      present:
        description: Whether the source file exists, as returned in RV(files). If V(false), the entry is skipped.
        type: bool
        default: true
      signs:
        description:
          - Whether the file is used only for signing blocks. O(state=absent) only removes such files. For other files,
            it only removes temporary files left by interrupted writes.
        type: bool
        default: true
      if_held:
        description:
          - What to do if the file already has the content and is readable by O(files[].owner), for example because it
            is shared with another service on the host.
          - V(replace) applies the requested mode and owner, and replaces a symbolic link with a file.
          - V(keep) leaves the file or link unchanged.
          - V(keep_closed) leaves it unchanged only if no one but its owner and group can access it.
        type: str
        choices: [replace, keep_closed, keep]
        default: replace
      mode:
        description: Permissions of the file, as an octal string.
        type: str
        default: '0600'
      owner:
        description: Name of the user that owns the file. Defaults to the user that the task runs as.
        type: str
      group:
        description: Name of the group that owns the file. Defaults to the owner's group.
        type: str
      parents_mode:
        description:
          - Permissions of the file's directory if it has to be created, as an octal string. The directory gets the
            owner and group of the file. Missing directories above it are created with owner C(root) and mode C(0755).
          - If omitted, a missing directory is an error.
        type: str
      environment_file:
        description:
          - Whether systemd reads the file. If so, and SELinux is enabled, the file gets a label that systemd may read.
        type: bool
        default: false
      keep_time:
        description: Whether to preserve the modification time of an existing file.
        type: bool
        default: false
  root_paths:
    description:
      - If set, these are the only files outside C(/etc/evnode-ha) that are read or changed as root instead of as
        O(user). Variables in them are not expanded.
    type: list
    elements: str
  store:
    description:
      - The node's data directory. If the path that a member's configuration uses for it does not exist yet, that path
        is first created as a symbolic link to this directory.
    type: path
  user:
    description:
      - The service account. In directories that it can modify, files are read and written with its permissions, and are
        owned by it.
    type: str
  group:
    description: The group of the service account.
    type: str
  unit:
    description: The systemd unit that runs as O(user), which may add supplementary groups. Defaults to the node's unit.
    type: str
    default: ""
  state:
    description:
      - V(read) returns the contents of O(paths).
      - V(present) writes O(files).
      - V(absent) removes each of O(files) that has the given content, and fails if one has different content.
    type: str
    choices: [read, present, absent]
    default: present
  signer:
    description:
      - The sequencer's profile. If it is set, the node's binary then opens the signing key as a test, and
        RV(signer_problem) is returned. If the node's unit exists, the test runs with its account and its file system
        restrictions.
    type: dict
"""

EXAMPLES = r"""
- name: Read the sequencer's signing key and passphrase
  evnode.sequencer_ha.secret_files:
    state: read
    paths: [/var/lib/ev-node/config/signer.json, /var/lib/ev-node/passphrase]
  register: keys
  no_log: true

- name: Write the signing key and passphrase to the joiner
  evnode.sequencer_ha.secret_files:
    files:
      - path: /var/lib/ev-node/config/signer.json
        content: "{{ hostvars['node-1'].keys.files[0].content }}"
        owner: evnode
        group: evnode
        parents_mode: '0750'
      - path: /var/lib/ev-node/passphrase
        content: "{{ hostvars['node-1'].keys.files[1].content }}"
        owner: evnode
        group: evnode
  no_log: true

- name: Remove the signing key from the joiner
  evnode.sequencer_ha.secret_files:
    files:
      - path: /var/lib/ev-node/config/signer.json
        content: "{{ hostvars['node-1'].keys.files[0].content }}"
    state: absent
  no_log: true
"""

RETURN = r"""
signer_problem:
  description: Why the signing key could not be opened, or V(null).
  returned: if O(signer) is set, except in check mode
  type: str
files:
  description: The result for each file, in the order of O(files) or O(paths).
  returned: success
  type: list
  elements: dict
  contains:
    path:
      description: Path of the file.
      type: str
    changed:
      description: Whether the file was written or removed, or would be in check mode.
      type: bool
    present:
      description: Whether the file exists. Returned if O(state=read).
      type: bool
    content:
      description: The Base64-encoded content, or empty if the file does not exist. Returned if O(state=read).
      type: str
"""

import base64
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._member.secret_files import MAX_FILE_BYTES
from ..module_utils._operations.signer_check import try_signer_in_unit
from ..module_utils._operations.write_files import apply_files, is_root_path
from ..module_utils._system.as_account import read_file, rights_for
from ..module_utils._system.errors import HaError
from ..module_utils._system.service_account import service_account


def main() -> None:
    module = AnsibleModule(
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
            "root_paths": {"type": "list", "elements": "str"},
            "store": {"type": "path"},
            "user": {"type": "str"},
            "group": {"type": "str"},
            "unit": {"type": "str", "default": ""},
            "state": {"type": "str", "choices": ["read", "present", "absent"], "default": "present"},
            "signer": {"type": "dict"},
        },
        required_together=[("user", "group")],
        supports_check_mode=True,
    )
    check = module.check_mode
    if module.params["state"] == "read":
        module.exit_json(changed=False, files=_read_files(module))
    try:
        files, diffs = apply_files(module.params, adding=module.params["state"] == "present", check=check)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    signer = try_signer_in_unit(module.params["signer"]) if module.params["signer"] and not check else {}
    module.exit_json(changed=any(file["changed"] for file in files), files=files, diff=diffs, **signer)


def _read_files(module: AnsibleModule) -> list[dict[str, t.Any]]:
    """Return the contents of the files, or fail with the reason for each that cannot be read."""
    files: list[dict[str, t.Any]] = []
    errors = []
    if not module.no_log:
        module.fail_json(msg="This task returns secrets, so it requires no_log: true. Add that to the task.")
    try:
        service = service_account(module.params)
    except HaError as exc:
        module.fail_json(msg=exc.message)
    for path in module.params["paths"]:
        try:
            rights = rights_for(path, service) if is_root_path(path, module.params["root_paths"]) else service
            content = read_file(rights, path, max_bytes=MAX_FILE_BYTES)
        except HaError as exc:
            errors.append(exc.message)
            continue
        text = base64.b64encode(content or b"").decode()
        files.append({"path": path, "present": content is not None, "content": text})
    if errors:
        module.fail_json(msg=". ".join(errors))
    return files


if __name__ == "__main__":
    main()
