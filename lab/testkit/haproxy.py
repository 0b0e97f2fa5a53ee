# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a load balancer in front of the members, with the configuration that the collection ships."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path

from lab import processes
from lab.settings import Settings
from lab.shell import wait_for

PORT = 19090


def configuration(lab: Settings, example: str, port: int) -> str:
    """Return the example configuration with the addresses of a lab, and the members' client port."""
    for host in lab.hosts:
        example = re.sub(rf"(server {host.name}) [\d.]+:\d+", rf"\1 {host.address}:{port}", example)
    # The example has five members.
    example = re.sub(r"^ *server \S+ 10\.0\.0\..*\n", "", example, flags=re.MULTILINE)
    return example.replace("bind :9090", f"bind {lab.gateway}:{PORT}")


@contextlib.contextmanager
def run_haproxy(lab: Settings, directory: Path, port: int) -> Iterator[tuple[str, int]]:
    """Run HAProxy in front of a port of the members, and yield its listen address."""
    example = (lab.checkout / "monitoring" / "haproxy.cfg").read_text(encoding="utf-8")
    path = directory / "haproxy.cfg"
    path.write_text(configuration(lab, example, port), encoding="utf-8")
    log = directory / "haproxy.log"
    log.unlink(missing_ok=True)
    record = lab.run_dir / "haproxy.pid.json"
    processes.start(["haproxy", "-db", "-f", str(path)], record=record, log=log, env=dict(os.environ))

    def unchecked() -> str | None:
        # Until its first health checks, HAProxy treats every server as the leader.
        down = log.read_text(encoding="utf-8").count(" is DOWN")
        return None if down >= len(lab.hosts) - 1 else f"{down} servers that do not lead"

    try:
        wait_for("the first checks of HAProxy", unchecked, timeout=10)
        yield lab.gateway, PORT
    finally:
        processes.terminate(record, soft=5)
