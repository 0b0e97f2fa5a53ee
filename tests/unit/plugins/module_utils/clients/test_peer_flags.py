# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An execution client gets the members as peers, and admits no more strangers than before."""

from __future__ import annotations

import os
import random

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import peer_flags
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients.execution_unit import ExecutionUnit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.enode import derive_id
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import append_arguments_from

MEMBERS, ENODES = ["10.0.0.1", "fd00::2"], ["enode://a@10.0.0.1:1", "enode://b@[fd00::2]:1"]


def client(kind, flags, data_dir="/data", *, is_managed=True):
    return ExecutionUnit("client", kind, flags, str(data_dir), "/", Account(os.geteuid(), os.getegid()), 0, is_managed)


@pytest.mark.parametrize(
    ("flags", "added"),
    [
        ({}, []),
        ({"maxpeers": "0", "port": "0"}, ["--port=30303", "--maxpeers=6", "--netrestrict=10.0.0.1/32,fd00::2/128"]),
        ({"maxpeers": "0", "netrestrict": "10.0.0.0/8"}, ["--maxpeers=6", "--netrestrict=10.0.0.1/32,fd00::2/128"]),
        ({"netrestrict": "10.0.0.0/8"}, ["--netrestrict=10.0.0.0/8,fd00::2/128"]),
    ],
)
def test_a_managed_geth_gets_the_flags_that_the_operator_is_asked_for(flags, added):
    built = peer_flags.build_flags(client("geth", flags), ENODES, MEMBERS, MEMBERS[1], is_trusted_only=False)
    assert built == ["--config=/data/evnode-peers.toml", *added]
    assert peer_flags.find_advice(client("geth", flags), MEMBERS, MEMBERS[1]) is None
    for unchanged in (client("geth", flags, is_managed=False), client("geth", {**flags, "config": "own.toml"})):
        assert peer_flags.find_advice(unchanged, MEMBERS, MEMBERS[1]) == (
            f"set {' '.join(added)} in client.service" if added else None
        )


@pytest.mark.parametrize(
    ("flags", "settings", "added"),
    [({}, "", ["--trusted-only"]), ({"trusted-only": ""}, "", []), ({}, "[peers]\ntrusted_nodes_only = true\n", [])],
)
def test_reth_is_as_closed_as_the_sequencers_and_gets_no_flag_twice(tmp_path, flags, settings, added):
    (tmp_path / "reth.toml").write_text(settings)
    built = peer_flags.build_flags(client("reth", flags, tmp_path), ENODES, MEMBERS, MEMBERS[0], is_trusted_only=True)
    assert built == [f"--trusted-peers={','.join(ENODES)}", *added]


@pytest.mark.parametrize(
    ("flags", "address", "added", "advice"),
    [
        ({}, "10.0.0.1", [], None),
        ({}, "fd00::2", ["--addr=::"], "set --addr=::"),
        ({"addr": "::"}, "fd00::2", [], None),
        ({"addr": "::"}, "10.0.0.1", [], None),
        ({"addr": "fd00:0::2"}, "fd00::2", [], None),
        ({"addr": "0.0.0.0"}, "fd00::2", [], "set --addr=::"),
        ({"addr": "127.0.0.1"}, "10.0.0.1", [], "set --addr=0.0.0.0"),
        ({"net-if.experimental": "eth0"}, "10.0.0.1", [], None),
        ({"net-if.experimental": "eth0"}, "fd00::2", [], "set --addr=:: and remove --net-if.experimental"),
        ({"netrestrict": "10.0.0.0/8,fd00::/8"}, "fd00::2", [], "set --addr=::"),
    ],
)
def test_reth_listens_where_the_other_members_dial(tmp_path, flags, address, added, advice):
    managed, own = (client("reth", flags, tmp_path, is_managed=is_managed) for is_managed in (True, False))
    assert peer_flags.build_flags(managed, ENODES, MEMBERS, address, is_trusted_only=False)[1:] == added
    expected = advice and f"{advice} in client.service"
    assert peer_flags.find_advice(own, MEMBERS, address) == expected
    assert peer_flags.find_advice(managed, MEMBERS, address) == (None if added else expected)


def test_the_engine_api_is_never_a_client_port():
    assert client("geth", {"authrpc.port": "8546"}).rpc_ports == {8545}


# Computed with the cryptography package, which the tests of host code do not have.
PUBLIC_KEYS = [
    "8c39d0be264eaa5ee7123d146c5f7922b52acc0a6f1e5e9edf42cdba621ed567"
    "d89e26609d8b9f90be4d874b4bad1ae40d41b1c79406c1bc16fefc714e85e288",
    "3f11202442bbe158e925f03462c486511c88261878c724ea84f719d7dcf8927f"
    "7465d95424383a8e44d8e9f47690f5be5deea2f67e5c67f5a4e074bf4ece4486",
    "d53ec86d45e735f3733bc1552edbab817f4adccd502ed244cd2a29de21277b08"
    "4b0ef0f5352f53c45740faf5086277c8b47f63c8ff107a18045500155120ccd0",
]


@pytest.mark.parametrize("seed", range(len(PUBLIC_KEYS)))
def test_the_id_is_the_public_key(seed):
    assert derive_id(f"{random.Random(seed).getrandbits(255):064x}\n") == PUBLIC_KEYS[seed]


@pytest.mark.parametrize("key", ["", "0" * 64, "f" * 64, "secret"])
def test_an_invalid_key_is_not_quoted(key):
    with pytest.raises(HaError, match=r"^its node key is missing, or is not 32 bytes in hex$"):
        derive_id(key)


def test_an_edited_unit_gets_the_variable_once():
    text = append_arguments_from("[Service]\nExecStart=/bin/geth \\\n  --http\nUser=geth\n", "FLAGS")
    assert append_arguments_from(text, "FLAGS") == "[Service]\nExecStart=/bin/geth \\\n  --http $FLAGS\nUser=geth\n"
