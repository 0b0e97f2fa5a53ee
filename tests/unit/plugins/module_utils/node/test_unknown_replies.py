# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A response in an unknown format is an error, and never reads as height 0, a follower or a missing key."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.rpc import NodeClient, RpcError


@pytest.mark.parametrize(
    ("read", "status", "body"),
    [
        (NodeClient.state, 200, b'{"chainState": {"lastBlockHeight": "7"}}'),
        (NodeClient.raft_node, 200, b'{"role": "leader", "node_id": "a"}'),
        (NodeClient.p2p_head, 200, b'{"stores": [{"label": "Headers", "head": {"height": "7"}}]}'),
        (NodeClient.pruned_height, 200, b'{"number": "7"}'),
        (NodeClient.pruned_height, 200, b'{"value": "Nw=="}'),
        (NodeClient.pruned_height, 404, b"404 page not found"),
        (lambda node: node.block(7), 200, b'{"block": {"signedHeader": {"header": {"height": "7"}}}}'),
        (lambda node: node.block(7), 404, b"404 page not found"),
    ],
)
def test_an_unknown_format_is_an_error(monkeypatch, read, status, body):
    monkeypatch.setattr(NodeClient, "_request", lambda *_arguments, **_options: (status, body))
    with pytest.raises(RpcError) as caught:
        read(NodeClient("127.0.0.1:1"))
    assert caught.value.kind == "bad_answer"
