# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stubs of one role test do not reach another."""

from __future__ import annotations

from .runs import CHECKOUT
from .stub_modules import run_with_stubs


def test_a_stub_keeps_its_bytecode_out_of_the_checkout(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    monkeypatch.delenv("PYTHONPYCACHEPREFIX", raising=False)
    shared = CHECKOUT / "plugins" / "action" / "__pycache__"
    shared.mkdir(exist_ok=True)
    run = run_with_stubs(tmp_path, [{"evnode.sequencer_ha.run_lock": {}}], {"node-1": {}}, {"run_lock": {}})
    assert [call.module for call in run.calls] == ["run_lock"]
    assert not [path for path in shared.glob("run_lock.*.pyc") if bytes(tmp_path) in path.read_bytes()]
