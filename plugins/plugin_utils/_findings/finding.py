# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of preflight and verify checks, and the rules that declare these checks."""

from __future__ import annotations

import inspect
import re
import textwrap
import typing as t
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import zip_longest

OK, WARN, BLOCK = "ok", "warn", "block"
_RANK = {BLOCK: 0, WARN: 1, OK: 2}
_LABELS = {BLOCK: "ERROR", WARN: "WARN"}
_COLUMNS = 100
_NO_BREAK = "\N{NO-BREAK SPACE}"
_MAX_HOST_COLUMN = 16  # a longer list of hosts shifts only its own first line


class Rule(t.NamedTuple):
    """The declaration of a check. Call it to report a result. ``make docs`` lists it in docs/reference/checks.md.

    ``severities``: those that a result may have, the default first. ``why``: the reason for the check. ``evidence``:
    what the check examines, and its limits. ``remedy`` and ``message``: the defaults for a result. ``message`` is a
    template that may use ``{expected}`` and ``{found}``. ``steps``: Markdown for a section of its own, if the remedy
    does not fit into one line. ``downtime_at``: see ``CheckResult``.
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
    ) -> CheckResult:
        """Return a result. ``ends_with_restart``: the last step of ``remedy`` is a restart of the sequencer."""
        if severity and severity not in self.severities:
            raise ValueError(f"{self.id} is declared with {self.severities}, not with {severity}")
        severity = severity or self.severities[0]
        if severity == OK:
            return CheckResult(self, severity, member, expected, found, remedy, "")
        message = message or self.message.format(expected=expected, found=found)
        remedy = remedy or self.remedy
        downtime_at = len(remedy) if ends_with_restart else self.downtime_at if remedy == self.remedy else None
        return CheckResult(self, severity, member, expected, found, remedy, _with_period(message), downtime_at)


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


class CheckResult(t.NamedTuple):
    """The result of a check. ``severity``: ``ok``, ``warn`` or ``block``. Only ``block`` stops a run.

    ``member`` may also be a list of members, a pair, or ``all``. ``message`` is the sentence that is printed, and is
    empty for ``ok``. ``downtime_at``: if the remedy restarts the sequencer, the position in it at which the expected
    downtime belongs.
    """

    rule: Rule
    severity: str
    member: str
    expected: str
    found: str
    remedy: str
    message: str
    downtime_at: int | None = None

    @property
    def id(self) -> str:
        return self.rule.id

    def as_dict(self) -> dict[str, str]:
        fields = self._asdict()
        del fields["rule"], fields["downtime_at"]
        return {"id": self.id, **fields, "why": self.rule.why}


def sort_by_severity(results: Iterable[CheckResult]) -> list[CheckResult]:
    """Sort by severity, and keep the order within each severity."""
    return sorted(results, key=lambda result: _RANK[result.severity])


def merge_equal(results: Iterable[CheckResult]) -> list[CheckResult]:
    """Merge results that differ only in their member. Those with severity ``ok`` stay separate."""
    members: dict[CheckResult, list[str]] = {}
    for result in results:
        key = result if result.severity == OK else result._replace(member="")
        names = members.setdefault(key, [])
        if result.member not in names:
            names.append(result.member)
    return [result._replace(member=", ".join(names)) for result, names in members.items()]


def is_blocked(results: Iterable[CheckResult]) -> bool:
    return any(result.severity == BLOCK for result in results)


def as_sentence(remedy: str) -> str:
    """Return a remedy, which is stored as a lower-case clause, as a sentence."""
    return _with_period(remedy[:1].upper() + remedy[1:])


def _with_period(text: str) -> str:
    text = " ".join(text.split())
    return text if not text or text.endswith((".", "?", "!")) else f"{text}."


def format_table(results: Sequence[CheckResult]) -> str:
    """Return the results as text, worst first. Those with severity ``ok`` are only counted.

    A remedy that several consecutive results share is printed once, below the last of them.
    """
    lines = []
    bad = [result for result in sort_by_severity(results) if result.severity != OK]
    width = min(max((len(result.member) for result in bad), default=0), _MAX_HOST_COLUMN)
    indent = f"{'':5}  {'':{width}}  "
    for result, after in zip_longest(bad, bad[1:]):
        label = f"{_LABELS[result.severity]:5}  {result.member:{width}}  [{result.id}] "
        lines += _wrap(result.message, label, indent)
        if after is None or after.remedy != result.remedy:
            lines += _wrap(as_sentence(result.remedy), indent, indent)
    counts = Counter(result.severity for result in results)
    warnings = "1 warning" if counts[WARN] == 1 else f"{counts[WARN]} warnings"
    errors = "1 error" if counts[BLOCK] == 1 else f"{counts[BLOCK]} errors"
    lines.append(f"{counts[OK]} ok, {warnings}, {errors}")
    return "\n".join(lines)


def _wrap(text: str, first: str, indent: str) -> list[str]:
    """Wrap at spaces only, and not between an option and its value, so that paths and commands can be copied."""
    text = re.sub(r"(?<!\S)(--tags|-e) ", rf"\1{_NO_BREAK}", text)
    lines = textwrap.wrap(
        text, _COLUMNS, initial_indent=first, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False
    )
    return [line.replace(_NO_BREAK, " ") for line in lines]


class CheckTable(t.TypedDict):
    """Check results, as data and as a table."""

    verdicts: t.Sequence[t.Mapping[str, str]]
    table: str


ALL = "all"


HEALTHY, DEGRADED, DOWN = "healthy", "degraded", "down"
NOTICE = "notice"
"""The severity of a reason that is listed, but leaves the chain healthy."""


class Reason(t.TypedDict):
    """``severity``: ``down``, ``degraded`` or ``notice``. ``member`` is None if it concerns the whole chain."""

    id: str
    severity: str
    member: str | None
    message: str
    remedy: str


def reason(identity: str, severity: str, member: str | None, message: str, remedy: str) -> Reason:
    """Return a reason. Its texts are joined into one line: a line break from a host could imitate another reason."""
    return {
        "id": identity,
        "severity": severity,
        "member": member,
        "message": " ".join(message.split()),
        "remedy": " ".join(remedy.split()),
    }
