# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give an adopted execution client the flags that a cluster needs, as far as its binary has them."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from ...module_utils._node.client_apis import without_admin
from ...module_utils._node.client_flags import PERSISTENCE_FLAGS, REBUILD_BLOCK_FLAG, UNWIND_FLAG, Flag


def with_cluster_flags(
    flags: Sequence[Flag], known: Collection[str], *, hides_admin: bool
) -> tuple[list[str], list[str]]:
    """Return the arguments, and the changes as beginnings of sentences."""
    values = {flag.name: flag.value for flag in flags}
    wanted = {REBUILD_BLOCK_FLAG: f"--{REBUILD_BLOCK_FLAG}"}
    # Another value is the operator's choice, and reth refuses a buffer above the threshold.
    if all(values.get(name, "0") == "0" for name in PERSISTENCE_FLAGS):
        wanted |= {name: f"--{name}=0" for name in PERSISTENCE_FLAGS}
    added = [word for name, word in wanted.items() if name in known and name not in values]
    words = [*(word for flag in flags if flag.name != UNWIND_FLAG for word in flag.arguments), *added]
    changes = [f"Add {' '.join(added)} to"] if added else []
    if UNWIND_FLAG in values:
        changes.append(f"Remove --{UNWIND_FLAG} from")
    if hides_admin and without_admin(words) != words:
        return without_admin(words), [*changes, "Remove the admin API, which clients must not reach, from"]
    return words, changes
