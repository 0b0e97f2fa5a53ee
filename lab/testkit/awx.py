# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a playbook the way an AWX job does."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import ansible_runner
import yaml

from lab import fleet
from lab.settings import Settings


class Workflow:
    """Jobs of one project and one inventory. As in AWX, a job's artifacts become variables of all later jobs."""

    def __init__(self, lab: Settings, directory: Path, settings: Mapping[str, object]) -> None:
        self.directory, self.reports = directory, directory / "reports"
        self.artifacts: dict[str, Any] = dict(settings)
        (directory / "inventory").mkdir(parents=True)
        (directory / "inventory" / "hosts.yml").write_text(yaml.safe_dump(fleet.inventory(lab)), encoding="utf-8")
        (directory / "project").symlink_to(lab.checkout)

    def job(self, name: str, tags: str = "all") -> tuple[int, str]:
        """Run a job template, and return its exit code and output."""
        run = ansible_runner.run(
            private_data_dir=str(self.directory),
            ident=name,
            playbook="migrate.yml",
            cmdline=f"--tags {tags}",
            extravars={"awx_job_id": 7, "awx_user_name": "operator", **self.artifacts},
            envvars={
                "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
                "EVNODE_REPORT_DIR": str(self.reports),
                # The execution environment sets this. AWX stores all events, and displays the output of this callback.
                "ORIGINAL_STDOUT_CALLBACK": "evnode.sequencer_ha.stages",
            },
            quiet=True,
        )
        for event in run.events:
            if event["event"] == "playbook_on_stats":
                self.artifacts.update(event["event_data"]["artifact_data"])
        with run.stdout as output:
            return run.rc, output.read()
