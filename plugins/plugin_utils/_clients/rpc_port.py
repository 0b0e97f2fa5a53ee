# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether the proxies open the RPC port. It must never be opened to an execution client's ``admin`` API."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Iterator, Mapping

from ...module_utils._system.errors import HaError
from ...module_utils._types.clients import AdminApi, RpcPort
from .._findings.finding import ALL, BLOCK, WARN, Finding, declare_rule
from .._findings.typed_command import typed_command
from .._run.registered import Result
from .._run.run import Run
from .hosts import MANUAL, is_action, read_hosts

PORT_REFUSED = declare_rule(
    "rpc-port-refused",
    BLOCK,
    WARN,
    why="Every member's proxy has to listen on `evnode_rpc_port`. An action, such as `repair`, only warns, and leaves "
    "the port as it is.",
    evidence="the members' listening sockets, and the ports of the node and the collection.",
    message="The client proxy cannot open the RPC port: {found}",
    remedy="set evnode_rpc_port to a port that is free on all members",
)
SERVES_ADMIN = declare_rule(
    "rpc-port-admin",
    BLOCK,
    WARN,
    why="With the `admin` API, anyone who reaches the RPC port could disconnect the execution clients from each other. "
    "A migration run removes it from the units that the collection has installed or adopted, and refuses any other. "
    "All other runs warn, and do not open the port.",
    evidence="`admin_nodeInfo` over HTTP and over a WebSocket at each forwarded port, and the client's flags.",
    remedy=f"remove admin from --http.api and --ws.api, and restart that client; see {MANUAL}#the-admin-api",
)
_NO_ADMIN = "an execution client without the admin API"


class RpcPlan(t.NamedTuple):
    """``port``: what the proxies have now. ``restarts``: the members from whose clients this run removes ``admin``."""

    port: RpcPort | None = None
    findings: t.Sequence[Finding] = ()
    restarts: t.Sequence[str] = ()


def find_installed(run: Run) -> RpcPort | None:
    """Return the port that was open on any member when the run began."""
    installed = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["installed"]).values()
    return next((each["rpc"] for each in installed if each.get("rpc")), None)


def find_wanted(run: Run) -> RpcPort | None:
    """An action does not open a port only because the inventory has load balancers."""
    settings = run.settings
    if not settings.get("evnode_client_proxy"):
        return None
    is_unset = settings.is_unset("evnode_rpc_port")
    if is_unset and (settings.postpones_defaults or not run.balancers):
        return find_installed(run)
    port = settings.get("evnode_rpc_port")
    return {"port": port, "is_private": is_unset} if port else None


def refuse_port(run: Run, member: str, reason: str, remedy: str = "") -> Finding:
    return PORT_REFUSED(member, "a free port", reason, remedy, severity=WARN if is_action(run) else BLOCK)


def plan_rpc(run: Run, forwarded: Collection[int], reserved: Mapping[int, str]) -> RpcPlan:
    """While the wanted port must not be opened, the installed one stays, because it may have clients."""
    wanted = find_wanted(run)
    if not wanted:
        return RpcPlan()
    proxies = [host["proxy"] for host in read_hosts(run).values() if "proxy" in host]
    installed = next((proxy["rpc"] for proxy in proxies if "rpc" in proxy), None)
    findings = list(_check_port(run, wanted["port"], forwarded, reserved))
    exposed = _find_exposed(run, forwarded)
    restarts = [name for name, admin in exposed.items() if admin["is_removable"] and _removes_admin(run)]
    findings += [_report_admin(run, name, admin) for name, admin in exposed.items() if name not in restarts]
    unasked = list_unasked(run, forwarded) if wanted != installed else []
    findings += [report_unasked(name) for name in unasked if name not in run.chain["joining"]]  # it has no client yet
    return RpcPlan(installed if findings or restarts or unasked else wanted, findings, restarts)


def _check_port(run: Run, port: int, forwarded: Collection[int], reserved: Mapping[int, str]) -> Iterator[Finding]:
    hosts = read_hosts(run)
    purposes = {
        **reserved,
        **dict.fromkeys(forwarded, "chain's own client"),
        **{host["proxy"]["relay"]["port"]: "proxy's own" for host in hosts.values() if "proxy" in host},
        **{run.settings.get("evnode_copy_port", name) + step: "copy" for name in run.names for step in (0, 1)},
    }
    if port in purposes:
        yield refuse_port(run, ALL, f"{port} is the {purposes[port]} port")
        return
    for name, host in hosts.items():
        if "rpc" in host and host["rpc"]["is_taken"]:
            yield refuse_port(run, name, f"another process listens on TCP port {port}")


def _read_admin(run: Run) -> dict[str, AdminApi]:
    return {name: admin for name, host in read_hosts(run).items() if "rpc" in host and (admin := host["rpc"]["admin"])}


def _find_exposed(run: Run, forwarded: Collection[int]) -> dict[str, AdminApi]:
    admin_apis = _read_admin(run).items()
    return {name: admin for name, admin in admin_apis if {*admin["served"], *admin["configured"]} & set(forwarded)}


def _removes_admin(run: Run) -> bool:
    """Return whether this run includes the stage finalize, or shows what such a run would do."""
    return not is_action(run) and bool(run.tags.selects_all or run.tags.selected & {"preflight", "plan", "finalize"})


def _report_admin(run: Run, name: str, admin: AdminApi) -> Finding:
    ports = ", ".join(map(str, sorted({*admin["served"], *admin["configured"]})))
    found = f"Its execution client serves the admin API on TCP port {ports}, which the RPC port would expose"
    if admin["is_removable"]:
        return SERVES_ADMIN(name, _NO_ADMIN, found, f"to remove it, run {typed_command()}", severity=WARN)
    restart = "restart that client" if run.chain["state"] == "single" else f"run {typed_command('restart')}"
    remedy = (
        f"the collection has not written these flags of {admin['unit']}.service. List the other APIs in its "
        f"--http.api and --ws.api, without admin and all, and {restart}"
    )
    return SERVES_ADMIN(name, _NO_ADMIN, found, remedy, severity=WARN if is_action(run) else BLOCK)


def list_unasked(run: Run, forwarded: Collection[int]) -> list[str]:
    """Return the members whose clients have not said whether they serve ``admin``. Any of them can lead."""
    if not run.sequencer_profile["execution"]:
        return []
    admin_apis = _read_admin(run)
    return [
        name for name in run.names if name not in admin_apis or set(admin_apis[name]["unanswered"]) & set(forwarded)
    ]


def report_unasked(name: str) -> Finding:
    found = "Its execution client did not say whether it serves the admin API, so the RPC port is not opened"
    return SERVES_ADMIN(name, _NO_ADMIN, found, f"once it responds, run {typed_command()}", severity=WARN)


def refuse_admin_flags(run: Run) -> None:
    """Raise HaError if a restart would turn on ``admin`` behind the open RPC port."""
    hosts = read_hosts(run)
    forwarded = {port for host in hosts.values() if "proxy" in host for port in host["proxy"]["intercepted"]}
    units = [
        f"{admin['unit']}.service on {name}"
        for name, admin in _read_admin(run).items()
        if forwarded & set(admin["configured"]) - set(admin["served"])
    ]
    if units:
        raise HaError(
            f"The flags of {', '.join(units)} turn on the admin API, which the open RPC port would expose. Remove "
            "admin and all from --http.api and --ws.api there, and run the same command again. No member was restarted."
        )
