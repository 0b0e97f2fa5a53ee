# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The home of a node whose command line has no --home."""

from __future__ import annotations

import os
import pwd
import shutil
import typing as t
from collections.abc import Sequence
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_user import Outcome
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import DROP_IN
from tests.unit.plugins.conftest import CHAIN_USER, write_script
from tests.unit.plugins.module_utils.facts.test_discovery import FakeHost

START = ("start", "--evnode.node.aggregator")
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="files of several owners need root")


class Sequencer(FakeHost):
    """A unit that starts a binary called ``renamed``, whose compiled-in home is ``default``."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.default, self.users = "{HOME}/.evm", list[str]()
        self.binary = root / "renamed"
        self.binary.write_bytes(b"\x7fELF")
        self.host = self.host._replace(run_as=self.print_help)
        self.unit(str(self.binary), *START, Environment=["HOME=/srv/chain"])

    def print_help(self, argv: Sequence[str], user: str, *, home: str, **_kwargs: t.Any) -> Outcome:
        assert list(argv) == [str(self.binary), "start", "--help"]
        self.users.append(user)
        default = self.default.format(HOME=home)
        return Outcome(0, "", f'Global Flags:\n      --home string    Root directory (default "{default}")\n')


@pytest.fixture
def sequencer(public_dir: Path) -> Sequencer:
    return Sequencer(public_dir)


@pytest.mark.parametrize("running", [True, False])
@pytest.mark.parametrize(("default", "home"), [("{HOME}/.evm", "/srv/chain/.evm"), ("/data/evm", "/data/evm")])
def test_the_home_is_the_binarys_default(sequencer: Sequencer, running: bool, default: str, home: str) -> None:
    sequencer.default = default
    if running:
        sequencer.process(str(sequencer.binary), *START)
    raw = sequencer.read()
    assert (raw["home"], raw["home_error"]) == (home, None)


@pytest.mark.parametrize("default", ["", "relative", "{HOME}/a b", "{HOME}/a\nUser=root"])
def test_the_home_is_unknown_without_a_valid_default(sequencer: Sequencer, default: str) -> None:
    sequencer.default = default
    raw = sequencer.read()
    assert raw["home"] == "" and "does not print a default" in raw["home_error"]
    assert sequencer.read({"home": "/set"})["home"] == "/set"


def test_scripts_and_other_services_are_not_run(sequencer: Sequencer) -> None:
    script = write_script(sequencer.root / "run.sh", "")
    for command in ([str(script), *START], [str(sequencer.binary), "-f"], [str(sequencer.binary), "start"]):
        sequencer.unit(*command)
        assert sequencer.read()["home"] == ""
    assert sequencer.users == []


def test_the_binary_is_not_run_if_the_node_has_another_account(sequencer: Sequencer) -> None:
    sequencer.process(str(sequencer.binary), *START, uid=54321)
    assert (sequencer.read()["home"], sequencer.users) == ("", [])


@needs_root
@pytest.mark.parametrize("writable", ["binary", "HOME"])
def test_a_home_that_the_account_can_choose_must_be_below_its_own(
    sequencer: Sequencer, monkeypatch: pytest.MonkeyPatch, writable: str
) -> None:
    variables = sequencer.root / "variables"
    variables.write_text("HOME=/srv/chain\n")
    sequencer.properties.update(User=CHAIN_USER, EnvironmentFiles=[[str(variables), False]])
    assert (sequencer.read()["home"], sequencer.users) == ("/srv/chain/.evm", [CHAIN_USER])
    shutil.chown(sequencer.binary if writable == "binary" else variables, CHAIN_USER)
    raw = sequencer.read()
    assert raw["home"] == "" and "/srv/chain/.evm is outside the home" in raw["home_error"]
    entry = pwd.getpwnam(CHAIN_USER)
    monkeypatch.setattr(pwd, "getpwnam", lambda _name: pwd.struct_passwd((*entry[:5], "/srv/chain", entry[6])))
    assert sequencer.read()["home"] == "/srv/chain/.evm"
    sequencer.default = "{HOME}/../../etc"
    assert sequencer.read()["home"] == ""


@pytest.mark.parametrize(("variable", "home"), [("HOME=/srv/chain", "/srv/chain/.evm"), ("HOME=/srv/other", "")])
def test_a_script_must_leave_home_as_the_unit_sets_it(sequencer: Sequencer, variable: str, home: str) -> None:
    sequencer.unit(str(write_script(sequencer.root / "run.sh", "")))
    sequencer.process(str(sequencer.binary), *START, environment=[variable])
    assert sequencer.read()["home"] == home
    assert sequencer.read({"home": "/srv/chain/.evm"})["home"] == home


def test_a_unit_without_user_gives_its_script_no_home(sequencer: Sequencer) -> None:
    sequencer.unit(str(write_script(sequencer.root / "run.sh", "")), User="", Environment=[])
    sequencer.process(str(sequencer.binary), *START, environment=[f"HOME={pwd.getpwuid(0).pw_dir}"])
    assert "its unit does not set" in sequencer.read()["home_error"]


@pytest.mark.parametrize("mode", ["single", "raft"])
def test_a_member_keeps_its_home_if_the_node_is_stopped_and_the_binary_gone(sequencer: Sequencer, mode: str) -> None:
    modes = sequencer.root / "etc" / "chain"
    for name, arguments in (("single", START), ("raft", ("start", "--home", "/srv/chain/.first"))):
        (modes / name).mkdir(parents=True)
        (modes / name / "args.env").write_text(unit_writer.arguments_file(arguments))
    (modes / "current").symlink_to(mode)
    (sequencer.units / "chain.service.d").mkdir()
    (sequencer.units / "chain.service.d" / DROP_IN).touch()
    sequencer.binary.unlink()
    assert (sequencer.read()["home"], sequencer.users) == ("/srv/chain/.first", [])
