# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_user, process, systemd
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.procfs import stat_fields
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.unit_properties import show_each
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.wait import wait_until
from tests.unit.plugins.conftest import USER


def test_run_keeps_output_and_exit_code_and_has_the_c_locale():
    code = "import os, sys; print(input(), os.environ['LC_ALL']); sys.exit(3)"
    done = process.run([sys.executable, "-c", code], stdin="hello\n")
    assert (done.rc, done.stdout) == (3, "hello C\n")


def test_run_finds_a_system_tool_that_is_not_on_the_login_path(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert process.run(["echo", "found"]).stdout == "found\n"


def test_a_missing_binary_is_reported():
    with pytest.raises(process.ProcessError, match="no-such-program is required but was not found"):
        process.run(["no-such-program"])


@pytest.fixture(params=["as root", "as the service user"])
def run_python(request, tmp_path):
    """Run Python code with each of the two command runners."""
    if request.param == "as root":
        return lambda code, **limits: process.run([sys.executable, "-c", code], **limits)
    return lambda code, **limits: as_user.run_as([sys.executable, "-c", code], USER, home=str(tmp_path), **limits)


def test_endless_output_kills_the_process_at_the_limit(run_python):
    endless = "import sys\nwhile True: sys.stdout.write('x' * 65536)"
    with pytest.raises(HaError, match="wrote more than 16777216 bytes"):
        run_python(endless, timeout=60)


@pytest.mark.parametrize("program", ["while True: print(flush=True); time.sleep(0.01)", "time.sleep(60)"])
def test_a_process_is_killed_at_the_deadline_with_or_without_output(run_python, program):
    with pytest.raises(HaError, match=r"timed out after 0\.2 s"):
        run_python(f"import time\n{program}", timeout=0.2)


def test_a_timeout_names_the_unit_that_systemctl_waited_for(tmp_path, monkeypatch):
    (tmp_path / "systemctl").write_text("#!/bin/sh\nexec sleep 60\n")
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(HaError, match=r"systemctl stop reth\.service timed out after 0\.2 s"):
        systemd.stop("reth.service", timeout=0.2)


@pytest.mark.parametrize("end", ["", "while True: print('x' * 65536)"], ids=["by-itself", "at-a-limit"])
def test_child_processes_are_killed_with_their_parent(run_python, tmp_path, end):
    number = tmp_path / "pid"
    start = (
        f"import os, subprocess; number = {str(number)!r}\n"
        "command = 'read pid rest </proc/self/stat; echo $pid >$0; exec sleep 100'\n"
        "subprocess.Popen(['sh', '-c', command, number], stdout=-3, stderr=-3)\n"
        "while not os.path.exists(number) or not os.path.getsize(number): pass\n"
    )
    with pytest.raises(HaError) if end else contextlib.nullcontext():
        run_python(start + end, timeout=60)
    pid = int(number.read_text())
    assert wait_until(lambda: is_running(pid), lambda runs: not runs, timeout=60, interval=0.01).ok


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can contain a program")
@pytest.mark.parametrize("ends", [True, False])
def test_a_service_users_command_leaves_no_process_behind(tmp_path, ends):
    """One system call is enough for a process to leave its parent's process group."""
    number = tmp_path / "pid"
    start = f"setsid sh -c 'read pid rest </proc/self/stat; echo $pid >{number}; exec sleep 100' >/dev/null 2>&1 &"
    program = f"{start} while [ ! -s {number} ]; do sleep 0.01; done; {'' if ends else 'exec sleep 100'}"
    with contextlib.nullcontext() if ends else pytest.raises(HaError, match="timed out after 5 s"):
        as_user.run_as(["/bin/sh", "-c", program], USER, home=str(tmp_path), timeout=60 if ends else 5)
    assert not is_running(int(number.read_text()))


def test_a_child_that_cannot_be_killed_is_not_waited_for(monkeypatch):
    monkeypatch.setattr(process, "_KILL_TIMEOUT_S", 0.01)
    with subprocess.Popen(["sleep", "100"]) as child:
        process.reap(child.pid)
        assert is_running(child.pid)
        child.kill()


def is_running(pid: int) -> bool:
    return stat_fields(f"/proc/{pid}/stat")[:1] not in ([], ["Z"])


def test_show_joins_repeated_properties(commands):
    commands.answer(["systemctl", "show"], "ActiveState=active\nEnvironmentFiles=/a\nEnvironmentFiles=/b\nnoise\n")
    assert systemd.show("x.service", ["ActiveState"], run=commands) == {
        "ActiveState": "active",
        "EnvironmentFiles": "/a\n/b",
    }


def test_several_units_are_shown_at_once(commands):
    commands.answer(["systemctl", "show"], "ActiveState=active\n\n\nActiveState=failed\n")
    each = show_each(["x.service", "unknown.service", "y.service"], ["ActiveState"], run=commands)
    assert each == [{"ActiveState": "active"}, {}, {"ActiveState": "failed"}]
    commands.answer(["systemctl", "show"], "")
    assert show_each(["x.service", "y.service"], ["ActiveState"], run=commands) == [{}, {}]


def test_a_failed_command_reports_systemds_error(commands):
    commands.answer(["systemctl", "start"], rc=1, stderr="Unit x.service not found.\n")
    with pytest.raises(systemd.UnitError, match=r"systemctl start failed for x\.service: Unit x\.service not found"):
        systemd.start("x.service", run=commands)


def test_launch_bounds_the_unit_and_keeps_dollars(commands):
    commands.answer(["systemctl", "show"], "ActiveState=inactive\n")
    commands.answer(["systemctl", "reset-failed"])
    commands.answer(["systemd-run"])
    wanted = systemd.TransientUnit("p.service", ["/bin/node", "--key=$HOME"], 45, {"User": "chain"})
    systemd.launch(wanted, run=commands)
    (argv,) = commands.starting_with("systemd-run")
    assert "--property=RuntimeMaxSec=45" in argv
    assert "--property=User=chain" in argv
    assert argv[argv.index("--") :] == ["--", "/bin/node", "--key=$$HOME"]
    assert not commands.starting_with("systemctl", "stop")


def test_launch_waits_without_passing_descriptors_to_systemd(commands):
    commands.answer(["systemctl"], "ActiveState=inactive\n")
    commands.answer(["systemd-run"])
    transient = systemd.TransientUnit("p.service", ["/bin/cat"], 10**6)
    systemd.launch(transient, wait=True, run=commands)
    (argv,) = commands.starting_with("systemd-run")
    assert {"--wait", "--property=RuntimeMaxSec=1000000"} < set(argv)
    assert not {"--pipe", "--pty"} & set(argv)


def test_a_transient_unit_is_not_described_by_its_command_line(commands):
    commands.answer(["systemctl"], "ActiveState=inactive\n")
    commands.answer(["systemd-run"])
    systemd.launch(systemd.TransientUnit("p.service", ["/bin/sh", "-c", "true\ntrue"], 1), run=commands)
    systemd.run_after("q", 1, ["/bin/sh", "-c", "true\ntrue"], run=commands)
    options = [word for argv in commands.starting_with("systemd-run") for word in argv]
    assert len([word for word in options if word.startswith("--description=") and "true" not in word]) == 2


def test_launch_stops_the_unit_left_by_a_killed_run(commands):
    commands.answer(["systemctl", "show"], "ActiveState=active\n")
    commands.answer(["systemctl", "stop"])
    commands.answer(["systemctl", "reset-failed"])
    commands.answer(["systemd-run"], rc=1, stderr="Failed to start transient service unit\n")
    with pytest.raises(systemd.UnitError, match="Failed to start transient"):
        systemd.launch(systemd.TransientUnit("p.service", ["/bin/true"], 1), run=commands)
    assert commands.starting_with("systemctl", "stop") == [["systemctl", "stop", "--", "p.service"]]


@pytest.mark.parametrize(
    ("log", "words"),
    [
        ("starting\nError: no such store\nUsage:\n  node start\n\n", "Error: no such store"),
        ("one\ntwo\n\nthree\nfour\n", "two | three | four"),
        ("", "no output"),
    ],
)
def test_error_summary_from_the_journal(commands, log, words):
    commands.answer(["journalctl"], log)
    commands.answer(["systemctl", "show"])
    assert systemd.log_summary("p.service", run=commands) == words


def test_a_command_as_the_user_has_an_almost_empty_environment(tmp_path, monkeypatch):
    monkeypatch.setenv("HEIGHT", "7")
    script = (
        "import os, sys; print('v1'); sys.stderr.write(','.join(sorted(os.environ)) + ' ' + os.getcwd()); sys.exit(4)"
    )
    done = as_user.run_as([sys.executable, "-c", script], USER, home=str(tmp_path))
    names, directory = done.stderr.split(" ")
    assert (done.rc, done.stdout) == (4, "v1\n")
    assert set(names.split(",")) - {"LC_CTYPE"} == {"HOME", "LC_ALL", "NO_COLOR", "PATH"}
    assert Path(directory) == tmp_path
    silent = as_user.run_as([sys.executable, "-c", script], USER, home=str(tmp_path), keep_output=False)
    assert silent == (4, "", "")


def test_a_user_that_does_not_exist():
    with pytest.raises(as_user.AsUserError, match="The user nobody-knows does not exist"):
        as_user.run_as(["/bin/true"], "nobody-knows", home="/")
    with (
        pytest.raises(as_user.AsUserError, match="The user nobody-knows does not exist"),
        as_user.temporary_home("nobody-knows"),
    ):
        pytest.fail("there is no home for nobody")


def test_a_temporary_home_is_private_and_is_removed(tmp_path):
    with as_user.temporary_home(USER, prefer=[str(tmp_path)]) as home:
        assert os.stat(home).st_mode & 0o777 == 0o700
        Path(home, "key").write_text("secret")
    assert os.listdir(tmp_path) == []


@pytest.mark.parametrize(
    ("heights", "timeout", "ok", "last", "attempts", "elapsed"),
    [
        pytest.param([5], 0, True, 5, 1, 0, id="already-there-needs-no-time"),
        pytest.param([3, 4, 5], 2, True, 5, 3, 2, id="gets-there-at-the-limit"),
        pytest.param([3, 3, 3, 5], 2, False, 3, 3, 2, id="one-probe-too-late"),
        pytest.param([3], 0, False, 3, 1, 0, id="zero-timeout-still-probes-once"),
        pytest.param([3, 3, 5], 1.5, True, 5, 3, 1.5, id="the-last-probe-is-at-the-limit"),
    ],
)
def test_wait_until(fake_clock, heights, timeout, ok, last, attempts, elapsed):
    answers = iter(heights)
    result = wait_until(
        lambda: next(answers), lambda height: height >= 5, timeout=timeout, interval=1, clock=fake_clock
    )
    assert result == (ok, last, attempts, elapsed)
