# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a Compose service the command line that its process has now, in place of the script that has built it."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ...module_utils._facts.client_unit import kind_of
from ...module_utils._node.client_flags import IDLE_FLAG, LISTENERS, parse_flags
from ...module_utils._system.unit_writer import Variable
from ...module_utils._types.adoption import Program
from ...module_utils._types.strays import Container
from .._config.secret_arguments import replace_client_secrets
from .compose import escape
from .required_changes import RequiredChanges

_SECRET_VARIABLE = "COMMAND_SECRET"
# reth dials its peers some milliseconds before IDLE_FLAG takes effect, so a nearby peer still gets no offer.
RECONNECT_SCRIPT = r"""# Reconnect once after the start, or reth keeps its saved pool to itself.
admin() {
  curl -s -o /dev/null --retry 600 --retry-delay 1 --retry-connrefused -H content-type:application/json \
    -d "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"admin_$1\",\"params\":[\"$2\"]}" 127.0.0.1:PORT
}
(admin nodeInfo; sleep 2; IFS=', ='; for peer in $*; do case $peer in enode://*)
  admin removeTrustedPeer $peer; admin removePeer $peer; sleep 1; admin addPeer $peer; admin addTrustedPeer $peer
esac; done) &
exec "$0" "$@"
"""


def can_fix_command(container: Container, program: Program) -> bool:
    words = (program["path"], program["directory"], *program["arguments"])
    return bool(container.get("compose_service")) and all(word.isprintable() for word in words)


def lacks_idle_flag(program: Program) -> bool:
    return program["has_idle_flag"] and all(flag.name != IDLE_FLAG for flag in parse_flags(program["arguments"]))


def fix_command(
    required: RequiredChanges, container: Container, program: Program, arguments: Sequence[str], *, dials: bool
) -> None:
    """``dials``: whether it is the side that opens the P2P connection."""
    edits = required.edits
    if "command" in edits.keys_of(container["name"]):
        return
    flag = [f"--{IDLE_FLAG}"] if lacks_idle_flag(program) else []
    prefix = re.sub(r"^\d|\W", "_", f"{container['compose_service']}_{_SECRET_VARIABLE}".upper())
    words, secrets = replace_client_secrets([*arguments, *flag], prefix)
    edits.secrets.update(secrets)
    port = _find_admin_port(program) if dials else None
    wrapper = ["sh", "-c", RECONNECT_SCRIPT.replace("PORT", port)] if port else []
    edits.add_items(container, "entrypoint", [escape(word) for word in (*wrapper, program["path"])])
    edits.add_items(container, "command", [_format_word(word) for word in words])
    for key, value in (("user", program["user"]), ("working_dir", program["directory"])):
        if value:
            edits.set_value(container, key, escape(value))
    for previous, word in zip(["", *words], words, strict=False):
        if isinstance(word, Variable):
            required.add_note(
                f"Before you recreate {container['name']}, set {word.name} in its project's .env file to the value of "
                f"its {word.text.rstrip('=') or previous}."
            )
    kind = kind_of(program["path"])
    # Also with the script, because some versions do not save their pool.
    if dials and kind and kind.word == "reth":
        required.add_note(
            f"Send no transactions to {container['name']} while you make these changes, and wait until its pool is "
            f"empty. At its restart, it may lose them{'' if port else ', or keep them to itself'}. See "
            "docs/migrate/full-nodes.md#stuck-transactions"
        )


def _find_admin_port(program: Program) -> str | None:
    """Return the port at which a script in a reth's container can call its admin API, None if it cannot."""
    flags = {flag.name: flag.value or "" for flag in parse_flags(program["arguments"])}
    has_api = "http" in flags and {"admin", "all"} & {*flags.get("http.api", "").lower().split(",")}
    is_on_loopback = flags.get("http.addr", "127.0.0.1") in ("127.0.0.1", "0.0.0.0")
    port = flags.get("http.port", str(LISTENERS[0].default))
    if program["has_idle_flag"] and program["has_curl"] and has_api and is_on_loopback and port.isdecimal():
        return port
    return None


def _format_word(word: str | Variable) -> str:
    if isinstance(word, Variable):
        return f"{escape(word.text)}${{{word.name}:?}}"
    return escape(word)
