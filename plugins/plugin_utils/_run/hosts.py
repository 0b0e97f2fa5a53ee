# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role of each host in the chain, and the type of a host that could not be read."""

from __future__ import annotations

import typing as t
from collections.abc import Mapping

_T = t.TypeVar("_T")


class UnreadableHost(t.NamedTuple):
    """Stands for the result of a module that has failed on a host, or has not run there.

    ``is_unreachable``: Ansible could not connect to the host. ``old_python``: the version of its Python, if that is too
    old for the module.
    """

    error: str
    is_unreachable: bool = False
    old_python: str | None = None

    @property
    def reason(self) -> str:
        """The error in a form that can follow the name of the host."""
        return f"was unreachable: {self.error}" if self.is_unreachable else self.error


def only_readable(results: Mapping[str, _T | UnreadableHost]) -> dict[str, _T]:
    """Return the results of the hosts that were read."""
    return {name: result for name, result in results.items() if not isinstance(result, UnreadableHost)}
