# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The controller's side of the run lock, with real playbook processes and a lock in a temporary directory."""

from __future__ import annotations

import json
import os
import shutil
import signal
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action import leases
from lab.shell import wait_for
from tests.unit import playbook

LOCK = {"unit": "chain", "run": "a-run"}
ACQUIRE = {"evnode.sequencer_ha.run_lock": LOCK}
RELEASE = {"evnode.sequencer_ha.run_lock": {**LOCK, "state": "absent"}}
CHANGE = {"evnode.sequencer_ha.maintenance": {"unit": "chain", "name": "a", "members": []}}
MODULE = """
from ansible.module_utils.basic import AnsibleModule
options = {"unit": {}, "name": {}, "members": {"type": "list"}}
AnsibleModule(options, supports_check_mode=True).exit_json(msg="the change was made")
"""


class Playbook:
    """Runs tasks with a copy of the collection whose paths are temporary, and which renews a lock at once."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.lock = directory, directory / "run" / "chain" / "lock.json"
        collection = directory / "collections/ansible_collections/evnode/sequencer_ha"
        plugins = collection / "plugins"
        shutil.copytree(playbook.CHECKOUT / "plugins", plugins, ignore=shutil.ignore_patterns("__pycache__"))
        for name, old, new in (
            ("module_utils/_system/paths.py", '"/run/evnode-ha"', f'"{directory}/run"'),
            ("module_utils/_system/paths.py", '"/var/lib/evnode-ha"', f'"{directory}/state"'),
            ("module_utils/_system/paths.py", '"/etc/evnode-', f'"{directory}/etc-'),
            ("module_utils/_records/lock.py", "RENEWAL_INTERVAL_S = 20", "RENEWAL_INTERVAL_S = 1"),
            ("plugin_utils/_action/leases.py", "2 * RENEWAL_INTERVAL_S", "600"),
        ):
            text = (plugins / name).read_text()
            assert old in text
            (plugins / name).write_text(text.replace(old, new))
        (plugins / "modules" / "maintenance.py").write_text(MODULE)
        (directory / "hosts").write_text(f"a ansible_connection=local ansible_python_interpreter={sys.executable}\n")
        self.wait = {"ansible.builtin.wait_for": {"path": str(directory / "go"), "timeout": 600}}

    def start(self, tasks: list[dict[str, Any]], *arguments: str, **environment: str) -> Any:
        (self.directory / "play.yml").write_text(json.dumps([{"hosts": "a", "gather_facts": False, "tasks": tasks}]))
        environment.update(
            ANSIBLE_COLLECTIONS_PATH=str(self.directory / "collections"), ANSIBLE_CALLBACKS_ENABLED="default"
        )
        return playbook.start(self.directory, "play.yml", *arguments, **environment)

    def wait_for_renewals(self, count: int) -> None:
        seen = set()

        def poll() -> str | None:
            seen.update([json.loads(self.lock.read_text())["renewed"]] if self.lock.exists() else [])
            return None if len(seen) > count else f"{len(seen)} records"

        wait_for("the renewals", poll, timeout=300)

    def go(self) -> None:
        (self.directory / "go").touch()

    def list_processes(self) -> list[str]:
        """Return the playbook's process and its forks."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            try:
                is_own = (process / "cwd").readlink() == self.directory
                found += [process.name] if is_own and b"play.yml" in (process / "cmdline").read_bytes() else []
            except OSError:
                continue
        return found

    def wait_until_gone(self) -> None:
        wait_for("the renewals to end", lambda: " ".join(self.list_processes()) or None, timeout=300)


@pytest.fixture
def run(tmp_path: Path) -> Playbook:
    if os.geteuid() != 0:
        pytest.skip("the lock's directory belongs to root")
    return Playbook(tmp_path)


@pytest.mark.parametrize("pipelining", ["true", "false"])
def test_the_lock_is_renewed_during_a_long_task_until_its_release(run: Playbook, pipelining: str) -> None:
    with run.start([ACQUIRE, run.wait, CHANGE, RELEASE], "-v", ANSIBLE_PIPELINING=pipelining) as process:
        run.wait_for_renewals(2)
        run.go()
        shown, _stderr = process.communicate(timeout=300)
    assert process.returncode == 0 and "the change was made" in shown, shown
    run.wait_until_gone()
    assert not run.lock.exists()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_the_renewals_end_with_the_playbook_and_the_lock_stays(run: Playbook, number: int) -> None:
    with run.start([ACQUIRE, run.wait]) as process:
        run.wait_for_renewals(1)
        process.send_signal(number)
        run.go()  # the task's process can outlive a killed playbook
        shown, _stderr = process.communicate(timeout=300)
    assert ("The run lock stays on a until" in shown) is (number == signal.SIGINT), shown
    run.wait_until_gone()
    assert run.lock.exists()


def test_a_run_that_has_lost_the_lock_changes_nothing_but_may_revert(run: Playbook) -> None:
    (run.directory / "other").write_text('{"run": "other"}')
    refused = [{**task, "ignore_errors": True} for task in (CHANGE, ACQUIRE)]
    revert = {"block": [CHANGE], "vars": {"lock_may_be_lost": True}}
    # The guard file keeps a renewal from overwriting the other run's record.
    take_over = {"ansible.builtin.command": f"flock {run.lock}.guard cp {run.directory}/other {run.lock}"}
    with run.start([ACQUIRE, take_over, *refused, revert, RELEASE], "-v") as process:
        shown, _stderr = process.communicate(timeout=300)
    assert shown.count('"is_lock_lost": true') + shown.count("is_lock_lost: true") == 2, shown
    assert shown.count("the change was made") == 1
    assert json.loads(run.lock.read_text()) == {"run": "other"}


def test_check_mode_takes_and_renews_nothing(run: Playbook) -> None:
    with run.start([ACQUIRE, CHANGE], "--check") as process:
        shown, _stderr = process.communicate(timeout=300)
    assert process.returncode == 0, shown
    assert not (run.directory / "run").exists()


def test_one_lock_that_is_lost_or_overdue_stops_the_run_on_all_hosts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, fake_clock: Any
) -> None:
    monkeypatch.setattr(leases, "_directory", lambda: tmp_path)
    leases.create("a", LOCK, is_lock=True, renewed_at=time.time())
    other = leases.create("b", LOCK, is_lock=True, renewed_at=time.time() - leases.MAX_AGE_S - 1)
    other.renew(lambda _lease: {"failed": True})
    assert "could not renew the run lock on b for 5 minutes" in str(leases.find_problem("a-run", fake_clock))
    other.renew(lambda _lease: {"changed": False})
    assert leases.find_problem("a-run", fake_clock) is None
    other.renew(lambda _lease: {"failed": True, "is_lock_lost": True})
    leases.release("b", "a-run")
    assert "has lost the run lock on b" in str(leases.find_problem("a-run", fake_clock))
    assert leases.find_problem("a-later-run", fake_clock) is None
