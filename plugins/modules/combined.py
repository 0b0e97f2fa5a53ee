#!/usr/bin/python

# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: combined
short_description: Run another module of this collection
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection. Most other modules of the collection are executed through it.
  - In every run, Ansible packages each module it calls together with all its imports, which takes the controller longer
    than the rest of the call. With one combined module, this happens only once.
  - All options except O(module) are passed to the selected module.
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes
attributes:
  diff_mode:
    support: partial
    details:
      - Depends on the module selected with O(module).
options:
  module:
    description: Name of the module to run, without the collection prefix.
    type: str
    required: true
    choices:
      - config_info
      - da_info
      - handover
      - host_info
      - member
      - member_client
      - node_status_info
      - outage_info
      - peer_id_info
      - rtt_info
      - run_lock
      - secret_files
      - secret_rotation
      - sequencer_info
      - store_copy
"""

EXAMPLES = r"""
- name: Derive the peer ID
  evnode.sequencer_ha.combined:
    module: peer_id_info
    node_key: /var/lib/ev-node/config/node_key.json
"""

RETURN = r""" # """

import importlib
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._modules.call import MODULE

if t.TYPE_CHECKING:
    # Ansible packs what it finds here. On the host, only the module that is called gets imported.
    from ..module_utils._modules import (  # noqa: F401
        config_info,
        da_info,
        handover,
        host_info,
        member,
        member_client,
        node_status_info,
        outage_info,
        peer_id_info,
        rtt_info,
        run_lock,
        secret_files,
        secret_rotation,
        sequencer_info,
        store_copy,
    )

MODULES = (
    "config_info",
    "da_info",
    "handover",
    "host_info",
    "member",
    "member_client",
    "node_status_info",
    "outage_info",
    "peer_id_info",
    "rtt_info",
    "run_lock",
    "secret_files",
    "secret_rotation",
    "sequencer_info",
    "store_copy",
)


class Chosen(AnsibleModule):
    """Reads only which module is called, whose arguments are its own."""

    params: dict[str, t.Any]

    def _load_params(self) -> None:
        super()._load_params()
        self.params = {
            name: value for name, value in self.params.items() if name == MODULE or name.startswith("_ansible_")
        }


def main() -> None:
    chosen = Chosen(
        argument_spec={
            "module": {
                "type": "str",
                "required": True,
                "choices": list(MODULES),
            }
        },
        supports_check_mode=True,
    )
    module = f"ansible_collections.evnode.sequencer_ha.plugins.module_utils._modules.{chosen.params[MODULE]}"
    importlib.import_module(module).main()


if __name__ == "__main__":
    main()
