# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``init``: which files it writes, with which modes, and why it must not be run twice."""

from __future__ import annotations

import base64
import json
import stat
from typing import Any

import yaml

from .node import CHAIN_ID, Bench, Node, signer_address_of

FILES = ("evnode.yaml", "genesis.json", "node_key.json")


def modes(node: Node) -> dict[str, int]:
    return {entry.name: stat.S_IMODE(entry.stat().st_mode) for entry in node.config_dir.iterdir()}


def read_config(node: Node) -> dict[str, Any]:
    loaded: dict[str, Any] = yaml.safe_load(node.yaml_path.read_text())
    return loaded


def test_an_aggregator_has_four_private_files_and_is_the_proposer(bench: Bench) -> None:
    node = bench.add("node-1")
    done = bench.init(node, aggregator=True)
    assert done.rc == 0, done.describe()
    assert done.stdout == "" and f"Successfully initialized config file at {node.yaml_path}" in done.stderr
    assert modes(node) == dict.fromkeys((*FILES, "signer.json"), 0o600)
    assert stat.S_IMODE(node.config_dir.stat().st_mode) == 0o750
    genesis = node.genesis()
    assert genesis["proposer_address"] == signer_address_of(node.signer_file)
    assert (genesis["chain_id"], genesis["initial_height"]) == (CHAIN_ID, 1)
    config = read_config(node)
    assert config["node"]["aggregator"] is True
    assert config["signer"]["signer_path"] == str(node.config_dir)


def test_key_files_have_the_known_fields(bench: Bench) -> None:
    node = bench.sequencer()
    key = json.loads((node.config_dir / "node_key.json").read_text())
    assert set(key) == {"priv_key", "pub_key"}
    private, public = base64.b64decode(key["priv_key"]), base64.b64decode(key["pub_key"])
    assert len(private) == 64 and private[32:] == public
    assert node.peer_id.startswith("12D3KooW")
    signer = json.loads(node.signer_file.read_text())
    assert set(signer) == {"priv_key_encrypted", "nonce", "pub_key", "salt"}
    assert [len(base64.b64decode(signer[name])) for name in ("nonce", "pub_key", "salt")] == [12, 32, 16]


def test_init_without_aggregator_writes_an_unusable_genesis(bench: Bench) -> None:
    node = bench.add("node-2")
    done = bench.init(node)
    assert done.rc == 0, done.describe()
    assert modes(node) == dict.fromkeys(FILES, 0o600)
    assert node.genesis()["proposer_address"] is None
    config = read_config(node)
    assert config["node"]["aggregator"] is False
    assert config["signer"]["signer_path"] == "config"
    again = bench.init(node)
    assert (again.rc, again.error) == (1, "error loading existing genesis file: proposer_address cannot be nil")
    node.config = bench.base_config(node, "1s")
    node.as_full_node()
    node.start()
    assert node.wait_exit() == 1
    assert node.log_has("proposer_address cannot be nil"), node.describe()


def test_an_aggregator_needs_the_right_passphrase(bench: Bench) -> None:
    node = bench.add("node-1")
    command = ["init", "--home", str(node.home), "--evnode.node.aggregator"]
    done = bench.run(*command)
    assert done.rc == 1, done.describe()
    assert done.error == "failed to initialize signer via factory: passphrase is required when using local file signer"
    assert not node.signer_file.exists()
    assert bench.init(node, aggregator=True).rc == 0
    wrong = bench.directory / "wrong"
    wrong.write_text("not this\n")
    again = bench.run(*command, "--evnode.signer.passphrase_file", str(wrong))
    assert again.rc == 1 and "wrong passphrase" in again.error, again.describe()


def test_second_init_disables_the_aggregator_and_drops_operator_settings(bench: Bench) -> None:
    node = bench.add("node-1")
    assert bench.init(node, aggregator=True).rc == 0
    kept = {name: (node.config_dir / name).read_bytes() for name in ("genesis.json", "node_key.json", "signer.json")}
    node.yaml_path.write_text(node.yaml_path.read_text() + "\n# operator's note\nmy_own_key: 7\n")
    again = bench.init(node)
    assert again.rc == 0, again.describe()
    assert f"Genesis file already exists at {node.config_dir / 'genesis.json'}, skipping creation." in again.stderr
    assert {name: (node.config_dir / name).read_bytes() for name in kept} == kept
    assert read_config(node)["node"]["aggregator"] is False
    text = node.yaml_path.read_text()
    assert "operator's note" not in text and "my_own_key" not in text
