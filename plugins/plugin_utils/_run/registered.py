# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables that tasks register and that Python reads."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator

from ...module_utils._types.host_facts import NewClient
from .._findings.finding import CheckTable
from . import decision_results as decisions
from . import module_results as modules
from .chain import ChainFacts, SequencerChoice

_T_co = t.TypeVar("_T_co", covariant=True)


class Variable(t.Generic[_T_co]):
    """A registered variable, with the type of its result. ``value`` is its name in tasks."""

    def __init__(self, value: str) -> None:
        self.value = value
        self.name = value.upper()


class _Variables(type):
    """Makes a class iterable like an enum, whose members could not differ in type."""

    def __iter__(cls) -> Iterator[Variable[object]]:
        return (each for each in vars(cls).values() if isinstance(each, Variable))


class Result(metaclass=_Variables):
    """A missing variable reads as a task that has not run, so a unit test checks that a task registers each one."""

    ADOPT_CONNECTED = Variable[modules.AdoptResult]("adopt_connected")
    BACKUP_INSPECTED = Variable[modules.HaltResult]("backup_inspected")
    CLIENTS_INSPECTED = Variable[modules.ClientPathResult]("clients_inspected")
    CLIENTS_PROBED = Variable[modules.ClientPathResult]("clients_probed")
    CLIENTS_READ = Variable[modules.ClientPathResult]("clients_read")
    DATA_SYNC_LISTENER = Variable[modules.ListenerResult]("data_sync_listener")
    DATA_SYNC_PROBED = Variable[modules.RttInfo]("data_sync_probed")
    DATA_SYNC_PROGRESS = Variable[modules.ProgressResult]("data_sync_progress")
    DISCOVERY_CHAIN = Variable[ChainFacts]("discovery_chain")
    DISCOVERY_REFERENCE = Variable[SequencerChoice]("discovery_reference")
    DISCOVERY_REQUEST = Variable[decisions.Request]("discovery_request")
    DISCOVERY_SELF = Variable[modules.SequencerInfo]("discovery_self")
    DRILL_AFTER = Variable[modules.NodeStatusInfo]("drill_after")
    DRILL_CLIENTS = Variable[modules.NodeStatusInfo]("drill_clients")
    DRILL_DA_STATUS = Variable[modules.NodeStatusInfo]("drill_da_status")
    DRILL_SUBMISSION = Variable[modules.DaInfo]("drill_submission")
    FULL_NODES_INSPECTED = Variable[modules.ComposeResult]("full_nodes_inspected")
    FULL_NODES_PEERED = Variable[modules.ComposeResult]("full_nodes_peered")
    HALT_BLOCKED = Variable[modules.HaltResult]("halt_blocked")
    HALT_SOFTWARE = Variable[modules.HaltResult]("halt_software")
    HALT_STOPPED = Variable[modules.HaltResult]("halt_stopped")
    HANDOVER_RESULT = Variable[modules.ReceiptResult]("handover_result")
    LOAD_BALANCER_CHECKED = Variable[modules.LoadBalancerInfo]("load_balancer_checked")
    LOAD_BALANCER_KEPT = Variable[modules.TaskResult]("load_balancer_kept")
    LOAD_BALANCER_READ = Variable[modules.LoadBalancerInfo]("load_balancer_read")
    LOAD_BALANCER_RELOADED = Variable[modules.TaskResult]("load_balancer_reloaded")
    LOAD_BALANCER_REPORT = Variable[decisions.BalancerReport]("load_balancer_report")
    LOAD_BALANCER_STARTED = Variable[modules.TaskResult]("load_balancer_started")
    LOAD_BALANCER_TESTED = Variable[modules.LoadBalancerInfo]("load_balancer_tested")
    LOAD_BALANCER_WRITTEN = Variable[modules.TaskResult]("load_balancer_written")
    LOCK_TAKEN = Variable[modules.LockResult]("lock_taken")
    NODE_CONFIG_CHECKED = Variable[decisions.ConfigCheck]("node_config_checked")
    NODE_CONFIG_PEER = Variable[modules.PeerIdResult]("node_config_peer")
    NODE_CONFIG_REREAD = Variable[modules.ConfigResult]("node_config_reread")
    NODE_CONFIG_RTT = Variable[modules.RttInfo]("node_config_rtt")
    NODE_CONFIG_WRITTEN = Variable[modules.MemberConfigResult]("node_config_written")
    PACKAGES_INSTALLED = Variable[modules.TaskResult]("packages_installed")
    PACKAGES_RETRIED = Variable[modules.TaskResult]("packages_retried")
    PLAN_MEMBER = Variable[modules.InspectionResult]("plan_member")
    PREFLIGHT_DA = Variable[modules.DaInfo]("preflight_da")
    PREFLIGHT_HOST = Variable[modules.HostInfo]("preflight_host")
    PREFLIGHT_LISTENER = Variable[modules.ListenerResult]("preflight_listener")
    PREFLIGHT_RESULT = Variable[CheckTable]("preflight_result")
    PREFLIGHT_RTT = Variable[modules.RttInfo]("preflight_rtt")
    PROVISION_CLIENT = Variable[NewClient]("provision_client")
    PROVISION_CLIENT_SOURCE = Variable[modules.ClientSourceResult]("provision_client_source")
    PROVISION_MATERIAL = Variable[modules.SequencerInfo]("provision_material")
    PROVISION_UNIT = Variable[modules.PeerIdResult]("provision_unit")
    RAFT_PORTS_READ = Variable[modules.FirewallResult]("raft_ports_read")
    REBUILD_CLIENT_COMPARED = Variable[modules.BinaryResult]("rebuild_client_compared")
    REBUILD_VERIFIED = Variable[CheckTable]("rebuild_verified")
    RECOVERY_OUTAGE = Variable[modules.OutageInfo]("recovery_outage")
    RECOVERY_PLAN = Variable[decisions.OutageRecovery]("recovery_plan")
    RECOVERY_RECORDED = Variable[modules.OutageInfo]("recovery_recorded")
    RECOVERY_STOPPED = Variable[modules.OutageInfo]("recovery_stopped")
    RESTART_AFTER = Variable[modules.NodeStatusInfo]("restart_after")
    RESTART_BEFORE = Variable[modules.NodeStatusInfo]("restart_before")
    RESTART_BINARY_HISTORY = Variable[modules.BinaryResult]("restart_binary_history")
    RESTART_CHAIN = Variable[decisions.ChainPlan]("restart_chain")
    RESTART_CHAIN_COMPARED = Variable[modules.ChainFileResult]("restart_chain_compared")
    RESTART_CHAIN_EXPORTED = Variable[modules.ChainFileResult]("restart_chain_exported")
    RESTART_CHAIN_GATE = Variable[modules.TaskResult]("restart_chain_gate")
    RESTART_CLIENT_COMPARED = Variable[modules.BinaryResult]("restart_client_compared")
    RESTART_CLIENT_UPGRADE = Variable[decisions.ClientUpgradePlan]("restart_client_upgrade")
    RESTART_COMPARED = Variable[modules.BinaryResult]("restart_compared")
    RESTART_EXAMINED = Variable[modules.RestartResult]("restart_examined")
    RESTART_GATE = Variable[modules.TaskResult]("restart_gate")
    RESTART_GUARDED = Variable[modules.BinaryResult]("restart_guarded")
    RESTART_JOINED = Variable[modules.RestartResult]("restart_joined")
    RESTART_LED = Variable[modules.TaskResult]("restart_led")
    RESTART_MISSING_RULES = Variable[decisions.Transfer]("restart_missing_rules")
    RESTART_ORDERED = Variable[decisions.RestartOrder]("restart_ordered")
    RESTART_PREVIEW = Variable[modules.MemberConfigResult]("restart_preview")
    RESTART_RESTORED = Variable[modules.RestartResult]("restart_restored")
    RESTART_REVERT = Variable[decisions.Revert]("restart_revert")
    RESTART_SCOPE = Variable[decisions.RestartScope]("restart_scope")
    RESTART_SHORTENED = Variable[modules.RestartResult]("restart_shortened")
    RESTART_TRANSFERRED = Variable[modules.RestartResult]("restart_transferred")
    RESTART_UPGRADE = Variable[decisions.UpgradePlan]("restart_upgrade")
    RESTORE_CHECKED = Variable[modules.RestoreResult]("restore_checked")
    RESTORE_SURVEY = Variable[modules.RestoreResult]("restore_survey")
    ROLLBACK_ADVANCED = Variable[modules.TaskResult]("rollback_advanced")
    ROLLBACK_CHECK = Variable[decisions.RollbackCheck]("rollback_check")
    ROLLBACK_DA = Variable[modules.DaInfo]("rollback_da")
    ROLLBACK_FOLLOWING = Variable[modules.TaskResult]("rollback_following")
    ROLLBACK_INCLUDED = Variable[modules.DaInfo]("rollback_included")
    ROLLBACK_OUTCOME = Variable[modules.TaskResult]("rollback_outcome")
    ROLLBACK_REPAIR = Variable[decisions.DaRepair]("rollback_repair")
    ROLLBACK_RESTARTED = Variable[modules.TaskResult]("rollback_restarted")
    ROLLBACK_STATUS = Variable[modules.NodeStatusInfo]("rollback_status")
    ROLLBACK_SYNCED = Variable[modules.ProgressResult]("rollback_synced")
    ROTATE_JWT_CHECK = Variable[modules.RotationResult]("rotate_jwt_check")
    ROTATE_PASSPHRASE_CHECK = Variable[modules.RotationResult]("rotate_passphrase_check")
    ROTATE_RECHECKED = Variable[modules.RotationResult]("rotate_rechecked")
    ROTATE_STATUS = Variable[modules.NodeStatusInfo]("rotate_status")
    SECRETS_COMPARED = Variable[modules.RotationResult]("secrets_compared")
    SECRETS_READ = Variable[modules.SecretFilesResult]("secrets_read")
    VERIFICATION_CURRENT = Variable[modules.NodeStatusInfo]("verification_current")
    VERIFICATION_DA = Variable[modules.NodeStatusInfo]("verification_da")
    VERIFICATION_DA_ACCESS = Variable[modules.DaInfo]("verification_da_access")
    VERIFICATION_HEALTH = Variable[modules.NodeStatusInfo]("verification_health")
    VERIFICATION_REFERENCE = Variable[modules.NodeStatusInfo]("verification_reference")
    VERIFICATION_SAMPLE = Variable[modules.ForkInfo]("verification_sample")
    VERIFICATION_STATUS = Variable[modules.NodeStatusInfo]("verification_status")
