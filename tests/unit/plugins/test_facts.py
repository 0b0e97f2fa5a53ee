# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of the real modules match the types in ``module_utils/_types``.

The type checker sees only the controller, because modules return JSON. The controller indexes required keys, so one
that is missing on a failure path would be a KeyError in the middle of a run.
"""

from __future__ import annotations

import collections.abc
import socket
import typing as t
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._backup import published
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import config, da, discovery, origin, status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import history
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types import strays
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.backup import DaScan
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.config import OnDisk
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.da import DaAccess
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.host_facts import (
    HostFacts,
    PortProbe,
    Refusal,
    RttMeasurement,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.readings import ProbeResult, Raw
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Fork, History, Status
from ansible_collections.evnode.sequencer_ha.plugins.modules import host_info, node_status_info, rtt_info
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.profile import ProfileBuilder
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.sequencer_problems import checked_profile
from tests.unit.plugins.module_utils.facts.test_discovery import FakeHost
from tests.unit.plugins.typed_facts import alternatives, fields


def mismatches(value: t.Any, kind: t.Any, path: str = "") -> Iterator[str]:
    """Yield each required key that is missing, each unknown key, and each None that the type does not allow."""
    if value is None:
        if kind is not object and type(None) not in alternatives(kind):
            yield f"{path} is None"
        return
    kind = alternatives(kind)[0]
    if t.is_typeddict(kind):
        yield from (f"{path}.{key} is missing" for key in sorted(kind.__required_keys__ - value.keys()))
        for key, inner in value.items():
            if key in fields(kind):
                yield from mismatches(inner, fields(kind)[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is unknown"
    elif t.get_origin(kind) in (collections.abc.Mapping, collections.abc.Sequence):
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from mismatches(inner, t.get_args(kind)[-1], f"{path}[{key}]")


@pytest.fixture
def closed_port() -> Iterator[int]:
    """A loopback port that refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


def test_every_kind_of_mismatch_is_noticed() -> None:
    answer = {"peer": None, "address": "a", "port": 1, "stat": "open", "ms": None, "reason": None, "source": None}
    assert list(mismatches([answer], t.Sequence[PortProbe])) == [
        "[0].state is missing",
        "[0].peer is None",
        "[0].stat is unknown",
    ]


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("has_profile", [False, True], ids=["sequencer unreadable", "with a profile"])
def test_host_info(run_module: t.Any, tmp_path: Path, closed_port: int, has_profile: bool, check_mode: bool) -> None:
    home = tmp_path / "home"
    home.mkdir()
    profile = {
        "home": str(home),
        "db_path": str(home / "data"),
        "execution": {"eth_url": f"http://127.0.0.1:{closed_port}"},
    }
    arguments = {"address": "127.0.0.1", "ports": [closed_port], "profile": profile if has_profile else {}}
    host = run_module(host_info, arguments, check=check_mode)["host"]
    # The action plugin adds these two.
    assert list(mismatches(host, HostFacts)) == [
        ".clock.controller_after is missing",
        ".clock.controller_before is missing",
    ]


@pytest.mark.parametrize("recorded", ["single", "follower", "raft", None], ids=lambda name: name or "stopped")
def test_node_status_info(
    run_module: t.Any, recorded_node: t.Any, closed_port: int, monkeypatch: t.Any, recorded: str | None
) -> None:
    address = recorded_node(recorded).address if recorded else f"127.0.0.1:{closed_port}"
    monkeypatch.setattr(status, "find_addresses", lambda asked, **_options: asked._replace(rpc_address=address))
    monkeypatch.setattr(status.strays, "find", lambda *_unit, **_options: [])  # this machine may run a lab
    result = run_module(node_status_info, {"unit": "no-such-unit", "newest": 2, "da": True})
    assert bool(result["status"]["headers"]) is bool(recorded)
    assert list(mismatches(result["status"], Status)) == []
    assert list(mismatches(result["earlier"], Status)) == []


def test_rtt_info(run_module: t.Any, closed_port: int) -> None:
    peers = [{"name": "node-2", "address": "127.0.0.1"}]
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        result = run_module(rtt_info, {"peers": peers, "count": 1, "port": port, "ports": [port, closed_port]})
    assert {answer["state"] for answer in result["ports"]} == {"open", "refused", "taken"}
    assert list(mismatches(result["ports"], t.Sequence[PortProbe])) == []
    assert list(mismatches(result["rtt"], t.Sequence[RttMeasurement])) == []


def test_da_access_of_a_member_without_a_configuration() -> None:
    assert list(mismatches(da.probe_member("no-such-unit"), DaAccess)) == []


@pytest.mark.parametrize("state", ["running", "stopped", "no unit"])
def test_sequencer_info_and_read_config(tmp_path: Path, state: str) -> None:
    fake = FakeHost(tmp_path)
    if state != "no unit":
        fake.unit("/opt/node", "start", "--home", str(fake.home))
    if state == "running":
        fake.process("/opt/node", "start", "--home", str(fake.home))
    raw = fake.read()
    assert list(mismatches(raw, Raw)) == []
    reading = ProfileBuilder(t.cast("Raw", raw), {})
    probed: t.Any = discovery.probe({**reading.request(), "rpc_address": "", "settings": False})
    assert list(mismatches(probed, ProbeResult)) == []
    for result in (None, {}, probed):
        assert (
            list(mismatches(reading.profile(None) if result is None else checked_profile(reading, result), Profile))
            == []
        )
    on_disk = config.read(
        raw["unit"], config_dir=str(tmp_path / "etc"), state_dir=str(tmp_path / "state"), host=fake.host
    )
    assert list(mismatches(on_disk, OnDisk)) == []


@pytest.mark.parametrize(
    ("on_host", "as_json"),
    [
        *(
            (getattr(origin, name), getattr(strays, name))
            for name in ("Process", "Mount", "PublishedPort", "Container", "Origin")
        ),
        (history.Fork, Fork),
        (history.History, History),
        (published.Scan, DaScan),
        (as_account.Refusal, Refusal),
    ],
)
def test_an_object_of_the_host_code_has_the_keys_of_its_json_form(on_host, as_json) -> None:
    assert on_host.__annotations__.keys() == fields(as_json).keys()


@pytest.mark.parametrize(
    ("managed", "runs_node", "uid", "expected"),
    [
        (True, False, None, True),
        (False, True, 7, True),
        (False, True, 8, False),
        (False, False, 7, False),
        (False, False, None, False),
    ],
)
def test_discovery_runs_only_a_binary_that_is_the_units_own_node(managed, runs_node, uid, expected) -> None:
    raw = {"managed": managed, "runs_node": runs_node, "process": uid and {"uid": uid}, "account": {"uid": 7}}
    assert config.may_run_binary(raw) is expected
