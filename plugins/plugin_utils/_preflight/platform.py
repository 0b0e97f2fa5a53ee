# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the kernel features, SELinux labels and capabilities that a member relies on."""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Iterator

from ...module_utils._member.store import exchange_remedy
from .._findings.finding import WARN, Finding, declare_rule
from .evidence import Evidence

NO_SOCKET_DESTROY = declare_rule(
    "no-socket-destroy",
    WARN,
    why="A member closes its connections to a dead leader with `ss --kill`, which silently does nothing if the "
    "kernel was built without `CONFIG_INET_DIAG_DESTROY`. A failover can then take 8 s longer than usual, because "
    "the new leader waits for the dead one.",
    evidence="`ss --kill` on a loopback connection that preflight opens itself.",
    message="The kernel cannot close dead connections: a test connection stayed open after ss --kill",
    remedy="boot a kernel with CONFIG_INET_DIAG_DESTROY, or accept that a failover can take 8 s longer than usual",
)
NO_RENAME_EXCHANGE = declare_rule(
    "no-rename-exchange",
    WARN,
    why="The store link keeps an old configuration from opening the block store and double-signing. It is installed "
    "with `renameat2(RENAME_EXCHANGE)`, which OpenZFS supports only from 2.2 on. Without it the member runs without "
    "this protection.",
    evidence="an exchange of two temporary symlinks next to the block store.",
    message="The file system does not support {expected}. An old configuration could still open the block store and "
    "double-sign",
    remedy="upgrade to OpenZFS 2.2 or later if the block store is on ZFS, or move it to ext4, XFS or Btrfs",
)


def missing_features(evidence: Evidence, name: str) -> Iterator[Finding]:
    """Report the features that a host is known to lack."""
    features = evidence.answering[name]["kernel"]
    if features["socket_destroy"] is False:
        yield NO_SOCKET_DESTROY(name, "ss --kill to close a test connection", "that it stayed open")
    if features["rename_exchange"] is False:
        directory = posixpath.dirname(str(evidence.db_path))
        yield NO_RENAME_EXCHANGE(
            name,
            f"RENAME_EXCHANGE in {directory}, which the store link needs",
            "no support, so an old configuration could still open the block store and double-sign",
            exchange_remedy(directory),
        )


SELINUX_LABEL = declare_rule(
    "selinux-label",
    WARN,
    why="SELinux is enforcing, and the default label of the node's binary or of an environment file is not one that "
    "systemd is known to execute or read. New members get a working label, and an upgrade keeps it. But `restorecon` "
    "or a full relabel resets it, and the node then fails at its next start.",
    evidence="the host's file context rules for these paths.",
    remedy="add a rule for the path with `semanage fcontext`",
)


def check_labels(evidence: Evidence) -> Iterator[Finding]:
    """Report each file of an enforcing host that needs a file context rule."""
    for name, host in evidence.answering.items():
        for file in host["selinux_missing_rules"] if host["selinux"] else ():
            path, needed = file["path"], file["needed_type"]
            pattern = shlex.quote(re.sub(r"[][.^$*+?(){}|\\]", r"\\\g<0>", path))
            yield SELINUX_LABEL(
                name,
                f"a file context rule that gives {path} the type {needed}",
                f"the default type {file['default_type']}",
                f"run `semanage fcontext -a -t {needed} {pattern}` on this host, or the node may then fail to start",
                message=f"restorecon would give {path} the type {file['default_type']}, which systemd may not use",
            )


_FIRST_UNPRIVILEGED_PORT = 1024

# A warning only, because net.ipv4.ip_unprivileged_port_start can allow such a port.
PRIVILEGED_PORT = declare_rule(
    "privileged-port",
    WARN,
    why="A node that does not run as root needs `CAP_NET_BIND_SERVICE` to listen on a port below 1024. The "
    "capabilities of the sequencer's unit or binary are not copied to new members, so their nodes would fail to "
    "start, before the cutover.",
    evidence="the unit's user, and the P2P, RPC and Raft ports.",
    message="The node does not run as root, and new members get no capability to listen on {found}",
    remedy="use ports from 1024 up, with a load balancer in front if clients need a lower one",
)


def check_privileged_ports(evidence: Evidence) -> Iterator[Finding]:
    """Report the ports of a member that its service account cannot bind without a capability."""
    if not evidence.sequencer or evidence.sequencer["user"] in ("", "root", "0"):
        return
    ports = {
        "P2P": evidence.node_port("p2p"),
        "RPC": evidence.node_port("rpc"),
        "Raft": evidence.options["raft_port"],
    }
    low = [
        f"{purpose} port {port}"
        for purpose, port in ports.items()
        if isinstance(port, int) and 0 < port < _FIRST_UNPRIVILEGED_PORT
    ]
    if low:
        yield PRIVILEGED_PORT("all", f"ports from {_FIRST_UNPRIVILEGED_PORT} up", " and ".join(low))
