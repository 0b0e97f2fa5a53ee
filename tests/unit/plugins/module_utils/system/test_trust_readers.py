# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An access control list that lets an account read a file of root takes nothing from the trust in it."""

from __future__ import annotations

import os
import struct

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import trust
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

CHAIN = Account(61001, 61001, (61001,))
READ, WRITE, EXECUTE = 4, 2, 1


@pytest.mark.parametrize(("rights", "is_relied_on"), [(READ | EXECUTE, True), (READ | WRITE, False)])
def test_only_who_may_write_is_a_danger(public_dir, rights: int, is_relied_on: bool) -> None:
    program = public_dir / "node"
    program.touch(mode=0o755)
    # Owner, the account, owning group, mask, others.
    entries = [(1, 7, -1), (2, rights, CHAIN.uid), (4, 5, -1), (16, 7, -1), (32, 5, -1)]
    data = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
    try:
        os.setxattr(program, "system.posix_acl_access", data)
    except OSError as exc:
        pytest.skip(f"no access control lists here: {exc.strerror}")
    assert (trust.exposure(str(program), CHAIN) is None) is is_relied_on
