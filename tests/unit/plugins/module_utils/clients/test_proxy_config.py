# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proxy's files are those in ``rendered/``, so that a commit shows what it changes on a host.

``RECORD=1 .venv/bin/pytest tests/unit/plugins/module_utils/clients/test_proxy_config.py`` writes them anew.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy_config
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.client_proxy import Proxy

RENDERED = Path(__file__).parent / "rendered"
DESIGN_PAGE = Path(__file__).parents[5] / "docs" / "design" / "clients.md"
MEMBERS = {f"node-{number}": f"192.0.2.{number}" for number in (1, 2, 3)}
PLAIN = Proxy([("0.0.0.0", 9090)], 9311, 9310, MEMBERS, "192.0.2.1", has_execution_client=False, uid=990)
EVM = PLAIN._replace(listeners=[("0.0.0.0", 8545), ("0.0.0.0", 8546)], has_execution_client=True, is_peered=True)
PROXIES = {
    "plain": PLAIN,
    "evm-loopback": EVM._replace(
        listeners=[("0.0.0.0", 8545), ("127.0.0.1", 8546)],
        relays={name: {"port": 9311, "key_digest": name[-1] * 64} for name in MEMBERS},
    ),
    "evm-filters": EVM,
}


def render(kind: str) -> str:
    return proxy_config.render_config("ev-node", PROXIES[kind], (2, 6, 12), has_local_filters=kind == "evm-filters")


@pytest.mark.parametrize("kind", PROXIES)
def test_the_rendered_files_are_the_recorded_ones(kind: str) -> None:
    texts = {f"{kind}.cfg": render(kind), f"{kind}.state": proxy_config.render_server_state(PROXIES[kind])}
    for name, text in texts.items():
        if os.environ.get("RECORD"):
            (RENDERED / name).write_text(text, encoding="utf-8")
        assert text == (RENDERED / name).read_text(encoding="utf-8"), f"if the change is intended, see {__file__}"


@pytest.mark.parametrize("kind", PROXIES)
def test_a_backend_in_the_state_file_declares_the_same_id(kind: str) -> None:
    """Without ``id``, HAProxy numbers a backend by its position."""
    declared = dict(re.findall(r"^backend (\S+)\n(?:    id (\d+)\n)?", render(kind), re.MULTILINE))
    rows = re.findall(r"^(\d+) (\S+) ", proxy_config.render_server_state(PROXIES[kind]), re.MULTILINE)
    expected = {name: number for number, name in rows if name in declared}
    assert "leader" in expected and {name: declared[name] for name in expected} == expected


def test_the_design_page_describes_every_backend() -> None:
    section = DESIGN_PAGE.read_text(encoding="utf-8").partition("\n## Backends\n")[2].partition("\n## ")[0]
    described = re.findall(r"^\| `([a-z-]+?)(?:-PORT|-N)?` \|", section, re.MULTILINE)
    rendered = re.findall(r"^backend ([a-z-]+?)(?:-\d+)?$", "".join(map(render, PROXIES)), re.MULTILINE)
    assert sorted(described) == sorted(set(rendered))
