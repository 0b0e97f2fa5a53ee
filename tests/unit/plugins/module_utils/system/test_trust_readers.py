# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A root-owned file stays trusted if an ACL only lets an account read it."""

from __future__ import annotations

import os
import struct

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import trust
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account

CHAIN = Account(61001, 61001, (61001,))
READ, WRITE, EXECUTE = 4, 2, 1


@pytest.mark.parametrize(("rights", "is_trusted"), [(READ | EXECUTE, True), (READ | WRITE, False)])
def test_only_write_access_is_an_exposure(public_dir, rights: int, is_trusted: bool) -> None:
    binary = public_dir / "node"
    binary.touch(mode=0o755)
    # Owner, the account, owning group, mask, others.
    entries = [(1, 7, -1), (2, rights, CHAIN.uid), (4, 5, -1), (16, 7, -1), (32, 5, -1)]
    data = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
    try:
        os.setxattr(binary, "system.posix_acl_access", data)
    except OSError as exc:
        pytest.skip(f"not applicable: no access control lists here: {exc.strerror}")
    assert (trust.exposure(str(binary), CHAIN) is None) is is_trusted
