# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Declare every health finding. ``make docs`` generates the table in docs/reference/status.md from this file.

Each docstring ends a row of that table, and is the meaning in Markdown of the findings above it.
"""

from __future__ import annotations

import typing as t

from .._findings.finding import DEGRADED, DOWN, NOTICE, Finding
from .._findings.typed_command import typed_command

CHECK_JOURNAL = "Check the node's journal on that host."


class HealthRule(t.NamedTuple):
    """Call it to report a finding. The defaults are the first severity, and ``remedy`` or else to run ``playbook``."""

    id: str
    severities: tuple[str, ...]
    remedy: str
    playbook: str | None

    def __call__(
        self, member: str, message: str, remedy: str = "", *, severity: str = "", command: str | None = None
    ) -> Finding:
        remedy = remedy or self.remedy
        if not remedy and self.playbook:
            remedy, command = f"Run {typed_command(self.playbook)}", self.playbook
        return Finding(self.id, severity or self.severities[0], member, message, remedy, command=command)


BY_ID: dict[str, HealthRule] = {}


def _declare(identity: str, *severities: str, remedy: str = "", playbook: str | None = None) -> HealthRule:
    BY_ID[identity] = HealthRule(identity, severities, remedy, playbook)
    return BY_ID[identity]


SPLIT_BRAIN = _declare("split-brain", DOWN)
"""Two nodes sign blocks of this chain. [Stop one immediately](../troubleshoot/outage.md)"""
FORK = _declare("fork", DOWN, DEGRADED)
"""Members have [different histories](../troubleshoot/fork.md#fork), or may have. Only degraded if a single sequencer's
full nodes differ from it"""
NO_QUORUM = _declare("no-quorum", DOWN)
NO_LEADER = _declare(
    "no-leader",
    DOWN,
    remedy="Check that the members reach each other on the Raft port. See docs/troubleshoot/outage.md#no-leader",
)
"""Too few members run, or they have elected no leader"""
NO_BLOCK = _declare("no-block", DOWN)
"""The leader or single sequencer runs, but produces no blocks"""
PRODUCTION_PAUSED = _declare("production-paused", DOWN)
"""It waits for the DA layer at its [pending limit](../operate/data-availability.md#pending-limit)"""
BLOCK_IN_FUTURE = _declare("block-in-future", DOWN)
"""The newest block's time is ahead of the clocks, and no block follows it"""
WRONG_UNIT = _declare("wrong-unit", DOWN)
"""No host has the unit in `evnode_service`, but they are members under another unit name"""
BLOCKS_STRANDED = _declare("blocks-stranded", DOWN)
"""The Raft logs have two or more
[blocks that no member's store has](../troubleshoot/outage.md#blocks-missing-from-every-store)"""
SEQUENCER_STOPPED = _declare("sequencer-stopped", DOWN)
"""There is no cluster, and the single sequencer is not running"""
PRODUCTION_UNKNOWN = _declare("production-unknown", DOWN, DEGRADED)
"""No running node could be queried. Only degraded for a sequencer that is not in a unit yet"""
UNREACHABLE = _declare("unreachable", DEGRADED, NOTICE)
MEMBER_STOPPED = _declare("member-stopped", DEGRADED)
MEMBER_SILENT = _declare("member-silent", DEGRADED)
RAFT_SILENT = _declare("raft-silent", DEGRADED, remedy=CHECK_JOURNAL)
CANNOT_START = _declare("cannot-start", DEGRADED)
"""A [member is down](../troubleshoot/outage.md#member-down)"""
STATE_LOST = _declare("state-lost", DEGRADED)
"""A member's [Raft state is missing or an older copy](../troubleshoot/outage.md#raft-state-lost), so its unit does not
start the node"""
CANNOT_RESTART = _declare("cannot-restart", DEGRADED)
NOT_ENABLED = _declare("not-enabled", DEGRADED)
TOOL_MISSING = _declare("tool-missing", DEGRADED)
"""A running member [would not start again](../operate/status.md#fault-tolerance), or lacks a tool"""
RESTART_UNCHECKED = _declare("restart-unchecked", NOTICE, playbook="status")
"""That could not be checked"""
SLOW_DISK = _declare(
    "slow-disk",
    DEGRADED,
    NOTICE,
    remedy="Check the load and I/O limits of the disks with its Raft directory and block store, or use faster disks.",
)
"""A node spends most of its time in flushes. Only a notice if they are [fast enough for a
failover](../operate/failover.md#a-slow-disk)"""
PATH_MTU = _declare(
    "path-mtu",
    DEGRADED,
    remedy="Allow ICMP 'fragmentation needed' between these hosts, or lower their interfaces' MTU to that of the path.",
)
"""Small packets arrive at another member, but full-size ones are dropped"""
RAFT_TIMINGS = _declare("raft-timings", DEGRADED)
"""The RTT between two members has grown beyond what their Raft timeouts allow"""
CLOCK_OFFSET = _declare("clock-offset", DEGRADED, NOTICE, remedy="Synchronize the clocks with NTP.")
"""The members' clocks differ by more than half the block time. A notice from a tenth"""
CLOCK_UNSYNCHRONIZED = _declare("clock-unsynchronized", NOTICE, remedy="Check its NTP client.")
"""A member's clock is not synchronized, while that of another is"""
HALTED = _declare("halted", DOWN)
"""An operator has [halted the chain](../operate/halt.md)"""
PARTLY_HALTED = _declare("partly-halted", DEGRADED)
"""A halt was interrupted, or a member missed its end. That member cannot start after a stop"""
MAINTENANCE = _declare("maintenance", DEGRADED)
"""A member is [stopped for maintenance](../operate/upgrade.md#maintenance)"""
NO_SUDO = _declare("no-sudo", DEGRADED, NOTICE)
"""Ansible cannot become root on a host, so its state is unknown"""
ADDRESS_CHANGED = _declare("address-changed", DEGRADED)
"""A member's host [no longer has its address](../operate/members.md#change-a-members-address) in the cluster"""
DISK_FULL = _declare("disk-full", DEGRADED, NOTICE)
"""A [disk](../operate/monitoring.md#disk-space) of the node, its execution client or the services has under 2 GiB and
under 5 % free, or Ansible has no space to run a module"""
MEMORY_LOW = _declare("memory-low", NOTICE)
"""A member's node is [short of memory](../operate/self-repair.md#memory)"""
PRUNING_TOO_SHORT = _declare("pruning-too-short", DEGRADED)
"""The members [keep too few blocks](../migrate/large-chains.md#blocks-to-keep), so a restart can fail"""
ABANDONED_BLOCK = _declare("abandoned-block", DEGRADED, DOWN, NOTICE)
"""A former leader's execution client has a [block that the cluster has replaced](../migrate/evm.md#abandoned-block).
Down on a single sequencer, notice on a full node"""
EXECUTION_REPLAYING = _declare("execution-replaying", DEGRADED, remedy="Wait, and do not restart it.")
"""A node is replaying blocks to its execution client, as after a power loss. Wait for it"""
CRASH_LOOP = _declare("crash-loop", DEGRADED)
"""A member's node has [crashed three or more times in a row](../troubleshoot/outage.md#crash-loop)"""
FOLLOWER_LAGS = _declare("follower-lags", DEGRADED)
EXECUTION_BEHIND = _declare("execution-behind", DEGRADED, NOTICE, remedy="Check the client's unit and journal.")
EXECUTION_SILENT = _declare("execution-silent", DEGRADED, NOTICE, remedy=EXECUTION_BEHIND.remedy)
"""A node or its execution client is too far behind to be [in sync](../start/glossary.md#in-sync), or the client does
not respond"""
RAFT_LOG_BEHIND = _declare("raft-log-behind", DEGRADED)
"""A member lacks Raft log entries, so it does not count towards the quorum, even if it has every block. This is normal
for up to 10 s after its start"""
NOT_IN_INVENTORY = _declare("not-in-inventory", DEGRADED)
NOT_JOINED = _declare("not-joined", DEGRADED, playbook="repair")
"""A Raft member is missing from the inventory, or its host is not configured for the cluster"""
INVENTORY_MISMATCH = _declare("inventory-mismatch", DEGRADED)
"""The inventory gives a host [another member's name](../operate/members.md#host-names-and-addresses), or another node
ID or address than it has in the cluster"""
PRODUCER_UNKNOWN = _declare(
    "producer-unknown",
    DEGRADED,
    remedy="Check that the inventory lists every member, and that all of them are reachable.",
)
"""New blocks arrive, but their producer could not be queried"""
SECOND_NODE = _declare("second-node", DEGRADED, NOTICE)
"""A process that may sign blocks [runs outside the unit](../design/handover.md#detection), and its role or chain is
unknown. Only a notice if it cannot read the signing key"""
SECOND_HISTORY = _declare("second-history", DEGRADED, NOTICE)
"""A member has an [orphaned block](../troubleshoot/fork.md#orphaned-block). Only a notice if all have it"""
RAFT_FIREWALL = _declare("raft-firewall", DEGRADED)
RAFT_ACCOUNTS = _declare("raft-accounts", DEGRADED)
STORE_LINK = _declare("store-link", DEGRADED)
DEAD_CONNECTIONS = _declare("dead-connections", DEGRADED)
GUARD = _declare("guard", DEGRADED)
GUARD_RAFT_LOG = _declare("guard-raft-log", DEGRADED)
GUARD_MARGIN = _declare("guard-margin", DEGRADED)
STORE_FLUSH = _declare("store-flush", DEGRADED)
WATCH = _declare("watch", DEGRADED)
DRAIN = _declare("drain", DEGRADED)
RECORDS = _declare("records", DEGRADED)
SERVICE_DUTIES = _declare("service-duties", DEGRADED)
PROTECTIONS_UNKNOWN = _declare("protections-unknown", DEGRADED)
"""A [protection is missing](../operate/status.md#missing-protections), or could not be checked"""
CLIENT_PROXY = _declare("client-proxy", DEGRADED, playbook="repair")
EXECUTION_PEERS = _declare("execution-peers", DEGRADED)
CLIENT_PATH_UNKNOWN = _declare("client-path-unknown", DEGRADED, playbook="status")
"""Transactions may not [reach the leader](../migrate/clients.md), or that could not be checked"""
CLIENT_PORT_NOT_ROUTED = _declare("client-port-not-routed", DEGRADED, NOTICE)
"""The proxy is wanted, but a port on loopback [is not named](../migrate/clients.md#tls-in-front-of-every-member) or not
intercepted yet. A notice if `evnode_proxy_ports` lists only other ports"""
CLIENT_PROXY_OUTDATED = _declare("client-proxy-outdated", NOTICE, playbook="repair")
"""The proxy is an outdated one, which programs on a member bypass"""
CLIENT_PROXY_EXPOSED = _declare("client-proxy-exposed", NOTICE, playbook="repair")
"""The proxy serves HAProxy's CLI to local accounts, or admits a key that they could read"""
RPC_PORT_EXPOSES_ADMIN = _declare("rpc-port-exposes-admin", DEGRADED)
"""The RPC port is open, and an execution client [serves the `admin` API](../migrate/clients.md#the-admin-api)"""
RPC_PORT_CLOSED = _declare("rpc-port-closed", DEGRADED)
"""A member's proxy has not opened the [RPC port](../migrate/clients.md#the-rpc-port) that the inventory asks for"""
CLIENTS_UNANSWERED = _declare("clients-unanswered", DEGRADED)
"""A member's application, or the leader's through a proxy, [gives no answer](../design/clients.md#service-probe)"""
PORT_CLOSED = _declare(
    "port-closed",
    DEGRADED,
    remedy="Open it between all members, in every firewall. See docs/start/requirements.md#ports.",
)
"""A member cannot connect to a [port that it needs](../start/requirements.md#ports) of another one. For the proxy's
ports, see `client-proxy`"""
NOT_INSTALLED = _declare("not-installed", DEGRADED, playbook="repair")
"""The client proxy, self-repair or the watch port is wanted but absent"""
MIGRATION_UNFINISHED = _declare("migration-unfinished", DEGRADED, playbook="repair")
"""A migration has ended after its cutover, without the stage `finalize`"""
CLIENTS_NOT_ROUTED = _declare("clients-not-routed", DEGRADED, NOTICE)
"""There is neither peering nor a port that the proxy may intercept. With `evnode_client_proxy: false`, only a notice at
the end of a migration"""
NO_CLIENT_ADDRESS = _declare("no-client-address", NOTICE)
"""Only in a plan and a migration: the execution clients listen on loopback, so
[clients cannot connect to a member](../migrate/clients.md#the-rpc-port)"""
FULL_NODE_ONE_PEER = _declare("full-node-one-peer", NOTICE)
FULL_NODE_PEERS_UNREAD = _declare("full-node-peers-unread", NOTICE)
"""A [full node outside the cluster](../migrate/full-nodes.md) has only one member as its peer, or that could not be
checked"""
PEER_MISSING = _declare("peer-missing", DEGRADED)
"""Only in `adopt` and its undo: a P2P peer [has not reconnected](../migrate/docker.md#other-containers)"""
DA_NOT_PUBLISHING = _declare("da-not-publishing", DEGRADED)
DA_UNREAD = _declare("da-unread", DEGRADED)
"""[Nothing is published](../operate/data-availability.md#nothing-is-published) to the DA layer, or that is unknown"""
DA_UNREACHABLE = _declare("da-unreachable", DEGRADED)
DA_TOKEN_REJECTED = _declare("da-token-rejected", DEGRADED)
DA_READ_ONLY = _declare("da-read-only", DEGRADED)
DA_UNFUNDED = _declare("da-unfunded", DEGRADED)
DA_CANNOT_SUBMIT = _declare("da-cannot-submit", DEGRADED)
"""A member could not publish as the leader"""
DA_HISTORY_LOST = _declare("da-history-lost", DEGRADED)
"""A member's DA node [lacks blocks](../operate/data-availability.md#lost-history) that the member has read from it"""
DA_INCLUDED_BEHIND = _declare("da-included-behind", DEGRADED, NOTICE)
"""A member's [DA-included height](../operate/data-availability.md#frozen-included-height) is frozen. Only a notice
unless the member prunes blocks"""
DA_CATCHING_UP = _declare("da-catching-up", NOTICE)
"""That height is far behind, but rises, or the follower may still be reading the gap of a
[long halt](../operate/halt.md)"""
INVENTORY_OUTDATED = _declare("inventory-outdated", NOTICE)
"""A rollback has [chosen another sequencer host](../migrate/rollback.md#roll-back-to-another-member)"""
HOSTS_RENAMED = _declare("hosts-renamed", NOTICE, playbook="repair")
"""Hosts have [new inventory names](../operate/members.md#host-names-and-addresses), which their services do not use
yet"""
UNKNOWN_SETTING = _declare("unknown-setting", NOTICE, remedy="Correct its name, or remove it.")
"""An `evnode_*` variable is not a setting"""
DA_START_HEIGHT_SET = _declare("da-start-height-set", NOTICE)
"""`da.start_height` is [no longer needed](../operate/data-availability.md#retention)"""
CONFIG_OUTDATED = _declare("config-outdated", DEGRADED, playbook="restart")
"""A member lacks changes from the inventory while others are up to date, for example because it was down"""
CONFIG_NOT_APPLIED = _declare("config-not-applied", NOTICE, playbook="restart")
CONFIG_DRIFT = _declare("config-drift", NOTICE)
CONFIG_INVALID = _declare("config-invalid", NOTICE)
CONFIG_UNREAD = _declare("config-unread", NOTICE)
"""Only in `status`: the inventory has [changes](../operate/configuration.md) that no member has yet, a member was
edited manually, an override is invalid, or a member could not be compared"""
BACKUP_JOBS = _declare("backup-jobs", NOTICE)
"""[Backup jobs need a change](../operate/backup.md#existing-backup-jobs): after a rollback, or if `data` is a link"""
CHAIN_RULES_DIFFER = _declare("chain-rules-differ", DEGRADED)
CHAIN_RULES_UNKNOWN = _declare("chain-rules-unknown", DEGRADED, playbook="status")
"""An execution client has loaded [other chain rules](../operate/upgrade.md#hard-fork) than the rest, or that could not
be checked"""
BINARY_DIFFERS = _declare("binary-differs", NOTICE)
EXECUTION_VERSION_DIFFERS = _declare("execution-version-differs", NOTICE)
"""The members have different node binaries, or their execution clients run different binaries"""
RUN_ACTIVE = _declare("run-active", NOTICE)
STALE_RUN_LOCK = _declare("stale-run-lock", NOTICE, remedy="If it was interrupted, run its playbook again.")
UNFINISHED_CHANGE = _declare("unfinished-change", NOTICE)
"""Another run holds the [run lock](../troubleshoot/failed-run.md#run-lock), or has left it, a rotation or an upgrade
behind"""
RESTART_PENDING = _declare("restart-pending", NOTICE, playbook="restart")
"""A node or an execution client still runs with its previous binary, settings or chain file. Run
[`restart`](../operate/upgrade.md)"""
NO_UNIT = _declare("no-unit", NOTICE)
OLD_MEMBER = _declare("old-member", NOTICE)
FULL_NODE_SILENT = _declare("full-node-silent", NOTICE, remedy=CHECK_JOURNAL)
"""The sequencer runs [outside of systemd](../migrate/docker.md), or a host that is not a member has a problem"""
