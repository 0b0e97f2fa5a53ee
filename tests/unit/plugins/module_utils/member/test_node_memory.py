# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's memory, on both versions of cgroups. Unless a test adds them, /proc hides all processes."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.node_memory import (
    NodeMemory,
    read_node_memory,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch import metrics
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._watch.config import WatchConfig

SLICE = "system.slice/system-node.slice"
UNIT = f"{SLICE}/node@a.service"
HOST_AVAILABLE = 8 * 1024


class Host:
    def __init__(self, root, version):
        self.root, self.version = root, version
        self.write("proc/meminfo", "MemTotal:  16 kB\nMemFree:  1 kB\nMemAvailable:    8 kB")
        if version == 2:
            self.write("cgroup/cgroup.controllers", "memory")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(f"{text}\n")

    def start(self, group):
        self.write(f"cgroup/{'systemd' if self.version == 1 else ''}/{group}/cgroup.procs", "10\n11\n12")

    def account(self, group, anonymous, limit=None):
        """The cgroup also has 100 bytes in a tmpfs, and 500 that are reclaimable."""
        if self.version == 1:
            stat = f"rss 0\ntotal_cache 600\ntotal_rss {anonymous}\ntotal_inactive_file 300\ntotal_active_file 200"
            files = {"stat": stat, "usage_in_bytes": anonymous + 600, "limit_in_bytes": limit or 2**63 - 4096}
            group = f"memory/{group}"
        else:
            stat = f"anon {anonymous}\nfile 550\nshmem 100\ninactive_file 300\nactive_file 150\nslab_reclaimable 50"
            files = {"stat": stat, "current": anonymous + 600, "max": limit or "max", "high": "max"}
        for name, text in files.items():
            self.write(f"cgroup/{group}/memory.{name}", text)

    def read(self):
        return read_node_memory("node@a", str(self.root / "cgroup"), str(self.root / "proc"))


@pytest.fixture(params=[1, 2], ids=["v1", "v2"])
def host(request, tmp_path):
    return Host(tmp_path, request.param)


@pytest.mark.parametrize(
    ("limits", "available"),
    [
        pytest.param({}, HOST_AVAILABLE, id="no limit"),
        pytest.param({UNIT: 99_000}, HOST_AVAILABLE, id="more than the host has"),
        pytest.param({UNIT: 1600}, 500, id="full of cache"),
        pytest.param({UNIT: 2500, SLICE: 3000}, 900, id="a slice that others use too"),
        pytest.param({"": 3700}, 600, id="a container"),
    ],
)
def test_the_tightest_limit_counts(host, limits, available):
    host.start(UNIT)
    for group, anonymous in {UNIT: 1000, SLICE: 2000, "": 3000}.items():
        host.account(group, anonymous, limits.get(group))
    assert host.read() == (1000, available)


def test_a_throttled_node_has_nothing_left(tmp_path):
    host = Host(tmp_path, 2)
    host.account(UNIT, 1000, 5000)
    host.write(f"cgroup/{UNIT}/memory.high", 900)
    assert host.read() == (1000, 0)


def test_without_accounting_the_visible_processes_count(host):
    host.start(UNIT)
    assert host.read() == (None, HOST_AVAILABLE)
    host.write("proc/10/status", "Name:\twrapper\nRssAnon:\t   1 kB")
    host.write("proc/11/status", "Name:\tnode\nRssAnon:\t   4 kB\nRssFile:\t  90 kB")
    assert host.read() == (5 * 1024, HOST_AVAILABLE)


def test_a_unit_of_a_user_is_not_the_node(host):
    host.start("user.slice/user-1000.slice/user@1000.service/app.slice/node@a.service")
    assert host.read() == (None, None)


def test_memory_is_exported_while_the_node_does_not_respond(monkeypatch):
    monkeypatch.setattr(metrics, "read_node_memory", {"node": NodeMemory(7, 0)}.get)
    config = WatchConfig("", 0, "127.0.0.1:1", "127.0.0.1:1", switch="/nonexistent/node/current")
    lines = metrics.render_metrics(config).splitlines()
    assert {"evnode_ha_memory_anonymous_bytes 7", "evnode_ha_memory_available_bytes 0"} <= set(lines)
