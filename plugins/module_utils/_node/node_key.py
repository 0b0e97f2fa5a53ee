# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the P2P key of a new member with the node's own binary."""

from __future__ import annotations

import os
import typing as t
from contextlib import AbstractContextManager

from .._system.as_account import read_file, with_account, write_file
from .._system.as_user import UserRunner, run_as, temporary_home
from .._system.service_account import service_account
from .peer_id import NodeKeyError, peer_id_in, peer_id_of_key

_KEY = os.path.join("config", "node_key.json")


def read_peer_id(node: t.Mapping[str, t.Any]) -> str | None:
    """Return the peer ID of the existing key; None if the key or the service account does not exist yet."""
    owner = service_account(node, may_be_missing=True)
    return with_account(owner, os.path.join(node["home"], _KEY), peer_id_in)


def create(
    node: t.Mapping[str, t.Any],
    *,
    run: UserRunner = run_as,
    home_for: t.Callable[[str], AbstractContextManager[str]] = temporary_home,
) -> str:
    """Create the key of a node unless it exists, and return its peer ID.

    ``init`` also writes its own genesis, a random DA namespace and a file that disables block production on a
    sequencer. So it runs in a temporary home, and only the key is copied from there.
    """
    existing_id = read_peer_id(node)
    if existing_id is not None:
        return existing_id
    owner = service_account(node)
    with home_for(node["user"]) as scratch:
        result = run([node["binary"], "init", "--home", scratch], node["user"], home=scratch)
        content = read_file(owner, os.path.join(scratch, _KEY))
    if content is None:
        error = next(
            (line for line in result.stderr.splitlines() if line.startswith("Error:")), f"exit code {result.rc}"
        )
        raise NodeKeyError(
            f"{node['binary']} init did not create a node key ({error}); check that it is an ev-node binary"
        )
    path = os.path.join(node["home"], _KEY)
    peer_id = peer_id_of_key(content, path)
    write_file(owner, path, content, mode=0o600)
    return peer_id
