# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which scenarios a command runs."""

from __future__ import annotations

import subprocess
import sys

import pytest

from lab import network, scenarios
from lab.errors import LabError
from lab.scenarios import select
from lab.settings import from_environment

KNOWN = ["ports", "migrate", "gates"]


@pytest.mark.parametrize(
    ("argv", "selected"),
    [
        ([], ["migrate", "gates"]),
        (["gates", "ports"], ["ports", "gates"]),
        (["--extended"], KNOWN),
        (["--extended", "ports"], ["ports"]),
    ],
)
def test_an_extended_scenario_runs_only_on_request(argv, selected):
    assert select(KNOWN, argv) == selected


def test_every_regular_scenario_exists():
    assert set(scenarios.REGULAR) <= set(scenarios.find(scenarios.CHECKOUT / "molecule"))


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Run the command without labs, and return its exit code and the scenarios that it has started."""
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("build\n")
    monkeypatch.setattr(scenarios, "CHECKOUT", tmp_path)
    monkeypatch.setattr(scenarios, "find", lambda _directory: KNOWN)
    monkeypatch.setattr(scenarios, "exit_on_sigterm", lambda: None)
    monkeypatch.setattr(scenarios.fleet, "down", lambda _lab: None)
    monkeypatch.setattr(scenarios.fleet, "check_machine", lambda: None)
    monkeypatch.setattr(scenarios.claims, "DIRECTORY", tmp_path / "build")
    monkeypatch.setenv("LABS", "1")
    monkeypatch.setenv("LAB_EXTENDED", "")

    def run_main(*argv, **outcomes):
        started = []

        def run_scenario(name, _lab):
            started.append(name)
            if isinstance(outcomes.get(name), BaseException):
                raise outcomes[name]
            return scenarios.Result(name, outcomes.get(name, "passed"), 1.0)

        monkeypatch.setattr(scenarios, "_run", run_scenario)
        return scenarios.main(argv), started

    return run_main


@pytest.mark.parametrize("failure", ["FAILED", LabError("the lab is stuck")])
def test_a_failure_does_not_stop_the_other_scenarios(run, failure):
    assert run(migrate=failure) == (1, ["migrate", "gates"])


def test_an_extended_run_resumes_with_what_has_not_passed(run):
    with pytest.raises(KeyboardInterrupt):
        run("--extended", migrate="FAILED", gates=KeyboardInterrupt())
    assert run("--extended") == (0, ["migrate", "gates"])
    assert run("--extended") == (0, [])
    assert run() == (0, ["migrate", "gates"])


def test_a_regular_run_resumes_on_request_and_does_not_count_as_extended(run):
    assert run("--resume", migrate="FAILED") == (1, ["migrate", "gates"])
    assert run("--resume") == (0, ["migrate"])
    assert run("--resume") == (0, [])
    assert run("--extended") == (0, KNOWN)


def test_other_code_or_another_node_repeats_everything(run, tmp_path, monkeypatch):
    for text in ("old", "new"):
        (tmp_path / "code.py").write_text(text)
        assert run("--extended") == (0, KNOWN)
    for variable in ("EVNODE_BINARY", "RETH_BINARY", "RETH_FLAGS"):
        monkeypatch.setenv(variable, "another")
        assert run("--extended") == (0, KNOWN)


@pytest.mark.parametrize(
    ("owners", "indexes"),
    [
        pytest.param({}, [9, 1], id="free"),
        pytest.param({"evlab9": "other", "evlab2": ""}, [1, 3], id="taken"),
        pytest.param({"evlab9": "lab-2", "evlab1": "lab-1"}, [1, 9], id="own-leftovers"),
    ],
)
def test_parallel_labs_avoid_the_networks_of_other_labs(monkeypatch, tmp_path, owners, indexes):
    monkeypatch.setattr(network, "owner_of", owners.get)
    labs = scenarios.parallel_labs(from_environment({"LAB_INDEX": "8"}, tmp_path), 2)
    assert [lab.index for lab in labs] == indexes


def test_no_scenario_starts_without_a_free_network(run, monkeypatch):
    monkeypatch.setattr(network, "owner_of", lambda _uplink: "other")
    with pytest.raises(LabError, match="no free network"):
        run()


def test_an_edit_to_one_scenario_repeats_only_that_one(run, tmp_path):
    run("--extended")
    for path, repeated in [("molecule/gates/test.py", ["gates"]), ("tests/test.py", []), ("molecule/all.py", KNOWN)]:
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).touch()
        assert run("--extended") == (0, repeated)


@pytest.mark.parametrize(
    ("code", "repeated_by"),
    [
        ('PAGE = "docs/a/one.md#section"', ["docs/a/one.md"]),
        ('PAGE = CHECKOUT / "docs" / "a" / "one.md"', ["docs/a/one.md"]),
        ('PAGE = "README.md"', ["README.md"]),
        ('PAGE = f"docs/a/{name}.md"', ["docs/a/one.md", "docs/a/phone.md"]),
        ("from lab.testkit import (\n    power,\n    outer,\n)", ["docs/a/phone.md"]),
        ("from lab.testkit.inner import read", ["docs/a/phone.md"]),
    ],
)
def test_a_page_repeats_only_the_scenarios_that_read_it(run, tmp_path, code, repeated_by):
    def write(path, text):
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)

    write("molecule/gates/test.py", code)
    write("lab/testkit/outer/__init__.py", "from lab.testkit import inner")
    write("lab/testkit/inner.py", 'from lab.testkit import outer\nPAGE = "phone.md"')
    run("--extended")
    for page in ("docs/a/one.md", "docs/a/phone.md", "README.md"):
        write(page, "new")
        assert run("--extended") == (0, ["gates"] if page in repeated_by else []), page


def test_a_run_of_selected_cases_does_not_count_for_the_whole_scenario(run, monkeypatch):
    monkeypatch.setenv("PYTEST_ADDOPTS", "-k one_case")
    run("--extended")
    monkeypatch.delenv("PYTEST_ADDOPTS")
    assert run("--extended") == (0, KNOWN)


def test_a_skipped_scenario_has_not_passed(run):
    assert run("--extended", gates="skipped") == (0, KNOWN)
    assert run("--extended") == (0, ["gates"])


@pytest.mark.parametrize(
    ("body", "outcome", "text"),
    [
        ("pytest.skip('no reth')", "skipped", "no reth"),
        ("pass", "passed", "1 of 2 cases skipped"),
        ("raise OSError('no quorum' + 100 * '\\nmore')", "FAILED", "test_b\nFAILED one: OSError: no quorum"),
    ],
)
def test_the_summary_tells_what_pytest_found(tmp_path, body, outcome, text):
    (tmp_path / "test_it.py").write_text(f"import pytest\ndef test_a(): pytest.skip('no reth')\ndef test_b(): {body}\n")
    argv = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "--junitxml=report.xml"]
    code = subprocess.run(argv, cwd=tmp_path, check=False).returncode
    result = scenarios.judge("one", code, "", tmp_path / "report.xml")
    summary = scenarios.format_summary([result])
    assert result.outcome == outcome and text in summary and summary.count("\n") < 40


def test_a_failure_outside_pytest_is_taken_from_the_output(tmp_path):
    result = scenarios.judge("one", 2, "fatal: no quorum" + 100 * "\ndestroy", tmp_path / "none.xml")
    assert (result.outcome, result.cause) == ("FAILED", ["fatal: no quorum"])
