# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the SELinux labels that systemd needs survive a relabel."""

from __future__ import annotations

import re
import shlex
import typing as t

from .._model.check_results import WARN, CheckResult, declare_rule

if t.TYPE_CHECKING:
    from collections.abc import Iterator

    from .evidence import Evidence

SELINUX_LABEL = declare_rule(
    "selinux-label",
    WARN,
    why="SELinux is enforcing, and the default label of the node's binary or of an environment file is not one that "
    "systemd is known to execute or read. New members get a working label, and an upgrade keeps it. But `restorecon` "
    "or a full relabel resets it, and the node then fails at its next start.",
    evidence="the host's file context rules for these paths.",
    remedy="add a rule for the path with `semanage fcontext`",
)


def check_labels(evidence: Evidence) -> Iterator[CheckResult]:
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
