# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's error is safe to print."""

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.node_error import quote_error


@pytest.mark.parametrize("secret", ["open sesame", "A" * 64, "https://user:hunter2@da.example/"])
def test_secrets_are_masked(secret):
    quoted = quote_error(["Error: older", f"Error: bad value {secret} here"], ["open sesame"])
    assert quoted.startswith("Error: bad value ") and secret not in quoted and "hunter2" not in quoted


def test_colours_and_control_characters_are_removed_and_the_length_is_bounded():
    quoted = quote_error(["\x1b[31mERR\x1b[0m \x1b]0;title\x07" + " word" * 999], [])
    assert quoted.startswith("ERR ") and quoted.isprintable() and len(quoted) < 450
