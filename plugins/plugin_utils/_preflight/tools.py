# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The external tools that this run needs on each host: those that it installs, and a check for the others."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Sequence

from ...module_utils._system.tools import BASE, PACKAGES, SYSTEMD, install_command
from ...module_utils._types.mode import Mode
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from .._run.actions import ACTIONS
from .._run.chain import ChainState
from .._run.registered import Result
from .._run.run import Run
from .evidence import Evidence


class Need(t.NamedTuple):
    """Tools that a host needs for one purpose, and the severity if one is missing."""

    tools: tuple[str, ...]
    purpose: str
    severity: str = BLOCK


class _Work(t.NamedTuple):
    """What decides the needs of a run. ``copying``: the joiners without a block store."""

    state: ChainState
    sequencers: Sequence[str]
    joining: Sequence[str]
    copying: Sequence[str]
    seed_source: str
    closes_intake_ports: bool
    closes_raft_ports: bool


_SYSTEMD = Need(SYSTEMD, "to manage the node's units")
_BASE = Need(BASE, "on every member")
_ACCOUNT = Need(("groupadd", "groupdel", "useradd", "userdel"), "to manage the service accounts")
_SEND_BINARY = Need(("id",), "to copy the binary to new members")
_SEND_STORE = Need(("cp", "setpriv", "ssh-keygen", "sshd", "tar", "xargs"), "to serve the block store to new members")
_FETCH_STORE = Need(("prlimit", "ssh", "ssh-keygen"), "to copy the block store")
_INTAKE = Need(("nft",), "to close evnode_intake_ports during the cutover")
_RAFT_FIREWALL = Need(("nft",), "for the Raft firewall; without it, any host can reach the Raft port")
_DEAD_CONNECTIONS = Need(
    ("ss",), "to close dead connections; without it, a failover can take 8 s longer than usual", WARN
)
_PATH_MTU = Need(("ping",), "to check the path MTU", WARN)

TOOL_MISSING = declare_rule(
    "tool-missing",
    BLOCK,
    WARN,
    why="A tool that this run needs is not installed on the host, and the run cannot "
    "[install its package](../start/requirements.md#packages). It is an error if a stage would fail. The tools of "
    "systemd, coreutils and util-linux and `ip` are always required, the tools of `useradd` on new members, "
    "OpenSSH, `tar` and `xargs` with `evnode_seed: copy`, and `nft` with `evnode_intake_ports`. A new cluster also "
    "needs `nft` for its Raft firewall, unless `evnode_close_raft_ports` is false. It is a warning if only a "
    "protection or a check would be missing: `nft` in an existing cluster, `ss` and `ping`.",
    evidence="the `bin` and `sbin` directories in `/`, `/usr` and `/usr/local`.",
    message="Not installed on this host: {expected}",
    remedy="install the missing packages. The check result prints the apt or dnf command",
)


def missing_tools(evidence: Evidence, name: str) -> Iterator[Finding]:
    """Report the tools that a host lacks, in one result for each severity."""
    host = evidence.answering[name]
    missing = {tool for tool, path in host["tools"].items() if path is None}
    missing.difference_update(evidence.coming_tools.get(name, ()))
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


def list_tools_to_install(run: Run) -> dict[str, dict[str, str]]:
    """Return the tools that this run installs, each with its package, by host. Hosts that get none are left out."""
    lacking = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["installable"])
    if not lacking:
        return {}
    chain = run.chain
    # Neither an action nor the start of a stopped member may depend on a package source.
    if run.tags.selected & ACTIONS.keys() or chain["starting"] or chain["state"] in ("committed", "unknown"):
        return {}
    followers = [name for name, profile in run.profiles.items() if profile["mode"] == Mode.FOLLOWER]
    work = _Work(
        state=chain["state"],
        sequencers=run.sequencers,
        joining=chain["joining"],
        copying=[name for name in chain["joining"] if name not in followers],
        seed_source=chain["seed_from"] if chain["seed"] == "copy" else "",
        closes_intake_ports=bool(run.settings.get("evnode_intake_ports")),
        closes_raft_ports=run.settings.get("evnode_close_raft_ports"),
    )
    by_host = {}
    for name, installable in lacking.items():
        needed = {tool for need in _list_needs(work, name) for tool in need.tools}
        if run.settings.get("evnode_client_proxy"):
            needed.add("nft")
        # The host reports only what it lacks. It cannot choose a package.
        tools = {tool: installable[tool] for tool in sorted(needed) if installable.get(tool) in PACKAGES[tool]}
        if tools:
            by_host[name] = tools
    return by_host


def list_packages(run: Run) -> dict[str, list[str]]:
    """Return the packages that this run installs under its lock, by host. The stage clients installs HAProxy."""
    return {name: sorted(set(tools.values())) for name, tools in list_tools_to_install(run).items()}


def is_preview_limited(run: Run) -> bool:
    """Return whether check mode has left out a tool without which the network stages cannot be previewed."""
    is_checking = bool(run.variable("ansible_check_mode"))
    return is_checking and any(tools.keys() & {"ip", "nft"} for tools in list_tools_to_install(run).values())


def _needs(evidence: Evidence, name: str) -> Iterator[Need]:
    options = evidence.options
    followers = [other for other, facts in evidence.answering.items() if facts["mode"] == Mode.FOLLOWER]
    if evidence.answering[name]["systemd_version"] is not None:  # otherwise no-systemd reports the cause
        yield _SYSTEMD
    work = _Work(
        state=options["state"],
        sequencers=evidence.sequencers,
        joining=options["joining"],
        copying=[other for other in options["joining"] if other not in followers],
        seed_source=evidence.seed_source,
        closes_intake_ports=bool(options["intake_ports"]),
        closes_raft_ports=options["close_raft_ports"],
    )
    yield from _list_needs(work, name)


def _list_needs(work: _Work, name: str) -> Iterator[Need]:
    yield _BASE
    if name in work.joining:
        yield _ACCOUNT
    if work.joining and name in work.sequencers:
        yield _SEND_BINARY
    if work.copying and name == work.seed_source:
        yield _SEND_STORE
    if name in work.copying and work.seed_source:
        yield _FETCH_STORE
    if work.closes_intake_ports:
        yield _INTAKE
    if work.closes_raft_ports:
        is_new_cluster = work.state in ("single", "regroup")
        yield _RAFT_FIREWALL if is_new_cluster else _RAFT_FIREWALL._replace(severity=WARN)
    yield _DEAD_CONNECTIONS
    yield _PATH_MTU
