# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.model.recovery`: check the decisions and the advice in every state that faults can leave."""

from __future__ import annotations

import argparse
import re
import sys
import time
from collections.abc import Iterator, Sequence

from lab.model.recovery.explore import Budget, Finding, explore

_QUIET_S = 30
_NAMES = re.compile(r"node-\d(?:-\d)?(?:, ?| and )?|\d+")
_COMMAND = re.compile(r" -e \S+")


def _describe(findings: Sequence[Finding]) -> Iterator[str]:
    """Yield the shortest trace of each kind of violation."""
    kinds: dict[str, list[Finding]] = {}
    for finding in findings:
        kind, problem, steps, message = finding.violation
        key = " ".join([kind, problem, *(step.playbook for step in steps[-1:]), _COMMAND.sub("", message)])
        kinds.setdefault(_NAMES.sub("", key), []).append(finding)
    for first, *others in kinds.values():
        violation = first.violation
        yield f"    violated: {violation.kind}: {violation.problem} ({len(others) + 1} times)"
        yield from (f"      {step}" for step in (*first.trace, *(f"then: {step}" for step in violation.steps)))
        yield from (f"        > {line}" for line in violation.message.splitlines())


def main(argv: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="python -m lab.model.recovery", description=__doc__)
    parser.add_argument("--members", type=int, default=3, choices=(3, 5))
    parser.add_argument("--renamed", action="store_true", help="the hosts have got new names since the migration")
    for name, default in Budget()._asdict().items():
        parser.add_argument(f"--{name}", type=int, default=default, help=f"maximum number of {name} in a trace")
    options, begin = parser.parse_args(argv), time.monotonic()

    def show_progress(states: int) -> None:
        if time.monotonic() - begin > _QUIET_S:
            print(f"    {states} states checked", file=sys.stderr, flush=True)

    budget = Budget(options.faults, options.commands, options.interruptions)
    result = explore(options.members, budget, show_progress, is_renamed=options.renamed)
    title = f"An operator follows the output, {options.members} members, {options.faults} faults"
    print(
        f"{'FAILED' if result.findings else 'ok'}  {title} ({result.states} states, {time.monotonic() - begin:.0f} s)"
    )
    for line in _describe(result.findings):
        print(line)
    return 1 if result.findings else 0


if __name__ == "__main__":
    sys.exit(main())
