# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a move, a forward that does not start is an error, and a peer that stays away is reported."""

from __future__ import annotations

import dataclasses
import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt import port_forwards, reconnect, record
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import Commands, FakeClock
from tests.unit.plugins.module_utils.adopt.test_move import EARLIER_RECORD

ADDRESS = "172.17.0.1:8545"
NODE, CLIENT = ({"name": "rpc", "is_container": True, "of": of} for of in ("node", "execution client"))


@pytest.fixture
def adoption(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, commands: Commands) -> record.Adoption:
    monkeypatch.setattr(port_forwards, "UNITS", str(tmp_path))
    monkeypatch.setattr(port_forwards, "_find_proxy", lambda: "/usr/lib/systemd/systemd-socket-proxyd")
    commands.answer(["systemctl"])
    commands.answer(["systemctl", "show"], "ActiveState=failed\n")
    commands.answer(["docker", "ps"])
    (tmp_path / record.RECORD).write_text(json.dumps(EARLIER_RECORD))
    earlier = record.load(str(tmp_path))
    assert earlier
    old = dataclasses.replace(earlier.old, container="c0ffee", container_name="sequencer")
    changes = {"phase": record.ADOPTED, "forwards": {ADDRESS: "127.0.0.1:8547"}, "peers": (NODE, CLIENT)}
    return record.save(str(tmp_path), earlier, old=old, **changes)


def test_a_forward_that_does_not_start_is_an_error(
    tmp_path: Path, adoption: record.Adoption, commands: Commands
) -> None:
    commands.answer(["systemctl", "start"], rc=1, stderr="Job failed")
    commands.answer(["journalctl"])
    assert reconnect.repair_forwards(str(tmp_path), adoption, check=True, run=commands)
    assert not commands.starting_with("systemctl", "start")
    with pytest.raises(record.AdoptError, match=f"cannot reach it at {ADDRESS}.*sport = :8545"):
        reconnect.repair_forwards(str(tmp_path), adoption, check=False, run=commands)


@pytest.mark.parametrize(
    ("readings", "missing"),
    [([HaError("starting"), [NODE], [CLIENT]], []), ([[NODE]], [CLIENT]), ([HaError("down")], [NODE, CLIENT])],
)
@pytest.mark.usefixtures("adoption")
def test_only_a_peer_that_never_returns_is_missing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, fake_clock: FakeClock, readings: list[Any], missing: list[Any]
) -> None:
    def list_peers(*_arguments: Any, **_options: Any) -> Any:
        reading = readings.pop(0) if len(readings) > 1 else readings[0]
        if isinstance(reading, HaError):
            raise reading
        return reading

    monkeypatch.setattr(reconnect, "list_peers", list_peers)
    assert reconnect.wait_for_peers(str(tmp_path), clock=fake_clock) == missing
    assert json.loads((tmp_path / record.RECORD).read_text())["peers"] == missing
