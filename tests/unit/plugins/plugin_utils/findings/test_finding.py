# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only a declared check can produce a result."""

from __future__ import annotations

import re

import pytest

import lab.docs  # noqa: F401  imports every module that declares rules
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import (
    BLOCK,
    OK,
    RULES,
    WARN,
    declare_rule,
    format_table,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import typed_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.evidence import add_restart_downtime
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.inventory import (
    EVEN_MEMBERS,
    PUBLIC_ADDRESS,
)
from tests.unit.plugins.typed_facts import make_evidence


def test_a_severity_that_is_not_declared_is_refused() -> None:
    assert EVEN_MEMBERS("all", "an odd number", "4").severity == BLOCK
    with pytest.raises(ValueError, match="even-members is declared with"):
        EVEN_MEMBERS("all", "an odd number", "4", severity=WARN)


def test_an_id_is_declared_once() -> None:
    with pytest.raises(ValueError, match="even-members is declared twice"):
        declare_rule("even-members", WARN, why="Another reason.")


FAILING = [check for check in RULES.values() if check.severities != (OK,)]


def test_every_check_that_can_fail_has_a_remedy_and_evidence() -> None:
    assert len(FAILING) > 150
    assert [check.id for check in FAILING if not check.remedy or not check.evidence] == []


def test_every_message_template_can_be_filled() -> None:
    for check in FAILING:
        message = check("node-1", "x", "y", severity=next(s for s in check.severities if s != OK)).message
        assert message.endswith(".") and "{" not in message, check.id


def test_every_remedy_that_restarts_the_sequencer_gets_its_downtime() -> None:
    restarting = [check for check in FAILING if re.search(r"\brestart (the |its )?(single )?sequencer", check.remedy)]
    evidence = make_evidence({}, {}, [], [], [], {}, {}, {})
    results = list(add_restart_downtime([check("node-1", "x", "y") for check in restarting], evidence))
    assert len(results) > 10
    assert [result.id for result in results if "(about 4 s of downtime)" not in result.remedy] == []
    assert all("restart the sequencer (about" in result.remedy for result in results)
    assert [check.id for check in FAILING if "{" in check.remedy] == [], "no placeholder reaches the manual"


def test_a_result_is_printed_as_a_wrapped_sentence_with_its_remedy_below() -> None:
    results = [PUBLIC_ADDRESS("node-2", "a private IP address", "198.51.100.7"), EVEN_MEMBERS("all", "odd", "4")]
    assert format_table(results).splitlines() == [
        "ERROR  all     [even-members] The inventory has 4 members. An even number tolerates no more failures",
        "               than one member fewer, and makes a failure more likely.",
        "               Add or remove one host in evnode_joiners.",
        "WARN   node-2  [public-address] 198.51.100.7 is a public IP address, and the Raft port has no",
        "               authentication.",
        "               Use private addresses, or restrict the Raft port to the members in your firewall.",
        "0 ok, 1 warning, 1 error",
    ]


def test_the_json_of_a_result_keeps_its_keys_and_has_the_message() -> None:
    result = EVEN_MEMBERS("all", "odd", "4").as_dict()
    assert set(result) == {"id", "severity", "member", "expected", "found", "remedy", "why", "message"}
    assert (result["severity"], result["expected"], result["found"]) == ("block", "odd", "4")


def test_an_option_stays_on_one_line_with_its_value() -> None:
    for length in range(70, 90):
        result = EVEN_MEMBERS("all", "odd", "4", f"{'x' * length} {typed_command('adopt')}")
        assert typed_command("adopt") in format_table([result])
