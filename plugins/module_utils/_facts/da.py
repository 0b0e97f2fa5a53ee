# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA part of a node's status."""

from __future__ import annotations

import functools
import os
import typing as t

from .._da.da_config import read_da_settings, read_proxy_variables
from .._da.da_gap import is_reading_gap, read_uptime_s
from .._da.da_start import read_start_height
from .._node import da_client
from .._node.da_history import find_lost_history
from .._node.da_progress import included_height, read_progress, submitted_height
from .._node.rpc import NodeClient, RpcError
from .._system.as_account import NOBODY, Account, as_account
from .._system.errors import HaError
from .._system.service_account import unit_account
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until

_T = t.TypeVar("_T")

_NODE_TIMEOUT_S = 10.0
_NORMAL_LAG_S = 120.0  # the lowest limit of the health check
MEASURE_S = 8.0  # longer than a Celestia block
_POLL_INTERVAL_S = 0.5
_PROBE_TIMEOUT_S = 40.0  # the probe has a shorter one, but the account can suspend its process


def read_da_status(rpc_address: str, member_unit: str | None, *, measures: bool = False) -> dict[str, t.Any]:
    """Return the node's DA progress and, for the unit of a cluster member, its ``access`` to its DA node."""
    status = read_progress(NodeClient(rpc_address, total=_NODE_TIMEOUT_S))
    lag_s = status["include_lag_s"]
    if measures and (lag_s is None or lag_s > _NORMAL_LAG_S):
        node = NodeClient(rpc_address)
        status["is_advancing"] = wait_until(
            lambda: included_height(node) > status["included"], bool, timeout=MEASURE_S, interval=_POLL_INTERVAL_S
        ).ok
    if member_unit:
        status["access"] = probe_member(member_unit)
        is_reachable = status["access"]["result"] != da_client.UNREACHABLE
        if is_reachable and status["included_da_height"] and (lost := _find_lost_history(rpc_address, member_unit)):
            status["lost_history"] = lost
        elif status.get("is_advancing") is False and _is_reading_gap(rpc_address, member_unit):
            status["is_reading_gap"] = True
        if start_height := read_start_height(member_unit):
            status["start_height"] = start_height
    return status


def _find_lost_history(rpc_address: str, unit: str) -> str | None:
    try:
        settings = read_da_settings(unit).with_proxy(read_proxy_variables(unit))
        ask = functools.partial(find_lost_history, NodeClient(rpc_address), settings)
        return request_unprivileged(unit_account(unit), ask, _PROBE_TIMEOUT_S)
    except (HaError, OSError):
        return None


def _is_reading_gap(rpc_address: str, unit: str) -> bool:
    try:
        settings = read_da_settings(unit).with_proxy(read_proxy_variables(unit))
        ask = functools.partial(is_reading_gap, NodeClient(rpc_address), settings, read_uptime_s(unit))
        return request_unprivileged(unit_account(unit), ask, _PROBE_TIMEOUT_S)
    except (HaError, OSError):
        return False


def probe_member(unit: str) -> dict[str, t.Any]:
    """Probe the DA node with the address and token in the configuration of this cluster member."""
    try:
        return probe_unprivileged(read_da_settings(unit).with_proxy(read_proxy_variables(unit)), unit)
    except HaError as exc:
        return da_client.unchecked(exc.message)


def probe_unprivileged(
    settings: da_client.DaSettings, unit: str | None, start_height: int | None = None, *, tests_size: bool = False
) -> dict[str, t.Any]:
    """Probe the DA node as the account of a unit, or as nobody if this host has no such unit or it runs as root.

    The address and the token come from the sequencer's evnode.yaml, which its account may be able to write. As root,
    the request would reach services that a firewall reserves for root.
    """
    probe = functools.partial(da_client.probe, settings, start_height=start_height, tests_size=tests_size)
    if os.geteuid() != 0:
        return probe()
    timeout = _PROBE_TIMEOUT_S + (da_client.LARGE_REQUEST_TIMEOUT_S if tests_size else 0)
    try:
        account = unit_account(unit) if unit else NOBODY
        return request_unprivileged(account, probe, timeout)
    except (HaError, OSError) as exc:
        return da_client.unchecked(f"the test could not run as the node's account ({exc})")


def request_unprivileged(account: Account, requests: t.Callable[[], _T], timeout: float) -> _T:
    """Send requests to a DA node as the node's account, or as nobody if that is root."""
    "".encode("idna")  # load the codec now: the account may be unable to read this Python's library
    return as_account(account if account.uid else NOBODY, requests, limit=timeout)


def wait_for_submission(rpc_address: str, timeout: float, clock: Clock = SYSTEM_CLOCK) -> dict[str, t.Any]:
    """Wait until the node's latest block has been submitted. Returns that ``height``, and what was ``submitted``."""
    node = NodeClient(rpc_address)
    seen: dict[str, t.Any] = {"height": None, "submitted": None}

    def poll() -> bool:
        try:
            seen["height"] = seen["height"] or node.state()["height"]
            seen["submitted"] = submitted_height(node)
        except RpcError:
            return False
        return bool(seen["submitted"] >= seen["height"])

    return {"done": wait_until(poll, bool, timeout=timeout, interval=_POLL_INTERVAL_S, clock=clock).ok, **seen}


class InclusionWait(t.NamedTuple):
    """By how many blocks the DA-included height has ``advanced``, and its ``lag`` behind the height ``goal``."""

    advanced: int
    lag: int
    goal: int


def wait_for_inclusion(rpc_address: str, timeout: float, clock: Clock = SYSTEM_CLOCK) -> InclusionWait:
    """Wait until the node has seen included what is submitted now."""
    node = NodeClient(rpc_address, timeout=_NODE_TIMEOUT_S)
    first, goal = included_height(node), submitted_height(node)
    last = wait_until(
        lambda: included_height(node),
        lambda height: height >= goal,
        timeout=timeout,
        interval=_POLL_INTERVAL_S,
        clock=clock,
    ).last
    return InclusionWait(last - first, max(goal - last, 0), goal)
