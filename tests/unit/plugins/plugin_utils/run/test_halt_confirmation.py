# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whatever chain ID the service account writes, the printed command confirms a halt and runs no template."""

from __future__ import annotations

import json
import shlex
import typing as t
from pathlib import Path

from tests.unit import playbook
from tests.unit.plugins.plugin_utils.findings.test_typed_command import NOT_LITERAL
from tests.unit.plugins.plugin_utils.operations.test_halt import ALL, halt, halted, resume


def members_of(chain_id: object, stopped: list[str], *, given: str) -> dict[str, t.Any]:
    hosts: dict[str, t.Any] = halted(stopped, evnode_halt=given)
    for host in hosts.values():
        host["discovery_self"]["sequencer"]["chain_id"] = chain_id
    return hosts


def test_the_printed_command_confirms_any_chain_id_and_runs_no_template(tmp_path: Path) -> None:
    chain_ids = ["my chain", *NOT_LITERAL, ["{{ 6 * 7 }}"], 7, "x" * 200_000]
    options = []
    for number, chain_id in enumerate(chain_ids):
        command = halt(members_of(chain_id, [], given=""))["msg"].partition("To confirm, run ")[2]
        options += ["-e", shlex.split(command)[-1].replace("evnode_halt", f"given_{number}")]
    content = f"{{{{ [{', '.join(f'given_{number}' for number in range(len(chain_ids)))}] | to_json }}}}"
    task = {"ansible.builtin.copy": {"dest": str(tmp_path / "given"), "content": content}}
    (tmp_path / "hosts").write_text("")
    (tmp_path / "run.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    done = playbook.run(tmp_path, "run.yml", *options)
    assert done.returncode == 0, done.stdout + done.stderr
    for chain_id, given in zip(chain_ids, json.loads((tmp_path / "given").read_text()), strict=True):
        assert halt(members_of(chain_id, [], given=given))["members"] == ALL
        assert not resume(members_of(chain_id, ALL, given=given)).get("failed")


def test_the_exact_chain_id_confirms_too() -> None:
    assert halt(members_of("chain #1", [], given="chain #1"))["members"] == ALL
