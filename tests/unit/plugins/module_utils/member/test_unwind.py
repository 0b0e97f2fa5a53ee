# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An abandoned block is recognized, and removed only while node and client are stopped."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import unwind
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.abandoned_block import is_head_rejected
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_file import service_settings

ARGUMENTS = ["/bin/ev-reth", "node", "--datadir", "/d", "--http", "--chain=/g", "--datadir.static-files", "/s"]
UNIT = """[Unit]
Wants=chain.service
[Service]
User=%i
RootDirectory=/image
ExecStartPre=+/bin/prepare
ExecStart=/bin/ev-reth node
Restart=always
"""


@pytest.mark.parametrize(
    "line",
    [
        'ERR retrying error="invalid payload status" attempt=1 height=70 max_attempts=3',
        'ERR retrying error="invalid payload status" \x1b[36mheight=\x1b[0m70',
        '{"error":"invalid payload status","height":70,"state-height":69}',
    ],
)
def test_only_an_unstored_head_with_a_logged_rejection_counts(line):
    def is_rejected(client, node):
        return is_head_rejected("chain", client, node, lambda _argv: SimpleNamespace(stdout=line))

    assert is_rejected(70, 69) and is_rejected(70, None)
    assert not any(is_rejected(*heights) for heights in [(70, 70), (71, None), (69, None), (7, None)])


class Host:
    def __init__(self, directory):
        self.directory, self.steps, self.head, self.is_broken, self.arguments = directory, [], 70, False, ARGUMENTS

    def run(self, argv, **_options):
        verb, rc = argv[1], 0
        if argv[0] == "systemd-run":
            self.steps.append("timer")
        elif verb in ("start", "stop"):
            self.steps.append(f"{verb} {argv[-1].removesuffix('.service')}")
        if verb == "start" and "unwind" in argv[-1]:
            self.unit = (self.directory / argv[-1]).read_text()
            rc, self.head = (1, 70) if self.is_broken else (0, 69)
        shown = "User=reth\nGroup=\n" if "User" in " ".join(argv) else "ActiveState=inactive\n"
        return SimpleNamespace(rc=rc, stdout={"cat": UNIT, "show": shown}.get(verb, ""), stderr="")

    def block(self, _height):
        return {"height": self.head}

    def unwind(self):
        member = Member({"unit": "chain", "execution": {"eth_url": ""}}, {}, "a", state_dir=str(self.directory))
        unwind.unwind_head(member, "reth", 70, self.run)


@pytest.fixture
def host(monkeypatch, tmp_path):
    fake = Host(tmp_path)
    monkeypatch.setattr(unwind, "_RUNTIME_UNITS", str(tmp_path))
    monkeypatch.setattr(unwind, "_read_arguments", lambda *_arguments: fake.arguments)
    for module in (unwind, unwind.pause):
        monkeypatch.setattr(module, "ExecutionClient", lambda _url: fake)
    return fake


def test_the_command_runs_once_in_the_clients_sandbox(host):
    host.unwind()
    assert host.steps[:5] == ["timer", "stop chain", "stop reth", "start evnode-unwind-chain", "start reth"]
    assert host.steps[-1] == "start chain" and not list(host.directory.glob("*.service"))
    settings = dict(service_settings(host.unit))
    command = "/bin/ev-reth stage unwind --datadir /d --chain=/g --datadir.static-files /s to-block 69"
    assert (settings["User"], settings["RootDirectory"], settings["ExecStart"]) == ("reth", "/image", command)
    assert host.unit.count("Exec") == 1 and "Restart" not in host.unit and "Wants" not in host.unit


def test_after_a_failure_both_run_again(host):
    host.is_broken = True
    with pytest.raises(HaError, match="has not removed it"):
        host.unwind()
    assert host.steps[-2:] == ["start reth", "start chain"] and not list(host.directory.glob("*.service"))


@pytest.mark.parametrize("arguments", [["/bin/geth", "--datadir", "node"], ["/bin/sh", "/reth.sh"], ["+/reth", "node"]])
def test_another_program_is_not_stopped(host, arguments):
    host.arguments = arguments
    with pytest.raises(HaError):
        host.unwind()
    assert host.steps == []
