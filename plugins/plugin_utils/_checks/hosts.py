# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the hosts: system, access, disks, ports and clocks."""

from __future__ import annotations

import re
import typing as t
from collections import Counter
from itertools import combinations

from .._model.verdicts import BLOCK, OK, WARN, Verdict, rule
from .._node_config.timings import TimingError, duration_ms
from .evidence import failure, raft_timings, size
from .kernel import missing_features
from .tools import missing_tools

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .._model.host_facts import HostFacts
    from .evidence import Evidence

# Reading the facts takes about a second on a small host, with four other hosts at the same time.
_TASK_S = 8.0
_NO_SUDO = re.compile(r"sudo|become|privilege escalation|not in the sudoers|password is required", re.IGNORECASE)
_UNKNOWN_PROMPT = "waiting for privilege escalation prompt"
_OLD_PYTHON = "or newer, found Python"
# Clock offsets that block and that warn, as parts of a block time: a leader whose clock is behind the last block has
# to wait before it can make the next one.
_CLOCK_BLOCK_PARTS, _CLOCK_WARN_PARTS = 0.5, 0.1
_GIB = 1 << 30
_MAX_SWAPPED = 256 << 20
_LEAST_SYSTEMD = 240
# With older versions a transient unit runs no command of root beside one of an account.
_LEAST_FOR_COPIES = 244
_LEAST_FREE = 256 << 20
# The store, the Raft log and the records of a run are a few dozen files, and the store adds some every hour.
_LEAST_INODES = 1000


NO_SUDO = rule("no-sudo", BLOCK)("""
    Units, accounts and key files need root. Evidence: a first task with `become`.""")
NO_SYSTEMD = rule("no-systemd", BLOCK)("""
    A leader that loses its lease ends by design, and systemd starts it again. Evidence: `systemctl --version`.""")
SYSTEMD_TOO_OLD = rule("systemd-too-old", BLOCK)(f"""
    The units of the handover use features of systemd {_LEAST_SYSTEMD}, and those that copy a store features of systemd
    {_LEAST_FOR_COPIES}. Evidence: `systemctl --version`.""")
SYSTEMD = rule("systemd", OK)("The host's systemd is new enough.")
PYTHON = rule("python", OK)("The host's Python is new enough.")
OTHER_ARCHITECTURE = rule("other-architecture", BLOCK)("""
    All members run the sequencer's own binary. Evidence: `uname -m` of each host.
    Remedy: members run the sequencer's binary: use a machine of the same architecture""")
NO_NETWORK_NAMESPACE = rule("no-network-namespace", BLOCK)("""
    Before the cutover each member writes the membership of the cluster into its Raft log. A second process of the node
    does this in a network namespace without links, where nothing can reach it. Evidence: an attempt to make such a
    namespace. Remedy: allow it: a container or a security policy that keeps root from it cannot hold a member""")
NETWORK_FILE_SYSTEM = rule("network-file-system", BLOCK)("""
    The lock of the store and the Raft log rely on a local disk. Over NFS or CIFS two nodes may open one store, and data
    that counts as written may not be on the disk. Evidence: the file systems of store and Raft directory.
    Remedy: move it to a local disk: the store's lock and Raft's log rely on one""")
REBOOT_PENDING = rule("reboot-pending", WARN)("""
    Automatic upgrades may reboot the host during the migration. Evidence: `/run/reboot-required`, which Debian and
    Ubuntu write. Remedy: reboot it before the migration, and keep automatic reboots away from that night""")


def platform(evidence: Evidence) -> Iterator[Verdict]:
    """Check that a member can run on the host's system."""
    origin = evidence.answering.get(evidence.sequencers[0], {}) if evidence.sequencers else {}
    for name, host in evidence.answering.items():
        if host.get("root") is False:
            remedy = "allow the login user sudo, and run the play with become"
            yield NO_SUDO(name, "root by become", "an ordinary user", remedy)
        version, least = host.get("systemd_version"), _LEAST_FOR_COPIES if evidence.seed_source else _LEAST_SYSTEMD
        if version is None:
            remedy = "members need systemd: their nodes are supervised from the first start"
            yield NO_SYSTEMD(name, f"systemd {least} or newer", "none", remedy)
        elif int(version) < least:
            remedy = (
                "upgrade the host" if int(version) < _LEAST_SYSTEMD else "upgrade the host, or set evnode_seed: follow"
            )
            yield SYSTEMD_TOO_OLD(name, f"systemd {least} or newer", f"systemd {version}", remedy)
        else:
            yield SYSTEMD(name, f"systemd {least} or newer", f"systemd {version}")
        yield PYTHON(name, "Python 3.9 or newer", str(host.get("python")))
        if origin.get("architecture") and host.get("architecture") != origin["architecture"]:
            yield OTHER_ARCHITECTURE(name, str(origin["architecture"]), str(host.get("architecture")))
        if host.get("isolation_problem"):
            expected = "the right to make a network namespace, in which the membership is written into the Raft log"
            yield NO_NETWORK_NAMESPACE(name, expected, str(host["isolation_problem"]))
        yield from missing_tools(evidence, name)
        yield from missing_features(evidence, name)
        yield from _memory(evidence, name, host, origin)
        yield from _system(name, host, origin)
        for path, kind in (host.get("fstypes") or {}).items():
            if str(kind).startswith(("nfs", "cifs", "smb", "fuse.sshfs")):
                yield NETWORK_FILE_SYSTEM(name, f"{path} on a local file system", str(kind))
        yield from _mounts(evidence, name, host)
        if host.get("reboot_pending"):
            yield REBOOT_PENDING(name, "no reboot due", "an upgrade waits for one")


SLOW_DISK = rule("slow-disk", BLOCK)("""
    A member writes its vote and each block to its disk before it answers, and the sender waits no longer than
    `raft.send_timeout`. Evidence: 100 writes of 4 KiB with `fdatasync` on the disk of the Raft directory, or as many as
    half a second allows. All but one have to take less than half of `raft.send_timeout`.
    Remedy: use a faster disk for the Raft log, or a longer raft.send_timeout in evnode_config_overrides""")
DISK_SPEED = rule("disk-speed", OK)("The disk of the Raft log is fast enough for the timings.")


def disk_speed(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the disk of the Raft log is fast enough.

    A member writes each vote and each block to disk before it answers, and the sender waits for a limited time.
    """
    try:
        limit_ms = duration_ms(raft_timings(evidence)["send_timeout"]) / 2
    except TimingError:
        return  # the check ``network.mesh`` reports it
    expected = f"a write on the disk of the Raft log within {limit_ms:g} ms (all but one of 100)"
    times = {name: host["sync_ms"] for name, host in evidence.answering.items() if host.get("sync_ms") is not None}
    slow = {name: time for name, time in times.items() if time > limit_ms}
    if slow:
        yield SLOW_DISK(", ".join(slow), expected, ", ".join(f"{time:g} ms" for time in slow.values()))
    for name, time in times.items():
        if name not in slow:
            yield DISK_SPEED(name, expected, f"{time:g} ms")


SWAPPING = rule("swapping", WARN)(f"""
    A leader that waits for swapped-out memory misses its heartbeats, loses the lease and ends.
    Evidence: more than {size(_MAX_SWAPPED)} swapped out (`/proc/meminfo`).
    Remedy: free memory or turn swap off: a leader that waits for its own memory loses its lease and ends""")
AUTOMATIC_UPGRADES = rule("automatic-upgrades", WARN)("""
    An upgrade may restart node or host. Evidence: active units of unattended-upgrades, dnf-automatic or
    transactional-update. Remedy: stop them for the night of the migration: an upgrade may restart the node, or the
    host""")
SELINUX = rule("selinux", WARN)("""
    SELinux enforces its policy on this host and not on the sequencer, so nothing shows whether the policy lets systemd
    run the program and the node write to its Raft directory. Evidence: `/sys/fs/selinux/enforce` of each host.
    Remedy: give the home, the Raft directory and the program the labels that let systemd run and the node write""")


def _system(name: str, host: HostFacts, origin: HostFacts) -> Iterator[Verdict]:
    swapped = (host.get("memory") or {}).get("swapped") or 0
    if swapped > _MAX_SWAPPED:
        yield SWAPPING(name, "next to nothing swapped out", f"{size(swapped)} swapped out")
    if host.get("upgrades"):
        yield AUTOMATIC_UPGRADES(name, "no upgrades but those that a person starts", ", ".join(host["upgrades"]))
    if host.get("selinux") and not origin.get("selinux"):
        yield SELINUX(name, "no SELinux, like the sequencer", "SELinux enforces its policy")


READ_ONLY = rule("read-only", BLOCK)("""
    A migration that cannot write all of its files stops half-way. A kernel that has remounted a file system read-only
    has seen errors on the disk. Evidence: the mounts of the home, the store, the Raft directory, the collection's own
    directories, `/etc/systemd/system`, and of the program where it is still to be installed.
    Remedy: mount it read-write; if the kernel made it read-only, look for errors of the disk first""")
NO_EXEC = rule("no-exec", BLOCK)("""
    The node's program could not be started. Evidence: the mount on which the program is, or will be.
    Remedy: mount it without noexec, or let the sequencer's unit run the program from elsewhere""")
FEW_INODES = rule("few-inodes", BLOCK)(f"""
    Without free inodes no file can be created, however much space is free. Evidence: fewer than {_LEAST_INODES} free
    inodes on the file system of the store. File systems without a fixed number, such as Btrfs, pass.
    Remedy: remove files, or use a file system with more inodes""")


def _mounts(evidence: Evidence, name: str, host: HostFacts) -> Iterator[Verdict]:
    read_only_paths = host.get("read_only") or []
    if read_only_paths:
        yield READ_ONLY(name, "a file system to write to", ", ".join(read_only_paths))
    if host.get("no_exec"):
        binary = str(evidence.sequencer.get("binary") or "the binary")
        yield NO_EXEC(name, f"{binary} on a file system of programs", "mounted noexec")
    inodes = host.get("free_inodes")
    if inodes is not None and inodes < _LEAST_INODES:
        yield FEW_INODES(name, f"{_LEAST_INODES} files more at {evidence.sequencer.get('db_path')}", f"{inodes} more")


MEMORY_FULL = rule("memory-full", BLOCK)("""
    A joiner needs as much memory as the sequencer's node, while it is filled and as a member.
    Evidence: `MemAvailable` of the joiner, with what its own node uses, and `RssAnon` of the sequencer's node.
    Remedy: free memory, or use a larger machine: the kernel would end the node there""")
LITTLE_MEMORY = rule("little-memory", WARN)("""
    Any member may have to lead. Evidence: `MemTotal`, less than half of the sequencer's.
    Remedy: any member may have to lead: give it about as much memory as the sequencer has""")


def _memory(evidence: Evidence, name: str, host: HostFacts, origin: HostFacts) -> Iterator[Verdict]:
    memory, needed = host.get("memory") or {}, (origin.get("memory") or {}).get("node")
    if needed and memory.get("available") is not None and name in evidence.joiners and not evidence.complete:
        free = memory["available"] + (memory.get("node") or 0)
        if free < needed:
            yield MEMORY_FULL(name, f"{size(needed)} of memory free, which the sequencer's node uses", size(free))
    member_total, sequencer_total = memory.get("total"), (origin.get("memory") or {}).get("total")
    if member_total and sequencer_total and member_total < sequencer_total / 2:
        yield LITTLE_MEMORY(name, f"about {size(sequencer_total)} like the sequencer", size(member_total))


PORT_FREE = rule("port-free", OK)("The member can listen on its port.")
PORT_TAKEN = rule("port-taken", BLOCK)("""
    The member could not listen on this port, or not always: the clusters of a chain use two ports in turn, also where
    nobody listens on one of them now. Evidence: the table of sockets, the process that holds the port, and the
    configurations of other chains in `/etc/evnode-ha`.""")


def own_ports(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the ports of a member are free, or used by its own node."""
    p2p = (evidence.sequencer.get("ports") or {}).get("p2p")
    ports = {"Raft": evidence.options.get("raft_port"), "handover": evidence.options.get("handover_port"), "P2P": p2p}
    for name, host in evidence.answering.items():
        listening, listeners = host.get("listening") or {}, host.get("listeners") or {}
        chains = _ports_of_other_chains(evidence, name)
        for purpose, port in ports.items():
            if port in chains:
                yield _port_taken(evidence, name, purpose, port, f"the chain of {chains[port]} uses it")
                continue
            if port is None or str(port) not in listening:
                continue
            owner = str(listeners.get(str(port), "an unknown process"))
            pid = owner.rpartition("[")[2].rstrip("]")
            by_unit = pid == str(host.get("unit_pid"))
            is_member = evidence.migrated or host.get("mode") == "raft"
            # A handover process may still wait for a lost host. The next handover ends it.
            by_handover = pid == str(host.get("handover_pid"))
            if not listening[str(port)] or by_handover or (by_unit and (purpose == "P2P" or is_member)):
                yield PORT_FREE(name, f"{purpose} port {port} for the member", "it is")
            elif pid not in _reported_nodes(evidence, host) and not (by_unit and port in _ports_of_node(evidence)):
                yield _port_taken(evidence, name, purpose, port, f"{owner} listens on it")


def _port_taken(evidence: Evidence, name: str, purpose: str, port: int, owner: str) -> Verdict:
    if purpose == "P2P":
        remedy = "let that program use another port: members listen where the sequencer does"
    elif evidence.migrated:
        remedy = "let that program use another port: the clusters of this chain use this one and its neighbour in turn"
    else:
        remedy = "set evnode_raft_port so that it and the next port are free on all members"
        free = _free_raft_port(evidence)
        remedy += f", {free} for example" if free else ""
    return PORT_TAKEN(name, f"{purpose} port {port} free", owner, remedy)


def _ports_of_other_chains(evidence: Evidence, name: str) -> dict[int, str]:
    """Return the Raft ports of other chains on this host, with their units."""
    unit = evidence.sequencer.get("unit")
    return {
        int(entry["port"]): str(entry["unit"])
        for entry in evidence.ports.get(name) or []
        if entry.get("state") == "taken" and entry.get("unit") and unit and entry["unit"] != unit
    }


def _free_raft_port(evidence: Evidence) -> int | None:
    """Return a port that is free on all members together with the next one, if the hosts have told of their ports."""
    entries = [entry for answers in evidence.ports.values() for entry in answers or [] if entry.get("state") == "taken"]
    first = min(int(evidence.options[name]) for name in ("raft_port", "handover_port") if evidence.options.get(name))
    taken = {int(entry["port"]) for entry in entries} | _ports_of_node(evidence)
    candidates = range(first + 1, min(first + 97, 65535)) if entries else ()
    return next((port for port in candidates if not taken & {port, port + 1}), None)


def _reported_nodes(evidence: Evidence, host: HostFacts) -> set[str]:
    """Return the processes that the check ``joiners.beside`` reports, with a better remedy."""
    chain_id = evidence.sequencer.get("chain_id")
    return {
        str(node["pid"])
        for node in host.get("strays") or []
        if node.get("aggregator") is not False and (not chain_id or node.get("chain_id") in (None, chain_id))
    }


def _ports_of_node(evidence: Evidence) -> set[int]:
    """Return the sequencer's P2P and RPC ports; the checks of its settings report one that is also a Raft port."""
    ports = evidence.sequencer.get("ports") or {}
    return {port for port in (ports.get("p2p"), ports.get("rpc")) if port is not None}


DISK_FULL = rule("disk-full", BLOCK)("""
    A full disk stops a node in the middle of a write. Evidence: the space that an ordinary user may still fill on the
    file system of the store. Every member needs 256 MiB. A joiner without blocks also needs the size of the sequencer's
    store (without holes). The host that stores are copied from needs room for a checkpoint: what was written to the
    store in the last hour, and nothing on file systems where copies share their blocks.
    Remedy: free some space, or use a larger disk""")
DISK_SMALL = rule("disk-small", WARN)("""
    After the migration less space would be left than another store takes, or less than 1 GiB.
    Evidence: as for `disk-full`. Remedy: there is room for the migration and little more: plan for a larger disk""")
DISK = rule("disk", OK)("The disk has room for the store.")


def space(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the disks have room for what a migration writes."""
    origin = evidence.answering.get(evidence.sequencers[0], {}) if evidence.sequencers else {}
    store = int(origin.get("store_bytes") or 0)
    path = evidence.sequencer.get("db_path")
    for name, host in evidence.answering.items():
        joins = name not in evidence.sequencers and not host.get("home_has_blocks") and not evidence.complete
        # A joiner writes at least the present size of the store. The chain grows meanwhile.
        needed = _LEAST_FREE + (store if joins else 0)
        if name == evidence.seed_source and not evidence.complete:
            needed += int(host.get("checkpoint_bytes") or 0)
        free = host.get("free_bytes")
        if free is None:
            continue
        ample = needed + max(store, _GIB)
        if free < needed:
            yield DISK_FULL(name, f"{size(needed)} free at {path}", size(free))
        elif free < ample:
            yield DISK_SMALL(name, f"{size(ample)} free at {path}", size(free))
        else:
            yield DISK(name, f"{size(needed)} free at {path}", size(free))


REACHABLE = rule("reachable", OK)("The facts of the host could be read.")
PYTHON_TOO_OLD = rule("python-too-old", BLOCK)("""
    The modules need Python 3.9 on the members. Evidence: the interpreter that Ansible uses there.
    Remedy: install a newer Python, and set ansible_python_interpreter to it""")
UNREACHABLE = rule("unreachable", BLOCK)("""
    A member that cannot be reached now would be missing in the quorum. Evidence: the connection over ssh.
    Remedy: check ansible_host, ssh and the network, then run preflight again""")
HOST_UNREAD = rule("host-unread", BLOCK)("""
    A host whose facts cannot be read cannot be checked. Evidence: the message of the task that failed.
    Remedy: correct what the message says, then run preflight again""")


def reachable(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the facts of every host were read, and name the cause if they were not."""
    for member in evidence.members:
        name = str(member["name"])
        host = evidence.hosts.get(name)
        reason = failure(host)
        if reason is None:
            yield REACHABLE(name, "facts of the host", "read")
        elif _UNKNOWN_PROMPT in reason:
            # Ansible reports such a host as unreachable.
            remedy = (
                "set ansible_become_exe to a sudo that Ansible can answer, sudo.ws beside sudo-rs, or allow it without"
            )
            yield NO_SUDO(name, "a prompt of sudo that Ansible knows", reason, f"{remedy} a password")
        elif _OLD_PYTHON in reason:
            yield PYTHON_TOO_OLD(name, "Python 3.9 or newer", reason.rpartition("found ")[2])
        elif host and host.get("unreachable"):
            yield UNREACHABLE(name, "an answer over ssh", reason)
        elif _NO_SUDO.search(reason):
            remedy = "allow the login user sudo without a password, or give --ask-become-pass"
            yield NO_SUDO(name, "root by become", reason, remedy)
        else:
            yield HOST_UNREAD(name, "facts of the host", reason)


SLOW_TASKS = rule("slow-tasks", WARN)(f"""
    A run has about fifty tasks, and each waits for the slowest member.
    Evidence: the time that the task which reads the host takes, seen from the controller: more than {_TASK_S:g} s.
    Remedy: find out what is slow (name resolution of sshd, sudo, the disk, the way): a run has fifty tasks""")


def tasks(evidence: Evidence) -> Iterator[Verdict]:
    """Check that a task ends soon on every host: a stage has a dozen tasks, and each waits for the slowest member."""
    slow = {}
    for name, host in evidence.answering.items():
        clock = host.get("clock") or {}
        before, after = clock.get("controller_before"), clock.get("controller_after")
        if before is not None and after is not None and after - before > _TASK_S:
            slow[name] = after - before
    if slow:
        longest = f"up to {max(slow.values()):.1f} s"
        yield SLOW_TASKS(", ".join(slow), f"a task on the host within {_TASK_S:g} s", longest)


FEW_FORKS = rule("few-forks", BLOCK, WARN)("""
    The handover is one task that lasts until every member has taken part. With four forks, Ansible would never start it
    on the fifth member. `warn` where the chain is a cluster already. Evidence: `ansible_forks`, compared with the
    number of members. Remedy: set forks in ansible.cfg, or --forks: the cutover needs all members at the same time""")


def forks(evidence: Evidence) -> Iterator[Verdict]:
    """Check that Ansible runs a task on all members at once: the handover is one task in which all take part."""
    count = len(evidence.members)
    forks = int(evidence.options.get("forks") or count)
    if forks < count:
        severity = WARN if evidence.migrated else BLOCK
        yield FEW_FORKS("all", f"at least {count} forks of Ansible", str(forks), severity=severity)


CLOCK_UNSYNCHRONIZED = rule("clock-unsynchronized", WARN)("""
    The time of a block is that of its leader's clock.
    Evidence: the error that the kernel expects of its clock (`adjtimex`): 16 s and more count as unsynchronized.
    Remedy: run chrony, systemd-timesyncd or another NTP client: a block's time is its leader's clock""")
CLOCKS = rule("clocks", OK)("The clocks agree, as far as can be told.")
CLOCK_OFFSET = rule("clock-offset", BLOCK, WARN)("""
    `block` where two clocks differ by more than half a block time, `warn` from a tenth. A leader whose clock is behind
    the time of the last block makes no block until its clock has reached it. Evidence: the clock of each host, compared
    with the controller's before and after it was read. Only the difference that is certain counts.""")


def clocks(evidence: Evidence) -> Iterator[Verdict]:
    """Check that the clocks of the members agree."""
    block_time = float(evidence.sequencer.get("block_time_s") or 1.0)
    limit_s = block_time * _CLOCK_BLOCK_PARTS
    for name, host in evidence.answering.items():
        clock = host.get("clock") or {}
        if clock.get("synchronized") is False:
            yield CLOCK_UNSYNCHRONIZED(name, "a synchronized clock", "the kernel says it is not")
    bounds = {name: bound for name, host in evidence.answering.items() if (bound := clock_bounds(host)) is not None}
    offsets = {
        (name_a, name_b): offset
        for (name_a, bounds_a), (name_b, bounds_b) in combinations(bounds.items(), 2)
        if (offset := apart(bounds_a, bounds_b)) > block_time * _CLOCK_WARN_PARTS
    }
    expected = f"clocks less than {limit_s:g} s apart"
    if bounds and not offsets:
        yield CLOCKS("all", expected, "as far as can be told")
    remedy = "synchronize the clocks: a leader whose clock is behind the last block cannot go on"
    while offsets:
        # Start with the clock that differs from most others: one verdict then covers all offsets to it.
        ((name, count),) = Counter(name for pair in offsets for name in pair).most_common(1)
        pairs = [pair for pair in offsets if name in pair]
        longest = max(offsets.pop(pair) for pair in pairs)
        peers = ", ".join(peer for pair in pairs for peer in pair if peer != name)
        difference = f"at least {longest:.2f} s apart" + (f" from {peers}" if count > 1 else "")
        member = name if count > 1 else ", ".join(pairs[0])
        yield CLOCK_OFFSET(member, expected, difference, remedy, severity=BLOCK if longest > limit_s else WARN)


def clock_bounds(host: HostFacts) -> tuple[float, float] | None:
    """Return by how many seconds the host's clock is ahead of the controller's, at least and at most."""
    clock = host.get("clock") or {}
    if not clock.get("began") or "controller_before" not in clock:
        return None
    return clock["ended"] - clock["controller_after"], clock["began"] - clock["controller_before"]


def apart(first: tuple[float, float], second: tuple[float, float]) -> float:
    """Return the least possible difference between two clocks, from the bounds of both."""
    return max(0.0, first[0] - second[1], second[0] - first[1])
