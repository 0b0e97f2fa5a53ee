# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only a committed rollback names a single sequencer."""

import json

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.receipt import read_rollback

ROLLBACK = {"to": "single", "outcome": "committed", "coordinator": "node-3-2"}


@pytest.mark.parametrize(
    ("text", "target"),
    [
        (json.dumps(ROLLBACK), "node-3-2"),
        (json.dumps({**ROLLBACK, "outcome": "aborted"}), None),
        (json.dumps({**ROLLBACK, "outcome": "running"}), None),
        (json.dumps({**ROLLBACK, "to": "cluster"}), None),
        (json.dumps({"to": "single", "outcome": "committed"}), None),
        ("[]", None),
        ('{"to": ', None),
        (None, None),
    ],
)
def test_target(tmp_path, text, target):
    (tmp_path / "chain").mkdir()
    if text is not None:
        (tmp_path / "chain" / "handover-receipt.json").write_text(text)
    assert read_rollback("chain", str(tmp_path)).coordinator == target


def test_a_receipt_of_version_1_3_0_shows_which_cluster_has_ended(tmp_path):
    (tmp_path / "chain").mkdir()
    receipt = {"to": "single", "outcome": "committed", "member": "node-2-2"}
    (tmp_path / "chain" / "handover-receipt.json").write_text(json.dumps(receipt))
    assert read_rollback("chain", str(tmp_path)) == ("node-2-2", None)
