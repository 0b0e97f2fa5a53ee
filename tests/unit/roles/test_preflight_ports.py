# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import annotations

from pathlib import Path

import pytest

from .stub_modules import CHECKOUT, run_with_stubs


@pytest.mark.parametrize(("port", "probed"), [(7676, "[7676]"), (None, "[]")])
def test_an_unknown_p2p_port_is_not_probed(tmp_path: Path, port: int | None, probed: str) -> None:
    """The modules reject a null port, which would add ``host-unread`` for every member to the real finding."""
    tasks = [
        {"ansible.builtin.include_vars": str(CHECKOUT / "roles" / "preflight" / "vars" / "main.yml")},
        {"ansible.builtin.debug": {"msg": "probed {{ preflight_node_ports }}"}},
    ]
    run = run_with_stubs(tmp_path, tasks, {"node-1": {"evnode_node": {"ports": {"p2p": port}}}}, {})
    assert f"probed {probed}" in run.shown
