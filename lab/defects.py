# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mutation testing: `python -m lab.defects --defects 200 --seed 0 [WORD ...]`.

A defect is one mutation of the code that prevents double-signing: a changed comparison, a negated condition, another
constant, or a removed call. Each is applied to a copy of the checkout, in which the tests of its file then run.
`lab/defects.yml` lists the mutations that have no effect, with the reason.
"""

from __future__ import annotations

import argparse
import ast
import concurrent.futures
import fnmatch
import json
import os
import queue
import random
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

import yaml

from lab.errors import LabError
from lab.settings import CHECKOUT
from lab.shell import exit_on_sigterm

WITHOUT_EFFECT = Path(__file__).with_suffix(".yml")
_HANDOVER, _UNIT = "plugins/module_utils/_handover", "tests/unit/plugins"
_STATE_MACHINES = [f"{_UNIT}/module_utils/handover/test_{name}.py" for name in ("coordinator", "participant")]
_MODEL = ["tests/unit/lab/test_model.py::test_three_members_with_one_fault_keep_every_invariant"]
TESTS_BY_FILE: dict[str, list[str]] = {
    f"{_HANDOVER}/coordinator.py": _STATE_MACHINES + _MODEL,
    f"{_HANDOVER}/participant.py": _STATE_MACHINES + _MODEL,
    **{
        f"{_HANDOVER}/{name}.py": [f"{_UNIT}/module_utils/handover/test_{test}.py" for test in tests.split()]
        for name, tests in {
            "after": "after receipt",
            "client_ahead": "client_ahead",
            "first_leader": "first_leader host after runtime",
            "freeze": "host old_nodes runtime client_ahead",
            "host": "host first_leader after old_nodes runtime client_ahead",
            "intake": "host after runtime",
            "node": "node host after old_nodes",
            "election": "election host",
            "launch": "launch",
            "messages": "messages runtime",
            "program": "receipt after launch old_nodes runtime hostile_accounts",
            "protocol": "coordinator participant messages",
            "record": "heard record host",
            "refetch": "refetch",
            "removal": "launch",
            "runtime": "runtime hostile_accounts",
            "settings": "launch receipt host runtime",
        }.items()
    },
    **{
        f"plugins/module_utils/{name}.py": [f"{_UNIT}/module_utils/{test}.py" for test in tests.split()]
        for name, tests in {
            "_guard/leader_check": "guard/test_leader_check",
            "_guard/rule": "guard/test_rule",
            "_guard/log_reader": "guard/test_log_reader",
            "_guard/log_summary": "guard/test_log_reader guard/test_leader_check",
            "_guard/node_queries": "guard/test_leader_check",
            "_node/raft_snapshots": "node/test_raft_snapshots",
            "_guard/peers": "guard/test_peers",
            "_guard/follower_role": "guard/test_follower_role",
            "_member/isolated_node": "member/test_seal",
            "_member/seal": "member/test_raft_dir member/test_seal",
            "_member/fence": "member/test_fence",
            "_member/store": "member/test_store member/test_raft_dir member/test_member_unit",
            "_member/mode": "member/test_mode",
            "_node/raft_store": "node/test_raft_store guard/test_log_reader",
            "_system/trust": "system/test_trust_readers system/test_trust system/test_tree",
            "_system/open_files": "system/test_open_files handover/test_node",
            "_system/as_account": "system/test_account_rights system/test_as_account member/test_new_member",
        }.items()
    },
    **{
        f"plugins/plugin_utils/{name}.py": [
            *(f"{_UNIT}/plugin_utils/{test}.py" for test in tests.split()),
            *(f"{_UNIT}/action/test_{test}.py" for test in ("decide", "old_states", "long_lived_chains")),
        ]
        for name, tests in {
            "_run/members": "run/test_members",
            "_action/decisions": "action/test_decisions",
            "_plan/approval": "action/test_decisions plan/test_text plan/test_plan operations/test_rollback",
            "_health/stranded_blocks": "operations/test_rollback",
            "_operations/handover": "operations/test_handover operations/test_rollback health/test_summary",
            "_operations/rollback": "operations/test_rollback operations/test_handover operations/test_da",
            "_operations/outage": "operations/test_outage action/test_decisions",
        }.items()
    },
}
"""The files that are mutated, and the tests that have to detect it."""
_MUTATED_OPERATORS: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Eq: ast.NotEq, ast.NotEq: ast.Eq, ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt,
    ast.In: ast.NotIn, ast.NotIn: ast.In, ast.Is: ast.IsNot, ast.IsNot: ast.Is,
}  # fmt: skip


# Some of this code kills processes, and a mutation could make it kill any. A PID namespace confines it to its tests.
_PID_NAMESPACE = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"] if os.geteuid() == 0 else []
_OPPOSITES = (ast.Eq, ast.NotEq, ast.In, ast.NotIn, ast.Is, ast.IsNot)


class Defect(NamedTuple):
    """A mutation, which replaces the bytes from ``begin`` to ``end`` of a file with ``after``."""

    path: str
    function: str
    line: int
    before: str
    after: str
    begin: int
    end: int

    @property
    def name(self) -> str:
        """An identifier that does not depend on the line number."""
        shorter = [" ".join(text.split())[:80] for text in (self.before, self.after)]
        return f"{Path(self.path).stem}.{self.function}: {shorter[0]} -> {shorter[1]}"


class Result(NamedTuple):
    """Whether the tests detected a defect, and how long they ran."""

    defect: Defect
    is_detected: bool
    seconds: float


def derive(path: str, source: bytes) -> list[Defect]:
    """Return all mutations of a source file, in the order of its lines."""
    starts = [0]
    for line in source.splitlines(keepends=True):
        starts.append(starts[-1] + len(line))
    found: dict[tuple[int, int, str], Defect] = {}

    def add(node: ast.expr | ast.stmt, after: str, function: str) -> None:
        begin = starts[node.lineno - 1] + node.col_offset
        end = starts[(node.end_lineno or 0) - 1] + (node.end_col_offset or 0)
        before = source[begin:end].decode()
        found.setdefault((begin, end, after), Defect(path, function, node.lineno, before, after, begin, end))

    def visit(node: ast.AST, function: str) -> None:
        for child in ast.iter_child_nodes(node):
            if isinstance(child, ast.expr | ast.stmt):
                for changed, after in _changes(child):
                    add(changed, after, function)
            if isinstance(child, (ast.FunctionDef, ast.AsyncFunctionDef)):
                for statement in child.body:
                    visit(ast.Module([statement], []), child.name)
            elif not isinstance(child, ast.AnnAssign | ast.JoinedStr | ast.Raise) and not _is_for_types(child):
                visit(child, function)

    visit(ast.parse(source), "")
    return [found[place] for place in sorted(found)]


def _is_for_types(node: ast.AST) -> bool:
    return isinstance(node, ast.If) and "TYPE_CHECKING" in ast.unparse(node.test)


def _is_negated_elsewhere(test: ast.expr) -> bool:
    """Return whether another mutation already negates this condition."""
    is_inverted = isinstance(test, ast.Compare) and len(test.ops) == 1 and type(test.ops[0]) in _OPPOSITES
    return (
        is_inverted
        or isinstance(test, ast.Constant)
        or (isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not))
    )


def _changes(node: ast.expr | ast.stmt) -> Iterator[tuple[ast.expr | ast.stmt, str]]:
    """Yield each part of a node that is mutated, with its replacement."""
    if isinstance(node, ast.Compare) and len(node.ops) == 1 and type(node.ops[0]) in _MUTATED_OPERATORS:
        mutated = ast.Compare(node.left, [_MUTATED_OPERATORS[type(node.ops[0])]()], node.comparators)
        yield node, f"({ast.unparse(mutated)})"
    elif isinstance(node, ast.BoolOp):
        other = ast.Or() if isinstance(node.op, ast.And) else ast.And()
        yield node, f"({ast.unparse(ast.BoolOp(other, node.values))})"
    elif isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        yield node, f"({ast.unparse(node.operand)})"
    elif isinstance(node, ast.Constant) and isinstance(node.value, bool):
        yield node, repr(not node.value)
    elif isinstance(node, ast.Constant) and isinstance(node.value, int):
        yield node, repr(node.value + 1)
    elif isinstance(node, ast.IfExp):
        yield node, f"({ast.unparse(ast.IfExp(node.test, node.orelse, node.body))})"
    elif isinstance(node, ast.If | ast.While) and not _is_for_types(node) and not _is_negated_elsewhere(node.test):
        yield node.test, f"(not ({ast.unparse(node.test)}))"
    elif isinstance(node, ast.Expr) and isinstance(node.value, ast.Call | ast.Await):
        yield node, "pass"


def choose(number: int, seed: int, words: Sequence[str] = ()) -> list[Defect]:
    """Return a uniform sample of the defects in all files, without those that are known to have no effect."""
    known = [str(entry["defect"]) for entry in yaml.safe_load(WITHOUT_EFFECT.read_text(encoding="utf-8"))]
    every = [
        defect
        for path in TESTS_BY_FILE
        for defect in derive(path, (CHECKOUT / path).read_bytes())
        if not any(fnmatch.fnmatchcase(defect.name, pattern) for pattern in known)
        and (not words or any(word in f"{path} {defect.name}".partition(":")[0] for word in words))
    ]
    chosen = random.Random(seed).sample(every, min(number, len(every)))
    return sorted(chosen)


class Copy:
    """A copy of the checkout to which one defect at a time is applied."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self._process: subprocess.Popen[bytes] | None = None
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        listed = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        files = subprocess.run(listed, cwd=CHECKOUT, stdout=subprocess.PIPE, check=True).stdout
        copying = ["rsync", "--archive", "--ignore-missing-args", "--from0", "--files-from=-", "./", f"{directory}/"]
        subprocess.run(copying, cwd=CHECKOUT, input=files, check=True)

    def passes(self, tests: Sequence[str], timeout_s: float) -> bool:
        """Return whether all tests pass. A test that hangs counts as a failure."""
        argv = [*_PID_NAMESPACE, sys.executable, "-B", "-m", "pytest", "-qx", "-p", "no:cacheprovider", *tests]
        self._process = subprocess.Popen(
            argv, cwd=self.directory, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True
        )
        try:
            output, _errors = self._process.communicate(timeout=timeout_s)
            # A defect can make pytest itself exit with status 0.
            return self._process.returncode == 0 and b" passed" in output.splitlines()[-1]
        except subprocess.TimeoutExpired:
            return False
        finally:
            self.kill()

    def kill(self) -> None:
        """Kill the tests that are running in this copy."""
        if self._process and self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()

    def test(self, defect: Defect, timeout_s: float) -> Result:
        """Apply a defect, run the tests of its file, and restore the file."""
        begin, path = time.monotonic(), self.directory / defect.path
        source = path.read_bytes()
        path.write_bytes(source[: defect.begin] + defect.after.encode() + source[defect.end :])
        try:
            return Result(defect, not self.passes(TESTS_BY_FILE[defect.path], timeout_s), time.monotonic() - begin)
        finally:
            path.write_bytes(source)


def time_tests(paths: Sequence[str]) -> dict[str, float]:
    """Return the duration of each file's tests without a defect. Raises LabError if any fail."""
    copy, seconds = Copy(CHECKOUT / "build" / "defects" / "0"), {}
    for path in paths:
        begin = time.monotonic()
        if not copy.passes(TESTS_BY_FILE[path], 3600):
            raise LabError(f"These tests fail without a defect: {' '.join(TESTS_BY_FILE[path])}")
        seconds[path] = time.monotonic() - begin
    return seconds


def run(defects: Sequence[Defect], jobs: int, timeouts_s: Mapping[str, float]) -> Iterator[Result]:
    """Test the defects, ``jobs`` at a time."""
    copies = [Copy(CHECKOUT / "build" / "defects" / str(number)) for number in range(jobs)]
    free: queue.SimpleQueue[Copy] = queue.SimpleQueue()
    for copy in copies:
        free.put(copy)

    def test_in_free_copy(defect: Defect) -> Result:
        copy = free.get()
        try:
            return copy.test(defect, timeouts_s[defect.path])
        finally:
            free.put(copy)

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        try:
            yield from pool.map(test_in_free_copy, defects)
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            for copy in copies:
                copy.kill()


def main(argv: Sequence[str] | None = None) -> int:
    """Test a sample of defects. Return 0 if at least 90 % are detected."""
    parser = argparse.ArgumentParser(prog="python -m lab.defects", description=__doc__)
    parser.add_argument("--defects", type=int, default=200, help="number of defects")
    parser.add_argument("--seed", type=int, default=0, help="the same seed selects the same defects")
    # Most tests wait for clocks and processes, so more jobs than cores pay off.
    jobs = 3 * (os.cpu_count() or 1)
    parser.add_argument("--jobs", type=int, default=jobs, help="number of parallel jobs")
    parser.add_argument("--list", action="store_true", help="only list the defects")
    parser.add_argument(
        "words", nargs="*", help="only defects in files or functions with one of these words in their name"
    )
    chosen = parser.parse_args(argv)
    defects = choose(chosen.defects, chosen.seed, chosen.words)
    if chosen.list:
        print("\n".join(f"{defect.path}:{defect.line} {defect.name}" for defect in defects))
        return 0
    exit_on_sigterm()
    try:
        seconds = time_tests(sorted({defect.path for defect in defects}))
    except LabError as error:
        print(error, file=sys.stderr)
        return 2
    # Generous, because the jobs share the CPU and a timeout counts as a detection.
    timeouts_s = {path: 30 + 5 * taken for path, taken in seconds.items()}
    results = []
    for result in run(defects, chosen.jobs, timeouts_s):
        results.append(result)
        state = "detected" if result.is_detected else "UNDETECTED"
        print(f"{state:<11} {result.seconds:5.1f} s  {result.defect.line:>4}  {result.defect.name}", flush=True)
    undetected = [result.defect for result in results if not result.is_detected]
    report = CHECKOUT / "build" / "defects" / "result.json"
    report.write_text(json.dumps([defect._asdict() for defect in undetected], indent=1) + "\n", encoding="utf-8")
    print(f"\n{len(results) - len(undetected)} of {len(results)} were detected. {report} lists the others")
    return 0 if len(undetected) * 10 <= len(results) else 1


if __name__ == "__main__":
    sys.exit(main())
