# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the secrets on a command line with variables, because every account can read a unit."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from ...module_utils._node import flags
from ...module_utils._node.client_flags import JWT_FLAG
from ...module_utils._system.unit_writer import Variable

PEER_FLAGS = ("trusted-peers", "bootnodes")


def replace_secrets(
    words: Sequence[str], variable: str, *, public: Collection[str] = (), secrets: Collection[str] = ()
) -> tuple[list[str | Variable], dict[str, str]]:
    """Return the arguments with each secret replaced by ``VARIABLE_1`` and so on, and these variables.

    ``public``: flags that only look as if they held a secret. ``secrets``: flags that hold one under another name.
    """

    def is_secret(flag: str, value: str) -> bool:
        name = flag.lstrip("-")
        return name in secrets or (name not in public and flags.holds_secret(name, value))

    variables: dict[str, str] = {}
    arguments: list[str | Variable] = []
    previous = ""
    for word in words:
        name, equals, value = word.partition("=")
        secret = ""
        if name.startswith("-") and equals and is_secret(name, value):
            secret = value
        elif not word.startswith("-") and is_secret(previous, word):
            secret = word
        if secret:
            new = f"{variable}_{len(variables) + 1}"
            variables[new] = secret
            arguments.append(Variable(word[: len(word) - len(secret)], new))
        else:
            arguments.append(word)
        previous = word if word.startswith("-") and not equals else ""
    return arguments, variables


def replace_client_secrets(words: Sequence[str], variable: str) -> tuple[list[str | Variable], dict[str, str]]:
    """Like ``replace_secrets``, for an execution client. The ID in an enode looks like a user name, but is public."""
    return replace_secrets(words, variable, public=[JWT_FLAG, *PEER_FLAGS], secrets=["ethstats"])
