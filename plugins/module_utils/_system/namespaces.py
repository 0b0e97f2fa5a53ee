# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enter and leave Linux namespaces(7) on the calling thread."""

from __future__ import annotations

import contextlib
import ctypes
import os
from collections.abc import Iterator

from .errors import HaError

_FLAGS = {"net": 0x40000000, "pid": 0x20000000}


class NamespaceError(HaError):
    """The kernel refused a namespace."""


@contextlib.contextmanager
def unshare(kind: str, purpose: str) -> Iterator[None]:
    """Run the context in a new ``net`` or ``pid`` namespace. A ``pid`` namespace applies only to new children.

    The first process in a ``pid`` namespace is its init. When it exits, the kernel kills all others, even if they have
    detached.
    """
    with open(f"/proc/self/ns/{kind}", "rb") as original:
        _call_libc("unshare", f"{purpose} cannot be created", _FLAGS[kind])
        try:
            yield
        finally:
            enter(kind, original.fileno(), "The previous namespace")


def enter(kind: str, fd: int, subject: str) -> None:
    _call_libc("setns", f"{subject} cannot be entered", fd, _FLAGS[kind])


def _call_libc(name: str, failure: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise NamespaceError(f"{failure}: {os.strerror(ctypes.get_errno())}; run this with become")
