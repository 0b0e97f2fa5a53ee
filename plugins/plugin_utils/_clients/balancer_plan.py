# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what a run does on a load balancer, and report the outcome. No failure there may stop a run."""

from __future__ import annotations

import typing as t
import zlib
from collections.abc import Iterator, Sequence

from ...module_utils._system.host_firewall import list_allow_commands
from ...module_utils._system.host_port import join_address
from ...module_utils._types.clients import RpcPort
from ...module_utils._types.load_balancer import BalancerHost
from .._findings.finding import as_sentence
from .._findings.typed_command import typed_command
from .._run.decision_results import BalancerReport
from .._run.module_results import TaskResult
from .._run.registered import Result, Variable
from .._run.results import reason_of
from .._run.run import Run
from .._run.vault import Verbatim
from .balancers import BalancerQuery, build_query, check_host, read_port
from .hosts import is_action, read_hosts
from .proxy import plan_proxy
from .rpc_port import find_installed, find_wanted

_STEPS: Sequence[Variable[TaskResult]] = (
    Result.PACKAGES_RETRIED,
    Result.LOAD_BALANCER_KEPT,
    Result.LOAD_BALANCER_WRITTEN,
    Result.LOAD_BALANCER_STARTED,
    Result.LOAD_BALANCER_RELOADED,
    Result.LOAD_BALANCER_TESTED,
)
_MAX_SERVER_ID = 1_000_000  # HAProxy multiplies it by 4096 for its hash ring


class Server(t.TypedDict):
    """The hash of a client depends on ``id``, so it must not change with the other members."""

    address: str
    target: str
    id: int


class BalancerPlan(t.TypedDict):
    """``requests``: those with which the load balancer is tested."""

    state: t.Literal["present", "absent", "skipped"]
    port: int
    servers: t.Sequence[Server]
    requests: t.Sequence[str]


def query_balancer(run: Run) -> BalancerQuery | None:
    """Return the options for reading the task's host, None if the run does not know the chain."""
    view = run.as_member()
    return build_query(view, run.host) if view.find_sequencer_profile() else None


def plan_balancer(run: Run) -> Verbatim[BalancerPlan]:
    """Only a migration run installs a load balancer. An action updates those that this chain has."""
    view, host = run.as_member(), _read_host(run, run.host)
    rpc = _find_open_port(view)
    plan: BalancerPlan = {
        "state": "skipped",
        "port": read_port(view, run.host),
        "servers": [],
        "requests": [],
    }
    if not host or (is_action(view) and host["owner"] != "this_chain"):
        return plan
    if "remove" in view.tags.selected and view.settings.get("evnode_uninstall"):
        return {**plan, "state": "absent"}
    if not rpc or check_host(view, run.host, host):
        return plan
    servers: list[Server] = [
        {
            "address": address,
            "target": join_address(address, rpc["port"]),
            "id": zlib.crc32(address.encode()) % _MAX_SERVER_ID + 1,
        }
        for address in _list_targets(view)
    ]
    return {**plan, "state": "present", "servers": servers, "requests": _list_requests(view)}


def _read_host(run: Run, name: str) -> BalancerHost | None:
    return (run.results.get(Result.LOAD_BALANCER_READ, name) or {}).get("host")


def _find_open_port(run: Run) -> RpcPort | None:
    if run.variable("ansible_check_mode") and not is_action(run):
        return find_wanted(run)
    if run.tags.selected & {"rollback", "remove"} or run.settings.are_held or not read_hosts(run):
        return find_installed(run)
    spec = plan_proxy(run).spec
    return spec.get("rpc") if spec else None


def _list_targets(run: Run) -> list[str]:
    """Discovery has run before this run's cutover or rollback, and a run in which that has failed does not get here."""
    tags = run.tags
    migrates = not is_action(run) and (tags.selects_all or "cutover" in tags.selected)
    if tags.selected & {"rollback", "remove"} or (run.chain["state"] == "single" and not migrates):
        return [run.addresses[run.sequencer]]
    return sorted(run.addresses.values())


def _list_requests(run: Run) -> list[str]:
    if not run.sequencer_profile["execution"]:
        return ["health"]
    spec = plan_proxy(run).spec
    ports = [host["proxy"]["websocket_port"] for host in read_hosts(run).values() if "proxy" in host]
    # With one port for both, it is unknown whether the client serves WebSockets.
    has_websockets = spec and len(spec["ports"]) > 1 and set(ports) & set(spec["ports"])
    return ["json_rpc", "websocket"] if has_websockets else ["json_rpc"]


def report_balancer(run: Run) -> BalancerReport:
    """Return whether the task's host is as the run wants it, and the ``lines`` to print."""
    view, name, plan = run.as_member(), run.host, plan_balancer(run)
    if error := next(_find_errors(run, plan), None):
        label = "WARNING" if is_action(view) else "ERROR"
        return {"is_working": False, "lines": [f"{label}: The load balancer {name} {error}"]}
    host = _read_host(run, name)
    if not host or plan["state"] != "present" or run.variable("ansible_check_mode"):
        return {"is_working": True, "lines": []}
    targets = ", ".join(server["target"] for server in plan["servers"])
    protocols = "HTTP and WebSockets" if "websocket" in plan["requests"] else "clients"
    lines = [f"{name} serves {protocols} on port {plan['port']}, from {targets}."]
    if host["owner"] != "this_chain" and host["firewall"]:
        lines += [
            f"To admit clients, run as root on {name}:",
            *list_allow_commands(host["firewall"], [plan["port"]], []),
        ]
    return {"is_working": True, "lines": lines}


def _find_errors(run: Run, plan: BalancerPlan) -> Iterator[str]:
    """Yield the ends of sentences about the task's host, the cause first."""
    view, name = run.as_member(), run.host
    host, is_check = _read_host(run, name), run.variable("ansible_check_mode")
    again = "run the same command again"
    if "rollback" in view.tags.selected:
        again = f"run {typed_command('repair')}"
    if not host:
        cause = str(reason_of(run.results.get(Result.LOAD_BALANCER_READ, name))).rstrip(".")
        yield f"could not be read ({cause}), and was not updated. When it is back, {again}"
        return
    if plan["state"] == "skipped":
        if is_action(view) and host["owner"] != "this_chain":
            return
        if finding := check_host(view, name, host):
            yield f"was not updated. {finding.message} {as_sentence(finding.remedy)}"
        elif not is_check:
            yield f"was not updated, because the members have not opened their RPC port. Run {typed_command()}"
        return
    for result in (run.results.get(step, name) for step in _STEPS):
        if result and (reason := reason_of(result)):
            yield f"could not be updated: {reason.rstrip('.')}. Fix that, and {again}"
    if error := (run.results.get(Result.LOAD_BALANCER_TESTED, name) or {}).get("error"):
        yield f"does not serve clients: {error}. Check 'journalctl -u haproxy' there, and run {typed_command('status')}"
    targets = {server["address"] for server in plan["servers"]}
    for probe in () if is_check else host["probes"]:
        if probe["address"] in targets and probe["state"] != "open":
            yield (
                f"cannot reach TCP port {probe['port']} of {probe['peer']} ({probe['reason']}). Open that port to it "
                f"in all firewalls, and {again}"
            )


def _list_updated(run: Run) -> dict[str, bool]:
    """Return whether each load balancer that this run has turned to is working."""
    reports = run.results.by_member(Result.LOAD_BALANCER_REPORT, run.balancers)
    return {
        name: bool(report and report.get("is_working"))
        for name, report in reports.items()
        if run.results.get(Result.LOAD_BALANCER_READ, name)
    }


def describe_failure(run: Run) -> str:
    """Return why a migration run has not succeeded, empty if it has. An action only warns."""
    failed = [name for name, is_working in _list_updated(run).items() if not is_working]
    if not failed or is_action(run):
        return ""
    return f"The load balancer {', '.join(failed)} is not up to date (see above). Everything else is done."


def describe_next_step(run: Run) -> str | None:
    working = [name for name, is_working in _list_updated(run).items() if is_working]
    if not working:
        return None
    addresses = ", ".join(f"{name} (port {read_port(run, name)})" for name in working)
    second = " A second load balancer would keep the address up without that host." if len(working) == 1 else ""
    return f"Point your RPC's DNS name at {addresses}.{second}"
