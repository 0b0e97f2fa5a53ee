# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: nftables_quote
short_description: Quote a value for an nftables script
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This filter is internal to the collection. It returns one word that nft reads back unchanged.
  - A name, a number or an address stays as it is. Any other text, such as a path, gets double quotes.
  - It fails if the value contains a control character or a double quote, for which nft has no escape.
options:
  _input:
    description: A text or a number. A list becomes an anonymous set.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Show a rule
  ansible.builtin.debug:
    msg: "tcp dport {{ [8545, 8546] | evnode.sequencer_ha.nftables_quote }} accept"
"""

RETURN = r"""
_value:
  description: The word or the set.
  type: str
"""

import re
from collections.abc import Callable

from ..module_utils._system.errors import HaError


def nftables_quote(value: str | int | list[str] | list[int]) -> str:
    if isinstance(value, list):
        return "{ " + ", ".join(nftables_quote(item) for item in value) + " }"
    text = str(value)
    if re.search(r'[\x00-\x1f\x7f"]', text):
        raise HaError(f"{text[:200]!r} contains a control character or a quote, which nft cannot read. Correct it")
    if re.fullmatch(r"[A-Za-z0-9_.:\[\]-]+", text):
        return text
    return f'"{text}"'


class FilterModule:
    def filters(self) -> dict[str, Callable[..., str]]:
        return {"nftables_quote": nftables_quote}
