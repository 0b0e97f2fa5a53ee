# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the hosts: system, access, disks, ports and clocks."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils._types.host_facts import HostFacts
from ...module_utils._types.mode import Mode
from .._config.raft_log import default_trailing_logs, estimate_raft_log
from .._config.timings import TimingError
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._health.clocks import ERROR_PARTS, find_offsets
from .._run.results import UnreadableHost
from .evidence import Evidence, size, write_limit_ms
from .platform import missing_features
from .tools import missing_tools

# Reading the facts takes about a second on a small host, with four other hosts at the same time.
_MAX_TASK_S = 8.0
_NO_SUDO = re.compile(r"sudo|become|privilege escalation|not in the sudoers|password is required", re.IGNORECASE)
_UNKNOWN_PROMPT = "waiting for privilege escalation prompt"
_GIB = 1 << 30
_MAX_SWAPPED = 256 << 20
_MIN_SYSTEMD = 240
# Older versions cannot run a command as root in a transient unit of another user.
_MIN_SYSTEMD_FOR_COPY = 244
_MIN_FREE_BYTES = 256 << 20
# The block store, the Raft log and the records of a run are a few dozen files, and the block store adds some every
# hour.
_MIN_INODES = 1000


NO_SUDO = declare_rule(
    "no-sudo",
    BLOCK,
    why="Installing units, accounts and key files requires root.",
    evidence="the first task that uses `become`.",
    message="Ansible could not become root: {found}",
    remedy="give the login user passwordless sudo, or pass --ask-become-pass",
)
NO_SYSTEMD = declare_rule(
    "no-systemd",
    BLOCK,
    why="A leader that loses its lease exits by design, and relies on systemd to restart it.",
    evidence="`systemctl --version`.",
    message="This host does not run systemd. Members need {expected} to supervise the node",
    remedy="use a host that runs systemd",
)
SYSTEMD_TOO_OLD = declare_rule(
    "systemd-too-old",
    BLOCK,
    why=f"The handover units need systemd {_MIN_SYSTEMD}, and the units that copy a block store need systemd "
    f"{_MIN_SYSTEMD_FOR_COPY}.",
    evidence="`systemctl --version`.",
    message="This host has {found}, but {expected} is required",
    remedy=f"upgrade the host. With systemd {_MIN_SYSTEMD} or newer you can set evnode_seed: follow instead",
)
SYSTEMD = declare_rule("systemd", OK, why="The host's systemd is new enough.")
PYTHON = declare_rule("python", OK, why="The host's Python is new enough.")
OTHER_ARCHITECTURE = declare_rule(
    "other-architecture",
    BLOCK,
    why="All members run a copy of the sequencer's binary.",
    evidence="`uname -m` on each host.",
    message="This host is {found}, so it cannot run the binary of the sequencer, which is {expected}",
    remedy="use a host with the same CPU architecture as the sequencer",
)
NO_NETWORK_NAMESPACE = declare_rule(
    "no-network-namespace",
    BLOCK,
    why="Before the cutover, each member writes the cluster membership to its Raft log. A second node process does "
    "this in an isolated network namespace, where nothing can connect to it.",
    evidence="an attempt to create such a namespace.",
    message="Root cannot create a network namespace, which is needed to write the cluster membership to the Raft "
    "log: {found}",
    remedy="allow root to create network namespaces. A member cannot run in a container or under a security policy "
    "that forbids this",
)
NETWORK_FILE_SYSTEM = declare_rule(
    "network-file-system",
    BLOCK,
    why="The block store's lock and the Raft log need a local disk. On NFS or CIFS, two nodes can open the same "
    "block store, and acknowledged writes may not be on disk.",
    evidence="the file system types of the block store and the Raft directory.",
    message="The block store's lock and the Raft log need {expected}, but it is on {found}",
    remedy="move the directory to a local disk",
)
REBOOT_PENDING = declare_rule(
    "reboot-pending",
    WARN,
    why="Automatic upgrades may reboot the host during the migration.",
    evidence="`/run/reboot-required`, which Debian and Ubuntu create.",
    message="A package upgrade is waiting for a reboot of this host",
    remedy="reboot the host before the migration, and disable automatic reboots until the migration is complete",
)


def check_platform(evidence: Evidence) -> Iterator[Finding]:
    """Check that a member can run on the host's system."""
    origin = evidence.sequencer_host
    for name, host in evidence.answering.items():
        if host["root"] is False:
            remedy = "give the login user sudo access, and run the play with become"
            yield NO_SUDO(name, "root by become", "tasks run as an unprivileged user", remedy)
        version, minimum = host["systemd_version"], _MIN_SYSTEMD_FOR_COPY if evidence.seed_source else _MIN_SYSTEMD
        if version is None:
            yield NO_SYSTEMD(name, f"systemd {minimum} or newer", "none")
        elif int(version) < minimum:
            remedy = (
                "upgrade the host" if int(version) < _MIN_SYSTEMD else "upgrade the host, or set evnode_seed: follow"
            )
            yield SYSTEMD_TOO_OLD(name, f"systemd {minimum} or newer", f"systemd {version}", remedy)
        else:
            yield SYSTEMD(name, f"systemd {minimum} or newer", f"systemd {version}")
        yield PYTHON(name, "Python 3.9 or newer", str(host["python"]))
        if origin and origin["architecture"] and host["architecture"] != origin["architecture"]:
            yield OTHER_ARCHITECTURE(name, str(origin["architecture"]), str(host["architecture"]))
        if host.get("isolation_problem"):
            expected = "permission to create a network namespace"
            yield NO_NETWORK_NAMESPACE(name, expected, str(host["isolation_problem"]))
        yield from missing_tools(evidence, name)
        yield from missing_features(evidence, name)
        yield from _check_memory(evidence, name, host, origin)
        yield from _check_system(name, host, origin)
        for path, kind in host["fstypes"].items():
            if str(kind).startswith(("nfs", "cifs", "smb", "fuse.sshfs")):
                yield NETWORK_FILE_SYSTEM(name, f"{path} on a local file system", str(kind))
        yield from _check_mounts(evidence, name, host)
        if host["reboot_pending"]:
            yield REBOOT_PENDING(name, "no reboot due", "an upgrade waits for one")


SLOW_DISK = declare_rule(
    "slow-disk",
    BLOCK,
    why="A member writes each vote and each block to disk before it replies, and the sender times out after "
    "`raft.send_timeout`.",
    evidence="up to 100 writes of 4 KiB with `fdatasync` on the disk of the Raft directory, for at most 0.5 s. All "
    "but one must take less than half of `raft.send_timeout`.",
    remedy="put the Raft directory on a faster disk, or increase raft.send_timeout in evnode_config_overrides",
)
DISK_SPEED = declare_rule("disk-speed", OK, why="The disk of the Raft log is fast enough for the Raft timeouts.")


def check_disk_speed(evidence: Evidence) -> Iterator[Finding]:
    """Check that the disk of the Raft log is fast enough.

    A member writes each vote and each block to disk before it replies, and the sender waits for a limited time.
    """
    try:
        limit_ms = write_limit_ms(evidence)
    except TimingError:
        return  # the check ``network.check_links`` reports it
    expected = f"a write on the disk of the Raft log within {limit_ms:g} ms (all but one of 100)"
    times = {name: host["sync_ms"] for name, host in evidence.answering.items() if host["sync_ms"] is not None}
    slow = {name: time for name, time in times.items() if time > limit_ms}
    if slow:
        latencies = ", ".join(f"{time:g} ms" for time in slow.values())
        message = f"The disk of the Raft log is too slow. A write takes {latencies}, and the limit is {limit_ms:g} ms"
        yield SLOW_DISK(", ".join(slow), expected, latencies, message=message)
    for name, time in times.items():
        if name not in slow:
            yield DISK_SPEED(name, expected, f"{time:g} ms")


SWAPPING = declare_rule(
    "swapping",
    WARN,
    why="A leader that waits for swapped-out memory misses its heartbeats, loses its lease and exits.",
    evidence=f"more than {size(_MAX_SWAPPED)} of swap in use, according to `/proc/meminfo`.",
    message="This host has {found}. A leader that waits for swap can lose its lease and exit",
    remedy="free up memory, or disable swap",
)
AUTOMATIC_UPGRADES = declare_rule(
    "automatic-upgrades",
    WARN,
    why="An automatic upgrade may restart the node or reboot the host.",
    evidence="an active `apt-daily-upgrade.timer` with unattended-upgrades installed, or an active timer of "
    "dnf-automatic or transactional-update.",
    message="Automatic upgrades are enabled ({found}), and may restart the node or reboot the host",
    remedy="stop these timers with systemctl, and start them again when the migration is complete",
)
SELINUX = declare_rule(
    "selinux",
    WARN,
    why="SELinux is enforcing on this host but not on the sequencer, so it is unknown whether the policy allows "
    "systemd to run the binary and the node to write to its Raft directory.",
    evidence="`/sys/fs/selinux/enforce` on each host.",
    message="SELinux is enforcing on this host but not on the sequencer, so the node is untested under its policy",
    remedy="label the node's home, the Raft directory and the binary so that systemd can run the node and the node "
    "can write its data",
)


def _check_system(name: str, host: HostFacts, origin: HostFacts | None) -> Iterator[Finding]:
    swapped = host["memory"]["swapped"] or 0
    if swapped > _MAX_SWAPPED:
        yield SWAPPING(name, "almost nothing swapped out", f"{size(swapped)} swapped out")
    if host["upgrades"]:
        yield AUTOMATIC_UPGRADES(name, "no automatic upgrades", ", ".join(host["upgrades"]))
    if host["selinux"] and not (origin and origin["selinux"]):
        yield SELINUX(name, "no SELinux, like the sequencer", "SELinux enforces its policy")


READ_ONLY = declare_rule(
    "read-only",
    BLOCK,
    why="A migration that cannot write all of its files fails partway. If the kernel remounted a file system "
    "read-only, the disk has errors.",
    evidence="the mounts of the node's home, the block store, the Raft directory, the collection's own directories, "
    "`/etc/systemd/system`, and the binary's directory if it is not installed yet.",
    message="The file system is mounted read-only at {found}",
    remedy="remount it read-write. If the kernel made it read-only, check the disk for errors first",
)
NO_EXEC = declare_rule(
    "no-exec",
    BLOCK,
    why="The node's binary cannot be executed from a `noexec` mount.",
    evidence="the mount that holds, or will hold, the binary.",
    remedy="remount it without noexec, or change the sequencer's unit to run the binary from another file system",
)
FEW_INODES = declare_rule(
    "few-inodes",
    BLOCK,
    why="Without free inodes no file can be created, regardless of free space.",
    evidence=f"fewer than {_MIN_INODES} free inodes on the file system of the block store. File systems without a "
    "fixed inode count, such as Btrfs, always pass.",
    remedy="delete files, or use a file system with more inodes",
)


def _check_mounts(evidence: Evidence, name: str, host: HostFacts) -> Iterator[Finding]:
    read_only_paths = host["read_only"]
    if read_only_paths:
        yield READ_ONLY(name, "a file system to write to", ", ".join(read_only_paths))
    if host["no_exec"]:
        binary = (evidence.sequencer["binary"] if evidence.sequencer else None) or "the binary"
        message = f"The file system for {binary} is mounted noexec, so the node cannot be started"
        yield NO_EXEC(name, f"{binary} on a file system that allows execution", "mounted noexec", message=message)
    inodes = host["free_inodes"]
    if inodes is not None and inodes < _MIN_INODES:
        expected = f"{_MIN_INODES} free inodes at {evidence.db_path}"
        message = f"The run needs {expected}, but the file system has only {inodes}"
        yield FEW_INODES(name, expected, str(inodes), message=message)


MEMORY_FULL = declare_rule(
    "memory-full",
    BLOCK,
    why="A new member needs as much memory as the sequencer's node, both during the initial sync and afterwards.",
    evidence="available memory on the new member plus what its own node uses, compared with `RssAnon` of the "
    "sequencer's node.",
    remedy="free up memory, or use a larger host. Otherwise the kernel would kill the node",
)
LITTLE_MEMORY = declare_rule(
    "little-memory",
    WARN,
    why="Any member can become the leader.",
    evidence="`MemTotal` is less than half of the sequencer's.",
    remedy="give this host about as much memory as the sequencer, because any member can become the leader",
)


def _check_memory(evidence: Evidence, name: str, host: HostFacts, origin: HostFacts | None) -> Iterator[Finding]:
    if origin is None:
        return
    memory, needed = host["memory"], origin["memory"]["node"]
    if needed and memory["available"] is not None and name in evidence.joiners and not evidence.complete:
        free = memory["available"] + (memory["node"] or 0)
        if free < needed:
            message = f"Only {size(free)} of memory is available, and the sequencer's node uses {size(needed)}"
            yield MEMORY_FULL(name, f"{size(needed)} of available memory", size(free), message=message)
    member_total, sequencer_total = memory["total"], origin["memory"]["total"]
    if member_total and sequencer_total and member_total < sequencer_total / 2:
        total, wanted = size(member_total), size(sequencer_total)
        message = f"This host has {total} of memory, less than half of the sequencer's {wanted}"
        yield LITTLE_MEMORY(name, f"about {wanted} like the sequencer", total, message=message)


PORT_FREE = declare_rule("port-free", OK, why="The member can listen on its port.")
PORT_TAKEN = declare_rule(
    "port-taken",
    BLOCK,
    why="The member needs this port, either now or later: successive clusters of a chain alternate between two "
    "ports, so both are reserved even if nothing listens on one of them.",
    evidence="the listening sockets and their processes, and the configurations of other chains in `/etc/evnode-ha`.",
    remedy="move the other process to a different port. For a Raft or handover port before the migration, you can "
    "instead set evnode_raft_port so that it and the next port are free on all members",
)


def check_ports(evidence: Evidence) -> Iterator[Finding]:
    """Check that the ports of a member are free, or used by its own node."""
    p2p = evidence.node_port("p2p")
    ports = {"Raft": evidence.options["raft_port"], "handover": evidence.options["handover_port"], "P2P": p2p}
    for name, host in evidence.answering.items():
        listening, listeners = host["listening"], host["listeners"]
        chains = _ports_of_other_chains(evidence, name)
        for purpose, port in ports.items():
            if port in chains:
                yield _port_taken(evidence, name, purpose, port, f"the chain of {chains[port]} uses it")
                continue
            if port is None or str(port) not in listening:
                continue
            owner = str(listeners.get(str(port), "an unknown process"))
            pid = owner.rpartition("[")[2].rstrip("]")
            by_unit = pid == str(host["unit_pid"])
            is_member = evidence.migrated or host["mode"] == Mode.RAFT
            # A handover process may still wait for a lost host. The next handover stops it.
            by_handover = pid == str(host["handover_pid"])
            if not listening[str(port)] or by_handover or (by_unit and (purpose == "P2P" or is_member)):
                yield PORT_FREE(name, f"{purpose} port {port} for the member", "it is")
            elif pid not in _reported_nodes(evidence, host) and not (by_unit and port in _ports_of_node(evidence)):
                yield _port_taken(evidence, name, purpose, port, f"{owner} listens on it")


def _port_taken(evidence: Evidence, name: str, purpose: str, port: int, owner: str) -> Finding:
    if purpose == "P2P":
        remedy = "move that process to a different port. Members use the same P2P port as the sequencer"
    elif evidence.migrated:
        remedy = "move that process to a different port. This chain alternates between its Raft and handover ports"
    else:
        remedy = "set evnode_raft_port so that it and the next port are free on all members"
        free = _free_raft_port(evidence)
        remedy += f", {free} for example" if free else ""
    message = f"The {purpose} port {port} is not available: {owner}"
    return PORT_TAKEN(name, f"{purpose} port {port} free", owner, remedy, message=message)


def _ports_of_other_chains(evidence: Evidence, name: str) -> dict[int, str]:
    """Return the Raft ports of other chains on this host, with their units."""
    unit = evidence.sequencer["unit"] if evidence.sequencer else None
    return {
        int(entry["port"]): str(entry["unit"])
        for entry in evidence.ports.get(name) or []
        if entry["state"] == "taken" and entry.get("unit") and unit and entry["unit"] != unit
    }


def _free_raft_port(evidence: Evidence) -> int | None:
    """Return a port that is free on all members, as is the next one. None if the hosts have listed no ports."""
    entries = [entry for answers in evidence.ports.values() for entry in answers or [] if entry["state"] == "taken"]
    first = min(filter(None, (evidence.options["raft_port"], evidence.options["handover_port"])))
    taken = {int(entry["port"]) for entry in entries} | _ports_of_node(evidence)
    candidates = range(first + 1, min(first + 97, 65535)) if entries else ()
    return next((port for port in candidates if not taken & {port, port + 1}), None)


def _reported_nodes(evidence: Evidence, host: HostFacts) -> set[str]:
    """Return the processes that ``joiners.check_stray_nodes`` reports with a better remedy."""
    chain_id = evidence.chain_id
    return {
        str(node["pid"])
        for node in host["strays"] or []
        if node["aggregator"] is not False and (not chain_id or node["chain_id"] in (None, chain_id))
    }


def _ports_of_node(evidence: Evidence) -> set[int]:
    """Return the sequencer's P2P and RPC ports; the checks of its settings report one that is also a Raft port."""
    return {port for port in (evidence.node_port("p2p"), evidence.node_port("rpc")) if port is not None}


DISK_FULL = declare_rule(
    "disk-full",
    BLOCK,
    why="A full disk stops a node in the middle of a write.",
    evidence="the space available to unprivileged users on the file system of the block store. Every member needs "
    "256 MiB. A new member without blocks also needs the allocated size of the sequencer's block store. The source "
    "of a copy needs space for a checkpoint: as much as was written to the block store in the last hour, or nothing "
    "if the file system supports reflinks.",
    message="Not enough disk space. The run needs {expected}, but only {found} is available",
    remedy="free up disk space, or use a larger disk",
)
DISK_SMALL = declare_rule(
    "disk-small",
    WARN,
    why="After the migration, the free space would be less than the size of the block store, or less than 1 GiB, "
    "once the Raft log has its full size. By default, that log keeps 7,700 or more whole blocks on every member.",
    evidence="the same as for `disk-full`, and the size of the sequencer's latest blocks.",
    message="Disk space is enough for the migration, but leaves little room for growth: {found} is available, and "
    "{expected} is recommended",
    remedy="plan for a larger disk, or lower raft.trailing_logs in evnode_config_overrides",
)
DISK = declare_rule("disk", OK, why="The disk has enough space for the block store.")


def check_disk_space(evidence: Evidence) -> Iterator[Finding]:
    """Check that the disks have room for what a migration writes."""
    origin = evidence.sequencer_host
    store = (origin["store_bytes"] if origin else None) or 0
    path = evidence.db_path
    options, overrides = evidence.options, evidence.options["overrides"]
    trailing_logs = default_trailing_logs(options["state"], evidence.sequencer, options["profiles"].values(), overrides)
    # The log of a running cluster is already on the disk.
    raft_log = 0 if evidence.complete else estimate_raft_log(evidence.sequencer, overrides, trailing_logs).size_bytes
    for name, host in evidence.answering.items():
        joins = name not in evidence.sequencers and not host["home_has_blocks"] and not evidence.complete
        # A joiner writes at least the present size of the block store. The chain grows meanwhile.
        needed = _MIN_FREE_BYTES + (store if joins else 0)
        if name == evidence.seed_source and not evidence.complete:
            needed += int(host["checkpoint_bytes"] or 0)
        free = host["free_bytes"]
        if free is None:
            continue
        raft_free = host["raft_free_bytes"]
        shared_raft_log = raft_log if raft_free is None else 0
        ample = needed + max(store, _GIB) + shared_raft_log
        if free < needed:
            yield DISK_FULL(name, f"{size(needed)} free at {path}", size(free))
        elif free < ample:
            share = f" (including {size(shared_raft_log)} for the Raft log)" if shared_raft_log else ""
            yield DISK_SMALL(name, f"{size(ample)} free at {path}{share}", size(free))
        elif raft_free is not None and raft_free < raft_log + _MIN_FREE_BYTES:
            expected = f"{size(raft_log + _MIN_FREE_BYTES)} free at {evidence.options['raft_dir']} for the Raft log"
            yield DISK_SMALL(name, expected, size(raft_free))
        else:
            yield DISK(name, f"{size(needed)} free at {path}", size(free))


REACHABLE = declare_rule("reachable", OK, why="The facts of the host could be read.")
PYTHON_TOO_OLD = declare_rule(
    "python-too-old",
    BLOCK,
    why="The collection's modules need Python 3.9 or newer on the members.",
    evidence="the interpreter that Ansible uses on the host.",
    message="Ansible uses {found} on this host, but {expected} is required",
    remedy="install a newer Python, and point ansible_python_interpreter to it",
)
UNREACHABLE = declare_rule(
    "unreachable",
    BLOCK,
    why="A member that is unreachable could not be set up, and would be missing from the quorum.",
    evidence="Ansible's SSH connection.",
    remedy="check ansible_host, SSH access and the network, then run preflight again. If the host is lost for good, "
    "see docs/operate/members.md#replace-a-lost-host",
)
HOST_UNREAD = declare_rule(
    "host-unread",
    BLOCK,
    why="The host cannot be checked without its facts.",
    evidence="the error message of the failed task.",
    message="Gathering facts from this host failed: {found}",
    remedy="fix the reported error, then run preflight again",
)


def check_reachable(evidence: Evidence) -> Iterator[Finding]:
    """Check that the facts of every host were read, and name the cause if they were not."""
    for member in evidence.members:
        name = str(member["name"])
        host = evidence.hosts[name]
        if not isinstance(host, UnreadableHost):
            yield REACHABLE(name, "facts of the host", "read")
            continue
        reason = host.reason
        if _UNKNOWN_PROMPT in reason:
            # Ansible reports such a host as unreachable.
            remedy = (
                "set ansible_become_exe to a sudo whose password prompt Ansible recognizes (sudo.ws on hosts with "
                "sudo-rs), or allow passwordless sudo"
            )
            yield NO_SUDO(name, "a sudo prompt that Ansible recognizes", reason, remedy)
        elif host.old_python:
            yield PYTHON_TOO_OLD(name, "Python 3.9 or newer", f"Python {host.old_python}")
        elif host.is_unreachable:
            message = f"The SSH connection failed: {host.error}"
            yield UNREACHABLE(name, "an SSH connection", reason, message=message)
        elif _NO_SUDO.search(reason):
            yield NO_SUDO(name, "root by become", reason)
        else:
            yield HOST_UNREAD(name, "facts of the host", reason)


SLOW_TASKS = declare_rule(
    "slow-tasks",
    WARN,
    why="A run has about fifty tasks, and each waits for the slowest member.",
    evidence=f"the task that gathers facts takes more than {_MAX_TASK_S:g} s, measured on the controller.",
    message=f"Gathering facts took {{found}}, more than the expected {_MAX_TASK_S:g} s. A run has about fifty tasks, "
    "and each waits for the slowest host. If the hosts are overloaded, the downtime will be longer than planned",
    remedy="look for high CPU load, a slow disk, slow DNS lookups in sshd, slow sudo or a slow network",
)


def check_task_duration(evidence: Evidence) -> Iterator[Finding]:
    """Check that tasks finish quickly on every host, because each task waits for the slowest member."""
    slow = {}
    for name, host in evidence.answering.items():
        duration_s = host["clock"]["controller_after"] - host["clock"]["controller_before"]
        duration_s -= host.get("binary_test_wait_s", 0)
        if duration_s > _MAX_TASK_S:
            slow[name] = duration_s
    if slow:
        longest = f"up to {max(slow.values()):.1f} s"
        yield SLOW_TASKS(", ".join(slow), f"a task on the host within {_MAX_TASK_S:g} s", longest)


FEW_FORKS = declare_rule(
    "few-forks",
    BLOCK,
    WARN,
    why="The handover is a single task that must run on all members at the same time. With four forks, Ansible would "
    "never start it on a fifth member. This is only a warning if the chain already runs as a cluster.",
    evidence="`ansible_forks`, compared with the number of members.",
    remedy="increase forks in ansible.cfg, or pass --forks",
)


def check_forks(evidence: Evidence) -> Iterator[Finding]:
    """Check that Ansible runs a task on all members at once: the handover is one task in which all take part."""
    count = len(evidence.members)
    forks = int(evidence.options["forks"] or count)
    if forks < count:
        severity = WARN if evidence.migrated else BLOCK
        message = f"Ansible runs with forks={forks}, but a handover must run on all {count} members at the same time"
        yield FEW_FORKS("all", f"at least {count} forks", str(forks), severity=severity, message=message)


CLOCK_UNSYNCHRONIZED = declare_rule(
    "clock-unsynchronized",
    WARN,
    why="Block timestamps come from the leader's clock.",
    evidence="the kernel's estimate of its clock error (`adjtimex`). An error of 16 s or more counts as "
    "unsynchronized.",
    message="The system clock is not synchronized. Block timestamps come from the leader's clock",
    remedy="run chrony, systemd-timesyncd or another NTP client",
)
CLOCKS = declare_rule("clocks", OK, why="No clock offset between the members was detected.")
CLOCK_OFFSET = declare_rule(
    "clock-offset",
    BLOCK,
    WARN,
    why="A leader whose clock is behind the timestamp of the last block produces no blocks until its clock catches "
    "up. An offset of more than half the block time is an error, and more than a tenth is a warning.",
    evidence="each host's clock, compared with the controller's before and after it was read. Measurement "
    "uncertainty is subtracted from the offset.",
    remedy="synchronize the clocks with NTP. A leader whose clock is behind the last block cannot produce blocks",
)


def check_clocks(evidence: Evidence) -> Iterator[Finding]:
    """Check that the clocks of the members agree."""
    limit_s = evidence.block_time_s * ERROR_PARTS
    clocks = {name: host["clock"] for name, host in evidence.answering.items()}
    for name, clock in clocks.items():
        if clock["synchronized"] is False:
            yield CLOCK_UNSYNCHRONIZED(name, "a synchronized clock", "an unsynchronized clock")
    offsets = list(find_offsets(clocks, evidence.block_time_s))
    expected = f"clocks less than {limit_s:g} s apart"
    if clocks and not offsets:
        yield CLOCKS("all", expected, "no offset detected")
    for offset in offsets:
        peers, difference = ", ".join(offset.peers), f"at least {offset.seconds:.2f} s apart"
        if len(offset.peers) > 1:
            member, subject = offset.member, f"This host's clock differs from the clocks of {peers}"
            difference += f" from {peers}"
        else:
            member, subject = f"{offset.member}, {peers}", "The two clocks differ"
        message = f"{subject} by at least {offset.seconds:.2f} s. The limit is {limit_s:g} s"
        yield CLOCK_OFFSET(member, expected, difference, severity=BLOCK if offset.is_error else WARN, message=message)
