# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A sequencer whose unit was written by root, and whose process and evnode.yaml its account controls."""

from __future__ import annotations

import base64
import functools
import os
import pwd
import shutil
import subprocess
import typing as t
from collections.abc import Sequence
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import discovery
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_file
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.profile import ProfileBuilder
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.sequencer import check_sequencer as judge
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.sequencer_problems import checked_profile
from tests.unit.plugins.conftest import CHAIN_USER, systemd_reply, write_process, write_script
from tests.unit.plugins.typed_facts import make_evidence


class Sequencer:
    """The files of one host below a root-owned directory. systemd and /proc are faked, and everything else is real."""

    def __init__(self, public_dir: Path) -> None:
        self.public_dir, self.home = public_dir, public_dir / "chain" / ".node"
        (self.home / "config").mkdir(parents=True)
        self.program = public_dir / "node"
        self.program.write_text("the program that root installed")
        self.program.chmod(0o755)
        self.arguments = ["start", "--home", str(self.home), f"--evnode.signer.passphrase_file={self.home}/pass"]
        self.exec_start: list[str] = []
        self.environment_files: list[Path] = []
        self.overrides: dict[str, str] = {}
        self.script: Path | None = None
        self.working_directory = Path("/")
        (self.home / "pass").touch()
        self.write_yaml(signer={"signer_path": f"{self.home}/config"})

    def write_yaml(self, **settings: object) -> None:
        """Write evnode.yaml as the account can, with an mtime from before the process started."""
        path = self.home / "config" / "evnode.yaml"
        path.write_text(
            repr({"node": {"aggregator": True}, "da": {"address": "http://da", "namespace": "n"}, **settings})
        )
        os.utime(path, (0, 0))
        subprocess.run(["chown", "-R", f"{CHAIN_USER}:", str(self.home.parent)], check=True)

    def take_variables_from(self, path: Path, *exec_start: str, owner: str = CHAIN_USER, **variables: str) -> None:
        """Give the unit this command line and an environment file, with which the node is already running."""
        path.parent.mkdir(exist_ok=True)
        path.write_text("".join(f'{name}="{value}"\n' for name, value in variables.items()))
        shutil.chown(path, owner, owner)
        self.environment_files, self.exec_start = [path], list(exec_start)
        self.arguments = unit_file.expand(exec_start, variables)

    def start_through_script(self, working_directory: Path, *arguments: str) -> None:
        """Start the node from a root-owned script, with these arguments and this working directory."""
        self.program.write_bytes(b"\x7fELF")
        self.script = write_script(self.public_dir / "start.sh", f"exec {self.program} {' '.join(arguments)}")
        self.arguments, self.working_directory = list(arguments), working_directory

    def raw(self, program: Path | None = None, arguments: Sequence[str] | None = None) -> dict[str, t.Any]:
        """Return the raw facts of the host while the unit's process is ``program`` with these arguments."""
        proc, uid = self.public_dir / "proc", pwd.getpwnam(CHAIN_USER).pw_uid
        shutil.rmtree(proc, ignore_errors=True)
        running = [str(program or self.program), *(arguments or self.arguments)]
        write_process(proc, 77, *running, uid=uid, gid=uid, cwd=self.working_directory)
        command = [str(self.script)] if self.script else [str(self.program), *(self.exec_start or self.arguments)]
        files = [[str(path), False] for path in self.environment_files]
        unit = {
            "MainPID": 77,
            "User": CHAIN_USER,
            "ExecStart": [[command[0], command, False]],
            "EnvironmentFiles": files,
        }
        run = functools.partial(systemd_reply, unit=unit)
        self.host = discovery.Host(run=lambda argv, **_kwargs: run(argv), proc=str(proc))
        return discovery.read("chain", str(self.public_dir / "none"), self.overrides, host=self.host)

    def profile(self, program: Path | None = None, arguments: Sequence[str] | None = None) -> dict[str, t.Any]:
        """Return the profile that a migration uses. The node is not queried, and its binary is not run."""
        reading = ProfileBuilder(self.raw(program, arguments), self.overrides)
        request = {**reading.request(), "rpc_address": "", "timeout_s": 0, "settings": False}
        return checked_profile(reading, discovery.probe(request, host=self.host))


def blocking_checks(profile: dict[str, t.Any]) -> set[str]:
    """Return the checks that block a migration, except those caused by the absent node of these tests."""
    evidence = make_evidence(profile, {}, [], ["node-1"], [], {}, {}, {})
    found = {verdict.id for verdict in judge(evidence) if verdict.severity == "block"}
    return found - {"rpc-silent", "genesis-missing", "node-key-missing", "signer-missing"}


def content(text: str) -> str:
    """Encode text as the modules expect it."""
    return base64.b64encode(text.encode()).decode()
