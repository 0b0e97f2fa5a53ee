# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node's memory, on both versions of cgroups. Unless a test adds them, /proc hides all processes."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.host import read_memory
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


@pytest.mark.parametrize(
    ("changes", "limit", "available"),
    [
        pytest.param({}, None, HOST_AVAILABLE + 4000, id="its clean part"),
        pytest.param({"c_min": 3000}, None, HOST_AVAILABLE + 2000, id="down to its minimum"),
        pytest.param({"c_min": 6000}, None, HOST_AVAILABLE, id="below its minimum"),
        pytest.param({"memory_all_bytes": 64 * 1024}, None, HOST_AVAILABLE, id="a container sees the host's"),
        pytest.param({}, 1600, 500, id="a unit's limit still counts"),
    ],
)
def test_the_cache_of_zfs_is_available(host, changes, limit, available):
    stats = {"size": 5000, "c_min": 500, "memory_all_bytes": 16 * 1024, "l2_size": 70_000, **changes}
    stats.update({f"{state}_evictable_{kind}": 1000 for state in ("mru", "mfu") for kind in ("data", "metadata")})
    lines = [f"{name:<31} 4    {value}" for name, value in {**stats, "mru_ghost_evictable_data": 9000}.items()]
    host.write("proc/spl/kstat/zfs/arcstats", "\n".join(["9 1 0x01 147 39984 1 2", "name  type data", *lines]))
    host.start(UNIT)
    host.account(UNIT, 1000, limit)
    assert host.read() == (1000, available)
    if not limit:
        assert read_memory(str(host.root / "proc"))["available"] == available, "preflight has another figure"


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
