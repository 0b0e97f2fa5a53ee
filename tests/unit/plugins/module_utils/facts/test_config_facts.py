# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reading a member's configuration on its host."""

from __future__ import annotations

import base64
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import config, discovery
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.as_user import Outcome
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.paths import MARK
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_writer import arguments_file
from tests.unit.plugins.conftest import USER, systemd_reply


def read(root: Path, exec_start: str = "/bin/node start", added: str = "") -> dict[str, t.Any]:
    """Read the configuration of the original sequencer's host, which now runs as a member."""
    raft = root / "etc" / "chain" / "raft"
    raft.mkdir(parents=True, exist_ok=True)
    if not (raft.parent / "current").exists():
        (raft.parent / "current").symlink_to("raft")
    (raft / "args.env").write_text(arguments_file(["start", "--home", str(root)]) + "FROM_INVENTORY=1\n")
    (raft / "evnode.yaml").write_text("log: {level: info}\n")
    (root / "unit").write_text(f"[Service]\nExecStart={exec_start}\n")
    (root / "drop-in").write_text(f"{MARK}\n[Service]\nExecStart=\nExecStart=/bin/node $EVNODE_HA_ARGS {added}\n")
    (root / "variables").write_text('FLAGS="--a=1 --b=2"\n')
    unit = {
        "User": USER,
        "FragmentPath": str(root / "unit"),
        "DropInPaths": [str(root / "drop-in")],
        "ExecStart": [["/bin/node", ["/bin/node", "$EVNODE_HA_ARGS"], False]],
        "Environment": ["GOGC=50"],
        "EnvironmentFiles": [[str(root / "variables"), False], [str(raft.parent / "current" / "args.env"), False]],
    }
    host = discovery.Host(run=lambda argv, **_kwargs: systemd_reply(argv, unit))
    return config.read("chain", config_dir=str(root / "etc"), state_dir=str(root / "state"), host=host)


@pytest.mark.parametrize(
    ("exec_start", "arguments"),
    [
        ("/bin/node start \\\n  '--note=a b' $FLAGS", ["start", "--note=a b", "--a=1", "--b=2"]),
        ("/usr/local/bin/start-node.sh start", None),
        ("/bin/node start --home %h", None),
    ],
)
def test_the_operators_command_line_is_read_despite_the_drop_in(
    tmp_path: Path, exec_start: str, arguments: list[str] | None
) -> None:
    found = read(tmp_path, exec_start)
    assert (found["unit_arguments"], found["added_arguments"], found["provisioned"]) == (arguments, [], False)


def test_the_units_variables_and_flags_added_to_the_drop_in_are_found(tmp_path: Path) -> None:
    found = read(tmp_path, added="--evnode.log.level=debug")
    assert found["variables"] == {"GOGC": "50", "FLAGS": "--a=1 --b=2"}
    assert found["added_arguments"] == ["--evnode.log.level=debug"]


def test_a_file_in_place_of_the_link_is_returned(tmp_path: Path) -> None:
    live = tmp_path / "config" / "evnode.yaml"
    live.parent.mkdir()
    live.symlink_to(tmp_path / "etc" / "chain" / "current" / "evnode.yaml")
    assert read(tmp_path)["foreign_yaml"] is None
    live.unlink()
    live.write_text("edited")
    assert read(tmp_path)["foreign_yaml"] == {"path": str(live), "yaml": base64.b64encode(b"edited").decode()}


@pytest.mark.parametrize(("content", "is_run"), [(b"\x7fELF", True), (b"#!/bin/sh\nexec node start\n", False)])
def test_a_start_script_is_not_run_to_list_the_settings(tmp_path: Path, content: bytes, is_run: bool) -> None:
    """A script may ignore --help, and start a second sequencer."""
    binary = tmp_path / "program"
    binary.write_bytes(content)
    binary.chmod(0o755)
    unit = {"User": USER, "ExecStart": [[str(binary), [str(binary)], False]]}
    host = discovery.Host(
        run=lambda argv, **_kwargs: systemd_reply(argv, unit),
        run_as=lambda *_args, **_kwargs: Outcome(0, "", "  --evnode.log.level string  the level"),
    )
    directories = {"config_dir": str(tmp_path / "etc"), "state_dir": str(tmp_path / "state")}
    found = config.read("chain", setting_types=True, host=host, **directories)
    assert found["setting_types"] == ({"log.level": "string"} if is_run else None)


def test_the_text_of_a_start_delay_is_no_part_of_the_configuration(tmp_path: Path) -> None:
    """It differs between releases, which must not count as drift."""
    numbered = read(tmp_path, added="\nExecStartPre=/bin/sh -c 'sleep $$1' sh 2")
    assert read(tmp_path, added="\nExecStartPre=/bin/sh -c 'delay=$$1; sleep $$delay' sh 2") == numbered
