# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A decision's result is masked unless its type says otherwise."""

from __future__ import annotations

import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.vault import Hider, Verbatim, mask_result


class Result(t.TypedDict):
    order: Verbatim[list[str]]
    note: str


def test_only_what_is_declared_verbatim_is_not_masked():
    result, hide = {"order": ["node-1"], "note": "on node-1", "new": [{"a": "node-1"}]}, Hider(["http://node-1:7980"])
    assert mask_result(result, Result, hide) == {"order": ["node-1"], "note": "on <hidden>", "new": [{"a": "<hidden>"}]}
    assert mask_result(result, Verbatim[Result], hide) == result
    assert "node-1" not in str(mask_result(result, None, hide))
