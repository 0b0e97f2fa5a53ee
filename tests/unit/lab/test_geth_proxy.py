# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from lab.execution.proxy import without_wrong_nonces


def test_transactions_after_a_nonce_gap_are_skipped():
    def future(sender, nonce):
        return f"nonce too high: address {sender}, tx: {nonce} state: 5"

    errors = {
        "a8": future("0xA", 8),
        "a4": "nonce too low",
        "a5": "None",
        "a6": future("0xA", 6),
        "b7": future("0xB", 7),
        "a7": future("0xA", 7),
        "a9": future("0xA", 9),
    }
    assert without_wrong_nonces(list(errors), list(errors.values())) == ["a5", "a6", "a7"]
