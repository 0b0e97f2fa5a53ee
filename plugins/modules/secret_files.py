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
  - Contents are in memory only on their way from one host to another. A file above 4 MiB is refused, as it is not the
    one that was meant. Reading is refused in a task without C(no_log=true), since the result is the secret.
  - Writes each content to its file by one atomic rename. The temporary file is created with mode C(0600), and gets its
    owner and mode before it gets its name, so the content is never readable by anybody else.
  - Takes a file away only where it holds exactly this content, so never another key.
  - The diff shows modes and owners, never a content.
  - A file of somebody else than its owner-to-be is never written over.
  - Nothing is written before all of O(files) was understood. Where one cannot be written, those before it are.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  diff_mode:
    support: full
options:
  paths:
    description: Absolute paths of the files to read. A symbolic link is followed.
    type: list
    elements: path
    default: []
  files:
    description: The files, in the order in which they are written.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: Absolute path of the file. A symbolic link of the owner at this place is replaced, not followed.
        type: path
        required: true
      content:
        description: The content in Base64, as RV(files) has it.
        type: str
        required: true
      present:
        description:
          - Whether there is such a file, as RV(files) has it. With V(false) it is skipped.
        type: bool
        default: true
      signs:
        description:
          - Whether the file is there to sign blocks and for nothing else. O(state=absent) removes no other, but removes
            what writes that were killed have left beside it.
        type: bool
        default: true
      if_held:
        description:
          - What becomes of a file that holds the content already and that O(files[].owner) can read, such as one that
            another service of the host uses too.
          - V(replace) gives it the mode and owner of this task, in the place of a link too. V(keep) leaves it as it is,
            a link included. V(keep_closed) does so only where it is closed to everybody else but a group.
        type: str
        choices: [replace, keep_closed, keep]
        default: replace
      mode:
        description: Mode as an octal string.
        type: str
        default: '0600'
      owner:
        description: Name of the user that owns the file; by default the user that the task runs as.
        type: str
      group:
        description: Name of the group; by default the owner's.
        type: str
      parents_mode:
        description:
          - Mode, as an octal string, of the directory of the file where it has to be created; it gets the owner and
            group of the file. Directories above it are created as C(root) with C(0755).
          - Without it a missing directory is an error.
        type: str
      environment_file:
        description: Whether systemd reads the file. With SELinux, it then gets a label that systemd may read.
        type: bool
        default: false
        version_added: 1.1.0
      keep_time:
        description: Whether the modification time of an existing file stays as it is.
        type: bool
        default: false
  store:
    description:
      - The directory of the node's store. Where the path that a member's configuration has for it does not exist yet,
        it is made first, as a link to this directory.
    type: path
  user:
    description:
      - The service account. In a directory that it can change, files are read and written with its rights, and belong
        to it.
    type: str
  group:
    description: Its group.
    type: str
  unit:
    description: The unit that it runs, which may give it more groups; by default that of the chain.
    type: str
    default: ""
  state:
    description:
      - V(read) returns the content of O(paths), V(present) writes O(files), V(absent) removes each that holds the
        content and fails at one that holds another.
    type: str
    choices: [read, present, absent]
    default: present
"""

EXAMPLES = r"""
- name: Read signer and passphrase of the sequencer
  evnode.sequencer_ha.secret_files:
    state: read
    paths: [/var/lib/ev-node/config/signer.json, /var/lib/ev-node/passphrase]
  register: keys
  no_log: true

- name: Place signer and passphrase on the joiner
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

- name: Take the signer away from the joiner
  evnode.sequencer_ha.secret_files:
    files:
      - path: /var/lib/ev-node/config/signer.json
        content: "{{ hostvars['node-1'].keys.files[0].content }}"
    state: absent
  no_log: true
"""

RETURN = r"""
files:
  description: What became of each file, in the order of O(files).
  returned: success
  type: list
  elements: dict
  contains:
    path:
      description: The path.
      type: str
    changed:
      description: Whether it was written or removed, or would be in check mode.
      type: bool
    present:
      description: With O(state=read), whether there is such a file.
      type: bool
    content:
      description: With O(state=read), the content in Base64; empty where the file is absent.
      type: str
"""

from ..module_utils._modules.secret_files import main

if __name__ == "__main__":
    main()
