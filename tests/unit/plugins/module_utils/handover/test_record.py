# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state that a member resumes from after a restart. A wrong one would cause a split brain or an outage."""

from __future__ import annotations

import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files
from tests.unit.plugins.module_utils.handover.fake_cluster import member


@pytest.mark.parametrize(
    ("to", "name", "written", "mode", "before"),
    [
        pytest.param("cluster", "node-1", "open", "single", "open", id="not-committed"),
        pytest.param("cluster", "node-1", "committed", "single", "open", id="killed-just-before-the-rename"),
        pytest.param("cluster", "node-1", "committed", "raft", "committed", id="killed-just-after-it"),
        pytest.param("cluster", "node-2", "open", "follower", "open", id="a-joiner-that-may-have-agreed"),
        pytest.param("cluster", "node-2", "open", "raft", "committed", id="a-joiner-that-was-told"),
        pytest.param("single", "node-1", "open", "follower", "open", id="out-of-the-cluster-and-not-committed"),
        pytest.param("single", "node-1", "committed", "follower", "open", id="killed-just-before-that-rename"),
        pytest.param("single", "node-1", "committed", "single", "committed", id="killed-just-after-that"),
        pytest.param("single", "node-2", "open", "raft", "open", id="still-a-member"),
        pytest.param("single", "node-2", "open", "follower", "open", id="free-to-go-back"),
        pytest.param("single", "node-2", "promised", "follower", "promised", id="a-promise-holds"),
    ],
)
def test_state_after_a_restart(tmp_path, to, name, written, mode, before):
    settings = member(tmp_path, name, to=to)
    os.mkdir(settings.folder)
    assert record.begin(settings).before == "", "nothing was begun yet"
    record.write(settings, written, 21, "h21")
    files.switch_link(settings.current, mode)
    assert record.begin(settings) == (before, 21, "h21")


@pytest.mark.parametrize("where", ["etc/ev-node", "handover"], ids=["a-commit", "a-promise"])
def test_no_member_resumes_from_a_state_that_may_not_be_durable(tmp_path, monkeypatch, where):
    settings = member(tmp_path, "node-2", to="single")
    os.mkdir(settings.folder)
    record.write(settings, record.PROMISED, 21, "h21")

    def fsync(path):
        if path.endswith(where):
            raise OSError(5, "Input/output error")

    monkeypatch.setattr(files, "fsync_dir", fsync)
    with pytest.raises(OSError, match="Input/output error"):
        record.begin(settings)
