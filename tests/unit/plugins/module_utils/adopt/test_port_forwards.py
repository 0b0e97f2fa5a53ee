# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ports that only one Docker network could reach are not forwarded for the containers of other networks."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import port_forwards
from tests.unit.plugins.conftest import Commands


@pytest.mark.parametrize(
    ("subnets", "expected"),
    [
        (["172.18.0.0/16"], ["IPAddressDeny=any", "IPAddressAllow=localhost", "IPAddressAllow=172.18.0.0/16"]),
        ([], []),  # the record of an earlier version
    ],
)
def test_a_forward_admits_the_networks_of_the_old_containers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands, subnets: list[str], expected: list[str]
) -> None:
    monkeypatch.setattr(port_forwards, "UNITS", str(tmp_path))
    monkeypatch.setattr(port_forwards, "_find_proxy", lambda: "/usr/lib/systemd/systemd-socket-proxyd")
    commands.answer(["systemctl"])
    port_forwards.install("chain", {"172.17.0.1:8551": "127.0.0.1:8551"}, subnets, run=commands)
    lines = (tmp_path / "evnode-containers-chain-8551.socket").read_text().splitlines()
    assert [line for line in lines if line.startswith("IPAddress")] == expected
