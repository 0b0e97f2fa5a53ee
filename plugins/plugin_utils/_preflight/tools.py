# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that each host has the external tools that this run needs on it."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator

from ...module_utils._system.tools import install_command
from ...module_utils._types.mode import Mode
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from .evidence import Evidence


class Need(t.NamedTuple):
    """Tools that a host needs for one purpose, and the severity if one is missing."""

    tools: tuple[str, ...]
    purpose: str
    severity: str = BLOCK


_SYSTEMD = Need(("busctl", "journalctl", "systemctl", "systemd-run"), "to manage the node's units")
_BASE = Need(
    ("cat", "date", "dd", "env", "findmnt", "grep", "ip", "readlink", "rm", "sh", "sleep", "sync", "timeout"),
    "on every member",
)
_ACCOUNT = Need(("groupadd", "groupdel", "useradd", "userdel"), "to manage the service accounts")
_SEND_BINARY = Need(("id",), "to copy the binary to new members")
_SEND_STORE = Need(("cp", "setpriv", "ssh-keygen", "sshd", "tar", "xargs"), "to serve the block store to new members")
_FETCH_STORE = Need(("prlimit", "ssh", "ssh-keygen"), "to copy the block store")
_INTAKE = Need(("nft",), "to close evnode_intake_ports during the cutover")
_RAFT_FIREWALL = Need(("nft",), "for the Raft firewall; without it, any host can reach the Raft port", WARN)
_DEAD_CONNECTIONS = Need(
    ("ss",), "to close dead connections; without it, a failover can take 8 s longer than usual", WARN
)
_PATH_MTU = Need(("ping",), "to check the path MTU", WARN)

TOOL_MISSING = declare_rule(
    "tool-missing",
    BLOCK,
    WARN,
    why="A tool that this run needs is not installed on the host. It is an error if a stage would fail. The tools of "
    "systemd, coreutils and util-linux and `ip` are always required, the tools of `useradd` on new members, "
    "OpenSSH, `tar` and `xargs` with `evnode_seed: copy`, and `nft` with `evnode_intake_ports`. It is a warning if "
    "only a protection or a check would be missing: `nft` with `evnode_close_raft_ports`, `ss` and `ping`.",
    evidence="the `bin` and `sbin` directories in `/`, `/usr` and `/usr/local`.",
    message="Not installed on this host: {expected}",
    remedy="install the missing packages. The check result prints the apt or dnf command",
)


def missing_tools(evidence: Evidence, name: str) -> Iterator[Finding]:
    """Report the tools that a host lacks, in one result for each severity."""
    host = evidence.answering[name]
    missing = {tool for tool, path in host["tools"].items() if path is None}
    for severity in (BLOCK, WARN):
        tools, reasons = set(), []
        for need in _needs(evidence, name):
            if need.severity == severity and (lacking := sorted(missing.intersection(need.tools))):
                missing.difference_update(lacking)
                tools.update(lacking)
                reasons.append(f"{', '.join(lacking)} (needed {need.purpose})")
        if tools:
            command = install_command(tools, host["distribution_family"])
            remedy = f"run as root on the host: {command}"
            yield TOOL_MISSING(name, ", ".join(reasons), "not installed", remedy, severity=severity)


def _needs(evidence: Evidence, name: str) -> Iterator[Need]:
    host, options = evidence.answering[name], evidence.options
    joining = options["joining"]
    followers = [other for other, facts in evidence.answering.items() if facts["mode"] == Mode.FOLLOWER]
    # A joiner that follows the chain already has its copy.
    copying = [other for other in joining if other not in followers]
    if host["systemd_version"] is not None:  # otherwise no-systemd reports the cause
        yield _SYSTEMD
    yield _BASE
    if name in joining:
        yield _ACCOUNT
    if joining and name in evidence.sequencers:
        yield _SEND_BINARY
    if copying and name == evidence.seed_source:
        yield _SEND_STORE
    if name in copying and evidence.seed_source:
        yield _FETCH_STORE
    if options["intake_ports"]:
        yield _INTAKE
    if options["close_raft_ports"]:
        yield _RAFT_FIREWALL
    yield _DEAD_CONNECTIONS
    yield _PATH_MTU
