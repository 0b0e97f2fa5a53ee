# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What preflight, verify and the health check find, and the rules that declare their checks."""

from __future__ import annotations

import inspect
import typing as t
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import zip_longest

from .typed_command import ends_with_command, wrap

ALL = "all"
"""In place of a member, for a finding about the whole chain."""
OK, WARN, BLOCK = "ok", "warn", "block"
"""The severities of preflight and verify. Only ``block`` stops a run."""
HEALTHY, DEGRADED, DOWN, NOTICE = "healthy", "degraded", "down", "notice"
"""The health of a chain is the worst severity of its findings. A ``notice`` leaves it healthy."""
_RANK = {BLOCK: 0, WARN: 1, OK: 2}
_LABELS = {BLOCK: "ERROR", WARN: "WARN"}
_COLUMNS = 100
_MAX_HOST_COLUMN = 16  # a longer list of hosts shifts only its own first line


class Rule(t.NamedTuple):
    """The declaration of a check. Call it to report a result. ``make docs`` lists it in docs/reference/checks.md.

    ``severities``: those that a result may have, the default first. ``why``: the reason for the check. ``evidence``:
    what the check examines, and its limits. ``remedy`` and ``message``: the defaults for a result. ``message`` is a
    template that may use ``{expected}`` and ``{found}``. ``steps``: Markdown for a section of its own, if the remedy
    does not fit into one line. ``downtime_at``: see ``Finding``.
    """

    id: str
    severities: tuple[str, ...]
    why: str
    evidence: str
    remedy: str
    steps: str
    message: str
    downtime_at: int | None

    def __call__(
        self,
        member: str,
        expected: str,
        found: str,
        remedy: str = "",
        *,
        severity: str = "",
        message: str = "",
        ends_with_restart: bool = False,
    ) -> Finding:
        """Return a result. ``ends_with_restart``: the last step of ``remedy`` is a restart of the sequencer."""
        if severity and severity not in self.severities:
            raise ValueError(f"{self.id} is declared with {self.severities}, not with {severity}")
        severity = severity or self.severities[0]
        if severity == OK:
            return Finding(self.id, severity, member, "", remedy, expected, found)
        message = message or self.message.format(expected=expected, found=found)
        remedy = remedy or self.remedy
        downtime_at = len(remedy) if ends_with_restart else self.downtime_at if remedy == self.remedy else None
        return Finding(self.id, severity, member, _with_period(message), remedy, expected, found, downtime_at)


RULES: dict[str, Rule] = {}
"""All rules of the modules that were imported, by id."""


def declare_rule(
    identity: str,
    *severities: str,
    why: str,
    evidence: str = "",
    message: str = "{found}",
    remedy: str = "",
    steps: str = "",
) -> Rule:
    """Declare a check; see ``Rule`` for the fields.

    Without ``message``, what the check has found must be a sentence by itself. A ``remedy`` that restarts the sequencer
    has ``{downtime}`` at the place where preflight inserts the expected downtime.
    """
    if identity in RULES:
        raise ValueError(f"{identity} is declared twice")
    before, placeholder, after = remedy.partition("{downtime}")
    downtime_at = len(before) if placeholder else None
    RULES[identity] = Rule(
        identity, severities, why, evidence, before + after, inspect.cleandoc(steps), message, downtime_at
    )
    return RULES[identity]


class Reason(t.TypedDict):
    """A finding in the JSON of ``status``. ``member`` is None if it concerns the whole chain."""

    id: str
    severity: str
    member: str | None
    message: str
    remedy: str


class CheckTable(t.TypedDict):
    """Check results, as data and as a table."""

    verdicts: t.Sequence[t.Mapping[str, str]]
    table: str


class Finding(t.NamedTuple):
    """The result of any check.

    ``member`` may also be a list of members, a pair, or ``ALL``. ``message`` is the sentence that is printed, and is
    empty for ``ok``. ``downtime_at``: if the remedy restarts the sequencer, the position in it at which the expected
    downtime belongs. ``command``: the action or stage that the remedy of a health finding asks to run, or ``migrate``
    for a run without tags.
    """

    id: str
    severity: str
    member: str
    message: str
    remedy: str
    expected: str = ""
    found: str = ""
    downtime_at: int | None = None
    command: str | None = None

    def as_dict(self) -> dict[str, str]:
        """Return the finding as the JSON report lists it."""
        fields = self._asdict()
        del fields["downtime_at"], fields["command"]
        return {**fields, "why": RULES[self.id].why}

    def as_reason(self) -> Reason:
        """Return the finding with texts of one line: a line break from a host could imitate another finding."""
        return {
            "id": self.id,
            "severity": self.severity,
            "member": None if self.member == ALL else self.member,
            "message": " ".join(self.message.split()),
            "remedy": " ".join(self.remedy.split()),
        }


def sort_by_severity(results: Iterable[Finding]) -> list[Finding]:
    """Sort by severity, and keep the order within each severity."""
    return sorted(results, key=lambda result: _RANK[result.severity])


def merge_equal(results: Iterable[Finding]) -> list[Finding]:
    """Merge results that differ only in their member. Those with severity ``ok`` stay separate."""
    members: dict[Finding, list[str]] = {}
    for result in results:
        key = result if result.severity == OK else result._replace(member="")
        names = members.setdefault(key, [])
        if result.member not in names:
            names.append(result.member)
    return [result._replace(member=", ".join(names)) for result, names in members.items()]


def is_blocked(results: Iterable[Finding]) -> bool:
    return any(result.severity == BLOCK for result in results)


def as_sentence(remedy: str) -> str:
    """Return a remedy, which is stored as a lower-case clause, as a sentence."""
    return _with_period(remedy[:1].upper() + remedy[1:])


def _with_period(text: str) -> str:
    text = " ".join(text.split())
    return text if not text or text.endswith((".", "?", "!")) or ends_with_command(text) else f"{text}."


def format_table(results: Sequence[Finding]) -> str:
    """Return the results as text, worst first. Those with severity ``ok`` are only counted.

    A remedy that several consecutive results share is printed once, below the last of them.
    """
    lines = []
    bad = [result for result in sort_by_severity(results) if result.severity != OK]
    width = min(max((len(result.member) for result in bad), default=0), _MAX_HOST_COLUMN)
    indent = f"{'':5}  {'':{width}}  "
    for result, after in zip_longest(bad, bad[1:]):
        label = f"{_LABELS[result.severity]:5}  {result.member:{width}}  [{result.id}] "
        lines += wrap(result.message, _COLUMNS, label, indent)
        if after is None or after.remedy != result.remedy:
            lines += wrap(as_sentence(result.remedy), _COLUMNS, indent, indent)
    counts = Counter(result.severity for result in results)
    warnings = "1 warning" if counts[WARN] == 1 else f"{counts[WARN]} warnings"
    errors = "1 error" if counts[BLOCK] == 1 else f"{counts[BLOCK]} errors"
    lines.append(f"{counts[OK]} ok, {warnings}, {errors}")
    return "\n".join(lines)
