# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a member from voting with less Raft state than it once had.

Such a member can form a quorum with lagging ones, which then sign committed heights again. The check is the last
``ExecStartPre=`` of the node's unit, so it holds at a boot and at an automatic restart too. It asks no peer.

Raft's two files are Bolt databases, whose transaction ID rises with every write. Unlike the log's last index, it never
falls when Raft truncates the log, and it covers the votes too. The guard records both IDs outside the Raft directory.
The IDs of a new log start over, so a log that replaces another also gets a random ID, in both places.
"""

from __future__ import annotations

import os
import secrets

from .._node.raft_store import LOG_ID
from .._system.as_account import Account, as_account, with_account
from .._system.errors import printable
from .._system.files import fsync_dir, read_bytes, remove_files, write_atomic
from .._system.paths import CONFIG_DIR
from .._system.process import run
from .._system.trusted_path import TrustedPath, join, parent
from .._system.unit_file import read_arguments_file
from .._types.status import StartRefusal
from .guard_state import progress_path, read_progress
from .mode import link_path

COMMAND_NAME = "evnode-ha-start-check"
"""Identifies the command among a unit's ExecStartPre= lines."""
MANUAL = "docs/troubleshoot/outage.md#raft-state-lost"
_PREFIX = "Not starting the node, because it has "
_ADVICE = f". Its vote could fork the chain. See {MANUAL}"
_EMPTY_STORE = 3
"""The exit code if a new Raft log would not help."""
_SEALED_TRANSACTION = 3
"""Bolt's first two transactions create a file, and the next one its buckets. The seal then writes to both files."""
_DIRECTORY_FLAG, _STORE_FLAG = "--evnode.raft.raft_dir=/", "--evnode.db_path=/"

_SCRIPT = (
    "export PATH=/usr/bin:/bin; "
    "mode_link=$1 record=$2 directory=$3 store='' history=''; "
    'has_files() { for path in "$1"/*; do '
    'test -e "$path" && test "${path##*/}" != lost+found && return; '
    "done; false; }; "
    'has_empty_store() { test -n "$store" && ! has_files "$store"; }; '
    f'refuse() {{ echo "{_PREFIX}$1$history{_ADVICE}"; has_empty_store && exit {_EMPTY_STORE}; exit 1; }}; '
    # Each of the first two pages has a magic number at byte 16, the page size at 24, and a transaction ID at 64.
    'read_number() { number=$(od -An -tu"$1" -j"$2" -N"$1" "$file" 2>/dev/null) && number=$((number + 0)); }; '
    "check_file() { "
    'file=$directory/$1; test "$2" = 0 && return; '
    'test -s "$file" || refuse "lost its Raft file $file"; '
    f'{{ read_number 4 16 && test "$number" = {0xED0CDAED} && read_number 4 24 && page=$number && '
    "read_number 8 64 && first=$number && read_number 8 $((page + 64)); } || "
    'refuse "a Raft file that cannot be read, $file"; '
    'test "$first" -ge "$2" || test "$number" -ge "$2" || refuse "an older copy of its Raft file $file"; '
    "}; "
    'case $(readlink "$mode_link") in *single|*follower) exit 0 ;; esac; '
    # The mode's arguments change with the cluster, in the same rename as the mode.
    "for argument; do case $argument in "
    f"{_DIRECTORY_FLAG}*) directory=${{argument#*=}} ;; {_STORE_FLAG}*) store=${{argument#*=}} ;; "
    "esac; done; "
    f"log={_SEALED_TRANSACTION} votes={_SEALED_TRANSACTION}; "
    'if test -e "$record"; then '
    "log='' votes='' height=''; "
    'read -r log votes height 2>/dev/null <"$record"; '
    'for number in "$log" "$votes" "$height"; do '
    'case $number in ""|*[!0-9]*) refuse "a damaged record of its Raft state, $record" ;; esac; '
    "done; "
    'history=" (its Raft log had reached block $height)"; '
    # Before the Raft log has a block, the guard cannot tell that a leader lacks any.
    'elif has_empty_store; then refuse "an empty or missing block store, $store"; '
    "fi; "
    'has_files "$directory" || refuse "an empty or missing Raft directory, $directory"; '
    f'if test -e "${{record%/*}}/{LOG_ID}"; then '
    "wanted='' found=''; "
    f'read -r wanted 2>/dev/null <"${{record%/*}}/{LOG_ID}"; read -r found 2>/dev/null <"$directory/{LOG_ID}"; '
    'test "$found" = "${wanted:-damaged}" || refuse "a Raft log that was replaced since, in $directory"; '
    "fi; "
    'check_file raft-log.db "$log"; '
    'check_file raft-stable.db "$votes"; '
    "exit 0"
)


def build_command(unit: str, raft_dir: str, config_dir: TrustedPath = CONFIG_DIR) -> list[str]:
    """Return the check, which runs as the service account. The node's arguments follow, and override ``raft_dir``."""
    return ["/bin/sh", "-c", _SCRIPT, COMMAND_NAME, link_path(config_dir, unit), progress_path(unit), raft_dir]


def find_refusal(unit: str, owner: Account, raft_dir: str, config_dir: TrustedPath = CONFIG_DIR) -> StartRefusal | None:
    """Run the check as the unit does, and return why it would not start the node. The node may be running."""
    text = os.fsdecode(read_bytes(join(config_dir, unit, "raft", "args.env")) or b"")
    flags = [word for word in read_arguments_file(text) if word.startswith((_DIRECTORY_FLAG, _STORE_FLAG))]
    code, output, error = as_account(owner, lambda: run([*build_command(unit, raft_dir, config_dir), *flags]))
    if code == 0:
        return None
    found = output.strip().removeprefix(_PREFIX).removesuffix(_ADVICE) or f"a start check that fails: {error.strip()}"
    progress = read_progress(progress_path(unit))
    return {
        "found": printable(found, 1000),
        "needs_rebuild": code == _EMPTY_STORE,
        "logged_height": progress.height if progress else 0,
    }


def accept_new_log(unit: str, owner: Account, raft_dir: str) -> None:
    """Accept a newly sealed Raft directory, and no earlier one. It may only start once a quorum has the whole log."""
    record = progress_path(unit)
    if not os.path.exists(record) and not os.path.exists(join(parent(record), LOG_ID)):
        return
    log_id = f"{secrets.token_hex(8)}\n".encode()
    # In this order, the unit refuses the node after any interruption.
    for directory in (parent(record), raft_dir):
        with_account(owner, directory, lambda path: write_atomic(join(path, LOG_ID), log_id, mode=0o644))
    remove_files([record])
    fsync_dir(parent(record))
