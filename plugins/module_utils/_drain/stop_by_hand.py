# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The program of the drain service: drain a leader that systemd is about to stop, although no run has drained it.

It leaves the ports closed, because the node still leads afterwards. The service's next start or a timer reopens them.
"""

from __future__ import annotations

import contextlib
import json
import logging
import math
import typing as t

from .._node.rpc import NodeClient, is_leader
from .._system.daemon import start_logging
from .._system.errors import HaError

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._system.wait import Clock

logger = logging.getLogger(__name__)


class DrainConfig(t.NamedTuple):
    """``profile``: the keys that ``plan_drain`` reads. ``timer``: the name of the timer that reopens the ports."""

    profile: t.Mapping[str, t.Any]
    intake_ports: t.Sequence[int]
    client_service: str | None
    timer: str


def main(arguments: t.Sequence[str]) -> int:
    config = DrainConfig(**json.loads(arguments[0]))
    node = NodeClient(config.profile["rpc_address"])
    if not is_leader(node):
        return 0
    from .._system.process import run
    from .._system.wait import SYSTEM_CLOCK

    start_logging("drain service")
    try:
        drain_leader(config, node, run, SYSTEM_CLOCK)
    except HaError as exc:
        logger.warning("The node stops without a complete drain: %s", exc.__cause__ or exc)
    return 0


def drain_leader(config: DrainConfig, node: NodeClient, run: Runner, clock: Clock) -> None:
    """Close the client ports, and wait until all accepted transactions are in a block."""
    # Python compiles a zipapp's modules at every start, and a follower's stop must not wait for these.
    from .._proxy.client_proxy import has_local_filters
    from .._system import systemd
    from . import drain, drain_mark

    unit = config.profile["unit"]
    if drain_mark.is_marked(unit, by_hand=False):
        return
    is_shutdown = run(["systemctl", "is-system-running"]).stdout.strip() == "stopping"
    client = systemd.show(config.client_service, ["Job"], run=run) if config.client_service else {}
    planned = drain.plan_drain(config.profile, config.intake_ports, stops_client=is_shutdown or bool(client.get("Job")))
    if not planned.ports and not has_local_filters(unit):
        return
    # systemd starts no timer during a shutdown. The node's next start reopens the ports in any case.
    with contextlib.suppress(systemd.UnitError):
        systemd.stop(f"{config.timer}.timer", run=run)
        reopen = ["/bin/sh", "-c", drain_mark.reopen_script(unit, by_hand=True)]
        systemd.run_after(config.timer, drain.REOPEN_TIMEOUT_S + math.ceil(planned.scrape_interval_s), reopen, run=run)
    drain_mark.set_drained(unit, is_on=True, by_hand=True)
    if not planned.ports:
        clock.sleep(drain_mark.NOTICE_S)
        return
    drain.close_client_ports(unit, planned.ports, planned.client_url, run, clock, by_hand=True)
    drained = drain.wait_for_inclusion(planned, node, clock)
    if drained.left:
        logger.warning("%s", drained.describe_left())
    elif drained.has_blocks:
        logger.info("Drained the leader: all accepted transactions are in blocks.")
    else:
        logger.info("The leader produced fewer than two blocks in %g s. It is idle or stalled.", planned.timeout_s)
