# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import codecs
import typing as t

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import node_yaml


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("no", "no"), ("on", "on"), ("true", True), ("12:30", "12:30"), ("2026-01-02", "2026-01-02"), ("1e3", 1000.0),
        ("0o17", 15), ("017", 15), ("08", 8.0), ("1_000", 1000), ("~", None), ("92ms", "92ms"), ("0x1F", 31),
        ('"5"', "5"),
    ],
)  # fmt: skip
def test_values_are_read_as_the_node_reads_them(text: str, value: t.Any) -> None:
    found = node_yaml.load(f"k: {text}\n")["k"]
    assert (found, type(found)) == (value, type(value))


@pytest.mark.parametrize(
    "value", ["no", "on", "1e3", "0o17", "12:30", "", "92ms", "y", "a: b", "# x", "true", "5", "~", "ü"]
)
def test_strings_stay_strings_in_every_yaml_version(value: str) -> None:
    text = node_yaml.dump({"k": value})
    assert node_yaml.load(text) == {"k": value}
    assert yaml.safe_load(text) == {"k": value}


def test_types_and_order_survive() -> None:
    document = {"z": 1, "a": {"b": True, "c": 0.8, "d": ["x", 2], "e": None}}
    text = node_yaml.dump(document)
    assert node_yaml.load(text) == document
    assert list(node_yaml.load(text)) == ["z", "a"]


def test_an_empty_file_and_a_second_document_are_fine() -> None:
    assert node_yaml.load("") == {}
    assert node_yaml.load("a: 1\n---\nb: 2\n") == {"a": 1}


@pytest.mark.parametrize(
    ("text", "match"),
    [
        ("a: [", "not valid YAML"),
        ("- a\n- b\n", "instead of a mapping of settings"),
        ("a:\n\tb: 1\n", "line 2"),
        ("da:\n  namespace: a\n  namespace: b\n", r"key namespace appears twice \(line 3\)"),
    ],
)
def test_file_that_the_node_would_ignore_is_an_error(text: str, match: str) -> None:
    with pytest.raises(node_yaml.NodeYamlError, match=match):
        node_yaml.load(text)


def test_keys_are_flattened_without_regard_to_case() -> None:
    assert node_yaml.flatten({"Node": {"Block_Time": "1s"}, "raft.enable": True}) == {
        "node.block_time": "1s",
        "raft.enable": True,
    }


def test_a_setting_replaces_every_spelling_of_its_key() -> None:
    document = {"Node": {"Aggregator": True, "x": 1}, "node.aggregator": True, "other": {"keep": 1}}
    merged = node_yaml.with_settings(document, {"node.aggregator": False, "raft.enable": True})
    assert merged == {"node": {"aggregator": False, "x": 1}, "other": {"keep": 1}, "raft": {"enable": True}}
    assert document["node.aggregator"] is True
    merged = node_yaml.with_settings({"da": {"a": 1}, "DA": {"b": 2}}, {"da.c": 3})
    assert merged == {"da": {"a": 1, "b": 2, "c": 3}}


def test_subclasses_of_plain_types_are_written_as_plain() -> None:
    class Tagged(str):
        """Like the strings that Ansible passes."""

    assert node_yaml.dump(node_yaml.with_settings({}, {"a.b": Tagged("x")})) == "a:\n  b: x\n"


SAVED = "node:\n  block_time: 2s\n  name: Zürich\n"


@pytest.mark.parametrize(
    "data",
    [
        codecs.BOM_UTF8 + SAVED.encode(),
        SAVED.replace("\n", "\r\n").encode(),
        codecs.BOM_UTF16_LE + SAVED.replace("\n", "\r\n").encode("utf-16-le"),
        codecs.BOM_UTF16_BE + SAVED.encode("utf-16-be"),
    ],
    ids=["byte-order mark", "Windows line ends", "UTF-16 of Windows", "UTF-16, high byte first"],
)
def test_a_file_is_read_in_every_encoding_that_the_node_reads(data: bytes) -> None:
    assert node_yaml.load(data) == {"node": {"block_time": "2s", "name": "Zürich"}}
    edited = node_yaml.edited(data, {"node.block_time": "3s"})
    assert edited.replace(b"\r", b"") == SAVED.replace("2s", '"3s"').encode()


@pytest.mark.parametrize(
    ("encoding", "reason"), [("latin-1", "it is not UTF-8 text"), ("utf-16-le", "without a byte-order mark")]
)
def test_unsupported_encoding_is_reported(encoding: str, reason: str) -> None:
    with pytest.raises(node_yaml.NodeYamlError, match=reason) as caught:
        node_yaml.load(SAVED.encode(encoding))
    assert "the node silently ignores this file" in caught.value.consequence


def _alias_bomb(first: str, opening: str, closing: str) -> str:
    """Return a document whose last value would expand to 10^8 values."""
    lines = [f"a0: &a0 {first}"]
    for level in range(1, 9):
        parts = ", ".join(f"{f'k{part}: ' if opening == '{' else ''}*a{level - 1}" for part in range(10))
        lines.append(f"a{level}: &a{level} {opening}{parts}{closing}")
    return "\n".join(lines)


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (_alias_bomb("{x: 1}", "{", "}"), r"uses a YAML alias \(line 2\)"),
        (_alias_bomb("[1, 2]", "[", "]"), r"uses a YAML alias \(line 2\)"),
        ("a: " + "[" * 100_000, r"nested more than 32 levels deep \(line 1\)"),
        ("\n".join(f"{'  ' * level}a:" for level in range(400)), r"nested more than 32 levels deep \(line 32\)"),
        ("\n".join(f"k{number}: v" for number in range(20_000)), "more than 10000 keys and values"),
        ("a: " + "x" * (256 << 10), "larger than 256 KiB"),
    ],
    ids=["mappings by alias", "lists by alias", "deep lists", "deep mappings", "many keys", "large"],
)
def test_oversized_or_deeply_nested_file_is_refused_in_one_sentence(text: str, reason: str) -> None:
    with pytest.raises(node_yaml.NodeYamlLimitError, match=reason) as caught:
        node_yaml.load(text.encode())
    assert len(caught.value.message) < 120
    assert "the node can read this file" in caught.value.consequence


def test_a_caller_cannot_change_what_the_next_one_loads() -> None:
    node_yaml.load(b"da: {address: a}")["da"]["address"] = "b"
    assert node_yaml.load(b"da: {address: a}") == {"da": {"address": "a"}}
