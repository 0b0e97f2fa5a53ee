# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a load balancer in front of the members, with a configuration that the collection ships."""

from __future__ import annotations

import contextlib
import os
import re
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from lab import execution, processes
from lab.settings import Settings
from lab.shell import wait_for


class Example(NamedTuple):
    """A file in monitoring/, and the ports on which it listens at the lab machine's address."""

    file: str
    port: int
    websocket_port: int


TO_LEADER = Example("haproxy.cfg", 19090, 19091)
STICKY = Example("haproxy-sticky.cfg", 19092, 19093)


def configure(lab: Settings, example: Example, port: int) -> str:
    """Return the example with the changes that its first lines ask for. `port` is the members' client port."""
    text = (lab.checkout / "monitoring" / example.file).read_text(encoding="utf-8")
    text = text.replace(f"bind :{execution.ETH_PORT}", f"bind {lab.gateway}:{example.port}")
    text = text.replace(f"bind :{execution.WS_PORT}", f"bind {lab.gateway}:{example.websocket_port}")
    if port != execution.ETH_PORT:
        text = text.partition("listen websockets")[0].replace(f":{execution.ETH_PORT}", f":{port}")

    def list_members(servers: re.Match[str]) -> str:
        first = servers[0].splitlines(keepends=True)[0]
        return "".join(first.replace("node-1", host.name).replace("10.0.0.1", host.address) for host in lab.hosts)

    return re.sub(r"(?:^ +server .*\n)+", list_members, text, flags=re.MULTILINE)


@contextlib.contextmanager
def run_haproxy(lab: Settings, directory: Path, port: int, example: Example = TO_LEADER) -> Iterator[tuple[str, int]]:
    """Run HAProxy in front of a port of the members, and yield its listen address."""
    path = directory / example.file
    path.write_text(configure(lab, example, port), encoding="utf-8")
    log = path.with_suffix(".log")
    log.unlink(missing_ok=True)
    record = lab.run_dir / f"{path.stem}.pid.json"
    processes.start(["haproxy", "-db", "-f", str(path)], record=record, log=log, env=dict(os.environ))

    def describe_start() -> str | None:
        output = log.read_text(encoding="utf-8")
        # Until its first health checks, HAProxy treats every server as the leader.
        if example == TO_LEADER and len(re.findall(r"Server rpc/\S+ is DOWN", output)) < len(lab.hosts) - 1:
            return f"several leaders: {output}"
        try:
            socket.create_connection((lab.gateway, example.port), timeout=5).close()
        except OSError as error:
            return f"{error}: {output}"
        return None

    try:
        wait_for("the start of HAProxy", describe_start, timeout=60)
        yield lab.gateway, example.port
    finally:
        processes.terminate(record, soft=5)
