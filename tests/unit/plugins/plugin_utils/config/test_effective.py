# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import effective


def test_flag_over_file_over_default() -> None:
    file = {"node.block_time": "3s", "log.level": "debug", "own.key": 7, "rpc.address": None}
    found = effective.effective({"node.block_time": "2s"}, file)
    assert found["node.block_time"] == ("2s", "flag")
    assert found["log.level"] == ("debug", "yaml")
    assert found["own.key"] == (7, "yaml")
    assert found["rpc.address"] == ("127.0.0.1:7331", "default"), "an empty key of the file is no key"


def test_flags_become_typed_settings_except_flag_only_ones() -> None:
    assert effective.file_settings(
        {"raft.enable": "1", "raft.snap_count": "3", "da.batch_size_threshold": "0.5", "da.signing_addresses": "a, b",
         "signer.passphrase_file": "/x", "clear_cache": "true", "node.block_time": "1s"}
    ) == {
        "raft.enable": True, "raft.snap_count": 3, "da.batch_size_threshold": 0.5, "da.signing_addresses": ["a", "b"],
        "node.block_time": "1s",
    }  # fmt: skip


def test_invalid_value_is_reported() -> None:
    with pytest.raises(effective.SettingError, match=r"raft\.enable must be true or false, not 'yes'"):
        effective.file_settings({"raft.enable": "yes"})
    with pytest.raises(effective.SettingError, match=r"raft\.snap_count must be a number"):
        effective.file_settings({"raft.snap_count": "few"})


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("92ms", 0.092), ("1.5s", 1.5), ("2m30s", 150.0), ("1h", 3600.0), ("0", 0.0), ("-1s", -1.0), (92, 92e-9),
        ("100us", 1e-4), (".5s", 0.5),
    ],
)  # fmt: skip
def test_durations(text: t.Any, seconds: float) -> None:
    assert effective.seconds(text, "k") == pytest.approx(seconds)


@pytest.mark.parametrize("text", ["1d", "1", "", "s", "1s2", None, True])
def test_invalid_duration_is_reported(text: t.Any) -> None:
    with pytest.raises(effective.SettingError, match="must be a duration"):
        effective.seconds(text, "node.block_time")


def test_namespace_matches_that_of_a_real_node() -> None:
    # GetNamespace of a node that was started with these two names.
    assert effective.namespace_hex("rollup headers") == "0000000000000000000000000000000000000078fdbaf69b7a3c51a221"
    assert effective.namespace_hex("rollup data") == "00000000000000000000000000000000000000c5cc7c727b7305055ea2"


@pytest.mark.parametrize(
    ("address", "port"),
    [
        ("/ip4/0.0.0.0/tcp/7676", 7676), ("/ip4/1.2.3.4/udp/9/quic-v1", 9), (":26660", 26660), ("[::]:1", 1),
        ("7331", None), ("host:", None), ("/dns4/x", None),
    ],
)  # fmt: skip
def test_ports(address: str, port: int | None) -> None:
    with pytest.raises(effective.SettingError, match="no valid port") if port is None else contextlib.nullcontext():
        assert effective.port_of(address, "rpc.address") == port


@pytest.mark.parametrize(
    ("address", "reached"),
    [
        ("0.0.0.0:1", "127.0.0.1:1"), (":1", "127.0.0.1:1"), ("[::]:1", "[::1]:1"), ("10.0.0.1:1", "10.0.0.1:1"),
        ("localhost:1", "127.0.0.1:1"),
    ],
)  # fmt: skip
def test_a_wildcard_is_reached_on_loopback(address: str, reached: str) -> None:
    assert effective.on_loopback(address) == reached
