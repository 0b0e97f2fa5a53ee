# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import json
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import flags as _node_flags
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import host_address
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import effective as _effective
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import member_files as files
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import node_yaml as _node_yaml
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import timings as _timings

BASE = b"""\
# written by hand
node:
  aggregator: true
  block_time: 1s
  own_key: kept
da:
  address: http://da:7980
  namespace: lab
p2p:
  listen_address: /ip4/0.0.0.0/tcp/7676
  peers: "/ip4/10.0.0.9/tcp/7676/p2p/FULL, /ip4/10.0.0.2/tcp/7676/p2p/P2"
rpc:
  address: 10.0.0.1:7331
unknown_section:
  kept: 0x10
"""
ARGUMENTS = [
    "start", "--home=/srv/n", "--evnode.node.aggregator", "--evnode.signer.passphrase_file", "/etc/pass",
    "--rollkit.log.level=debug", "--evnode.raft.enable=false", "--evnode.da.auth_token=hush", "--evnode.clear_cache",
    "--kv-endpoint", "10.0.0.1:9090", "--evm.fee-recipient=0xAB",
]  # fmt: skip
MEMBERS = [
    {"name": f"m{n}", "node_id": f"node-{n}", "address": f"10.0.0.{n}", "peer_id": f"P{n}", "sequencer": n == 1}
    for n in (1, 2, 3)
]
PROFILE = {
    "unit": "chain",
    "home": "/srv/n",
    "db_path": "/srv/n/data",
    "yaml_path": "/srv/n/config/evnode.yaml",
    "passphrase_file": "/etc/pass",
    "signer": {"type": "file", "path": "/srv/n/config/signer.json", "address": "x"},
    "namespaces": {"header": None},
}


def request(number: int = 2, **changes: t.Any) -> files.Request:
    given: dict[str, t.Any] = {
        "profile": PROFILE, "base": BASE, "arguments": ARGUMENTS, "member": f"m{number}",
        "members": files.members_from(MEMBERS), "raft_port": 5001, "raft_dir": "/srv/raft", "round_trip_ms": 0.4,
    }  # fmt: skip
    return files.Request(**{**given, **changes})


def settings(number: int = 2, mode: str = "raft", **changes: t.Any) -> dict[str, t.Any]:
    """Return the flattened settings of a member's evnode.yaml."""
    return _node_yaml.flatten(_node_yaml.load(files.build(request(number, **changes))[mode].yaml.decode()))


@pytest.mark.parametrize(
    ("mode", "passphrase"), [("raft", " --evnode.signer.passphrase_file=/etc/pass"), ("follower", "")]
)
def test_arguments_have_the_flags_of_the_application(mode: str, passphrase: str) -> None:
    """If the sequencer's application listens on its host's address, the member's own address replaces it."""
    arguments = " ".join(files.build(request())[mode].arguments)
    assert arguments.startswith("start --home /srv/n --evnode.")
    assert arguments.endswith(f"{passphrase} --kv-endpoint 10.0.0.2:9090 --evm.fee-recipient=0xAB")


def test_a_member_uses_its_own_client_and_the_same_services() -> None:
    arguments_list = ["--evm.eth-url=http://u:p@10.0.0.1:8545", "--evm.engine-url", "http://10.0.0.1:8551", "--oracle"]
    arguments_list += ["http://10.0.0.1:99", "--listen=[10.0.0.1]:1", "--peer=110.0.0.1:1", "NAME=10.0.0.1:1"]
    own = "--evm.eth-url=http://u:p@10.0.0.2:8545 --evm.engine-url http://10.0.0.2:8551 --oracle http://10.0.0.1:99"
    own += " --listen=[10.0.0.2]:1 --peer=110.0.0.1:1 NAME=10.0.0.2:1"
    assert " ".join(host_address.rewrite_for_host(arguments_list, "10.0.0.1", "10.0.0.2")) == own
    assert host_address.shared_services(arguments_list, "10.0.0.1", "") == ["http://10.0.0.1:99"]


@pytest.mark.parametrize("mode", ["raft", "follower"])
def test_member_keeps_its_role_if_the_old_evnode_yaml_is_restored(mode: str) -> None:
    member = files.build(request())[mode]
    given = _node_flags.parse(member.arguments)
    assert given.duplicates == []
    intended = _effective.effective({}, _node_yaml.flatten(_node_yaml.load(member.yaml)))
    beside_the_old_file = _effective.effective(given.flags, _node_yaml.flatten(_node_yaml.load(BASE)))
    differing = {
        key
        for key, setting in intended.items()
        if _effective.text_of(setting.value) != _effective.text_of(beside_the_old_file.get(key, setting).value)
        or key not in beside_the_old_file
    }
    # Secrets stay in the file, and a follower has no catch-up timeout in the old file either.
    assert differing <= {"da.auth_token", "node.catchup_timeout"}
    assert "hush" not in str(member.arguments)
    assert beside_the_old_file["db_path"].value == "/srv/n/data.member"


def test_the_operators_keys_and_flags_are_in_the_file() -> None:
    found = settings()
    expected = {
        "node.own_key": "kept", "unknown_section.kept": 16, "log.level": "debug", "da.auth_token": "hush",
        "node.block_time": "1s",
    }  # fmt: skip
    assert expected.items() <= found.items()
    assert not {"clear_cache", "signer.passphrase_file"} & found.keys()


def test_peers_list_the_other_members_only() -> None:
    found = settings()
    assert found["raft.node_id"] == "node-2"
    assert found["raft.raft_addr"] == "10.0.0.2:5001"
    assert found["raft.peers"] == "node-1@10.0.0.1:5001,node-3@10.0.0.3:5001"
    assert found["p2p.peers"] == (
        "/ip4/10.0.0.1/tcp/7676/p2p/P1,/ip4/10.0.0.3/tcp/7676/p2p/P3,/ip4/10.0.0.9/tcp/7676/p2p/FULL"
    )
    assert found["signer.signer_path"] == "/srv/n/config"
    assert {key for key in found if key.startswith("raft.")} == files.RAFT_SETTINGS, "what preflight asks a program for"


def test_the_sequencers_own_address_becomes_the_members() -> None:
    assert [settings(number)["rpc.address"] for number in (1, 2)] == ["10.0.0.1:7331", "10.0.0.2:7331"]


def test_follower_dials_the_sequencer_and_is_not_an_aggregator() -> None:
    found = settings(mode="follower", extra_peers=["/ip4/10.0.0.8/tcp/1/p2p/X "])
    assert (found["node.aggregator"], found["raft.enable"]) == (False, False)
    assert found["p2p.peers"] == (
        "/ip4/10.0.0.1/tcp/7676/p2p/P1,/ip4/10.0.0.8/tcp/1/p2p/X,/ip4/10.0.0.9/tcp/7676/p2p/FULL"
    )
    assert found["node.catchup_timeout"] == "0s"


def raft_ms(number: int, **changes: t.Any) -> dict[str, float]:
    """Return the timings of a member in milliseconds."""
    found = settings(number, **changes)
    return {name: _timings.duration_ms(str(found[f"raft.{name}"])) for name in _timings.NAMES}


def test_first_leader_survives_a_one_second_stall_until_timings_are_final() -> None:
    assert raft_ms(1) == dict(zip(_timings.NAMES, (2000, 2000, 2000, 200), strict=True))
    assert raft_ms(2) == dict(zip(_timings.NAMES, (5000, 5000, 350, 200), strict=True))
    assert raft_ms(1, stage="final") == raft_ms(2, stage="final")
    assert raft_ms(2, stage="final") == dict(zip(_timings.NAMES, (700, 1000, 350, 200), strict=True))


@pytest.mark.parametrize("overrides", [{}, {"raft.heartbeat_timeout": "100ms", "raft.leader_lease_timeout": "50ms"}])
@pytest.mark.parametrize("round_trip_ms", [0.4, 90, 400])
def test_no_election_starts_while_a_leader_lease_is_valid(round_trip_ms: float, overrides: dict[str, str]) -> None:
    """A lease outlives the file that set it, and ends only with the process."""
    given = {"round_trip_ms": round_trip_ms, "overrides": overrides}
    lease = raft_ms(1, **given)["leader_lease_timeout"]
    for stage in ({"stage": "first"}, {"stage": "final", "leases_ms": {"m1": lease}}):
        assert raft_ms(2, **given, **stage)["heartbeat_timeout"] >= lease


@pytest.mark.parametrize("round_trip_ms", [0.4, 90, 400])
@pytest.mark.parametrize("lease_ms", [0, 350, 2000])
@pytest.mark.parametrize("overrides", [{}, {"raft.heartbeat_timeout": "3s", "raft.election_timeout": "3s"}])
def test_leader_lease_covers_the_heartbeat_interval(
    round_trip_ms: float, lease_ms: float, overrides: dict[str, str]
) -> None:
    """A leader sends a heartbeat after a fifth of the heartbeat timeout at the latest."""
    found = raft_ms(2, stage="final", round_trip_ms=round_trip_ms, leases_ms={"m1": lease_ms}, overrides=overrides)
    assert found["leader_lease_timeout"] >= found["heartbeat_timeout"] / 5 + max(100, round_trip_ms / 2)
    afterwards = raft_ms(1, stage="final", round_trip_ms=round_trip_ms, overrides=overrides)
    assert found["leader_lease_timeout"] <= afterwards["heartbeat_timeout"], "else the time-outs never get short again"


def test_first_leader_has_a_restart_delay_while_the_others_wait_for_its_lease() -> None:
    def restart_delay(lease_ms: float, round_trip_ms: float = 0.4, stage: str = "final") -> tuple[int, bool]:
        given = {"stage": stage, "leases_ms": {"m1": lease_ms}, "round_trip_ms": round_trip_ms}
        built = files.build(request(1, **given))["raft"]
        assert files.build(request(2, **given))["raft"].restart_delay_s == 0
        return built.restart_delay_s, built.raft_state.has_restart_delay

    assert [restart_delay(2000), restart_delay(9000), restart_delay(175)] == [(10, True), (25, True), (0, False)]
    # With a long RTT, they also wait longer for votes.
    assert restart_delay(2000, 200) == (25, True)
    assert restart_delay(175, stage="first") == (25, True)


@pytest.mark.parametrize(("measured", "recorded"), [(0.4, 60), (87.5, 87.5)])
def test_file_records_the_rtt_that_its_timings_are_for(measured: float, recorded: float) -> None:
    """A run with nothing to do then need not measure the RTT, and writes the same file again."""
    assert files.build(request(round_trip_ms=measured))["raft"].raft_state.max_rtt_ms == recorded


def test_last_joiner_is_the_only_peer_of_the_first_leader_at_first() -> None:
    def peers(number: int, stage: str = "first") -> list[str]:
        found = str(settings(number, stage=stage)["p2p.peers"])
        return [peer.rpartition("/")[2] for peer in found.split(",")]

    assert peers(1) == ["P3"]
    assert peers(1, "final") == ["P2", "P3", "FULL"]
    assert peers(2) == ["P1", "P3", "FULL"]


@pytest.mark.parametrize(
    ("listen", "own", "dialled"),
    [
        ("/ip4/0.0.0.0/tcp/7676", "/ip4/0.0.0.0/tcp/7676", "/ip4/10.0.0.1/tcp/7676/p2p/P1"),
        ("/ip4/127.0.0.1/tcp/7676", "/ip4/10.0.0.2/tcp/7676", "/ip4/10.0.0.1/tcp/7676/p2p/P1"),
        ("/ip4/10.0.0.1/udp/9/quic-v1", "/ip4/10.0.0.2/udp/9/quic-v1", "/ip4/10.0.0.1/udp/9/quic-v1/p2p/P1"),
    ],
)
def test_listen_address_is_adapted_to_the_host(listen: str, own: str, dialled: str) -> None:
    base = BASE.replace(b"/ip4/0.0.0.0/tcp/7676", listen.encode())
    found = settings(mode="follower", base=base)
    assert found["p2p.listen_address"] == own
    assert found["p2p.peers"].split(",")[0] == dialled


def test_ipv6_members_are_written_with_brackets() -> None:
    members = files.members_from([{**item, "address": f"fd00::{n}"} for n, item in enumerate(MEMBERS, 1)])
    found = settings(members=members)
    assert found["raft.raft_addr"] == "[fd00::2]:5001"
    assert found["p2p.peers"].startswith("/ip6/fd00::1/tcp/7676/p2p/P1,")


@pytest.mark.parametrize("mode", ["single", "follower", "raft"])
@pytest.mark.parametrize("is_override", [False, True])
@pytest.mark.parametrize("listen", ["/ip4/0.0.0.0/tcp/7676", "/ip6/::/tcp/7676", "/ip6/::0/tcp/7676"])
@pytest.mark.parametrize(("address", "own"), [("fd00::2", "/ip6/::/tcp/7676"), ("10.0.0.2", "/ip4/0.0.0.0/tcp/7676")])
def test_a_member_listens_with_the_ip_version_of_its_address(mode, is_override, listen, address, own) -> None:
    members = files.members_from([MEMBERS[0], {**MEMBERS[1], "address": address}, *MEMBERS[2:]])
    base = BASE.replace(b"/ip4/0.0.0.0/tcp/7676", listen.encode())
    given = {"overrides": {"p2p.listen_address": listen}} if is_override else {"base": base}
    assert settings(mode=mode, members=members, **given)["p2p.listen_address"] == own


@pytest.mark.parametrize(
    ("change", "match"),
    [
        (("block_time: 1s", "block_time: 1s\n  catchup_timeout: 5s"), r"node\.catchup_timeout is 5s"),
        (("block_time: 1s", "block_time: 1s\n  promotable: true"), r"node\.promotable is enabled"),
        (("block_time: 1s", "block_time: 1s\n  based_sequencer: true"), r"node\.based_sequencer is enabled"),
        (("  namespace: lab\n", ""), r"da\.namespace is not set"),
        (("  address: http://da:7980\n", ""), r"da\.address is not set"),
        (("block_time: 1s", "block_time: 60s\n  lazy_mode: true"), "lazy_block_interval must be longer"),
        (("block_time: 1s", "block_time: 1s\n  block_time: 2s"), "block_time appears twice"),
        (("/ip4/0.0.0.0/tcp/7676", "/dns4/x/tcp/7676"), "must be an address such as"),
    ],
)
def test_settings_incompatible_with_raft_are_refused(change: tuple[str, str], match: str) -> None:
    base = BASE.decode().replace(*change).encode()
    assert base != BASE
    with pytest.raises(HaError, match=match):
        files.build(request(base=base))


def test_incompatible_flag_is_refused_unless_overridden() -> None:
    arguments = [*ARGUMENTS, "--evnode.node.catchup_timeout=9s"]
    with pytest.raises(HaError, match="catchup_timeout is 9s"):
        files.build(request(arguments=arguments))
    overridden = settings(arguments=arguments, overrides={"node.catchup_timeout": "0s"})
    assert overridden["node.catchup_timeout"] == "0s"


def test_values_and_flags_of_the_operator_win_over_the_collections() -> None:
    assert settings(overrides={"raft.trailing_logs": 777})["raft.trailing_logs"] == 777
    assert settings()["raft.trailing_logs"] == 18000
    built = files.build(request(application_flags=["--kv-endpoint", "10.0.0.2:9090"]))
    assert built["raft"].arguments[-2:] == ["--kv-endpoint", "10.0.0.2:9090"]


@pytest.mark.parametrize(
    ("overrides", "match"),
    [
        ({"raft.node_id": "x"}, r"raft\.node_id.*set evnode_node_id"),
        ({"raft.enable": False}, r"raft\.enable"),
        ({"node.aggregator": False}, r"node\.aggregator"),
        ({"signer.signer_path": "/x"}, r"signer\.signer_path.*signer_path in evnode_overrides"),
        ({"raft.trailing_log": 777}, r"raft\.trailing_log.*no such setting"),
        ({"raft": {"trailing_logs": 777}}, r"raft .*raft\.trailing_logs"),
        ({"Raft.Trailing_Logs": 777}, r"Raft\.Trailing_Logs.*lower case"),
    ],
)
def test_override_without_effect_is_refused(overrides: dict[str, t.Any], match: str) -> None:
    with pytest.raises(HaError, match=match):
        files.build(request(overrides=overrides))


def test_a_namespace_that_is_not_the_running_one_is_refused() -> None:
    with pytest.raises(HaError, match=r"uses DA namespace 0x00ff, but da\.namespace 'lab' corresponds to"):
        files.build(request(profile={**PROFILE, "namespaces": {"header": "0x00ff"}}))


@pytest.mark.parametrize(
    ("address", "match"),
    [
        ("0.0.0.0", "refuses to start"), ("::", "refuses to start"), ("127.0.0.1", "no other member can reach"),
        ("::ffff:127.0.0.1", "no other member can reach"), ("::1", "no other member can reach"),
        ("node-2.example", "is not an IP address"), ("10.0.0", "is not an IP address"),
    ],
)  # fmt: skip
def test_an_address_that_raft_cannot_use_is_refused(address: str, match: str) -> None:
    with pytest.raises(HaError, match=match):
        files.members_from([MEMBERS[0], {**MEMBERS[1], "address": address}])


@pytest.mark.parametrize(
    ("change", "match"),
    [
        ({"peer_id": "P1"}, "m2 and m1 have the same peer_id"),
        ({"address": "10.0.0.1"}, "same address"),
        ({"node_id": "node-1"}, "same node_id"),
        ({"node_id": "a@b"}, "may only contain letters"),
        ({"sequencer": True}, "exactly one"),
        ({"peer_id": ""}, "has no peer_id"),
    ],
)
def test_conflicting_members_are_reported(change: dict[str, t.Any], match: str) -> None:
    with pytest.raises(HaError, match=match):
        files.members_from([MEMBERS[0], {**MEMBERS[1], **change}])


def test_secrets_and_url_credentials_are_written_but_redacted_for_display() -> None:
    url = "https://account:canary@10.0.0.1:26658/"
    built = files.build(request(1, arguments=[*ARGUMENTS, f"--evnode.da.address={url}", "--db-url", url]))
    assert built["raft"].arguments[-1] == url
    for text in (built["raft"].yaml.decode(), unit_writer.arguments_file([*ARGUMENTS, url]) + "NAME=hush\n"):
        shown = files.redacted(text)
        assert "hush" in text and url in text
        assert "hush" not in shown and "canary" not in shown
        assert "<hidden>" in shown and "@10.0.0.1:26658/" in shown


def test_arguments_are_decoded_from_the_material() -> None:
    arguments_list = ["start", "--a=b c"]
    assert files.read_arguments(base64.b64encode(json.dumps(arguments_list).encode()).decode()) == arguments_list
    for other in ("", "%", base64.b64encode(b"start").decode()):
        with pytest.raises(HaError, match=r"pass material\.arguments"):
            files.read_arguments(other)


def test_a_kms_signer_needs_no_passphrase_file() -> None:
    arguments = ["start", "--home=/srv/n", "--evnode.signer.signer_type=kms"]
    profile = {**PROFILE, "passphrase_file": None, "signer": {"type": "kms", "path": None, "address": None}}
    changes = {"arguments": arguments, "profile": profile}
    assert "passphrase" not in str(files.build(request(**changes))["raft"].arguments)
    assert "signer.signer_path" not in settings(**changes)
