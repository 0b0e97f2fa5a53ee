#!/usr/bin/python
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
---
module: sequencer_info
short_description: Return the configuration and state of an ev-node sequencer
version_added: 1.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This module is internal to the collection.
  - Builds a profile of the sequencer from its systemd unit and drop-ins, the command line of the running process,
    C(evnode.yaml), the genesis file, the signer's public key and the node's RPC responses.
  - The unit is authoritative. If the running process was started with different settings, the difference is reported.
  - A path outside the node's home directory is only accepted from a source that only root controls, which is the unit,
    a file that no other account can write, or O(overrides).
  - Once the collection manages the unit, the profile describes the saved configuration of the original single
    sequencer, so it is the same before and after a migration. RV(sequencer.mode) is the unit's current mode.
  - The module does not fail on a setting that prevents a migration. Such settings are listed in RV(sequencer.problems).
  - YAML is parsed on the controller, so the host only needs the Python standard library.
  - Requires root on the host. Also requires pipelining, because Ansible otherwise writes module arguments and results
    to disk.
options:
  overrides:
    description: Values to use instead of the detected ones.
    type: dict
    default: {}
    suboptions:
      binary:
        description: Path of the node's binary.
        type: path
      home:
        description: The node's home directory.
        type: path
      user:
        description: The account that the node runs as.
        type: str
      group:
        description: The group that the node runs as.
        type: str
      passphrase_file:
        description: Path of the file that contains the signer's passphrase.
        type: path
      jwt_file:
        description: Path of the file that contains the execution client's JWT secret.
        type: path
      signer_path:
        description: Path of C(signer.json), or of the directory that contains it.
        type: path
      db_path:
        description:
          - The node's data directory. This does not move the data. It only confirms a path outside the home directory
            that is set in a file that the service account can write.
        type: path
      rpc_address:
        description: RPC address of the node on this host, as C(host:port).
        type: str
  judge:
    description:
      - Whether to also check for problems that prevent a migration. If V(false), values that can only be read from the
        running node, or from a file that its settings refer to, are V(null).
    type: bool
    default: true
  material:
    description: Whether to return only RV(material), which contains secrets. Only use this in tasks with C(no_log).
    type: bool
    default: false
  probe:
    description: Set by the action plugin for its second call to the host. Do not set it yourself.
    type: dict
  config:
    description:
      - Whether to also return the member's configuration on disk, in an internal format. It contains secrets, so the
        task needs C(no_log). With it, O(material) is returned beside the profile.
    type: bool
    default: false
  setting_types:
    description: With O(config), whether to also list the settings in the C(--help) output of the binary.
    type: bool
    default: false
extends_documentation_fragment:
  - evnode.sequencer_ha._attributes.info
  - evnode.sequencer_ha._attributes.node
"""

EXAMPLES = r"""
- name: Read the sequencer's configuration
  evnode.sequencer_ha.sequencer_info:
    unit: ev-node
  register: found

- name: Read the source data for the members' configuration files
  evnode.sequencer_ha.sequencer_info:
    unit: ev-node
    material: true
  register: sealed
  no_log: true
"""

RETURN = r"""
addresses:
  description: The addresses of the host's interfaces, with their prefix lengths.
  returned: if O(material=false)
  type: list
  elements: str
settings:
  description: The type of each node setting, keyed by its dotted name, as listed in the help output of the binary.
  returned: for a single sequencer
  type: dict
sequencer:
  description:
    - The sequencer's profile. Secret values and the credentials in URLs are masked.
    - C(unit), C(active_state), C(enabled), C(user), C(group), C(working_directory), C(environment),
      C(environment_files), C(limit_nofile), C(timeout_stop_s), C(after), C(binary), C(binary_sha256),
      C(application_flags) and C(home) are read from the unit.
    - C(yaml_path), C(genesis_path), C(genesis_sha256), C(chain_id), C(db_path), C(passphrase_file), C(jwt_file),
      C(peer_id), C(ports), C(rpc_address), C(block_time_s), C(da_block_time_s), C(scrape_interval_s),
      C(longest_interval_s) (the longest interval between two blocks) and C(effective) (every setting with its C(value)
      and C(origin)), and the C(da_start_height) of the genesis, are read from the node's files.
    - C(start_s) is how long the commands that precede the node took at the last start. C(client_ports) lists the ports
      on which the application accepts transactions.
    - C(wrapper) is the script or supervisor that the unit starts instead of the node, if any. In that case, the profile
      uses the binary and arguments of the node itself, and C(wrapper_variables) lists the environment variables that
      are only set for the node.
    - C(namespaces), C(proposer_address) and C(node) (with C(height), C(age_s) and C(interval_s)) are read from the
      running node.
  returned: success
  type: dict
  contains:
    signer:
      description:
        - The signer, with C(type), C(path) (the key file), C(address) (of the key) and C(kms) (the node's reference to
          a key in a KMS).
      type: dict
    execution:
      description: The node's execution client, according to the node's flags. V(null) if the chain has none.
      type: dict
    mode:
      description:
        - One of V(single), V(follower), V(raft), V(unmanaged) (not yet managed by the collection) or V(absent) (no
          unit).
      type: str
    provisioned:
      description: Whether the collection created the whole unit, as it does on a joiner.
      type: bool
    membership:
      description: The Raft address of each member of this host's cluster, keyed by node ID. Empty outside a cluster.
      type: dict
    final:
      description: Whether this host is a cluster member and has the final configuration.
      type: bool
    round_trip_ms:
      description: The RTT from which the cluster's Raft timeouts were derived, in milliseconds. V(0) outside a cluster.
      type: float
    cluster:
      description: Number of the latest cluster that this host has been a member of. V(0) if there is none.
      type: int
    restart:
      description: The reason why this member needs a restart to apply its configuration. Empty if it does not.
      type: str
    problems:
      description: The problems that prevent a migration. Each has C(id), C(found) and C(remedy).
      type: list
      elements: dict
material:
  description: The source data for the members' configuration files. Contains secrets.
  returned: if O(material=true)
  type: dict
  contains:
    working_directory:
      description: The node's working directory if a script starts the node and the service account can choose it.
      type: str
    base:
      description: The current C(evnode.yaml), Base64-encoded.
      type: str
    arguments:
      description: The node's command-line arguments without the binary, as a Base64-encoded JSON list.
      type: str
    environment:
      description: The unit's secret environment variables, as C(NAME=value).
      type: list
      elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._adopt.record import read_phase
from ..module_utils._facts.client_path import list_installed
from ..module_utils._facts.config import may_run_binary, try_read
from ..module_utils._facts.discovery import probe, read
from ..module_utils._facts.find_client import search_client
from ..module_utils._facts.installed import read_installed_settings
from ..module_utils._member.halt import find_write_problem, read_halt
from ..module_utils._member.maintenance import read_maintenance
from ..module_utils._member.mode import list_member_units
from ..module_utils._records.removals import REMOVALS
from ..module_utils._system.errors import HaError, python_problem
from ..module_utils._system.ip_stack import interface_addresses
from ..module_utils._system.paths import CONFIG_DIR, STATE_DIR
from ..module_utils._system.tools import find_installable
from ..module_utils._system.trusted_path import join
from ..module_utils._upgrade.formats import FORMAT, read_format


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "unit": {"type": "str", "required": True},
            "overrides": {
                "type": "dict",
                "default": {},
                "options": {
                    "binary": {"type": "path"},
                    "home": {"type": "path"},
                    "user": {"type": "str"},
                    "group": {"type": "str"},
                    "passphrase_file": {"type": "path", "no_log": False},
                    "jwt_file": {"type": "path"},
                    "signer_path": {"type": "path"},
                    "db_path": {"type": "path"},
                    "rpc_address": {"type": "str"},
                },
            },
            "judge": {"type": "bool", "default": True},
            "material": {"type": "bool", "default": False},
            "probe": {"type": "dict"},
            "config": {"type": "bool", "default": False},
            "setting_types": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    if problem := python_problem():
        module.fail_json(msg=problem)
    parameters = module.params
    overrides = {name: value for name, value in parameters["overrides"].items() if value}
    try:
        if parameters["probe"] is not None:
            module.exit_json(changed=False, probed=probe(parameters["probe"]))
        if (number := read_format(parameters["unit"])) > FORMAT:
            module.exit_json(changed=False, newer_format=number)
        raw = read(parameters["unit"], CONFIG_DIR, overrides)
        runs_help = parameters["setting_types"] and may_run_binary(raw)
        config = try_read(parameters["unit"], setting_types=runs_help) if parameters["config"] else {}
        if parameters["config"]:
            config["client_path"] = list_installed(parameters["unit"])
            config["installed"] = read_installed_settings(parameters["unit"])
            config["execution_client"] = search_client(parameters["unit"], raw["arguments"])
            config["maintenance"] = read_maintenance(parameters["unit"])
            config["halt"] = read_halt(parameters["unit"])
            config["write_problem"] = find_write_problem(parameters["unit"])
            config["adoption"] = read_phase(STATE_DIR, parameters["unit"])
            removals = REMOVALS.find(join(STATE_DIR, parameters["unit"]))
            config["removals"] = removals and removals._asdict()
            config["installable"] = find_installable()
            config["member_units"] = list_member_units(CONFIG_DIR)
        module.exit_json(changed=False, raw=raw, addresses=interface_addresses(), **config)
    except HaError as exc:
        module.fail_json(msg=exc.message)


if __name__ == "__main__":
    main()
