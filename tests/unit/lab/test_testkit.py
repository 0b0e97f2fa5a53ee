# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The scenarios' helpers detect what they are meant to."""

from __future__ import annotations

import base64
import os

import pytest

from lab.settings import from_environment
from lab.shell import cache_until_resized
from lab.testkit import clients, disk, history, leaks, playbook

SECRET = b"correct horse battery"


@pytest.mark.parametrize("before", ["", "a", "ab", "abc", "a longer text before it"])
@pytest.mark.parametrize("after", ["", "z", "yz", "xyz"])
def test_secret_is_found_in_base64_at_every_offset(before, after):
    encoded = base64.b64encode(before.encode() + SECRET + after.encode())
    assert leaks.SecretScanner({"secret": SECRET}).in_bytes(b"x=" + encoded + b";")


def test_similar_text_does_not_match():
    scanner = leaks.SecretScanner({"secret": SECRET})
    assert scanner.in_bytes(b"correct horse" + b"\n" + base64.b64encode(b"correct horse") + SECRET[::-1]) == set()


def test_secret_across_two_chunks_of_a_sparse_file_is_found(tmp_path):
    path = tmp_path / "file"
    with path.open("wb") as file:
        file.seek(8 * disk.CHUNK - 5)
        file.write(SECRET)
        file.truncate(64 * disk.CHUNK)
    scanner = leaks.SecretScanner({"secret": SECRET})
    assert scanner.in_file(path) == {"secret (plain)"}
    assert scanner.in_directory(tmp_path) == {"file": {"secret (plain)"}}


def test_read_chunks_returns_the_whole_file(tmp_path):
    path = tmp_path / "file"
    text = os.urandom(3 * disk.CHUNK + 17)
    path.write_bytes(text)
    assert b"".join(disk.read_chunks(path)) == text


def test_cache_is_refreshed_when_the_file_grows(tmp_path):
    path, reads = tmp_path / "journal", []

    def read():
        reads.append(path.exists())
        return path.read_text() if path.exists() else ""

    latest = cache_until_resized(path, read)
    assert [latest(), latest()] == ["", ""]
    path.write_text("one\n")
    assert [latest(), latest()] == ["one\n", "one\n"]
    assert reads == [False, True]


def test_recap_is_parsed_by_host():
    output = """
ok: [node-1] => changed=5
PLAY RECAP *********************************************************************
localhost                  : ok=7    changed=0    unreachable=0    failed=0    skipped=0    rescued=0    ignored=0
node-1                     : ok=42   changed=2    unreachable=0    failed=1    skipped=17   rescued=0    ignored=0
"""
    found = playbook.recap(output)
    assert set(found) == {"localhost", "node-1"}
    assert (found["node-1"]["changed"], found["node-1"]["failed"]) == (2, 1)


def test_run_that_exited_early_has_no_recap():
    assert playbook.recap("ERROR! the playbook could not be found\n") == {}


def test_difference_lists_added_removed_and_changed_paths():
    expected = disk.difference({"/a": "1", "/b": "1", "/c": "1"}, {"/a": "1", "/b": "2", "/d": "1"})
    assert expected == ["/b: 1 => 2", "/c: 1 => gone", "/d: not there => 1"]


LOG = """
\x1b[90m9:01PM\x1b[0m \x1b[32mINF\x1b[0m produced block \x1b[36mheight=\x1b[0m7 txs=0
{"level":"info","height":8,"message":"produced block"}
9:01PM INF applied block height=9
9:02PM INF produced block height=7 txs=1
"""


def test_produced_heights_include_repeats():
    assert history.parse_produced_heights(LOG) == [7, 8, 7]
    assert history.parse_produced_heights("") == []


@pytest.mark.parametrize(
    ("heights", "expected"),
    [
        pytest.param({"a": [1, 2], "b": [3]}, [], id="one-writer"),
        pytest.param({"a": [1, 2], "b": [2]}, ["block 2 was produced by a and b"], id="two-hosts"),
        pytest.param({"a": [1, 2, 2], "b": []}, ["block 2 was produced by a and a"], id="one-host-twice"),
    ],
)
def test_duplicate_height_is_reported(heights, expected):
    assert history.find_duplicate_heights(heights) == expected


def test_empty_logs_do_not_prove_absence_of_double_signing():
    assert "would not be seen" in history.find_duplicate_heights({"a": [], "b": []})[0]


def test_an_accepted_transaction_is_counted_if_it_is_lost_or_included_twice(tmp_path, monkeypatch):
    monkeypatch.setattr(history, "height", lambda _lab, _host: 1)
    monkeypatch.setattr(clients.chain, "wait_for_blocks", lambda _lab, _host, above: 3)
    monkeypatch.setattr(clients, "_SETTLE_S", -1)
    lab, blocks = from_environment({}, tmp_path), {2: [b"once", b"twice"], 3: [b"twice", b"foreign"]}
    client = clients.Client(lab, lab.hosts[0])
    monkeypatch.setattr(client, "_read_block", lambda _host, height, _by_hash: blocks[height])
    errors = {b"once": None, b"twice": None, b"lost": None, b"refused": "status 503"}
    client.sent = _once, twice, lost, refused = [clients.Sent(tx, 0, 0, 0, error) for tx, error in errors.items()]
    count = client.count()
    assert (count.accepted, count.twice, count.lost, count.errors) == (3, [twice], [lost], [refused])
