# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the ports of a copy that no preflight precedes."""

from __future__ import annotations

from ...module_utils._system.errors import HaError
from .._preflight.probed_ports import list_copy_ports
from .._run.chain import Endpoint
from .._run.registered import Result
from .._run.run import Run


def list_source_endpoints(run: Run) -> list[Endpoint]:
    source = run.chain["seed_from"]
    return [{"name": source, "address": run.addresses[source], "port": port} for port in list_copy_ports(run)]


def check_copy_ports(run: Run) -> None:
    """Raise HaError unless the source could listen on the ports, and the joiners have reached them."""
    source, is_rehearsal = run.chain["seed_from"], run.variable("ansible_check_mode")
    opened = run.results.parts(Result.DATA_SYNC_LISTENER, lambda each: each["opened"]).get(source, ())
    if not is_rehearsal and (taken := [port for port in list_copy_ports(run) if port not in opened]):
        raise HaError(
            f"The copy needs TCP port {taken[0]} on {source}, which is in use. Set evnode_copy_port so that it and "
            "the next port are free. Nothing was changed."
        )
    # Check mode opens no port, so only a firewall that drops connections is found.
    reached = ("open", "silent", "refused") if is_rehearsal else ("open", "silent")
    for name, probes in run.results.parts(Result.DATA_SYNC_PROBED, lambda each: each["ports"]).items():
        if blocked := [str(probe["port"]) for probe in probes if probe["state"] not in reached]:
            raise HaError(
                f"{name} cannot connect to TCP port {' and '.join(blocked)} on {source}, which the copy needs. Open "
                "it between the members in all firewalls, or set evnode_copy_port. Nothing was changed."
            )
