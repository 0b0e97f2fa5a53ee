# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Prometheus that looks at the members of a lab, with the configuration and the alerts that operators are given."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import urllib.request
from collections.abc import Iterable, Iterator
from pathlib import Path

from lab import processes
from lab.settings import Settings
from lab.shell import wait_for

_PORT = 19190


class Prometheus:
    """What it says, where it listens."""

    def __init__(self, address: str) -> None:
        self.address = address

    def firing(self) -> set[str]:
        """The names of the alerts that fire now."""
        with urllib.request.urlopen(f"http://{self.address}/api/v1/alerts", timeout=5) as answer:
            alerts = json.load(answer)["data"]["alerts"]
        return {alert["labels"]["alertname"] for alert in alerts if alert["state"] == "firing"}

    def wait(self, wanted: set[str], maybe: Iterable[str] = (), timeout: float = 60) -> None:
        """Wait until these fire and no others, but for some that may."""

        def missing() -> str | None:
            found = self.firing()
            return None if found - set(maybe) == wanted else f"{sorted(found)} fire, and not {sorted(wanted)}"

        wait_for(f"alerts {sorted(wanted)}", missing, timeout=timeout, interval=0.5)


def configure(lab: Settings, folder: Path) -> Path:
    """Write configuration and alerts for a lab, as given but for what would take minutes: two seconds, ten blocks."""
    given = lab.checkout / "monitoring"
    rules = (given / "alerts.yml").read_text(encoding="utf-8")
    rules = re.sub(r"for: \w+", "for: 2s", rules).replace("> 600", "> 10").replace("[2m]", "[15s]")
    (folder / "alerts.yml").write_text(rules, encoding="utf-8")
    text = (given / "prometheus.yml").read_text(encoding="utf-8").replace("interval: 5s", "interval: 1s")
    for host in lab.hosts:
        text = text.replace(f"10.0.0.{host.number}:", f"{host.address}:")
    # The example has five members.
    text = re.sub(r', "10\.0\.0\.\d+:\d+"', "", text)
    path = folder / "prometheus.yml"
    path.write_text(text, encoding="utf-8")
    return path


@contextlib.contextmanager
def watching(lab: Settings, folder: Path) -> Iterator[Prometheus]:
    """Let it run until the block is left; it knows nothing of an earlier one."""
    shutil.rmtree(folder / "prometheus", ignore_errors=True)
    record, seen = lab.run_dir / "prometheus.pid.json", Prometheus(f"{lab.gateway}:{_PORT}")
    argv = ["prometheus", f"--config.file={configure(lab, folder)}", f"--web.listen-address={seen.address}"]
    argv.append(f"--storage.tsdb.path={folder / 'prometheus'}")
    processes.start(argv, record=record, log=folder / "prometheus.log", env=dict(os.environ))

    def silent() -> str | None:
        try:
            seen.firing()
        except OSError as error:
            return str(error)
        return None

    try:
        wait_for("Prometheus", silent, timeout=30)
        yield seen
    finally:
        processes.end(record, soft=10)
