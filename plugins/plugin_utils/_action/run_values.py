# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Values that roles need from the results of all members. The lookup ``run_value`` returns them."""

from __future__ import annotations

import typing as t

from ...module_utils._system.systemd import STOPPED_STATES
from ...module_utils._types.mode import Mode
from .._clients import rpc_address
from .._clients.balancer_plan import query_balancer
from .._clients.hosts import list_parts
from .._clients.path import lacks_haproxy
from .._config.dependencies import block_timeout_s
from .._config.timings import max_rtt_ms
from .._findings.typed_command import typed_command
from .._health.full_nodes import list_compose_hosts
from .._operations import rotation
from .._operations.copy_ports import list_source_endpoints
from .._operations.revert import rollout_changes, rollout_error
from .._operations.upgrade import binary_test_host
from .._plan.copy_stop import plan_seed_stop
from .._preflight import probed_ports
from .._preflight.tools import is_preview_limited, list_packages
from .._run.actions import ACTIONS
from .._run.backup_vault import Choice, read_choice
from .._run.chain import MemberFacts
from .._run.halt import is_chain_halted
from .._run.maintenance import in_maintenance
from .._run.registered import Result
from .._run.run import Run


def requested_action(run: Run) -> str:
    """Return the action among the tags of the command line, or an empty string. Several are refused later."""
    tags = run.variable("ansible_run_tags") or ()
    return next((action for action in ACTIONS if action in tags), "")


def peer_ids(run: Run) -> dict[str, str]:
    """Return the peer ID of each member, empty if it is unknown. Later stages create or read missing node keys."""
    known = dict(run.chain["peer_ids"])
    for variable in (Result.PROVISION_UNIT, Result.NODE_CONFIG_PEER):
        known.update(run.results.parts(variable, lambda each: each["peer_id"]))
    return known


def cluster_rtt_ms(run: Run) -> float:
    """Return the maximum RTT that this run measured, else the one recorded for the cluster, else 0."""
    measurements = [
        measurement
        for variable in (Result.PREFLIGHT_RTT, Result.NODE_CONFIG_RTT)
        for of_member in run.results.parts(variable, lambda each: each["rtt"]).values()
        for measurement in of_member
    ]
    profile = run.find_sequencer_profile()
    return max_rtt_ms(measurements, default=float(profile["round_trip_ms"] if profile else 0))


def has_config_inputs(run: Run) -> bool:
    """Return whether this run has already read everything from which the members' configuration is built."""
    return run.chain["state"] == "cluster" or (all(peer_ids(run).values()) and cluster_rtt_ms(run) > 0)


def joiners_without_data(run: Run) -> list[MemberFacts]:
    """Return the joiners that need a copy of the block store.

    A joiner becomes a full node only once its copy is complete, so a running one needs none. The operator stops a full
    node to have its block store replaced.
    """
    following = [
        name
        for name, profile in run.profiles.items()
        if profile["mode"] == Mode.FOLLOWER and profile["active_state"] not in STOPPED_STATES
    ]
    wanted = [name for name in run.chain["joining"] if name not in following]
    return [member for member in run.chain["cluster"]["members"] if member["name"] in wanted]


def unlinked_heights(run: Run) -> list[int]:
    """Return the heights at which a joiner's blocks have to be compared with the sequencer's."""
    blocks = run.results.parts(Result.DATA_SYNC_PROGRESS, lambda each: each["unlinked_blocks"])
    return sorted({int(height) for name in run.chain["joining"] for height in blocks.get(name, ())})


def restarted_controllers(run: Run) -> list[str]:
    """Return the members of a rolling restart on which Ansible itself is running."""
    runs_controller = run.results.parts(Result.LOCK_TAKEN, lambda each: each["runs_controller"])
    return [name for name in run.result(Result.RESTART_SCOPE)["selected"] if name in runs_controller]


def height_before_restart(run: Run) -> int:
    """Return the highest block that a member of a rolling restart had before it, 0 if none has responded."""
    statuses, selected = run.results.statuses(Result.RESTART_BEFORE), run.result(Result.RESTART_SCOPE)["selected"]
    return max((statuses[name]["height"] or 0 for name in selected if name in statuses), default=0)


def secret_warnings(run: Run) -> list[str]:
    return rotation.secret_warnings(run, Result.SECRETS_COMPARED)


VALUES: t.Mapping[str, t.Callable[[Run], object]] = {
    "action": requested_action,
    "actions": lambda _run: list(ACTIONS),
    "compose_hosts": list_compose_hosts,
    "commands": lambda _run: {
        "migrate": typed_command(),
        **{tag: typed_command(tag) for tag in ("preflight", "repair", "restart", "rollback", "status")},
    },
    "block_timeout_s": block_timeout_s,
    "is_halted": is_chain_halted,
    "has_secrets_choice": lambda run: read_choice(run) is not Choice.UNDECIDED,
    "in_maintenance": in_maintenance,
    "rollout_error": rollout_error,
    "rollout_changes": rollout_changes,
    "binary_test_host": binary_test_host,
    "client_parts": list_parts,
    "watch_port": lambda run: run.settings.get("evnode_watch_port"),
    "lacks_haproxy": lacks_haproxy,
    "wants_rpc_port": rpc_address.wants_rpc_port,
    "is_rpc_port_pending": rpc_address.is_rpc_port_pending,
    "guards_admin": rpc_address.guards_admin,
    "balancer_query": query_balancer,
    "packages": list_packages,
    "is_preview_limited": is_preview_limited,
    "copy_port": lambda run: run.settings.get("evnode_copy_port", run.host),
    "copy_source_endpoints": list_source_endpoints,
    "self_repair": lambda run: run.settings.get("evnode_self_repair"),
    "has_config_inputs": has_config_inputs,
    "max_rtt_ms": cluster_rtt_ms,
    "peer_ids": peer_ids,
    "preflight_ports": probed_ports.preflight_ports,
    "copy_endpoints": probed_ports.copy_endpoints,
    "listening_members": probed_ports.listening_members,
    "copy_stop": lambda run: plan_seed_stop(run)._asdict(),
    "joiners_without_data": joiners_without_data,
    "unlinked_heights": unlinked_heights,
    "restarted_controllers": restarted_controllers,
    "height_before_restart": height_before_restart,
    "jwt_rotation_order": rotation.jwt_rotation_order,
    "passphrase_rotation_hosts": rotation.passphrase_rotation_hosts,
    "is_rotation_reverted": rotation.is_rotation_reverted,
    "secret_warnings": secret_warnings,
}
