# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check what the addresses of the sequencer's host in its configuration become on the other members."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils._node.host_address import contains_address, rewrite_for_host, shared_services
from .._findings.finding import BLOCK, WARN, Finding, declare_rule
from .._run.addresses import is_loopback
from .._run.running_nodes import value
from .evidence import Evidence

_LISTENERS = ("rpc.address", "instrumentation.prometheus_listen_addr", "instrumentation.pprof_listen_addr")

OTHER_LISTENER = declare_rule(
    "other-listener",
    BLOCK,
    why="In listen addresses, the collection replaces the sequencer's `evnode_address` with each member's own. It "
    "cannot replace any other address of the sequencer's host, and the other members cannot bind to it.",
    evidence="the listen addresses of the node and the application, compared with the addresses of the host's "
    "interfaces.",
    message="The sequencer listens on an address that only this host has, so the other members could not use the "
    "same configuration: {found}",
    remedy="make the sequencer listen on its evnode_address, 127.0.0.1 or 0.0.0.0, or set a different value for the "
    "members in evnode_config_overrides or evnode_application_flags",
)
SERVICE_ON_SEQUENCER = declare_rule(
    "service-on-sequencer",
    WARN,
    why="All members would use a service on the sequencer's host, which makes that host a single point of failure.",
    evidence="URLs with an address of the sequencer's host in `da.address` and in the application's flags.",
    message="All members would depend on a service on this host, and lose it if the host goes down: {found}",
    remedy="to give each member its own instance, set da.address in evnode_config_overrides, or set the flag in "
    "evnode_application_flags of each member",
)


def check_own_addresses(evidence: Evidence) -> Iterator[Finding]:
    """Check listeners and URLs with an address of the sequencer's host."""
    if not evidence.sequencers or not evidence.sequencer:
        return
    name = evidence.sequencers[0]
    member = next((str(member["address"]) for member in evidence.members if member["name"] == name), "")
    host_addresses = set(evidence.sequencer_host["addresses"] if evidence.sequencer_host else ())
    others = sorted(address for address in host_addresses - {member} if not is_loopback(address))
    flags = [str(word) for word in evidence.sequencer["application_flags"]]
    overrides = evidence.options["overrides"]
    settings = [f"{key}={value(evidence.sequencer, key) or ''}" for key in _LISTENERS if key not in overrides]
    for address in others:
        elsewhere = rewrite_for_host([*settings, *flags], address, "")
        changed = [word for word, new in zip([*settings, *flags], elsewhere, strict=True) if word != new]
        if changed:
            yield OTHER_LISTENER(name, f"no listener at {address}, which only this host has", ", ".join(changed))
    services = shared_services(flags, member, "") if member else []
    da_address = str(value(evidence.sequencer, "da.address") or "")
    if member and "da.address" not in overrides and contains_address(da_address, member):
        services.append(f"da.address={da_address}")
    # Without the path of a URL, which may hold a key from the unit's environment.
    services = [re.sub(r"(://[^/?#]*).*", r"\1", service) for service in services]
    if services:
        yield SERVICE_ON_SEQUENCER(name, "services that every member reaches without this host", ", ".join(services))
