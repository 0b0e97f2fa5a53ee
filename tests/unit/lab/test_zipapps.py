# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The generated list has exactly the modules that each zipapp imports."""

from __future__ import annotations

from pathlib import Path

from lab import zipapps


def test_the_list_is_up_to_date() -> None:
    remedy = f"{zipapps.GENERATED.name} is out of date, so a service could lack a file: run make zipapps"
    assert zipapps.GENERATED.read_text(encoding="utf-8") == zipapps.render(), remedy


def test_only_imports_at_run_time_are_followed(tmp_path: Path) -> None:
    sources = {
        "_a/entry.py": "from . import near\nif t.TYPE_CHECKING:\n  from . import typed\n"
                       "def f():\n  from .._b.lazy import x\n",
        "_a/near.py": "from .._b import far\n", "_b/far.py": "from .._a.entry import f\n", "_b/lazy.py": "",
        "_a/typed.py": "", "_b/unused.py": "",
    }  # fmt: skip
    for name, source in sources.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(source)
    assert zipapps.find_modules("_a.entry", tmp_path) == {"_a": "entry near", "_b": "far lazy"}
