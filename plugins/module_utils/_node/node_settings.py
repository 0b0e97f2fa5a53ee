# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a node that code on its host needs. Hosts have no YAML parser."""

from __future__ import annotations

import re
import typing as t

_DA_KEYS = ("da.address", "da.auth_token", "da.signing_addresses", "da.submit_options")


class NodeSettings(t.NamedTuple):
    """It contains the DA token."""

    raft_address: str
    raft_peers: t.Mapping[str, str]
    """The other members' Raft addresses by node ID."""
    p2p_port: int | None
    """None if it is not a TCP port."""
    signs_by_kms: bool
    da: t.Mapping[str, str]
    """The settings for ``DaSettings``, by their dotted keys."""
    has_da_start_height: bool

    @classmethod
    def select(cls, settings: t.Mapping[str, object]) -> NodeSettings:
        """Select them from ev-node's settings, which have dotted keys."""

        def text(key: str) -> str:
            value = settings.get(key) or ""
            return ",".join(map(str, value)) if isinstance(value, list) else str(value)

        peers = (peer.strip().partition("@") for peer in text("raft.peers").split(","))
        port = re.search(r"/tcp/(\d{1,5})", text("p2p.listen_address"))
        return cls(
            raft_address=text("raft.raft_addr"),
            raft_peers={node_id: address for node_id, _at, address in peers if address},
            p2p_port=int(port[1]) if port else None,
            signs_by_kms=text("signer.signer_type") == "kms",
            da={key: text(key) for key in _DA_KEYS},
            has_da_start_height=text("da.start_height") not in ("", "0"),
        )
