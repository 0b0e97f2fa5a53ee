# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A lab is taken down while its processes exit."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

from lab import processes


def test_a_process_that_exits_while_its_threads_are_listed_has_no_children(monkeypatch):
    glob = Path.glob

    def exit_during_listing(path, pattern):
        yield from glob(path, pattern)
        raise FileNotFoundError(path)

    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        assert child.pid in processes.children(os.getpid())
        monkeypatch.setattr(Path, "glob", exit_during_listing)
        assert processes.children(child.pid) == []
