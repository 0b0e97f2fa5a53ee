# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: haproxy_quote
short_description: Quote a value for an HAProxy configuration
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This filter is internal to the collection. It returns one word that HAProxy reads back unchanged.
  - A name, a number or an address stays as it is. Any other text, such as a path, gets single quotes.
  - It fails if the value contains a control character.
options:
  _input:
    description: A text or a number. A list becomes one word for each of its items.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Show a line of the configuration
  ansible.builtin.debug:
    msg: "bind {{ '/run/a b/stats' | evnode.sequencer_ha.haproxy_quote }}"
"""

RETURN = r"""
_value:
  description: The quoted words.
  type: str
"""

import re
from collections.abc import Callable

from ..module_utils._system.errors import HaError


def haproxy_quote(value: str | int | list[str] | list[int]) -> str:
    if isinstance(value, list):
        return " ".join(haproxy_quote(word) for word in value)
    text = str(value)
    if re.search(r"[\x00-\x1f\x7f]", text):
        raise HaError(f"{text[:200]!r} contains a control character, which HAProxy cannot read. Correct that value")
    if re.fullmatch(r"[A-Za-z0-9_.:\[\]-]+", text):
        return text
    return "'" + text.replace("'", r"'\''") + "'"


class FilterModule:
    def filters(self) -> dict[str, Callable[..., str]]:
        return {"haproxy_quote": haproxy_quote}
