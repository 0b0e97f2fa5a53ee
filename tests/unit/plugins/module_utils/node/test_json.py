# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Malformed JSON in files and logs that the chain's account can write gives a normal error, never a traceback."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.node_files import parse_genesis
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.block_log import last_produced_height
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.peer_id import peer_id_of_key
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.signer import address_of
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError

DEEP = b"[" * 200_000


def test_deeply_nested_json_is_not_a_key_or_a_genesis():
    with pytest.raises(HaError, match="is not a valid node key"):
        peer_id_of_key(DEEP, "/home/chain/node_key.json")
    with pytest.raises(HaError, match="is not a valid signing key file"):
        address_of(DEEP, "/home/chain/signer.json")
    assert (parse_genesis(DEEP) or {})["chain_id"] is None


@pytest.mark.parametrize("value", [DEEP.decode(), "9" * 5000, "1e999"], ids=["nested", "long", "endless"])
def test_a_log_line_with_an_invalid_height_is_ignored(value):
    assert last_produced_height([f'{{"message":"produced block","height":{value}}}']) == 0
    assert last_produced_height([f'{{"message":"produced block","height":{value}}}', "produced block height=7"]) == 7
