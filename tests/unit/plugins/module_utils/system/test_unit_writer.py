# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""systemd reads back every value unchanged, and no value can inject a setting."""

from __future__ import annotations

import ast
import random
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_file, unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import (
    Command,
    Units,
    Variable,
    Verbatim,
    Words,
)

if t.TYPE_CHECKING:
    from ..private_systemd import PrivateSystemd

ROOT = Path(__file__).parents[5]
NASTY = [
    "start", "--home", "/a b/c", "--x=it's", '--y=say "hi"', "--z=both ' and \"", "--b=back\\slash \\n \\\\",
    "--d=$HOME ${HOME} $$", "--t=`id`", "", "--p=%h%%", "--s=;", ";", "--u=ünï", "--c=#no", "-", "--e=",
    '--j={"a": [1, "x y"]}', "--star=*?[a]", "--bang=!", "--amp=a&b|c<d>e", "--tilde=~/x", "  lead and trail  ",
]  # fmt: skip
# The line break would start a new setting.
INJECTED = "x\nExecStartPre=+/home/chain/evil"


def test_the_arguments_file_round_trips() -> None:
    text = unit_writer.arguments_file(NASTY)
    assert text.count("\n") == 2
    assert unit_file.read_arguments_file(text) == NASTY
    line, _setting_of_libp2p = unit_writer.arguments_file(["--a=b c", "$x", "it's"]).splitlines()
    assert line == "EVNODE_HA_ARGS=\"'--a=b c' '\\$x' \\\"it's\\\"\""


def test_arguments_file_errors_do_not_reveal_values() -> None:
    with pytest.raises(unit_file.UnitFileError, match="'--token' contains a control character") as caught:
        unit_writer.arguments_file(["--token=hush\nhush"])
    assert "hush" not in caught.value.message
    with pytest.raises(unit_file.UnitFileError, match="run the config stage again"):
        unit_file.read_arguments_file("OTHER=1\n")


def test_systemd_reads_back_what_was_written(private_systemd: PrivateSystemd) -> None:
    variables = {"ONE": 'it\'s "so" $HOME `id` \\', "KEY": "-----BEGIN\n\tabc\n-----END\n", "SECRET": "50% $x"}
    directory = "/srv/a 100% path"
    unit = unit_writer.unit(
        {
            "Unit": [("DefaultDependencies", "no"), ("ConditionPathExists", directory)],
            "Service": [
                ("Type", "oneshot"),
                ("StandardOutput", "append:/root/out"),
                ("WorkingDirectory", directory),
                ("EnvironmentFile", "/etc/try.env"),
                ("ReadWritePaths", Words([f"-{directory}", "-/srv/it's"])),
                ("ExecStart", Command(["/usr/bin/printf", "%s\\0", *NASTY, Variable("--token=$", "SECRET")])),
                ("ExecStart", Command(["/usr/bin/env", "-0"])),
                ("ExecStart", Command(["/usr/bin/pwd"])),
            ],
        }
    )
    private_systemd.write(
        {
            "/etc/systemd/system/try.service": unit,
            "/etc/try.env": unit_writer.environment_file(variables),
            f"{directory}/file": "",
        }
    )
    private_systemd.boot()
    private_systemd.run("systemctl", "start", "try.service")
    words = (private_systemd.root / "root/out").read_text().split("\0")
    assert words[: len(NASTY) + 1] == [*NASTY, "--token=$50% $x"]
    environment = dict(item.split("=", 1) for item in words[len(NASTY) + 1 : -1])
    assert {name: environment[name] for name in variables} == variables
    assert words[-1] == f"{directory}\n"


def test_random_variables_survive_an_environment_file() -> None:
    rng = random.Random(5)
    for _number in range(300):
        value = "".join(rng.choices(" '\"\\\n\t=$`ab%#;", k=rng.randrange(30)))
        assert unit_file.parse_environment_file(unit_writer.environment_file({"V": value, "W": "end"})) == {
            "V": value,
            "W": "end",
        }


@pytest.mark.parametrize(
    "value",
    [
        INJECTED,
        Command([f"/usr/bin/{INJECTED}"]),
        Command(["+/home/chain/node"]),
        Command(["node"]),
        Command(["/usr/bin/node", f"--moniker={INJECTED}"]),
        Command(["/usr/bin/node", Variable(INJECTED, "V")]),
        Words([INJECTED]),
        Units([INJECTED]),
        Verbatim(INJECTED),
        "/home/chain/\r",
        "/home/chain/\x1b[2J",
        # systemd would continue onto the next line, or read a different path.
        "/home/chain/\\",
        "/home/chain/ ",
        Verbatim("/bin/true \\"),
    ],
)
def test_no_value_becomes_a_setting(value: unit_writer.Value) -> None:
    with pytest.raises(
        unit_file.UnitFileError, match=r"line break|not the absolute path|not a valid unit name|end with a backslash"
    ):
        unit_writer.unit({"Service": [("WorkingDirectory", value)]})


@pytest.mark.parametrize("character", ["\n", "\r", "\0", "\x0b", "\x1b"])
def test_every_kind_of_value_rejects_control_characters(character: str) -> None:
    text = f"/x{character}ExecStartPre=+/evil"
    commands = [Command([text]), Command(["/x", text]), Command(["/x", Variable(text, "A")])]
    for value in (text, *commands, Words([text]), Units([text]), Verbatim(text)):
        with pytest.raises(unit_file.UnitFileError):
            unit_writer.unit({"Service": [("ExecStart", value)]})


def test_random_arguments_and_unicode_line_breaks_add_no_setting() -> None:
    rng = random.Random(1)
    for _number in range(500):
        text = "".join(rng.choices(" '\"\\$%;#=a`\u2028\x85", k=8))
        unit = unit_writer.unit({"Service": [("ExecStart", Command(["/x", text, "end"])), ("User", "chain")]})
        assert [name for name, _value in unit_file.service_settings(unit)] == ["ExecStart", "User"]
        variables = {"A": f"{text}\nB={text}"}
        assert unit_file.parse_environment_file(unit_writer.environment_file(variables)) == variables


def test_names_and_transient_properties_are_checked_too() -> None:
    for name in (INJECTED, "A B", "", "a=b"):
        with pytest.raises(unit_file.UnitFileError):
            unit_writer.unit({"Service": [(name, "yes")]})
        with pytest.raises(unit_file.UnitFileError, match="not a valid variable name"):
            unit_writer.environment_file({name: "value"})
    with pytest.raises(unit_file.UnitFileError):
        unit_writer.transient_properties({"User": INJECTED})
    with pytest.raises(unit_file.UnitFileError):
        unit_writer.unit({}, comments=[f"# {INJECTED}"])


# Matches a unit section header, or a setting at the start of a line.
SYNTAX = re.compile(
    r"^\[(Unit|Service|Install|Timer|Socket|Path)\]\s|^\[(Unit|Service|Install|Timer|Socket|Path)\]$"
    r"|^(Exec[A-Z]\w+|Environment(File)?|User|Group|WorkingDirectory|WantedBy|Restart|On\w+Sec|--property=\w+)=(?=\S)",
    re.MULTILINE,
)
# Their renderer passes every value to unit_writer, through the filter systemd_quote.
QUOTED_TEMPLATES = [ROOT / "roles/clients/templates" / name for name in ("proxy.service.j2", "proxy.socket.j2")]


def string_literals(tree: ast.AST) -> t.Iterator[str]:
    """Yield a module's string literals (an f-string as one piece), skipping docstrings and messages."""
    for node in ast.walk(tree):
        if isinstance(node, ast.JoinedStr):
            yield "".join(str(part.value) if isinstance(part, ast.Constant) else "0" for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and not re.search(r"\w \w+ \w", node.value):
            yield node.value


def test_no_other_code_writes_unit_syntax() -> None:
    writers = [
        f"{path.relative_to(ROOT)}: {text.strip()[:60]!r}"
        for path in sorted((ROOT / "plugins").rglob("*.py"))
        if path.name not in ("unit_writer.py", "unit_file.py")
        for text in string_literals(ast.parse(path.read_text(encoding="utf-8")))
        if SYNTAX.search(text)
    ]
    writers += [
        str(path.relative_to(ROOT))
        for directory in ("roles", "playbooks")
        for path in (ROOT / directory).rglob("*")
        if path not in QUOTED_TEMPLATES and path.is_file() and SYNTAX.search(path.read_text(encoding="utf-8"))
    ]
    assert writers == []
