# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sealing, with a small script standing in for the node."""

from __future__ import annotations

import contextlib
import json
import os
import sys
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import isolated_node, seal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.seal import SealError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_account import Account, account
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import MAX_OUTPUT
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import stat_fields
from tests.unit.plugins.conftest import CHAIN_USER, GROUP, USER, journal, write_script
from tests.unit.plugins.module_utils.handover.fake_cluster import free_port
from tests.unit.plugins.module_utils.raft_log import SEALED_LOG, block, entry, log_of, write_snapshot

AsChain = t.Callable[[t.Sequence["str | Path"]], None]
ROOT = Account(os.geteuid(), os.getegid())

NODE = f"""\
import json, os, pathlib, socket, sys

verb, arguments = sys.argv[1], sys.argv[2:]
home = pathlib.Path([word for word in arguments if word.startswith("--home=")][-1][7:])
if verb == "init":
    (home / "config").mkdir()
    for name in ("evnode.yaml", "signer.json", "genesis.json", "node_key.json"):
        (home / "config" / name).write_text("made by init")
    sys.exit()
place = pathlib.Path(@PLACE@)
seen = {{"home": str(home), "arguments": arguments, "settings": (home / "config" / "evnode.yaml").read_text()}}
(place / "seen").write_text(json.dumps(seen))
if (place / "complaint").exists():
    sys.exit("Error: " + (place / "complaint").read_text())
if (place / "own").exists():
    (home / (place / "own").read_text()).mkdir()
raft = pathlib.Path([word for word in arguments if word.startswith("--evnode.raft.raft_dir=")][-1].partition("=")[2])
raft.mkdir(exist_ok=True)
(raft / "raft-log.db").write_bytes(bytes.fromhex("{SEALED_LOG.hex()}"))
with socket.create_server(("127.0.0.1", @PORT@)) as port:
    while True:
        link, _peer = port.accept()
        with link:
            link.recv(4096)
            link.sendall(b"\\xa0\\x84\\xa2ID\\xa1n\\xa4Addr\\xa1a\\xa4Term\\x01\\xa7LastLog\\x01")
"""

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can run the node as the service account")


@pytest.fixture
def joiner(tmp_path, monkeypatch):
    """A joiner in follower mode whose Raft mode is already configured."""
    monkeypatch.setattr(isolated_node, "isolated_network", lambda _address: contextlib.nullcontext())
    port = free_port()
    text = NODE.replace("@PLACE@", repr(str(tmp_path))).replace("@PORT@", str(port))
    binary = write_script(tmp_path / "node", text, sys.executable)
    mode = tmp_path / "etc" / "ev-node" / "raft"
    mode.mkdir(parents=True)
    (mode / "evnode.yaml").write_text("the Raft mode's")
    line = ["start", "--home=/srv/chain", "--evnode.signer.passphrase_file=/etc/secret", "--kv-endpoint=:1"]
    (mode / "args.env").write_text(unit_writer.arguments_file(line))
    (tmp_path / "etc" / "ev-node" / "current").symlink_to("follower")
    node = {
        "unit": "ev-node", "binary": str(binary), "user": USER, "group": GROUP, "working_directory": None,
    }  # fmt: skip
    me = {"name": "node-2", "address": "127.0.0.1", "raft_address": f"127.0.0.1:{port}"}
    directories = {"config_dir": str(tmp_path / "etc"), "state_dir": str(tmp_path / "state")}
    return Member(
        node, {"members": [me], "raft_dir": str(tmp_path / "raft")}, "node-2", environment=["A=b"], **directories
    )


@needs_root
def test_any_change_to_the_directory_invalidates_the_seal(joiner, tmp_path):
    changed, state = seal.seal(joiner)
    assert (changed, state.ok) == (True, True)
    events = journal(str(tmp_path / "state" / "ev-node" / "journal.jsonl"))
    assert [entry["event"] for entry in events] == ["sealing", "sealed"]
    with open(tmp_path / "raft" / "raft-log.db", "ab") as log:
        log.write(b"!")
    state = seal.sealed_state(joiner.state_dir, "ev-node", joiner.raft_dir)
    assert not state.ok and "has changed since it was sealed" in state.reason


@needs_root
def test_the_node_runs_once_in_raft_mode_with_a_temporary_home_and_signer(joiner, tmp_path):
    assert seal.seal(joiner, check=True)[0] is True
    assert not (tmp_path / "raft").exists() and not (tmp_path / "state").exists()
    seal.seal(joiner)
    seen = json.loads((tmp_path / "seen").read_text())
    assert seen["settings"] == "the Raft mode's"
    assert "--kv-endpoint=:1" in seen["arguments"]
    last = dict(word.split("=", 1) for word in seen["arguments"] if "=" in word)
    assert last["--home"] == seen["home"] != "/srv/chain"
    for flag in ("--evnode.signer.passphrase_file", "--evnode.signer.signer_path", "--evnode.db_path"):
        assert last[flag].startswith(seen["home"])
    assert not os.path.exists(seen["home"])
    os.unlink(tmp_path / "seen")
    assert seal.seal(joiner)[0] is False
    assert not (tmp_path / "seen").exists()


@needs_root
def test_data_in_the_home_is_detected_once_per_binary(joiner, tmp_path):
    joiner.profile["binary_sha256"] = "first"
    assert isolated_node.data_in_home(joiner, ROOT) == []
    (tmp_path / "own").write_text("executor")
    assert isolated_node.data_in_home(joiner, ROOT) == []
    joiner.profile["binary_sha256"] = "second"
    assert isolated_node.data_in_home(joiner, ROOT) == ["executor"]
    assert not os.path.exists(joiner.raft_dir)


@needs_root
def test_a_node_that_exits_is_reported_with_its_error_and_can_be_sealed_later(joiner, tmp_path):
    (tmp_path / "complaint").write_text("local bind address is not advertisable")
    with pytest.raises(HaError, match=r"had not written the membership into its Raft log after .* not advertisable"):
        seal.seal(joiner)
    assert not os.path.exists(seal.record_path(joiner.state_dir, "ev-node"))
    os.unlink(tmp_path / "complaint")
    assert seal.seal(joiner)[1].ok


NOISY_NODE = """\
for word in "$@"; do case $word in --home=*) home=${word#--home=};; esac; done
if [ "$1" = init ]; then mkdir "$home/config"; exit; fi
setsid sh -c 'read pid rest </proc/self/stat; echo $pid >@PID@; exec sleep 100' >/dev/null 2>&1 &
while [ ! -s @PID@ ]; do sleep 0.01; done
echo "Error: no such flag"
yes '' | head -c 20000000
exit 1
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can contain a program")
def test_sealing_limits_the_output_and_leaves_no_process_behind(joiner, tmp_path, monkeypatch):
    write_script(tmp_path / "node", NOISY_NODE.replace("@PID@", str(tmp_path / "pid")))
    written = []
    monkeypatch.setattr(isolated_node, "error_summary", lambda lines: written.extend(lines) or lines[0])
    with pytest.raises(HaError, match="Error: no such flag"):
        seal.seal(joiner)
    assert len("\n".join(written)) <= MAX_OUTPUT
    assert stat_fields(f"/proc/{(tmp_path / 'pid').read_text().strip()}/stat")[:1] in ([], ["Z"])


@needs_root
def test_an_interrupted_sealing_is_redone(joiner, tmp_path):
    (tmp_path / "raft").mkdir()
    (tmp_path / "raft" / "raft-log.db").write_bytes(SEALED_LOG)
    (tmp_path / "raft" / "raft-stable.db").write_bytes(b"half")
    assert seal.seal(joiner)[1].ok
    assert os.listdir(tmp_path / "raft") == ["raft-log.db"]


@pytest.mark.parametrize(
    ("entry", "reason"),
    [
        ("snapshots/2-10-1", "contains the Raft log of a cluster"),
        ("thesis.txt", r"contains thesis\.txt, which Raft did not create"),
    ],
)
def test_foreign_content_is_never_overwritten_by_sealing(joiner, tmp_path, entry, reason):
    (tmp_path / "raft" / entry).mkdir(parents=True)
    with pytest.raises(SealError, match=reason):
        seal.seal(joiner)
    assert (tmp_path / "raft" / entry).exists()


def test_a_member_of_a_cluster_is_not_sealed(joiner, tmp_path):
    os.unlink(tmp_path / "etc" / "ev-node" / "current")
    (tmp_path / "etc" / "ev-node" / "current").symlink_to("raft")
    with pytest.raises(SealError, match="belongs to a cluster"):
        seal.seal(joiner)


def test_a_missing_raft_configuration_names_the_stage_to_run(joiner, tmp_path):
    os.unlink(tmp_path / "etc" / "ev-node" / "raft" / "args.env")
    with pytest.raises(HaError, match="Run the config stage first"):
        seal.seal(joiner)


def test_wipe_keeps_the_directory_and_link_targets(tmp_path):
    (tmp_path / "precious").mkdir()
    (tmp_path / "precious" / "tool").touch()
    (tmp_path / "raft" / "snapshots" / "2-10-1").mkdir(parents=True)
    (tmp_path / "raft" / "snapshots" / "away").symlink_to(tmp_path / "precious")
    assert seal.wipe(str(tmp_path / "raft"), ROOT) is True
    assert os.listdir(tmp_path / "raft") == [] and os.listdir(tmp_path / "precious") == ["tool"]
    assert seal.wipe(str(tmp_path / "raft"), ROOT) is False


def test_a_file_that_cannot_be_removed_is_reported(tmp_path, monkeypatch):
    (tmp_path / "raft").mkdir()
    (tmp_path / "raft" / "raft-log.db").touch()

    def refuse(path):
        raise OSError(5, "Input/output error", path)

    monkeypatch.setattr(os, "unlink", refuse)
    with pytest.raises(HaError, match=r"Input/output error .*raft-log\.db"):
        seal.wipe(str(tmp_path / "raft"), ROOT)


# Copies everything it can read in its home, then exits.
CURIOUS_NODE = """\
for word in "$@"; do case $word in --home=*) home=${word#--home=};; esac; done
if [ "$1" = init ]; then mkdir "$home/config" && touch "$home/config/evnode.yaml"; exit; fi
cat "$home"/* "$home"/config/* > @LOOT@ 2>/dev/null
echo "Error: done" >&2; exit 1
"""


def test_sealing_reads_nothing_that_the_account_could_not(public_dir: Path, as_chain: AsChain) -> None:
    secret, chain_dir = public_dir / "shadow", public_dir / "chain"
    secret.write_text("root:$6$CANARY:19000::::::")
    secret.chmod(0o600)
    chain_dir.mkdir()
    chain_dir.chmod(0o777)
    as_chain(["mkdir", "-p", chain_dir / "home/config"])
    for name in ("genesis.json", "node_key.json", "signer.json"):
        as_chain(["ln", "-s", secret, chain_dir / "home/config" / name])
    binary, mode = public_dir / "node", public_dir / "etc/ev/raft"
    write_script(binary, CURIOUS_NODE.replace("@LOOT@", str(chain_dir / "loot")))
    mode.mkdir(parents=True)
    (mode / "evnode.yaml").write_text("its own settings")
    (mode / "args.env").write_text(unit_writer.arguments_file(["start", f"--home={chain_dir}/home"]))
    node = {"unit": "ev", "binary": str(binary), "user": CHAIN_USER, "group": CHAIN_USER, "working_directory": None}
    me = {"name": "node-2", "address": "10.0.0.2", "raft_address": "10.0.0.2:5001"}
    directories = {"config_dir": str(public_dir / "etc"), "state_dir": str(public_dir / "state")}
    with pytest.raises(HaError, match="Error: done"):
        seal.seal(Member(node, {"members": [me], "raft_dir": str(chain_dir / "home/raft")}, "node-2", **directories))
    loot = (chain_dir / "loot").read_text()
    assert "its own settings" in loot
    assert "CANARY" not in loot


@pytest.mark.parametrize("through", ["home", "link-of-root"])
def test_a_raft_directory_is_wiped_as_the_account(public_dir: Path, as_chain: AsChain, through: str) -> None:
    other, chain_dir = public_dir / "other-chain", public_dir / "chain"
    (other / "raft").mkdir(parents=True)
    (other / "raft/raft-log.db").write_text("log of another chain")
    chain_dir.mkdir()
    chain_dir.chmod(0o777)
    as_chain(["mkdir", chain_dir / "own"])
    as_chain(["ln", "-s", other, chain_dir / "own/home"])
    (public_dir / "link-of-root").symlink_to(chain_dir / "own/home")
    directory = chain_dir / "own/home/raft" if through == "home" else public_dir / "link-of-root/raft"
    with pytest.raises(HaError, match="Permission denied"):
        seal.wipe(str(directory), account(CHAIN_USER, CHAIN_USER))
    assert (other / "raft/raft-log.db").exists()


@pytest.mark.parametrize("record", ["{", "{}", '{"files": {}, "owner": [0, 0], "raft_dir": "/elsewhere"}'])
def test_an_invalid_record_does_not_count_as_sealed(tmp_path, record):
    (tmp_path / "chain").mkdir()
    (tmp_path / "chain" / "sealed.json").write_text(record)
    assert not seal.sealed_state(str(tmp_path), "chain", str(tmp_path)).ok


@needs_root
def test_a_seal_is_valid_only_for_its_private_directory(joiner, tmp_path):
    seal.seal(joiner)
    assert (tmp_path / "raft").stat().st_mode & 0o777 == 0o700
    assert seal.newest_block(joiner.state_dir, "ev-node") == 0
    assert not seal.sealed_state(joiner.state_dir, "ev-node", str(tmp_path / "raft-2")).ok
    with mock.patch.object(seal.as_account, "with_account", side_effect=HaError("denied")):
        assert not seal.sealed_state(joiner.state_dir, "ev-node", joiner.raft_dir).ok


@needs_root
def test_the_detected_data_in_the_home_can_be_read_without_running_the_node(joiner, tmp_path):
    joiner.profile["binary_sha256"] = "first"
    assert isolated_node.recorded_data_in_home(joiner.state) == []
    (tmp_path / "own").write_text("executor")
    isolated_node.data_in_home(joiner, ROOT)
    assert isolated_node.recorded_data_in_home(joiner.state) == ["executor"]
    assert os.stat(joiner.state).st_mode & 0o777 == 0o700


@needs_root
def test_the_highest_block_of_a_log_need_not_be_the_newest(joiner, tmp_path):
    seal.seal(joiner)
    assert seal.highest_block(joiner.state_dir, "ev-node") == (0, None)
    entries = [entry(0, block(8)), entry(0, block(9)), entry(1, term=3), entry(0, block(7), term=3)]
    (tmp_path / "raft" / "raft-log.db").write_bytes(log_of(entries))
    member = joiner.state_dir, "ev-node"
    assert (seal.highest_block(*member), seal.newest_block(*member)) == ((9, None), 7)
    write_snapshot(tmp_path / "raft", 4, 90, block(30))
    assert (seal.highest_block(*member), seal.newest_block(*member)) == ((30, None), 30)


def test_the_highest_block_is_unknown_without_the_record_of_the_seal(joiner):
    with pytest.raises(SealError, match="is missing or not readable"):
        seal.highest_block(joiner.state_dir, "ev-node")
