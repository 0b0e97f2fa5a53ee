# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: run_value
short_description: Compute a value from the results of all members
version_added: 1.1.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This lookup is internal to the collection. It reads the variables that earlier tasks of the run have registered, and
    contacts no host.
options:
  _terms:
    description:
      - V(action) is the on-demand action among the tags, or an empty string. V(actions) lists all of them.
      - V(commands) has the commands that messages suggest, in the form in which this run was started.
      - V(client_parts) lists V(proxy) and V(peers) if they are wanted or installed. V(watch_port) and V(self_repair)
        are the settings in effect.
      - V(block_timeout_s) is how long to wait for a new block. V(in_maintenance) lists the members in maintenance.
      - V(compose_hosts) are the adopted members on which a run may change the Compose projects of full nodes.
      - V(is_halted) is whether a halt has stopped the chain.
      - V(has_secrets_choice) is whether the inventory has decided about the secrets in backups.
      - V(rollout_error) is why a rolling restart has stopped, or an empty string.
      - V(binary_test_host) is the member on which a rolling upgrade tests the new binary.
      - V(has_config_inputs) is whether the run has read everything from which the members' configuration is built.
      - V(jwt_rotation_order) and V(passphrase_rotation_hosts) are the hosts that still need the new secret.
      - V(max_rtt_ms) is the maximum RTT between members. If the run has not measured it, it is the recorded one, or 0.
      - V(peer_ids) is the peer ID of each member, or an empty string if it is not known yet.
      - V(preflight_ports), V(copy_endpoints) and V(listening_members) are what this host opens and probes in order to
        test the firewalls.
      - V(joiners_without_data) are the members that need a copy of the block store, and V(unlinked_heights) the heights
        at which their blocks have to be compared with the sequencer's.
      - V(restarted_controllers) are the members of a rolling restart on which Ansible is running, and
        V(height_before_restart) is the height at its start.
      - V(secret_warnings) has a warning for each secret that differs between members.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Show the peer IDs
  ansible.builtin.debug:
    msg: "{{ lookup('evnode.sequencer_ha.run_value', 'peer_ids') }}"
"""

RETURN = r"""
_raw:
  description: The value of each term.
  type: list
  elements: raw
"""

import typing as t

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..plugin_utils._action.run_values import VALUES
from ..plugin_utils._run.run import Run


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: dict[str, t.Any] | None = None, **_options: t.Any) -> list[object]:
        for term in terms:
            if term not in VALUES:
                raise AnsibleLookupError(f"Unknown value {term!r}. Use one of: {', '.join(VALUES)}.")
        run = Run(variables)
        return [VALUES[term](run) for term in terms]
