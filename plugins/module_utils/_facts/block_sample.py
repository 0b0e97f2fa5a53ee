# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a sample of a host's blocks, to compare its history with the other hosts', also if its node is down."""

from __future__ import annotations

import contextlib
import functools
import time
from collections.abc import Callable, Sequence

from .._da.da_config import read_da_settings, read_proxy_variables
from .._da.da_start import read_start_height
from .._member import mode, seal
from .._member.guard_state import STORED_HEIGHT, guard_directory, read_height
from .._member.history import WRITE_INTERVAL_BLOCKS, history_path, is_rejection, read_history
from .._node import raft_store
from .._node.da_search import OwnChain, read_own_chain, search_da
from .._node.execution import ExecutionClient, ExecutionError
from .._node.flags import execution_url
from .._node.rpc import NodeClient, RpcError
from .._system.as_account import with_account
from .._system.errors import HaError
from .._system.paths import CONFIG_DIR, STATE_DIR
from .._system.service_account import unit_account
from .._system.trusted_path import TrustedPath
from .._types.forks import BlockSample, DaAnswer, DaSearch
from .._types.mode import Mode
from .da import request_unprivileged
from .node_error import read_error_lines
from .status import StatusQuery, find_addresses
from .unit_command import start_arguments

_READ_TIMEOUT_S = 30.0
_SEARCH_TIMEOUT_S = 90.0


def read_sample(
    unit: str, heights: Sequence[int], searches: Sequence[DaSearch], chain_id: str, namespace: str
) -> BlockSample:
    """Return what can be read. ``chain_id`` and ``namespace`` (hex) are for a search while the node is down."""
    sample: BlockSample = {
        "heights": heights,
        "is_running": False,
        "times": {},
        "client_hashes": {},
        "tips": [],
        "breaks": [],
        "stored": 0,
        "da_start": 0,
        "is_rejecting": False,
        "da": [],
    }
    if address := find_addresses(StatusQuery(unit=unit)).rpc_address:
        with contextlib.suppress(RpcError):
            _read_node(sample, NodeClient(address, total=_READ_TIMEOUT_S))
    if not sample["is_running"]:
        _read_records(sample, unit)
    deadline = time.monotonic() + _SEARCH_TIMEOUT_S
    for search in searches:
        answer = None
        if address and sample["is_running"]:
            answer = _search(unit, functools.partial(read_own_chain, NodeClient(address), search), search, deadline)
        # Without a quorum, a node exits during the search.
        if (
            (not answer or answer["error"])
            and search["start"]
            and chain_id
            and namespace
            and _has_own_log(sample, unit)
        ):
            logged = _search_with_log(unit, chain_id, namespace, search, deadline)
            answer = logged if not answer or (logged and logged["header"]) else answer
        sample["da"] = [*sample["da"], *filter(None, [answer])]
    with contextlib.suppress(HaError):
        if url := execution_url(start_arguments(unit)):
            _read_client(sample, ExecutionClient(url, total=_READ_TIMEOUT_S))
    return sample


def _read_node(sample: BlockSample, node: NodeClient) -> None:
    tip, times = node.state()["height"], {}
    for height in sample["heights"]:
        try:
            if height <= tip:
                times[str(height)] = node.block(height)["time_ns"]
        except RpcError as exc:
            if exc.kind not in ("not_found", "http"):  # pruned, or damaged
                raise
    sample.update({"is_running": True, "times": times, "tips": [tip], "stored": tip})


def _read_records(sample: BlockSample, unit: str) -> None:
    history = read_history(history_path(unit))
    if history:
        sample["breaks"] = [fork.height for fork in history.forks]
        sample["stored"] = history.highest + WRITE_INTERVAL_BLOCKS
    with contextlib.suppress(HaError, OSError):
        sample["stored"] = read_height(guard_directory(unit), STORED_HEIGHT) or sample["stored"]
        sample["da_start"] = read_start_height(unit) or 0
        errors = read_error_lines(unit)
        sample["is_rejecting"] = bool(errors) and is_rejection(errors[-1])
    if not _has_own_log(sample, unit):
        return
    with contextlib.suppress(HaError, OSError):
        read = functools.partial(read_committed, heights=sample["heights"])
        tip, sample["times"] = with_account(*seal.locate_log(STATE_DIR, unit), read, limit=_READ_TIMEOUT_S)
        sample["tips"] = [tip] if tip else []
        sample["stored"] = sample["stored"] or tip


def _has_own_log(sample: BlockSample, unit: str) -> bool:
    """A leader with another history overwrites the Raft log, while the store keeps its blocks."""
    return not sample["breaks"] and not sample["is_rejecting"] and mode.current(CONFIG_DIR, unit) == Mode.RAFT


def read_committed(log: TrustedPath, heights: Sequence[int]) -> tuple[int, dict[str, int]]:
    """Return the newest committed height of a Raft log, and the times of its blocks at these heights.

    The last block is left out, because only the next one proves that it was committed.
    """
    wanted = set(heights)
    lowest, newest = min(wanted, default=0), 0
    times: dict[str, int] = {}
    for height, time_ns in raft_store.blocks(log):
        newest = newest or height
        if height < newest and height in wanted and time_ns:
            times.setdefault(str(height), time_ns)
        if height < lowest or not wanted:
            break
    return max(newest - 1, 0), times


def _read_client(sample: BlockSample, client: ExecutionClient) -> None:
    """The head is left out, because it may be an abandoned block."""
    tip, hashes = client.height() - 1, {}
    for height in sample["heights"]:
        with contextlib.suppress(ExecutionError):
            if height <= tip:
                hashes[str(height)] = client.block(height)["hash"]
    sample["client_hashes"] = hashes
    if tip > 0 and not sample["is_running"]:
        sample["tips"] = [*sample["tips"], tip]
        sample["stored"] = max(sample["stored"], tip + 1)


def _search_with_log(unit: str, chain_id: str, namespace: str, search: DaSearch, deadline: float) -> DaAnswer | None:
    """Look for a block that differs from the Raft log. It can show that there is one, but not that there is none."""
    try:
        read = functools.partial(read_committed, heights=range(search["first"], search["last"] + 1))
        tip, times = with_account(*seal.locate_log(STATE_DIR, unit), read, limit=_READ_TIMEOUT_S)
    except (HaError, OSError):
        return None

    def is_own(height: int, time_ns: int) -> bool | None:
        if str(height) in times:
            return times[str(height)] == time_ns
        return False if 0 < tip < height - 1 else None

    return _search(
        unit,
        lambda: OwnChain(chain_id, namespace, None, read_start_height(unit), is_own, is_complete=False),
        search,
        deadline,
    )


def _search(unit: str, read_chain: Callable[[], OwnChain], search: DaSearch, deadline: float) -> DaAnswer:
    try:
        settings = read_da_settings(unit, mode=mode.current(CONFIG_DIR, unit))
        ask = functools.partial(
            search_da, read_chain, settings.with_proxy(read_proxy_variables(unit)), search, deadline
        )
        return request_unprivileged(unit_account(unit), ask, _SEARCH_TIMEOUT_S + _READ_TIMEOUT_S)
    except (HaError, OSError) as exc:
        return {"search": search, "header": None, "error": str(exc), "is_gone": False}
