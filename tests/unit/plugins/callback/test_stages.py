# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator sees of a run, with the ansible-core under test."""

from __future__ import annotations

import json
import re
import signal
import sys
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.callback import stages
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Status
from lab.shell import wait_for
from tests.unit import playbook
from tests.unit.playbook import CHECKOUT
from tests.unit.plugins.typed_facts import complete

RUN = """
- name: Look at everybody
  hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.debug: {msg: Two blocks are missing}
    - ansible.builtin.fail: {msg: nobody needs to know}
      ignore_errors: true
- name: A stage in which nothing runs
  hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.include_tasks: nowhere.yml
      when: false
- name: Change something
  hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.copy: {content: new, dest: "{{ playbook_dir }}/{{ inventory_hostname }}"}
      when: ansible_check_mode
    # Without a module on the hosts, which takes longer than all the rest.
    - ansible.builtin.set_fact: {is_changed: true}
      changed_when: true
      when: not ansible_check_mode
    - ansible.builtin.set_fact: {is_restarted: true}
      changed_when: inventory_hostname == 'node-2'
      when: restart is defined
      vars: {stage_host_done: is back.}
    - ansible.builtin.set_stats: {data: {evnode_summary: The chain goes on.}}
      run_once: true
- name: Go wrong
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - when: fail | default(false) | bool
      block:
        - ansible.builtin.fail: {msg: "the disk is {{ item }}"}
          loop: [full]
      rescue:
        - ansible.builtin.fail: {msg: node-1 produces as before.}
          run_once: true
"""


def run(directory: Path, *arguments: str, **environment: str) -> list[str]:
    """Run the playbook on two hosts, and return its output lines without times."""
    (directory / "run.yml").write_text(RUN)
    variables = f"ansible_connection=local ansible_python_interpreter={sys.executable}"
    (directory / "hosts").write_text("".join(f"{name} {variables}\n" for name in ("node-1", "node-2")))
    done = playbook.run(directory, "run.yml", *arguments, **environment)
    assert done.returncode == (2 if "fail=true" in arguments else 0), done.stdout + done.stderr
    assert done.stderr == ""
    return re.sub(r"( \d\d:\d\d:\d\d)? +\d+ s", " T", done.stdout).splitlines()


def test_successful_run(tmp_path: Path) -> None:
    assert run(tmp_path) == [
        "✓ T  Look at everybody",
        "          Two blocks are missing",
        "✓ T  Change something (changed: node-1, node-2)",
        "Done after T.",
        "The chain goes on.",
    ]


def test_check_mode_reports_what_would_change(tmp_path: Path) -> None:
    shown = run(tmp_path, "--check", "--diff")
    assert "✓ T  Change something (would be changed: node-1, node-2)" in shown
    assert "node-1, ansible.builtin.copy:" in shown and "+new" in shown
    assert "Done after T. Check mode: nothing was changed." in shown


def test_failure_is_reported_once_with_its_hosts(tmp_path: Path) -> None:
    shown = run(tmp_path, "-e", "fail=true")
    assert shown[3:] == [
        "✗ T  Go wrong",
        "          node-1, node-2: the disk is full",
        "          node-1 produces as before.",
        "FAILED after T. Add -v to see every task.",
    ]


TERMINAL_ESCAPES = "\x1b[2K\x1b]52;c;eA==\x07\u202eeno-edon\x9b1A"


@pytest.mark.parametrize("arguments", [["--diff"], ["--diff", "-v"]], ids=["by stages", "by tasks"])
def test_escape_sequences_from_a_host_are_neutralized(tmp_path: Path, arguments: list[str]) -> None:
    tasks = [
        {"ansible.builtin.debug": {"msg": [f"said {TERMINAL_ESCAPES}"]}},
        {"ansible.builtin.copy": {"content": f"written {TERMINAL_ESCAPES}\n", "dest": str(tmp_path / "out")}},
        {"ansible.builtin.fail": {"msg": f"failed {TERMINAL_ESCAPES}"}},
    ]
    (tmp_path / "run.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    (tmp_path / "hosts").write_text(f"node-1 ansible_connection=local ansible_python_interpreter={sys.executable}\n")
    done = playbook.run(tmp_path, "run.yml", *arguments)
    shown = (done.stdout + done.stderr).replace(r"\e", r"\x1b")
    assert [word for word in ("said", "written", "failed") if rf"{word} \x1b[2K" not in shown] == []
    assert set(re.findall("[^\n -~✓✗]", shown)) == set()


@pytest.mark.parametrize("arguments", [["-v"], ["-vv"]])
def test_verbose_run_shows_every_task(tmp_path: Path, arguments: list[str]) -> None:
    shown = "\n".join(run(tmp_path, *arguments))
    assert "TASK [ansible.builtin.debug]" in shown and "PLAY RECAP" in shown


def test_interpreter_discovery_causes_no_warning(tmp_path: Path) -> None:
    """Ansible warns for each host unless ansible.cfg sets auto_silent, and an installed collection has no such file."""
    # Ansible uses the first one that exists. ansible-core 2.16 uses Debian's.
    searched = [sys.executable, "/usr/bin/python3"]
    host = {"ansible_connection": "local", "ansible_interpreter_python_fallback": searched}
    (tmp_path / "hosts").write_text(json.dumps({"all": {"hosts": {"node-1": host}}}))
    tasks = [{"evnode.sequencer_ha.secret_files": {"files": []}}]
    (tmp_path / "run.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    done = playbook.run(tmp_path, "run.yml", ANSIBLE_PYTHON_INTERPRETER="auto")
    assert (done.returncode, done.stderr) == (0, ""), done.stdout


def test_all_hosts_unreachable_fits_on_one_screen(tmp_path: Path) -> None:
    closed_port = "ansible_host=127.0.0.1 ansible_port=1 ansible_ssh_common_args='-o ConnectionAttempts=1'"
    joiners = "".join(f"node-{number} {closed_port} evnode_address=10.0.0.{number}\n" for number in range(2, 6))
    groups = f"[evnode_sequencer]\nnode-1 {closed_port} evnode_address=10.0.0.1\n[evnode_joiners]\n{joiners}"
    (tmp_path / "hosts").write_text(f"{groups}[evnode_members:children]\nevnode_sequencer\nevnode_joiners\n")
    done = playbook.run(tmp_path, str(CHECKOUT / "migrate.yml"))
    shown = done.stdout.splitlines()
    assert done.returncode != 0
    assert len(shown) <= 20, done.stdout
    (error_line,) = (line for line in shown if "[unreachable]" in line)
    assert "Connection refused" in " ".join(done.stdout.split())
    assert ", ".join(f"node-{number}" for number in range(1, 6)) in error_line


def test_narrow_terminal_does_not_split_a_value(monkeypatch: pytest.MonkeyPatch) -> None:
    """A node silently skips peers that contain whitespace."""
    callback, shown = stages.CallbackModule(), []
    monkeypatch.setattr(callback, "_columns", 60)
    monkeypatch.setattr(callback._display, "display", lambda text, **_options: shown.append(text))
    peers = ",".join(f"/ip4/127.0.0.{number}/tcp/7676/p2p/12D3KooWabcdefgh-{number}" for number in range(1, 4))
    callback._print(f"p2p.peers for other full nodes of the chain, in one line of their evnode.yaml: {peers}")
    assert [line.strip() for line in shown][-1] == peers and len(shown) == 3


def test_narrow_terminal_does_not_split_a_compose_block(monkeypatch: pytest.MonkeyPatch) -> None:
    callback, shown = stages.CallbackModule(), []
    monkeypatch.setattr(callback, "_columns", 20)
    monkeypatch.setattr(callback._display, "display", lambda text, **_options: shown.append(text))
    block = [
        "services:",
        "    ports: ['7676:7676', '30303:30303']",
        "Then run:",
        "cd /srv && docker compose up --detach",
    ]
    for line in (*block, "A sentence that is wrapped"):
        callback._print(line)
    assert shown[:4] == block and len(shown) == 6


def test_narrow_terminal_does_not_split_a_firewall_command(monkeypatch: pytest.MonkeyPatch) -> None:
    callback, shown = stages.CallbackModule(), []
    monkeypatch.setattr(callback, "_columns", 20)
    monkeypatch.setattr(callback._display, "display", lambda text, **_options: shown.append(text))
    block = ["ufw allow from 127.0.0.1 to any proto tcp port 5001", "firewall-cmd --permanent --add-port=5001/tcp"]
    callback._print("\n".join([*block, "A sentence that is wrapped"]))
    assert shown[:2] == block and len(shown) == 4


def test_interrupted_run_reports_what_continues_without_it(tmp_path: Path) -> None:
    """It also prints the status command, as it has to be typed on this controller."""
    status = {"status": complete(Status, {"mode": "raft", "leader": True, "height": 7, "unit_active": True})}
    tasks = [
        {"ansible.builtin.set_fact": {"verification_health": status}},
        {"evnode.sequencer_ha.decide": {"about": "summarize_run"}},
    ]
    started = tmp_path / "started"
    # The worker must be idle. If SIGINT kills it while it holds the lock of the result queue, ansible-core never exits.
    pause = {"ansible.builtin.debug": {"msg": f"{{{{ lookup('pipe', 'sleep 1; touch {started}; sleep 120') }}}}"}}
    plays = [{"name": "Read", "tasks": tasks}, {"name": "Wait", "tasks": [pause]}]
    text = json.dumps([{"hosts": "all", "gather_facts": False, **play} for play in plays])
    (tmp_path / "run.yml").write_text(text)
    groups = "[evnode_members:children]\nevnode_sequencer\n[evnode_sequencer]\n"
    (tmp_path / "hosts").write_text(f"{groups}node-1 ansible_connection=local\n")
    with playbook.start(tmp_path, "run.yml", "-e", "secret=hunter2") as run:
        # Python ignores an interrupt that arrives while it forks the task's worker.
        wait_for("the last task", lambda: None if started.exists() else "not started", timeout=600)
        run.send_signal(signal.SIGINT)
        shown, _stderr = run.communicate(timeout=240)
    assert "A handover that has started finishes or aborts by itself." in shown
    assert shown.rstrip().endswith("To check the chain's status: ansible-playbook run.yml -i hosts --tags status")


@pytest.mark.parametrize(("seconds", "text"), [(59.6, "60 s"), (119.7, "2 min 00 s"), (122.2, "2 min 02 s")])
def test_a_duration_is_rounded_before_it_is_split_into_minutes(seconds: float, text: str) -> None:
    assert stages._span(seconds) == text


def test_a_task_can_report_each_host_that_it_has_changed(tmp_path: Path) -> None:
    lines = run(tmp_path, "-e", "restart=true")
    assert [line.strip() for line in lines if "is back" in line] == ["node-2 is back."]
