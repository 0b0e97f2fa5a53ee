# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration: flags override the file and the defaults, a broken file is silently ignored, and what is rejected."""

from __future__ import annotations

import itertools
import os
import time
from typing import Any

import pytest

from lab.network import has_ipv6

from .cluster import assert_start_fails, produce_until
from .node import UNPRIVILEGED_ID, Bench, Node, free_port, port_open


def fallback_flags(bench: Bench, node: Node) -> list[str]:
    """Return the flags with which a unit starts the node even without its file."""
    return [
        "--evnode.node.aggregator=true",
        f"--evnode.da.address={bench.da_address}",
        f"--evnode.rpc.address={node.rpc_addr}",
        f"--evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/{node.ports.p2p}",
        f"--evnode.signer.signer_path={node.config_dir}",
    ]


@pytest.mark.parametrize("prefix", ["evnode", "rollkit"])
def test_flag_overrides_the_file(bench: Bench, prefix: str) -> None:
    node = bench.sequencer()
    in_file = node.ports.rpc
    node.ports.rpc = free_port()
    node.start(f"--{prefix}.rpc.address={node.rpc_addr}")
    node.wait_rpc()
    assert not port_open(in_file)


@pytest.mark.skipif(not has_ipv6(), reason="not applicable: no IPv6")
@pytest.mark.parametrize(("listen", "served"), [("/ip4/0.0.0.0", "127.0.0.1"), ("/ip6/::", "::1")])
def test_p2p_listener_serves_one_ip_version(bench: Bench, listen: str, served: str) -> None:
    node = bench.sequencer()
    node.start(f"--evnode.p2p.listen_address={listen}/tcp/{node.ports.p2p}")
    node.wait_height(1)
    assert [host for host in ("127.0.0.1", "::1") if port_open(node.ports.p2p, host)] == [served]


def test_default_applies_without_flag_and_file(bench: Bench) -> None:
    node = bench.sequencer()
    node.write_config(rpc=None)
    node.start()
    node.wait_log("127.0.0.1:7331", running=False)


def test_empty_flag_overrides_the_file(bench: Bench) -> None:
    leader = bench.sequencer()
    leader.start()
    leader.wait_height(3)
    node = bench.joiner("node-2", leader)
    # Also disconnect the DA node, from which it would get the blocks after a while.
    node.start("--evnode.p2p.peers=", "--evnode.da.address=http://127.0.0.1:1")
    node.wait_rpc()
    # Wait three block times. With its peers, the same node reaches the tip in a fraction of one.
    reached = leader.height() + 3
    leader.wait_height(reached)
    assert node.height() == 0, node.describe()
    assert node.stop() == 0
    node.start()
    node.wait_height(reached)


def test_file_behind_symlinks_is_read_and_unknown_keys_are_ignored(bench: Bench) -> None:
    node = bench.sequencer()
    node.write_config(no_such_section={"key": 1}, node={"no_such_key": True})
    real = bench.directory / "modes" / "single"
    real.mkdir(parents=True)
    node.yaml_path.rename(real / "evnode.yaml")
    (bench.directory / "modes" / "current").symlink_to("single")
    node.yaml_path.symlink_to(bench.directory / "modes" / "current" / "evnode.yaml")
    node.start()
    node.wait_height(1)


@pytest.mark.parametrize("unreadable", [False, True], ids=["broken", "unreadable"])
def test_unreadable_file_silently_falls_back_to_defaults(bench: Bench, unreadable: bool) -> None:
    """The file enables Raft. Without it, the node is a single sequencer and produces blocks."""
    node = bench.sequencer()
    node.as_member([node], {"peers": "node-2@127.0.0.1:1,node-3@127.0.0.1:2"})
    user = UNPRIVILEGED_ID if unreadable and os.geteuid() == 0 else None
    if not unreadable:
        node.yaml_path.write_text(node.yaml_path.read_text() + "\n  broken: [\n\t:\n")
    if user is not None:
        for path in (node.home, *node.home.rglob("*")):
            os.chown(path, user, user)
        os.chown(node.yaml_path, 0, 0)
        bench.passphrase_file.chmod(0o644)
    if unreadable:
        node.yaml_path.chmod(0o000)
    node.start(*fallback_flags(bench, node), user=user)
    node.wait_height(1)
    assert not port_open(node.ports.raft)
    assert "yaml" not in node.log().lower()


def test_raft_flag_prevents_a_start_with_a_broken_file(bench: Bench) -> None:
    node = bench.sequencer()
    node.yaml_path.write_text("raft: [broken\n")
    assert_start_fails(node, "node ID is required", *fallback_flags(bench, node), "--evnode.raft.enable=true")


@pytest.mark.parametrize(
    ("section", "key", "value"),
    [
        ("node", "aggregator", "perhaps"),
        ("node", "block_time", 1),
        ("raft", "heartbeat_timeout", "92"),
        ("raft", "snap_count", "many"),
    ],
)
def test_a_wrong_type_is_refused(bench: Bench, section: str, key: str, value: object) -> None:
    node = bench.sequencer()
    node.write_config(**{section: {key: value}})
    assert_start_fails(node, "failed decoding viper")
    assert node.log_has("reading evnode.yaml")


@pytest.mark.parametrize("flag", ["--evnode.signer.passphrase=secret", "--evm.jwt-secret=00", "--evnode.no_such=1"])
def test_flags_from_the_guide_do_not_exist(bench: Bench, flag: str) -> None:
    done = bench.run(*bench.sequencer().start_args(flag))
    assert (done.rc, done.error) == (1, f"unknown flag: {flag.split('=')[0]}"), done.describe()


@pytest.mark.parametrize(
    ("sections", "text"),
    [
        ({"da": {"address": ""}}, "DA address is required when aggregator or promotable mode is enabled"),
        (
            {"node": {"catchup_timeout": "5s"}},
            "catchup timeout and Raft consensus are mutually exclusive; disable one of them",
        ),
        ({"node": {"promotable": True}}, "promotable mode cannot be combined with Raft consensus"),
        ({"node": {"aggregator": False}}, "raft config must be used in sequencer setup only"),
    ],
    ids=["no DA address", "catch-up", "promotable", "no aggregator"],
)
def test_settings_incompatible_with_raft_are_refused(bench: Bench, sections: dict[str, Any], text: str) -> None:
    node = bench.sequencer()
    node.as_member([node])
    node.write_config(**sections)
    assert_start_fails(node, text)


def test_flags_are_mutually_exclusive_even_when_disabled(bench: Bench) -> None:
    """The guide's rollback command plus the original flags."""
    off = ["--evnode.raft.enable=false", "--evnode.node.catchup_timeout=0s"]
    done = bench.run(*bench.sequencer().start_args(*off))
    assert done.rc == 1, done.describe()
    assert "evnode.node.catchup_timeout" in done.error and "evnode.raft.enable" in done.error
    assert "none of the others can be" in done.error


def test_namespace_changes_at_each_start_if_unset(bench: Bench) -> None:
    node = bench.sequencer()
    del node.config["da"]["namespace"]
    node.write_config()
    seen = []
    for _ in range(2):
        node.start()
        node.wait_rpc()
        seen.append(node.namespaces()["headerNamespace"])
        assert node.stop() == 0
        # The namespace comes from a random generator that is seeded with the current second.
        now = int(time.time())
        bench.wait("the next second of the clock", lambda now=now: int(time.time()) > now, 3.0)  # type: ignore[misc]
    assert seen[0] != seen[1]


def test_a_space_in_the_p2p_peers_loses_a_peer(bench: Bench) -> None:
    leader = bench.sequencer()
    leader.start()
    leader.wait_height(2)
    node = bench.joiner("node-2", leader)
    node.write_config(p2p={"peers": f"/ip4/127.0.0.1/tcp/1/p2p/{node.peer_id}, {leader.multiaddr}"})
    node.start()
    node.wait_log("failed to parse peer")
    leader.wait_height(leader.height() + 2)
    assert not node.height_or_none(), node.describe()


@pytest.mark.usefixtures("needs_kv_endpoint")
def test_application_flags_are_accepted_with_those_of_the_node(bench: Bench) -> None:
    """``start`` takes settings outside ``evnode.*`` only from the command line, so they must be carried over."""
    node = bench.sequencer()
    port = free_port()
    node.start("--kv-endpoint", f"127.0.0.1:{port}")
    node.wait_height(1)
    assert node.request("GET", "/kv?key=a", port=port)[0] == 404
    assert node.request("POST", "/tx", "a=1", port=port)[0] == 202

    def value() -> bool:
        status, body = node.request("GET", "/kv?key=a", port=port)
        return status == 200 and body.strip() == b"1"

    node.wait("the value is in the state", value, 10.0)


def test_relative_signer_path_depends_on_the_working_directory(bench: Bench) -> None:
    node = bench.sequencer()
    node.write_config(signer={"signer_path": "config"})
    assert_start_fails(node, "key file not found at")
    node.start(cwd=node.home)
    node.wait_height(1)


def test_block_time_of_the_file_is_kept(bench: Bench) -> None:
    node = bench.sequencer(block_time="300ms")
    head = produce_until(node, 5)
    node.start()
    node.wait_height(head.height)
    times = [int(node.header(height)["header"]["time"]) for height in range(2, 6)]
    gaps = [(later - earlier) / 1e9 for earlier, later in itertools.pairwise(times)]
    assert all(gap > 0.15 for gap in gaps), gaps
    assert 0.25 < sum(gaps) / len(gaps) < 0.6, gaps


def test_net_info_validates_the_file(bench: Bench) -> None:
    node = bench.sequencer()
    for mode, is_rejected in (("All", True), ("disabled", False)):
        node.write_config(rpc={"address": ""}, pruning={"pruning_mode": mode})
        assert ("failed to validate node config" in str(bench.run("net-info", "--home", str(node.home)))) is is_rejected
