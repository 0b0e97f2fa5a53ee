# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import struct

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover import messages
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.messages import MessageError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import (
    Ack,
    Done,
    Nack,
    Report,
    Told,
)

KEY = b"k" * 32
RUN = "run-1"
NONCES = (b"p" * 32, b"c" * 32)


def pair(key=KEY, run=RUN, member="node-2", nonces=NONCES):
    return (
        messages.channel(key, run, member, nonces, coordinator=False),
        messages.channel(key, run, member, nonces, coordinator=True),
    )


@pytest.mark.parametrize(
    "message",
    [
        Told("reach", 7, "ab", ""), Told("abort", 0, "", "node-3: lost"),
        Report("node-2", 5, False, (("genesis", "x"), ("binary", "y")), "slow"), Ack("node-2", 7, "ab", "ef"),
        Nack("node-2", "no"), Done("node-2"),
    ],
)  # fmt: skip
def test_a_message_arrives_as_it_was_sent(message):
    below, above = pair()
    (raw,) = above.feed(below.pack(messages.encode(message)))
    assert messages.decode(raw, member="node-2") == message


def test_sender_is_taken_from_the_connection_not_the_message():
    assert messages.decode(messages.encode(Ack("node-5", 7, "ab")), member="node-2") == Ack("node-2", 7, "ab")


def test_frames_may_be_split_or_merged():
    below, above = pair()
    data = below.pack({"type": "alive"}) + below.pack(messages.encode(Nack("node-2", "x")))
    received = [[item["type"] for item in above.feed(data[at : at + 1])] for at in range(len(data))]
    assert [types for types in received if types] == [["alive"], ["nack"]]
    assert received[-1] == ["nack"], "a frame that lacks a byte is no message"


@pytest.mark.parametrize("at", [3, 4, 10, -1, -32], ids=["length", "first", "middle", "last", "mark"])
def test_modified_byte_closes_the_connection(at):
    below, above = pair()
    data = bytearray(below.pack(messages.encode(Ack("node-2", 7, "ab"))))
    data[at] -= 1
    with pytest.raises(MessageError, match="failed authentication"):
        above.feed(bytes(data))


@pytest.mark.parametrize("order", [(0, 0), (1, 0), (1,)], ids=["repeated", "in another order", "one left out"])
def test_reordered_frames_close_the_connection(order):
    below, above = pair()
    frames = below.pack({"type": "alive"}), below.pack(messages.encode(Ack("node-2", 7, "ab")))
    with pytest.raises(MessageError, match=f"frame {int(order == (0, 0))} failed authentication"):
        above.feed(b"".join(frames[index] for index in order))


@pytest.mark.parametrize(
    "other",
    [
        pytest.param({"key": b"x" * 32}, id="another-key"),
        pytest.param({"run": "run-2"}, id="another-run"),
        pytest.param({"member": "node-3"}, id="another-member"),
        pytest.param({"nonces": (b"p" * 32, b"d" * 32)}, id="a-recorded-connection"),
        pytest.param(None, id="the-other-direction"),
    ],
)
def test_frame_of_another_connection_is_rejected(other):
    _below, above = pair()
    sender = above if other is None else pair(**other)[0]
    with pytest.raises(MessageError):
        above.feed(sender.pack({"type": "alive"}))


def test_oversized_or_deeply_nested_frame_closes_the_connection():
    with pytest.raises(MessageError, match="more than"):
        pair()[1].feed(struct.pack(">I", 1 << 30))
    body = b"[" * messages.MAX_FRAME
    frame = struct.pack(">I", len(body)) + body + messages._tag(KEY, 0, body)
    with pytest.raises(MessageError, match="too deep"):
        messages.Channel(KEY, KEY).feed(frame)


def test_the_longest_frame_passes_and_a_longer_one_is_not_sent():
    below, above = pair()
    longest = {"type": "x" * (messages.MAX_FRAME - len('{"type":""}'))}
    assert above.feed(below.pack(longest)) == [longest]
    with pytest.raises(MessageError):
        below.pack({"type": longest["type"] + "x"})


def test_long_reason_is_truncated():
    below, above = pair()
    (raw,) = above.feed(below.pack(messages.encode(Nack("node-2", "\0" * messages.MAX_FRAME))))
    assert messages.decode(raw, member="node-2") == Nack("node-2", "\0" * messages.MAX_TEXT)


def test_hello_identifies_the_member():
    data = messages.hello(KEY, RUN, "node-2", NONCES[0])
    assert messages.read_hello(KEY, RUN, data + b"rest") == ("node-2", NONCES[0], len(data))
    assert all(messages.read_hello(KEY, RUN, data[:at]) is None for at in range(len(data)))


@pytest.mark.parametrize(
    ("opening", "reason"),
    [
        (messages.hello(b"x" * 32, RUN, "node-2", NONCES[0]), "a different handover key"),
        (messages.hello(KEY, "run-0", "node-2", NONCES[0]), "belongs to run run-0"),
        (b"\x04", "does not speak"),
    ],
    ids=["another key", "another run", "another protocol, at its first byte"],
)
def test_invalid_hello_is_refused(opening, reason):
    with pytest.raises(MessageError, match=reason):
        messages.read_hello(KEY, RUN, opening)


def test_a_welcome_proves_the_key_for_this_nonce():
    data = messages.welcome(KEY, RUN, "node-2", *NONCES)
    assert messages.read_welcome(KEY, RUN, "node-2", NONCES[0], data) == (NONCES[1], len(data))
    assert messages.read_welcome(KEY, RUN, "node-2", NONCES[0], data[:-1]) is None
    with pytest.raises(MessageError, match="does not have the handover key"):
        messages.read_welcome(KEY, RUN, "node-2", b"q" * 32, data)


@pytest.mark.parametrize(
    "raw",
    [
        {"type": "commit"},
        {"type": "ack", "n": "7", "hash": "ab", "client": ""},
        {"type": "ack", "n": True, "hash": "ab", "client": ""},
        {"type": "told", "kind": "reach", "n": -1, "hash": "", "reason": ""},
        {"type": "told", "kind": "reach", "n": 2**64, "hash": "", "reason": ""},
        {"type": "report", "height": 1, "hash": "", "follows": True, "fingerprints": [["one"]], "trouble": ""},
        {},
    ],
)
def test_malformed_message_is_refused(raw):
    with pytest.raises(MessageError):
        messages.decode(raw, member="node-2")
