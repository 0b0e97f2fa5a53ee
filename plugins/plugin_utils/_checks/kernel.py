# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the optional kernel features that protections of a member rely on."""

from __future__ import annotations

import posixpath
import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.store import exchange_remedy

from .._model.check_results import WARN, CheckResult, declare_rule

if t.TYPE_CHECKING:
    from collections.abc import Iterator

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


def missing_features(evidence: Evidence, name: str) -> Iterator[CheckResult]:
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
