# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read values from the statuses and profiles of nodes."""

from __future__ import annotations

import re
from collections.abc import Mapping

from ...module_utils._system.host_port import split_address
from ...module_utils._types.profile import Profile, SettingFacts
from ...module_utils._types.status import Status
from .results import UnreadableHost, only_readable

MAX_CLOCK_OFFSET_S = 3.0
"""A block that is further in the future is not recent: no leader produces the next one before its time."""


def responding(results: Mapping[str, Status | UnreadableHost]) -> dict[str, Status]:
    """Return the statuses of the hosts that were read and whose node has reported its height."""
    return {name: status for name, status in only_readable(results).items() if status["height"] is not None}


def find_leaders(statuses: Mapping[str, Status]) -> list[str]:
    """Return the hosts whose node reports that it is the leader."""
    return [name for name, status in statuses.items() if status["leader"]]


def find_raft_nodes(statuses: Mapping[str, Status]) -> list[str]:
    """Return the hosts whose node responds as a Raft member."""
    return [name for name, status in statuses.items() if status["raft"]]


def profiles_of(statuses: Mapping[str, Status]) -> dict[str, Profile]:
    """Return the profile of each host whose unit a health check could read."""
    return {name: profile for name, status in statuses.items() if (profile := status.get("profile"))}


def list_moved(statuses: Mapping[str, Status]) -> list[str]:
    """Return the members whose host no longer has their Raft address."""
    return [name for name, profile in profiles_of(statuses).items() if profile.get("lost_address")]


def height_of(status: Status) -> int:
    """Return the height of a node, 0 if it does not respond."""
    return status["height"] or 0


def block_time_of(profile: Profile | None) -> float:
    """Return a node's block time in seconds, or ev-node's default if it is unknown."""
    return (profile["block_time_s"] if profile else None) or 1.0


def block_age_s(status: Status) -> float | None:
    """Return the age of a node's latest block when it was read, None if the block's time is unknown."""
    header = status["headers"].get(str(status["height"]))
    return None if header is None else float(status["read_at"] - header["time_ns"] / 1e9)


def has_recent_block(status: Status, interval_s: float) -> bool:
    """Return whether a node's latest block is recent enough for a chain with at most ``interval_s`` between blocks.

    Only a producer's blocks have the time of its own clock. For any other node, False proves nothing: ask
    ``list_receiving_new_blocks`` too.
    """
    age_s = block_age_s(status)
    return age_s is not None and -MAX_CLOCK_OFFSET_S <= age_s <= 2 * interval_s


def list_receiving_new_blocks(statuses: Mapping[str, Status], earlier: Mapping[str, Status]) -> list[str]:
    """Return the nodes that have got a block which no host had in the first reading, as a lagging node does not."""
    known = max((each["height"] or each["stored_height"] or 0 for each in earlier.values()), default=0)
    return [
        name
        for name, status in statuses.items()
        if name in earlier and 0 < height_of(earlier[name]) <= known < height_of(status)
    ]


def block_times(statuses: Mapping[str, Status]) -> dict[str, int]:
    """Return the times of the blocks that were read, by height, in nanoseconds since 1970."""
    headers = {height: header for status in statuses.values() for height, header in status["headers"].items()}
    return {height: header["time_ns"] for height, header in sorted(headers.items(), key=lambda item: int(item[0]))}


def is_lazy(profile: Profile) -> bool:
    """Return whether the node runs in lazy mode, in which it produces blocks only for transactions."""
    return str(value(profile, "node.lazy_mode")).lower() == "true"


def value(profile: Profile | None, key: str) -> object:
    """Return the value of a setting that is in effect on the running node."""
    setting = profile["effective"].get(key) if profile else None
    return setting["value"] if setting else None


def settings_of(profile: Profile | None) -> dict[str, object]:
    """Return the values of all settings that are in effect on the running node."""
    return {key: setting["value"] for key, setting in profile["effective"].items()} if profile else {}


def is_aggregator(profile: Profile | None) -> bool | None:
    """Return whether a unit is configured to produce blocks, None if its settings are unknown."""
    if str(value(profile, "node.aggregator")).lower() in ("1", "t", "true"):
        return True
    return False if profile and profile["settings_known"] else None


def instrumentation_ports(settings: Mapping[str, SettingFacts]) -> set[int]:
    """Return the ports on which ev-node serves its metrics and its profiler, if they are turned on."""
    defaults = {"instrumentation.prometheus_listen_addr": ":26660", "instrumentation.pprof_listen_addr": ":6060"}
    addresses = (str(settings[key]["value"] if key in settings else default) for key, default in defaults.items())
    return {int("0" + re.sub(r"[^0-9]", "", split_address(address)[1])) for address in addresses}
