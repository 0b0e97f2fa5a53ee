# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which Raft directories may be wiped, and the store path in the operator's configuration."""

from __future__ import annotations

import errno
import os

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import seal, store
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

ME = Account(os.geteuid(), os.getegid())


@pytest.mark.parametrize("directory", ["/srv", "/", "srv/raft"])
def test_a_raft_directory_is_at_least_two_levels_deep(directory: str) -> None:
    assert seal.raft_dir_problem(directory).startswith("the Raft directory must be an absolute path at least two")
    assert seal.raft_dir_problem("/srv/raft") is None


def test_wipe_reports_whether_it_removed_anything(tmp_path) -> None:
    directory = tmp_path / "raft"
    assert not seal.wipe(str(directory), ME)
    directory.mkdir()
    assert not seal.wipe(str(directory), ME)
    (directory / "raft-log.db").touch()
    assert seal.wipe(str(directory), ME)
    assert list(directory.iterdir()) == []


def test_a_store_has_two_paths() -> None:
    assert store.member_path("/srv/data") == "/srv/data.store"
    assert store.operator_path("/srv/data.store") == store.operator_path("/srv/data") == "/srv/data"


def test_a_failed_exchange_reports_the_errno(tmp_path) -> None:
    with pytest.raises(OSError, match="No such file or directory") as refused:
        store.exchange(str(tmp_path / "none"), str(tmp_path))
    assert refused.value.errno == errno.ENOENT
