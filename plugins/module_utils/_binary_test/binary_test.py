# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a binary behaves before it runs the chain. The test leaves nothing on the host."""

from __future__ import annotations

import codecs
import contextlib
import os
import typing as t
from collections.abc import Callable, Iterator, Mapping

from .._system import paths, sandbox
from .._system.as_account import Account
from .._system.service_account import service_account
from .binary_checks import run_checks
from .sandboxed_node import Application

if t.TYPE_CHECKING:
    from .._system.trusted_path import TrustedPath
    from .._types.host_facts import BinaryReport

_TIMEOUT_S = 150.0


@contextlib.contextmanager
def start_test(
    node: Mapping[str, t.Any], address: str, raft_dir: str, source: TrustedPath | None = None
) -> Iterator[Callable[[], BinaryReport]]:
    """Start the test in the background, and yield a function that waits for its report.

    ``node`` is a profile. Its installed binary is tested, unless there is a ``source``.
    """
    codecs.lookup("idna")  # a connection needs it, and nothing can be imported in the sandbox
    account = service_account(node, may_be_missing=True)
    application = Application(account, node.get("application_flags") or [], bool(node.get("execution")))
    box = sandbox.Sandbox(
        account,
        source=source or node["binary"],
        reader=Account(os.geteuid(), os.getegid()) if source else account,
        installed_at=node["binary"],
        address=address,
        hidden=list(filter(None, [paths.CONFIG_DIR, raft_dir, *_list_node_paths(node)])),
    )
    with sandbox.start(box, lambda: run_checks(application), timeout=_TIMEOUT_S) as wait:

        def wait_for_report() -> BinaryReport:
            try:
                return t.cast("BinaryReport", wait())
            except sandbox.SandboxError as exc:
                return {"missing_settings": [], "passed": [], "failed": {}, "untested": [exc.message]}

        yield wait_for_report


def _list_node_paths(node: Mapping[str, t.Any]) -> list[str | None]:
    return [
        *(node.get(key) for key in ("home", "db_path", "passphrase_file", "jwt_file")),
        (node.get("signer") or {}).get("path"),
        *(path.removeprefix("-") for path in node.get("environment_files") or []),
    ]
