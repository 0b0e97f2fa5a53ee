# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verdicts of preflight and verification, and the rules that declare them."""

from __future__ import annotations

import inspect
import re
import textwrap
import typing as t
from collections import Counter
from itertools import zip_longest

if t.TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

OK, WARN, BLOCK = "ok", "warn", "block"
_RANK = {BLOCK: 0, WARN: 1, OK: 2}
_LABELS = {BLOCK: "ERROR", WARN: "WARN"}
_COLUMNS = 100
_NO_BREAK = "\N{NO-BREAK SPACE}"
_MAX_HOST_COLUMN = 16  # a longer list of hosts shifts only its own first line


class Rule(t.NamedTuple):
    """Declares a verdict. Checks call it to issue one, and ``make docs`` lists it in docs/reference/checks.md.

    ``severities``: those that it may have, the usual one first. ``why``: the reason for the check. ``evidence``: what
    the check looks at, with its limits. ``remedy``: what to do, unless a check says something else. ``steps``: Markdown
    for a section of its own, where the remedy does not fit into one line. ``message``: the sentence that the operator
    reads, unless a check passes its own; a template that may use ``{expected}`` and ``{found}``.
    """

    id: str
    severities: tuple[str, ...]
    why: str
    evidence: str
    remedy: str
    steps: str
    message: str

    def __call__(
        self, member: str, expected: str, found: str, remedy: str = "", *, severity: str = "", message: str = ""
    ) -> Verdict:
        if severity and severity not in self.severities:
            raise ValueError(f"{self.id} is declared with {self.severities}, not with {severity}")
        severity = severity or self.severities[0]
        if severity == OK:
            return Verdict(self, severity, member, expected, found, remedy, "")
        message = message or self.message.format(expected=expected, found=found)
        return Verdict(self, severity, member, expected, found, remedy or self.remedy, _with_period(message))


RULES: dict[str, Rule] = {}
"""All rules of the modules that were imported, by id."""


def rule(identity: str, *severities: str) -> Callable[[str], Rule]:
    """Declare a rule; its text follows in a second call, with any steps in further paragraphs.

    ``rule("swapping", WARN)("Why it matters. Evidence: /proc. Message: The host has {found}. Remedy: free memory")``

    Without ``Message:``, what a check has found has to be a sentence by itself.
    """

    def declare(text: str) -> Rule:
        if identity in RULES:
            raise ValueError(f"{identity} is declared twice")
        summary, _blank_line, steps = inspect.cleandoc(text).partition("\n\n")
        reason, _label, remedy = " ".join(summary.split()).partition(" Remedy: ")
        reason, _label, message = reason.partition(" Message: ")
        why, _label, evidence = reason.partition(" Evidence: ")
        RULES[identity] = Rule(
            identity, severities, why, evidence, remedy, steps, message.removesuffix(".") or "{found}"
        )
        return RULES[identity]

    return declare


class Verdict(t.NamedTuple):
    """One finding. ``severity``: ``ok``, ``warn`` (does not stop a run), ``block``; ``member`` may be a pair or all.

    ``message`` is the sentence that is printed. It is empty for ``ok``.
    """

    rule: Rule
    severity: str
    member: str
    expected: str
    found: str
    remedy: str
    message: str

    @property
    def id(self) -> str:
        return self.rule.id

    def as_dict(self) -> dict[str, str]:
        fields = self._asdict()
        fields.pop("rule")
        return {"id": self.id, **fields, "why": self.rule.why}


def worst_first(verdicts: Iterable[Verdict]) -> list[Verdict]:
    """Sort by severity, and keep the order within each severity."""
    return sorted(verdicts, key=lambda verdict: _RANK[verdict.severity])


def joined(verdicts: Iterable[Verdict]) -> list[Verdict]:
    """Merge verdicts that differ only in their member. Those with severity ``ok`` stay separate."""
    members: dict[Verdict, list[str]] = {}
    for verdict in verdicts:
        key = verdict if verdict.severity == OK else verdict._replace(member="")
        names = members.setdefault(key, [])
        if verdict.member not in names:
            names.append(verdict.member)
    return [verdict._replace(member=", ".join(names)) for verdict, names in members.items()]


def is_blocked(verdicts: Iterable[Verdict]) -> bool:
    return any(verdict.severity == BLOCK for verdict in verdicts)


def sentence(remedy: str) -> str:
    """Return a remedy, which is stored as a lower-case clause, as a sentence."""
    return _with_period(remedy[:1].upper() + remedy[1:])


def _with_period(text: str) -> str:
    text = " ".join(text.split())
    return text if not text or text.endswith((".", "?", "!")) else f"{text}."


def table(verdicts: Sequence[Verdict]) -> str:
    """Return the verdicts as text, worst first. Those with severity ``ok`` are only counted.

    A remedy that several consecutive verdicts share is printed once, below the last of them.
    """
    lines = []
    bad = [verdict for verdict in worst_first(verdicts) if verdict.severity != OK]
    width = min(max((len(verdict.member) for verdict in bad), default=0), _MAX_HOST_COLUMN)
    indent = f"{'':5}  {'':{width}}  "
    for verdict, after in zip_longest(bad, bad[1:]):
        label = f"{_LABELS[verdict.severity]:5}  {verdict.member:{width}}  [{verdict.id}] "
        lines += _wrap(verdict.message, label, indent)
        if after is None or after.remedy != verdict.remedy:
            lines += _wrap(sentence(verdict.remedy), indent, indent)
    counts = Counter(verdict.severity for verdict in verdicts)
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
