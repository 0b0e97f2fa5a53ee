# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.bench_members`: measure how the controller's CPU time and memory grow with the number of members.

The members are simulated and healthy, and have peered execution clients. Ansible's own work is not included.
"""

from __future__ import annotations

import time
import tracemalloc
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.clients import ClientHost
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS, decide
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.remote import member_options
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import path, proxy_files
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import file_set
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from lab.model.recovery import readings, world
from lab.model.recovery.readings import Result
from tests.unit.plugins import typed_facts
from tests.unit.plugins.action import simulated_cluster

SIZES = (3, 5, 9, 15)
_VALUES = {"cause": "requested", "strict": True, "only_followers": False, "has_extra_vars": False}
_TAGS = {
    "verify_cluster": "verify",
    "summarize_run": "status",
    "restart_scope": "restart",
    "check_rollback": "rollback",
}
_STATUSES = ("verification_status", "verification_health", "restart_before", "rollback_status")
_TOOLS = {name: f"/usr/bin/{name}" for name in ("systemctl", "systemd-run")}
_CLOCK = {"began": 1000.1, "ended": 1000.3, "controller_before": 1000.0, "controller_after": 1000.4}
_FACTS = {"clock": _CLOCK, "sync_ms": 2.0, "systemd_version": 252, "tools": _TOOLS}
_RTT = {"sent": 20, "received": 20, "min_ms": 0.4, "max_ms": 0.6}
_PORTS = {5001: "open", 5002: "refused", 7676: "open"}
_PROXY = {"ports": [{"port": 8545, "addresses": ["0.0.0.0"]}], "relay": {"port": 9311}, "has_haproxy": True}
_EXECUTION = {"eth_url": "http://127.0.0.1:8545", "engine_url": "http://127.0.0.1:8551"}
_PROFILE = {**simulated_cluster.PROFILE, "execution": _EXECUTION, "ports": {"p2p": 7676, "rpc": 7331}}


def read_host(chain: world.World, host: world.Host, disk: simulated_cluster.Host) -> Result:
    """Return the variables of a host after all modules have run, with its readings of every other member."""
    view = readings.view_node(chain, host)
    assert view
    address = readings.address_of(host.name)
    others = {name: readings.address_of(name) for name in chain.names if name != host.name}
    enodes = {name: f"enode://{name}@{readings.address_of(name)}:30303" for name in chain.names}
    profile = {key: value for key, value in readings.sequencer_info(view)["sequencer"].items() if value is not None}
    discovered = {**readings.sequencer_info(view), "sequencer": profile | _PROFILE, "config": disk.read_config()}
    if disk.mode == "unmanaged":
        discovered["material"] = disk.secret_config()
    links = [{"address": each, "rtt_ms": 0.4} for each in others.values()]
    proxy = {"ports": [8545], "leaders": [chain.leader], "unreached": {name: [] for name in chain.names}}
    clients = {"proxy": proxy, "peers": {"enodes": enodes, "connected": list(others)}}
    status = {"member_address": address, "links": links, "clock": _CLOCK, "clients": clients, "reach": {}}
    status = readings.node_status_info(view)["status"] | status | {"profile": discovered["sequencer"]}
    probes = [{"peer": name, "port": port, "state": state} for name in others for port, state in _PORTS.items()]
    client = {"proxy": _PROXY, "peer": {"is_managed": True, "enode": enodes[host.name]}, "enodes": enodes}
    execution = {"genesis_hash": "0x1", "height": readings.height_of(host.store)}
    return {
        "ansible_host": address,
        "discovery_self": discovered,
        "preflight_host": {"host": {**_FACTS, "mode": host.mode, "execution": execution}},
        "preflight_rtt": {"rtt": [{"peer": name, **_RTT} for name in others], "ports": probes},
        "clients_read": {"host": typed_facts.complete(ClientHost, client)},
        **dict.fromkeys(_STATUSES, readings.node_status_info(view) | {"status": status, "config": disk.read_config()}),
    }


def build_config(run: Run) -> list[Any]:
    on_disk = run.host_variable("discovery_self", run.host)["config"] if run.chain["state"] == "cluster" else None
    peer_ids = {name: f"id-{name}" for name in run.names}
    options = file_set.Options(run.chain["cluster"], peer_ids, 0.6, "final" if on_disk else "first", ["raft"])
    return file_set.build_file_set(run, options, on_disk).files


def build_client_path(run: Run) -> Result:
    return proxy_files.render_for_state("inspected", member_options(run), path.build_request(run))


def list_steps(size: int) -> Iterator[tuple[str, Callable[[], Any]]]:
    """Yield the steps of a migration, and then those on its cluster. A run repeats a member's step on each."""

    def on_first(about: str, tag: str = "all") -> Result:
        tagged = variables | {"ansible_run_tags": [tag]}
        return decide(about, Run(tagged, config_from=DECISIONS[about].config_from, values=_VALUES))

    def on_host(step: Callable[[Run], Any], name: str) -> Any:
        return step(Run(variables | {"inventory_hostname": name}))

    cluster = world.create_cluster(size, "node-1")
    first, *joiners = cluster.names
    single = cluster._replace(leader=None).change([first], mode="unmanaged", cluster=0, log=0)
    single = single.change(joiners, mode="absent", cluster=0, runs=False, store=0, log=0)
    disks = {name: simulated_cluster.Host(0) for name in cluster.names}
    disks[first] = simulated_cluster.Cluster().hosts["m1"]
    groups = {"evnode_members": cluster.names, "evnode_sequencer": [first], "evnode_joiners": joiners}
    for state, chain in (("single", single), ("cluster", cluster)):
        hostvars = {host.name: read_host(chain, host, disks[host.name]) for host in chain.hosts}
        variables = typed_facts.complete_variables({"groups": groups, "hostvars": hostvars})
        variables["discovery_chain"] = on_first("describe_chain")
        for about in ("describe_chain", "preflight", "check_config", "plan_run"):
            yield f"{state}: {about}", partial(on_first, about)
        yield f"{state}: config of one member", partial(on_host, build_config, joiners[0])
        yield f"{state}: client path of one member", partial(on_host, build_client_path, joiners[0])
        for name, disk in disks.items() if chain is single else ():
            request = file_set.pack_request({"files": on_host(build_config, name), "based_on": None})
            disk.call("evnode.sequencer_ha.member_files", {"state": "configured", "files": request}, None)
            disk.cluster = 1
            disk.start("raft")
    for about, tag in _TAGS.items():
        yield f"cluster: {about}", partial(on_first, about, tag)


def measure(step: Callable[[], Any]) -> str:
    """Return the lowest CPU time of three calls, and the peak memory of a fourth, because tracing slows it down."""
    times = []
    for _attempt in range(3):
        started = time.process_time()
        step()
        times.append(time.process_time() - started)
    tracemalloc.start()
    step()
    _current, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return f"{1000 * min(times):9.1f} ms {peak / 1024:5.0f} KiB"


def main(sizes: Sequence[int] = SIZES) -> None:
    rows: dict[str, str] = {}
    for size in sizes:
        for name, step in list_steps(size):
            rows[name] = rows.get(name, "") + measure(step)
    header = "".join(f"{size:14} members" for size in sizes)
    for name, cells in {"": header, **rows}.items():
        print(f"{name:35}{cells}")


if __name__ == "__main__":
    main()
