# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tools are looked up on PATH, because distributions disagree on /bin, /usr/bin and /usr/sbin."""

from __future__ import annotations

import re
from pathlib import Path

CHECKOUT = Path(__file__).parents[3]
ALLOWED = {
    "/bin/false",  # valid with a merged or a split /usr
    "/bin/sh",  # on every Linux system
    "/bin/systemctl",  # only the fallback of a lookup, and valid with a merged or a split /usr
    "/usr/bin/python3",  # used only after checking that it is the running interpreter
    "/usr/sbin/nologin",  # on all supported systems; a missing login shell refuses logins as well
}


def test_no_tool_is_called_by_a_fixed_path():
    sources = [*CHECKOUT.glob("plugins/module_utils/**/*.py"), *CHECKOUT.glob("roles/*/tasks/*.yml")]
    found = {
        (path, source.name)
        for source in sources
        for path in re.findall(r"(?<![\w/}.])(?:/usr)?/s?bin/[\w.-]+", source.read_text(encoding="utf-8"))
    }
    assert "/bin/sh" in {path for path, _source in found}
    assert sorted(item for item in found if item[0] not in ALLOWED) == []
