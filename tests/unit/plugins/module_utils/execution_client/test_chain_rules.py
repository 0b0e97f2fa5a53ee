# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which differences between two chain files are differences in the rules, and from when on."""

from __future__ import annotations

import codecs
import copy
import json

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.chain_rules import (
    ChainFileError,
    compare_rules,
    digest_rules,
    is_active,
    parse_rules,
    to_utf8,
)

ADDRESS = "0x" + "aB" * 20
OTHER = "0x" + "cd" * 20
ZERO = "0x" + "00" * 20
NOON = 1800014400
BLOBS = {"target": 6, "max": 9, "baseFeeUpdateFraction": 5007716}
GENESIS = {
    "config": {"chainId": 1234, "londonBlock": 0, "terminalTotalDifficulty": 0, "pragueTime": 0},
    "gasLimit": "0x1c9c380",
    "alloc": {ADDRESS: {"balance": "0x10", "storage": {"0x01": "0x02"}}},
}


def encode(config=None, **fields):
    genesis = {**copy.deepcopy(GENESIS), **fields}
    genesis["config"].update(config or {})
    return json.dumps(genesis).encode()


def compare(old, new):
    return compare_rules(parse_rules(old), parse_rules(new))


@pytest.mark.parametrize(
    "content",
    [
        codecs.BOM_UTF8 + encode(),
        encode().decode().encode("utf-16"),
        json.dumps(GENESIS, indent=4, sort_keys=True).replace("\n", "\r\n").encode(),
        encode(
            gasLimit=30000000, nonce="0x0", extraData="0x", coinbase=ZERO, baseFeePerGas="0x3b9aca00", gasUsed="0x0"
        ),
        encode(
            alloc={ADDRESS[2:].upper(): {"balance": "16", "code": "0x", "storage": {"0x0001": "0x2", "0x5": "0x0"}}}
        ),
        encode({"osakaTime": None, "daoForkSupport": False, "terminalTotalDifficultyPassed": True}),
        encode({"terminalTotalDifficulty": "0x0", "blobSchedule": {"osaka": BLOBS}}),
        encode({"evolve": {"mintAdmin": ZERO, "deployAllowlist": [], "baseFeeRedirectActivationHeight": 7}}),
    ],
)
def test_another_spelling_is_no_difference(content):
    assert compare(encode(), content).is_empty
    assert digest_rules(parse_rules(content)) == digest_rules(parse_rules(encode()))


def test_a_byte_order_mark_is_removed_and_nothing_else():
    assert to_utf8(codecs.BOM_UTF8 + b'{"a":\r\n 1}') == b'{"a":\r\n 1}'


@pytest.mark.parametrize(
    "content",
    [
        encode(gasLimit="0x1"),
        encode(extraData="0x00"),
        encode(baseFeePerGas="0x0"),
        encode(alloc={}),
        encode(alloc={ADDRESS: {"balance": "0x10", "storage": {"0x01": "0x03"}}}),
        encode({"evolve": {"initialBaseFeePerGas": 7}}),
    ],
)
def test_block_0_changes(content):
    assert compare(encode(), content).describe() == "changes block 0"


@pytest.mark.parametrize(
    ("old", "new", "description", "takes_effect"),
    [
        ({}, {"osakaTime": NOON}, "adds osakaTime at 2027-01-15 12:00:00 UTC", ("time", NOON)),
        ({}, {"osakaTime": NOON * 1000}, f"adds osakaTime at timestamp {NOON * 1000}", ("time", NOON * 1000)),
        ({"grayGlacierBlock": 9}, {}, "drops grayGlacierBlock at block 9", ("height", 9)),
        ({}, {"chainId": 1}, "changes the settings of chainId at block 0", ("height", 0)),
        ({}, {"pragueTime": NOON}, "moves pragueTime from block 0 to 2027-01-15 12:00:00 UTC", ("time", 0)),
        (
            {"osakaTime": NOON},
            {"osakaTime": NOON, "blobSchedule": {"osaka": BLOBS}},
            "changes the settings of osakaTime at 2027-01-15 12:00:00 UTC",
            ("time", NOON),
        ),
    ],
)
def test_a_fork_changes(old, new, description, takes_effect):
    difference = compare(encode(old), encode(new))
    (change,) = difference.changes
    assert difference.describe() == description
    assert (change.takes_effect["unit"], change.takes_effect["at"]) == takes_effect
    assert digest_rules(parse_rules(encode(old))) != digest_rules(parse_rules(encode(new)))


@pytest.mark.parametrize(
    ("evolve", "description"),
    [
        ({"baseFeeSink": ZERO}, "baseFeeRedirect at block 0"),
        ({"baseFeeSink": ADDRESS, "baseFeeRedirectActivationHeight": 50}, "baseFeeRedirect at block 50"),
        ({"mintAdmin": ADDRESS, "mintPrecompileActivationHeight": 50}, "mintPrecompile at block 50"),
        (
            {"proposerControlAdmin": ADDRESS, "initialNextProposer": OTHER, "proposerControlActivationHeight": 50},
            "proposerControl at block 50",
        ),
        ({"contractSizeLimit": 131072, "contractSizeLimitActivationHeight": 50}, "contractSizeLimit at block 50"),
        (
            {"deployAllowlist": [ADDRESS], "deployAllowlistAdmin": OTHER, "deployAllowlistActivationHeight": 50},
            "deployAllowlist at block 50",
        ),
        ({"baseFeeMaxChangeDenominator": 5000}, "baseFeeMaxChangeDenominator at block 0"),
        ({"laterFeatureAdmin": ADDRESS, "laterFeatureActivationHeight": 50}, "laterFeature at block 50"),
    ],
)
def test_a_setting_of_ev_reth_takes_effect_at_its_activation_height(evolve, description):
    assert compare(encode(), encode({"evolve": evolve})).describe() == f"adds evolve.{description}"


def test_an_allowlist_is_a_set():
    def allow(*addresses):
        return encode({"evolve": {"deployAllowlist": addresses, "deployAllowlistActivationHeight": 50}})

    assert compare(allow(ADDRESS, OTHER), allow(OTHER, ADDRESS.lower())).is_empty
    assert (
        compare(allow(ADDRESS), allow(OTHER)).describe() == "changes the settings of evolve.deployAllowlist at block 50"
    )


def test_added_rules_are_told_from_the_others():
    difference = compare(encode({"berlinBlock": 0}), encode({"osakaTime": NOON, "pragueTime": 5}))
    assert [change.name for change in difference.added] == ["osakaTime"]
    assert [change.name for change in difference.dropped_or_changed] == ["berlinBlock", "pragueTime"]


def test_a_light_file_has_the_rules_of_its_full_file():
    full = encode({"evolve": {"initialBaseFeePerGas": 7}})
    genesis = {**json.loads(full), "baseFeePerGas": "0x7"}
    del genesis["alloc"]
    light = json.dumps({"genesisHash": "0x01", "stateRoot": "0x02", "genesis": genesis}).encode()
    assert compare(full, light).is_empty
    assert digest_rules(parse_rules(full)) == digest_rules(parse_rules(light))


def test_a_rule_is_active_from_its_block_on():
    rules = parse_rules(encode({"osakaTime": 100, "grayGlacierBlock": 100}))["rules"]
    assert is_active(rules["osakaTime"], height=0, timestamp=100)
    assert not is_active(rules["osakaTime"], height=100, timestamp=99)
    assert is_active(rules["grayGlacierBlock"], height=100, timestamp=0)
    assert not is_active(rules["grayGlacierBlock"], height=99, timestamp=100)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"", r"not valid JSON \(line 1, column 1\)"),
        (b'{"config": {},\n}', "not valid JSON"),
        (b"\x7fELF\xff", "not a text file"),
        (b"[]", 'no "config" object'),
        (b'{"chain_id": "the genesis of ev-node"}', 'no "config" object'),
        (b"[" * 200000, "too deeply nested|not valid JSON"),
        (encode({"osakaTime": "tomorrow"}), "config.osakaTime is not a whole number"),
        (encode({"osakaTime": -1}), "config.osakaTime is not a whole number"),
        (encode({"osakaTime": 1.5}), "config.osakaTime is not a whole number"),
        (encode({"evolve": []}), "config.evolve is not an object"),
        (encode(alloc={ADDRESS: 5}), "an account in alloc is not an object"),
    ],
    ids=range(11),
)
def test_other_content_is_refused(content, message):
    with pytest.raises(ChainFileError, match=message):
        parse_rules(content)
