# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Prometheus against the members of a lab, with the configuration and alerts that the collection ships."""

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
    """A client for the Prometheus API at `address`."""

    def __init__(self, address: str) -> None:
        self.address = address

    def firing(self) -> set[str]:
        """Return the names of the alerts that are currently firing."""
        with urllib.request.urlopen(f"http://{self.address}/api/v1/alerts", timeout=5) as response:
            alerts = json.load(response)["data"]["alerts"]
        return {alert["labels"]["alertname"] for alert in alerts if alert["state"] == "firing"}

    def wait(self, wanted: set[str], maybe: Iterable[str] = (), timeout: float = 60) -> None:
        """Wait until exactly the `wanted` alerts fire, ignoring those in `maybe`."""

        def missing() -> str | None:
            found = self.firing()
            return None if found - set(maybe) == wanted else f"{sorted(found)} fire, and not {sorted(wanted)}"

        wait_for(f"alerts {sorted(wanted)}", missing, timeout=timeout, interval=0.5)


def configure(lab: Settings, directory: Path) -> Path:
    """Write the shipped configuration and alerts for a lab, with thresholds shortened to two seconds or ten blocks."""
    shipped = lab.checkout / "monitoring"
    rules = (shipped / "alerts.yml").read_text(encoding="utf-8")
    # A rule that holds its condition, here for 2 s, waits that much longer.
    rules = re.sub(r"(:5s\]\)\s+for:) 2s", r"\1 4s", re.sub(r"for: \w+", "for: 2s", rules))
    rules = rules.replace("> 600", "> 10").replace("[2m]", "[15s]")
    rules = rules.replace("interval: 5s", "interval: 1s").replace("offset 20s", "offset 10s")
    rules = re.sub(r"\[\dm:5s\]", "[2s:1s]", rules.replace("[5m:5s]) > 12", "[10s:1s]) > 2"))
    (directory / "alerts.yml").write_text(rules, encoding="utf-8")
    text = (shipped / "prometheus.yml").read_text(encoding="utf-8").replace("interval: 5s", "interval: 1s")
    for host in lab.hosts:
        text = text.replace(f"10.0.0.{host.number}:", f"{host.address}:")
    # The example has five members.
    text = re.sub(r', "10\.0\.0\.\d+:\d+"', "", text)
    path = directory / "prometheus.yml"
    path.write_text(text, encoding="utf-8")
    return path


@contextlib.contextmanager
def run_prometheus(lab: Settings, directory: Path, config: Path | None = None) -> Iterator[Prometheus]:
    """Run Prometheus in this context, starting with an empty database. The default `config` is that of `configure`."""
    config = config or configure(lab, directory)
    shutil.rmtree(directory / "prometheus", ignore_errors=True)
    record, prometheus = lab.run_dir / "prometheus.pid.json", Prometheus(f"{lab.gateway}:{_PORT}")
    argv = ["prometheus", f"--config.file={config}", f"--web.listen-address={prometheus.address}"]
    argv.append(f"--storage.tsdb.path={directory / 'prometheus'}")
    processes.start(argv, record=record, log=directory / "prometheus.log", env=dict(os.environ))

    def probe() -> str | None:
        try:
            prometheus.firing()
        except OSError as error:
            return str(error)
        return None

    try:
        wait_for("Prometheus", probe, timeout=30)
        yield prometheus
    finally:
        processes.terminate(record, soft=10)
