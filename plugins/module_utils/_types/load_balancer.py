# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the host of a load balancer reports."""

from __future__ import annotations

import typing as t

from .host_facts import Firewall, PortProbe

ConfigOwner = t.Literal["nobody", "package", "this_chain", "other"]


class BalancerHost(t.TypedDict):
    """``is_loaded``: whether HAProxy was reloaded after the last change of a configuration of this chain.

    ``header``: the first line of this chain's configuration.
    ``is_port_taken``: by another process. ``probes``: a connection to the RPC port of each member.
    """

    owner: ConfigOwner
    header: str
    has_haproxy: bool
    has_original: bool
    is_loaded: bool
    is_port_taken: bool
    has_ipv6: bool
    firewall: Firewall | None
    addresses: t.Sequence[str]
    probes: t.Sequence[PortProbe]
