# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draw block intervals, client latency, faults and alerts over the time of a soak test."""

from __future__ import annotations

import itertools
from collections.abc import Iterable
from pathlib import Path

from matplotlib.figure import Figure
from matplotlib.ticker import LogLocator

from lab.soak.record import Record


def draw(record: Record, title: str, path: Path) -> None:
    def minutes(times: Iterable[float]) -> list[float]:
        return [(at - record.events[0].began_at) / 60 for at in times]

    figure = Figure(figsize=(12, 9), layout="constrained")
    figure.suptitle(title)
    blocks, latency, faults, alerts = figure.subplots(4, sharex=True, height_ratios=(1, 1, 2, 1))
    intervals = [after - before for before, after in itertools.pairwise(record.block_times)]
    blocks.semilogy(minutes(record.block_times[:-1]), intervals, linewidth=0.6)
    blocks.set_ylabel("Block interval (s)")
    for label, style, size, requests in (
        ("included", "C0.", 1, [each for each in record.requests if not each.error and not each.is_lost]),
        ("failed", "C1+", 6, [each for each in record.requests if each.error]),
        ("lost", "C3x", 6, [each for each in record.requests if each.is_lost]),
    ):
        times, seconds = minutes(each.at for each in requests), [each.seconds for each in requests]
        latency.semilogy(times, seconds, style, markersize=size, label=f"{len(requests):,} {label}")
    latency.set_ylabel("Client latency (s)")
    for axes in (blocks, latency):
        axes.yaxis.set_major_formatter("{x:g}")
    blocks.yaxis.set_minor_locator(LogLocator(subs=(2, 5)))
    blocks.yaxis.set_minor_formatter("{x:g}")
    latency.legend(loc="upper left", bbox_to_anchor=(1, 1))
    for event in record.events:
        began, ended, healthy = minutes([event.began_at, event.ended_at, event.healthy_at or event.ended_at])
        color, label = ("C3", "hits the leader") if event.hits_leader else ("C0", "other")
        faults.barh(event.kind, healthy - began, left=began, color="0.85", label="until checked healthy")
        faults.barh(event.kind, ended - began, left=began, color=color, edgecolor=color, label=label)
    handles, labels = faults.get_legend_handles_labels()
    by_label = dict(zip(labels, handles, strict=True))
    faults.legend(by_label.values(), by_label.keys(), loc="upper left", bbox_to_anchor=(1, 1))
    for name, seen in record.alerts.items():
        alerts.plot(minutes(seen), [name] * len(seen), "C1|")
    if not record.alerts:
        alerts.set_yticks([0.5], ["No alert"])
    alerts.margins(y=0.2)
    alerts.set_xlabel("Minutes")
    figure.savefig(path, dpi=100)
