# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whose configuration a load balancer's host has."""

from __future__ import annotations

import hashlib

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import load_balancer

PACKAGED = b"global\n"
OURS = b'# Written by evnode.sequencer_ha for the chain "main"\n    server 127.0.0.10 127.0.0.10:8080 id 7\n'


@pytest.mark.parametrize("algorithm", ["md5", "sha256"])
@pytest.mark.parametrize(
    ("config", "chain_id", "sequencer", "owner"),
    [
        (None, "main", "127.0.0.10", "nobody"),
        (PACKAGED, "main", "127.0.0.10", "package"),
        (PACKAGED + b"#", "main", "127.0.0.10", "other"),
        (OURS, "main", "127.0.0.2", "this_chain"),
        (OURS, "test", "127.0.0.10", "other"),
        (OURS, None, "127.0.0.10", "this_chain"),
        (OURS, None, "127.0.0.1", "other"),
        (OURS.partition(b"\n")[2], None, "127.0.0.10", "other"),
    ],
)
def test_the_owner_of_the_configuration(monkeypatch, algorithm, config, chain_id, sequencer, owner):
    monkeypatch.setattr(load_balancer, "_read_packaged_digest", hashlib.new(algorithm, PACKAGED).hexdigest)
    assert load_balancer.find_owner(config, chain_id, sequencer) == owner
