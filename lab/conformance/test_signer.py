# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The signer: what is checked at startup, what only when a node leads, and how a passphrase is verified offline."""

from __future__ import annotations

import pytest

from .node import Bench, signer_address_of

FLAG = "--evnode.signer.passphrase_file"


@pytest.mark.parametrize(
    ("passphrase", "text"),
    [
        ("not this\n", "initialize signer via factory: failed to decrypt private key (wrong passphrase?)"),
        (" \n", "is empty"),
        (None, f"passphrase file must be provided via {FLAG}"),
    ],
    ids=["wrong", "empty", "in the file only"],
)
def test_a_start_needs_the_passphrase_from_the_command_line(bench: Bench, passphrase: str | None, text: str) -> None:
    node = bench.sequencer()
    node.write_config(signer={"passphrase_file": str(bench.passphrase_file)})
    passphrase_file = bench.directory / "other-passphrase"
    passphrase_file.write_text(passphrase or "")
    node.start(*([FLAG, str(passphrase_file)] if passphrase else []), passphrase=False)
    assert node.wait_exit() == 1, node.describe()
    assert node.log_has(text), node.describe(60)


def test_missing_signer_stops_a_sequencer_but_not_a_follower(bench: Bench) -> None:
    leader = bench.sequencer()
    follower = bench.joiner("node-2", leader)
    follower.signer_file.unlink()
    leader.start()
    follower.start(passphrase=False)
    follower.wait_height(2)
    leader.kill()
    leader.signer_file.unlink()
    leader.start()
    assert leader.wait_exit() == 1
    assert leader.log_has(f"key file not found at {leader.signer_file}"), leader.describe(60)


def test_the_running_chain_proposes_with_the_address_in_genesis(bench: Bench) -> None:
    node = bench.sequencer()
    node.start()
    node.wait_height(2)
    address = signer_address_of(node.signer_file)
    assert node.genesis()["proposer_address"] == address
    assert node.state()["nextProposerAddress"] == address
    assert node.header(2)["header"]["proposerAddress"] == address
    assert node.header(2)["signer"]["address"] == address


def test_foreign_signer_is_detected_when_the_node_leads(bench: Bench) -> None:
    node = bench.sequencer()
    stranger = bench.sequencer("stranger")
    node.signer_file.write_bytes(stranger.signer_file.read_bytes())
    node.start()
    assert node.wait_exit() == 1
    assert node.log_has("not a proposer"), node.describe(60)
    assert not node.log_has("produced block")


def test_export_verifies_the_passphrase_of_a_symlinked_key(bench: Bench) -> None:
    home = bench.directory / "only-a-link"
    (home / "config").mkdir(parents=True)
    (home / "config" / "signer.json").symlink_to(bench.sequencer().signer_file)
    export = ["keys", "export", "--home", str(home)]
    good = bench.run(*export, FLAG, str(bench.passphrase_file))
    assert good.rc == 0, good.rc
    assert good.stdout == ""
    assert len(bytes.fromhex(good.stderr.split()[-1])) == 64
    wrong = bench.directory / "wrong-passphrase"
    wrong.write_text("not this\n")
    bad = bench.run(*export, FLAG, str(wrong))
    assert bad.rc == 1 and "failed to decrypt private key (wrong passphrase" in bad.error
    assert [entry.name for entry in (home / "config").iterdir()] == ["signer.json"]
    without = bench.run(*export)
    assert (without.rc, without.error) == (1, f"passphrase file is required. Please provide it using the {FLAG} flag")
