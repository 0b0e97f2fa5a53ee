# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that ``evnode_service`` names the unit whose node produces the blocks.

If it does not, the facts that were read through that unit are not the sequencer's, and a node outside of the unit may
be the chain's only sequencer. Preflight then reports only that, and all other checks of the sequencer are skipped.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils._facts import origin
from ...module_utils._types.mode import Mode
from ...module_utils._types.strays import Stray
from .._findings.finding import BLOCK, RULES, Finding, declare_rule
from .._findings.typed_command import typed_command
from .._health.strays import describe_process, possible_producers
from .._run.running_nodes import is_aggregator, value
from .evidence import Evidence
from .sequencer_home import RESTORED_HOME
from .sequencer_problems import findings_of
from .sequencer_unit import NOT_EVNODE, UNIT_INACTIVE

_EXPECTED = "the unit whose node produces the chain's blocks"
_STEPS = "See docs/reference/checks.md#no-unit"
_ADOPT = (
    f"leave the node running, and move it into a unit with {typed_command('adopt')} (downtime: one block time plus 1 s)"
)
_BY_HAND = (
    "leave the node running until you have written a unit for it. The only containers that adoption supports "
    "are those of the system-wide Docker daemon"
)
_REMEDIES = {
    origin.SUPERVISOR: "remove the node from the configuration of {manager}, start the same command in a terminal or "
    f"tmux, and run {typed_command('adopt')} to move it into a unit",
    origin.USER_UNIT: "leave the node running, and recreate its unit in /etc/systemd/system with a User= line",
}
"""By how the node was started, if the general remedy is not enough."""


NO_UNIT = declare_rule(
    "no-unit",
    BLOCK,
    why="The node that produces blocks does not run in a systemd system unit. The members' units are derived from "
    "the sequencer's, so it needs one first. If `evnode_service` is not the unit that produces blocks, preflight "
    "reports only one of `no-unit`, `unit-missing`, `not-evnode` and `unit-inactive`, and skips all checks that "
    "compare with the sequencer.",
    evidence="every node process on the host with its parents, cgroup and terminal, and `docker inspect` or `podman "
    "inspect` (limited to 10 s and 1 MiB of output).",
    remedy=f"leave the node running, and move it into a systemd unit with {typed_command('adopt')}",
    steps="""
    The check result and `status` show how the node was started. Before you stop the node, make sure that nothing
    restarts it, because two nodes with the same key can double-sign. Check the following:

    * Container: its restart policy, `docker compose up`, or the unit shown in the check result.
    * Terminal or login session: the person who started it.
    * tmux, screen or zellij: a restart loop in the script that runs there.
    * supervisord, pm2, runit, s6, monit, circus, daemontools, god, cron or at: its configuration, which can restart the
      node immediately or at boot.
    * systemd user unit: `systemctl --user`.
    * Unsupervised process: the script that started it.

    Leave the node running, and [move it into a unit](../migrate/docker.md) with `adopt`. The downtime is a few
    seconds. If the node runs under a supervisor, first remove it from the supervisor's configuration and start the same
    command in a terminal. If `adopt` does not support your setup, move the node manually:

    1. Copy the binary (`/proc/<pid>/exe`), create a service account, and write a unit with the node's command line.
       Every path and address in it must exist on the host itself.
    2. Prevent the old node from restarting (`docker update --restart=no <container>`), and stop it with enough time for
       a clean shutdown (`docker stop --time 30 <container>`).
    3. Move its home directory, change the owner to the service account, and start the unit. Block production continues
       with the next block. Never copy the home directory: two block stores can lead to double-signing.""",
)


SEQUENCER_OUTDATED = declare_rule(
    "sequencer-outdated",
    BLOCK,
    why="The host in `evnode_sequencer` runs with state from before a cluster that still exists, for example after a "
    "VM snapshot was restored. Its node double-signs heights that the cluster has already produced. In this state, "
    "no command removes the members from their cluster.",
    evidence="the mode and the latest cluster number on every host.",
    remedy="stop the node's unit on this host immediately, then follow docs/operate/backup.md#restored-hosts",
)


def check_producer(evidence: Evidence) -> Iterator[Finding]:
    """Yield one result if the unit runs no node, or one with state from before the current cluster."""
    outdated = evidence.options["outdated"]
    if outdated and not evidence.options["unread"]:  # an unreachable host has a check of its own
        finding, remedy = outdated["finding"], outdated["remedy"]
        yield SEQUENCER_OUTDATED(
            evidence.sequencers[0], "the newest state of the chain", finding, remedy[:1].lower() + remedy[1:]
        )
        return
    problems = {finding.id: finding for finding in findings_of(evidence.sequencer)}
    if restored := problems.get("restored-home"):
        yield RESTORED_HOME(evidence.sequencers[0], "a sequencer's own home", restored.found, restored.remedy)
        return
    cause = next((problems[name] for name in ("unit-missing", "not-evnode", "unit-inactive") if name in problems), None)
    if cause is None or evidence.migrated or not evidence.sequencers:
        return
    name, unit_state = evidence.sequencers[0], cause.found
    chain_id = evidence.chain_id
    nodes = [
        node
        for node in (possible_producers(evidence.sequencer_host) if evidence.sequencer_host else [])
        if not (chain_id and node["chain_id"]) or node["chain_id"] == chain_id
    ]
    supervised = [unit.removesuffix(".service") for unit in map(_system_unit, nodes) if unit]
    issue = RULES[cause.id]
    if len(supervised) == 1:
        unit_state += f", but a node is running in {supervised[0]}.service"
        yield issue(name, _EXPECTED, unit_state, f"set evnode_service: {supervised[0]}")
    elif supervised:
        unit_state += f", but nodes are running in {', '.join(supervised)}"
        yield issue(name, _EXPECTED, unit_state, "set evnode_service to the unit that produces blocks")
    elif nodes:
        processes = ", ".join(describe_process(node) for node in nodes)
        start = nodes[0]["origin"] or {}
        container = start.get("container") or {"engine": "docker", "engine_user": None}
        is_adoptable = container["engine"] == "docker" and not container["engine_user"]
        remedy = _REMEDIES.get(str(start.get("kind")), _ADOPT if is_adoptable else _BY_HAND)
        remedy = remedy.format(manager=start.get("manager"))
        yield NO_UNIT(name, _EXPECTED, f"{unit_state}, but a node is running {processes}", f"{remedy}. {_STEPS}")
    elif other_hosts := _on_other_hosts(evidence, by_unit=issue != NOT_EVNODE):
        unit_state += f". No node is running on this host, but one may be running on {', '.join(other_hosts)}"
        remedy = "put the host that produces blocks in evnode_sequencer, and leave its node running"
        yield issue(name, _EXPECTED, unit_state, remedy)
    elif issue != UNIT_INACTIVE:
        remedy = "set evnode_service to the name of the sequencer's unit, and start that unit if it is stopped"
        yield issue(name, _EXPECTED, f"{unit_state}. No node is running on this host", remedy)


SECOND_SEQUENCER = declare_rule(
    "second-sequencer",
    BLOCK,
    why="Another host runs a sequencer of this chain, for example because it was cloned from the sequencer's disk. "
    "Both sign different blocks at the same heights.",
    evidence="the state, settings and genesis of the unit on every host.",
    message="SPLIT BRAIN: this host also runs {found}",
    remedy="check that your clients and full nodes do not follow this host. Stop and disable its unit immediately. "
    "Then remove the unit, and move the node's home directory away, because its blocks are not part of the chain",
)


def check_second_sequencers(evidence: Evidence) -> Iterator[Finding]:
    """Check that no joiner produces blocks while the host in evnode_sequencer runs its node."""
    chain_id = evidence.chain_id
    is_active = evidence.sequencer and evidence.sequencer["active_state"] == "active"
    if not is_active or evidence.options["outdated"] or not chain_id:
        return
    for name, profile in evidence.options["profiles"].items():
        is_alone = profile["mode"] in (Mode.SINGLE, Mode.UNMANAGED) and profile["active_state"] == "active"
        if name not in evidence.sequencers and is_alone and is_aggregator(profile) and profile["chain_id"] == chain_id:
            yield SECOND_SEQUENCER(
                name, "one sequencer", f"a single sequencer of {chain_id}, in {profile['unit']}.service"
            )


NODE_KEY_REPLACED = declare_rule(
    "node-key-replaced",
    BLOCK,
    why="New members connect to the sequencer using the peer id of its key file, but the running node has a "
    "different peer id.",
    evidence="the node's RPC response and `config/node_key.json`.",
    remedy="restore the previous node_key.json, or restart the sequencer{downtime}",
)
STORE_ELSEWHERE = declare_rule(
    "store-elsewhere",
    BLOCK,
    why="The running node does not use the block store that is configured, so as a member it would start with a "
    "different one.",
    evidence="the node's open files, compared with `db_path`.",
    remedy="set db_path to the block store that the node uses, or restart the sequencer{downtime} to apply the "
    "configured value",
)
P2P_ELSEWHERE = declare_rule(
    "p2p-elsewhere",
    BLOCK,
    why="Nothing listens on the configured P2P port, so new members could not sync from the sequencer.",
    evidence="`p2p.listen_address`, and the listening sockets.",
    remedy="set p2p.listen_address to the address that the node uses, or restart the sequencer{downtime} to apply "
    "the configured value",
)


def check_running_config(evidence: Evidence) -> Iterator[Finding]:
    """Check that the running node uses the node key, block store and P2P port of its present configuration."""
    name = evidence.sequencers[0] if evidence.sequencers else ""
    host, profile = evidence.sequencer_host, evidence.sequencer
    if evidence.migrated or not host or not host["unit_pid"]:
        return
    running_peer_id, key_file_peer_id = host.get("running_peer_id"), profile["peer_id"] if profile else None
    if running_peer_id and key_file_peer_id and running_peer_id != key_file_peer_id:
        peer_ids = f"The running node has peer id {running_peer_id}, but its key file is for {key_file_peer_id}"
        yield NODE_KEY_REPLACED(name, "the key file that the node was started with", peer_ids)
    if host["store_open"] is False:
        open_files = f"The running node has no open files in its configured block store, {evidence.db_path}"
        yield STORE_ELSEWHERE(name, "a node that runs on the store of its settings", open_files)
    port = str(evidence.node_port("p2p"))
    # The facts of a host list TCP ports only.
    if host["listening"].get(port) is False and "/udp/" not in str(value(profile, "p2p.listen_address")):
        not_listening = f"Nothing listens on port {port}, the sequencer's configured P2P port"
        yield P2P_ELSEWHERE(name, "a node on the P2P port of its settings", not_listening)


def _system_unit(node: Stray) -> str | None:
    """Return the system unit that runs a node, itself or below a script; None for any other node."""
    start = node["origin"] or {}
    if node["runs_as"] == "unit":
        return str(node["started_by"])
    return str(start["unit"]) if start.get("kind") == origin.UNIT else None


def _on_other_hosts(evidence: Evidence, *, by_unit: bool) -> list[str]:
    """Return the joiners that run a node.

    ``by_unit``: also those with an active unit of the sequencer's name that this collection did not install.
    """
    return [
        name
        for name, host in evidence.answering.items()
        if name not in evidence.sequencers
        and (possible_producers(host) or (by_unit and host["unit_active"] and host["mode"] in (None, Mode.UNMANAGED)))
    ]
