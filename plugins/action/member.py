# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ..module_utils._member.member import addresses_of
from ..module_utils._node.flags import mask_environment
from ..module_utils._node.host_address import rewrite_for_host
from ..module_utils._system.errors import HaError
from ..plugin_utils._action.member_action import MemberAction
from ..plugin_utils._action.remote import member_options
from ..plugin_utils._action.run_values import cluster_rtt_ms, peer_ids
from ..plugin_utils._config import sources
from ..plugin_utils._config.file_set import Options, build_file_set, pack_request
from ..plugin_utils._config.original import has_own_unit
from ..plugin_utils._run.client_unit import find_client_unit
from ..plugin_utils._run.run import Run

_NEED_SECRET_CONFIG = ("prepared", "installed", "inspected", "sealed", "readmitted", "data_moved")
_INSTALL_SERVICES = ("inspected", "services_installed")
_NEED_CLIENT = (*_INSTALL_SERVICES, "installed", "guarded", "leadership_transferred")


class ActionModule(MemberAction):
    """Also the action of the modules that meta/runtime.yml redirects here."""

    @staticmethod
    def secret_options(run: Run, state: str) -> dict[str, t.Any]:
        if state in _NEED_SECRET_CONFIG:
            sources.refuse_untrusted_config(run)
        cluster, secret_config = run.chain["cluster"], sources.find_secret_config(run)
        variables = (secret_config.get("environment") if secret_config else None) or []
        is_first = run.host == run.sequencer and not run.sequencer_profile["provisioned"]
        options: dict[str, t.Any] = {
            "role": "sequencer" if is_first else "joiner",
            "environment": list(rewrite_for_host(variables, *addresses_of(run.host, cluster["members"]))),
        }
        if state in ("installed", "inspected"):
            options.update(_from_original(run, run.host))
        if state in _NEED_CLIENT and (client := _execution_client(run)):
            options["client"] = client
        if state in (*_INSTALL_SERVICES, "guarded"):
            options["intake_ports"] = run.settings.get("evnode_intake_ports", run.host)
        if state in _INSTALL_SERVICES and run.settings.get("evnode_self_repair"):
            options["self_repair"] = True
        if state == "inspected":
            final = Options(cluster, peer_ids(run), cluster_rtt_ms(run), "final", ["follower", "raft"])
            on_disk = sources.configs_of(run)[run.host]
            options["files"] = pack_request({"files": build_file_set(run, final, on_disk).files, "based_on": on_disk})
            options["run_key"] = run.variable("discovery_run_key")
        return options


def _execution_client(run: Run) -> dict[str, str] | None:
    unit = find_client_unit(run, run.host)
    url = run.chain["execution_rpc"].get(run.host) if unit else None
    return {"unit": unit, "url": url} if unit and url else None


def _from_original(run: Run, name: str) -> dict[str, t.Any]:
    """Return the options for a member's unit that must not depend on which host is in evnode_sequencer."""
    configs = sources.cluster_configs(run)
    if not configs:
        return {}
    options: dict[str, t.Any] = {}
    if name in configs and has_own_unit(configs[name]):
        options["role"] = "sequencer"  # a joiner's unit would replace the operator's
    try:
        original = sources.original_of(run)
    except HaError:
        return options  # the check of the configuration has reported it
    options["environment"] = list(rewrite_for_host(original.environment, original.address, run.addresses[name]))
    options["profile"] = {**member_options(run)["profile"], "environment": mask_environment(original.environment)}
    return options
