# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit that a sequencer from a container or a terminal gets, and what is refused."""

from __future__ import annotations

import base64
import dataclasses
import json
import re
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt import plan as _adopt

HOME = "/root/.evm"
ARGUMENTS = (
    "/usr/bin/evm", "start", f"--home={HOME}", "--evnode.node.aggregator=true",
    f"--evnode.signer.passphrase_file={HOME}/passphrase",
)  # fmt: skip
YAML = f"signer:\n  signer_path: {HOME}/config\nda:\n  address: http://127.0.0.1:7980\n"
TARGET = _adopt.target("ev-node", {}, 60)


def facts(*arguments: str, yaml: str = YAML, **changes: Any) -> dict[str, Any]:
    """What the host reads of a node in a container with a volume for its home; ``changes`` are of its container."""
    mount = origin.Mount("/var/lib/docker/volumes/data/_data", HOME, "data", writable=True)
    container = origin.Container(
        "c0ffee", "docker", None, name="sequencer", main_pid=7, network_mode="host", mounts=(mount,)
    )
    process = origin.Process(7, 1000, 0, "root", "evm", (*ARGUMENTS, *arguments))
    described = origin.Origin(
        process, origin.CONTAINER, "/usr/bin/evm", "/", HOME, mount.source, mount,
        unit=None, main_pid=None, terminal=None, manager=None, ancestors=(),
        container=dataclasses.replace(container, **changes),
    )  # fmt: skip
    return {
        "adoption": None, "nodes": [{"pid": 7}], "variables": [], "neighbours": [], "network": None,
        "service": {"LoadState": "not-found", "ActiveState": "inactive"},
        "origin": dataclasses.asdict(described),
        "yaml": base64.b64encode(yaml.encode()).decode(),
    }  # fmt: skip


def start_line(plan: _adopt.Plan) -> str:
    match = re.search(r"^ExecStart=(.*)$", plan.unit_text, re.MULTILINE)
    assert match
    return match[1]


def test_paths_in_the_home_follow_it_wherever_they_are_set() -> None:
    plan = _adopt.plan(facts("--app.genesis", f"{HOME}/app.json"), TARGET, "adopted")
    assert start_line(plan) == (
        "/usr/local/lib/ev-node/evm start --home=/var/lib/ev-node/home --evnode.node.aggregator=true "
        "--evnode.signer.passphrase_file=/var/lib/ev-node/home/passphrase "
        "--evnode.signer.signer_path=/var/lib/ev-node/home/config --app.genesis /var/lib/ev-node/home/app.json"
    )
    assert plan.request["files"] == {}
    assert plan.request["store"] == "data"


@pytest.mark.parametrize("given", [("--evm.jwt-secret-file", "/run/jwt"), ("--evm.jwt-secret-file=/run/jwt",)])
def test_a_file_outside_of_the_home_is_copied(given: tuple[str, ...]) -> None:
    plan = _adopt.plan(facts(*given), TARGET, "adopted")
    assert plan.request["files"] == {"/run/jwt": "/var/lib/ev-node/home-files/jwt"}
    assert "/var/lib/ev-node/home-files/jwt" in start_line(plan)
    assert "/run/jwt" not in start_line(plan)


@pytest.mark.parametrize(
    "given",
    [("--evnode.da.auth_token=s3cr3t",), ("--api-token", "s3cr3t"), ("--evnode.da.address=http://u:s3cr3t@da",)],
)
def test_a_secret_of_the_command_line_is_for_root_only(given: tuple[str, ...]) -> None:
    """Every account can read the unit, and the plan is printed."""
    plan = _adopt.plan(facts(*given), TARGET, "adopted")
    shown = json.dumps([plan.steps, plan.sentence, plan.unit_text])
    assert "s3cr3t" not in shown
    assert "${EVNODE_SECRET_1}" in start_line(plan)
    assert "s3cr3t" in plan.variables["EVNODE_SECRET_1"]
    assert "EnvironmentFile=/etc/ev-node.env" in plan.unit_text
    # Ansible masks all texts of the variables in messages, and the request has ordinary words.
    assert "s3cr3t" not in json.dumps(dict(plan.request))


@pytest.mark.parametrize(
    ("arguments", "of_container", "reason"),
    [
        (
            [],
            {"engine": "crio"},
            "runs in container sequencer of crio, but only containers of the system-wide Docker or Podman",
        ),
        ([], {"network_mode": "container:c0ffee"}, "Container sequencer shares the network of another container"),
        ([], {"started_by_unit": "chain.service"}, "chain.service manages container sequencer"),
        ([], {"removed_at_exit": True}, "Container sequencer was started with --rm"),
        (["--evnode.node.aggregator=false"], {}, "is a full node"),
        (["--evnode.raft.enable"], {}, "is a member of a Raft cluster"),
        (["--evnode.db_path=/data"], {}, "is outside its home"),
        (["--app.genesis", "/app/genesis.json"], {}, "refers to /app/genesis.json, which exists only in its container"),
        (["--evnode.signer.signer_path=/keys"], {}, "The signing key in /keys is outside"),
    ],
)
def test_a_node_that_could_not_be_moved_or_rolled_back_is_refused(
    arguments: list[str], of_container: dict[str, Any], reason: str
) -> None:
    with pytest.raises(HaError, match=re.escape(reason)):
        _adopt.plan(facts(*arguments, **of_container), TARGET, "adopted")


def in_terminal(*arguments: str, program: str = "/home/chain/evm", yaml: str = YAML) -> dict[str, Any]:
    """What the host reads of a node of an ordinary account."""
    read = facts(*arguments, yaml=yaml)
    changes = {"kind": origin.TERMINAL, "container": None, "home_mount": None, "home_on_host": HOME, "program": program}
    return {**read, "origin": {**read["origin"], **changes}}


LINE = "x\nExecStartPre=+/home/chain/evil"


@pytest.mark.parametrize(
    "given",
    [
        in_terminal(f"--app.moniker={LINE}"),
        in_terminal("--app.moniker", "x\rExecStartPre=+/home/chain/evil"),
        in_terminal(program=f"/home/chain/{LINE}"),
        in_terminal(yaml=f"{YAML}log: {{file: '{HOME}/x\n\n  ExecStartPre=+/home/chain/evil'}}\n"),
        facts(f"--app.moniker={LINE}"),
    ],
    ids=["argument", "word", "program", "evnode.yaml", "container"],
)
def test_an_account_writes_no_line_into_a_unit_of_root(given: dict[str, Any]) -> None:
    """systemd would run ``ExecStartPre=+`` as root. The operator learns which text it was, in a sentence."""
    with pytest.raises(HaError, match=r"line break or (another|other) control character") as refusal:
        _adopt.plan(given, TARGET, "adopted")
    assert "\n" not in refusal.value.message
    assert refusal.value.message.endswith("Nothing was changed.")


def test_a_store_on_a_disk_of_its_own_stays_where_it_is() -> None:
    plan = _adopt.plan(in_terminal("--evnode.db_path=/srv/chain"), TARGET, "adopted")
    assert plan.request["store"] == "/srv/chain"
    assert "--evnode.db_path=/srv/chain" in start_line(plan)
    # A boot waits for the disk, and without it the node does not begin a new chain.
    assert "RequiresMountsFor=/srv/chain\n" in plan.unit_text
    assert "ConditionDirectoryNotEmpty=|/srv/chain\n" in plan.unit_text


@pytest.mark.parametrize("given", [facts("--evnode.db_path=../.evm/db"), facts(yaml=f"{YAML}db_path: ../.evm/db\n")])
def test_a_store_path_that_leaves_the_home_and_returns_follows_the_home(given: dict[str, Any]) -> None:
    plan = _adopt.plan(given, TARGET, "adopted")
    assert plan.request["store"] == "db"
    assert "--evnode.db_path=db" in start_line(plan).split()


def test_a_store_in_the_home_has_to_be_there_before_the_node_starts() -> None:
    """A member has it at the second path."""
    text = _adopt.plan(facts(), TARGET, "adopted").unit_text
    assert re.findall("ConditionDirectoryNotEmpty=(.*)", text) == [
        "|/var/lib/ev-node/home/data",
        "|/var/lib/ev-node/home/data.store",
    ]


def test_nothing_is_done_twice() -> None:
    running = {**facts(), "service": {"LoadState": "loaded", "ActiveState": "active"}}
    assert _adopt.plan(running, TARGET, "adopted").steps == []
    assert _adopt.plan(facts(), TARGET, "returned").steps == []


def test_a_key_in_the_yaml_cannot_become_another_flag() -> None:
    yaml = f'{YAML}"signer.passphrase_file=/a": {HOME}/b\n'
    with pytest.raises(HaError, match="not a valid name for a setting"):
        _adopt.plan(facts(yaml=yaml), TARGET, "adopted")


def test_the_finished_command_line_is_checked_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_adopt._Command, "_application", lambda _self: ["--evm.jwt-secret-file=/etc/other"])
    with pytest.raises(HaError, match="would set jwt_file to /etc/other"):
        _adopt.plan(facts(), TARGET, "adopted")


@pytest.mark.parametrize("name", ["$HOME", "{{ 1 }}", "{% a %}"])
def test_a_path_that_ansible_would_expand_is_refused(name: str) -> None:
    flags = [f"--evm.jwt-secret-file=/run/{name}", f"--evnode.db_path={name}"]
    for read in (in_terminal(program=f"/opt/{name}"), *map(facts, flags)):
        with pytest.raises(HaError, match="Ansible would expand"):
            _adopt.plan(read, TARGET, "adopted")
