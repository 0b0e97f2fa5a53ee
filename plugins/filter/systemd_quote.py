# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: systemd_quote
short_description: Quote a value for a systemd unit
version_added: 2.0.0
author: The evnode.sequencer_ha authors (@evnode)
description:
  - This filter is internal to the collection. It returns a value in which systemd expands nothing.
  - It fails if systemd would not read the value back unchanged, for example because of a line break.
options:
  _input:
    description: A text or a number. A list is a command, and begins with the absolute path of its binary.
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Show a line of the unit
  ansible.builtin.debug:
    msg: "ExecStart={{ ['/bin/echo', '100% of $HOME'] | evnode.sequencer_ha.systemd_quote }}"
"""

RETURN = r"""
_value:
  description: The text to write after the equals sign.
  type: str
"""

from collections.abc import Callable

from ..module_utils._system import unit_writer


def systemd_quote(value: str | int | list[str]) -> str:
    setting = unit_writer.Command(value) if isinstance(value, list) else str(value)
    return unit_writer.unit({"Unit": [("Value", setting)]}).partition("=")[2].removesuffix("\n")


class FilterModule:
    def filters(self) -> dict[str, Callable[..., str]]:
        return {"systemd_quote": systemd_quote}
