# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that ``evnode_service`` names the unit whose node makes the blocks.

If it does not, the facts that were read through that unit are not the sequencer's, and a node outside of the unit may
be the chain's only sequencer. The result is then a single verdict, and all other checks of the sequencer are skipped.
"""

from __future__ import annotations

import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin

from .._model.verdicts import BLOCK, Verdict, rule
from .._node_config.problems import NOT_EVNODE, UNIT_INACTIVE, rule_of
from .evidence import value

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .._model.strays import Beside, Stray
    from .evidence import Evidence

_EXPECTED = "the unit whose node makes the chain's blocks"
_STEPS = "docs/reference/checks.md#no-unit has the steps"
_ADOPT = (
    "move it into a unit with --tags adopt (no block for one block time and a second), and leave it running until then"
)
_BY_HAND = "leave it running until its unit is prepared: --tags adopt moves containers of the system's Docker only"
_REMEDIES = {
    origin.SUPERVISOR: "take it out of the configuration of {manager}, start the same command in a terminal or tmux, "
    "and move it into a unit with --tags adopt",
    origin.USER_UNIT: "leave it running, and write that unit again in /etc/systemd/system, with User=",
}
"""By how the node was started, where the general remedy is not enough."""


NO_UNIT = rule("no-unit", BLOCK)("""
    The node that makes the blocks runs in no systemd unit of the system. Members are made from such a unit, so the
    sequencer needs one first. Where `evnode_service` does not name the unit whose node makes the blocks, this,
    `unit-missing`, `not-evnode` or `unit-inactive` is the only verdict about it, and all checks that compare with the
    sequencer are skipped. Evidence: every node process of the host with its parents, its cgroup and its terminal, and
    `docker inspect` or `podman inspect`, which have 10 s to answer and may write 1 MiB.

    The verdict and `--tags status` say how the node was started. Before the node is stopped, keep that from starting
    it again, because two nodes with one key can sign one height twice:

    * a container: its restart policy, `docker compose up`, or the unit that the verdict names
    * a terminal or a login: whoever typed the command
    * tmux, screen or zellij: a loop in the script that runs there
    * supervisord, pm2, runit, s6, monit, circus, daemontools, god, cron or at: that program, at once or at boot
    * a unit of a user's own systemd: `systemctl --user`
    * a process that nothing supervises: the script that left it behind

    Leave the node running, and [move it into a unit](../migrate/docker.md) with `--tags adopt`. The downtime is a few
    seconds. Take a node under a supervisor out of the supervisor's configuration first, and start the same command in
    a terminal. These are the steps by hand, where the tag is refused:

    1. Copy the program (`/proc/<pid>/exe`), create an account, and write a unit with the node's command line. Every
       path and address in it has to exist on the host itself.
    2. Keep the old node from starting again (`docker update --restart=no <container>`), and stop it with enough time to
       end cleanly (`docker stop --time 30 <container>`).
    3. Move its home, give it to the account, and start the unit. The chain goes on with the next block. Never copy the
       home: two stores can sign one height twice.""")


SEQUENCER_OUTDATED = rule("sequencer-outdated", BLOCK)("""
    The host in `evnode_sequencer` runs a state from before a cluster that lives on, for example after a snapshot of the
    machine was restored. Its node makes blocks at heights that the cluster has made. No command takes the members out
    of their cluster then. Evidence: the mode and the number of the newest cluster on every host.""")


def producer(evidence: Evidence) -> Iterator[Verdict]:
    """Yield one verdict if the unit runs no node, or one of before a living cluster; nothing otherwise."""
    if evidence.options.get("outdated"):
        outdated, _stop, remedy = str(evidence.options["outdated"]).partition(" Stop its unit")
        yield SEQUENCER_OUTDATED(
            evidence.sequencers[0], "the newest state of the chain", outdated, f"stop its unit{remedy}"
        )
        return
    problems = {str(problem["id"]): problem for problem in evidence.sequencer.get("problems") or []}
    cause = next((problems[name] for name in ("unit_missing", "not_evnode", "unit_inactive") if name in problems), None)
    if cause is None or evidence.migrated or not evidence.sequencers:
        return
    name, unit_state = evidence.sequencers[0], str(cause["found"])
    chain_id = evidence.sequencer.get("chain_id")
    nodes = [
        node
        for node in makers_of_blocks(evidence.hosts.get(name) or {})
        if not (chain_id and node["chain_id"]) or node["chain_id"] == chain_id
    ]
    supervised = [unit.removesuffix(".service") for unit in map(_system_unit, nodes) if unit]
    issue = rule_of(cause)
    if len(supervised) == 1:
        unit_state += f"; a node runs in {supervised[0]}.service"
        yield issue(name, _EXPECTED, unit_state, f"set evnode_service: {supervised[0]}")
    elif supervised:
        unit_state += f"; nodes run in {', '.join(supervised)}"
        yield issue(name, _EXPECTED, unit_state, "set evnode_service to the one that makes the blocks")
    elif nodes:
        processes = ", ".join(running_as(node) for node in nodes)
        start = nodes[0].get("origin") or {}
        container = start.get("container") or {"engine": "docker", "engine_user": None}
        is_adoptable = container["engine"] == "docker" and not container["engine_user"]
        remedy = _REMEDIES.get(str(start.get("kind")), _ADOPT if is_adoptable else _BY_HAND)
        remedy = remedy.format(manager=start.get("manager"))
        yield NO_UNIT(name, _EXPECTED, f"{unit_state}; a node runs {processes}", f"{remedy}. {_STEPS}")
    elif other_hosts := _on_other_hosts(evidence, by_unit=issue != NOT_EVNODE):
        unit_state += f", and no node runs on this host; one may run on {', '.join(other_hosts)}"
        remedy = "put the host that makes the blocks into evnode_sequencer; leave its node running"
        yield issue(name, _EXPECTED, unit_state, remedy)
    elif issue != UNIT_INACTIVE:
        remedy = "set evnode_service to the name of the sequencer's unit, and start that unit if it is stopped"
        yield issue(name, _EXPECTED, f"{unit_state}, and no node runs on this host", remedy)


NODE_KEY_REPLACED = rule("node-key-replaced", BLOCK)("""
    Joiners connect to the sequencer by the peer id of its key file, and the running node has another one. Evidence: the
    node's answer and `config/node_key.json`. Remedy: put its old node_key.json back, or restart the sequencer""")
STORE_ELSEWHERE = rule("store-elsewhere", BLOCK)("""
    The running node does not use the store that its settings name, so a member would start on another one.
    Evidence: the files that the node has open, compared with `db_path`.""")
P2P_ELSEWHERE = rule("p2p-elsewhere", BLOCK)("""
    Nothing listens on the configured P2P port, so joiners could not fetch the chain. Evidence:
    `p2p.listen_address`.""")


def places(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the running node uses the node key, store and P2P port of its present configuration."""
    name = evidence.sequencers[0] if evidence.sequencers else ""
    host, profile = evidence.answering.get(name, {}), evidence.sequencer
    if evidence.migrated or not host.get("unit_pid"):
        return
    remedy = "correct that setting, or restart the sequencer if it is to be used"
    running_peer_id, key_file_peer_id = host.get("running_peer_id"), profile.get("peer_id")
    if running_peer_id and key_file_peer_id and running_peer_id != key_file_peer_id:
        peer_ids = f"the running node has the peer id {running_peer_id}, its key file that of {key_file_peer_id}"
        yield NODE_KEY_REPLACED(name, "the key file that the node was started with", peer_ids)
    if host.get("store_open") is False:
        open_files = f"it has no file open in {profile.get('db_path')}"
        yield STORE_ELSEWHERE(name, "a node that runs on the store of its settings", open_files, remedy)
    port = str((profile.get("ports") or {}).get("p2p"))
    # The facts of a host list TCP ports only.
    if (host.get("listening") or {}).get(port) is False and "/udp/" not in str(value(profile, "p2p.listen_address")):
        yield P2P_ELSEWHERE(name, "a node on the P2P port of its settings", f"nothing listens on port {port}", remedy)


def makers_of_blocks(host: Beside) -> list[Stray]:
    """Return the nodes outside of the unit that may make blocks, which excludes full nodes."""
    return [node for node in host.get("strays") or [] if node["aggregator"] is not False]


def _system_unit(node: Stray) -> str | None:
    """Return the system unit that runs a node, itself or below a script; None for any other node."""
    start = node.get("origin") or {}
    if node["runs_as"] == "unit":
        return str(node["started_by"])
    return str(start["unit"]) if start.get("kind") == origin.UNIT else None


def running_as(node: Stray) -> str:
    """Describe how a node runs that is in no unit, and which process it is."""
    known = node.get("origin")
    start = origin.described(known) if known else f"in {node['started_by']}"
    return f"{start} (process {node['pid']}, {node['program']})"


def _on_other_hosts(evidence: Evidence, *, by_unit: bool) -> list[str]:
    """Return the joiners that run a node.

    ``by_unit``: also those with an active unit of the sequencer's name that this collection did not install.
    """
    return [
        name
        for name, host in evidence.answering.items()
        if name not in evidence.sequencers
        and (
            makers_of_blocks(host) or (by_unit and host.get("unit_active") and host.get("mode") in (None, "unmanaged"))
        )
    ]
