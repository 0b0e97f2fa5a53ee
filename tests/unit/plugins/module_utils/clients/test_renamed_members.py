# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""New host names cost the proxy no relay, and the execution client no restart."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import peering, proxy, proxy_host
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_peers import Peers, read_peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy.client_proxy import Proxy


def test_a_renamed_member_that_is_down_keeps_its_relay() -> None:
    own, other = {"port": 9311, "key_digest": "1"}, {"port": 9311, "key_digest": "2"}
    members = {"old-1": "10.0.0.1", "old-2": "10.0.0.2"}
    installed = Proxy([], 9311, 9310, members, "10.0.0.1", False, relays={"old-1": own, "old-2": other})
    member = SimpleNamespace(unit="node", me={"address": "10.0.0.1"}, profile={"execution": None})
    spec = {"ports": [], "is_peered": False, "watch_port": 9310, "relays": {"new-1": own}}
    spec["members"] = {"new-1": "10.0.0.1", "new-2": "10.0.0.2"}
    host = {"ports": [], "local": {"can_route": False}, "relay": own, "recorded": proxy_host.select_recorded(installed)}
    assert proxy.describe(member, spec, host).relays == {"new-1": own, "new-2": other}


def test_new_names_do_not_reorder_the_peers(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    flags = mock.Mock(**{"find_advice.return_value": None, "build_flags.return_value": []})
    monkeypatch.setattr(peering, "peer_flags", flags)
    monkeypatch.setattr(peering, "_write_unit", lambda *_arguments: [])
    enodes = [f"enode://{str(number) * 128}@10.0.0.{number}:30303" for number in (1, 2, 3)]
    (tmp_path / "node").mkdir()

    def configure(*names: str) -> Peers | None:
        member = SimpleNamespace(
            name=names[0],
            unit="node",
            state_dir=str(tmp_path),
            state=str(tmp_path / "node"),
            me={"sequencer": True, "address": "10.0.0.1"},
            cluster={"members": []},
        )
        spec = {"enodes": dict(zip(names, enodes)), "is_trusted_only": False}
        peering.configure(member, SimpleNamespace(unit="reth", kind="reth"), spec, check=False)
        return read_peers("node", str(tmp_path))

    monkeypatch.setattr(peering, "_write_settings", lambda *_arguments: [])
    before, after = configure("a", "b", "c"), configure("z", "y", "x")
    assert before and after and before.version
    assert (after.version, list(after.enodes)) == (before.version, ["z", "y", "x"])
