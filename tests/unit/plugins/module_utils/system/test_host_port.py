# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import host_port


@pytest.mark.parametrize(
    ("address", "host"),
    [("10.0.0.1:5001", "10.0.0.1"), ("[fd00::1]:5001", "fd00::1"), ("node:5001", "node"), (":5001", "")],
)
def test_split_and_join_are_inverse(address: str, host: str) -> None:
    assert (host_port.host_of(address), host_port.port_number(address)) == (host, 5001)
    assert host_port.join_address(host, 5001) == address


def test_an_address_without_a_port_has_no_port_number() -> None:
    with pytest.raises(ValueError, match="node"):
        host_port.port_number("node")
