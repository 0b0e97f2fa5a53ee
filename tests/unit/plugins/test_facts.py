# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts that hosts return have the names that ``plugin_utils/_model`` declares.

The type checker sees only the controller's side, because modules return JSON.
"""

from __future__ import annotations

import socket
import typing as t
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import host as _host
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import port, rtt, status
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._model.da import DaStatus
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._model.host_facts import (
    HostFacts,
    PortAnswer,
    RoundTrips,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._model.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._model.readings import Raw
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._model.status import Status
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._node_config.profile import Reading
from tests.unit.plugins.module_utils.facts.test_discovery import FakeHost

# The modules host_info and node_status_info add these, and Ansible the last three.
ADDED = {
    "isolation_problem", "running_peer_id", "signer_address", "signer_problem", "kms", "opened", "chain_id",
    "copy_ports", "failed", "unreachable", "msg",
}  # fmt: skip


def field_types(kind: t.Any) -> dict[str, t.Any]:
    return t.get_type_hints(kind, localns={"DaStatus": DaStatus, "Profile": Profile})


def nested_typed_dict(kind: t.Any) -> t.Any:
    """Return the TypedDict inside an optional, a list or a mapping, or None if there is none."""
    if t.is_typeddict(kind):
        return kind
    return next((found for inner in t.get_args(kind) if (found := nested_typed_dict(inner))), None)


def unknown_keys(data: Mapping[str, t.Any], kind: t.Any, where: str = "") -> Iterator[str]:
    """Yield the keys in ``data`` that the type does not declare, recursively."""
    for name, value in data.items():
        path = f"{where}{name}"
        if name not in field_types(kind):
            yield path
        elif inner := nested_typed_dict(field_types(kind)[name]):
            values = value if isinstance(value, list) else [value]
            if (
                isinstance(value, dict)
                and t.get_origin(field_types(kind)[name]) is not None
                and not set(value) <= set(field_types(inner))
            ):
                values = list(value.values())
            for one in values:
                if isinstance(one, dict):
                    yield from unknown_keys(one, inner, f"{path}.")


def test_renamed_fact_is_detected() -> None:
    data = {"clock": {"synchronised": True}, "pyton": "3.11", "strays": [{"pid": 1, "runs": "unit"}]}
    assert list(unknown_keys(data, HostFacts)) == ["clock.synchronised", "pyton", "strays.runs"]


def test_facts_of_a_host(tmp_path: Path) -> None:
    home = tmp_path / "home"
    home.mkdir()
    wanted = _host.HostQuery(address="127.0.0.1", home=str(home), db_path=str(home / "data"), ports=(1,))
    found = _host.collect(wanted)
    assert list(unknown_keys(found, HostFacts)) == []
    assert field_types(HostFacts).keys() - found.keys() - ADDED == {"refused_directories", "refused_files"}


@pytest.mark.parametrize("recorded", ["single", "raft"])
def test_status_of_a_member(recorded_node: t.Any, recorded: str) -> None:
    node = recorded_node(recorded)
    found = status.collect(status.StatusQuery(node.address, newest=2), sleep=lambda _seconds: None)
    assert found["headers"]
    assert list(unknown_keys(found, Status)) == []
    # The action plugin adds the profile.
    assert field_types(Status).keys() - found.keys() == {"failed", "unreachable", "msg", "profile"}


def test_measurements_between_members() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        target = port.Target("node-2", "127.0.0.1", listener.getsockname()[1])
        (answer,) = port.connect([target], timeout=1.0)
        (trips,) = rtt.measure([target], count=1, interval=0)
    assert list(unknown_keys(answer, PortAnswer)) == []
    assert list(unknown_keys(trips, RoundTrips)) == []


def test_profile_of_a_sequencer(tmp_path: Path) -> None:
    fake = FakeHost(tmp_path)
    fake.unit("/opt/node", "start", "--home", str(fake.home))
    fake.process("/opt/node", "start", "--home", str(fake.home))
    raw = fake.read()
    assert list(unknown_keys(raw, Raw)) == []
    assert field_types(Raw).keys() == raw.keys()
    profile = Reading(t.cast("Raw", raw), {}).profile({})
    assert list(unknown_keys(profile, Profile)) == []
    assert field_types(Profile).keys() == profile.keys()
