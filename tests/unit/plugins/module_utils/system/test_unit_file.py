# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parsing of systemd's syntax. The expected values were checked against systemd 252 on a real host."""

from __future__ import annotations

import random
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_file

if t.TYPE_CHECKING:
    from ..private_systemd import PrivateSystemd


@pytest.mark.parametrize(
    ("value", "words"),
    [
        ("start 'a b", ["start", "a b"]), ('--x=\'{"a": 1}\' --y="b c"d', ['--x={"a": 1}', "--y=b cd"]),
        (r"a\ b \'c 'd\'e' \\", ["a b", "'c", "d'e", "\\"]), (" '' ", [""]), ("end\\", ["end"]), ("", []),
    ],
)  # fmt: skip
def test_a_variable_is_split_as_systemd_splits_it(value: str, words: list[str]) -> None:
    assert unit_file.split_variable(value) == words


def test_splitting_a_long_argument_is_fast() -> None:
    # Copying the word once per character would take minutes.
    arguments = ["--evnode.p2p.peers=" + "x" * 1_000_000, "--quoted=" + "\\'" * 100_000]
    assert unit_file.split_variable(" ".join([arguments[0], arguments[1]])) == [
        arguments[0],
        "--quoted=" + "'" * 100_000,
    ]


def test_braced_variables_stay_one_word_and_bare_ones_are_split() -> None:
    environment = {"ONE": "a b", "MANY": "--c 'd e'"}
    words = ["start", "${ONE}", "$MANY", "$$x", "pre${ONE}", "$GONE", "$ONE/x"]
    assert unit_file.expand(words, environment) == ["start", "a b", "--c", "d e", "$x", "prea b"]


# File content, and the variables that systemd parses from it.
ENVIRONMENT_FILES: dict[str, tuple[str, dict[str, str]]] = {
    "comments, blanks and what is no variable": (
        "# c\nA=1 2  \n ; no\n B = b\nno\n1X=no\nC=\n=D=no\nE-F=no\n",
        {"A": "1 2", "B": "b", "C": ""},
    ),
    "quoted values": ('A=\'x # y\'  \nB="q \\" \\\\ \\n"\n', {"A": "x # y", "B": 'q " \\ \\n'}),
    "parts one after the other": ('A="--a=1" "--b=2" c\nB=\'a\' "b"\\ c\n', {"A": "--a=1--b=2c", "B": "ab c"}),
    "quotes inside a value": (
        'A=--ns="rollup headers" --x=\'a b\'\nB={"a": "b c"}\nC=1\n',
        {"A": "--ns=\"rollup headers\" --x='a b'", "B": '{"a": "b c"}', "C": "1"},
    ),
    "an apostrophe": ("A=Bob's sequencer\nB=2\n", {"A": "Bob's sequencer", "B": "2"}),
    "quotes over several lines": (
        "A='one\ntwo'\nB=\"one\\\ntwo\"\nC='open\nD=1\n",
        {"A": "one\ntwo", "B": "onetwo", "C": "open\nD=1\n"},
    ),
    "continued lines": ("A=a \\\n b\\ \\\n\nB=c\\\\\n", {"A": "a  b ", "B": "c\\"}),
    "Windows line ends": (
        'A=1\r\nB="2 3" \r\n\r\n# c\r\nC=a \\\r\nD=4\r\n',
        {"A": "1", "B": "2 3", "C": "a ", "D": "4"},
    ),
    "a byte-order mark": ("\ufeffA=1\nB=2\n", {"B": "2"}),
    "no end of line": ("A=1\nB=2 \\", {"A": "1", "B": "2 "}),
    "control characters": ("A='a\rb'\nB='a\tb'\nC=a\x01\n", {"A": "a\rb", "B": "a\tb", "C": "a\x01"}),
}


@pytest.mark.parametrize("name", ENVIRONMENT_FILES)
def test_an_environment_file_is_read_as_systemd_reads_it(name: str) -> None:
    text, variables = ENVIRONMENT_FILES[name]
    assert unit_file.parse_environment_file(text) == variables


def test_systemd_parses_environment_files_identically(private_systemd: PrivateSystemd) -> None:
    rng = random.Random(1)
    # No comments: before systemd 254, a comment ending in a backslash continued onto the next line.
    values = ["".join(rng.choices(" '\"\\\n\r\t=$ab", k=rng.randrange(24))) for _number in range(300)]
    anything = [f"V{number}={value}\nW{number}=end" for number, value in enumerate(values)]
    variables = [f"$V{number}" for number in range(len(values))]
    for unit, texts in enumerate([*([text] for text, _variables in ENVIRONMENT_FILES.values()), anything]):
        paths = {f"/etc/environment/{unit}-{number}": text for number, text in enumerate(texts)}
        lines = ["[Unit]", "DefaultDependencies=no", "[Service]", "Type=oneshot", f"StandardOutput=append:/root/{unit}"]
        lines += [f"EnvironmentFile={path}" for path in paths]
        lines += ["ExecStart=/usr/bin/env -0", f"ExecStart=/usr/bin/printf '%%s\\\\0' | {' | '.join(variables)}"]
        private_systemd.write({**paths, f"/etc/systemd/system/{unit}.service": "\n".join([*lines, ""])})
    private_systemd.boot()
    for unit, expected in enumerate([*(expected for _text, expected in ENVIRONMENT_FILES.values()), None]):
        private_systemd.run("systemctl", "start", f"{unit}.service")
        output, _bar, words = (private_systemd.root / f"root/{unit}").read_bytes().decode().partition("\0|\0")
        read = dict(item.split("=", 1) for item in output.split("\0"))
        if expected is None:
            expected = {}
            for text in anything:
                expected.update(unit_file.parse_environment_file(text))
            assert len(expected) > len(values)
            assert words == "\0".join(unit_file.expand(" | ".join(variables).split(), expected)) + "\0"
        # systemd adds variables of its own.
        assert {name: read.get(name) for name in expected} == expected
        assert all(name in expected for name in read if len(name) == 1 or name[1:].isdigit())


def test_only_the_effective_settings_of_a_unit_are_returned() -> None:
    text = (
        "# Unit\n[Unit]\nD=a\n[Service]\r\nExecStartPre=/bin/1\r\nExecStartPre=\nExecStartPre = -/bin/two \\\n"
        "# not the end\n  --word\n;ExecStartPre=/bin/no\nExecStartPre=/bin/three\n[Install]\nExecStartPre=/bin/no\n"
    )
    settings = unit_file.service_settings(text)
    assert [" ".join(value.split()) for value in unit_file.list_values(settings, "ExecStartPre")] == [
        "-/bin/two --word",
        "/bin/three",
    ]
    assert {name for name, _value in settings} == {"ExecStartPre"}
