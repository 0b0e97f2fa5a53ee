# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of `make vm` that need no virtual machine."""

from __future__ import annotations

from lab.vm.__main__ import ENVIRONMENT_FILE, summarize_denials, vm_lab
from lab.vm.guest import XFS_MOUNT

DENIAL = (
    'type=AVC msg=audit(1.5:{number}): avc:  denied  {{ execute }} for  pid={number} comm="(evnode)" name="evnode" '
    "scontext=system_u:system_r:init_t:s0 tcontext=unconfined_u:object_r:default_t:s0 tclass=file permissive=0"
)


def test_denials_of_one_kind_are_counted_together() -> None:
    lines = [DENIAL.format(number=1), "type=SYSCALL msg=audit(1.5:1): success=no", DENIAL.format(number=2)]
    assert summarize_denials(lines) == ["2 x (evnode) (init_t) was denied { execute } on default_t:file"]


def test_files_of_the_node_are_on_the_xfs_disk() -> None:
    layout = vm_lab().layout
    assert all(path.startswith(f"{XFS_MOUNT}/") for path in (layout.home, layout.binary, ENVIRONMENT_FILE))
