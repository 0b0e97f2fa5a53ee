# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A path between members that silently drops large packets."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

from lab.settings import Host, Settings
from lab.shell import run

_MAX_BYTES = 1450


@contextlib.contextmanager
def drop_large_packets(lab: Settings, paths: Sequence[tuple[Host, Host]]) -> Iterator[None]:
    """`paths`: the source and the destination of the affected packets. Clients are not affected."""
    rules = [f'iifname "{one.port}" oifname "{other.port}" meta length > {_MAX_BYTES} drop' for one, other in paths]
    table = ["table bridge mtu {", "chain forward {", "type filter hook forward priority 0", *rules, "}", "}", ""]
    nft = ["ip", "netns", "exec", lab.switch_netns, "nft"]
    run([*nft, "-f", "-"], stdin="\n".join(table))
    try:
        yield
    finally:
        run([*nft, "delete", "table", "bridge", "mtu"])


def list_paths(lab: Settings, host: Host) -> list[tuple[Host, Host]]:
    """Return both directions between a host and each other one."""
    others = [other for other in lab.hosts if other != host]
    return [*((host, other) for other in others), *((other, host) for other in others)]
