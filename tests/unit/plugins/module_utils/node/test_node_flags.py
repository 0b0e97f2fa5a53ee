# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import flags


def test_a_command_line_is_read_as_the_node_reads_it() -> None:
    old, new = "--rollkit.da.address=http://da", ["--evnode.node.block_time", "2s", "--evnode.raft.enable"]
    line = flags.parse(["start", "--home", "/h", old, *new])
    assert (line.subcommand, line.home) == ("start", "/h")
    assert line.flags == {"node.block_time": "2s", "da.address": "http://da", "raft.enable": "true"}
    assert line.spellings["da.address"] == "--rollkit.da.address"
    line = flags.parse(["start", "--evnode.node.aggregator", "--kv-endpoint", "0.0.0.0:1"])
    assert line.flags == {"node.aggregator": "true"}
    assert line.application == ["--kv-endpoint", "0.0.0.0:1"]
    line = flags.parse(["start", "--evnode.p2p.peers=a", "--rollkit.p2p.peers=b"])
    assert line.flags["p2p.peers"] == "b"
    assert line.duplicates == ["p2p.peers"]
    line = flags.parse(["start", "--evnode.da.signing_addresses=a,b", "--evnode.da.signing_addresses", "c"])
    assert (line.flags, line.duplicates) == ({"da.signing_addresses": "a,b,c"}, [])
    words = ["--evm.eth-url=http://x:1", "--evm.fee-recipient", "0xAB", "-v", "--solo-sequencer"]
    assert flags.parse(["start", words[0], "--home=/h", *words[1:]]).application == words
    with pytest.raises(flags.FlagError, match=r"ends with --evnode\.da\.address"):
        flags.parse(["start", "--evnode.da.address"])


SECRET = [
    "evnode.da.auth_token", "evm.jwt-secret", "evnode.signer.passphrase", "API_KEY", "OTEL_EXPORTER_OTLP_HEADERS",
    "DB_PASS", "da.headers", "evm.jwt", "pw", "db-pwd", "vault-secret-id", "wallet-seed", "signer-key",
]  # fmt: skip
PLAIN = [
    "evm.jwt-secret-file", "evnode.signer.passphrase_file", "signer.kms.gcp.credentials_file", "signer.kms.aws.key_id",
    "signer.kms.gcp.key_name", "node.max_pending_headers_and_data", "node.block_time",
]  # fmt: skip


def test_secrets_are_recognized_by_name() -> None:
    assert [name for name in [*SECRET, *PLAIN] if flags.is_secret(name)] == SECRET


def test_masking_hides_both_spellings() -> None:
    shown = flags.mask_arguments(["start", "--evnode.da.auth_token=hush", "--my.password", "hush", "--home=/h"])
    assert shown == ["start", "--evnode.da.auth_token=<hidden>", "--my.password", "<hidden>", "--home=/h"]
    # All environment values are masked.
    environment = ["VAULT_SECRET_ID=9f3c", "PG=host=db password=hunter2", "LEVEL=info", "EMPTY="]
    hidden = ["VAULT_SECRET_ID=<hidden>", "PG=<hidden>", "LEVEL=<hidden>", "EMPTY="]
    assert flags.mask_environment(environment) == hidden


CANARY = "https://account:c@nary@host:26658/path?by=a@b"


def test_a_url_shows_its_host_but_no_credentials_or_token() -> None:
    assert flags.mask_setting("da.address", CANARY) == "https://<hidden>@host:26658/<hidden>?by=a@b"
    assert flags.mask_setting("da.auth_token", "dragon77") == "<hidden>", "no checksum of it either"
    assert "nary" not in flags.mask_setting("x", f"http://10.0.0.1:1,{CANARY}")
    words = ["--da.url=https://h/?by=a&token=abc#x", "--level", "info"]
    assert flags.mask_arguments(words) == ["--da.url=https://h/?by=a&token=<hidden>#x", "--level", "info"]
    assert flags.secret_flags(words) == ["--da.url"]


@pytest.mark.parametrize(
    "url", ["https://da.example/dragon77", "WSS://[::1]:26658/v1/dragon77/", "http://h/dragon77?a=b"]
)
def test_the_path_of_a_url_counts_as_a_token(url: str) -> None:
    assert flags.holds_secret("da.address", url)
    assert "dragon77" not in str([flags.mask_settings({"da.address": url}), flags.mask_arguments([f"--x.url={url}"])])


@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("http://localhost:8545/rpc", "http://localhost:8545/rpc"),
        ("http://[::1]:8545/rpc", "http://[::1]:8545/rpc"),
        ("http://me:hush@10.0.0.1/rpc", "http://<hidden>@10.0.0.1/rpc"),
        ("https://1.example/hush", "https://1.example/<hidden>"),
    ],
)
def test_a_local_execution_client_keeps_the_path_that_the_services_call(url: str, shown: str) -> None:
    client = flags.execution_client([f"--evm.eth-url={url}", "--evm.engine-url", url]) or {}
    assert client["eth_url"] == client["engine_url"] == shown


@pytest.mark.parametrize(
    "value", ["https://host:1/?by=a@b", "node-2@10.0.0.2:5001", "/ip4/10.0.0.9/tcp/7676/p2p/X", "", 7, True, None]
)
def test_a_value_without_credentials_is_shown_unchanged(value: object) -> None:
    assert flags.mask_setting("da.address", value) == value
    assert not flags.holds_secret("da.address", value)


def test_urls_are_masked_wherever_names_are() -> None:
    words = ["start", f"--evnode.da.address={CANARY}", "--db-url", CANARY, "--db-name=x", f"--api.token={CANARY}"]
    assert "nary" not in " ".join(flags.mask_arguments(words))
    assert flags.secret_flags(words) == ["--api.token", "--db-url", "--evnode.da.address"]
    nested = flags.mask_settings({"da.address": CANARY, "app": {"urls": [CANARY, 7], "token": ["hush"]}})
    assert "nary" not in str(nested) and "hush" not in str(nested)
    assert nested["app"]["urls"][1] == 7


def test_an_application_flag_is_found_in_both_spellings() -> None:
    assert flags.application_value(["--evm.jwt-secret-file", "/a"], flags.JWT_FLAGS) == "/a"
    assert flags.application_value(["--evm.jwt-secret-file=/a", "--evm.jwt-secret-file=/b"], flags.JWT_FLAGS) == "/b"
    assert flags.application_value(["--other"], flags.JWT_FLAGS) is None
