# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA checks add no finding to a problem that has another cause."""

from __future__ import annotations

import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import node_files
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.preflight import run_preflight
from tests.unit.plugins.plugin_utils.preflight.test_preflight_causes import Chain
from tests.unit.plugins.typed_facts import make_evidence


def da_findings(chain: Chain, reading: t.Any) -> list[str]:
    members: t.Any = [{"name": name, "node_id": name, "address": f"10.0.0.{name[-1]}"} for name in chain.hosts]
    options: t.Any = chain.options
    hosts: t.Any = chain.hosts
    evidence = make_evidence(chain.profile(), hosts, members, ["node-1"], chain.joiners, {}, {}, options)
    verdicts = run_preflight(evidence._replace(da={"node-2": reading}))
    return [verdict.id for verdict in verdicts if verdict.id.startswith("da-") and verdict.severity != "ok"]


def test_a_probe_that_failed_is_reported_only_if_nothing_else_is_wrong() -> None:
    chain, failed = Chain(), {"msg": "the settings cannot be merged"}
    assert da_findings(chain, failed) == ["da-unchecked"]
    chain.options["overrides"] = {"da": {"address": "a section"}}
    assert da_findings(chain, failed) == []


def test_a_token_in_a_file_that_cannot_be_read_is_not_rejected() -> None:
    chain, rejected = Chain(), {"access": {"result": "token rejected", "node": "da:26658", "reason": ""}}
    assert da_findings(chain, rejected) == ["da-token-rejected"]
    chain.yaml = "da: ["
    assert da_findings(chain, rejected) == []


def test_only_a_valid_genesis_has_a_start_height() -> None:
    texts = (b'{"da_start_height": 7}', b'{"chain_id": "c"}', b"{")
    assert [(node_files.parse_genesis(text) or {})["da_start_height"] for text in texts] == [7, 0, None]
